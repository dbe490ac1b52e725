//! Adapts a scenario whose job replaces one that is on the live cluster.

use std::time::Duration;

use rehearse_job::json::list;
use rehearse_nomad::client::types::DeploymentStatus;
use rehearse_scenario::probe::{Condition, DeploymentProbe};
use rehearse_scenario::step::{PromoteWhenHealthy, Register, Step};

use super::PlannedRun;
use super::jobs::{Replacement, Submitted};

/// Nomad's default for `progress_deadline`, after which it fails the deployment itself.
const CANARIES_WITHIN: Duration = Duration::from_mins(10);

impl PlannedRun {
    /// Lets the run treat a job of the cluster as its own.
    pub(super) fn replace(&mut self, replacement: &Replacement, namespace: &str) {
        let Replacement {
            submitted,
            is_unchanged,
        } = replacement;
        self.others
            .jobs
            .retain(|job, _| job.id != submitted.id || job.namespace != namespace);
        let steps = &mut self.run.scenario.steps;
        self.notes
            .extend(begin_with_update(steps, submitted, *is_unchanged));
    }
}

/// A scenario takes its job for a new one. For Nomad it is an update, whose canaries wait for their promotion, or no
/// change at all, whose deployment may have been collected long ago. Returns a note if a step is left out.
fn begin_with_update(
    steps: &mut Vec<Step>,
    submitted: &Submitted,
    is_unchanged: bool,
) -> Option<String> {
    let id = &submitted.id;
    let next = steps.iter().position(|step| *step == submitted.step)? + 1;
    if is_unchanged {
        let mut start = steps[next..].iter().take_while(|step| match step {
            Step::Register(Register { id: other, .. }) => other != id,
            Step::PromoteWhenHealthy(_) => true,
            step => step.awaited().is_some(),
        });
        let wait = start.position(|step| {
            matches!(step.awaited(), Some(Condition::Deployment(DeploymentProbe { job, status: DeploymentStatus::Successful })) if job == id)
        })?;
        steps.remove(next + wait);
        return Some(format!(
            "the job `{id}` is registered like this already, so its first deployment is not tested"
        ));
    }
    let mut updates = list(&submitted.job, "TaskGroups")
        .iter()
        .map(|group| &group["Update"]);
    if updates.any(|update| update["Canary"].as_u64() > Some(0) && update["AutoPromote"] != true) {
        steps.insert(
            next,
            Step::PromoteWhenHealthy(PromoteWhenHealthy {
                job: id.clone(),
                within: CANARIES_WITHIN,
            }),
        );
    }
    None
}
