//! Lets tasks reach one port on 127.0.0.1 of this machine. The entrance is inside the cluster's network, so a closed
//! network stays as it is.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use rehearse_jobspec::relay::HELLO;
use rehearse_nomad::spec::Subnet;
use rehearse_tools::relay::EXPOSE;
use rehearse_tools::tunnel;
use tokio::io::AsyncReadExt as _;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::LocalCluster;
use super::relay::{self, Error, RelayContainer};
use crate::engine::BUILT_IN;

const OPENS_WITHIN: Duration = Duration::from_secs(30);

/// The way from tasks to a port of this machine. It closes when this is dropped.
pub struct ExposedPort {
    /// Where tasks connect.
    pub address: SocketAddr,
    _forwarder: JoinSet<()>,
}

impl LocalCluster {
    /// The connections are passed on by the current runtime.
    pub async fn expose_host_port(&self, port: u16) -> Result<ExposedPort, Error> {
        let target = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let subnet = self.record.subnet;
        let mut forwarder = JoinSet::new();
        let address = if self.docker.processes().is_none() {
            let within = self.record.engine.slowness.allowed(OPENS_WITHIN);
            timeout(within, self.open_in_relay(target, &mut forwarder)).await??
        } else if subnet.gateway().is_loopback() {
            // Plain processes use the network of this machine.
            target
        } else {
            let listener = TcpListener::bind((subnet.gateway(), 0)).await?;
            let address = listener.local_addr()?;
            forwarder.spawn(forward(listener, subnet, target));
            address
        };
        Ok(ExposedPort {
            address,
            _forwarder: forwarder,
        })
    }

    /// The connections come through Docker's API, so it does not matter where the daemon runs.
    async fn open_in_relay(
        &self,
        target: SocketAddr,
        forwarder: &mut JoinSet<()>,
    ) -> Result<SocketAddr, Error> {
        // Two calls at the same time would both create the container.
        static STARTING: Mutex<()> = Mutex::const_new(());
        let container = RelayContainer {
            docker: &self.docker,
            record: &self.record,
            folder: &self.folder,
            labels: None,
        };
        let starting = STARTING.lock().await;
        container.start().await?;
        drop(starting);

        let name = relay::name(&self.record);
        let command = [BUILT_IN, "relay", EXPOSE].map(str::to_owned);
        let mut stream = self.docker.exec_stream(&name, &command).await?;
        if stream.read_u8().await? != HELLO {
            return Err(format!("`{BUILT_IN} relay {EXPOSE}` gives no valid response").into());
        }
        let port = stream.read_u16().await?;
        // Tasks see every error as a closed connection.
        forwarder.spawn(async move { drop(tunnel::serve(stream, target).await) });
        Ok((self.record.subnet.relay(), port).into())
    }
}

/// Passes on the connections that come from the cluster's network.
async fn forward(listener: TcpListener, subnet: Subnet, target: SocketAddr) {
    let mut connections = JoinSet::new();
    while let Ok((mut caller, from)) = listener.accept().await {
        while connections.try_join_next().is_some() {}
        if matches!(from.ip(), IpAddr::V4(address) if subnet.contains(address)) {
            connections.spawn(async move {
                let mut called = TcpStream::connect(target).await?;
                tokio::io::copy_bidirectional(&mut caller, &mut called).await
            });
        }
    }
}
