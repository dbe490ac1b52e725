//! The known differences between the simulator and Nomad: the simulator's deployments are faster, and it holds
//! writes for less time during an election.

use super::outcome::{Comparison, Note};
use super::runs::MeasureRow;
use super::tolerance::{Tolerance, Tolerances};

/// The times in the built-in scenarios that a deployment determines. A report does not say what a measurement
/// waited for, so they are recognised by their names.
const DEPLOYMENT_TIMES: &[&str] = &[
    "canary_ms",
    "deploy_again_ms",
    "deploy_ms",
    "green_ready_ms",
    "promote_ms",
    "promotion_ms",
    "repaired_ms",
    "revert_ms",
    "reverted_ms",
    "rollout_ms",
    "scale_down_ms",
    "scale_up_ms",
];

/// How many times as long a deployment may take on Nomad. On 1.11.3, up to 3.3 was measured.
const DEPLOYMENT_FACTOR: f64 = 4.0;

/// Returns the warning that explains the known differences.
pub(super) fn warning() -> Note {
    let text = "The simulator deploys faster than Nomad, and holds writes for less time during an election. That \
                explains the times marked `known`.";
    Note::new("KNOWN", text.to_owned())
}

/// Widens the tolerance of a time that is known to differ, if one side is simulated and faster than the other, real one.
pub(super) fn widened(
    tolerance: Tolerance,
    name: &str,
    values: [f64; 2],
    simulated: [bool; 2],
) -> Tolerance {
    let simulator_is_faster = match simulated {
        [true, false] => values[0] < values[1],
        [false, true] => values[1] < values[0],
        _ => false,
    };
    let Tolerance::Ratio { slack, .. } = tolerance else {
        return tolerance;
    };
    if !simulator_is_faster {
        return tolerance;
    }

    let times = match name {
        // These are the writes during an election, which Nomad holds for up to 5 s. Up to 5.5 was measured.
        "write_ms_p99" => 8.0,
        _ if DEPLOYMENT_TIMES.contains(&name) => DEPLOYMENT_FACTOR,
        _ => return tolerance,
    };
    Tolerance::Ratio { times, slack }
}

/// Returns whether a value was compared, and is only within the default tolerance because of the known
/// difference. With a stricter tolerance of the user, it can still be drift.
pub(super) fn explains(outcome: &Comparison, row: &MeasureRow, side: usize) -> bool {
    let (Some(here), Some(there), Some(_)) = (row.values[0], row.values[side], row.ratios[side])
    else {
        return false;
    };
    let usual = Tolerances::default().of(&row.name);
    let simulated = [0, side].map(|side| outcome.sides[side].simulated);
    let wide = widened(usual, &row.name, [here, there], simulated);
    usual.broken_by(here, there).is_some() && wide.broken_by(here, there).is_none()
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::client::types::DeploymentStatus;
    use rehearse_scenario::probe::{Condition, DeploymentProbe};
    use rehearse_scenario::step::{Expect, Step};

    use super::*;

    /// Returns the names of the measurements, each with whether it waits for a deployment to go well.
    fn measured(steps: &[Step]) -> Vec<(String, bool)> {
        let of = |step: &Step| match step {
            Step::Expect(Expect {
                that,
                measured_as: Some(name),
                ..
            }) => {
                let deploys = match that {
                    Condition::Deployment(DeploymentProbe { status, .. }) => {
                        *status == DeploymentStatus::Successful
                    }
                    other => matches!(other, Condition::Canaries(_)),
                };
                vec![(name.clone(), deploys)]
            }
            other => measured(other.inner()),
        };
        steps.iter().flat_map(of).collect()
    }

    #[test]
    fn the_list_matches_the_built_in_scenarios() {
        let scenarios = rehearse_scenario::scenario::built_in();
        let all = scenarios
            .iter()
            .flat_map(|scenario| measured(&scenario.steps));
        let all: Vec<_> = all.collect();
        for (name, _) in all.iter().filter(|(_, deploys)| *deploys) {
            assert!(DEPLOYMENT_TIMES.contains(&name.as_str()), "add `{name}`");
        }
        for listed in DEPLOYMENT_TIMES {
            let is_used = all.iter().any(|(name, _)| name == listed);
            assert!(is_used, "remove `{listed}`");
        }
    }
}
