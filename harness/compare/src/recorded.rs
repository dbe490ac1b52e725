//! Compares runs that were recorded on Nomad 1.11.3: `quiet-N`, `busy-N` beside 8 busy loops on 2 cores, and `slow-N`
//! with `raft_multiplier` 5. Each line of the file has a side's name, a report and a timeline, without the texts,
//! steps, settings and events that these tests do not need.

use std::collections::BTreeMap;

use rehearse_nomad::timeline::ReportedAgentState;
use rehearse_scenario::report::Verdict;

use super::side::Run;
use super::tests::compare;
use super::{Comparison, ComparisonSide, Tolerances};

fn sides(prefix: &str) -> Vec<ComparisonSide> {
    let mut sides: BTreeMap<String, BTreeMap<String, Vec<Run>>> = BTreeMap::new();
    for line in include_str!("recorded.jsonl").lines() {
        let (name, report, timeline): (String, _, _) = serde_json::from_str(line).unwrap();
        if name.starts_with(prefix) {
            let run = Run { report, timeline };
            sides
                .entry(name)
                .or_default()
                .insert(run.report.scenario.clone(), vec![run]);
        }
    }
    assert!(sides.len() >= 3, "{prefix}");
    sides
        .into_iter()
        .map(|(name, runs)| ComparisonSide {
            runs,
            ..ComparisonSide::named(name)
        })
        .collect()
}

/// Returns one side with the runs of all, as from `--repeat`.
fn repeated(sides: &[ComparisonSide]) -> ComparisonSide {
    let mut all = sides[0].clone();
    for (scenario, runs) in sides[1..].iter().flat_map(|side| side.runs.clone()) {
        all.runs.entry(scenario).or_default().extend(runs);
    }
    all
}

fn compared(here: &ComparisonSide, there: &ComparisonSide) -> Comparison {
    compare(&[here.clone(), there.clone()], &Tolerances::default())
}

fn has_drift(comparison: &Comparison, of: &str) -> bool {
    comparison.drifts().iter().any(|drift| drift.of == of)
}

#[test]
fn equal_runs_do_not_drift() {
    let mut all = [sides("quiet"), sides("busy")].concat();
    assert!(all.len() >= 7, "20 pairs need 7 runs");
    all.extend([repeated(&sides("quiet")), repeated(&sides("busy"))]);
    for here in &all {
        for there in &all {
            let comparison = compared(here, there);
            assert_eq!(comparison.exit() as u8, 0, "{}", comparison.to_text());
        }
    }
}

#[test]
fn a_slower_election_is_found_in_the_settings_and_in_the_times() {
    const ELECTION: &str = "leader-failover: leaderless_ms";
    let (quiet, slow) = (sides("quiet"), sides("slow"));
    for here in &quiet {
        for there in &slow {
            let comparison = compared(here, there);
            let text = comparison.to_text();
            assert!(
                has_drift(&comparison, "server.raft_multiplier of server-1..3"),
                "{text}"
            );
            assert!(has_drift(&comparison, ELECTION), "{text}");
        }
    }
    let comparison = compared(&repeated(&quiet), &repeated(&slow));
    assert!(has_drift(&comparison, ELECTION), "{}", comparison.to_text());
}

#[test]
fn a_busy_machine_does_not_excuse_a_verdict() {
    let mut busy = sides("busy").remove(0);
    busy.runs.get_mut("job-rollout").unwrap()[0].report.verdict = Verdict::Failed;
    assert!(has_drift(
        &compared(&sides("quiet")[0], &busy),
        "job-rollout"
    ));
}

#[test]
fn a_lost_leader_is_drift_unless_the_machine_was_busy() {
    const ORDER: &str = "leader-failover: order of leaders";
    for side in [sides("quiet"), sides("busy")].concat() {
        let mut stable = side.clone();
        let run = &mut stable.runs.get_mut("leader-failover").unwrap()[0];
        let was_busy = run.was_busy();
        let stretches = &mut run.timeline.as_mut().unwrap().stretches;
        stretches.retain(|stretch| stretch.standing == ReportedAgentState::Leader);
        stretches.truncate(1);
        let comparison = compared(&stable, &side);
        assert_eq!(has_drift(&comparison, ORDER), !was_busy, "{}", side.name);
        assert_eq!(
            comparison.to_text().contains(&format!("unsure: {ORDER}")),
            was_busy,
            "{}",
            side.name
        );
    }
}
