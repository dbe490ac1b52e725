//! Tells a command on this machine where the services of the run's jobs are.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::net::Ipv4Addr;

use rehearse_job::{JobName, ScenarioJob, as_word};
use rehearse_nomad::directory::AgentDirectory;
use tokio::task::JoinSet;

use super::StepContext;
use crate::probe::own_services::addresses;

/// The addresses of the services. They work until this is dropped.
#[derive(Default)]
pub(super) struct Addresses {
    /// `REHEARSE_SERVICE_NAME` with one address, and `REHEARSE_INSTANCES_NAME` with all.
    pub(super) variables: BTreeMap<String, String>,
    /// Those of the services and of the agents. No proxy reaches them.
    pub(super) hosts: BTreeSet<String>,
    forwarders: JoinSet<()>,
}

impl Addresses {
    pub(super) async fn of(
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> Result<Self, Box<dyn Error + Send + Sync>> {
        let mut found = Self::default();
        found.hosts.insert(Ipv4Addr::LOCALHOST.to_string());
        for agent in context.everywhere().all() {
            found.hosts.insert(agent.info.address.to_string());
            found
                .hosts
                .extend(agent.api.place().map(|address| address.ip().to_string()));
        }
        for JobName { namespace, id } in &context.names_of_jobs() {
            let agents = &agents.in_namespace(namespace);
            let job = match agents
                .ask(|api| async move { api.job_whole(id).await })
                .await
            {
                Err(error) if error.status() == Some(404) => continue,
                job => ScenarioJob::new(job?, None, &[], 0),
            };
            for endpoint in &job.endpoints {
                let mut all = Vec::new();
                for (_, at) in addresses(agents, endpoint).await? {
                    let address = agents.open_way_to(at, &mut found.forwarders).await?;
                    found.hosts.insert(address.ip().to_string());
                    all.push(address.to_string());
                }
                let name = as_word(&endpoint.service.name).to_uppercase();
                if let Some(first) = all.first() {
                    found.variables.extend([
                        (format!("REHEARSE_SERVICE_{name}"), first.clone()),
                        (format!("REHEARSE_INSTANCES_{name}"), all.join(" ")),
                    ]);
                }
            }
        }
        Ok(found)
    }
}
