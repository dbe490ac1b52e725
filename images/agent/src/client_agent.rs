//! Starts a client agent with all its parts: the client, its connection to the servers, and its HTTP
//! API, which answers requests about itself and forwards all others.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rehearse_jobspec::clock;
use rehearse_tools::cloud::{self, Discovery};
use rehearse_tools::connection::{Kind, Listener, ListenerError, Tls};
use rehearse_tools::{docker, task};
use tokio::task::JoinSet;

use crate::client::{Client, ClientConfig, StartError};
use crate::config::{self, AgentConfig, ClientOptions, ConfigError};
use crate::drivers::docker::Docker;
use crate::http::{self, AgentInfo, ClientContext};
use crate::rpc::{Callee, Pool, ServerClient};

/// How often a cloud is asked again if it has not returned any servers. Nomad's `retry_interval` is 30
/// s.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// The port of servers that are configured without one.
const RPC_PORT: u16 = 4647;

/// Why a client agent cannot start.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ClientAgentError {
    /// The configuration is not valid for this machine.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// Its port is in use.
    #[error(transparent)]
    Listener(#[from] ListenerError),
    /// An error of the operating system.
    #[error("cannot start: {0}")]
    System(#[from] std::io::Error),
    /// Its files cannot be used.
    #[error(transparent)]
    Client(#[from] StartError),
}

/// A running client agent. It stops when this is dropped, but the processes of its tasks continue.
#[derive(Debug)]
pub(crate) struct ClientAgent {
    _tasks: JoinSet<()>,
}

impl ClientAgent {
    /// Starts a client agent.
    ///
    /// Fails if its port is in use, its files cannot be used, or its interface does not exist.
    pub(crate) async fn start(
        config: &AgentConfig,
        options: &ClientOptions,
        info: AgentInfo,
        pool: Pool,
        tls: Option<Arc<Tls>>,
    ) -> Result<Self, ClientAgentError> {
        let mut settings = client_config(config, options)?;
        let version = std::env::var(docker::ENGINE_VERSION).ok();
        let socket = Path::new(docker::CLIENT_DIR).join(docker::SOCKET);
        settings.docker = version.map(|version| Docker::at(&socket, version));
        let mut bind = config.bind.http;
        let mut servers = configured_servers(options).await;
        let cloud: Vec<String> = options
            .servers
            .iter()
            .filter(|text| text.contains('='))
            .cloned()
            .collect();
        let found = discover(&cloud).await;
        let ask_again = !cloud.is_empty() && found.as_ref().is_some_and(Vec::is_empty);
        servers.extend(found.unwrap_or_default());
        if config.server.is_some() {
            // In a development agent, the server in the same process uses the port of the API. Requests
            // about the node are forwarded to a separate port.
            bind.set_port(0);
            servers.push(config.advertise.rpc);
        }
        let http = Listener::bind(bind, Kind::Http, tls).await?;
        if config.server.is_some() {
            settings.http_addr.set_port(http.address()?.port());
        }
        let servers = Arc::new(ServerClient::new(pool.clone(), servers));
        let known = Arc::clone(&servers);
        let client = Arc::new(Client::start(settings, servers.clone())?);
        let callee = Callee {
            pool: pool.clone(),
            servers: {
                let servers = servers.clone();
                Arc::new(move || servers.servers())
            },
            node_id: client.node_id().to_owned(),
            secret_id: client.secret_id().to_owned(),
            router: http::own_router(Arc::clone(&client)),
        };
        let context = ClientContext {
            servers: Arc::new(move || servers.servers()),
            forward: Arc::new(pool),
            agent: Arc::new(info),
            client,
            acl_enabled: config.acl_enabled,
        };
        let mut tasks = JoinSet::new();
        if ask_again {
            tasks.spawn(task::boxed(discover_until_found(known, cloud)));
        }
        tasks.spawn(task::boxed(callee.keep()));
        tasks.spawn(task::boxed(http.serve(http::client_router(context))));
        Ok(Self { _tasks: tasks })
    }
}

/// Returns the addresses of the configured servers. As in Nomad, names are only resolved once.
async fn configured_servers(options: &ClientOptions) -> Vec<SocketAddr> {
    let mut servers = Vec::new();
    for text in options.servers.iter().filter(|text| !text.contains('=')) {
        let found = config::resolve(text, RPC_PORT).await;
        if found.is_empty() {
            tracing::warn!(target: "client", server = text, "cannot resolve server");
        }
        servers.extend(found);
    }
    servers
}

/// Returns the servers from clouds; `None` if a cloud returned an error and is not asked again.
async fn discover(texts: &[String]) -> Option<Vec<SocketAddr>> {
    let mut servers = Vec::new();
    for text in texts {
        match Discovery::default().addresses(text).await {
            Ok(found) => {
                servers.extend(
                    found
                        .into_iter()
                        .map(|ip| SocketAddr::new(ip.into(), RPC_PORT)),
                );
            }
            Err(error) => {
                tracing::error!(target: "agent.joiner", join_config = text, %error, "discovering join addresses failed");
                if cloud::gives_up() {
                    return None;
                }
            }
        }
    }
    if servers.is_empty() && !texts.is_empty() {
        tracing::warn!(target: "agent.joiner", "no servers were found; trying again");
    }
    Some(servers)
}

/// Asks clouds until they return servers.
async fn discover_until_found(servers: Arc<ServerClient>, texts: Vec<String>) {
    loop {
        clock::sleep(RETRY_INTERVAL).await;
        match discover(&texts).await {
            Some(found) if found.is_empty() => {}
            found => return servers.update_servers(&found.unwrap_or_default()),
        }
    }
}

fn client_config(
    config: &AgentConfig,
    options: &ClientOptions,
) -> Result<ClientConfig, ConfigError> {
    let whole = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
    Ok(ClientConfig {
        data_dir: config.data_dir.clone(),
        name: config.name.clone(),
        region: config.region.clone(),
        datacenter: config.datacenter.clone(),
        node_class: options.node_class.clone(),
        node_pool: options.node_pool.clone(),
        meta: options.meta.clone(),
        options: options.options.clone(),
        cpu_total: options.cpu_total_compute.map(whole),
        memory_mb: options.memory_total_mb.map(whole),
        min_dynamic_port: options.min_dynamic_port,
        max_dynamic_port: options.max_dynamic_port,
        ip: options.task_ip(config.advertise.http)?,
        http_addr: config.advertise.http,
        tls_enabled: config.tls.http,
        raw_exec: config.raw_exec,
        docker: None,
        version: rehearse_jobspec::version::announced(),
    })
}
