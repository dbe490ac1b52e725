//! The scheduler: a pure function that creates a plan from a snapshot and an evaluation.
//!
//! `reconcile/` decides what happens to a service or batch job, and `rollout.rs` what happens to its
//! deployment. `system/` does both for system jobs. `place.rs` chooses nodes with the help of
//! `feasible.rs` (can the node run it), `network.rs` (ports) and `rank.rs` (which node is best).
//!
//! Not supported: preemption, devices, volumes, reserved resources, and the fast check of node classes
//! (`ComputedClass`).

mod diff;
mod feasible;
mod generic;
mod ids;
mod names;
mod network;
mod outcome;
mod place;
mod rank;
mod reconcile;
mod reschedule;
mod rollout;
mod system;
mod usage;

use std::collections::BTreeMap;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{Evaluation, JobType};
use rehearse_jobspec::version;
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::state::{Plan, State};

pub(crate) use diff::combined_meta;
pub(crate) use ids::EvalRng;
pub(crate) use reschedule::has_attempts_left;

/// The scheduler's decisions.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outcome {
    /// The changes. Empty if nothing must be changed.
    pub plan: Plan,
    /// First the evaluation itself with its new status, then new blocked or delayed ones. Store them
    /// together with the plan, or after it.
    pub evals: Vec<Evaluation>,
    /// The changes of each group for `job plan`.
    pub desired: BTreeMap<String, DesiredUpdates>,
}

impl Outcome {
    /// Returns whether the plan changes nothing.
    pub(crate) fn is_noop(&self) -> bool {
        let plan = &self.plan;
        plan.stops.is_empty()
            && plan.placements.is_empty()
            && plan.deployment.is_none()
            && plan.deployment_updates.is_empty()
    }
}

/// How many allocations of a group an evaluation would change, and how (Nomad's `DesiredTGUpdates`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct DesiredUpdates {
    pub ignore: usize,
    pub place: usize,
    pub migrate: usize,
    pub stop: usize,
    pub in_place_update: usize,
    pub destructive_update: usize,
    pub canary: usize,
    pub preemptions: usize,
    pub disconnect: usize,
    pub reconnect: usize,
    pub reschedule_now: usize,
    pub reschedule_later: usize,
}

/// Returns the scheduler's decisions for `job plan`. Since 1.11.0, evaluations contain them too.
pub(crate) fn annotations(desired: &BTreeMap<String, DesiredUpdates>) -> serde_json::Value {
    let mut groups = serde_json::json!(desired);
    if version::followed() < Version::new(1, 11, 0) {
        let fields = groups.as_object_mut().into_iter();
        for group in fields.flat_map(serde_json::Map::values_mut) {
            for newer in [
                "Disconnect",
                "Reconnect",
                "RescheduleNow",
                "RescheduleLater",
            ] {
                group.as_object_mut().and_then(|group| group.remove(newer));
            }
        }
    }
    serde_json::json!({ "DesiredTGUpdates": groups, "PreemptedAllocs": null })
}

/// Processes an evaluation.
///
/// Its status may be `pending` or `blocked` (it waited for capacity). If a blocked evaluation fails
/// again, it stays blocked with the same ID. Otherwise, a failure creates a new blocked evaluation.
pub(crate) fn process(state: &State, eval: &Evaluation, now: Nanos) -> Outcome {
    let job = state.job(&eval.namespace, &eval.job_id);
    // The evaluation for removing a job always has the type `service`.
    let kind = job.map_or(eval.eval_type, |job| job.job_type);
    let mut outcome = match kind {
        JobType::Service | JobType::Batch => generic::process(state, eval, now),
        JobType::System | JobType::Sysbatch => system::process(state, eval, now),
    };
    if version::followed() >= Version::new(1, 11, 0) {
        outcome.evals[0].plan_annotations = Some(annotations(&outcome.desired));
    }
    outcome
}

#[cfg(test)]
mod tests;
#[cfg(test)]
pub(crate) mod world;
