//! Reaches a cluster's relay through Docker's API, and has ports on this machine in place of the published ones.
//!
//! A process has one tunnel for each cluster, until the cluster is removed. It runs on a thread of its own, because
//! tests with different runtimes share a cluster, and may block them.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::{FutureExt as _, StreamExt as _};
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll::rest;
use rehearse_nomad::relay::Relay;
use rehearse_tools::relay::STDIO;
use rehearse_tools::tunnel::NearEnd;
use tokio::net::{TcpListener, TcpSocket};
use tokio::runtime::{Builder, Handle};
use tokio::sync::{Notify, oneshot, watch};
use tokio::time::timeout;

use crate::docker::{AgentRuntime, ContainerState, labels};
use crate::engine::BUILT_IN;

/// How often it looks whether a container has started.
const LOOK_AGAIN: Duration = Duration::from_millis(50);
/// How often it looks while all containers run, in case it has missed the report of an end.
const LOOK_ANYWAY: Duration = Duration::from_secs(1);
const BACKLOG: u32 = 1024;

/// The tunnels that are in use, by the runs of their clusters.
static KEPT: Mutex<BTreeMap<String, Arc<Tunnel>>> = Mutex::new(BTreeMap::new());

pub(super) struct Tunnel {
    pub relay: Relay,
    ports: Arc<ForwardedPorts>,
    runtime: Handle,
    /// The thread ends when this is dropped.
    _lifeline: oneshot::Sender<()>,
}

impl Tunnel {
    /// Returns once the relay in this container listens.
    pub async fn open(
        docker: &Arc<dyn AgentRuntime>,
        run: &str,
        container: String,
        secret: String,
    ) -> io::Result<Self> {
        let ports = Arc::new(ForwardedPorts {
            docker: docker.clone(),
            run: run.to_owned(),
            forwarded: Mutex::default(),
            added: Notify::new(),
            running: watch::Sender::default(),
        });
        let session = Arc::new(TunnelSession {
            docker: docker.clone(),
            container,
            near_end: tokio::sync::Mutex::default(),
        });
        let (runtime, lifeline) = start_thread().await?;
        let entrance = runtime.spawn(session.open_entrance());
        ports.look().await;
        runtime.spawn(ports.clone().follow_containers());
        Ok(Self {
            relay: Relay::new(Ok((entrance.await??, secret))),
            ports,
            runtime,
            _lifeline: lifeline,
        })
    }

    /// Returns the tunnel that this process has kept for a cluster.
    pub fn kept_for(run: &str) -> Option<Arc<Self>> {
        lock(&KEPT).get(run).cloned()
    }

    /// Keeps it open until its cluster is removed, because the clients of agents outlive a `LocalCluster`.
    pub fn keep(self) -> Arc<Self> {
        let run = self.ports.run.clone();
        lock(&KEPT).entry(run).or_insert(self.into()).clone()
    }

    /// Returns a port on 127.0.0.1 that leads to an address of a container. Like a published port, it refuses
    /// connections unless the container runs.
    pub fn forward(&self, container: &str, to: SocketAddr) -> io::Result<u16> {
        let mut forwarded = lock(&self.ports.forwarded);
        if let Some(port) = forwarded.get(container) {
            return Ok(*port);
        }
        let socket = reserve(0)?;
        let port = socket.local_addr()?.port();
        let forwarder = Forwarder {
            container: container.to_owned(),
            running: self.ports.running.subscribe(),
            relay: self.relay.clone(),
            to,
        };
        let mut serving = Box::pin(forwarder.serve(socket));
        // The first poll opens the port of a running container, before anybody can connect.
        let _entered = self.runtime.enter();
        match serving.as_mut().now_or_never() {
            Some(ended) => ended?,
            None => drop(self.runtime.spawn(serving)),
        }
        forwarded.insert(container.to_owned(), port);
        self.ports.added.notify_one();
        Ok(port)
    }
}

/// Starts a runtime that runs until the sender is dropped.
async fn start_thread() -> io::Result<(Handle, oneshot::Sender<()>)> {
    let (lifeline, dropped) = oneshot::channel();
    let (started, handle) = oneshot::channel();
    std::thread::Builder::new().spawn(move || {
        match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                drop(started.send(Ok(runtime.handle().clone())));
                runtime.block_on(dropped).ok();
            }
            Err(error) => drop(started.send(Err(error))),
        }
    })?;
    Ok((handle.await.map_err(io::Error::other)??, lifeline))
}

/// The command in the relay's container that carries all connections. One for each would take 100 ms to start.
struct TunnelSession {
    docker: Arc<dyn AgentRuntime>,
    container: String,
    near_end: tokio::sync::Mutex<Option<NearEnd>>,
}

impl TunnelSession {
    /// Opens a port on 127.0.0.1 that leads to the relay.
    async fn open_entrance(self: Arc<Self>) -> io::Result<SocketAddr> {
        if let Err(error) = self.near_end().await?.open().await {
            return Err(io::Error::other(format!(
                "`{BUILT_IN} relay {STDIO}` gives no valid response, as in a cluster of an earlier version: {error}"
            )));
        }
        let listener = reserve(0)?.listen(BACKLOG)?;
        let address = listener.local_addr()?;
        tokio::spawn(self.serve(listener));
        Ok(address)
    }

    async fn serve(self: Arc<Self>, listener: TcpListener) {
        loop {
            let Ok((caller, _)) = listener.accept().await else {
                rest(LOOK_AGAIN).await;
                continue;
            };
            let session = self.clone();
            tokio::spawn(async move {
                let channel = session.near_end().await?.open().await?;
                channel.carry(caller).await
            });
        }
    }

    /// Starts the command unless it runs. A restart of the engine ends it.
    async fn near_end(&self) -> io::Result<NearEnd> {
        let mut known = self.near_end.lock().await;
        if let Some(near_end) = known.as_ref()
            && !near_end.has_ended().await
        {
            return Ok(near_end.clone());
        }
        let command = [BUILT_IN, "relay", STDIO].map(str::to_owned);
        let stream = self.docker.exec_stream(&self.container, &command).await;
        let stream = stream.map_err(|error| io::Error::other(with_causes(&error)))?;
        Ok(known.insert(NearEnd::new(stream).await?).clone())
    }
}

/// The ports of a tunnel, and which of their containers run.
struct ForwardedPorts {
    docker: Arc<dyn AgentRuntime>,
    run: String,
    /// By the names of their containers.
    forwarded: Mutex<BTreeMap<String, u16>>,
    added: Notify,
    running: watch::Sender<BTreeSet<String>>,
}

/// What a look at the containers of a cluster has shown.
enum ContainersState {
    AllRun,
    SomeAreDown,
    Removed,
    NoAnswer,
}

impl ForwardedPorts {
    async fn follow_containers(self: Arc<Self>) {
        loop {
            match self.look().await {
                ContainersState::AllRun => {
                    let mut deaths = self.docker.deaths(&[(labels::RUN, Some(&self.run))]);
                    tokio::select! {
                        _ = timeout(LOOK_ANYWAY, deaths.next()) => {}
                        () = self.added.notified() => {}
                    }
                    rest(LOOK_AGAIN).await;
                }
                ContainersState::SomeAreDown => rest(LOOK_AGAIN).await,
                ContainersState::NoAnswer => rest(LOOK_ANYWAY).await,
                ContainersState::Removed => break,
            }
        }
        lock(&KEPT).remove(&self.run);
    }

    async fn look(&self) -> ContainersState {
        let filter = [(labels::RUN, Some(self.run.as_str()))];
        let Ok(containers) = self.docker.containers(&filter).await else {
            return ContainersState::NoAnswer;
        };
        let is_removed = containers.is_empty();
        let mut running = BTreeSet::new();
        for container in containers {
            if let ContainerState::Running | ContainerState::Paused = container.state {
                running.insert(container.name);
            }
        }
        let all_run = lock(&self.forwarded)
            .keys()
            .all(|container| running.contains(container));
        self.running.send_replace(running);
        if is_removed {
            ContainersState::Removed
        } else if all_run {
            ContainersState::AllRun
        } else {
            ContainersState::SomeAreDown
        }
    }
}

struct Forwarder {
    container: String,
    running: watch::Receiver<BTreeSet<String>>,
    relay: Relay,
    to: SocketAddr,
}

impl Forwarder {
    /// Listens only while the container runs. Nobody has its address otherwise, so the relay would wait for seconds.
    async fn serve(mut self, mut socket: TcpSocket) -> io::Result<()> {
        let (port, relay, to) = (socket.local_addr()?.port(), self.relay.clone(), self.to);
        loop {
            self.until_running_is(true).await?;
            let listener = socket.listen(BACKLOG)?;
            tokio::select! {
                () = relay.serve(listener, to) => {}
                stopped = self.until_running_is(false) => stopped?,
            }
            socket = reserve(port)?;
        }
    }

    async fn until_running_is(&mut self, wanted: bool) -> io::Result<()> {
        let container = &self.container;
        let changed = self
            .running
            .wait_for(|running| running.contains(container) == wanted);
        changed.await.map(drop).map_err(io::Error::other)
    }
}

/// Takes a port on 127.0.0.1, or any for 0. It refuses connections until it listens.
fn reserve(port: u16) -> io::Result<TcpSocket> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind((Ipv4Addr::LOCALHOST, port).into())?;
    Ok(socket)
}
