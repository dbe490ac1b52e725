//! Creates the evaluations that result from an evaluation: itself, and new blocked or delayed ones.

use std::collections::BTreeMap;
use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::clock;
use rehearse_jobspec::types::{
    AllocMetrics, Allocation, EvalStatus, EvalTrigger, Evaluation, SECOND,
};

use super::ids::EvalRng;
use crate::state::State;

/// Delayed reschedules within this time share one evaluation (Nomad's `batchedFailedAllocWindowSize`).
const BATCH_WINDOW: Nanos = 5 * SECOND;

/// Returns evaluations for failed allocations that can only be replaced later, each with its allocations.
pub(super) fn follow_ups(
    eval: &Evaluation,
    mut later: Vec<(Arc<Allocation>, Nanos)>,
    rng: &mut EvalRng,
    now: Nanos,
) -> Vec<(Evaluation, Vec<Arc<Allocation>>)> {
    later.sort_by_key(|(_, at)| *at);
    let mut batches: Vec<(Evaluation, Vec<Arc<Allocation>>)> = Vec::new();
    for (alloc, at) in later {
        match batches.last_mut() {
            Some((follow, allocs)) if at - follow.wait_until < clock::scaled_time(BATCH_WINDOW) => {
                allocs.push(alloc)
            }
            _ => {
                let follow = Evaluation {
                    triggered_by: EvalTrigger::AllocFailure,
                    status_description: "created for delayed rescheduling".to_owned(),
                    wait_until: at,
                    ..new_eval_for_job(eval, rng, now)
                };
                batches.push((follow, vec![alloc]));
            }
        }
    }
    batches
}

/// Returns a new evaluation of the same job.
pub(super) fn new_eval_for_job(eval: &Evaluation, rng: &mut EvalRng, now: Nanos) -> Evaluation {
    Evaluation {
        id: rng.uuid(),
        namespace: eval.namespace.clone(),
        priority: eval.priority,
        eval_type: eval.eval_type,
        job_id: eval.job_id.clone(),
        job_modify_index: eval.job_modify_index,
        status: EvalStatus::Pending,
        previous_eval: eval.id.clone(),
        create_time: now,
        modify_time: now,
        ..Evaluation::default()
    }
}

/// The results for the groups of a job.
#[derive(Default)]
pub(super) struct PlacementResults {
    /// For each group, why allocations could not be placed.
    pub(super) failed: BTreeMap<String, AllocMetrics>,
    /// For each group, how many allocations could not be placed.
    pub(super) queued: BTreeMap<String, i64>,
}

impl PlacementResults {
    /// Records a failed placement. For each group, the first one is stored with its reason, the others
    /// are only counted.
    pub(super) fn record_failure(&mut self, group: &str, metrics: AllocMetrics) {
        *self.queued.entry(group.to_owned()).or_insert(0) += 1;
        match self.failed.get_mut(group) {
            Some(first) => first.coalesced_failures += 1,
            None => drop(self.failed.insert(group.to_owned(), metrics)),
        }
    }
}

/// Completes the evaluation, or blocks it again. Also returns a new blocked one, if necessary. Storing
/// them cancels older blocked evaluations of the job.
pub(super) fn finish_eval(
    state: &State,
    eval: &Evaluation,
    results: PlacementResults,
    deployment_id: &str,
    rng: &mut EvalRng,
    now: Nanos,
) -> Vec<Evaluation> {
    let mut own = eval.clone();
    own.modify_time = now;
    own.snapshot_index = state.index;
    own.queued_allocations = results.queued;
    deployment_id.clone_into(&mut own.deployment_id);
    let was_blocked = eval.status == EvalStatus::Blocked;
    own.failed_tg_allocs = results.failed;
    own.status_description = String::new();
    if was_blocked && !own.failed_tg_allocs.is_empty() {
        own.status = EvalStatus::Blocked;
        own.status_description.clone_from(&eval.status_description);
        return vec![own];
    }
    own.status = EvalStatus::Complete;
    let mut evals = Vec::new();
    if !own.failed_tg_allocs.is_empty() {
        let blocked = Evaluation {
            triggered_by: EvalTrigger::QueuedAllocs,
            status: EvalStatus::Blocked,
            status_description: "created to place remaining allocations".to_owned(),
            snapshot_index: state.index,
            failed_tg_allocs: BTreeMap::new(),
            ..new_eval_for_job(eval, rng, now)
        };
        own.blocked_eval.clone_from(&blocked.id);
        evals.push(blocked);
    }
    evals.insert(0, own);
    evals
}
