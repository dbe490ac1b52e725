//! One try: nodes are taken away, and the scheduler places their work.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use rehearse_job::JobName;
use rehearse_nomad::client::types::DesiredStatus;
use rehearse_nomad::client::{ApiError, Query};
use rehearse_nomad::lists::tally;

use super::census::Census;
use super::refusal::{self, Refusal};
use super::result::GroupName;
use super::server::{AT_ONCE, SealedServer};
use super::stored::ListedAllocation;
use crate::step::StepError;

/// No client reports here. So a new allocation stays pending, and a stopped one keeps running.
const CHANGED: &str =
    r#"ClientStatus == "pending" or (ClientStatus == "running" and DesiredStatus != "run")"#;

/// Requests that are sent at once may overtake each other. That matters little in a list which is this much longer.
const JOBS_PER_REQUEST: usize = 20;

/// What one try has done to the groups.
#[derive(Clone, Debug, Default)]
pub(super) struct Attempt {
    pub down: BTreeMap<GroupName, Shortfall>,
    pub preempted: BTreeMap<GroupName, usize>,
    /// Whether instances were stopped on the nodes that are left. Without their clients, they keep their room.
    pub holds_room: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Shortfall {
    pub instances: usize,
    /// `None` if the scheduler has not looked for a place.
    pub refusal: Option<Refusal>,
}

impl Shortfall {
    /// Returns whether other jobs, and so the order of the evaluations, may be the reason.
    pub fn depends_on_others(&self) -> bool {
        (self.refusal.as_ref()).is_none_or(|refusal| refusal.lacks_room)
    }
}

/// Something that can try a loss any number of times.
pub(super) trait LoseNodes {
    /// `nodes` are positions in the census. Jobs of the same priority are evaluated in this `order`.
    fn lose(
        &self,
        nodes: &[usize],
        order: &[JobName],
    ) -> impl Future<Output = Result<Attempt, StepError>> + Send;
}

/// The state from which each try starts.
pub(super) struct Baseline<'b> {
    pub server: &'b SealedServer,
    pub census: &'b Census,
    pub snapshot: Vec<u8>,
}

impl LoseNodes for Baseline<'_> {
    async fn lose(&self, nodes: &[usize], order: &[JobName]) -> Result<Attempt, StepError> {
        let server = self.server;
        server.api().restore(&self.snapshot).await?;

        // The evaluations of a lost node have the same order each time, so these go before them.
        let evaluate = |job: JobName| async move {
            server.api_for(&job).evaluate_job(&job.id).await.map(drop)
        };
        stream::iter(order.to_vec())
            .map(evaluate)
            .buffered(order.len().div_ceil(JOBS_PER_REQUEST).clamp(1, AT_ONCE))
            .try_collect::<()>()
            .await?;
        let ids = nodes.iter().map(|&node| &self.census.nodes[node].stored.id);
        server.purge_nodes(ids.cloned().collect()).await?;

        server.schedule().await?;
        Ok(Attempt::read(server, self.census, nodes).await?)
    }
}

impl Attempt {
    /// Compares the server's state with a census, of which some nodes are lost.
    pub async fn read(
        server: &SealedServer,
        census: &Census,
        lost: &[usize],
    ) -> Result<Self, ApiError> {
        let query = Query::default()
            .param("filter", CHANGED)
            .param("task_states", "false");
        let changed: Vec<ListedAllocation> = server.list("allocations", query).await?;
        let mut left = BTreeSet::from_iter(census.nodes.iter().map(|node| &node.stored.id));
        for &node in lost {
            left.remove(&census.nodes[node].stored.id);
        }

        let mut attempt = Self::default();
        let mut missing = tally(census.moving(lost).map(|instance| instance.group.clone()));
        let mut placed = Vec::new();
        for allocation in &changed {
            let runs = allocation.desired_status == DesiredStatus::Run;
            match census.instances.get(&allocation.id) {
                _ if !left.contains(&allocation.node_id) => {}
                None if runs => {
                    placed.push(census.group_name(&allocation.job(), &allocation.task_group));
                }
                Some(instance) if !runs => {
                    attempt.holds_room = true;
                    *missing.entry(instance.group.clone()).or_default() += 1;
                    if allocation.desired_status == DesiredStatus::Evict {
                        *attempt.preempted.entry(instance.group.clone()).or_default() += 1;
                    }
                }
                _ => {}
            }
        }
        for group in placed {
            missing
                .entry(group)
                .and_modify(|count| *count = count.saturating_sub(1));
        }

        missing.retain(|_, count| *count > 0);
        if !missing.is_empty() {
            let refused = refusal::read(server).await?;
            let new = (refused.iter()).filter(|one| one.create_index > census.last_refusal);
            let mut refusals = census.by_group(refusal::latest(new));
            for (group, instances) in missing {
                let refusal = refusals.remove(&group);
                attempt.down.insert(group, Shortfall { instances, refusal });
            }
        }
        Ok(attempt)
    }

    /// Returns whether the groups have competed for room.
    pub fn is_crowded(&self) -> bool {
        !self.preempted.is_empty() || self.down.values().any(Shortfall::depends_on_others)
    }
}
