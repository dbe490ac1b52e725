//! Steers a scheduler soak around the one known bug that would end it. Restarting the server does not help: each new leader
//! crashes on the same evaluation.

use std::time::Duration;

use rehearse_job::JobName;
use rehearse_nomad::advisories::CRASH_ON_PURGE;
use rehearse_nomad::client::types::EvalStatus;
use rehearse_nomad::poll::{self, PollOutcome};

use crate::step::StepContext;

const INTERVAL: Duration = Duration::from_millis(50);
const WITHIN: Duration = Duration::from_secs(3);

/// Returns a note about the bug, if this version has it.
pub(super) fn known_crash(version: &str) -> Option<String> {
    let fixed = CRASH_ON_PURGE.fixed_after(&version.parse().ok()?)?;
    Some(format!(
        "purging a job while it is being scheduled can crash all servers of Nomad {version} (fixed in {fixed}: \
         https://github.com/hashicorp/nomad/pull/27739), so each purge first waits for the job's evaluations"
    ))
}

/// `Api::purge_job` is safer, but stops the job first. The soak must also purge jobs that run.
pub(super) async fn wait_for_evaluations(context: &StepContext<'_>, job: &JobName) {
    let agents = context.untouched().in_namespace(&job.namespace);
    let look = || async {
        match agents
            .ask(|api| async move { api.job_evaluations(&job.id).await })
            .await
        {
            Ok(all) if all.iter().all(|eval| eval.status != EvalStatus::Pending) => {
                PollOutcome::Done(())
            }
            _ => PollOutcome::NotYet("one may be pending".to_owned()),
        }
    };
    // A delayed evaluation stays pending, but has no plan in flight.
    drop(poll::eventually(WITHIN, INTERVAL, "evaluations", look).await);
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_the_affected_versions_are_spared() {
        let spared = ["1.11.1", "1.11.2", "1.11.3", "2.0.0"]
            .map(|version| super::known_crash(version).is_some());
        assert_eq!(spared, [false, true, true, false]);
    }
}
