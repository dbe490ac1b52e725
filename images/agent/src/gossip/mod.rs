//! Membership of servers: SWIM with foca over UDP, or over TCP if datagrams do not arrive. All messages
//! are encrypted with the cluster's key.
//!
//! This corresponds to Serf in Nomad. The network protocol is that of foca, not that of memberlist, so
//! only simulated servers can communicate with each other. The timings (memberlist's WAN profile: a
//! dead server is `failed` after 30 to 45 s), the tags and the statuses are those of Nomad.
//!
//! Not supported: an agent that stops does not leave the cluster. A member has the status `left` only
//! after an operator or autopilot has set it on all servers.

mod codec;
mod engine;
mod identity;
mod keyring;
mod requests;
mod seal;
mod streams;

use std::net::SocketAddr;
use std::num::{NonZeroU8, NonZeroUsize};
use std::sync::Arc;
use std::time::Duration;

use foca::{Config, PeriodicParams};
use rehearse_jobspec::clock;
use rehearse_tools::task;
use tokio::net::{TcpListener, UdpSocket};
use tokio::sync::{mpsc, watch};
use uuid::Uuid;

use crate::consensus::Member;
use engine::Engine;
pub(crate) use identity::Identity;
pub(crate) use keyring::{Keyring, KeyringError};
pub(crate) use requests::GossipHandle;
pub(crate) use seal::{KeyError, Seal};

/// The maximum length of a message.
const MESSAGE_MAX: u64 = 2048;

/// The information about this server, and how it finds the others.
#[derive(Clone, Debug)]
pub(crate) struct GossipSettings {
    /// The address to listen on.
    pub bind: SocketAddr,
    /// The address that is sent to other servers.
    pub advertise: SocketAddr,
    /// `server-1.global`.
    pub name: String,
    pub region: String,
    pub datacenter: String,
    /// The server's ID.
    pub id: Uuid,
    /// The advertised RPC address.
    pub rpc: SocketAddr,
    /// `bootstrap_expect`.
    pub expect: u64,
    /// Servers to join: `host` or `host:port`.
    pub join: Vec<String>,
    /// The port of those without one.
    pub port: u16,
    /// The cluster's keys. Without keys, datagrams are not encrypted.
    pub keyring: Option<Keyring>,
    /// How many times faster the timers run than in Nomad; 1 except in tests.
    pub speed: f64,
}

/// Why gossip cannot start.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GossipError {
    #[error("cannot listen on `{address}` for gossip")]
    Bind {
        address: SocketAddr,
        #[source]
        source: std::io::Error,
    },
}

/// The membership of this server. It ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Gossip {
    members: watch::Receiver<Vec<Member>>,
    handle: GossipHandle,
    tasks: [tokio::task::JoinHandle<()>; 2],
}

impl Gossip {
    /// Starts listening, and joins the other servers.
    ///
    /// Fails if the address is in use, or does not belong to this machine.
    pub(crate) async fn start(settings: GossipSettings) -> Result<Self, GossipError> {
        let address = settings.bind;
        let failed = |source| GossipError::Bind { address, source };
        let socket = UdpSocket::bind(address).await.map_err(failed)?;
        let same = socket.local_addr().map_err(failed)?;
        let listener = TcpListener::bind(same).await.map_err(failed)?;
        Ok(Self::on(socket, listener, settings))
    }

    fn on(socket: UdpSocket, listener: TcpListener, settings: GossipSettings) -> Self {
        let (sender, members) = watch::channel(Vec::new());
        let (orders, taken) = mpsc::channel(16);
        let (streams, received) = mpsc::channel(64);
        let listening = task::spawn(streams::receive(listener, streams));
        let engine = Engine::new(settings, Arc::new(socket), received, sender, taken);
        Self {
            members,
            handle: GossipHandle(orders),
            tasks: [listening, task::spawn(engine.run())],
        }
    }

    /// Returns the members by name, including this server, and their changes.
    pub(crate) fn members(&self) -> watch::Receiver<Vec<Member>> {
        self.members.clone()
    }

    /// Returns a handle for requests.
    pub(crate) fn handle(&self) -> GossipHandle {
        self.handle.clone()
    }
}

impl Drop for Gossip {
    fn drop(&mut self) {
        self.tasks.iter().for_each(tokio::task::JoinHandle::abort);
    }
}

/// Returns memberlist's WAN profile (`DefaultWANConfig`), with Serf's attempts to reconnect to failed
/// members every 30 s for 72 h.
fn timing(speed: f64) -> Config {
    let timer = |seconds: f64| clock::scaled(Duration::from_secs_f64(seconds).div_f64(speed));
    let few = NonZeroUsize::new(4).expect("four is not zero");
    let every = |seconds: f64| {
        Some(PeriodicParams {
            frequency: timer(seconds),
            num_members: few,
        })
    };
    Config {
        probe_period: timer(5.0),
        probe_rtt: timer(3.0),
        num_indirect_probes: few,
        max_transmissions: NonZeroU8::new(6).expect("six is not zero"),
        suspect_to_down_after: timer(30.0),
        remove_down_after: timer(72.0 * 3600.0),
        // Less than the usual 1500 bytes of Ethernet, because of headers and encryption.
        max_packet_size: NonZeroUsize::new(1400).expect("not zero"),
        notify_down_members: true,
        periodic_announce: every(60.0),
        periodic_announce_to_down_members: every(30.0),
        periodic_gossip: every(0.5),
    }
}

#[cfg(test)]
mod tests;
