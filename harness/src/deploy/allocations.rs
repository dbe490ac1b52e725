//! Decides whether the allocations that a registration or a dispatch has started all work, and says why they do not.

use rehearse_job::json::list;
use rehearse_nomad::client::types::{AllocStub, JobStatus};
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::companion::{Companion, Product};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_scenario::probe::health::{self, AllocationCheckStatus, AllocationHealth};
use serde_json::Value;

/// Is done when all allocations of a service work, or all of a batch job have finished their work. `job` has all its
/// fields. `is_deployed` says that a deployment has just succeeded, and so has waited for the checks that it should.
pub(crate) async fn look(
    servers: &AgentDirectory,
    job: &Value,
    allocs: &[AllocStub],
    is_deployed: bool,
) -> Result<PollOutcome<()>, ApiError> {
    let mut waiting = None;
    let mut with_unread_checks = Vec::new();
    for alloc in allocs {
        if is_replaced(job, alloc, allocs) {
            continue;
        }
        let is_main = |task: &str| is_main_task(job, &alloc.task_group, task);
        match health::judge(alloc, is_main, is_batch(job), &AllocationCheckStatus::Pass) {
            AllocationHealth::Works if is_batch(job) && !has_ended(alloc) => {
                waiting = Some(format!("`{}` is running", alloc.name));
            }
            AllocationHealth::Works if is_batch(job) || is_deployed => {}
            AllocationHealth::Works => with_unread_checks.push(alloc),
            AllocationHealth::Fails(why) | AllocationHealth::Unknown(why) => {
                let seen = format!("`{}` {why}", alloc.name);
                // Nomad replaces an allocation that it has stopped itself, e.g. for a drain.
                if has_ended(alloc) && (!alloc.is_told_to_stop() || is_dead(servers, job).await?) {
                    return Ok(PollOutcome::Never(seen));
                }
                waiting = Some(seen);
            }
        }
    }
    if let Some(seen) = waiting {
        return Ok(PollOutcome::NotYet(seen));
    }

    for alloc in with_unread_checks {
        let read = |api: Api| async move {
            let companions = companions_beside(servers, &api);
            let consul = companions
                .iter()
                .find(|companion| companion.product == Product::Consul);
            health::read(&api, consul, &alloc.id).await
        };
        if let AllocationHealth::Fails(why) | AllocationHealth::Unknown(why) =
            servers.ask_leader(read).await?
        {
            return Ok(PollOutcome::NotYet(format!("`{}` {why}", alloc.name)));
        }
    }
    Ok(PollOutcome::Done(()))
}

/// Returns why a job does not work, if Nomad reports any trouble. That only explains a result, so an error is left out.
pub(crate) async fn reasons(servers: &AgentDirectory, job: &str) -> Option<String> {
    let read = servers.ask_leader(|api| async move { api.reasons(job).await });
    let reasons: Vec<String> = read.await.ok()?.iter().map(ToString::to_string).collect();
    if reasons.is_empty() {
        return None;
    }
    Some(reasons.join("; "))
}

/// Returns Vault, and the Consul agent on the machine of this server.
pub(super) fn companions_beside(servers: &AgentDirectory, server: &Api) -> Vec<Companion> {
    let mut companions = servers.companions().to_vec();
    companions.retain(|companion| match &companion.machine {
        Some(machine) => servers
            .get(machine)
            .is_some_and(|agent| agent.api.addr() == server.addr()),
        None => true,
    });
    companions
}

fn is_batch(job: &Value) -> bool {
    job["Type"] == "batch" || job["Type"] == "sysbatch"
}

fn is_main_task(job: &Value, group: &str, task: &str) -> bool {
    list(job, "TaskGroups")
        .iter()
        .filter(|written| written["Name"] == group)
        .flat_map(|written| list(written, "Tasks"))
        .any(|written| written["Name"] == task && written["Lifecycle"].is_null())
}

fn has_ended(alloc: &AllocStub) -> bool {
    alloc.client_status.is_terminal()
}

/// Returns whether other allocations have taken over the work of this one.
fn is_replaced(job: &Value, alloc: &AllocStub, all: &[AllocStub]) -> bool {
    let mut of_group = all
        .iter()
        .filter(|other| other.task_group == alloc.task_group);
    if alloc.is_told_to_stop() && !is_batch(job) {
        return of_group.any(|other| !other.is_told_to_stop());
    }

    // The allocations of a system job have the same name on all nodes.
    let is_per_node = job["Type"] == "system" || job["Type"] == "sysbatch";
    of_group.any(|other| {
        other.name == alloc.name
            && other.create_index > alloc.create_index
            && (!is_per_node || other.node_id == alloc.node_id)
    })
}

async fn is_dead(servers: &AgentDirectory, job: &Value) -> Result<bool, ApiError> {
    let id = job["ID"].as_str().unwrap_or_default();
    match servers
        .ask_leader(|api| async move { api.job(id).await })
        .await
    {
        Err(error) if error.status() == Some(404) => Ok(true),
        current => Ok(current?.status == JobStatus::Dead),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_successor_replaces_an_allocation() {
        let alloc = |node: &str, create_index: u64, desired: &str| AllocStub {
            name: "a.g[0]".to_owned(),
            node_id: node.to_owned(),
            create_index,
            desired_status: desired.to_owned().into(),
            ..AllocStub::default()
        };
        for (kind, desired, other, expected) in [
            ("batch", "stop", alloc("b", 2, "run"), true),
            ("batch", "stop", alloc("b", 1, "run"), false),
            ("sysbatch", "stop", alloc("b", 2, "run"), false),
            ("system", "run", alloc("b", 2, "run"), false),
            ("system", "run", alloc("a", 2, "run"), true),
            ("system", "stop", alloc("b", 1, "run"), true),
            ("service", "run", alloc("b", 2, "run"), true),
            ("service", "stop", alloc("b", 2, "stop"), false),
        ] {
            let all = [alloc("a", 1, desired), other];
            let job = json!({ "Type": kind });
            assert_eq!(is_replaced(&job, &all[0], &all), expected, "{kind} {all:?}");
        }
    }
}
