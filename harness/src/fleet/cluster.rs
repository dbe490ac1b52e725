//! The user's own Nomad cluster: connects to it, and finds the nodes that can run workers.

use rehearse_live::attach::ApiCredentials;
use rehearse_live::cluster::ApiCredentialFiles;
use rehearse_nomad::client::Api;
use rehearse_nomad::client::types::{Eligibility, NodeStatus, NodeStub};

use super::job::Driver;
use crate::failure::Failure;
use crate::mark::MissingMark;

/// Returns the value of an environment variable, unless it is missing or empty.
pub type Variables<'v> = &'v dyn Fn(&str) -> Option<String>;

/// The cluster and its nodes.
pub struct FleetCluster {
    pub api: Api,
    /// Number of nodes that can run workers.
    pub nodes: usize,
    /// A driver that all of them have.
    pub driver: Driver,
    pub missing_mark: Option<MissingMark>,
}

impl FleetCluster {
    /// Connects to the cluster in `NOMAD_ADDR`. Returns `None` if the variable is not set.
    pub async fn look(
        namespace: &str,
        node_pool: &str,
        variable: Variables<'_>,
    ) -> Result<Option<Self>, Failure> {
        if variable("NOMAD_ADDR").is_none() {
            return Ok(None);
        }
        let api = api(variable)?.in_namespace(namespace);
        let nodes = api.nodes().await.map_err(|error| {
            Failure::environment(error)
                .hint("nomad node status    # the same variables must work for it")
        })?;
        let nodes: Vec<&NodeStub> = nodes
            .iter()
            .filter(|node| node.node_pool == node_pool && is_ready(node))
            .collect();
        if nodes.is_empty() {
            let problem = format!("no node of the pool `{node_pool}` is ready and eligible");
            return Err(Failure::input_line(&problem).hint("nomad node status -verbose"));
        }
        let driver = driver(&nodes).ok_or_else(|| {
            let problem = format!(
                "all nodes of the pool `{node_pool}` must have the driver `raw_exec`, or all of them `docker`"
            );
            Failure::input_line(&problem).hint("nomad node status -verbose")
        })?;
        let region = match variable("NOMAD_REGION") {
            Some(region) => region,
            None => api.members().await?.server_region,
        };
        Ok(Some(Self {
            missing_mark: MissingMark::find(&api, &region).await?,
            api,
            nodes: nodes.len(),
            driver,
        }))
    }
}

/// Returns a driver that all nodes have.
fn driver(nodes: &[&NodeStub]) -> Option<Driver> {
    if nodes.iter().all(|node| has_driver(node, "raw_exec")) {
        Some(Driver::RawExec)
    } else if nodes.iter().all(|node| has_driver(node, "docker")) {
        Some(Driver::Docker)
    } else {
        None
    }
}

fn has_driver(node: &NodeStub, name: &str) -> bool {
    node.drivers
        .get(name)
        .is_some_and(|info| info.detected && info.healthy)
}

fn is_ready(node: &NodeStub) -> bool {
    node.status == NodeStatus::Ready && node.scheduling_eligibility == Eligibility::Eligible
}

/// Creates an API client from the variables that `nomad` reads.
fn api(variable: Variables<'_>) -> Result<Api, Failure> {
    let api = ApiCredentials::read(
        &ApiCredentialFiles::default(),
        &ApiCredentials::variables_of(variable),
    )?
    .api()?;
    Ok(match variable("NOMAD_REGION") {
        Some(region) => api.in_region(&region),
        None => api,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn workers_use_a_driver_that_all_nodes_have() {
        let node = |drivers: &[&str]| -> NodeStub {
            let drivers = drivers
                .iter()
                .map(|name| (*name, json!({ "Detected": true, "Healthy": true })));
            let drivers: std::collections::BTreeMap<_, _> = drivers.collect();
            serde_json::from_value(json!({ "Drivers": drivers })).unwrap()
        };
        let (both, process, container) = (
            node(&["raw_exec", "docker"]),
            node(&["raw_exec"]),
            node(&["docker"]),
        );
        assert_eq!(driver(&[&both, &process]), Some(Driver::RawExec));
        assert_eq!(driver(&[&both, &container]), Some(Driver::Docker));
        assert_eq!(driver(&[&process, &container]), None);
    }
}
