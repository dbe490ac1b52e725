//! `agent -config PATH ...`: runs a server, a client or both until it receives a signal.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rehearse_jobspec::version::{self, CannotFollow};
use rehearse_jobspec::{TIME_SCALE, clock};
use rehearse_tools::connection::{Tls, TlsError};
use rehearse_tools::plant::{self, Plant, UnknownPlant};
use semver::Version;
use serde_json::json;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::client_agent::{ClientAgent, ClientAgentError};
use crate::config::{self, AgentConfig, ClientOptions, ConfigError, ServerOptions};
use crate::http::AgentInfo;
use crate::logging::{self, Levels};
use crate::rpc::Pool;
use crate::server::{Server, ServerError};
use crate::startup::{self, CannotStart};

/// From this version on, an agent exits if it reloads an authority file that it cannot use (`handleReload` in
/// `command/agent/command.go`). An unusable certificate is ignored.
const ENDS_AT_RELOAD: Version = Version::new(1, 10, 1);

/// Why an agent cannot start.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AgentError {
    /// The configuration is not valid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The requirements on this machine are not fulfilled.
    #[error(transparent)]
    Machine(#[from] CannotStart),
    /// The certificates cannot be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The server cannot start.
    #[error(transparent)]
    Server(#[from] ServerError),
    /// The client cannot start.
    #[error(transparent)]
    Client(#[from] ClientAgentError),
    /// An error of the operating system.
    #[error("cannot start: {0}")]
    System(#[from] std::io::Error),
    /// There is no such defect.
    #[error(transparent)]
    Plant(#[from] UnknownPlant),
    /// The version to follow is not supported.
    #[error("`REHEARSE_FOLLOWED_VERSION`: {0}")]
    CannotFollow(#[from] CannotFollow),
    #[error("`{TIME_SCALE}` is `{0}`: expected a number above 0")]
    TimeScale(String),
}

/// Runs an agent with these configuration files until it receives a signal.
pub(crate) fn run(paths: &[PathBuf]) -> ExitCode {
    match start(paths) {
        Ok(code) => code,
        Err(problem) => {
            let mut text = problem.to_string();
            let mut cause = std::error::Error::source(&problem);
            while let Some(inner) = cause {
                text = format!("{text}: {inner}");
                cause = inner.source();
            }
            logging::print(&format!("==> {text}"));
            ExitCode::FAILURE
        }
    }
}

fn start(paths: &[PathBuf]) -> Result<ExitCode, AgentError> {
    // This must be the first step, because the valid settings depend on the version.
    if let Ok(text) = std::env::var(version::FOLLOWED) {
        version::follow(version::parse(&text)?);
    }
    let config = config::load(paths)?;
    if let Ok(text) = std::env::var(TIME_SCALE) {
        let scale: Option<f64> = text.parse().ok();
        match scale.filter(|s| s.is_finite() && *s > 0.0) {
            Some(scale) => clock::set_scale(scale),
            None => return Err(AgentError::TimeScale(text)),
        }
    }
    if let Ok(version) = std::env::var(version::ANNOUNCED) {
        version::announce(version);
    }
    let planted = match std::env::var(plant::VARIABLE) {
        Ok(name) if !name.is_empty() => Some(Plant::named(&name)?),
        _ => None,
    };
    let levels = logging::start(&config.log_level);
    set_clock(paths);
    if let Some(planted) = planted {
        plant::plant(planted);
        let (name, effect) = (planted.name(), planted.effect());
        logging::print(&format!(
            "==> WARNING: the defect `{name}` is planted: {effect}"
        ));
        tracing::error!(target: "agent", defect = name, effect, "A DEFECT IS PLANTED: this agent intentionally behaves wrongly");
    }
    // Few threads are enough, because agents are usually idle, and a laptop may run six of them. With
    // only two, two expensive requests (handshakes, job files) could delay Raft's heartbeats, and the
    // leader would lose its leadership.
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(4)
        .max_blocking_threads(16)
        .thread_stack_size(1024 * 1024)
        .enable_all()
        .build()?;
    let code = runtime.block_on(Agent::run(config, paths.to_vec(), levels));
    runtime.shutdown_background();
    code
}

struct Agent {
    paths: Vec<PathBuf>,
    levels: Levels,
    tls: Option<Arc<Tls>>,
    pool: Pool,
    /// Whether a reload has failed: for a planted defect.
    reload_failed: AtomicBool,
}

impl Agent {
    async fn run(
        config: AgentConfig,
        paths: Vec<PathBuf>,
        levels: Levels,
    ) -> Result<ExitCode, AgentError> {
        let mut signals = Signals::new()?;
        for path in &paths {
            logging::print(&format!("==> Loaded configuration from {}", path.display()));
        }
        logging::print("==> Starting Nomad agent...");
        startup::prepare(&config)?;
        let tls = if config.tls.http || config.tls.rpc {
            Some(Arc::new(Tls::load(config.tls.clone())?))
        } else {
            None
        };
        let rpc_tls = tls.clone().filter(|_| config.tls.rpc);
        let agent = Self {
            paths,
            levels,
            tls,
            pool: Pool::new(rpc_tls),
            reload_failed: AtomicBool::new(false),
        };
        match (&config.server, &config.client) {
            // An agent with both roles is a development agent.
            (Some(options), _) => {
                let server = agent.start_server(&config, options).await?;
                let _client = match &config.client {
                    Some(options) => Some(agent.start_client(&config, options).await?),
                    None => None,
                };
                print_started(&config);
                tokio::select! {
                    code = agent.wait(&mut signals) => Ok(code),
                    problem = server.replica.failed() => {
                        tracing::error!(target: "nomad.raft", problem, "raft has failed");
                        Ok(ExitCode::FAILURE)
                    }
                }
            }
            (None, Some(options)) => {
                let _client = agent.start_client(&config, options).await?;
                print_started(&config);
                Ok(agent.wait(&mut signals).await)
            }
            (None, None) => unreachable!("the configuration was checked for a role"),
        }
    }

    async fn start_server(
        &self,
        config: &AgentConfig,
        options: &ServerOptions,
    ) -> Result<Server, AgentError> {
        let info = info(config);
        let (pool, tls) = (self.pool.clone(), self.tls.clone());
        Ok(Server::start(config, options, info, pool, tls).await?)
    }

    async fn start_client(
        &self,
        config: &AgentConfig,
        options: &ClientOptions,
    ) -> Result<ClientAgent, AgentError> {
        let info = info(config);
        let (pool, tls) = (self.pool.clone(), self.tls.clone());
        Ok(ClientAgent::start(config, options, info, pool, tls).await?)
    }

    /// Waits for the signal that ends the agent. Nomad exits immediately with code 1.
    async fn wait(&self, signals: &mut Signals) -> ExitCode {
        loop {
            let name = tokio::select! {
                _ = signals.interrupt.recv() => "interrupt",
                _ = signals.terminate.recv() => "terminated",
                _ = signals.hangup.recv() => {
                    if let Err(problem) = self.reload() {
                        logging::print(&format!("==> Fatal error while reloading: {problem}"));
                        return ExitCode::FAILURE;
                    }
                    continue;
                }
                _ = signals.clock.recv() => {
                    set_clock(&self.paths);
                    continue;
                }
            };
            logging::print(&format!("==> Caught signal: {name}"));
            return ExitCode::FAILURE;
        }
    }

    /// Reads the log level and the certificates again. After an error, the agent must exit.
    fn reload(&self) -> Result<(), TlsError> {
        logging::print("==> Caught signal: hangup");
        if plant::is(Plant::ReloadForgotten) && self.reload_failed.load(Ordering::Relaxed) {
            return Ok(());
        }
        logging::print("==> Reloading configuration...");
        match config::load(&self.paths) {
            Ok(config) => logging::set_level(&self.levels, &config.log_level),
            Err(problem) => {
                tracing::error!(target: "agent", %problem, "failed to reload configs");
                return Ok(());
            }
        }
        if let Some(tls) = &self.tls {
            match tls.reload() {
                Ok(()) => {
                    self.pool.clear();
                    tracing::info!(target: "agent", "reloaded TLS configuration");
                }
                Err(problem) => {
                    tracing::error!(target: "agent", %problem, "failed to reload TLS configuration");
                    self.reload_failed.store(true, Ordering::Relaxed);
                    let ends = problem.is_of_authority() && version::followed() >= ENDS_AT_RELOAD;
                    if ends && !plant::is(Plant::ReloadForgotten) {
                        return Err(problem);
                    }
                }
            }
        }
        Ok(())
    }
}

/// Sets how far this agent's clock is ahead of the machine's clock. The value is in a file beside the agent's
/// configuration. Without this file, both clocks are the same.
fn set_clock(paths: &[PathBuf]) {
    let mut files = paths.iter().map(|path| path.join(clock::AHEAD_FILE));
    let text = files.find_map(|file| std::fs::read_to_string(file).ok());
    let ahead = text.and_then(|text| text.trim().parse().ok()).unwrap_or(0);
    if ahead != clock::ahead() {
        tracing::warn!(target: "agent", seconds = ahead, "the clock is ahead of the machine's");
        clock::set_ahead(ahead);
    }
}

struct Signals {
    interrupt: Signal,
    terminate: Signal,
    hangup: Signal,
    /// SIGUSR1, after which [`set_clock`] is called again.
    clock: Signal,
}

impl Signals {
    fn new() -> std::io::Result<Self> {
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            hangup: signal(SignalKind::hangup())?,
            clock: signal(SignalKind::user_defined1())?,
        })
    }
}

/// Prints the text that Nomad prints before its log.
fn print_started(config: &AgentConfig) {
    let (bind, advertise) = (&config.bind, &config.advertise);
    let server = config.server.is_some();
    let serf = |address| {
        if server {
            format!("; Serf: {address}")
        } else {
            String::new()
        }
    };
    logging::print(&format!(
        "==> Nomad agent configuration:\n\n       Advertise Addrs: HTTP: {}; RPC: {}{}\n            \
         Bind Addrs: HTTP: [{}]; RPC: {}{}\n                Client: {}\n             Log Level: {}\n                \
         Region: {} (DC: {})\n                Server: {server}\n               Version: {} (simulated)\n\n\
         ==> Nomad agent started! Log data will stream in below:\n",
        advertise.http,
        advertise.rpc,
        serf(advertise.serf),
        bind.http,
        bind.rpc,
        serf(bind.serf),
        config.client.is_some(),
        config.log_level,
        config.region,
        config.datacenter,
        version::announced(),
    ));
    if !config.inert.is_empty() {
        let keys: Vec<&str> = config.inert.iter().map(String::as_str).collect();
        tracing::info!(target: "agent", keys = keys.join(","), "configuration keys that have no effect in the simulator");
    }
}

fn info(config: &AgentConfig) -> AgentInfo {
    AgentInfo {
        name: config.name.clone(),
        region: config.region.clone(),
        datacenter: config.datacenter.clone(),
        version: version::announced(),
        rpc_addr: config.advertise.rpc,
        bootstrap_expect: config.server.as_ref().map_or(0, |s| s.bootstrap_expect),
        config: api_config(config),
        inert: config.inert.iter().cloned().collect(),
        gossip_encrypted: config
            .server
            .as_ref()
            .is_some_and(|server| server.encrypt.is_some()),
    }
}

/// Returns the configuration for `agent/self`: that of the files with computed values, without secrets.
fn api_config(config: &AgentConfig) -> serde_json::Value {
    let (bind, advertise) = (&config.bind, &config.advertise);
    let mut shown = config.shown.clone();
    shown["NodeName"] = json!(config.name);
    shown["Region"] = json!(config.region);
    shown["Datacenter"] = json!(config.datacenter);
    shown["DataDir"] = json!(config.data_dir);
    shown["BindAddr"] = json!(bind.http.ip().to_string());
    shown["Ports"] =
        json!({"HTTP": bind.http.port(), "RPC": bind.rpc.port(), "Serf": bind.serf.port()});
    shown["Addresses"] = json!({
        "HTTP": bind.http.ip().to_string(),
        "RPC": bind.rpc.ip().to_string(),
        "Serf": bind.serf.ip().to_string(),
    });
    shown["AdvertiseAddrs"] = json!({
        "HTTP": advertise.http.to_string(),
        "RPC": advertise.rpc.to_string(),
        "Serf": advertise.serf.to_string(),
    });
    let (tls, tls_json) = (&config.tls, &mut shown["TLSConfig"]);
    tls_json["EnableHTTP"] = json!(tls.http);
    tls_json["EnableRPC"] = json!(tls.rpc);
    tls_json["VerifyServerHostname"] = json!(tls.verify_server_hostname);
    tls_json["VerifyHTTPSClient"] = json!(tls.verify_https_client);
    tls_json["CAFile"] = json!(tls.ca_file);
    tls_json["CertFile"] = json!(tls.cert_file);
    tls_json["KeyFile"] = json!(tls.key_file);
    shown["Server"]["Enabled"] = json!(config.server.is_some());
    shown["Client"]["Enabled"] = json!(config.client.is_some());
    shown
}
