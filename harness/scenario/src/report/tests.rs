//! Tests of the reports.

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::spec::{AgentName, Arch, Role};
use rehearse_nomad::target::AgentInfo;
use rehearse_nomad::timeline::{ReportedAgentState, TimelineEvent, TimelineEventKind};
use serde_json::Value;

use super::schema::schema_errors;
use super::*;

pub(super) fn summary(reports: &[Report]) -> String {
    text::terminal_summary(reports, false)
}

pub(super) fn to_markdown(reports: &[Report]) -> String {
    markdown::markdown_summary(reports, None)
}

pub(super) fn to_index(runs: &[(&Report, Option<String>)]) -> String {
    let verdict = Verdict::combine(runs.iter().filter_map(|(report, _)| report.counts_as()));
    html::index_page(runs, None, verdict)
}

fn engine(simulated: bool) -> EngineInfo {
    EngineInfo {
        kind: "simulator".into(),
        version: "1.8.3".into(),
        simulated,
        ..EngineInfo::default()
    }
}

pub(crate) fn report(verdict: Verdict) -> Report {
    let engine = engine(true);
    let reason = (verdict != Verdict::Passed).then(|| "no leader <within> 15 s & more".to_owned());
    let causes = reason.iter().map(|why| RunFindingKind::Cause.with(why));
    let scenario = Scenario::new("leader-failover", "the leader crashes");
    Report {
        verdict,
        findings: causes
            .chain([RunFindingKind::Note.with("a note")])
            .collect(),
        reason,
        cluster: "demo".into(),
        engine_label: engine.label(),
        engine,
        took_ms: 20_500.0,
        spent: Some(TimeSpent {
            nomad_ms: 16_000.0,
            held_ms: 3_500.0,
            harness_ms: 1_000.0,
        }),
        steps_total: 5,
        steps: vec![StepReport {
            number: 3,
            step: "expect a leader".into(),
            verdict,
            seen: "nobody".into(),
            started_ms: 1.0,
            took_ms: 2.0,
        }],
        measures: vec![
            Measure {
                at_most: Some(15_000.0),
                ..Measure::new("leaderless_ms", 16_000.25)
            },
            Measure::count("requests_lost", 0),
        ],
        evidence: Some("target/rehearsals/leader-failover-7f3a/".into()),
        ..Report::new(&scenario, 7, "2026-01-02T03:04:05Z")
    }
}

#[test]
fn the_worst_verdict_wins() {
    use Verdict::{Failed, Inconclusive, Passed, Skipped};
    assert_eq!(Verdict::combine([Passed, Failed, Inconclusive]), Failed);
    assert_eq!(Verdict::combine([Passed, Inconclusive]), Inconclusive);
    assert_eq!(Verdict::combine([Passed, Skipped]), Skipped);
    assert_eq!(Verdict::combine([Skipped]), Skipped);
    assert_eq!(Verdict::combine([]), Inconclusive);
}

#[test]
fn only_a_passed_run_exits_with_zero() {
    assert_eq!(Verdict::Passed.exit_code(), 0);
    assert_eq!(Verdict::Failed.exit_code(), 30);
    assert_eq!(Verdict::Inconclusive.exit_code(), 31);
    assert_eq!(Verdict::Skipped.exit_code(), 31);
}

#[test]
fn after_a_broken_rule_the_failed_step_is_that_of_the_reason() {
    let mut run = report(Verdict::Failed);
    let failures = [(2, "a rule is broken"), (4, "a server has crashed")];
    let steps = failures.map(|(number, seen)| StepReport {
        number,
        verdict: Verdict::Failed,
        seen: seen.into(),
        ..run.steps[0].clone()
    });
    run.steps = steps.into();
    let violation =
        r#"{ "rule": "count", "job": "web", "text": "", "step": 2, "allocations": [] }"#;
    run.scheduler.violations = vec![serde_json::from_str(violation).unwrap()];
    for (number, reason) in failures {
        run.reason = Some(reason.into());
        assert_eq!(text::failed_step(&run), format!(", step {number} of 5"));
    }
}

#[test]
fn the_summary_shows_the_failed_step_and_the_evidence() {
    let text = summary(&[report(Verdict::Failed)]);
    insta::assert_snapshot!(text, @r"
    failed       leader-failover      20.5s  SIMULATED agent (follows Nomad 1.8.3)  seed 7
    failed: `leader-failover`, step 3 of 5: no leader <within> 15 s & more
        leaderless_ms               16000.2 >! 15000
        requests_lost                     0
        note: a note
        evidence: target/rehearsals/leader-failover-7f3a/
    time: 16.0 s Nomad, 3.5 s pauses in scripts, 1.0 s overhead
    1 failed (SIMULATED: nothing here ran on Nomad itself)
    ");
}

#[test]
fn what_a_run_has_tested_has_a_line_of_its_own() {
    let mut passed = report(Verdict::Passed);
    let tested = RunFindingKind::Tested.with("2 of 3 jobs were tested");
    passed.findings.push(tested);
    let text = summary(&[passed]);
    assert!(
        text.contains("seed 7\n    2 of 3 jobs were tested\n"),
        "{text}"
    );
}

#[test]
fn every_live_line_names_the_engine() {
    let event = TimelineEvent {
        at_ms: 1234.5,
        wall: String::new(),
        agent: Some(AgentName::new(Role::Server, 2)),
        kind: TimelineEventKind::Injected,
        detail: "kill".into(),
    };
    assert_eq!(
        live_line(&engine(true), &[], &event).expect("it is worth a line"),
        "SIMULATED 1.8.3     1.23s      ! `server-2` injected: kill"
    );
    let line = live_line(&engine(false), &[], &event).expect("it is worth a line");
    assert!(line.starts_with("nomad 1.8.3 "), "{line}");
}

#[test]
fn a_live_line_contains_the_platform_if_any_agent_is_emulated() {
    let agent = |number, arch, emulated| AgentInfo {
        name: AgentName::new(Role::Server, number),
        role: Role::Server,
        region: None,
        address: std::net::Ipv4Addr::LOCALHOST,
        arch,
        emulated,
        api_addr: String::new(),
    };
    let agents = [agent(1, Arch::Amd64, false), agent(2, Arch::S390x, true)];
    let line = |number, agents: &[AgentInfo]| {
        let event = TimelineEvent {
            at_ms: 0.0,
            wall: String::new(),
            agent: Some(AgentName::new(Role::Server, number)),
            kind: TimelineEventKind::Injected,
            detail: "kill".into(),
        };
        live_line(&engine(true), agents, &event).expect("it is worth a line")
    };
    assert!(line(1, &agents).ends_with("`server-1` on amd64 injected: kill"));
    assert!(line(2, &agents).ends_with("`server-2` on s390x (emulated) injected: kill"));
    assert!(line(1, &agents[..1]).ends_with("`server-1` injected: kill"));
}

#[test]
fn the_label_of_an_emulated_engine_says_so() {
    let mut engine = engine(false);
    engine.slowness = rehearse_nomad::slowness::EmulationSlowdown::of_ratio(5.2);
    assert_eq!(engine.tag(), "nomad 1.8.3, EMULATED");
    assert!(
        engine.label().ends_with(", EMULATED: timeouts x6"),
        "{}",
        engine.label()
    );
}

#[test]
fn junit_contains_counts_reasons_and_the_engine() {
    let xml = junit_suite(&[report(Verdict::Failed), report(Verdict::Inconclusive)]);
    assert!(
        xml.contains("tests=\"2\" failures=\"1\" errors=\"1\" skipped=\"0\""),
        "{xml}"
    );
    assert!(
        xml.contains(
            "<failure message=\"no leader &lt;within&gt; 15 s &amp; more\">no leader &lt;"
        )
    );
    assert!(xml.contains("classname=\"SIMULATED agent (follows Nomad 1.8.3)\""));
}

#[test]
fn markdown_cells_are_escaped() {
    let mut odd = report(Verdict::Failed);
    odd.reason = Some("a | b\nc".into());
    odd.again = Some("rehearse run x --seed 7".into());
    let text = to_markdown(&[odd]);
    assert!(
        text.contains("**failed**, step 3 of 5: a \\| b c"),
        "{text}"
    );
    assert!(
        text.contains("| leaderless_ms | 16000.2 | ≤ 15000 |"),
        "{text}"
    );
    assert!(text.contains("Rerun: `rehearse run x --seed 7`"), "{text}");
}

#[test]
fn a_report_can_be_read_back_from_json() {
    let report = report(Verdict::Inconclusive);
    let back: Report = serde_json::from_str(&to_json(&report)).expect("our own words");
    assert_eq!(back, report);
}

#[test]
fn runs_that_did_not_start_are_reported_as_inconclusive() {
    let scenario = Scenario::new("later", "");
    let not_run = |failure| Report::not_started(&scenario, 1, "2026-01-02T03:04:05Z", failure);
    let reports = [report(Verdict::Passed), not_run(None), not_run(None)];
    let xml = junit_suite(&reports);
    let counts = r#"tests="3" failures="0" errors="2" skipped="0""#;
    assert!(xml.contains(counts), "{xml}");
    assert!(xml.contains(r#"name="later #2""#), "{xml}");
    // The runs of a repeated scenario that did start come first.
    let again = Report {
        scenario: "later".into(),
        ..report(Verdict::Passed)
    };
    let xml = junit_suite(&[again, not_run(None)]);
    assert!(xml.contains(r#"name="later #2""#), "{xml}");
    let text = summary(&reports);
    assert!(text.contains("\n1 passed, 2 not run (SIMULATED"), "{text}");
    assert!(!text.contains("later"), "{text}");
    let xml = junit_suite(&[not_run(Some("there is no Docker"))]);
    let why = r#"<error message="not run: there is no Docker">"#;
    assert!(xml.contains(why), "{xml}");
    let json = to_json(&not_run(None));
    assert_eq!(schema::schema_errors(&json, "result"), Vec::<String>::new());
}

#[test]
fn unknown_and_invalid_fields_are_found() {
    let right = include_str!("html/fixtures/result.json");
    assert_eq!(schema_errors(right, "result"), Vec::<String>::new());
    let mut wrong: Value = serde_json::from_str(right).expect("it is JSON");
    wrong["took_ms"] = "long".into();
    wrong["new"] = 1.into();
    let found = schema_errors(&wrong.to_string(), "result");
    assert_eq!(found.len(), 2, "{found:?}");
    let timeline = include_str!("html/fixtures/timeline.json");
    assert_eq!(schema_errors(timeline, "timeline"), Vec::<String>::new());
    assert!(!schema_errors(timeline, "result").is_empty());
}

/// The schema must contain all kinds of events, standings and verdicts.
#[test]
fn the_schema_contains_every_verdict_and_standing() {
    let schema = include_str!("../../carried/report-schema.json");
    let mut words = Vec::new();
    for verdict in [
        Verdict::Passed,
        Verdict::Skipped,
        Verdict::Inconclusive,
        Verdict::Failed,
    ] {
        words.push(serde_json::to_value(verdict).expect("a word"));
    }
    for standing in [
        ReportedAgentState::Leader,
        ReportedAgentState::Follower,
        ReportedAgentState::NoLeader,
        ReportedAgentState::Silent,
        ReportedAgentState::Ready,
        ReportedAgentState::Ineligible,
        ReportedAgentState::Down,
    ] {
        words.push(serde_json::to_value(standing).expect("a word"));
    }
    for word in words {
        assert!(schema.contains(&word.to_string()), "{word} is missing");
    }
}
