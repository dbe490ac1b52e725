//! Compares Consul's catalog with what Nomad runs. Proxies and DNS only know the catalog.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use rehearse_job::ScenarioJob;
use rehearse_job::json::{list, text};
use rehearse_nomad::client::{ApiError, segment};
use rehearse_nomad::companion::Product;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::counted;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::target::Capability;
use serde::Serialize;
use serde_json::Value;

use super::evidence::{Grounds, of_running};
use super::{Condition, OtherJob, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "consul_services",
    about: "Consul lists the services of each running instance of a job as healthy, and none of an instance that has ended",
    args: &[ArgumentSyntax::required(
        "job",
        ArgumentType::Job,
        "the job",
    )],
    takes: &[],
    build: |args| {
        Condition::ConsulServices(ConsulServicesProbe {
            job: args.text("job"),
        })
    },
};

/// Consul lists exactly the running instances of a job as healthy.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ConsulServicesProbe {
    pub job: String,
}

impl fmt::Display for ConsulServicesProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let job = &self.job;
        write!(
            f,
            "exactly the running instances of `{job}` healthy in Consul"
        )
    }
}

#[async_trait]
impl Probe for ConsulServicesProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        compare(agents, &self.job)
            .await
            .unwrap_or_else(|error| PollOutcome::Silent(error.to_string()))
    }

    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        of_running(context, agents, &self.job).await
    }

    fn for_other_jobs(&self, others: &[OtherJob<'_>]) -> Option<Vec<Condition>> {
        let mut jobs = Vec::from_iter(others.iter().map(|other| other.job));
        let has_service = |job: &&ScenarioJob| !of_job(&job.first.job).is_empty();
        // If no job has a Consul service, the check says so.
        if jobs.iter().any(has_service) {
            jobs.retain(has_service);
        }
        let probes = jobs.into_iter().map(|job| Self {
            job: job.id.clone(),
        });
        Some(probes.map(Condition::ConsulServices).collect())
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Consul]
    }

    fn patience(&self) -> Duration {
        super::PATIENCE_WITH_GOSSIP
    }
}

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
