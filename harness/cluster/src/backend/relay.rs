//! The way to tasks for a machine that has no route to containers, as with Docker Desktop and rootless Docker. It is
//! one more container in the cluster's network, with one published port. Its address is not an agent's, so faults
//! between agents do not affect it. It lives as long as the cluster.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use rehearse_nomad::relay::Relay;
use rehearse_tools::relay::{FOLDER, PORT, SECRET_FILE};

use super::DockerCluster;
use super::folder::{RelayAccess, ToolImage};
use super::plan::{self, Common};
use crate::causes::with_causes;
use crate::docker::{Attachment, ContainerPlan, DockerErrorKind, PublishedPort, archive, labels};
use crate::engine::{AGENT_USER, BUILT_IN};
use crate::poll::{Look, eventually};

const ANSWERS_WITHIN: Duration = Duration::from_secs(30);
const LOOK_AGAIN: Duration = Duration::from_millis(20);

type Error = Box<dyn std::error::Error + Send + Sync>;

impl DockerCluster {
    /// Returns whether requests to tasks need the relay. This machine reaches a Docker network directly only if it is
    /// the network's gateway. No connection is tried, because the address may be that of another machine, e.g. in a VPN.
    fn needs_relay(&self) -> bool {
        let gateway = self.record.subnet.gateway();
        let interfaces = nix::ifaddrs::getifaddrs().into_iter().flatten();
        let mut own =
            interfaces.filter_map(|interface| Some(interface.address?.as_sockaddr_in()?.ip()));
        self.docker.processes().is_none() && !own.any(|address| address == gateway)
    }

    fn relay_name(&self) -> String {
        // Names of agents never contain a full stop.
        format!("rehearse-{}.relay", self.record.spec.name)
    }

    /// Creates the relay of a new cluster, if it needs one. If that fails, the cluster works without it, and runs that
    /// send requests to tasks say why they are inconclusive.
    pub(super) async fn create_relay(&mut self, common: &Common, network: &str) {
        if self.needs_relay() {
            let ready = match self.try_to_create_relay(common, network).await {
                Ok(access) => self.wait_for_relay(access).await,
                Err(error) => Err(error),
            };
            self.set_relay(ready);
        }
    }

    async fn try_to_create_relay(
        &self,
        common: &Common,
        network: &str,
    ) -> Result<RelayAccess, Error> {
        let tools = self.record.tools.as_ref();
        let tools = tools.ok_or_else(|| format!("no image here contains `{BUILT_IN}`"))?;
        let secret = hex::encode(rand::random::<[u8; 32]>());
        let files = archive::upload(
            AGENT_USER,
            &[(FOLDER, 0o700)],
            &[(SECRET_FILE.to_owned(), &secret)],
        );
        for port in plan::free_ports(plan::PORT_TRIES_MAX) {
            let plan = self.relay_plan(common, tools, network, port);
            let id = self.docker.create_container(&plan).await?;
            self.docker.upload(&id, files.clone()).await?;
            match self.docker.start_container(&id).await {
                Err(error) if error.trouble == DockerErrorKind::PortTaken => {
                    self.docker.remove_container(&id).await?;
                }
                started => {
                    started?;
                    let access = RelayAccess { port, secret };
                    self.folder.write_relay(&access)?;
                    return Ok(access);
                }
            }
        }
        Err("no port is free".into())
    }

    fn relay_plan(
        &self,
        common: &Common,
        tools: &ToolImage,
        network: &str,
        port: u16,
    ) -> ContainerPlan {
        let arguments = ["relay", &self.record.subnet.to_string()];
        ContainerPlan {
            network: Attachment::Network {
                id: network.to_owned(),
                address: self.record.subnet.relay(),
                link_local: None,
            },
            ports: vec![PublishedPort {
                container: PORT,
                host: port,
            }],
            ..tools.helper(self.relay_name(), labels::RELAY, &common.labels, &arguments)
        }
    }

    /// Finds the relay of an existing cluster, if it needs one.
    pub(super) async fn open_relay(&mut self) {
        if !self.needs_relay() {
            return;
        }
        self.start_relay().await;
        let name = &self.record.spec.name;
        let access = match self.folder.read_relay() {
            Some(access) => Ok(address_and_secret(access)),
            None => Err(format!("it has none: {}", super::recreate_hint(name)).into()),
        };
        self.set_relay(access);
    }

    /// Starts the relay again if the cluster has one, because a restart of the engine ends it. If that fails, the
    /// first request finds it out.
    pub(super) async fn start_relay(&self) {
        let name = self.relay_name();
        if let Some(access) = self.folder.read_relay()
            && !self.runs(&name).await
            && self.docker.start_container(&name).await.is_ok()
        {
            drop(self.wait_for_relay(access).await);
        }
    }

    async fn wait_for_relay(&self, access: RelayAccess) -> Result<(SocketAddr, String), Error> {
        let access = address_and_secret(access);
        let relay = Relay::new(Ok(access.clone()));
        let within = self.record.engine.slowness.allowed(ANSWERS_WITHIN);
        eventually(within, LOOK_AGAIN, "a response", || async {
            match relay.check().await {
                Ok(()) => Look::Done(Ok(())),
                Err(error) if self.runs(&self.relay_name()).await => {
                    Look::NotYet(error.to_string())
                }
                Err(_) => Look::Done(Err("its container has ended")),
            }
        })
        .await??;
        Ok(access)
    }

    fn set_relay(&mut self, access: Result<(SocketAddr, String), Error>) {
        let relay = Relay::new(access.map_err(|error| with_causes(error.as_ref())));
        for api in self.apis.values_mut() {
            api.use_relay(relay.clone());
        }
    }
}

fn address_and_secret(access: RelayAccess) -> (SocketAddr, String) {
    ((Ipv4Addr::LOCALHOST, access.port).into(), access.secret)
}
