//! Lets clients run tasks on this machine's Docker engine. Each cluster has one more container for
//! this, with the built-in program as `docker proxy`. Only this container has the engine's socket. Each
//! client has its own socket, in a small volume that both share. The container lives as long as the
//! cluster.

use std::collections::BTreeMap;

use rehearse_nomad::client::types::NodeStatus;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::environment::DOCKER_SOCKET;
use rehearse_nomad::escape;
use rehearse_nomad::spec::{AgentPlan, Arch, Pull, Subnet};
use rehearse_nomad::target::Target as _;
use rehearse_tools::docker::{CLIENT_DIR, CLIENTS_DIR, ENGINE_VERSION, SOCKET};
use semver::Version;

use super::LocalCluster;
use super::folder::{AgentRecord, ClusterRecord, NoContainers};
use super::plan::{Common, runs_tasks};
use super::tool::last_lines;
use crate::docker::{AgentRuntime, ContainerPlan, ContainerState, DockerError, VolumePlan, labels};
use crate::engine::{AgentProgram, BUILT_IN};

/// Versions of Nomad whose Docker driver only works for root (`drivers/docker/fingerprint.go`). Agents
/// here do not run as root.
const ROOT_ONLY: std::ops::RangeInclusive<Version> = Version::new(1, 7, 0)..=Version::new(1, 8, 3);
/// The prefix length of the smallest range for tasks, which has 16 addresses.
const TASK_PREFIX_MAX: u8 = 28;

/// Returns the value of [`ClusterRecord::no_containers`] for a proxy that could not be started.
pub(super) fn refusal(error: &DockerError) -> NoContainers {
    NoContainers::ProxyRefused(format!(
        "{} (if the daemon's socket has another path on its own host, set {DOCKER_SOCKET})",
        error.source
    ))
}

/// Returns the path of a client's socket.
pub(super) fn client_socket() -> String {
    format!("{CLIENT_DIR}/{SOCKET}")
}

/// Returns the environment variables for a client's driver.
pub(super) fn environment(record: &ClusterRecord) -> Vec<String> {
    let mut pairs = vec![format!("DOCKER_HOST=unix://{}", client_socket())];
    if record.no_containers.is_none() {
        pairs.push(format!("{ENGINE_VERSION}={}", record.docker_version));
    }
    pairs
}

/// Returns the name of its container.
pub(super) fn name(cluster: &str) -> String {
    // Names of agents never contain a full stop.
    format!("rehearse-{cluster}.docker")
}

/// Returns the range of addresses for tasks: the largest part of the network without agents. Docker
/// could otherwise give a task the address of a stopped agent, which then could not start again.
pub(super) fn addresses(subnet: Subnet, plan: &[AgentPlan]) -> Option<Subnet> {
    let fixed = plan.iter().map(|agent| agent.address);
    let fixed = fixed.chain([subnet.gateway(), subnet.responder(), subnet.relay()]);
    let fixed: Vec<Subnet> = fixed
        .filter_map(|address| Subnet::new(address, 32))
        .collect();
    (subnet.prefix() + 1..=TASK_PREFIX_MAX).find_map(|prefix| {
        (1..1_u32 << (prefix - subnet.prefix()))
            .rev()
            .filter_map(|part| Subnet::new(subnet.host(part << (32 - prefix)), prefix))
            .find(|part| !fixed.iter().any(|range| range.overlaps(*part)))
    })
}

/// Returns why clients cannot run containers on this engine; `None` if they can.
pub(super) fn obstacle(
    docker: &dyn AgentRuntime,
    programs: &BTreeMap<Arch, AgentProgram>,
    has_tools: bool,
) -> Option<String> {
    if docker.processes().is_some() {
        return Some("its agents run as processes".to_owned());
    }
    if docker.socket().is_none() {
        return Some("this engine has no socket that a container could use".to_owned());
    }
    let program = programs.values().find(|program| !program.tools);
    if let Some(program) = program {
        return Some(format!(
            "image `{}` does not contain `{BUILT_IN}`",
            program.image
        ));
    }
    if !has_tools {
        return Some(format!("no image here contains `{BUILT_IN}`"));
    }
    let mut programs = programs.values();
    let program =
        programs.find(|program| !program.info.simulated && ROOT_ONLY.contains(&program.version))?;
    let version = &program.version;
    Some(format!(
        "Nomad {version} supports it only for clients that run as root"
    ))
}

/// Returns the volume with a client's socket, if it has one.
pub(super) fn volume(
    common: &Common,
    record: &ClusterRecord,
    agent: &AgentRecord,
    path: String,
) -> Option<VolumePlan> {
    record.no_containers.is_none().then(|| VolumePlan {
        name: format!("{}.docker", agent.container),
        path,
        labels: common.labels.clone(),
        size: None,
    })
}

/// Returns the plan of its container; `None` if clients cannot run containers.
pub(super) fn container(
    common: &Common,
    record: &ClusterRecord,
    socket: Option<String>,
) -> Option<ContainerPlan> {
    let tools = record
        .tools
        .as_ref()
        .filter(|_| record.no_containers.is_none())?;
    let network = common.network();
    let mut arguments = vec!["docker", "proxy", "-run", &common.run];
    arguments.extend(["-network", &network, "-image", &tools.image]);
    if record.spec.pull == Pull::Never {
        arguments.push("-no-pull");
    }
    let mut volumes = Vec::new();
    for agent in &record.agents {
        if runs_tasks(record, agent) {
            let path = format!("{CLIENTS_DIR}/{}", agent.container);
            volumes.extend(volume(common, record, agent, path));
        }
    }
    let name = name(&record.spec.name);
    Some(ContainerPlan {
        // The socket belongs to root, like the folders of new volumes. Apart from that, the container
        // has no privileges of root.
        user: "0".to_owned(),
        volumes,
        engine_socket: socket,
        ..tools.helper(name, labels::PROXY, &common.labels, &arguments)
    })
}

impl LocalCluster {
    /// Returns how it has ended, if the cluster has one that no longer runs.
    pub(super) async fn end_of_proxy(&self) -> Option<String> {
        let name = name(self.name());
        let ContainerState::Exited { code, .. } = self.docker.container(&name).await.ok()?.state
        else {
            return None;
        };
        let ended = format!("the Docker proxy `{name}` has ended with exit code {code}");
        let last_line = last_lines(self.docker.as_ref(), &name, 1).await;
        Some(match last_line.trim() {
            "" => format!("{ended}, and logged nothing"),
            line => format!("{ended}; its last line: {}", escape::words(line)),
        })
    }

    /// Returns why the clients cannot run containers, although such a cluster should.
    pub async fn container_failure(&self) -> Option<String> {
        match self.proxy_failure().await {
            None => self.driver_failure().await,
            failure => failure,
        }
    }

    pub(super) async fn proxy_failure(&self) -> Option<String> {
        match &self.record.no_containers {
            Some(why @ NoContainers::ProxyRefused(_)) => Some(why.to_string()),
            Some(NoContainers::Unsupported(_)) => None,
            None => self.end_of_proxy().await,
        }
    }

    pub(super) async fn driver_failure(&self) -> Option<String> {
        if self.record.no_containers.is_some() {
            return None;
        }
        // The user's own settings may turn the driver off, and a snapshot has the nodes of another cluster.
        let spec = &self.record.spec;
        let has_own_drivers = spec
            .set
            .keys()
            .any(|key| key.starts_with("client.options.driver."));
        if has_own_drivers || spec.adoption.is_some() || self.has_snapshot() {
            return None;
        }
        let nodes = AgentDirectory::of(self)
            .ask(|api| async move { api.nodes().await })
            .await
            .ok()?;
        nodes
            .iter()
            .filter(|node| node.status == NodeStatus::Ready)
            .find_map(|node| {
                let why = match node.drivers.get("docker") {
                    Some(driver) if driver.healthy => return None,
                    Some(driver) => &driver.health_description,
                    None => "it was not detected",
                };
                Some(format!(
                    "the driver `docker` of `{}` does not work: {why}",
                    node.name
                ))
            })
    }

    /// Starts it, if the cluster has one. It must start before the clients: if the driver does not find
    /// it, it tries again only half a minute later.
    pub(super) async fn start_proxy(&self) -> Result<(), DockerError> {
        if self.record.no_containers.is_none() {
            self.docker.start_container(&name(self.name())).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::ClusterSpec;

    use super::*;

    #[test]
    fn the_addresses_for_tasks_contain_no_agent() {
        for (subnet, clients, expected) in [
            ("10.84.3.0/24", 3, Some("10.84.3.128/25")),
            ("10.84.3.0/24", 120, Some("10.84.3.192/26")),
            ("10.84.3.0/24", 200, Some("10.84.3.224/27")),
            ("10.84.0.0/16", 3, Some("10.84.128.0/17")),
        ] {
            let subnet: Subnet = subnet.parse().unwrap();
            let mut spec = ClusterSpec::new("demo", Arch::Amd64);
            spec.clients = clients;
            let found = addresses(subnet, &spec.plan(subnet));
            assert_eq!(
                found,
                expected.map(|text| text.parse().unwrap()),
                "{clients}"
            );
        }
    }
}
