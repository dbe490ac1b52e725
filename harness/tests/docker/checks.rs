//! Shows on real Nomad that each probe and each measurement can fail. Every file in `tests/checks/` is a scenario that
//! creates such a situation, and begins with these comments:
//!
//! - `# failed: TEXT`, `# inconclusive: TEXT` or `# passed`: how its last step must end, and a part of the reason.
//!   Measurements are checked with limits that only the fault can reach, so their scenarios pass.
//! - `# note: TEXT` or `# no note: TEXT`, optional: what one of the report's notes must contain, or none may.
//! - `# options: ...`, optional: further options of `rehearse run`.
//! - `# variant`, optional: it is left out of the gate, unless the product has changed.
//! - `# nightly`, optional: it is slow, e.g. because it waits for one of Nomad's long timers.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rehearse_cluster::process;
use rehearse_nomad::target::Capability;
use rehearse_scenario::probe::PROBES;
use rehearse_scenario::report::Report;
use rehearse_scenario::scenario::{self, ENDING, Scenario};
use rehearse_scenario::workload::WORKLOADS;

use crate::Sandbox;
use crate::needs::{Need, Test, find};

/// A file of `tests/checks/`.
struct Check {
    path: PathBuf,
    text: String,
    scenario: Scenario,
}

impl Check {
    /// Returns what follows these words in a comment.
    fn comment(&self, start: &str) -> Option<&str> {
        let mut lines = self.text.lines();
        lines.find_map(|line| line.strip_prefix("# ")?.strip_prefix(start))
    }

    fn needs_consul(&self) -> bool {
        self.scenario.needs().contains(&Capability::Consul)
    }

    /// Returns the expected verdict of the last step, and a part of the reason.
    fn expected(&self) -> (&str, &str) {
        let first = self.comment("").expect("it begins with a comment");
        first.split_once(": ").unwrap_or((first, ""))
    }
}

fn all_checks() -> Vec<Check> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/checks");
    let files = std::fs::read_dir(&folder).expect("a folder of the source tree");
    let paths = files.map(|file| file.expect("an entry").path());
    let read = |path: PathBuf| {
        let name = [path.display().to_string()];
        let script = scenario::chosen(&name, &folder)
            .expect("it exists")
            .remove(0);
        Check {
            scenario: script.read(&BTreeMap::new()).expect("it is valid"),
            text: script.text.to_string(),
            path,
        }
    };
    let scripts = paths.filter(|path| path.to_string_lossy().ends_with(ENDING));
    scripts.map(read).collect()
}

pub(crate) fn tests() -> Vec<Test> {
    let test = |check: Check| {
        let name = format!("checks::{}_on_nomad_itself", check.scenario.name);
        let mut needs = vec![Need::Agents, Need::Nomad];
        let has_own_networks = (check.scenario.needs().into_iter()).any(process::needs_namespaces);
        needs.extend(has_own_networks.then_some(Need::Namespaces));
        if check.needs_consul() {
            needs.extend([Need::Docker, Need::Consul]);
        }
        needs.extend(check.comment("variant").map(|_| Need::Variant));
        needs.extend(check.comment("nightly").map(|_| Need::Nightly));
        Test::new(&name, &needs, move || run(check))
    };
    let name = "checks::every_probe_and_measurement_has_a_check";
    let complete = Test::new(name, &[], every_probe_and_measurement_has_a_check);
    all_checks()
        .into_iter()
        .map(test)
        .chain([complete])
        .collect()
}

async fn run(check: Check) {
    let sandbox = if check.needs_consul() {
        Sandbox::new().await
    } else {
        Sandbox::without_docker().await
    };
    let mut command = sandbox.rehearse();
    command
        .args(["run", "--engine", "binary", "--format", "json"])
        .args(["--servers", &check.scenario.servers.to_string()])
        .args(["--clients", &check.scenario.clients.to_string()])
        .args(check.comment("options:").unwrap_or("").split_whitespace())
        .arg("--nomad-binary")
        .arg(find::nomad().expect("the test needs it"))
        .args(check.needs_consul().then(crate::companions::consul))
        .arg("--report")
        .arg(sandbox.folder.path().join("report"))
        .arg(&check.path);
    let output = sandbox.output(command).await;
    let log = String::from_utf8_lossy(&output.stderr);
    let reports: Vec<Report> = serde_json::from_slice(&output.stdout).expect(&log);
    // The verdict of the step is compared, because a busy machine changes that of the run.
    let last = reports[0].steps.last().expect(&log);
    let (verdict, reason) = check.expected();
    assert_eq!(last.number, check.scenario.steps.len(), "{log}");
    assert_eq!(last.verdict.word(), verdict, "{log}");
    assert!(last.seen.contains(reason), "{log}");

    let notes = reports[0].notes().join("\n");
    if let Some(text) = check.comment("note: ") {
        assert!(notes.contains(text), "{notes}");
    }
    if let Some(text) = check.comment("no note: ") {
        assert!(!notes.contains(text), "{notes}");
    }
}

fn every_probe_and_measurement_has_a_check() {
    let checks = all_checks();
    for probe in PROBES {
        let step = format!("expect \"{}\"", probe.name);
        let fails_at_it = |check: &Check| {
            let last = check
                .text
                .rfind("\n  expect \"")
                .map(|at| &check.text[at..]);
            check.expected().0 == "failed" && last.is_some_and(|last| last.contains(&step))
        };
        assert!(checks.iter().any(fails_at_it), "no check fails at {step}");
    }
    for number in WORKLOADS.iter().flat_map(|workload| workload.takes) {
        let step = format!("measure \"{}\"", number.name);
        let has_it = |check: &Check| check.text.contains(&step);
        assert!(checks.iter().any(has_it), "no check has {step}");
    }
}
