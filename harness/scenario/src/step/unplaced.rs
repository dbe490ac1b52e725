//! Records the instances of the user's jobs for which Nomad has found no node while a client had a fault. The heal
//! makes room for them again, so nothing shows them at the end of a run.

use rehearse_job::JobKind;
use rehearse_job::json::count;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::directory::AgentDirectory;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::StepContext;
use crate::probe::own_services::why_blocked;

/// A group that has lacked instances.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UnplacedGroup {
    pub job: String,
    pub group: String,
    pub missing: usize,
    /// The clients that had a fault.
    pub without: Vec<String>,
    /// The scheduler's metrics of its last attempt.
    pub why: Value,
}

impl StepContext<'_> {
    /// Looks at all jobs, because a fault also hits those that it is not aimed at. `agents` are those without a fault.
    pub(crate) async fn record_unplaced(&self, agents: &AgentDirectory) -> Result<(), ApiError> {
        let faulty = agents.left_out();
        let without = Vec::from_iter(faulty.clients().map(|client| client.info.name.to_string()));
        if without.is_empty() {
            return Ok(());
        }

        let dropped = self.dropped_jobs();
        for job in self.inputs.own_jobs.iter() {
            if job.kind != JobKind::Service || dropped.contains_key(&job.id) {
                continue;
            }
            let id = &job.id;
            let evaluations = agents.ask(|api| async move { api.job_evaluations(id).await });
            let evaluations = evaluations.await?;
            let Some(blocked) = why_blocked(&evaluations) else {
                continue;
            };

            let mut placed = agents.job_allocations(id).await?;
            placed.retain(|alloc| alloc.client_status.is_active() && !alloc.is_told_to_stop());
            for (group, why) in blocked {
                let own = placed.iter().filter(|alloc| alloc.task_group == *group);
                self.keep_worst(UnplacedGroup {
                    job: id.clone(),
                    group: group.clone(),
                    missing: count(job.last().group(group)).saturating_sub(own.count()),
                    without: without.clone(),
                    why: why.clone(),
                });
            }
        }
        Ok(())
    }

    fn keep_worst(&self, new: UnplacedGroup) {
        let all = &mut self.lock().unplaced;
        let key = (new.job.clone(), new.group.clone());
        if new.missing > all.get(&key).map_or(0, |known| known.missing) {
            all.insert(key, new);
        }
    }

    pub fn unplaced_groups(&self) -> Vec<UnplacedGroup> {
        self.lock().unplaced.values().cloned().collect()
    }
}
