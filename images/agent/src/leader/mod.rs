//! The tasks of the leader: processing evaluations, checking heartbeats, continuing deployments,
//! draining nodes, starting periodic jobs, monitoring the servers' health, and garbage collection.
//!
//! All tasks only use the replicated state, and the next leader starts them again. Therefore, a
//! failover only costs time. Only [`LeaderState`] is not replicated: the heartbeats of the nodes (a new
//! leader gives all nodes `failover_heartbeat_ttl`), and since when each server has been healthy.

mod autopilot;
mod broker;
mod calendar;
mod drainer;
mod evals;
mod garbage;
mod heartbeats;
pub(crate) mod identities;
mod membership;
mod rollouts;
mod rpc;
#[cfg(test)]
mod tests;
mod wait;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::RootKey;
use rehearse_jobspec::{clock, version};
use rehearse_tools::task;
use semver::Version;
use serde_json::{Value, json};
use tokio::sync::{Notify, watch};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::Instant;

use crate::consensus::Leadership;
use crate::http::Context;
use crate::state::Command;
pub(crate) use autopilot::{AutopilotConfig, autopilot_config, autopilot_health};
pub(crate) use calendar::launch;
pub(crate) use evals::{new_eval, node_evals};
pub(crate) use garbage::{Age, garbage};
pub(crate) use rpc::{MayRequest, rpc_routes};

/// The state that only a leader has.
#[derive(Debug, Default)]
pub(crate) struct LeaderState {
    /// When each node is marked as down, if there is no heartbeat before.
    deadlines: Mutex<BTreeMap<String, Deadline>>,
    /// Notifies about changed deadlines.
    deadlines_changed: Notify,
    /// Notifies that the state was replaced by a snapshot, so that the tasks must start again.
    restored: Notify,
    /// The health of each server by its ID, and since when it has not changed.
    stability: Mutex<BTreeMap<String, (bool, Nanos)>>,
    /// Whether there was another leader before. This is for planted defects.
    took_over: AtomicBool,
}

/// When a node is marked as down.
#[derive(Clone, Copy, Debug)]
struct Deadline {
    by: Instant,
    /// The term in which it was set. Deadlines of earlier terms are ignored.
    term: u64,
}

impl LeaderState {
    /// Returns how many nodes have a deadline.
    pub(crate) fn heartbeats(&self) -> usize {
        self.lock_deadlines().len()
    }

    /// Returns whether there was another leader before.
    pub(crate) fn took_over(&self) -> bool {
        self.took_over.load(Ordering::Relaxed)
    }

    /// Removes the deadline of a node.
    pub(crate) fn forget_heartbeat(&self, node_id: &str) {
        self.lock_deadlines().remove(node_id);
        self.deadlines_changed.notify_one();
    }

    /// Restarts the tasks after the state was replaced by a snapshot.
    pub(crate) fn restart_tasks(&self) {
        self.restored.notify_one();
    }

    fn expect_heartbeat(&self, node_id: &str, deadline: Deadline) {
        self.lock_deadlines().insert(node_id.to_owned(), deadline);
        self.deadlines_changed.notify_one();
    }

    fn clear(&self) {
        self.lock_deadlines().clear();
        self.lock_stability().clear();
    }

    fn lock_deadlines(&self) -> MutexGuard<'_, BTreeMap<String, Deadline>> {
        self.deadlines
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn lock_stability(&self) -> MutexGuard<'_, BTreeMap<String, (bool, Nanos)>> {
        self.stability
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs the leader's tasks while this server is the leader, until the handle is aborted.
pub(crate) fn start(ctx: Context) -> JoinHandle<()> {
    task::spawn(async move {
        let mut leadership = ctx.consensus.leadership();
        while let Some(term) = acquired(&mut leadership).await {
            tracing::info!(target: "nomad", "cluster leadership acquired");
            let mut duties = begin(&ctx);
            tokio::select! {
                () = lost(&mut leadership, term) => {
                    tracing::info!(target: "nomad", "cluster leadership lost");
                }
                () = ctx.leader.restored.notified() => {
                    tracing::info!(target: "nomad", "snapshot restored, restarting the leader's tasks");
                }
                ended = duties.join_next() => {
                    tracing::error!(target: "nomad", "a task of the leader ended unexpectedly: {ended:?}");
                    clock::sleep(Duration::from_secs(1)).await;
                }
            }
            duties.shutdown().await;
            ctx.leader.clear();
        }
    })
}

/// Waits until this server is the leader. Returns the term; `None` if the server stops.
async fn acquired(leadership: &mut watch::Receiver<Leadership>) -> Option<u64> {
    let leads = leadership.wait_for(|now| now.is_self).await;
    leads.ok().map(|now| now.term)
}

/// Waits until this server is no longer the leader in `term`.
async fn lost(leadership: &mut watch::Receiver<Leadership>, term: u64) {
    drop(
        leadership
            .wait_for(|now| !now.is_self || now.term != term)
            .await,
    );
}

fn begin(ctx: &Context) -> JoinSet<()> {
    let mut duties = JoinSet::new();
    duties.spawn(task::boxed(broker::run(ctx.clone())));
    duties.spawn(task::boxed(heartbeats::run(ctx.clone())));
    duties.spawn(task::boxed(rollouts::run(ctx.clone())));
    duties.spawn(task::boxed(drainer::run(ctx.clone())));
    duties.spawn(task::boxed(calendar::run(ctx.clone())));
    duties.spawn(task::boxed(autopilot::run(ctx.clone())));
    duties.spawn(task::boxed(membership::run(ctx.clone())));
    duties.spawn(task::boxed(garbage::run(ctx.clone())));
    duties
}

/// Returns the stored configuration of the scheduler, or that which the first leader will store.
pub(crate) fn scheduler_config(ctx: &Context) -> Value {
    let state = ctx.consensus.snapshot();
    let stored = state.scheduler_config.clone();
    stored
        .or_else(|| ctx.settings.scheduler.clone())
        .unwrap_or_else(default_scheduler_config)
}

/// Nomad's defaults (`nomad/config.go`).
pub(crate) fn default_scheduler_config() -> Value {
    let mut config = json!({
        "SchedulerAlgorithm": "binpack",
        "PreemptionConfig": {
            "SystemSchedulerEnabled": true,
            "SysBatchSchedulerEnabled": false,
            "BatchSchedulerEnabled": false,
            "ServiceSchedulerEnabled": false,
        },
        "MemoryOversubscriptionEnabled": false,
        "RejectJobRegistration": false,
        "PauseEvalBroker": false,
        "CreateIndex": 0,
        "ModifyIndex": 0,
    });
    if version::followed() >= Version::new(2, 0, 1) {
        config["NodeLimitForFeasibilityChecks"] = json!(0);
    }
    config
}

pub(crate) fn new_root_key() -> RootKey {
    let now = clock::now();
    RootKey {
        key_id: uuid::Uuid::new_v4().to_string(),
        algorithm: "aes256-gcm".to_owned(),
        create_time: now,
        publish_time: now,
        state: "active".to_owned(),
        ..RootKey::default()
    }
}

/// Commits a command. If this fails, it is repeated while this server is the leader.
async fn commit(ctx: &Context, command: Command) -> crate::state::Applied {
    loop {
        match ctx.consensus.propose(command.clone()).await {
            Ok(applied) => return applied,
            Err(error) => {
                tracing::warn!(target: "nomad", "the leader cannot commit: {error}");
                clock::sleep(Duration::from_millis(200)).await;
            }
        }
    }
}
