//! Everything that Nomad's API shows of how a cluster is set up. Taking it only reads.
//!
//! The keys that [`Configuration`] has keep their names from configuration files. All others are named as in the API, so a
//! new setting of Nomad needs no change here.

pub(crate) mod expected;
pub(crate) mod flatten;

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use futures::{StreamExt as _, stream};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use self::flatten::flatten;
use crate::agent_config;
use crate::causes::with_causes;
use crate::directory::{Directory, Entry};
use crate::nomad::types::NodeStub;
use crate::nomad::{Api, ApiError, Query, segment};
use crate::report::{Answer, Configuration};
use crate::target::Target;
use crate::token_wait::TokenWait;

/// The file in which a dry run stores its inventory, as a report without steps.
pub const FILE: &str = "inventory.json";
/// The scenario of that report. No real one can have this name.
pub(crate) const WITHOUT_RUN: &str = "(inventory)";

const RESPONSE_WITHIN: Duration = Duration::from_secs(5);
/// By default, Nomad accepts 100 connections from one address.
const READS_AT_ONCE: usize = 16;

/// What is stored in Raft: the name, the endpoint, and the part of its response.
const OF_CLUSTER: [(&str, &str, &str); 4] = [
    (
        "scheduler",
        "operator/scheduler/configuration",
        "/SchedulerConfig",
    ),
    ("autopilot", "operator/autopilot/configuration", ""),
    ("namespace", "namespaces", ""),
    ("node_pool", "node/pools", ""),
];

/// Values by their dotted paths.
pub(crate) type Settings = BTreeMap<String, Value>;

#[derive(Clone, Debug)]
pub struct Inventory {
    pub(crate) configuration: Configuration,
    /// `None` for simulated agents.
    pub(crate) details: Option<Details>,
}

/// The part of an inventory that the released [`Configuration`] has no place for.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Details {
    pub cluster: Settings,
    /// Each agent's `version`, the rest of its configuration as `agent.*`, and its `node.*`.
    pub machines: Configuration,
    /// The reasons, by the names in [`OF_CLUSTER`].
    pub not_read: BTreeMap<String, String>,
}

impl Inventory {
    /// What does not respond is recorded as not read.
    pub async fn take(target: &dyn Target) -> Self {
        let reader = Reader {
            agents: Directory::of(target),
            timeout: target.engine().slowness.allowed(RESPONSE_WITHIN),
        };
        let entries = reader.agents.all();
        let responses = join_all(entries.iter().map(|entry| reader.agent_self(entry))).await;
        let mut inventory = Self {
            configuration: by_agent(entries, responses.iter().map(known_keys)),
            details: None,
        };
        if !target.engine().simulated {
            inventory.details = Some(Box::pin(reader.details(responses)).await);
        }
        inventory
    }
}

fn by_agent(entries: &[Entry], answers: impl IntoIterator<Item = Answer>) -> Configuration {
    let named = entries
        .iter()
        .zip(answers)
        .map(|(entry, answer)| (entry.info.name.clone(), entry.info.role, answer));
    Configuration::of(named.collect())
}

fn known_keys(response: &Result<Value, String>) -> Answer {
    let parsed = agent_config::parse_agent_self(response.as_ref()?);
    let parsed = parsed.ok_or("its response has no server or client configuration")?;
    Ok((parsed.settings, parsed.inert))
}

fn reason(error: ApiError) -> String {
    match error {
        // The body may contain secrets.
        ApiError::Decode { reason, .. } => format!("its response is not JSON: {reason}"),
        error => with_causes(&error),
    }
}

struct Reader {
    agents: Directory,
    timeout: Duration,
}

impl Reader {
    async fn agent_self(&self, entry: &Entry) -> Result<Value, String> {
        if entry.api.is_shared() {
            return Err("its own API cannot be reached from here".to_owned());
        }
        let api = entry.api.timeout(self.timeout);
        TokenWait::default()
            .call(&api, || api.agent_self_whole())
            .await
            .map_err(reason)
    }

    async fn get<T: serde::de::DeserializeOwned>(
        &self,
        region: Option<&str>,
        path: &str,
    ) -> Result<T, ApiError> {
        let read =
            |api: Api| async move { api.timeout(self.timeout).get(path, &Query::default()).await };
        Ok(self.agents.of_region(region).ask(read).await?.value)
    }

    async fn details(&self, responses: Vec<Result<Value, String>>) -> Details {
        let mut details = Details::default();
        let parts = join_all(OF_CLUSTER.map(|(_, path, _)| self.get::<Value>(None, path))).await;
        for ((name, _, pointer), part) in OF_CLUSTER.into_iter().zip(parts) {
            match part {
                Ok(part) => details
                    .cluster
                    .extend(flatten(&json!({ name: part.pointer(pointer) }))),
                // Before 1.6, there are no node pools.
                Err(error) if name == "node_pool" && error.status() == Some(404) => {}
                Err(error) => drop(details.not_read.insert(name.to_owned(), reason(error))),
            }
        }
        let mut nodes = BTreeMap::new();
        for region in self.agents.by_region() {
            let name = region.all()[0].info.region.clone();
            let listed = self.get::<Vec<NodeStub>>(name.as_deref(), "nodes").await;
            nodes.insert(name, listed.map_err(reason));
        }
        let mut reads = Vec::new();
        for (entry, response) in self.agents.all().iter().zip(responses) {
            reads.push(self.machine(entry, response.ok(), &nodes[&entry.info.region]));
        }
        let answers: Vec<Answer> = stream::iter(reads).buffered(READS_AT_ONCE).collect().await;
        details.machines = by_agent(self.agents.all(), answers);
        details
    }

    /// The servers know a client's node even if its own API is out of reach.
    async fn machine(
        &self,
        entry: &Entry,
        own: Option<Value>,
        nodes: &Result<Vec<NodeStub>, String>,
    ) -> Answer {
        let mut node = Value::Null;
        if self
            .agents
            .clients()
            .any(|client| client.info.name == entry.info.name)
        {
            let named = nodes
                .as_ref()?
                .iter()
                .filter(|node| node.name == entry.info.name.as_str());
            let stub = named
                .max_by_key(|node| node.create_index)
                .ok_or("it has no node")?;
            let path = format!("node/{}", segment(&stub.id));
            node = self
                .get(entry.info.region.as_deref(), &path)
                .await
                .map_err(reason)?;
        }
        Ok((
            of_machine(own.unwrap_or_default()["config"].take(), node),
            Vec::new(),
        ))
    }
}

/// Returns the settings of an agent's `config` and its node, without those that [`Configuration`] has.
pub(crate) fn of_machine(mut config: Value, mut node: Value) -> Settings {
    let mut version = config["Version"]["Version"].clone();
    if version.is_null() {
        version = node["Attributes"]["nomad.version"].clone();
    }
    if let Some(drivers) = node["Drivers"].as_object_mut() {
        drivers.retain(|_, driver| driver["Detected"] == true);
    }
    // Only a dynamic host volume has an ID.
    if let Some(volumes) = node["HostVolumes"].as_object_mut() {
        volumes.retain(|_, volume| volume["ID"].as_str().is_some_and(|id| !id.is_empty()));
    }
    for role in ["Server", "Client"] {
        if config[role]["Enabled"] == false {
            config[role].take();
        }
    }
    agent_config::remove_reported(&mut config);
    flatten(&json!({ "version": version, "agent": config, "node": node }))
}
