//! All parsers of users' files, as functions of the text. `mutations.rs` and the fuzz targets check that they never
//! panic.

#![allow(dead_code, reason = "each test and fuzz target uses only a part")]

use std::collections::BTreeMap;
use std::path::Path;

use nomad_harness::{matrix, settings};
use rehearse_compare::{Comparison, ComparisonSide, Gate, Tolerances};
use rehearse_hcl::duration;
use rehearse_plan::aws::{AwsCluster, MergedAgentConfig};
use rehearse_plan::job_check::{self, CheckOptions};
use rehearse_plan::lint;
use rehearse_scenario::scenario;
use rehearse_terraform::VariableInputs;

pub struct Parser {
    /// The name, also of its fuzz target.
    pub name: &'static str,
    /// Existing files for it: a folder of the source tree, and the end of their names.
    pub corpus: &'static [(&'static str, &'static str)],
    /// Parses a text. The folder is a temporary one.
    pub read: fn(&str, &Path),
}

pub const PARSERS: &[Parser] = &[
    Parser {
        name: "scenario",
        corpus: &[("scenarios", ".scenario.hcl")],
        read: read_scenario,
    },
    Parser {
        name: "job",
        corpus: &[
            ("jobs", ".nomad.hcl"),
            ("harness/plan/src/job_check/json", ".json"),
        ],
        read: read_job,
    },
    Parser {
        name: "terraform",
        corpus: &[
            ("terraform", ".tf"),
            ("harness/tests/fixtures/terraform/expressions", ".tf"),
        ],
        read: read_terraform,
    },
    Parser {
        name: "plan_json",
        corpus: &[("fuzz/seeds/plan_json", ".json")],
        read: read_plan_json,
    },
    Parser {
        name: "agent_configuration",
        corpus: &[("fuzz/seeds/agent_configuration", ".hcl")],
        read: read_agent_configuration,
    },
    Parser {
        name: "report",
        corpus: &[("harness/scenario/src/report/html/fixtures", "result.json")],
        read: read_report,
    },
    Parser {
        name: "matrix",
        corpus: &[("ci", "matrix.hcl")],
        read: read_matrix,
    },
    Parser {
        name: "settings",
        corpus: &[("fuzz/seeds/settings", ".hcl")],
        read: read_settings,
    },
    Parser {
        name: "policy",
        corpus: &[("fuzz/seeds/policy", ".hcl")],
        read: read_policy,
    },
];

fn read_scenario(text: &str, folder: &Path) {
    drop(scenario::read(
        "x.scenario.hcl",
        text,
        Some(folder),
        &BTreeMap::new(),
    ));
    drop(scenario::format("x.scenario.hcl", text));
}

fn read_job(text: &str, _: &Path) {
    drop(job_check::check(
        "x.nomad.hcl",
        text,
        &CheckOptions::default(),
    ));
    drop(rehearse_jobspec::jobspec::parse(text, &BTreeMap::new()));
}

fn read_terraform(text: &str, folder: &Path) {
    write(folder, "main.tf", text);
    let inputs = VariableInputs {
        missing_is_unknown: true,
        ..VariableInputs::default()
    };
    if let Ok(configuration) = rehearse_terraform::read(folder, &inputs) {
        let cluster = AwsCluster::of(&configuration, folder);
        drop(cluster.to_text(true));
        drop(lint::check(&configuration, &cluster, &[]));
    }
}

fn read_plan_json(text: &str, folder: &Path) {
    let path = write(folder, "plan.json", text);
    if let Ok(configuration) = rehearse_terraform::read_plan_json(&path) {
        drop(AwsCluster::of(&configuration, folder).to_text(true));
    }
}

fn read_agent_configuration(text: &str, folder: &Path) {
    let path = write(folder, "nomad.hcl", text);
    drop(agent::check_config(&[path]));
    drop(MergedAgentConfig::of(&[("nomad.hcl".to_owned(), text.to_owned())]).settings());
}

fn read_report(text: &str, folder: &Path) {
    write(folder, "result.json", text);
    if let Ok(side) = ComparisonSide::read(folder) {
        let sides = [side.clone(), side];
        drop(Comparison::of(&sides, &Tolerances::default(), Gate::All).to_text());
    }
}

fn read_matrix(text: &str, _: &Path) {
    drop(matrix::read(
        "matrix.hcl",
        text,
        &["leader-failover".to_owned()],
        |_| false,
    ));
}

fn read_settings(text: &str, _: &Path) {
    drop(settings::read("rehearse.hcl", text, &command(), &|_| None));
    drop(settings::top_level_text(text, settings::CLUSTER));
}

/// Returns a command line with options of all kinds. The real one is only in the binary.
fn command() -> clap::Command {
    use clap::{Arg, ArgAction, Command, value_parser};
    let timeout = Arg::new("timeout").long("timeout");
    let options = [
        Arg::new("engine")
            .long("engine")
            .value_parser(["auto", "simulator"]),
        Arg::new("clients")
            .long("clients")
            .value_parser(value_parser!(u16)),
        Arg::new("keep").long("keep").action(ArgAction::SetTrue),
        Arg::new("set").long("set").action(ArgAction::Append),
        timeout.value_parser(duration::parse_or_seconds),
    ];
    let cluster = Arg::new("cluster").long("cluster").conflicts_with("file");
    let run = Command::new("run")
        .arg(Arg::new("file").required(true))
        .arg(cluster);
    let format = Arg::new("format")
        .long("format")
        .value_parser(["text", "json"]);
    Command::new("rehearse")
        .arg(format.global(true))
        .subcommand(Command::new("up").args(options))
        .subcommand(Command::new("job").subcommand(run))
}

fn read_policy(text: &str, _: &Path) {
    drop(agent::check_policy(text));
}

fn write(folder: &Path, name: &str, text: &str) -> std::path::PathBuf {
    let path = folder.join(name);
    std::fs::write(&path, text).expect("a temporary folder");
    path
}

/// Parses a text in a temporary folder, for a fuzz target.
pub fn run(name: &str, text: &str) {
    let parser = PARSERS.iter().find(|parser| parser.name == name);
    let folder = tempfile::tempdir().expect("a folder");
    (parser.expect("a parser").read)(text, folder.path());
}
