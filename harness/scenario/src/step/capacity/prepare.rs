//! Brings the copy to rest, so that each try starts from the same state.

use std::collections::BTreeSet;

use rehearse_job::JobName;
use rehearse_nomad::client::types::{DesiredStatus, NodeStatus, NodeStub};
use rehearse_nomad::client::{ApiError, Query};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};

use super::census::live_allocations;
use super::server::SealedServer;
use super::stored::{ListedAllocation, ListedJob};
use super::{INSTANCES_MAX, NODES_MAX, some_of};
use crate::step::StepError;

/// Returns the IDs of the allocations that the real cluster had told to stop.
pub(super) async fn bring_to_rest(
    server: &SealedServer,
    findings: &mut Vec<RunFinding>,
) -> Result<BTreeSet<String>, StepError> {
    let mut nodes: Vec<NodeStub> = server.list("nodes", Query::default()).await?;
    nodes.retain(|node| node.status == NodeStatus::Ready);
    let allocations = live_allocations(server).await?;
    if nodes.len() > NODES_MAX || allocations.len() > INSTANCES_MAX {
        return Err(StepError::inconclusive(format!(
            "the snapshot has {} nodes and {} allocations; the limits are {NODES_MAX} and {INSTANCES_MAX}",
            nodes.len(),
            allocations.len()
        )));
    }

    let periodic = stop_periodic_jobs(server, &allocations).await?;
    if !periodic.is_empty() {
        let jobs = some_of(periodic.iter().map(JobName::label));
        findings.push(RunFindingKind::NotTested.with(format!("further launches of {jobs}")));
    }

    // No client could report that a drain goes on.
    nodes.retain(|node| node.drain);
    if !nodes.is_empty() {
        let names = some_of(nodes.iter().map(|node| &node.name));
        let text = format!("the drain of {names} counts as complete");
        findings.push(RunFindingKind::Note.with(text));
    }
    let draining = nodes.into_iter().map(|node| node.id);
    server.purge_nodes(draining.collect()).await?;
    server.schedule().await?;

    let stopping = (allocations.into_iter()).filter(|one| one.desired_status != DesiredStatus::Run);
    Ok(stopping.map(|allocation| allocation.id).collect())
}

/// The server launches each periodic job that was due since the snapshot. That would take room which is free.
async fn stop_periodic_jobs(
    server: &SealedServer,
    allocations: &[ListedAllocation],
) -> Result<BTreeSet<JobName>, ApiError> {
    let jobs: Vec<ListedJob> = server.list("jobs", Query::default()).await?;
    let periodic = jobs.iter().filter(|job| job.periodic && !job.stop);
    let periodic = BTreeSet::from_iter(periodic.map(ListedJob::name));
    if periodic.is_empty() {
        return Ok(periodic);
    }
    for job in &periodic {
        server.api_for(job).stop_job(&job.id, false).await?;
    }

    let placed = BTreeSet::from_iter(allocations.iter().map(ListedAllocation::job));
    let pending = Query::default().param("filter", r#"Status == "pending""#);
    for launch in server.list::<ListedJob>("jobs", pending).await? {
        let name = launch.name();
        let is_periodic = launch.parent().is_some_and(|job| periodic.contains(&job));
        if is_periodic && !placed.contains(&name) {
            server.api_for(&name).stop_job(&name.id, false).await?;
        }
    }
    Ok(periodic)
}
