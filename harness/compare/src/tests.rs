//! Tests of the comparison of runs.

use std::path::Path;

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::measure::Measure;
use rehearse_nomad::timeline::{Timeline, TimelineEventKind, TimelineRecorder};
use rehearse_scenario::report::{Report, Verdict};
use serde_json::json;

use super::*;

/// Returns a run's report, as it is read from a file.
pub(super) fn report(scenario: &str, leaderless_ms: f64) -> Report {
    let value = json!({
        "schema": 1, "scenario": scenario, "description": "", "verdict": "passed",
        "cluster": "c", "engine": { "kind": "binary", "version": "1.8.3", "simulated": false },
        "agents": [{ "name": "server-1", "role": "server", "arch": "amd64", "emulated": false }],
        "engine_label": "Nomad 1.8.3 (binary)", "seed": 1, "started_at": "2026-01-02T03:04:05Z",
        "took_ms": 1000.0, "steps_total": 1, "notes": [], "cluster_fit": true,
        "steps": [{ "number": 1, "step": "s", "verdict": "passed", "seen": "", "started_ms": 0.0,
                    "took_ms": 1.0 }],
        "measures": [
            { "name": "leaderless_ms", "value": leaderless_ms },
            { "name": "requests_lost", "value": 0.0 },
            { "name": "writes_acknowledged", "value": 17.0 },
        ],
    });
    serde_json::from_value(value).expect("a report of ours")
}

pub(super) fn side(reports: &[impl serde::Serialize]) -> ComparisonSide {
    let folder = tempfile::tempdir().expect("a folder of our own");
    let path = folder.path().join("results.json");
    std::fs::write(&path, rehearse_scenario::report::to_json(reports)).expect("it can be written");
    ComparisonSide::read(&path).expect("a side")
}

pub(super) fn compare(sides: &[ComparisonSide], tolerances: &Tolerances) -> Comparison {
    Comparison::of(sides, tolerances, Gate::All)
}

pub(super) fn compared(one: &[Report], other: &[Report]) -> Comparison {
    compare(&named([one, other]), &Tolerances::default())
}

/// Returns sides that are called `one`, `two` and `three`.
fn named<const N: usize>(sides: [&[Report]; N]) -> Vec<ComparisonSide> {
    let named = |(reports, name): (&[Report], &str)| ComparisonSide {
        name: name.to_owned(),
        ..side(reports)
    };
    (sides.into_iter().zip(["one", "two", "three"]))
        .map(named)
        .collect()
}

fn with_verdict(scenario: &str, verdict: Verdict) -> Report {
    let mut changed = report(scenario, 2000.0);
    changed.verdict = verdict;
    changed
}

/// Returns a run whose only measurement is this one.
fn measuring(name: &str, value: f64, simulated: bool) -> Report {
    let mut report = report("a", 0.0);
    report.measures = vec![Measure::new(name, value)];
    report.engine.simulated = simulated;
    report
}

fn first_line(comparison: &Comparison) -> String {
    comparison.to_text().lines().next().unwrap().to_owned()
}

pub(super) fn reason_not_compared(comparison: &Comparison, of: &str) -> String {
    let found = comparison.undecided().into_iter().find(|gap| gap.of == of);
    found.map_or_else(String::new, |gap| gap.why)
}

#[test]
fn sides_that_agree_do_not_drift() {
    let comparison = compared(&[report("a", 2000.0)], &[report("a", 2600.0)]);
    assert_eq!(comparison.drifts(), []);
    assert_eq!(comparison.exit() as u8, 0);
    assert!(
        comparison.to_text().contains("2600 (1.30 times)"),
        "{}",
        comparison.to_text()
    );
}

#[test]
fn a_measure_beyond_its_tolerance_is_drift() {
    let comparison = compared(&[report("a", 2000.0)], &[report("a", 9000.0)]);
    assert_eq!(comparison.exit() as u8, 40);
    let text = comparison.to_text();
    assert!(
        text.contains("drift: a: leaderless_ms: 2000 in `one`, 9000 in `two`: a factor of 4.5"),
        "{text}"
    );
}

#[test]
fn a_different_verdict_is_drift_unless_it_is_inconclusive() {
    let mut failed = report("a", 2000.0);
    failed.verdict = Verdict::Failed;
    failed.reason = Some("no leader".into());
    let comparison = compared(&[report("a", 2000.0)], &[failed.clone()]);
    assert_eq!(comparison.exit() as u8, 40);
    assert!(comparison.drifts()[0].there.contains("failed (no leader)"));
    failed.verdict = Verdict::Inconclusive;
    let comparison = compared(&[report("a", 2000.0)], &[failed]);
    assert_eq!(
        (comparison.drifts().len(), comparison.exit() as u8),
        (0, 31)
    );
    assert!(reason_not_compared(&comparison, "a").contains("inconclusive in `two`"));
}

#[test]
fn a_different_order_of_steps_is_drift() {
    let mut other = report("a", 2000.0);
    other.steps[0].number = 2;
    let comparison = compared(&[report("a", 2000.0)], &[other]);
    assert_eq!(comparison.drifts()[0].area, outcome::Area::Order);
    assert_eq!(comparison.drifts()[0].there, "step 2 passed");
    assert!(
        comparison
            .to_markdown()
            .contains("| order of events |  | differs **drift** |")
    );
}

#[test]
fn the_speed_of_an_emulated_run_is_never_compared_with_a_native_one() {
    let mut emulated = report("a", 90_000.0);
    emulated.agents[0].emulated = true;
    let comparison = compared(&[report("a", 2000.0)], &[emulated.clone()]);
    assert_eq!(comparison.drifts(), []);
    assert!(reason_not_compared(&comparison, "a: leaderless_ms").contains("emulated"));
    assert!(
        comparison
            .warnings()
            .iter()
            .any(|label| label.starts_with("EMULATED"))
    );
    // Lost requests are compared even if a side was emulated.
    emulated.measures[1].value = 3.0;
    let comparison = compared(&[report("a", 2000.0)], &[emulated.clone()]);
    assert_eq!(comparison.drifts().len(), 1);
    let both = compared(&[emulated.clone()], &[emulated]);
    assert!(reason_not_compared(&both, "a: leaderless_ms").is_empty());
}

#[test]
fn a_simulated_side_causes_a_warning() {
    let mut simulated = report("a", 2000.0);
    simulated.engine.simulated = true;
    let comparison = compared(&[report("a", 2000.0)], &[simulated]);
    assert!(comparison.warnings()[0].starts_with("SIMULATED: `two` ran"));
    assert!(comparison.to_html().contains("<strong>SIMULATED</strong>"));
    assert_eq!(
        compared(&[report("a", 1.0)], &[report("a", 1.0)]).warnings(),
        Vec::<String>::new()
    );
}

#[test]
fn what_was_not_compared_is_listed() {
    let comparison = compared(
        &[report("a", 2000.0), report("only-here", 1.0)],
        &[report("a", 2000.0)],
    );
    assert!(reason_not_compared(&comparison, "only-here").contains("did not run in `two`"));
    assert!(
        reason_not_compared(&comparison, "a: writes_acknowledged").contains("duration of the run")
    );
    assert!(
        comparison
            .to_detailed_text()
            .contains("not compared: only-here")
    );
    assert!(!comparison.to_text().contains("not compared: only-here"));
    assert!(
        comparison
            .to_detailed_text()
            .contains("neither side has a timeline")
    );
}

#[test]
fn several_runs_count_by_their_median_and_their_worst_verdict() {
    let runs = [2000.0, 2100.0, 60_000.0].map(|ms| report("a", ms));
    assert_eq!(compared(&runs, &[report("a", 2050.0)]).drifts(), []);
    let mut failed = report("a", 2000.0);
    failed.verdict = Verdict::Failed;
    let runs = [report("a", 2000.0), failed];
    assert_eq!(compared(&runs, &[report("a", 2000.0)]).exit() as u8, 40);
}

#[test]
fn every_side_gets_a_column() {
    let [one, two, three] = [1000.0, 1100.0, 9000.0].map(|ms| [report("a", ms)]);
    let sides = named([&one, &two, &three]);
    let comparison = compare(&sides, &Tolerances::default());
    assert_eq!(comparison.drifts().len(), 1);
    assert_eq!(comparison.drifts()[0].sides, (0, 2));
    let html = comparison.to_html();
    assert!(html.contains("<th><b>three</b>"), "a column each");
    assert!(html.contains("<td>1100 <small>1.10 times</small></td><td class=\"drift\">9000"));
    assert!(
        comparison
            .to_text()
            .contains("1000 in `one`, 9000 in `three`")
    );
}

#[test]
fn errors_in_a_report_name_the_file_and_line() {
    let folder = tempfile::tempdir().expect("a folder of our own");
    let error = ComparisonSide::read(folder.path())
        .err()
        .expect("nothing is there");
    assert!(
        error.to_string().contains("no report of a run in"),
        "{error}"
    );
    let path = folder.path().join("result.json");
    std::fs::write(&path, "{\n  \"schema\": 1,\n}").expect("it can be written");
    let error = ComparisonSide::read(folder.path())
        .err()
        .expect("the folder does not contain a valid report");
    assert!(
        error
            .to_string()
            .contains("result.json` is not the report of a run: line 3"),
        "{error}"
    );
    let mut newer = report("a", 1.0);
    newer.schema = 99;
    let with_byte_order_mark = format!("\u{feff}{}", rehearse_scenario::report::to_json(&newer));
    std::fs::write(&path, with_byte_order_mark).expect("it can be written");
    let error = ComparisonSide::read(folder.path())
        .err()
        .expect("it is of the future");
    assert!(error.to_string().contains("has schema 99"), "{error}");
}

#[test]
fn a_comparison_matches_its_schema() {
    let comparison = compared(&[report("a", 2000.0)], &[report("a", 9000.0)]);
    let json = rehearse_scenario::report::to_json(&comparison);
    assert_eq!(
        crate::schema::schema_errors(&json, "comparison"),
        Vec::<String>::new()
    );
}

#[test]
fn the_answer_comes_first_and_the_table_marks_the_differences() {
    let run = |scenario, simulated, [leaderless, writes, deploy, back]: [f64; 4]| {
        let mut run = report(scenario, leaderless);
        run.engine.simulated = simulated;
        run.measures[2].value = writes;
        run.measures.push(Measure::new("deploy_ms", deploy));
        run.measures.push(Measure::new("back_ms", back));
        run
    };
    let one = [
        run("a", true, [2000.0, 17.0, 1500.0, 400.0]),
        run("b", true, [2000.0, 17.0, 1500.0, 400.0]),
    ];
    let other = [
        run("a", false, [9000.0, 60.0, 4200.0, 1.0]),
        run("b", false, [2100.0, 17.0, 1600.0, 0.0]),
    ];
    insta::assert_snapshot!(compared(&one, &other).to_text(), @r"
    failed: both verdicts agree; 1 difference, plus 1 known one; 2 parts not read
    side 1: one (Nomad 1.8.3 (binary), amd64)
    side 2: two (Nomad 1.8.3 (binary), amd64)

                            one      two
    a                       passed   passed
      leaderless_ms         2000     9000 (4.50 times) <- drift
      requests_lost         0        0
      writes_acknowledged   17       60 (not compared)
      deploy_ms             1500     4200 (2.80 times) <- known
      back_ms               400      1 (1/400)
    b                       passed   passed
      leaderless_ms         2000     2100 (1.05 times)
      requests_lost         0        0
      writes_acknowledged   17       17
      deploy_ms             1500     1600 (1.07 times)
      back_ms               400      0

    drift: a: leaderless_ms: 2000 in `one`, 9000 in `two`: a factor of 4.5 (tolerated: 2)
    not read: configuration and timers: in `one`: an earlier version of rehearse wrote the report
    not read: configuration and timers: in `two`: an earlier version of rehearse wrote the report
    note: SIMULATED: `one` ran on the built-in simulator, whose times are not Nomad's.
    note: KNOWN: The simulator deploys faster than Nomad, and holds writes for less time during an election. That explains the times marked `known`.
    compared: 2 scenarios, 0 settings. Never compared: ACL policies, roles and auth methods, registered jobs, variables, AMIs, instance types, firewalls, unit files
    not compared: 4 items; `--verbose` lists them
    ");
}

#[test]
fn only_verdicts_that_prove_something_agree() {
    use Verdict::{Failed, Inconclusive, Passed, Skipped};
    let runs = |verdicts: &[Verdict]| -> Vec<Report> {
        let named = ["a", "b", "c"].into_iter().zip(verdicts);
        let mut reports = Vec::from_iter(named.map(|(name, one)| with_verdict(name, *one)));
        for report in &mut reports {
            report.configuration = Some(rehearse_scenario::report::Configuration::default());
        }
        reports
    };
    let compared = |mut sides: Vec<ComparisonSide>| {
        for run in sides
            .iter_mut()
            .flat_map(|side| side.runs.values_mut().flatten())
        {
            run.report.inventory = Some(rehearse_nomad::inventory::InventoryDetails::default());
        }
        compare(&sides, &Tolerances::default())
    };
    let partly = "inconclusive: 1 verdict agrees, 1 could not be compared; no differences";
    let cases: [(&[Verdict], &[Verdict], &str); 8] = [
        (
            &[Passed; 3],
            &[Passed; 3],
            "passed: all 3 verdicts agree; no differences",
        ),
        (&[Passed, Skipped], &[Passed, Skipped], partly),
        (&[Passed, Inconclusive], &[Passed, Inconclusive], partly),
        (&[Passed, Passed], &[Passed], partly),
        (
            &[Passed],
            &[Passed, Failed],
            "failed: 1 verdict agrees, 1 could not be compared; no differences",
        ),
        (
            &[Skipped],
            &[Skipped],
            "inconclusive: no verdict could be compared",
        ),
        (
            &[Failed],
            &[Failed],
            "failed: the verdicts agree (1 failed on both sides); no differences",
        ),
        (
            &[Passed; 3],
            &[Passed, Passed, Failed],
            "failed: 2 verdicts agree, 1 differs; no other differences",
        ),
    ];
    for (one, other, expected) in cases {
        let comparison = compared(named([&runs(one), &runs(other)]));
        assert_eq!(first_line(&comparison), expected);
        assert!(
            comparison
                .to_markdown()
                .starts_with(&format!("### {expected}\n"))
        );
        let page = comparison.to_html();
        let (verdict, answer) = expected.split_once(": ").unwrap();
        assert!(page.contains(&format!("{}</h1>", &answer[1..])), "{page}");
        assert!(page.contains(&format!("hero {verdict}")), "{page}");
    }
    let sides = named([&runs(&[Passed]), &runs(&[Passed]), &runs(&[Skipped])]);
    assert_eq!(
        first_line(&compared(sides)),
        "inconclusive: 1 verdict could not be compared on all sides; no differences"
    );
}

#[test]
fn a_faster_deployment_or_write_of_the_simulator_is_known_up_to_a_limit() {
    // The numbers of drifts and of known differences, which must not depend on the order of the sides.
    let outcome = |name, one: (f64, bool), other: (f64, bool)| {
        let [one, other] =
            [one, other].map(|(ms, simulated)| vec![measuring(name, ms, simulated); 3]);
        let [there, back] = [compared(&one, &other), compared(&other, &one)]
            .map(|comparison| (comparison.drifts().len(), comparison.known_differences()));
        assert_eq!(there, back);
        there
    };
    let (same, known, drift) = ((0, 0), (0, 1), (1, 0));
    assert_eq!(outcome("deploy_ms", (1500.0, true), (2900.0, false)), same);
    assert_eq!(outcome("deploy_ms", (1500.0, true), (4500.0, false)), known);
    assert_eq!(outcome("deploy_ms", (1500.0, true), (6100.0, false)), drift);
    assert_eq!(outcome("deploy_ms", (4500.0, true), (1500.0, false)), drift);
    assert_eq!(
        outcome("deploy_ms", (1500.0, false), (4500.0, false)),
        drift
    );
    assert_eq!(outcome("deploy_ms", (1500.0, true), (4500.0, true)), drift);
    assert_eq!(outcome("drain_ms", (1500.0, true), (4500.0, false)), drift);
    let held = |real| outcome("write_ms_p99", (1100.0, true), (real, false));
    assert_eq!((held(6000.0), held(12000.0)), (known, drift));
}

#[test]
fn the_known_difference_does_not_weaken_a_tolerance_of_the_user() {
    let simulated = [measuring("deploy_ms", 1500.0, true)];
    let sides = named([&simulated, &[measuring("deploy_ms", 4500.0, false)]]);
    let mut tolerances = Tolerances::default();
    tolerances.add("leaderless_ms=3").unwrap();
    tolerances.set_slack(1000.0);
    assert_eq!(compare(&sides, &tolerances).exit() as u8, 0);
    tolerances.add("deploy_ms=2").unwrap();
    assert_eq!(compare(&sides, &tolerances).exit() as u8, 40);
}

#[test]
fn real_runs_among_simulated_ones_get_no_allowance() {
    let mut simulated = measuring("deploy_ms", 1500.0, true);
    simulated.scenario = "b".to_owned();
    let mut mixed = vec![measuring("deploy_ms", 1500.0, false); 3];
    mixed.push(simulated);
    let comparison = compared(&mixed, &vec![measuring("deploy_ms", 4500.0, false); 3]);
    assert_eq!(comparison.exit() as u8, 40);
}

#[test]
fn the_list_of_all_runs_has_their_timelines_also_in_a_moved_directory() {
    let folder = tempfile::tempdir().unwrap();
    let mut run = measuring("rollout_ms", 1.0, false);
    run.evidence = Some("elsewhere/a-1/".to_owned());
    let list = folder.path().join("results.json");
    std::fs::write(&list, rehearse_scenario::report::to_json(&[run])).unwrap();
    let was_busy = || ComparisonSide::read(&list).unwrap().runs["a"][0].was_busy();
    assert!(!was_busy());

    let timeline = rehearse_scenario::report::to_json(&timeline_with(TimelineEventKind::Stalled));
    std::fs::create_dir(folder.path().join("a-1")).unwrap();
    std::fs::write(folder.path().join("a-1/timeline.json"), timeline).unwrap();
    assert!(was_busy());
}

#[test]
fn the_load_of_runs_beside_each_other_excuses_no_large_difference() {
    for (runs_beside, exit) in [(0, 0), (1, 40)] {
        let [one, mut two] =
            [2000.0, 50_000.0].map(|value| [measuring("rollout_ms", value, false)]);
        two[0].runs_beside = runs_beside;
        let mut sides = named([&one, &two]);
        sides[1].runs.get_mut("a").unwrap()[0].timeline =
            Some(timeline_with(TimelineEventKind::Stalled));
        assert_eq!(compare(&sides, &Tolerances::default()).exit() as u8, exit);
    }
}

#[test]
fn a_busy_machine_is_named_where_it_can_explain_a_difference() {
    let with_busy_side = |name: &str, busy: usize| {
        let [one, two] = [2000.0, 99_000.0].map(|value| [measuring(name, value, false)]);
        let mut sides = named([&one, &two]);
        let recorder = TimelineRecorder::new(None);
        recorder.record(TimelineEventKind::Stalled, None, "any words");
        sides[busy].runs.get_mut("a").unwrap()[0].timeline = Some(recorder.timeline());
        compare(&sides, &Tolerances::default())
    };
    let slower = with_busy_side("rollout_ms", 1);
    assert_eq!(slower.exit() as u8, 40);
    let text = slower.to_text();
    assert!(
        text.contains("(tolerated: 2); `two` ran on a busy machine\n"),
        "{text}"
    );
    for (name, busy) in [("rollout_ms", 0), ("healthy_least", 1)] {
        let comparison = with_busy_side(name, busy);
        assert!(!json!(comparison.drifts()[0]).to_string().contains("busy"));
        let warning = format!("BUSY: {} ran", ["`one`", "`two`"][busy]);
        assert!(comparison.warnings()[0].starts_with(&warning));
    }
}

#[test]
fn sides_are_named_by_the_parts_of_their_paths_that_differ() {
    for (paths, expected) in [
        (["t/a/results.json", "t/b/results.json"], ["a", "b"]),
        (["/t/amd64/", "/t/s390x/new/"], ["amd64", "s390x/new"]),
        (["t", "t/run"], ["t", "t/run"]),
        (["t/a", "t/a/"], ["side 1", "side 2"]),
    ] {
        let sides = paths.map(|path| ComparisonSide {
            name: path.to_owned(),
            ..side(&[report("a", 1.0)])
        });
        assert_eq!(
            Comparison::of(&sides, &Tolerances::default(), Gate::All).labels(),
            expected
        );
    }
}

/// Returns two sides with a run for each value.
fn sides_measuring(name: &str, values: [&[f64]; 2]) -> Vec<ComparisonSide> {
    let [here, there]: [Vec<Report>; 2] = values.map(|values| {
        values
            .iter()
            .map(|value| measuring(name, *value, false))
            .collect()
    });
    named([&here, &there])
}

/// Returns `drift`, `same`, or why a difference may be chance. That must not depend on the order of the sides.
fn judged(sides: &[ComparisonSide]) -> String {
    let reversed = [sides[1].clone(), sides[0].clone()];
    let [there, back] = [sides, &reversed].map(|sides| {
        let outcome = Comparison::of(sides, &Tolerances::default(), Gate::All);
        match (
            outcome.exit() as u8,
            outcome.all(outcome::Kind::Chance).next(),
        ) {
            (40, _) => "drift".to_owned(),
            (_, Some(unsure)) => outcome
                .explain(unsure)
                .split_once(", but ")
                .unwrap()
                .1
                .to_owned(),
            _ => "same".to_owned(),
        }
    });
    assert_eq!(there, back);
    there
}

fn timeline_with(kind: TimelineEventKind) -> Timeline {
    let recorder = TimelineRecorder::new(None);
    recorder.record(kind, None, "any words");
    recorder.timeline()
}

#[test]
fn a_difference_is_drift_if_it_repeats_or_is_too_large_for_chance() {
    let (too_few, alike) = ("1 run cannot tell", chance::SOME_ARE_ALIKE);
    let cases: [(&str, &[f64], &[f64], &str); 17] = [
        ("voter_again_ms", &[4e3], &[12e3], too_few),
        ("voter_again_ms", &[4e3; 3], &[12e3], too_few),
        ("voter_again_ms", &[4e3], &[40e3], "drift"),
        ("voter_again_ms", &[4e3; 3], &[12e3; 3], "drift"),
        ("voter_again_ms", &[4e3, 4e3, 11.9e3], &[12e3; 3], alike),
        ("write_ms_p99", &[2e3; 3], &[3e3, 6e3, 6e3], alike),
        ("write_ms_p99", &[2e3; 3], &[6e3; 3], "drift"),
        ("write_ms_p50", &[10.0], &[128.0], too_few),
        ("leaderless_ms", &[1.5e3], &[5e3], too_few),
        ("leaderless_ms", &[1.5e3], &[7e3], "drift"),
        (
            "leaderless_ms",
            &[2e3, 2e3, 2e3, 2e3, 2e3, 6e3],
            &[5e3; 3],
            "drift",
        ),
        ("leader_changes", &[1.0], &[3.0], "drift"),
        ("requests_lost", &[0.0], &[1.0], "drift"),
        ("requests_lost", &[310.0], &[420.0], "same"),
        ("requests_lost", &[100.0], &[420.0], too_few),
        ("requests_lost", &[100.0; 3], &[420.0; 3], "drift"),
        ("web_requests_answered", &[310.0], &[420.0], "same"),
    ];
    for (name, here, there, expected) in cases {
        assert_eq!(
            judged(&sides_measuring(name, [here, there])),
            expected,
            "{name}: {here:?} {there:?}"
        );
    }
}

#[test]
fn a_busy_machine_excuses_only_the_slower_side() {
    for (busy, expected) in [(0, "drift"), (1, chance::WAS_BUSY)] {
        let mut sides = sides_measuring("rollout_ms", [&[2e3; 3], &[9e3; 3]]);
        for run in sides[busy].runs.values_mut().flatten() {
            run.timeline = Some(timeline_with(TimelineEventKind::Stalled));
        }
        assert_eq!(judged(&sides), expected);
    }
}

#[test]
fn the_way_to_a_live_cluster_is_not_drift() {
    for (name, expected) in [
        ("request_ms_p50", "same"),
        ("new_leader_ms", "a fault on the live cluster took 3.0 s"),
        ("leaderless_ms", "drift"),
    ] {
        let mut sides = sides_measuring(name, [&[2500.0; 3], &[100.0; 3]]);
        assert_eq!(judged(&sides), "drift");
        for run in sides[1].runs.values_mut().flatten() {
            run.report.engine.kind = "nomad".to_owned();
            run.report.steps[0].took_ms = 3000.0;
            run.timeline = Some(timeline_with(TimelineEventKind::Injected));
        }
        assert_eq!(judged(&sides), expected, "{name}");
    }
}

#[test]
fn every_format_says_that_one_run_cannot_tell() {
    let comparison = compared(&[report("a", 2000.0)], &[report("a", 5000.0)]);
    assert!(comparison.to_text().contains("5000 (2.50 times) <- unsure"));
    let json = json!(comparison);
    let entry = &json["not_compared"][0];
    assert_eq!(entry["of"], "a: leaderless_ms");
    assert_eq!(entry["kind"], "chance");
    for format in [
        Comparison::to_text,
        Comparison::to_markdown,
        Comparison::to_html,
    ] {
        let text = format(&comparison);
        for words in [
            "what was read agrees, apart from 1 that may be chance",
            "5000 against 2000, but 1 run cannot tell",
            "repeat 3",
        ] {
            assert!(text.contains(words), "{text}");
        }
    }
}

#[test]
fn each_scenario_must_have_passed_on_both_sides() {
    let [passed, failed, skipped, inconclusive] = [
        Verdict::Passed,
        Verdict::Failed,
        Verdict::Skipped,
        Verdict::Inconclusive,
    ]
    .map(|verdict| with_verdict("b", verdict));
    let slow = report("b", 9000.0);
    let mut not_started = skipped.clone();
    not_started.not_run = true;
    let mut left_out = skipped.clone();
    left_out.findings.push(RunFindingKind::LeftOut.with("b"));

    // The runs of `b` on each side, and the exit codes with the gates `verdicts` and `all`.
    let cases: [(&[&Report], &[&Report], [u8; 2]); 14] = [
        (&[&passed], &[&passed], [0, 0]),
        (&[&passed], &[&slow], [0, 40]),
        (&[&passed], &[&failed], [40, 40]),
        (&[&failed], &[&failed], [40, 40]),
        (&[&failed], &[], [40, 40]),
        (&[&passed], &[], [31, 31]),
        (&[&passed], &[&skipped], [31, 31]),
        (&[&skipped], &[&skipped], [31, 31]),
        (&[&passed], &[&inconclusive], [31, 31]),
        (&[&passed], &[&passed, &not_started], [31, 31]),
        (&[&passed], &[&left_out], [31, 31]),
        (&[&passed], &[&passed, &left_out], [0, 0]),
        (&[&left_out], &[&left_out], [0, 0]),
        (&[&left_out], &[], [0, 0]),
    ];
    for (one, other, expected) in cases {
        let mut sides = [one, other].map(|runs| {
            let first = report("a", 2000.0);
            side(&[&[&first], runs].concat())
        });
        for _ in 0..2 {
            for (gate, code) in [Gate::Verdicts, Gate::All].into_iter().zip(expected) {
                let outcome = Comparison::of(&sides, &Tolerances::default(), gate);
                assert_eq!(outcome.exit() as u8, code, "{}", outcome.to_text());
            }
            sides.reverse();
        }
    }
}

/// Writes what a command leaves in a report directory. A run without a verdict has not started.
fn run_command(folder: &Path, scenario: &str, verdicts: &[Option<Verdict>]) {
    let mut reports = Vec::new();
    for verdict in verdicts {
        let mut run = with_verdict(scenario, verdict.unwrap_or(Verdict::Skipped));
        if verdict.is_some() {
            let own = folder.join(format!("run-{}", folder.read_dir().unwrap().count()));
            run.evidence = Some(format!("{}/", own.display()));
            rehearse_scenario::files::write_whole(
                &own.join("result.json"),
                &rehearse_scenario::report::to_json(&run),
            )
            .unwrap();
        }
        reports.push(run);
    }
    LastResults::record_runs(folder, [scenario], &reports).unwrap();
}

#[test]
fn only_the_last_command_for_each_scenario_counts() {
    let [passed, failed, skipped] = [Verdict::Passed, Verdict::Failed, Verdict::Skipped].map(Some);
    let cases: [(_, &[_], u8); 7] = [
        (failed, &[passed], 0),
        (None, &[passed, passed], 0),
        (passed, &[skipped], 31),
        (passed, &[None], 31),
        (passed, &[passed, None], 31),
        (passed, &[], 31),
        (passed, &[failed, passed], 40),
    ];
    for (older, newer, code) in cases {
        let folder = tempfile::tempdir().unwrap();
        run_command(folder.path(), "a", &[older]);
        run_command(folder.path(), "a", newer);
        run_command(folder.path(), "b", &[passed]);

        let baseline = side(&[report("a", 2000.0), report("b", 2000.0)]);
        let sides = [baseline, ComparisonSide::read(folder.path()).unwrap()];
        let outcome = Comparison::of(&sides, &Tolerances::default(), Gate::All);
        assert_eq!(outcome.exit() as u8, code, "{older:?} {newer:?}");
    }
}

#[test]
fn an_inventory_does_not_stand_in_for_the_runs_of_a_side() {
    let inventory = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../tests/stored/5cc14e45/inventory.json"
    );
    let inventory = ComparisonSide::read(Path::new(inventory)).unwrap();
    let mut report = report("a", 2000.0);
    let taken = inventory.written_inventory().unwrap().clone();
    report.engine = taken.engine.clone();
    report.add_inventory(taken);
    let runs = side(&[report]);
    let outcome = Comparison::of(&[runs, inventory], &Tolerances::default(), Gate::All);
    let text = outcome.to_text();
    assert!(
        text.starts_with("inconclusive: no verdict could be compared; no diff"),
        "{text}"
    );
}

#[test]
fn soaks_are_compared_by_their_broken_rules_and_only_the_changelog_says_fixed() {
    const FIXED: &str = "a job's status depends on the jobs whose IDs begin with its ID (fixed in 1.11.3: \
                         https://github.com/hashicorp/nomad/pull/27516)";
    let soaks = |name: &str, version: &str, found: [Option<(&str, Option<&str>)>; 2]| {
        let mut runs = Vec::new();
        for (seed, found) in (1..).zip(found) {
            let mut run = json!(with_verdict(&format!("soak-{seed}"), Verdict::Failed));
            (run["seed"], run["engine"]["version"]) = (json!(seed), json!(version));
            run["measures"] = json!([{ "name": "operator_actions", "value": name.len() }]);
            let violations = Vec::from_iter(found.map(|(rule, bug)| {
                json!({ "rule": rule, "known_bug": bug, "job": "a", "text": "", "step": 1, "allocations": [] })
            }));
            run["scheduler"] =
                json!({ "violations": violations, "reached": { "no fault": { "submit": 1 } } });
            runs.push(run);
        }
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("results.json");
        std::fs::write(&path, json!(runs).to_string()).unwrap();
        ComparisonSide {
            name: name.to_owned(),
            ..ComparisonSide::read(&path).unwrap()
        }
    };
    let sides = [
        soaks(
            "old",
            "1.9.7",
            [Some(("status", Some(FIXED))), Some(("count", None))],
        ),
        soaks("patched", "1.11.2", [None, None]),
        soaks(
            "newest",
            "1.11.3",
            [Some(("names", None)), Some(("names", None))],
        ),
    ];
    let outcome = Comparison::of(&sides, &Tolerances::default(), Gate::All);
    let text = outcome.to_text();
    for line in [
        "scheduler failures: 2 kinds in `old` (2 only there), 1 kind in `patched` (1 only there), 1 kind in `newest` (1 only there); ",
        "(`status`): 1 of 2 seeds in `old`, not seen with 2 seeds in `patched`, fixed since 1.11.3 in `newest`",
        "`count`, like no known bug: 1 of 2 seeds in `old`, not seen with 2 seeds in `patched`, not seen with",
        "2 of 2 seeds in `newest`",
        "such as a crash: not seen with 2 seeds in `old`, 2 of 2 seeds in `patched`",
    ] {
        assert!(text.contains(line), "{line}\n{text}");
    }
    assert_eq!(outcome.verdict(), Verdict::Failed, "{text}");
    assert!(!outcome.has(outcome::Kind::Drift), "{text}");
    let json = json!(outcome);
    assert_eq!(json["broken_rules"][1]["sides"][2]["seeds"], json!([1, 2]));
}
