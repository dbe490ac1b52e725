//! A Nomad client: registers its node, sends heartbeats, and runs the allocations that are placed on it.
//!
//! `registration.rs` registers the node. `allocs.rs` runs the allocations that the servers want, with a
//! `runner/` for each allocation and a `task/` for each of its tasks. `updates.rs` reports changes to the
//! servers. `store.rs` keeps the state over restarts.
//!
//! `files/` and `usage.rs` provide the files and the resource usage of allocations.
//!
//! Not supported: garbage collection of ended allocations that the servers still list, and `exec`.

mod allocs;
mod checks;
mod events;
pub(crate) mod files;
mod fingerprint;
mod health;
mod identity;
mod lifecycle;
mod registration;
mod restarts;
mod runner;
mod store;
mod task;
mod taskenv;
mod templates;
mod updates;
pub(crate) mod usage;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use rehearse_jobspec::types::{Allocation, Node, NodeStatus};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::drivers::docker::Docker;
pub(crate) use allocs::AllocRequestError;
use allocs::Allocs;
pub(crate) use checks::CheckResult;
use identity::Identity;
use registration::Registration;
pub(crate) use runner::View;
use store::Store;

/// The client's configuration. The agent fills it from its configuration files.
#[derive(Clone, Debug)]
pub(crate) struct ClientConfig {
    /// `data_dir`. The client uses its subfolders `client/` and `alloc/`.
    pub data_dir: PathBuf,
    /// Node name.
    pub name: String,
    pub region: String,
    pub datacenter: String,
    pub node_class: String,
    pub node_pool: String,
    pub meta: BTreeMap<String, String>,
    pub options: BTreeMap<String, String>,
    /// MHz (`cpu_total_compute`); `None` for the machine's own value.
    pub cpu_total: Option<i64>,
    /// MiB (`memory_total_mb`); `None` for the machine's own value.
    pub memory_mb: Option<i64>,
    /// Lowest dynamic port.
    pub min_dynamic_port: u16,
    /// Highest dynamic port.
    pub max_dynamic_port: u16,
    /// Address for tasks, from `network_interface`.
    pub ip: std::net::Ipv4Addr,
    /// Advertised HTTP address.
    pub http_addr: SocketAddr,
    /// Whether the HTTP API uses TLS.
    pub tls_enabled: bool,
    /// Whether `plugin "raw_exec" { config { enabled = true } }` is set.
    pub raw_exec: bool,
    /// The container engine, if there is one.
    pub docker: Option<Docker>,
    /// The version of Nomad that the simulator imitates.
    pub version: String,
}

/// The servers' answer to a registration or heartbeat.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct HeartbeatReply {
    /// How long the node stays ready without another heartbeat.
    pub ttl: Duration,
    /// RPC addresses of all servers known to gossip.
    pub servers: Vec<SocketAddr>,
}

/// An error from the servers.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ServersError {
    /// No server could be reached, or there is no leader.
    #[error("{0}")]
    Unavailable(String),
    /// A server rejected the request. The message is Nomad's (`node not found`, `No cluster leader`, ...).
    #[error("{0}")]
    Refused(String),
}

/// The requests of a client to the servers.
#[async_trait]
pub(crate) trait Servers: Send + Sync + 'static {
    /// Registers the node, also repeatedly.
    async fn register(&self, node: &Node) -> Result<HeartbeatReply, ServersError>;
    /// Sends a heartbeat, which sets the node's status.
    async fn heartbeat(
        &self,
        node_id: &str,
        secret_id: &str,
        status: NodeStatus,
    ) -> Result<HeartbeatReply, ServersError>;
    /// Waits until an allocation of the node changes after `index`, or until `wait` has passed. Only
    /// changes by the servers count (`alloc_modify_index`). Returns the new index and all allocations.
    async fn allocs(
        &self,
        node_id: &str,
        secret_id: &str,
        index: u64,
        wait: Duration,
    ) -> Result<(u64, Vec<Allocation>), ServersError>;
    /// Reports the client's changes of allocations.
    async fn update_allocs(
        &self,
        node_id: &str,
        secret_id: &str,
        allocs: Vec<Allocation>,
    ) -> Result<(), ServersError>;
    /// Returns the data that a template of a job needs; `None` if it does not exist.
    async fn template_data(
        &self,
        node_id: &str,
        secret_id: &str,
        namespace: &str,
        question: &rehearse_jobspec::template::Question,
    ) -> Result<Option<serde_json::Value>, ServersError>;
}

/// Why the client could not start.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StartError {
    /// One of its own files could not be read or written.
    #[error("client state: cannot {action} `{}`", path.display())]
    State {
        /// `read`, `write` or `create`.
        action: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The operating system's error.
        #[source]
        source: std::io::Error,
    },
}

/// The client's part of the agent's `stats`.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientStats {
    /// RPC addresses from the servers' last answer.
    pub known_servers: Vec<SocketAddr>,
    /// The number of allocations on this node that are not garbage.
    pub num_allocations: usize,
    /// When a server last accepted a heartbeat ([`rehearse_hcl::duration::Nanos`] since the epoch); 0 if none did yet.
    pub last_heartbeat: rehearse_hcl::duration::Nanos,
    /// The time to live from the last heartbeat.
    pub heartbeat_ttl: Duration,
}

/// A running client. Dropping it stops its background work, but not the processes of tasks.
pub(crate) struct Client {
    identity: Identity,
    alloc_root: PathBuf,
    allocs: Arc<Allocs>,
    stats: Arc<Mutex<ClientStats>>,
    /// Speed of a core in MHz.
    mhz: f64,
    background_tasks: Vec<tokio::task::JoinHandle<()>>,
}

impl Client {
    /// Loads or creates the node's identity, then registers the node and continues in the background.
    /// Must be called in a Tokio runtime.
    ///
    /// Fails if `data_dir` cannot be used.
    pub(crate) fn start(
        config: ClientConfig,
        servers: Arc<dyn Servers>,
    ) -> Result<Self, StartError> {
        let client_dir = config.data_dir.join("client");
        let identity = Identity::load(&client_dir)?;
        let alloc_root = config.data_dir.join("alloc");
        let store_dir = client_dir.join("allocs");
        identity::create_dir(&alloc_root)?;
        identity::create_dir(&store_dir)?;
        let node = Arc::new(fingerprint::node(&config, &identity));
        let speed = node.attributes.get("cpu.frequency");
        let mhz = speed.and_then(|mhz| mhz.parse().ok()).unwrap_or(0.0);
        let stats = Arc::new(Mutex::new(ClientStats::default()));
        let (updates, update_loop) = updates::channel(Arc::clone(&servers), identity.clone());
        let mut allocs = Allocs::new(
            identity.clone(),
            Arc::clone(&servers),
            Arc::clone(&node),
            config.region.clone(),
            alloc_root.clone(),
            Store::new(&store_dir),
            updates,
        );
        allocs.docker.clone_from(&config.docker);
        let client_stats = Arc::clone(&stats);
        allocs.last_contact = Arc::new(move || {
            let stats = client_stats.lock().unwrap_or_else(PoisonError::into_inner);
            stats.last_heartbeat
        });
        let allocs = Arc::new(allocs);
        tracing::info!(target: "client", node_id = identity.node_id, "started client");
        let ready = watch::Sender::new(false);
        let mut registered = ready.subscribe();
        let registration = Registration {
            identity: identity.clone(),
            servers,
            node,
            stats: Arc::clone(&stats),
            ready,
        };
        let following = Arc::clone(&allocs);
        let follow_servers = async move {
            following.adopt_running_allocs();
            // Fails if the client is ending.
            if registered.wait_for(|ready| *ready).await.is_ok() {
                following.follow().await;
            }
        };
        let background_tasks = vec![
            rehearse_tools::task::spawn(registration.keep_registered()),
            rehearse_tools::task::spawn(update_loop),
            rehearse_tools::task::spawn(follow_servers),
        ];
        Ok(Self {
            identity,
            alloc_root,
            allocs,
            stats,
            mhz,
            background_tasks,
        })
    }

    pub(crate) fn node_id(&self) -> &str {
        &self.identity.node_id
    }

    /// Returns the data for `agent/self`.
    pub(crate) fn stats(&self) -> ClientStats {
        let stats = self.stats.lock().unwrap_or_else(PoisonError::into_inner);
        ClientStats {
            num_allocations: self.allocs.count(),
            ..stats.clone()
        }
    }

    /// Returns the directory of an allocation (`alloc/logs/<task>.stdout.0`, `<task>/local`, ...).
    pub(crate) fn alloc_dir(&self, alloc_id: &str) -> PathBuf {
        self.alloc_root.join(alloc_id)
    }

    /// Returns the state of an allocation; `None` if it is not on this node.
    pub(crate) fn allocation(&self, alloc_id: &str) -> Option<View> {
        self.allocs.view(alloc_id)
    }

    /// Returns the last results of the health checks of an allocation's services, by their IDs; `None`
    /// if it is not on this node.
    pub(crate) fn checks(&self, alloc_id: &str) -> Option<BTreeMap<String, CheckResult>> {
        Some(self.allocs.view(alloc_id)?.checks)
    }

    /// Returns the resources that an allocation's tasks use, in the format of Nomad's
    /// `AllocResourceUsage`; `None` if it is not on this node.
    pub(crate) async fn usage(&self, alloc_id: &str) -> Option<serde_json::Value> {
        let view = self.allocs.view(alloc_id)?;
        let mut container_usage = BTreeMap::new();
        if let Some(docker) = &self.allocs.docker {
            for (task, container) in &view.containers {
                let used = docker.usage(container).await;
                container_usage.extend(used.map(|used| (task.as_str(), used)));
            }
        }
        let running = view
            .processes
            .iter()
            .map(|(task, pid)| (task.as_str(), *pid));
        Some(usage::allocation(running, &container_usage, self.mhz))
    }

    /// Returns the resources that the machine uses, in the format of Nomad's `HostStats`.
    pub(crate) fn host_usage(&self) -> serde_json::Value {
        usage::host(&self.alloc_root)
    }

    /// Returns the node's secret, with which it authenticates its connections to servers.
    pub(crate) fn secret_id(&self) -> &str {
        &self.identity.secret_id
    }

    /// Restarts tasks of an allocation: one task, all running tasks, or all tasks (`include_ended`).
    ///
    /// Fails if the allocation or task is not on this node, or the allocation has ended.
    pub(crate) fn restart(
        &self,
        alloc_id: &str,
        task: Option<&str>,
        include_ended: bool,
    ) -> Result<(), AllocRequestError> {
        let message = |task| runner::Message::Restart {
            task,
            include_ended,
        };
        self.allocs.forward_request(alloc_id, task, message)
    }

    /// Sends a signal to one task or all tasks of an allocation. The name may be e.g. `SIGHUP` or
    /// `HUP`. An unknown name means SIGINT.
    pub(crate) fn signal(
        &self,
        alloc_id: &str,
        task: Option<&str>,
        name: &str,
    ) -> Result<(), AllocRequestError> {
        self.allocs.signal(alloc_id, task, name)
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        for task in &self.background_tasks {
            task.abort();
        }
    }
}

#[cfg(test)]
mod hooks;
#[cfg(test)]
mod job_tests;
#[cfg(test)]
mod request_tests;
#[cfg(test)]
pub(crate) mod tests;
