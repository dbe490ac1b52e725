//! Words without a variant in the released enums work like the others.

use rehearse_nomad::time_scale::TimeScale;
use serde_json::json;

use super::*;
use crate::fault::AnyFault;
use crate::scenario::{ScriptError, read, reference};

const CRASH: &str = "inject \"test-crash\" { on = \"server-2\" }\n";
const HEAL: &str = "heal \"test-crash\" {}\n";

fn script(steps: &str) -> String {
    format!("scenario \"t\" {{\ndescription = \"a\"\n{steps}\n}}\n")
}

fn parse(steps: &str) -> Result<Vec<Step>, ScriptError> {
    Ok(read("t.hcl", &script(steps), None, &Default::default())?.steps)
}

fn log_has(text: &str, when: &str) -> String {
    format!("expect \"test_log\" {{\non = \"server-2\"\ncontains = \"{text}\"\n{when}\n}}\n")
}

async fn with_journal(defects: Defects) -> (tempfile::TempDir, FakeTarget) {
    let (folder, mut target) = (tempfile::tempdir().unwrap(), fake(defects).await);
    target.journal = Some(folder.path().join("journal"));
    (folder, target)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_added_fault_is_healed_by_its_step_and_at_the_end() {
    let (_folder, target) = with_journal(Defects::default()).await;
    let report = run_on(&target, parse(&[CRASH, HEAL, CRASH].concat()).unwrap()).await;
    assert_eq!(report.verdict, Verdict::Passed, "{:?}", report.reason);
    assert_eq!(report.steps[1].step, "heal test-crash");
    assert_eq!(
        target.calls(),
        ["kill server-2", "start server-2"].repeat(2)
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_added_fault_without_effect_proves_nothing() {
    let (_folder, target) = with_journal(Defects {
        ignores_faults: true,
        ..Defects::default()
    })
    .await;
    let reason = run_on(&target, parse(CRASH).unwrap()).await.reason.unwrap();
    assert!(reason.contains("`test-crash` had no effect"), "{reason}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_added_fault_is_healed_from_a_journal_that_a_release_began() {
    let (_folder, target) = with_journal(Defects::default()).await;
    let released = r#"{"fault":{"number":1,"at":"","did":"begin","owner":"","scenario":"t"}}
{"fault":{"number":2,"at":"","did":"inject","fault":"pause","agent":"server-3"}}
"#;
    std::fs::write(target.journal().unwrap(), released).unwrap();
    let on = AgentSelector::Named(vec![AgentName::new(Role::Server, 2)]);
    inject_and_keep(&target, AnyFault::named("test-crash").unwrap(), &on)
        .await
        .unwrap();
    let outcome = undo_leftovers(&target, UndoScope::All).await.unwrap();
    let undone = Vec::from_iter(outcome.undone.iter().map(ToString::to_string));
    assert_eq!(
        undone,
        ["`test-crash` on `server-2`", "`pause` on `server-3`"]
    );
    assert_eq!(target.calls(), ["kill server-2", "start server-2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_added_probe_passes_and_fails_in_each_form_of_expect() {
    let (_folder, target) = with_journal(Defects::default()).await;
    for (when, right, wrong) in [
        ("within", "log", "panic"),
        ("throughout", "log", "panic"),
        ("never", "panic", "log"),
    ] {
        let steps = [right, wrong].map(|text| log_has(text, &format!("{when} = \"200ms\"")));
        let report = run_on(&target, parse(&steps.concat()).unwrap()).await;
        let verdicts = Vec::from_iter(report.steps.iter().map(|step| step.verdict));
        assert_eq!(verdicts, [Verdict::Passed, Verdict::Failed], "{when}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_lacks_an_added_need_skips_the_scenario() {
    let target = fake(Defects::default()).await;
    for step in [CRASH, &log_has("log", "within = \"1s\"")] {
        let report = run_on(&target, parse(&format!("parallel {{\n{step}}}")).unwrap()).await;
        assert_eq!(report.verdict, Verdict::Skipped);
        assert!(report.reason.unwrap().contains("needs `test-journal`"));
    }
}

#[test]
fn added_words_are_checked_and_in_the_reference() {
    for (steps, problem) in [
        (HEAL, "no earlier step injects `test-crash`"),
        ("inject \"test-crsh\" {}", "did you mean `test-crash`"),
        (
            "inject \"test-crash\" { on = vault }",
            "is for Nomad's agents",
        ),
        ("expect \"test_lg\" {}", "did you mean `test_log`"),
        ("expect \"test_log\" {}", "needs `contains`"),
    ] {
        let error = parse(steps).unwrap_err().to_string();
        assert!(error.contains(problem), "{error}");
    }
    assert!(reference().contains("| `test-crash` | kills an agent | `kill`, `test-journal` |"));
    assert!(reference().contains("### `test_log`"));
}

#[test]
fn added_words_are_scaled_shrunk_and_stored() {
    let text = |time: u32| {
        [
            &log_has("a", &format!("never = \"{time}s\"")),
            CRASH,
            HEAL,
            "configure {\non = leader\ntrust = \"old\"\n}",
        ]
        .concat()
    };
    let steps = parse(&text(60)).unwrap();
    let faster = steps[0].in_time_of(TimeScale::new(10).unwrap(), Default::default());
    assert_eq!(faster, parse(&text(6)).unwrap()[0]);

    let shrinking = crate::shrink::ShrinkableScript::of("t.hcl", &script(&text(60))).unwrap();
    assert_eq!(shrinking.without_faults(&[0, 1, 2, 3]), [0]);

    let stored = json!(steps);
    let released = json!({
        "step": "cluster", "servers": null, "clients": null, "set": {},
        "change": { "on": "leader", "set": {}, "reloads": false, "trust": "old", "new_certificate": false },
    });
    assert_eq!(stored[3], released);
    assert_eq!(serde_json::from_value::<Vec<Step>>(stored).unwrap(), steps);
}
