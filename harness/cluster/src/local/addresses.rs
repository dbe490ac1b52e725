//! Gives servers new addresses, and simulates a client that finds the servers through EC2. This only works with agents
//! that are processes with loopback addresses, because these addresses need no setup. The address of the HTTP API never
//! changes, so API clients keep working.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::{Mutex, MutexGuard, PoisonError};

use rehearse_nomad::agent_config::{self, DATA_DIR, ServerSecrets};
use rehearse_nomad::spec::{AgentName, AgentPlan, RPC_PORT, Role, other_address};
use rehearse_tools::cloud::Endpoint;
use semver::Version;
use serde_json::{Value, json};

use super::LocalCluster;
use super::certificates::PaperError;
use super::plan::{AgentSetupError, config_path};
use crate::docker::DockerErrorKind;

/// What this process has changed since the cluster was created.
#[derive(Debug, Default)]
pub(super) struct Moved {
    /// The servers that have changed, with their current names and addresses.
    plans: Mutex<BTreeMap<AgentName, AgentPlan>>,
    /// The simulated EC2 API.
    ec2: tokio::sync::Mutex<Option<Endpoint>>,
}

impl Moved {
    fn plans(&self) -> MutexGuard<'_, BTreeMap<AgentName, AgentPlan>> {
        self.plans.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl LocalCluster {
    /// Gives servers their second addresses and, if `renamed`, new names. Writes the configuration of all agents.
    pub(super) async fn move_servers(
        &self,
        servers: &[AgentName],
        renamed: bool,
    ) -> Result<(), PaperError> {
        for server in servers {
            let mut plan = self.current_plan(server);
            plan.address = other_address(plan.address).unwrap_or(plan.address);
            if renamed {
                plan.name = AgentName(format!("{server}-{:04x}", rand::random::<u16>()));
            }
            self.moved.plans().insert(server.clone(), plan);
        }
        for agent in &self.record.agents {
            self.write_configuration(&agent.plan.name, None).await?;
        }
        Ok(())
    }

    /// Returns an agent with its current name and address.
    fn current_plan(&self, agent: &AgentName) -> AgentPlan {
        let moved = self.moved.plans().get(agent).cloned();
        moved.unwrap_or_else(|| self.plan(agent).clone())
    }

    /// Writes an agent's configuration. With `search`, a client finds the servers with this join text only.
    async fn write_configuration(
        &self,
        agent: &AgentName,
        search: Option<&str>,
    ) -> Result<(), PaperError> {
        let names = self.record.agents.iter().map(|agent| &agent.plan.name);
        let plans: Vec<AgentPlan> = names.map(|name| self.current_plan(name)).collect();
        let own = self.current_plan(agent);
        let mut spec = self.record.spec.clone();
        if let Some(text) = search {
            let texts = serde_json::json!([text]).to_string();
            for (key, value) in [
                ("client.servers", "[]"),
                ("client.server_join.retry_join", &texts),
                ("client.server_join.retry_interval", "2s"),
            ] {
                spec.set.insert(key.to_owned(), value.to_owned());
            }
        }
        let gossip_key = self.folder.read_gossip_key()?;
        let secrets = ServerSecrets {
            gossip_key: &gossip_key,
            replication_token: None,
        };
        let rendered = agent_config::render(&spec, &plans, &own, &self.record.version, secrets);
        let mut text = rendered.map_err(AgentSetupError::from)?;
        let first = self.plan(agent).address;
        if own.address != first {
            text.push_str(&format!("addresses {{\n  http = \"{first}\"\n}}\n"));
        }
        Ok(self.write_file(agent, config_path(), &text).await?)
    }

    /// Writes `peers.json`, which contains the addresses of all servers.
    pub(super) async fn put_peers(&self, servers: &[AgentName]) -> Result<Vec<String>, PaperError> {
        let mut addresses = Vec::new();
        let mut peers = Vec::new();
        for server in servers {
            // The servers' API cannot be used for this: without a leader, Nomad accepts no token.
            let file = format!("{DATA_DIR}/server/node-id");
            let id = self.read_file(server, &file).await?;
            let address = format!("{}:{RPC_PORT}", self.current_plan(server).address);
            peers.push(json!({ "id": id.trim(), "address": address, "non_voter": false }));
            addresses.push(address);
        }
        let text = Value::from(peers).to_string();
        for server in servers {
            let file = format!("{DATA_DIR}/server/raft/peers.json");
            self.write_file(server, file, &text).await?;
        }
        Ok(addresses)
    }

    /// Returns why the clients cannot be sent to a simulated EC2 API. These versions contain go-discover 1.1.0, which
    /// always asks for dual-stack endpoints, and AWS's library refuses that together with `endpoint=`.
    pub(super) fn check_ec2(&self) -> Result<(), String> {
        let version = &self.record.version;
        let affected = Version::new(1, 10, 3)..Version::new(2, 0, 1);
        if self.record.engine.simulated || !affected.contains(version) {
            return Ok(());
        }
        Err(format!(
            "Nomad {version} cannot ask another EC2 endpoint than that of AWS (1.10.3 to 2.0.0)"
        ))
    }

    /// Makes a stopped client find the servers through a simulated EC2 API, which returns errors.
    pub(super) async fn start_refusing_ec2(&self, client: &AgentName) -> Result<(), PaperError> {
        let mut ec2 = self.moved.ec2.lock().await;
        if ec2.is_none() {
            let servers = self.record.agents.iter();
            let servers = servers.filter(|agent| agent.plan.role == Role::Server);
            let addresses: Vec<Ipv4Addr> = servers
                .map(|server| self.current_plan(&server.plan.name).address)
                .collect();
            let started = Endpoint::start(&addresses).await;
            *ec2 = Some(started.map_err(|problem| {
                let why = format!("{problem}: {}", problem.source);
                DockerErrorKind::Other.error("simulate EC2 for", &self.record.spec.name, why)
            })?);
        }
        let endpoint = ec2.as_ref().expect("it was just started");
        endpoint.answer(false);
        self.write_configuration(client, Some(&endpoint.join_text()))
            .await
    }

    /// Makes the simulated EC2 API answer from now on. Returns `false` if it does not run. At its next start, the
    /// client gets the addresses of the servers from its configuration.
    pub(super) async fn let_ec2_answer(&self, client: &AgentName) -> Result<bool, PaperError> {
        self.write_configuration(client, None).await?;
        let ec2 = self.moved.ec2.lock().await;
        if let Some(endpoint) = ec2.as_ref() {
            endpoint.answer(true);
        }
        Ok(ec2.is_some())
    }

    /// Returns how many requests the simulated EC2 API has refused.
    pub(super) async fn count_ec2_refusals(&self) -> u64 {
        let ec2 = self.moved.ec2.lock().await;
        ec2.as_ref().map_or(0, Endpoint::refused)
    }
}
