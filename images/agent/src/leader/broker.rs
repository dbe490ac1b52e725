//! Selects the next evaluation, and processes it.
//!
//! There is only one worker, so two evaluations of the same job are never processed at the same time.
//! The queue consists of the pending evaluations in the replicated state, so it does not have to be
//! restored after a failover. A blocked evaluation is processed again if there is new capacity since it
//! was blocked: a node became ready or eligible, or an allocation ended.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::clock;
use rehearse_jobspec::types::{EvalStatus, Evaluation, Node, NodeEligibility, NodeStatus};
use rehearse_tools::plant::{self, Plant};
use tokio::time::timeout;

use super::commit;
use crate::http::Context;
use crate::scheduler;
use crate::state::{Command, State};

/// The maximum number of attempts if a plan is outdated (`maxServiceScheduleAttempts`).
const ATTEMPTS: u32 = 5;

/// The maximum time until the clock is checked again.
const IDLE: Duration = Duration::from_secs(3600);

/// The next step.
enum Next {
    Process(Arc<Evaluation>),
    /// There is nothing to do before this time, unless the state changes.
    Wait(Option<Nanos>),
}

pub(super) async fn run(ctx: Context) {
    let mut applied = ctx.consensus.applied();
    let mut outdated = BTreeMap::new();
    loop {
        applied.borrow_and_update();
        let state = ctx.consensus.snapshot();
        let now = clock::now();
        match next(&state, now) {
            Next::Process(eval) => {
                if process(&ctx, state, &eval, now).await {
                    outdated.remove(&eval.id);
                } else {
                    let attempts = outdated.entry(eval.id.clone()).or_insert(0);
                    *attempts += 1;
                    repeat_evaluation(&ctx, &eval, *attempts).await;
                }
            }
            Next::Wait(until) => {
                drop(state);
                let wait = until.map_or(IDLE, |at| nanos(at - now).min(IDLE));
                if let Ok(Err(_)) = timeout(wait, applied.changed()).await {
                    return;
                }
            }
        }
    }
}

fn nanos(nanos: Nanos) -> Duration {
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(0))
}

/// Returns the due evaluation with the highest priority. If there are several, it is the oldest one.
fn next(state: &State, now: Nanos) -> Next {
    let capacity = capacity_index(state);
    let mut until: Option<Nanos> = None;
    let mut due: Option<&Arc<Evaluation>> = None;
    for eval in state.evals.open() {
        let is_due = match eval.status {
            EvalStatus::Pending if eval.wait_until > now => {
                until = Some(until.map_or(eval.wait_until, |at| at.min(eval.wait_until)));
                false
            }
            EvalStatus::Pending => true,
            // Compare with the index of the snapshot, not with that of the evaluation, because a node
            // may have become ready in between.
            EvalStatus::Blocked => {
                capacity > eval.snapshot_index && !plant::is(Plant::BlockedForEver)
            }
            _ => false,
        };
        let rank = |eval: &Evaluation| (eval.priority, Reverse(eval.create_index));
        if is_due && due.is_none_or(|best| rank(eval) > rank(best)) {
            due = Some(eval);
        }
    }
    match due {
        Some(eval) => Next::Process(Arc::clone(eval)),
        None => Next::Wait(until),
    }
}

/// Returns the last index at which capacity may have become available.
fn capacity_index(state: &State) -> u64 {
    let usable = |node: &&Arc<Node>| {
        node.status == NodeStatus::Ready && node.scheduling_eligibility == NodeEligibility::Eligible
    };
    let nodes = state.nodes.values().filter(usable);
    let nodes = nodes.map(|node| node.modify_index);
    let ended = state.allocs.values();
    let ended = ended.filter(|alloc| alloc.client_status.is_terminal());
    nodes
        .chain(ended.map(|alloc| alloc.modify_index))
        .max()
        .unwrap_or(0)
}

/// Processes an evaluation. Returns false if its plan was outdated when it was applied.
async fn process(ctx: &Context, state: Arc<State>, eval: &Evaluation, now: Nanos) -> bool {
    let outcome = scheduler::process(&state, eval, now);
    let changes = !outcome.is_noop();
    let mut evals = outcome.evals;
    finish(eval, &mut evals, state.index);
    drop(state);
    let mut commands = Vec::new();
    if changes {
        commands.push(Command::PlanResult {
            plan: outcome.plan,
            now,
        });
    }
    commands.push(Command::EvalUpsert { evals });
    let applied = commit(ctx, Command::Batch { commands }).await;
    if let Some(why) = &applied.refused {
        tracing::info!(target: "nomad.worker", "evaluation {}: {why}", eval.id);
    }
    applied.refused.is_none()
}

/// Makes sure that a processed evaluation is not pending any more. Otherwise it would be processed
/// again and again.
fn finish(eval: &Evaluation, evals: &mut Vec<Evaluation>, snapshot_index: u64) {
    let stored = evals.iter_mut().find(|other| other.id == eval.id);
    match stored {
        Some(stored) if stored.status != EvalStatus::Pending => {}
        Some(stored) => {
            stored.status = EvalStatus::Failed;
            "the scheduler left the evaluation pending".clone_into(&mut stored.status_description);
        }
        None => {
            let mut finished = eval.clone();
            finished.status = EvalStatus::Complete;
            evals.insert(0, finished);
        }
    }
    for other in evals.iter_mut().filter(|other| other.id == eval.id) {
        other.snapshot_index = snapshot_index;
    }
}

async fn repeat_evaluation(ctx: &Context, eval: &Evaluation, attempts: u32) {
    let mut eval = eval.clone();
    eval.status = EvalStatus::Pending;
    eval.modify_time = clock::now();
    if attempts >= ATTEMPTS {
        eval.status = EvalStatus::Failed;
        eval.status_description = format!("maximum attempts reached ({ATTEMPTS})");
    }
    let evals = vec![eval];
    commit(ctx, Command::EvalUpsert { evals }).await;
}
