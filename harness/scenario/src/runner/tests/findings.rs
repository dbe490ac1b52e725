//! Findings stay data from the request to `result.json`, whatever their texts say.

use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use serde_json::json;

use super::*;
use crate::report::schema::schema_errors;
use crate::report::{terminal_summary, to_json};

fn assumption() -> RunFinding {
    let finding = RunFindingKind::Assumed
        .with("`hunter22` exists")
        .naming("web.hcl:3");
    finding.with_remedy(". ", "Add `hunter22`").of_job("web")
}

async fn run_knowing(findings: Vec<RunFinding>, secrets: &[&str]) -> Report {
    let target = FakeTarget::start(OUTAGE, Default::default()).await;
    let mut request = RunRequest {
        findings,
        mistakes: vec![RunFindingKind::Problem.with("wrong").naming("web.hcl:7")],
        ..RunRequest::default()
    };
    for secret in secrets {
        request.secrets.add(secret);
    }
    run_plain(&Scenario::new("findings", ""), &target, request).await
}

#[tokio::test]
async fn hiding_secrets_changes_only_the_texts_of_findings() {
    let setting = RunFindingSubject::Setting {
        key: "client.servers".to_owned(),
        value: Some(json!(["hunter22"])),
    };
    let findings = vec![
        assumption(),
        RunFindingKind::Original.with("a").about(setting),
    ];
    let text = to_json(&run_knowing(findings, &["assumed", "hunter22"]).await);
    assert!(!text.contains("hunter22"), "{text}");
    assert_eq!(schema_errors(&text, "result"), [""; 0]);
    let stored: Report = serde_json::from_str(&text).unwrap();
    let assumed = stored.all(RunFindingKind::Assumed).next().unwrap();
    assert_eq!(
        json!(assumed.places),
        json!([{ "file": "web.hcl", "line": 3 }])
    );
    assert_eq!(json!(assumed.subjects), json!([{ "job": "web" }]));
    let causes = Vec::from_iter(stored.all(RunFindingKind::Cause));
    assert_eq!(
        causes,
        [&RunFindingKind::Cause.with("wrong").naming("web.hcl:7")]
    );
    assert!(terminal_summary(&[stored], false).contains("with 1 assumption"));
}

#[tokio::test]
async fn a_text_that_looks_like_an_assumption_is_none() {
    let note = RunFindingKind::Note.with("assumed: a task has printed this");
    let text = to_json(&run_knowing(vec![note], &[]).await);
    let stored: Report = serde_json::from_str(&text).unwrap();
    assert_eq!(stored.all(RunFindingKind::Assumed).count(), 0);
}

#[tokio::test]
async fn a_report_without_findings_is_read_from_its_notes() {
    let findings = vec![
        assumption(),
        RunFindingKind::Line.with("count = 1").at("web.hcl:7"),
        RunFindingKind::Tested.with("1 of 1 tasks ran their own program"),
        RunFindingKind::OnlyChecks.with("only health checks were asked (add `--request URL`)"),
    ];
    let new = run_knowing(findings, &[]).await;
    let mut stored = json!(new);
    stored.as_object_mut().unwrap().remove("findings").unwrap();
    let old: Report = serde_json::from_value(stored).unwrap();
    assert_eq!(old.findings[1].subjects, new.findings[0].subjects);
    assert_eq!(old.findings[2..], new.findings[1..4]);
    assert_eq!(
        terminal_summary(&[old], true),
        terminal_summary(&[new], true)
    );
}
