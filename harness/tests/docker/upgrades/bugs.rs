//! Each scenario of the group `bugs` fails at its last step on a version with the bug, and passes on a fixed one.

use rehearse_scenario::report::Verdict;

use crate::Sandbox;
use crate::needs::{Need, Test, find};

/// A scenario, a version with the bug, and a fixed one if conda-forge has it.
const BUGS: [(&str, &str, Option<&str>); 12] = [
    ("bug-auto-promote-hangs", "1.11.3", None),
    ("bug-canaries-never-placed", "1.11.3", None),
    ("bug-disconnected-before-promotion", "1.11.3", None),
    ("bug-failed-not-replaced", "1.11.3", None),
    ("bug-lost-before-promotion", "1.11.3", None),
    ("bug-purged-service-stays", "1.11.3", None),
    ("bug-batch-lost", "1.11.3", None),
    ("bug-not-stopped-when-cut-off", "1.9.7", Some("1.11.3")),
    ("bug-paused-deadline", "1.11.3", None),
    ("bug-restart-block-ignored", "1.11.3", None),
    ("bug-script-after-restart", "1.7.7", Some("1.9.7")),
    ("bug-service-dropped", "1.9.7", Some("1.11.3")),
];

pub(crate) fn tests() -> Vec<Test> {
    let needs = [Need::Nightly, Need::Docker, Need::Versions];
    BUGS.map(|bug| {
        Test::new(
            &format!("upgrades::{}_on_nomad_itself", bug.0),
            &needs,
            move || check(bug),
        )
    })
    .into()
}

async fn check((name, affected, fixed): (&str, &str, Option<&str>)) {
    let sandbox = Sandbox::new().await;
    let script = rehearse_scenario::scenario::chosen(&[name.to_owned()], sandbox.folder.path())
        .unwrap()
        .remove(0);
    let report = super::run(
        &sandbox,
        &find::nomad_of(affected).unwrap(),
        &[name],
        Verdict::Failed,
    )
    .await;
    eprintln!("{:?}", report.reason);
    assert_eq!(
        report.steps.len(),
        script.read(&Default::default()).unwrap().steps.len()
    );
    if let Some(fixed) = fixed {
        let _report = super::run(
            &sandbox,
            &find::nomad_of(fixed).unwrap(),
            &[name],
            Verdict::Passed,
        )
        .await;
    }
}
