//! `soak` finds a defect that needs two faults in a certain order, and `--shrink` finds these faults.

use std::process::Stdio;

use rehearse_scenario::scenario;

use super::Sandbox;

crate::tests! {
    a_failure_that_takes_two_faults_shrinks_to_five_steps: [Nightly], // repeats a soak many times
}

/// In the schedule of this soak, the leader stops, and later a node becomes ineligible.
const SOAK: &str = "soak --for 12s --seed 23 --without kill --without pause --without isolate \
                    --without partition --without detach";
/// The defect: a leader that has replaced another one does not make nodes eligible again.
const CLUSTER: &str = "--plant ineligible-for-ever --time-scale 10 --report reports";
/// More steps than this would not help to understand a failure.
const STEPS_MAX: usize = 5;

/// Runs the command, which may take minutes. Returns exit code and standard output.
async fn run(sandbox: &Sandbox, words: &str) -> (Option<i32>, String) {
    let args: Vec<&str> = words.split(' ').collect();
    let mut command = sandbox.rehearse(&args);
    let output = command.stderr(Stdio::inherit()).output().await.unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    (output.status.code(), text)
}

async fn a_failure_that_takes_two_faults_shrinks_to_five_steps() {
    let sandbox = Sandbox::new();
    let (code, text) = run(&sandbox, &format!("{SOAK} {CLUSTER}")).await;
    assert_eq!(code, Some(30), "{text}");
    // Only the report names the defect and the time scale.
    let folder = text.lines().find_map(|line| line.split_once("evidence: "));
    let (_, folder) = folder.expect(&text);
    let shrink = format!("soak --shrink {folder} --report reports --format json");
    let (code, text) = run(&sandbox, &shrink).await;
    assert_eq!(code, Some(0), "{text}");
    let small = sandbox
        .folder
        .path()
        .join("reports/soak-23-small.scenario.hcl");
    let text = std::fs::read_to_string(&small).unwrap();
    let steps = scenario::read("small", &text, None, &[].into())
        .unwrap()
        .steps;
    assert!(steps.len() <= STEPS_MAX, "{text}");
    let place = |words: &str| {
        text.find(words)
            .unwrap_or_else(|| panic!("{words}: {text}"))
    };
    assert!(
        place("on = leader") < place("inject \"ineligible\""),
        "{text}"
    );
    // The short scenario fails with the defect, and only with it.
    let again = format!("run {}", small.display());
    assert_eq!(
        run(&sandbox, &format!("{again} {CLUSTER}")).await.0,
        Some(30)
    );
    assert_eq!(
        run(&sandbox, &format!("{again} --time-scale 10")).await.0,
        Some(0)
    );
    sandbox.assert_nothing_left().await;
}
