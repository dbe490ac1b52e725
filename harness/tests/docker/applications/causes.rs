//! What Nomad reports of a task comes before every guess, and is said once.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_scenario::runner::HostProblems;
use serde_json::{Value, json};

use super::judged::findings;
use super::mistakes::{ARGS, BASH, MORE, SINGLE};
use super::{assert_line, job, run};
use crate::{Sandbox, recordings};

crate::tests! {
    an_event_of_any_allocation_comes_before_a_guess: [],
    only_what_a_template_waits_for_is_a_possible_cause: [],
    no_finding_repeats_the_last_line_of_a_task: [],
    the_wait_that_a_crash_has_ended_is_no_second_failure: [],
    a_scenario_quotes_the_last_line_of_a_task: [Agents],
}

fn about(job: &str, recording: &Value) -> Vec<RunFinding> {
    let (.., mut found) = findings(recording, HostProblems::calm());
    found.retain(|finding| finding.is_about(job));
    found
}

/// It is a race which instance reports first, so this takes the events away from each in turn.
fn an_event_of_any_allocation_comes_before_a_guess() {
    for (late, group) in [(0, "g"), (1, "g"), (0, "a"), (1, "z")] {
        let mut recording = recordings::read("runs/never-started");
        let seen = &mut recording["seen"];
        let allocations = seen["allocations"].as_array_mut().unwrap();
        allocations.retain(|alloc| alloc["job"] == "invalid");
        let failed = allocations
            .iter()
            .find(|alloc| alloc.to_string().contains("Failed Validation"));
        let mut failed = failed.unwrap().clone();
        failed["status"] = json!("pending");
        failed["is_unhealthy"] = json!(false);
        let mut silent = failed.clone();
        silent["id"] = json!("late");
        silent["name"] = json!("late");
        silent["group"] = json!(group);
        silent["tasks"]["t"]["events"] = json!([]);
        *allocations = vec![failed];
        allocations.insert(late, silent);
        seen["inspections"]["late"] = json!({
            "at_ms": 0.0, "answers": [], "listeners": {}, "failing_checks": ["connection refused"],
        });

        let found = about("invalid", &recording);
        assert!(found[0].text.contains("cannot start"), "{found:#?}");
        let blames_late = |finding: &RunFinding| finding.text.contains("`late`");
        assert!(!found.iter().any(blames_late), "{found:#?}");
    }
}

fn only_what_a_template_waits_for_is_a_possible_cause() {
    let recorded = recordings::read("runs/never-started").to_string();
    for (missing, option) in [
        (
            "nomad.var.block(nodes/client-1@default.global)",
            "`--nomad-var nodes/client-1:KEY=VALUE`",
        ),
        (
            "kv.block(nodes/client-1), and 2 more",
            "`--consul-key nodes/client-1=VALUE`",
        ),
        (
            "vault.read(kv/client-1)",
            "`--vault-secret kv/client-1:KEY=VALUE`",
        ),
    ] {
        let edited = recorded.replace("nomad.var.block(nodes/client-1@default.global)", missing);
        let mut found = about("computed", &serde_json::from_str(&edited).unwrap());
        found.retain(|finding| finding.kind == RunFindingKind::Substitute);
        assert_eq!(found.len(), 1, "{found:#?}");
        assert_line(&found[0].text, &[option]);
    }
}

fn no_finding_repeats_the_last_line_of_a_task() {
    for (case, job, line) in [
        ("never-healthy", "broken", "no such table"),
        ("rescheduled", "script", "No such file or directory"),
    ] {
        let found = about(job, &recordings::read(&format!("runs/{case}")));
        let quoting = found.iter().filter(|finding| finding.text.contains(line));
        assert_eq!(quoting.count(), 1, "{found:#?}");
    }
}

fn the_wait_that_a_crash_has_ended_is_no_second_failure() {
    let mut recording = recordings::read("runs/never-healthy");
    recording["steps"] = json!({ "Failed": { "why": "the wait has ended", "timed": true } });
    let seen = &mut recording["seen"];
    seen["jobs"]
        .as_array_mut()
        .unwrap()
        .retain(|job| job["id"] == "broken");
    seen["dropped"] = json!({});
    seen["has_failed"] = json!(true);
    seen["has_waited"] = json!(true);
    let (.., found) = findings(&recording, HostProblems::calm());
    let texts = Vec::from_iter(found.iter().map(|finding| finding.text.as_str()));
    assert!(texts[0].contains("exited with 3"), "{texts:?}");
    assert!(!texts.contains(&"the wait has ended"), "{texts:?}");
}

async fn a_scenario_quotes_the_last_line_of_a_task() {
    let sandbox = Sandbox::without_docker().await;
    let crash = (ARGS, r#"["-c", "echo the port is taken >&2; exit 1"]"#);
    job(
        &sandbox,
        "web",
        &[SINGLE, BASH, crash, (MORE, "restart { attempts = 0 }")],
    );
    let script = r#"scenario "own" {
      description = "a task that crashes"
      cluster {
        servers = 1
        clients = 1
      }
      submit { job = "web.nomad.hcl" }
      expect "failed_allocations" {
        job        = "web"
        count      = 0
        throughout = "60s"
      }
    }"#;
    std::fs::write(sandbox.folder.path().join("own.scenario.hcl"), script).unwrap();
    let (code, text) = run(&sandbox, &["own.scenario.hcl"]).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["failed: ", "Exit Code: 1", "`the port is taken`"]);
}
