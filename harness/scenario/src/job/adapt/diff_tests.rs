//! The diff names exactly what has changed, and what does not reach Nomad does not count as tested.

use std::ops::Range;
use std::path::Path;

use hcl_edit::Span as _;
use hcl_edit::expr::Expression;
use hcl_edit::structure::Body;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use rehearse_hcl::text;
use rehearse_jobspec::types::DriverInfo;
use rehearse_nomad::listing::{self, ListingDepth};
use rehearse_nomad::secrets::RunSecrets;

use super::*;

const SEED: u64 = 7;

/// Has what the sample jobs lack: settings that only production can run.
const DEMANDING: &str = r#"
job "demanding" {
  namespace   = "shop"
  datacenters = ["eu-1"]
  node_pool   = "edge"
  constraint {
    attribute = "${attr.kernel.version}"
    operator  = "version"
    value     = ">= 3.0"
  }
  constraint {
    attribute = "${attr.unique.hostname}"
    value     = "db"
  }
  group "app" {
    network {
      mode     = "cni/mine"
      hostname = "app"
      dns {
        servers = ["10.0.0.2"]
      }
      port "http" {
        to           = 80
        host_network = "public"
      }
    }
    volume "data" {
      type            = "csi"
      source          = "data"
      access_mode     = "multi-node-multi-writer"
      attachment_mode = "file-system"
    }
    service {
      name = "app"
      port = "http"
      meta {
        owner = "shop"
      }
      check {
        type     = "script"
        task     = "main"
        command  = "/bin/true"
        interval = "5s"
        timeout  = "2s"
      }
      check {
        type           = "http"
        path           = "/health"
        interval       = "30s"
        timeout        = "2s"
        initial_status = "passing"
      }
    }
    task "main" {
      driver = "docker"
      config {
        image        = "app:1"
        force_pull   = true
        cap_add      = ["chown", "sys_admin"]
        runtime      = "runsc"
        volumes      = ["/etc/localtime:/etc/localtime"]
        logging {
          type = "journald"
        }
        mount {
          type   = "bind"
          source = "/var/run/docker.sock"
          target = "/docker.sock"
        }
      }
      volume_mount {
        volume           = "data"
        destination      = "/data"
        propagation_mode = "private"
      }
      vault {
        role = "app"
      }
      artifact {
        source      = "https://example.test/a.tar"
        destination = "local/a"
      }
      template {
        source      = "/srv/app.tpl"
        destination = "local/app.conf"
      }
      action "flush" {
        command = "/bin/flush"
      }
    }
    task "side" {
      driver = "docker"
      config {
        image      = "side:1"
        privileged = true
      }
      env {
        LEVEL = "debug"
      }
    }
    task "tool" {
      driver = "exec"
      user   = "tool"
      config {
        command  = "/bin/sleep"
        pid_mode = "private"
      }
    }
  }
}
"#;

fn samples() -> Vec<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("carried/jobs/");
    let mut texts = vec![DEMANDING.to_owned()];
    for path in listing::files(&folder, ListingDepth::All).unwrap() {
        if path.to_string_lossy().ends_with(".nomad.hcl") {
            texts.push(std::fs::read_to_string(path).unwrap());
        }
    }
    assert!(texts.len() > 20);
    texts
}

fn parsed(text: &str) -> ParsedJobFile {
    ParsedJobFile::read(text, |_| Values::default())
}

fn diff(old: &ParsedJobFile, new: &ParsedJobFile) -> JobDiff {
    let line = |line: usize| format!("a.hcl:{line}");
    let outline = JobSourceMap::read("a.hcl", &new.text, new.blocks(), &line);
    let [old, new] = [old, new].map(|file| JobSettings::of(file, file, &|text| text));
    JobDiff::between(Some(&old), &new).with_outline(outline)
}

fn changed_spots(old: &str, new: &str) -> Vec<String> {
    let diff = diff(&parsed(old), &parsed(new));
    Vec::from_iter(
        diff.settings()
            .iter()
            .map(|setting| setting.spot.to_string()),
    )
}

/// Returns the job for a cluster with Docker; `None` if Nomad would reject it.
fn fitted(file: &ParsedJobFile) -> Option<FittedJob> {
    let mut features = tests::features();
    for node in &mut features.nodes {
        let healthy = DriverInfo {
            healthy: true,
            ..DriverInfo::default()
        };
        node.drivers.insert("docker".to_owned(), healthy);
    }
    let job = file.for_simulator().ok()?.fitted(&features);
    let mut changes = job.changes.all().iter();
    let is_valid = changes.all(|change| change.kind != ChangeKind::Mistake);
    is_valid.then_some(job)
}

/// Returns what a run without failures shows.
fn coverage(job: &FittedJob) -> JobCoverage {
    let mut coverage = JobCoverage {
        replaced: job.changes.replaced.clone(),
        ..JobCoverage::default()
    };
    for (setting_path, task) in all_tasks(&job.job) {
        let (group, name) = setting_path.owner().split_once('.').unwrap();
        let run = if is_stand_in(task) {
            TaskRun::Never("a stand-in")
        } else {
            TaskRun::Ran
        };
        coverage.tasks.insert((group.into(), name.into()), run);
    }
    coverage
}

/// Returns for each attribute its name, the place of its value, and another value.
fn mutations(text: &str, body: &Body, random: &mut StdRng) -> Vec<(String, Range<usize>, String)> {
    let mut all = Vec::new();
    for attribute in body.attributes() {
        let (span, number) = (attribute.value.span().unwrap(), random.random_range(1..9));
        let (written, mark) = (&text[span.clone()], format!("mark{number}"));
        let value = match &attribute.value {
            Expression::Bool(value) => (!value.value()).to_string(),
            Expression::Number(_) => format!("{written} + {number}"),
            Expression::String(value) if regex::regex!(r"^\d+m?[smh]$").is_match(value) => {
                format!("\"{number}{}", &written[1..])
            }
            Expression::String(_) | Expression::StringTemplate(_) => {
                format!("{}{mark}\"", &written[..written.len() - 1])
            }
            Expression::HeredocTemplate(_) => written.replacen('\n', &format!("\n{mark}\n"), 1),
            Expression::Array(_) => format!("concat({written}, [\"{mark}\"])"),
            Expression::Object(_) => format!("merge({written}, {{ {mark} = \"1\" }})"),
            _ => format!("\"{number}{number}\""),
        };
        all.push((attribute.key.to_string(), span, value));
    }
    for block in body
        .blocks()
        .filter(|block| block.ident.as_str() != "dynamic")
    {
        all.extend(mutations(text, &block.body, random));
    }
    all
}

#[test]
fn each_changed_attribute_is_named_and_is_not_tested_if_nomad_does_not_get_it() {
    let (mut random, mut wrong) = (StdRng::seed_from_u64(SEED), Vec::new());
    let (mut tested, mut dropped) = (0, 0);
    for text in samples() {
        let (old, body) = (parsed(&text), text::parse_job(&text).unwrap());
        let (before, job) = (
            fitted(&old).unwrap(),
            body.get_blocks("job").next().unwrap(),
        );
        for (name, span, value) in mutations(&text, &job.body, &mut random) {
            let before_mark = value.rfind("mark").map_or("", |end| &value[..end]);
            let [above, within] =
                [&text[..span.start], before_mark].map(|part| part.matches('\n').count());
            let line = above + within + 1;
            let case = format!("{}:{line}: {name} = {value}", before.id());
            let mut mutated = text.clone();
            mutated.replace_range(span, &value);
            let new = parsed(&mutated);
            let diff = diff(&old, &new);
            let [setting] = diff.settings() else {
                panic!("{case}: {:?}", diff.settings());
            };
            assert!(setting.spot.path().contains(&name), "{case}: {setting:?}");
            assert_eq!(diff.place(setting, ""), format!("a.hcl:{line}"), "{case}");
            // `job check` rejects the mount of a volume that the group does not have.
            let Some(mut after) = fitted(&new).filter(|_| name != "volume") else {
                continue;
            };
            let is_assumed = !after.new_assumptions(Some(&before), &diff).is_empty();
            let untested = diff.untested("a", &coverage(&after), &RunSecrets::default());
            let lacks_mark = value.contains("mark") && !after.job.to_string().contains("mark");
            if lacks_mark || after.job == before.job {
                dropped += 1;
                if untested.is_empty() && !is_assumed {
                    wrong.push(case);
                }
            } else {
                tested += usize::from(untested.is_empty());
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(tested > 200 && dropped > 30, "{tested}, {dropped}");
}

#[test]
fn comments_and_layout_are_no_change() {
    let unknown = DEMANDING.replace("\"debug\"", "bcrypt(\"a\")");
    let random = DEMANDING.replace("\"debug\"", "\"a-${substr(uuidv4(), 0, 8)}\"");
    for text in samples().into_iter().chain([unknown, random]) {
        let body = hcl::Body::from(text::parse_job(&text).unwrap());
        let mut versions = vec![format!("# New.\n\n{}", text.replace("job \"", "job   \""))];
        // The formatter indents the lines of a heredoc.
        if !text.contains("<<") {
            versions.push(hcl::format::to_string(&body).unwrap());
            versions.push(text.replace('\n', "\r\n"));
        }
        for new in versions {
            assert_eq!(changed_spots(&text, &new), [""; 0], "{new}");
        }
    }
}

#[test]
fn a_block_that_is_added_removed_or_moved_does_not_change_the_others() {
    let job = |parts: &str| {
        format!("job \"a\" {{\n group \"g\" {{\n task \"t\" {{\n {parts}\n }}\n }}\n}}\n")
    };
    let [a, b] = ["a", "b"].map(|name| format!("KIND {{\n source = \"{name}\"\n }}\n"));
    let (ab, ba) = (format!("{a}{b}"), format!("{b}{a}"));
    for (kind, old, new, expected) in [
        ("artifact", &b, &ab, &["g.t.artifact.source"][..]),
        ("artifact", &ab, &b, &["g.t.artifact[1]"]),
        ("artifact", &ab, &ba, &[]),
        ("template", &ab, &ba, &["g.t.template[1]"]),
    ] {
        let [old, new] = [old, new].map(|parts| job(&parts.replace("KIND", kind)));
        assert_eq!(changed_spots(&old, &new), expected, "{new}");
    }
    assert_eq!(changed_spots(&job(""), &job("vault {}")), ["g.t.vault"]);
    let [block, map] = ["env { A = 1 }", "env = { A = 1 }"].map(job);
    assert_eq!(changed_spots(&block, &map), [""; 0]);
}

#[test]
fn what_cannot_be_evaluated_is_not_taken_for_equal() {
    let job = |value: &str, parts: &str| {
        format!(
            "locals {{\n a = \"{value}\"\n}}\njob \"a\" {{\n group \"g\" {{\n {parts}\n }}\n}}\n"
        )
    };
    let dynamic = "dynamic \"service\" {\n for_each = [bcrypt(local.a)]\n content {}\n }";
    for parts in ["meta { a = bcrypt(local.a) }", dynamic] {
        assert_ne!(changed_spots(&job("1", parts), &job("2", parts)), [""; 0]);
    }
    // Only Nomad up to 1.8 reads these.
    let with_comma = "job \"a\" { type = \"batch\", group \"g\" {} }";
    let without = "job \"a\" {\n type = \"batch\"\n group \"g\" {}\n}\n";
    assert_ne!(changed_spots(without, with_comma), [""; 0]);
}

#[test]
fn a_fact_confirms_one_change_of_one_line() {
    let untested = |from: &str, to: &str| {
        let new = parsed(&DEMANDING.replace(from, to));
        let coverage = coverage(&fitted(&new).unwrap());
        diff(&parsed(DEMANDING), &new).untested("a", &coverage, &RunSecrets::default())
    };
    assert!(untested("\"chown\",", "\"chown\", \"kill\",").is_empty());
    assert!(untested("runtime      = \"runsc\"", "").is_empty());
    for (from, right, typo) in [
        ("sys_admin", "net_admin", "net_admn"),
        (">= 3.0", ">= 4.0", ">= 40.0"),
        ("\"debug\"", "\"info\"", "\"inof\""),
    ] {
        let [right, typo] = [right, typo].map(|to| untested(from, to).remove(0));
        let mut facts = vec!["docker=cap_add".to_owned()];
        assert!(!right.is_confirmed_by(&facts), "{from}");
        facts.push(printed_fact(&right.clone().with_confirmation().finding));
        assert!(right.is_confirmed_by(&facts), "{from}");
        assert!(!typo.is_confirmed_by(&facts), "{from}");
    }
}

#[test]
fn what_no_run_can_show_is_not_tested() {
    let with = |parts: &str| {
        let text = DEMANDING.replace("side:1", "side:${NOMAD_META_tag}");
        parsed(&text.replace("node_pool ", &format!("{parts}\n node_pool ")))
    };
    let batch = "type = \"batch\"";
    let [nightly, hourly] =
        ["@daily", "@hourly"].map(|cron| format!("{batch}\n periodic {{ cron = \"{cron}\" }}"));
    for (old, new, reason) in [
        ("", batch, Some("purged")),
        (batch, "", Some("purged")),
        (batch, &nightly, Some("purged")),
        (&nightly, batch, Some("purged")),
        (&nightly, &hourly, None),
        ("", "type = \"service\"", None),
        ("meta { tag = 1 }", "meta { tag = 2 }", Some("`app.side`")),
        ("meta { team = 1 }", "meta { team = 2 }", None),
    ] {
        let coverage = coverage(&fitted(&with(new)).unwrap());
        let all = diff(&with(old), &with(new)).untested("a", &coverage, &RunSecrets::default());
        let texts = Vec::from_iter(all.iter().map(|part| &part.finding.text));
        assert_eq!(texts.len(), reason.iter().len(), "{new}: {texts:?}");
        let mut pairs = texts.iter().zip(reason);
        assert!(pairs.all(|(text, why)| text.contains(why)), "{texts:?}");
    }
}

/// Returns the value that a shell passes if the user types the `--fact` of a finding.
fn printed_fact(finding: &rehearse_nomad::finding::RunFinding) -> String {
    let (_, option) = finding.text.rsplit_once("`--fact ").expect(&finding.text);
    let script = format!("printf %s {}", option.trim_end_matches('`'));
    let shell = std::process::Command::new("sh")
        .args(["-c", &script])
        .output();
    String::from_utf8(shell.unwrap().stdout).unwrap()
}

#[test]
fn each_printed_fact_confirms_its_assumption() {
    use Assumption::*;
    let name = || "a b'$c".to_owned();
    let constraint =
        |operator: &str| Constraint(["${meta.a}", operator, ">= 1"].map(str::to_owned));
    // `applications/hints.rs` has the assumptions that another option tests.
    #[rustfmt::skip]
    let all = [
        Enterprise, Hcl1, Rendered, Namespace(name()), Datacenter(name()), NodePool(name()), constraint("="),
        constraint("version"), Size("memory", 1), FreePort(1), SeparateJobs(name()), Network(name()), Dns,
        Route(name()), DockerOption(name()), Login(name()), ImageArch([name(), name(), name()]), HostPath(name()),
        Storage(name()), Exec, Chroot(name()), User(name()), Owner(1), Check(name()), Connect, ConsulToken,
        VaultRole(name()), VaultEngine(name()), Service(name()),
    ];
    for (index, fact) in all.iter().enumerate() {
        let given = [printed_fact(&fact.finding("a.hcl:1"))];
        for (other_index, other) in all.iter().enumerate() {
            assert_eq!(
                other.is_confirmed_by(&given),
                index == other_index,
                "{given:?}"
            );
        }
    }
}
