//! Creates evaluations.

use std::collections::BTreeSet;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{EvalStatus, EvalTrigger, Evaluation, Job, JobType, Node};
use rehearse_jobspec::version;
use rehearse_tools::plant::{self, Plant};
use semver::Version;
use uuid::Uuid;

use crate::state::State;

/// Returns a pending evaluation of a job.
pub(crate) fn new_eval(job: &Job, triggered_by: EvalTrigger, now: Nanos) -> Evaluation {
    Evaluation {
        id: Uuid::new_v4().to_string(),
        namespace: job.namespace.clone(),
        priority: job.priority,
        eval_type: job.job_type,
        triggered_by,
        job_id: job.id.clone(),
        job_modify_index: job.job_modify_index,
        status: EvalStatus::Pending,
        create_time: now,
        modify_time: now,
        ..Evaluation::default()
    }
}

/// Returns the evaluations after a change of a node: one for each job with allocations on it, and one
/// for each system job, which may have to be started there.
pub(crate) fn node_evals(state: &State, node: &Node, now: Nanos) -> Vec<Evaluation> {
    let mut jobs = BTreeSet::new();
    for alloc in state.allocs_of_node(&node.id) {
        if !alloc.client_status.is_terminal() {
            jobs.insert((alloc.namespace.as_str(), alloc.job_id.as_str()));
        }
    }
    // Up to 1.8.3, this also creates evaluations for `sysbatch` jobs.
    let with_sysbatch = version::followed() < Version::new(1, 8, 4);
    for job in state.jobs.values() {
        let everywhere = match job.job_type {
            JobType::System => true,
            JobType::Sysbatch => with_sysbatch,
            JobType::Service | JobType::Batch => false,
        };
        let runs = !job.stop && !job.is_periodic() && !job.is_parameterized();
        if everywhere && runs && !plant::is(Plant::NewNodeMissed) {
            jobs.insert((&job.namespace, &job.id));
        }
    }
    let found = jobs
        .into_iter()
        .filter_map(|(namespace, id)| state.job(namespace, id));
    found
        .map(|job| {
            let mut eval = new_eval(job, EvalTrigger::NodeUpdate, now);
            eval.node_id.clone_from(&node.id);
            eval.node_modify_index = node.modify_index;
            eval
        })
        .collect()
}
