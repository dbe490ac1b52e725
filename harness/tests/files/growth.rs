//! Parsing time must grow linearly with the size of files: ten times as many blocks may take at most twelve times as
//! long.
//!
//! The tests compare processor times within one run, so a busy machine does not matter.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};
use rehearse_plan::aws::AwsCluster;
use rehearse_plan::{job_check, lint};
use rehearse_scenario::scenario;
use rehearse_terraform::VariableInputs;

crate::tests! {
    ten_times_the_blocks_take_at_most_twelve_times_as_long: [Variant],
    fifty_thousand_blocks_take_linear_time_too: [Nightly],
    quadratic_time_is_found: [Long],
}

/// The sizes of the inputs, relative to the smallest one.
const TIMES: [usize; 3] = [1, 10, 50];

/// Something of which a file can contain many.
struct Kind {
    name: &'static str,
    /// Returns a file with this many of them.
    text: fn(usize) -> String,
    /// Parses the file.
    read: fn(&str),
}

const KINDS: &[Kind] = &[
    terraform("resources", |n| {
        repeat(n, |i| {
            format!("resource \"aws_s3_bucket\" \"b{i}\" {{\n  bucket = \"b{i}\"\n}}\n")
        })
    }),
    terraform("resources that refer to one", |n| {
        let subnet =
            |i| format!("resource \"aws_subnet\" \"s{i}\" {{\n  vpc_id = aws_vpc.v.id\n}}\n");
        "resource \"aws_vpc\" \"v\" {\n  cidr_block = \"10.0.0.0/16\"\n}\n".to_owned()
            + &repeat(n, subnet)
    }),
    terraform("security groups with rules, and machines in them", |n| {
        let group = |i| {
            format!(
                "resource \"aws_security_group\" \"g{i}\" {{\n  name = \"g{i}\"\n}}\n\
                 resource \"aws_vpc_security_group_ingress_rule\" \"r{i}\" {{\n  \
                 security_group_id = aws_security_group.g{i}.id\n  ip_protocol = \"tcp\"\n  from_port = 4646\n  \
                 to_port = 4648\n  cidr_ipv4 = \"10.0.0.0/8\"\n}}\n\
                 resource \"aws_instance\" \"i{i}\" {{\n  ami = \"ami-1\"\n  instance_type = \"t3.small\"\n  \
                 vpc_security_group_ids = [aws_security_group.g{i}.id]\n  tags = {{ Name = \"client-{i}\" }}\n  \
                 user_data = \"#!/bin/bash\\ncat > /etc/nomad.d/nomad.hcl <<X\\nclient {{ enabled = true }}\\nX\\n\"\n}}\n"
            )
        };
        repeat(n.div_ceil(3), group)
    }),
    terraform("variables and locals", |n| {
        repeat(n, |i| {
            format!(
                "variable \"v{i}\" {{\n  default = \"{i}\"\n}}\nlocals {{\n  l{i} = var.v{i}\n}}\n"
            )
        }) + "output \"last\" {\n  value = local.l0\n}\n"
    }),
    terraform("locals in a chain", |n| {
        let link = |i| format!("  l{} = \"${{local.l{i}}}\"\n", i + 1);
        format!("locals {{\n  l0 = \"1\"\n{}}}\n", repeat(n, link))
            + &format!("output \"last\" {{\n  value = local.l{n}\n}}\n")
    }),
    // The parser compares each key of a map with all others, so each map stays small.
    terraform("parts of large maps", |n| {
        let size = if n > 5_000 { 1_000 } else { n };
        let entries = repeat(size, |i| format!("    k{i} = {{ name = \"{i}\" }}\n"));
        let bucket = |i: usize| {
            format!(
                "resource \"aws_s3_bucket\" \"b{i}\" {{\n  bucket = local.m{}[\"k{}\"].name\n}}\n",
                i / size,
                i % size
            )
        };
        repeat(n / size, |map| {
            format!("locals {{\n  m{map} = {{\n{entries}  }}\n}}\n")
        }) + &repeat(n, bucket)
    }),
    terraform(
        "instances of one resource, each with its own part of another",
        |n| {
            format!(
                "resource \"aws_ebs_volume\" \"v\" {{\n  count = {n}\n  size  = count.index\n}}\n\
             resource \"aws_s3_bucket\" \"b\" {{\n  count  = {n}\n  bucket = aws_ebs_volume.v[count.index].size\n}}\n"
            )
        },
    ),
    terraform("nested blocks", |n| {
        let block = |i| format!("  ingress {{\n    from_port = {i}\n    to_port = {i}\n  }}\n");
        format!(
            "resource \"aws_security_group\" \"g\" {{\n{}}}\n",
            repeat(n, block)
        )
    }),
    terraform("a dynamic block, lists in lists and a template", |n| {
        let pair = |i| format!("[\"a{i}\", [{i}]],");
        format!(
            "locals {{\n  pairs = [{}]\n  flat = distinct(flatten(local.pairs))\n}}\n\
             resource \"aws_security_group\" \"g\" {{\n  dynamic \"ingress\" {{\n    for_each = local.pairs\n    \
             content {{\n      description = ingress.value[0]\n    }}\n  }}\n}}\n\
             output \"text\" {{\n  value = <<-E\n  %{{ for pair in local.pairs ~}}\n  ${{pair[0]}}\n  \
             %{{ endfor ~}}\n  E\n}}\n",
            repeat(n, pair)
        )
    }),
    job("locals of a job in a chain", |n| {
        let link = |i| format!("  l{} = local.l{i}\n", i + 1);
        format!("locals {{\n  l0 = \"1\"\n{}}}\n", repeat(n, link))
            + &with_environment(&format!("A = local.l{n}\n"))
    }),
    job("variables of a job", |n| {
        let variable = |i| format!("variable \"v{i}\" {{\n  default = \"{i}\"\n}}\n");
        let used = |i| format!("A{i} = var.v{i}\n");
        repeat(n, variable) + &with_environment(&repeat(n, used))
    }),
    job("groups of a job", |n| {
        let group = |i| {
            format!(
                "  group \"g{i}\" {{\n    task \"t\" {{\n      driver = \"raw_exec\"\n      config {{\n        \
                 command = \"/bin/true\"\n      }}\n    }}\n  }}\n"
            )
        };
        format!("job \"j\" {{\n{}}}\n", repeat(n, group))
    }),
    job("groups of a job in JSON", |n| {
        let task = r#"{ "Name": "t", "Driver": "raw_exec", "Config": { "command": "/bin/true" } }"#;
        let groups: Vec<_> = (0..n)
            .map(|i| format!("{{ \"Name\": \"g{i}\", \"Tasks\": [{task}] }}"))
            .collect();
        format!(
            "{{ \"ID\": \"j\", \"TaskGroups\": [{}] }}",
            groups.join(",\n")
        )
    }),
    job("dynamic blocks of a job", |n| {
        format!(
            "job \"j\" {{\n  dynamic \"group\" {{\n    for_each = [{}]\n    labels = [\"g${{group.key}}\"]\n    \
             content {{\n      task \"t\" {{\n        driver = \"raw_exec\"\n        config {{\n          \
             command = group.value\n        }}\n      }}\n    }}\n  }}\n}}\n",
            repeat(n, |i| format!("\"/bin/{i}\","))
        )
    }),
    Kind {
        name: "steps of a scenario",
        text: |n| {
            let step = |_| "  hold {\n    lasting = \"1ms\"\n  }\n".to_owned();
            let steps = repeat(n, step);
            format!("scenario \"s\" {{\n  description = \"x\"\n{steps}}}\n")
        },
        read: |text| {
            scenario::read("s.scenario.hcl", text, None, &BTreeMap::new()).expect("a scenario");
        },
    },
];

const fn terraform(name: &'static str, text: fn(usize) -> String) -> Kind {
    Kind {
        name,
        text,
        read: |text| {
            let dir = tempfile::tempdir().expect("a folder");
            std::fs::write(dir.path().join("main.tf"), text).expect("a file");
            let configuration = rehearse_terraform::read(dir.path(), &VariableInputs::default());
            let configuration = configuration.expect("a configuration");
            let cluster = AwsCluster::of(&configuration, Path::new("."));
            drop(lint::check(&configuration, &cluster, &[]));
        },
    }
}

const fn job(name: &'static str, text: fn(usize) -> String) -> Kind {
    Kind {
        name,
        text,
        read: |text| {
            let options = job_check::CheckOptions::default();
            let checked = job_check::check("j.nomad.hcl", text, &options);
            assert!(!checked.is_refused(), "{:?}", checked.findings);
        },
    }
}

fn repeat(n: usize, one: impl Fn(usize) -> String) -> String {
    let mut all = String::new();
    for i in 0..n {
        write!(all, "{}", one(i)).expect("writing to a string cannot fail");
    }
    all
}

/// Returns a job with these environment variables.
fn with_environment(variables: &str) -> String {
    format!(
        "job \"j\" {{\n  group \"g\" {{\n    task \"t\" {{\n      driver = \"raw_exec\"\n      config {{\n        \
         command = \"/bin/true\"\n      }}\n      env {{\n{variables}      }}\n    }}\n  }}\n}}\n"
    )
}

/// Returns the processor time that this thread needs for something.
fn cost(work: impl Fn()) -> f64 {
    let now = || Duration::from(clock_gettime(ClockId::CLOCK_THREAD_CPUTIME_ID).expect("a clock"));
    let began = now();
    work();
    (now() - began).as_secs_f64()
}

/// Returns whether 10 or 50 times as many blocks take more than 12 or 68 times as long, which is the same growth.
fn grows_too_fast([one, ten, fifty]: [f64; 3]) -> bool {
    ten > 12.0 * one || fifty > 68.0 * one
}

/// How often a measurement that seems to grow too fast is repeated.
const REPEATS: usize = 5;

/// Parses each kind with 1, 10 and 50 times `smallest` blocks, and returns those whose time grows too fast.
///
/// Other work on the machine can only increase a time, but a long measurement is more likely to meet a slow moment than
/// a short one. So if a time seems to grow too fast, small files are parsed as often as it takes to parse the same
/// number of blocks. Real growth then shows each time.
fn too_fast(kinds: &[Kind], smallest: usize) -> Vec<String> {
    let mut wrong = Vec::new();
    for kind in kinds {
        let texts = TIMES.map(|times| (kind.text)(smallest * times));
        let parse = |text: &String| cost(|| (kind.read)(text));
        let mut costs = texts.each_ref().map(parse);
        for _ in 0..REPEATS {
            if !grows_too_fast(costs) {
                break;
            }
            let [one, ten, fifty] = &texts;
            let average =
                |text, times: u16| (0..times).map(|_| parse(text)).sum::<f64>() / f64::from(times);
            costs = [average(one, 50), average(ten, 5), average(fifty, 1)];
        }
        let [one, ten, fifty] = costs;
        let line = format!(
            "{}: {one:.3} s, {ten:.3} s, {fifty:.3} s for {smallest}, {} and {}",
            kind.name,
            smallest * TIMES[1],
            smallest * TIMES[2]
        );
        println!("{line}");
        if grows_too_fast(costs) {
            wrong.push(line);
        }
    }
    wrong
}

fn ten_times_the_blocks_take_at_most_twelve_times_as_long() {
    let wrong = too_fast(KINDS, 100);
    assert!(wrong.is_empty(), "{wrong:#?}");
}

fn fifty_thousand_blocks_take_linear_time_too() {
    let wrong = too_fast(KINDS, 1000);
    assert!(wrong.is_empty(), "{wrong:#?}");
}

fn quadratic_time_is_found() {
    let square = Kind {
        name: "each with each",
        text: |n| repeat(n, |i| format!("{i}\n")),
        read: |text| {
            let pairs = text
                .lines()
                .map(|line| text.lines().filter(|other| line < *other).count());
            assert!(pairs.sum::<usize>() > 0);
        },
    };
    assert_eq!(too_fast(&[square], 20).len(), 1);
}
