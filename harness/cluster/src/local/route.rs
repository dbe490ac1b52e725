//! Decides how this process reaches the agents, the companions and the tasks of a cluster. All their addresses come
//! from here.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::poll::{PollOutcome, eventually, rest};
use rehearse_nomad::relay::Relay;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::HTTP_PORT;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::relay::{self, Error, RelayContainer};
use super::tunnel::Tunnel;
use super::{AgentRecord, ClusterRecord, LocalCluster};
use crate::docker::{AgentRuntime, ContainerState};

/// How long the relay may take to start.
const ANSWERS_WITHIN: Duration = Duration::from_secs(30);
/// How long after its start a container's port may appear on this machine. Colima, for one, looks for new ones at
/// intervals.
const PUBLISHED_WITHIN: Duration = Duration::from_secs(5);
/// How long a program at the relay's port may stay silent. It need not be the relay.
const GREETS_WITHIN: Duration = Duration::from_secs(2);
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// How this process reaches a cluster.
#[derive(Clone)]
pub(super) enum ClusterRoute {
    /// APIs at their published ports, and tasks at their own addresses.
    Routed,
    /// APIs at their published ports, and tasks through the relay, as with Docker Desktop and rootless Docker.
    Published(Relay),
    /// Everything through Docker's API and the relay, because ports are published on another loopback interface.
    Tunnel(Arc<Tunnel>),
    /// At most the published ports, because the relay has failed for this reason.
    NoRelay(String),
    /// Nothing: ports are published elsewhere, and the tunnel has failed for this reason.
    Closed(String),
}

/// Nothing leads from this process to the agents.
#[derive(Debug, thiserror::Error)]
#[error(
    "cannot reach cluster `{cluster}`: Docker publishes its ports on another 127.0.0.1 than this process has, as in a \
     container or with a remote daemon, and the relay for that case failed: {why}"
)]
pub struct ClusterUnreachable {
    cluster: String,
    why: String,
}

impl ClusterUnreachable {
    /// Returns what avoids it.
    pub fn hint(&self) -> String {
        format!(
            "{}    # or run on the daemon's machine; a container there needs the network `host`",
            UserOption::Target.with("process").in_hint()
        )
    }
}

impl ClusterRoute {
    /// Starts the relay if it is needed. If that fails, the cluster may work without it, and runs that send requests to
    /// tasks say why they are inconclusive.
    pub async fn find(relay: &RelayContainer<'_>) -> Self {
        if relay.docker.has_route_to(relay.record.subnet) {
            return Self::Routed;
        }
        let found = Self::by_relay(relay).await;
        // Podman creates its bridge only for the first container.
        if relay.docker.has_route_to(relay.record.subnet) {
            return Self::Routed;
        }
        found.unwrap_or_else(|error| Self::NoRelay(with_causes(error.as_ref())))
    }

    /// Only the relay's answer at its published port shows that such ports are on this machine.
    async fn by_relay(container: &RelayContainer<'_>) -> Result<Self, Error> {
        let (access, record) = (container.start().await?, container.record);
        if let Some(tunnel) = Tunnel::kept_for(&record.run) {
            return Ok(Self::Tunnel(tunnel));
        }
        let address = (Ipv4Addr::LOCALHOST, access.port).into();
        let published = Relay::new(Ok((address, access.secret.clone())));
        if answers(&published).await {
            return Ok(Self::Published(published));
        }
        let opening = Tunnel::open(
            container.docker,
            &record.run,
            relay::name(record),
            access.secret,
        );
        let opened = timeout(record.engine.slowness.allowed(ANSWERS_WITHIN), opening).await;
        let opened = opened.unwrap_or_else(|elapsed| Err(elapsed.into()));
        // An open tunnel shows that the relay listens. On Linux, its port is published by then.
        let is_published = if opened.is_ok() && cfg!(target_os = "linux") {
            answers(&published).await
        } else {
            answers_soon(&published, container).await
        };
        if is_published {
            return Ok(Self::Published(published));
        }
        match opened {
            Ok(tunnel) => Ok(Self::Tunnel(tunnel.keep())),
            Err(error) if container.runs().await => Ok(Self::Closed(with_causes(&error))),
            Err(_) => Err("its container has ended".into()),
        }
    }

    /// Returns the way to tasks, unless they are reached at their own addresses.
    pub fn relay(&self) -> Option<Relay> {
        match self {
            Self::Routed => None,
            Self::Published(relay) => Some(relay.clone()),
            Self::Tunnel(tunnel) => Some(tunnel.relay.clone()),
            Self::NoRelay(why) | Self::Closed(why) => Some(Relay::new(Err(why.clone()))),
        }
    }

    /// Returns where this process reaches the API that a container serves at `inside`, and has published at a port.
    pub fn address(
        &self,
        container: &str,
        inside: (Ipv4Addr, u16),
        published: u16,
    ) -> Result<SocketAddr, ApiError> {
        let port = match self {
            Self::Tunnel(tunnel) => tunnel
                .forward(container, inside.into())
                .map_err(|error| ApiError::Client(error.into()))?,
            _ if published == 0 => return Ok(inside.into()),
            _ => published,
        };
        Ok((Ipv4Addr::LOCALHOST, port).into())
    }

    /// Like [`Self::address`], for an agent.
    pub fn agent_address(&self, agent: &AgentRecord, port: u16) -> Result<SocketAddr, ApiError> {
        self.address(&agent.container, (agent.plan.address, HTTP_PORT), port)
    }

    /// Ends if the agents of a cluster that is starting turn out to be out of reach.
    pub async fn failure(
        &self,
        docker: &dyn AgentRuntime,
        record: &ClusterRecord,
    ) -> ClusterUnreachable {
        if let Self::NoRelay(_) = self {
            while running_ports(docker, record).await.is_empty() {
                rest(LOOK_AGAIN).await;
            }
        }
        match self.check(docker, record).await {
            Ok(()) => std::future::pending().await,
            Err(error) => error,
        }
    }

    async fn check(
        &self,
        docker: &dyn AgentRuntime,
        record: &ClusterRecord,
    ) -> Result<(), ClusterUnreachable> {
        match self {
            Self::Routed | Self::Published(_) | Self::Tunnel(_) => Ok(()),
            Self::NoRelay(_) if are_ports_here(docker, record).await => Ok(()),
            Self::NoRelay(why) | Self::Closed(why) => Err(ClusterUnreachable {
                cluster: record.spec.name.clone(),
                why: why.clone(),
            }),
        }
    }
}

async fn answers(relay: &Relay) -> bool {
    matches!(timeout(GREETS_WITHIN, relay.check()).await, Ok(Ok(())))
}

async fn answers_soon(relay: &Relay, container: &RelayContainer<'_>) -> bool {
    let waited = eventually(PUBLISHED_WITHIN, LOOK_AGAIN, "a response", || async {
        match relay.check().await {
            Ok(()) => PollOutcome::Done(()),
            Err(error) if container.runs().await => PollOutcome::NotYet(error.to_string()),
            Err(error) => PollOutcome::Never(error.to_string()),
        }
    });
    waited.await.is_ok()
}

/// Returns false if the ports of all running agents refuse connections. Docker accepts them even before an agent listens.
async fn are_ports_here(docker: &dyn AgentRuntime, record: &ClusterRecord) -> bool {
    let ports = running_ports(docker, record).await;
    if ports.is_empty() || docker.has_route_to(record.subnet) {
        return true;
    }
    let waited = eventually(PUBLISHED_WITHIN, LOOK_AGAIN, "an open port", || async {
        for port in &ports {
            let connected = TcpStream::connect((Ipv4Addr::LOCALHOST, *port)).await;
            if connected.is_ok() {
                return PollOutcome::Done(());
            }
        }
        PollOutcome::NotYet("all are closed".to_owned())
    });
    waited.await.is_ok()
}

async fn running_ports(docker: &dyn AgentRuntime, record: &ClusterRecord) -> Vec<u16> {
    let mut ports = Vec::new();
    for agent in &record.agents {
        let found = docker.container(&agent.container).await;
        if found.is_ok_and(|found| found.state == ContainerState::Running) {
            ports.push(agent.api_port);
        }
    }
    ports
}

impl LocalCluster {
    /// Checks that something leads from this process to the agents. Their logs and containers need no such way.
    pub async fn check_reach(&self) -> Result<(), ClusterUnreachable> {
        self.reach.check(self.docker.as_ref(), &self.record).await
    }

    /// Returns whether the addresses of its APIs are ports of this process, and end with it.
    pub fn is_tunnelled(&self) -> bool {
        matches!(self.reach, ClusterRoute::Tunnel(_))
    }

    /// Starts the relay again, after a restart of the engine. If that fails, the first request finds it out.
    pub(super) async fn restart_relay(&self) {
        let container = RelayContainer {
            docker: &self.docker,
            record: &self.record,
            folder: &self.folder,
            labels: None,
        };
        if let Some(relay) = self.reach.relay()
            && container.start().await.is_ok()
        {
            answers_soon(&relay, &container).await;
        }
    }
}
