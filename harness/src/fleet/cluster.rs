//! The user's own Nomad cluster: connects to it, and finds the nodes that can run workers.

use std::net::ToSocketAddrs as _;

use super::job::Driver;
use crate::escape;
use crate::failure::Failure;
use crate::nomad::types::{NodeStub, Token};
use crate::nomad::{Api, ApiConfig, SharedAddress};
use crate::target::aws::names_production;

/// Returns the value of an environment variable, unless it is missing or empty.
pub type Variables<'v> = &'v dyn Fn(&str) -> Option<String>;

/// The cluster and its nodes.
pub struct Site {
    pub api: Api,
    /// Number of nodes that can run workers.
    pub nodes: usize,
    /// A driver that all of them have.
    pub driver: Driver,
}

impl Site {
    /// Connects to the cluster in `NOMAD_ADDR`. Returns `None` if the variable is not set.
    pub async fn look(
        namespace: &str,
        node_pool: &str,
        variable: Variables<'_>,
    ) -> Result<Option<Self>, Failure> {
        let Some(address) = variable("NOMAD_ADDR") else {
            return Ok(None);
        };
        let api = api(&address, variable)?.in_namespace(namespace);
        let nodes = api.nodes().await.map_err(|error| {
            Failure::environment(error)
                .hint("nomad node status    # the same variables must work for it")
        })?;
        let is_ready = |node: &&NodeStub| {
            node.node_pool == node_pool
                && node.status == "ready"
                && node.scheduling_eligibility == "eligible"
        };
        let nodes: Vec<&NodeStub> = nodes.iter().filter(is_ready).collect();
        if nodes.is_empty() {
            let problem = format!("no node of the pool `{node_pool}` is ready and eligible");
            return Err(Failure::input(escape::line(&problem)).hint("nomad node status -verbose"));
        }
        for node in &nodes {
            refuse_production("node", &node.name)?;
            refuse_production("datacenter", &node.datacenter)?;
        }
        let driver = driver(&nodes).ok_or_else(|| {
            let problem = format!(
                "all nodes of the pool `{node_pool}` must have the driver `raw_exec`, or all of them `docker`"
            );
            Failure::input(escape::line(&problem)).hint("nomad node status -verbose")
        })?;
        Ok(Some(Self {
            api,
            nodes: nodes.len(),
            driver,
        }))
    }
}

/// Returns a driver that all nodes have.
fn driver(nodes: &[&NodeStub]) -> Option<Driver> {
    let all_have = |name: &str| {
        let has = |node: &&NodeStub| {
            node.drivers
                .get(name)
                .is_some_and(|one| one.detected && one.healthy)
        };
        nodes.iter().all(has)
    };
    match (all_have("raw_exec"), all_have("docker")) {
        (true, _) => Some(Driver::RawExec),
        (_, true) => Some(Driver::Docker),
        _ => None,
    }
}

/// Refuses names that look like production, as live runs on AWS do.
pub fn refuse_production(what: &str, name: &str) -> Result<(), Failure> {
    match names_production(name) {
        true => Err(Failure::input(escape::line(&format!(
            "the {what} `{name}` looks like production, where rehearse injects no faults"
        )))),
        false => Ok(()),
    }
}

/// Creates an API client from the variables that `nomad` reads.
fn api(address: &str, variable: Variables<'_>) -> Result<Api, Failure> {
    let file = |name: &str| match variable(name) {
        None => Ok(String::new()),
        Some(path) => std::fs::read_to_string(&path)
            .map_err(|error| Failure::input(format!("{name}: cannot read `{path}`: {error}"))),
    };
    let mut config = ApiConfig {
        addr: address.to_owned(),
        ca_pem: file("NOMAD_CACERT")?,
        cert_pem: file("NOMAD_CLIENT_CERT")?,
        key_pem: file("NOMAD_CLIENT_KEY")?,
        token: variable("NOMAD_TOKEN").map(Token::new),
    };
    if address.starts_with("https://") && config.ca_pem.is_empty() {
        let problem =
            format!("`{address}` needs `NOMAD_CACERT`, the file with its certificate authority");
        return Err(Failure::input(problem));
    }
    let api = match variable("NOMAD_TLS_SERVER_NAME") {
        None => Api::new(config),
        Some(name) => {
            let (place, port) = place(address)?;
            config.addr = format!("https://{name}:{port}");
            Api::at(config, place)
        }
    };
    let api = api.map_err(Failure::input)?;
    Ok(match variable("NOMAD_REGION") {
        Some(region) => api.in_region(&region),
        None => api,
    })
}

/// Resolves an address, for a server whose certificate has another name.
fn place(address: &str) -> Result<(SharedAddress, u16), Failure> {
    let host = address
        .split("://")
        .nth(1)
        .unwrap_or(address)
        .trim_end_matches('/');
    let found = host.to_socket_addrs().ok().and_then(|mut all| all.next());
    let found = found.ok_or_else(|| {
        Failure::input(format!(
            "`NOMAD_ADDR={address}`: expected `https://HOST:PORT`"
        ))
    })?;
    Ok((SharedAddress::new(found), found.port()))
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

    #[test]
    fn names_that_look_like_production_are_refused() {
        assert!(refuse_production("namespace", "prod-eu").is_err());
        assert!(refuse_production("namespace", "rehearsals").is_ok());
    }
}
