//! A single development agent for `testcontainers`: server and client in one container, without
//! TLS and ACLs, removed with the test, even if that is killed.
//! Use it if you only need an API. For a cluster as in production, use [`Cluster`](crate::Cluster).
//!
//! ```no_run
//! use rehearse_cluster::dev_agent::DevAgent;
//! use testcontainers::runners::AsyncRunner as _;
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
//! let agent = DevAgent::new().await?;
//! let container = agent.clone().start().await?;
//! let api = agent.api(&container).await?;
//! assert_eq!(api.nodes().await?.len(), 1);
//! # Ok(())
//! # }
//! ```

use std::time::Duration;

use rehearse_nomad::agent_config::{CONFIG_DIR, DATA_DIR, DENIED_FINGERPRINTS, alloc_mounts_line};
use rehearse_nomad::client::types::NodeStatus;
use rehearse_nomad::client::{Api, ApiConfig, ApiError};
use rehearse_nomad::environment::Environment;
use rehearse_nomad::poll::{PollError, PollOutcome, eventually};
use rehearse_nomad::spec::{Arch, HTTP_PORT};
use rehearse_nomad::target::EngineInfo;
use semver::Version;
use testcontainers::bollard::models::{HostConfig, PortBinding};
use testcontainers::core::{ContainerPort, CopyToContainer, ImageSelection, WaitFor};
use testcontainers::{ContainerAsync, ContainerRequest, Image, ImageExt as _, TestcontainersError};

use crate::cluster::BuilderInternals as _;
use crate::docker::{self, ConnectError, labels};
use crate::engine::{AGENT_USER, AgentProgram, EngineError, EngineRequest, ProgramProvider};
use crate::progress::ProgressReporter;

/// How long a development agent may take until it has elected itself and its node is ready. Nomad's
/// election takes 1 to 2 s, and a client's first heartbeat comes 0 to 10 s later.
const READY_WITHIN: Duration = Duration::from_secs(60);
const INTERVAL: Duration = Duration::from_millis(25);

/// Why a development agent is not available or does not become ready.
#[derive(Debug, thiserror::Error)]
pub enum DevAgentError {
    /// This machine's architecture is not supported.
    #[error("this machine's architecture is not supported (expected amd64, arm64 or s390x)")]
    Arch,
    /// There is no Docker engine.
    #[error(transparent)]
    Connect(#[from] ConnectError),
    /// There is no program for the agent.
    #[error(transparent)]
    Engine(#[from] EngineError),
    /// The container did not start, or its port is unknown.
    #[error(transparent)]
    Container(#[from] TestcontainersError),
    /// The client of the HTTP API could not be made.
    #[error(transparent)]
    Api(#[from] ApiError),
    /// It was not ready in time.
    #[error(transparent)]
    NotReady(#[from] PollError),
}

/// A development agent. `start` and the methods of `ImageExt` work as with an image.
///
/// It has no ACLs and runs any command, so its ports are published on 127.0.0.1 only. `with_host_config_modifier`
/// replaces that setting, so such a modifier must call [`publish_on_loopback`].
#[derive(Clone, Debug)]
pub struct DevAgent {
    program: AgentProgram,
    name: String,
    tag: String,
    /// The reaper and `rehearse sweep` find its containers by this.
    run: String,
    files: Vec<CopyToContainer>,
}

/// The image in the container of a [`DevAgent`].
// `testcontainers` publishes the ports of an `Image` on all addresses. So `DevAgent` is none, and users cannot get a
// value of this type.
#[derive(Debug)]
pub struct DevAgentImage(DevAgent);

impl DevAgent {
    /// Chooses its Nomad as [`Cluster`](crate::Cluster) does, and says which.
    ///
    /// # Errors
    /// [`DevAgentError`], or [`StartError`](crate::cluster::StartError) for an invalid environment variable.
    pub async fn new() -> Result<Self, Box<dyn std::error::Error + Send + Sync>> {
        let setup = crate::Cluster::builder().into_setup()?;
        let agent = Self::of(&setup.request.engine, &setup.environment).await?;
        crate::cluster::disclose(&format!(
            "{} as a development agent",
            agent.engine().label()
        ));
        Ok(agent)
    }

    /// Uses the simulated agent, and loads its image into the Docker engine.
    ///
    /// # Errors
    /// [`DevAgentError`].
    pub async fn simulator() -> Result<Self, DevAgentError> {
        let request = EngineRequest::simulator();
        Self::of(&request, &Environment::of_process()).await
    }

    /// Uses the program of any engine, e.g. real Nomad.
    ///
    /// # Errors
    /// [`DevAgentError`].
    pub async fn of(
        request: &EngineRequest,
        environment: &Environment,
    ) -> Result<Self, DevAgentError> {
        let arch = Arch::host().ok_or(DevAgentError::Arch)?;
        let docker = docker::connect(environment).await?;
        let silent = ProgressReporter::silent();
        let provider = ProgramProvider::new(environment, &docker, &silent);
        let program = provider.provide(request, arch).await?;
        let (name, tag) = program
            .image
            .rsplit_once(':')
            .filter(|(_, tag)| !tag.contains('/'))
            .unwrap_or((&program.image, "latest"));
        let file = format!("{CONFIG_DIR}/nomad.hcl");
        let run = labels::new_run();
        if let Err(warning) = crate::local::reaper::watch_containers(&run, environment) {
            crate::cluster::disclose(&warning);
        }
        Ok(Self {
            run,
            name: name.to_owned(),
            tag: tag.to_owned(),
            files: vec![CopyToContainer::new(
                configuration(&program.version).into_bytes(),
                file,
            )],
            program,
        })
    }

    /// Returns which program runs in the container. Show it beside any results.
    pub fn engine(&self) -> &EngineInfo {
        &self.program.info
    }

    /// Returns the request that starts it as an unprivileged user, with its API on a free port of
    /// 127.0.0.1.
    pub fn request(&self) -> ContainerRequest<DevAgentImage> {
        self.clone().into()
    }

    /// Waits until the agent has elected itself and its node is ready. Returns its API.
    ///
    /// # Errors
    /// [`DevAgentError::NotReady`] after 60 s, with the last state seen.
    pub async fn api(
        &self,
        container: &ContainerAsync<DevAgentImage>,
    ) -> Result<Api, DevAgentError> {
        let port = container.get_host_port_ipv4(HTTP_PORT).await?;
        let api = Api::new(ApiConfig {
            addr: format!("http://127.0.0.1:{port}"),
            ca_pem: String::new(),
            cert_pem: String::new(),
            key_pem: String::new(),
            token: None,
        })?;
        eventually(
            READY_WITHIN,
            INTERVAL,
            "the agent's node is ready",
            || async {
                match api.nodes().await {
                    Ok(nodes) if nodes.iter().any(|node| node.status == NodeStatus::Ready) => {
                        PollOutcome::Done(())
                    }
                    Ok(nodes) => PollOutcome::NotYet(match nodes.first() {
                        Some(node) => format!("its node is {}", node.status),
                        None => "no node has registered".to_owned(),
                    }),
                    // Until the agent listens, the port refuses connections.
                    Err(error) => PollOutcome::NotYet(error.to_string()),
                }
            },
        )
        .await?;
        Ok(api)
    }
}

impl From<DevAgent> for ContainerRequest<DevAgentImage> {
    fn from(agent: DevAgent) -> Self {
        let run_labels = labels::of_tool(&agent.run);
        DevAgentImage(agent)
            .with_user(AGENT_USER.to_string())
            .with_hostname("dev-1")
            .with_labels(run_labels)
            .with_labels([(labels::EPHEMERAL, "true"), (labels::READY, "true")])
            .with_host_config_modifier(publish_on_loopback)
    }
}

/// Publishes the API, and the ports of `with_mapped_port`, on 127.0.0.1 and nowhere else.
pub fn publish_on_loopback(host: &mut HostConfig) {
    host.publish_all_ports = Some(false);
    let ports = host.port_bindings.get_or_insert_default();
    ports
        .entry(format!("{HTTP_PORT}/tcp"))
        .or_insert_with(|| Some(vec![PortBinding::default()]));
    for binding in ports.values_mut().flatten().flatten() {
        binding.host_ip = Some("127.0.0.1".to_owned());
    }
}

impl Image for DevAgentImage {
    fn name(&self) -> &str {
        &self.0.name
    }

    fn image_selection(&self) -> ImageSelection {
        ImageSelection::from_tag(&self.0.tag)
    }

    fn ready_conditions(&self) -> Vec<WaitFor> {
        vec![WaitFor::message_on_either_std("Nomad agent started!")]
    }

    fn env_vars(
        &self,
    ) -> impl IntoIterator<
        Item = (
            impl Into<std::borrow::Cow<'_, str>>,
            impl Into<std::borrow::Cow<'_, str>>,
        ),
    > {
        let pairs = self.0.program.env.iter();
        pairs.filter_map(|pair| pair.split_once('='))
    }

    fn copy_to_sources(&self) -> impl IntoIterator<Item = &CopyToContainer> {
        &self.0.files
    }

    fn entrypoint(&self) -> Option<&str> {
        self.0.program.command.first().map(String::as_str)
    }

    fn cmd(&self) -> impl IntoIterator<Item = impl Into<std::borrow::Cow<'_, str>>> {
        self.0.program.command.iter().skip(1).map(String::as_str)
    }

    fn expose_ports(&self) -> &[ContainerPort] {
        &[ContainerPort::Tcp(HTTP_PORT)]
    }
}

/// The agent's configuration for this version of Nomad.
fn configuration(version: &Version) -> String {
    let alloc_mounts = alloc_mounts_line(version);
    format!(
        r#"data_dir = "{DATA_DIR}"
disable_update_check = true
consul {{
  auto_advertise   = false
  server_auto_join = false
  client_auto_join = false
}}
server {{
  enabled          = true
  bootstrap_expect = 1
}}
client {{
  enabled           = true
  network_interface = "eth0"
  cpu_total_compute = 4000
  {alloc_mounts}
  options = {{
    "fingerprint.denylist" = "{DENIED_FINGERPRINTS}"
  }}
}}
plugin "raw_exec" {{
  config {{
    enabled = true
  }}
}}
"#
    )
}
