//! Handles allocations on nodes that have lost contact. They are unknown for the time in their group's
//! `disconnect` block, then lost. If the node reconnects, either the original or its replacement is kept.

use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{AllocClientStatus, Allocation, Node, NodeStatus, TaskGroup};
use rehearse_jobspec::{clock, version};
use semver::Version;

use super::{Decisions, GroupPlan, Reconciler, SortedAllocs, is_version};
use crate::scheduler::reschedule::{self, Due};
use crate::state::State;

/// Nomad's description (`scheduler/util.go`).
const UNKNOWN: &str = "alloc is unknown since its node is disconnected";
/// Nomad's description (`scheduler/util.go`).
const RECONNECTED: &str = "alloc not needed due to disconnected client reconnect";

/// Returns whether there is no contact to a node.
pub(super) fn is_unreachable(node: &Node) -> bool {
    matches!(node.status, NodeStatus::Down | NodeStatus::Disconnected)
}

fn group_of(alloc: &Allocation) -> Option<&TaskGroup> {
    let job = alloc.job.as_ref()?;
    job.task_groups.iter().find(|g| g.name == alloc.task_group)
}

impl Reconciler<'_> {
    /// Sorts an allocation on a node without contact. It is lost, or unknown for the time that its
    /// group allows. `disconnected` says whether the node may reconnect.
    pub(super) fn sort_disconnected(
        &self,
        alloc: Arc<Allocation>,
        disconnected: bool,
        sorted: &mut SortedAllocs,
    ) {
        let group = group_of(&alloc);
        let keeps = group.is_some_and(|group| !group.replaces_disconnected());
        let window = group.and_then(TaskGroup::lost_after);
        let window = window.map(|w| Nanos::try_from(clock::scaled_nanos(w).as_nanos()));
        let since = if alloc.unknown_since > 0 {
            alloc.unknown_since
        } else {
            self.now
        };
        let until = window.map(|w| since.saturating_add(w.unwrap_or(Nanos::MAX)));
        // Allocations that never started are replaced immediately.
        let began = alloc.client_status != AllocClientStatus::Pending;
        let waits = disconnected && began && until.is_some_and(|until| until > self.now);
        // Without a time limit, an allocation that must not be replaced stays unknown forever.
        let is_unlimited = keeps && until.is_none();
        if !(waits || is_unlimited) {
            sorted.lost.push(alloc);
            return;
        }
        let is_new = alloc.client_status != AllocClientStatus::Unknown;
        if is_new {
            sorted.disconnecting.push((Arc::clone(&alloc), until));
        }
        let due = if keeps || !alloc.next_allocation.is_empty() {
            Due::Never
        } else if group.is_some_and(follows_reschedule_policy) {
            reschedule::due_when_unknown(&alloc, since, self.now)
        } else {
            Due::Now
        };
        match due {
            Due::Now => sorted.unknown_due.push(alloc),
            Due::At(at) if is_new => {
                sorted.later.push((Arc::clone(&alloc), at));
                sorted.unknown.push(alloc);
            }
            Due::At(_) | Due::Never => sorted.unknown.push(alloc),
        }
    }
}

/// Returns whether an unknown allocation is replaced like a failed one, and not at once. Before 1.11.2, this is only so
/// with `max_client_disconnect`.
fn follows_reschedule_policy(group: &TaskGroup) -> bool {
    group.disconnect.is_none() || version::followed() >= Version::new(1, 11, 2)
}

impl GroupPlan<'_> {
    /// Keeps either an allocation that has reconnected or its replacement.
    pub(super) fn reconcile_reconnecting(
        &mut self,
        state: &State,
        sorted: &mut SortedAllocs,
        decisions: &mut Decisions,
    ) {
        for original in std::mem::take(&mut sorted.reconnecting) {
            let replacements = replacement_ids(state, &original);
            let replacement_index = sorted
                .untainted
                .iter()
                .position(|a| replacements.contains(&a.id.as_str()) && !a.is_terminal());
            let replacement = replacement_index.map(|at| Arc::clone(&sorted.untainted[at]));
            let fits = is_version(&original, self.job);
            let keeps = match &replacement {
                _ if !fits => false,
                None => true,
                Some(replacement) => keeps_original(self.group, &original, replacement),
            };
            if !keeps {
                self.desired.stop += 1;
                self.stop(&original, RECONNECTED, false);
                continue;
            }
            if let (Some(at), Some(replacement)) = (replacement_index, replacement) {
                self.desired.stop += 1;
                self.stop(&replacement, RECONNECTED, false);
                sorted.untainted.remove(at);
                sorted.later.retain(|(a, _)| a.id != replacement.id);
                decisions.reconnected.retain(|a| a.id != replacement.id);
            }
            decisions.reconnected.push(Arc::clone(&original));
            sorted.untainted.push(original);
        }
    }

    /// Counts unknown allocations for their group if they must not be replaced.
    pub(super) fn keep_or_replace_unknown(
        &self,
        sorted: &mut SortedAllocs,
        decisions: &mut Decisions,
    ) {
        let newly = sorted.disconnecting.iter().cloned();
        decisions
            .unknown
            .extend(newly.map(|(a, until)| (a, UNKNOWN, until)));
        if !self.group.replaces_disconnected() {
            sorted.untainted.append(&mut sorted.unknown);
        }
    }
}

/// Returns the IDs of the allocation's replacement, of the replacement's replacement, and so on.
fn replacement_ids<'s>(state: &'s State, alloc: &Allocation) -> Vec<&'s str> {
    let first = state.allocs.get(&alloc.next_allocation);
    let all = std::iter::successors(first, |next| state.allocs.get(&next.next_allocation));
    all.map(|next| next.id.as_str()).collect()
}

/// Returns whether to keep the reconnected allocation instead of its replacement.
fn keeps_original(group: &TaskGroup, original: &Allocation, replacement: &Allocation) -> bool {
    let started = |alloc: &Allocation| {
        let times = alloc
            .task_states
            .values()
            .map(|task| task.started_at.clone());
        times.filter(|at| !at.is_empty()).min()
    };
    match group.reconcile() {
        "keep_original" => true,
        "keep_replacement" => false,
        "longest_running" => match (started(original), started(replacement)) {
            (Some(a), Some(b)) => a <= b,
            (a, _) => a.is_some(),
        },
        // Keep the one on the better node. If both are equal, keep the original.
        _ => {
            let failed = |alloc: &Allocation| alloc.client_status == AllocClientStatus::Failed;
            !failed(original) && score(original) >= score(replacement)
        }
    }
}

fn score(alloc: &Allocation) -> f64 {
    let scores = alloc
        .metrics
        .iter()
        .flat_map(|m| m.score_meta_data.iter().flatten());
    let mut own = scores.filter(|score| score.node_id == alloc.node_id);
    own.next().map_or(0.0, |score| score.norm_score)
}
