//! Compares Consul's catalog with what Nomad runs. Proxies and DNS only know the catalog.

use rehearse_nomad::client::{ApiError, segment};
use rehearse_nomad::companion::Product;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use serde_json::Value;

use super::Condition;
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::job::adapt::json::{list, text};
use crate::plural::counted;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "consul_services",
    about: "Consul lists the services of each running instance of a job as healthy, and none of an instance that has ended",
    args: &[ArgumentSyntax::required(
        "job",
        ArgumentType::Job,
        "the job",
    )],
    takes: &[],
    build: |args| Condition::ConsulServices {
        job: args.text("job"),
    },
};

/// Returns the group and the name of each Consul service of a job. Names that only a client knows are left out.
pub(crate) fn of_job(job: &Value) -> Vec<(&str, &str)> {
    let of_groups = list(job, "TaskGroups").iter().flat_map(|group| {
        let services = list(group, "Tasks")
            .iter()
            .chain([group])
            .flat_map(|owner| list(owner, "Services"));
        services
            .filter(|service| service["Provider"] != "nomad")
            .map(|service| (text(group, "Name"), text(service, "Name")))
    });
    of_groups.filter(|(_, name)| !name.contains("${")).collect()
}

pub(super) async fn look(agents: &AgentDirectory, job: &str) -> PollOutcome<String> {
    compare(agents, job)
        .await
        .unwrap_or_else(|error| PollOutcome::Silent(error.to_string()))
}

async fn compare(agents: &AgentDirectory, job: &str) -> Result<PollOutcome<String>, ApiError> {
    let consul = agents
        .companions()
        .iter()
        .find(|companion| companion.product == Product::Consul)
        .ok_or(ApiError::NoServer)?;
    let whole = agents
        .ask(|api| async move { api.job_whole(job).await })
        .await?;
    let (allocations, mut healthy) = (agents.job_allocations(job).await?, 0);
    for (group, name) in of_job(&whole) {
        let listed = consul
            .get(&format!(
                "health/service/{}?passing&consistent",
                segment(name)
            ))
            .await?;
        for alloc in allocations.iter().filter(|alloc| alloc.task_group == group) {
            // Nomad puts the allocation's ID into that of the service.
            let is_listed = listed
                .as_array()
                .into_iter()
                .flatten()
                .any(|entry| text(&entry["Service"], "ID").contains(&alloc.id));
            healthy += usize::from(is_listed);
            if is_listed != alloc.is_running() {
                let problem = if is_listed {
                    "has ended, but is still"
                } else {
                    "runs, but is not"
                };
                return Ok(PollOutcome::NotYet(format!(
                    "`{}` on `{}` {problem} a healthy `{name}` in Consul",
                    alloc.name, alloc.node_name
                )));
            }
        }
    }
    Ok(match healthy {
        0 => PollOutcome::NotYet(format!("`{job}` runs no instance with a Consul service")),
        _ => PollOutcome::Done(counted(healthy, "healthy instance")),
    })
}
