//! Describes a cluster in code.

use std::path::PathBuf;
use std::time::Duration;

use rehearse_nomad::companion::Product;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::remedy::{as_methods, as_methods_sync};
use rehearse_nomad::spec::{AgentName, Arch, ClusterSpec, DataSize, Role, Subnet};
use rehearse_nomad::time_scale::TimeScale;

use super::setup::{Choices, TestClusterSetup};
use super::{BuilderInternals as _, Cluster};
use crate::docker::ConnectError;
use crate::engine::companion::Source;
use crate::engine::{EngineKind, EngineRequest};
use crate::local::{ClusterRequest, JobNetwork, UpError};
use crate::process::RuntimeChoice;

/// Why a cluster did not start.
#[derive(thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// This machine's architecture is not supported, and no other was chosen.
    #[error("this machine's architecture is not supported (expected amd64, arm64 or s390x)")]
    Arch,
    /// The test has called [`ClusterBuilder::shared`] again.
    #[error(
        "this test already has a shared cluster: drop that one first, or use `start` for the second"
    )]
    SharedTwice,
    /// There is no Docker engine.
    #[error(transparent)]
    Connect(#[from] ConnectError),
    /// The cluster did not become ready.
    #[error(transparent)]
    Up(#[from] UpError),
}

impl std::fmt::Debug for StartError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&as_methods_sync(|| {
            rehearse_nomad::causes::in_lines(self, self.hint().as_deref())
        }))
    }
}

impl StartError {
    fn hint(&self) -> Option<String> {
        match self {
            Self::Arch | Self::SharedTwice => None,
            Self::Connect(error) => error.hint(),
            Self::Up(error) => error.hint(),
        }
    }
}

/// The cluster to start. By default: three servers, three clients, the engine `auto`, a unique name.
///
/// ```no_run
/// # use rehearse_cluster::{Cluster, ClusterBuilder};
/// fn with_one_gpu() -> ClusterBuilder {
///     let builder = Cluster::builder().nomad_version("1.11.3").servers(1).clients(2);
///     builder.set_for("client-2", "client.node_class", "gpu")
/// }
///
/// # async fn example() -> Result<(), rehearse_cluster::StartError> {
/// let cluster = with_one_gpu().start().await?;
/// # Ok(())
/// # }
/// ```
///
/// What the code leaves open comes from the variables that the command reads, too: `REHEARSE_ENGINE`,
/// `REHEARSE_NOMAD_VERSION`, `REHEARSE_NOMAD_BINARY`, `REHEARSE_IMAGE`, `REHEARSE_ARCH`, `REHEARSE_TARGET`,
/// `REHEARSE_JOB_NETWORK`, `REHEARSE_PULL` and `REHEARSE_SUBNET`. A missing Nomad or Docker is an error.
#[derive(Clone, Debug)]
#[must_use = "a builder does nothing until it is started"]
pub struct ClusterBuilder {
    pub(super) setup: TestClusterSetup,
    pub(super) choices: Choices,
}

impl Default for ClusterBuilder {
    fn default() -> Self {
        // The name and the architecture are among the choices.
        let request =
            ClusterRequest::new(ClusterSpec::new("", Arch::Amd64), EngineRequest::default());
        Self {
            setup: TestClusterSetup {
                request,
                environment: Environment::of_process(),
            },
            choices: Choices::default(),
        }
    }
}

impl ClusterBuilder {
    /// Sets the name of the cluster. Default: a unique name.
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.choices.name = Some(name.into());
        self
    }

    /// Makes the cluster a twin of the one that `rehearse inventory` has written to this directory: it gets its version,
    /// servers, kinds of clients, settings, namespaces and node pools. All other methods win, in any order.
    pub fn like(mut self, inventory: impl Into<PathBuf>) -> Self {
        self.choices.like = Some(inventory.into());
        self
    }

    /// Sets the number of servers in each region: 1, 3 or 5.
    pub fn servers(mut self, servers: u16) -> Self {
        self.setup.request.fix_count(Role::Server, servers);
        self
    }

    /// Sets the number of clients in each region.
    pub fn clients(mut self, clients: u16) -> Self {
        self.setup.request.fix_count(Role::Client, clients);
        self
    }

    /// Sets Nomad's region.
    pub fn region(mut self, region: impl Into<String>) -> Self {
        self.setup.request.spec.region = region.into();
        self
    }

    /// Federates the region with others and makes it the authoritative one. Each region has as many
    /// servers and clients. Only real Nomad supports it, the simulator does not.
    pub fn federated_with<R: Into<String>>(mut self, others: impl IntoIterator<Item = R>) -> Self {
        self.setup.request.spec.further_regions = others.into_iter().map(Into::into).collect();
        self
    }

    /// Sets Nomad's datacenter.
    pub fn datacenter(mut self, datacenter: impl Into<String>) -> Self {
        self.setup.request.spec.datacenter = datacenter.into();
        self
    }

    /// Sets the agents' architecture. Default: this machine's.
    pub fn arch(mut self, arch: Arch) -> Self {
        self.choices.arch = Some(arch);
        self
    }

    /// Sets another architecture for all servers or for all clients.
    pub fn role_arch(mut self, role: Role, arch: Arch) -> Self {
        self.setup.request.role_archs.push((role, arch));
        self
    }

    /// Sets where the agents' program comes from.
    pub fn engine(mut self, kind: EngineKind) -> Self {
        self.choices.kind = Some(kind);
        self
    }

    /// Sets the version of Nomad, e.g. `1.11.3`: the release to download, the version that the binary must have, or the
    /// one that simulated agents follow.
    pub fn nomad_version(mut self, version: impl Into<String>) -> Self {
        self.choices.version = Some(version.into());
        self
    }

    /// Runs this Nomad program.
    pub fn nomad_binary(mut self, path: impl Into<PathBuf>) -> Self {
        self.choices.binary = Some(path.into());
        self
    }

    /// Sets the image to which Nomad's program is added, as `--base-image` does.
    pub fn base_image(mut self, image: impl Into<String>) -> Self {
        self.setup.request.engine.base_image = Some(image.into());
        self
    }

    /// Sets the file with a licence for Nomad Enterprise.
    pub fn license(mut self, path: impl Into<PathBuf>) -> Self {
        self.setup.request.engine.license = Some(path.into());
        self
    }

    /// Sets what scenarios upgrade the agents to, as `--upgrade-to` does: a version, a program or an image.
    pub fn upgrade_to(mut self, target: impl Into<String>) -> Self {
        self.setup.request.engine.upgrade_to = Some(target.into());
        self
    }

    /// Runs real Consul on every machine. It needs real Nomad, and Docker.
    pub fn consul(mut self, source: Source) -> Self {
        self.setup.request.companions.consul = Some(source);
        self
    }

    /// Runs a real Vault server. It needs real Nomad, and Docker.
    pub fn vault(mut self, source: Source) -> Self {
        self.setup.request.companions.vault = Some(source);
        self
    }

    /// Mocks Consul, although the jobs of a rehearsal use it.
    pub fn no_consul(mut self) -> Self {
        self.setup.request.companions.turn_off(Product::Consul);
        self
    }

    /// Mocks Vault, although the jobs of a rehearsal use it.
    pub fn no_vault(mut self) -> Self {
        self.setup.request.companions.turn_off(Product::Vault);
        self
    }

    /// Writes a key into [Consul](ClusterBuilder::consul).
    pub fn consul_key(mut self, key: impl Into<String>, value: impl ToString) -> Self {
        let keys = &mut self.setup.request.companions.keys;
        keys.insert(key.into(), value.to_string());
        self
    }

    /// Writes a key of the secret at `path` into [Vault](ClusterBuilder::vault).
    pub fn vault_secret(mut self, path: &str, key: &str, value: impl ToString) -> Self {
        let secrets = &mut self.setup.request.companions.secrets;
        let secret = secrets.entry(path.to_owned()).or_default();
        secret.insert(key.to_owned(), value.to_string());
        self
    }

    /// Makes Nomad's timers run this many times faster. Only the simulator supports it.
    pub fn time_scale(mut self, scale: TimeScale) -> Self {
        self.setup.request.engine.time_scale = scale;
        self
    }

    /// Plants a defect in the agents, to check that a test finds it. Only the simulator supports it.
    /// Every output then names the defect.
    pub fn plant(mut self, defect: impl Into<String>) -> Self {
        self.setup.request.engine.plant = Some(defect.into());
        self
    }

    /// Adds agent configuration, e.g. `("server.raft_multiplier", "2")`.
    pub fn set(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.setup.request.spec.set.insert(key.into(), value.into());
        self
    }

    /// Like [`ClusterBuilder::set`], for one agent, e.g. `("client-2", "client.node_class", "gpu")`. It overrides `set`,
    /// and also takes the key `datacenter`. An unknown agent or key is an error at the start. So is a key that the
    /// [version](ClusterBuilder::nomad_version) lacks; if no version is named, such a key is left out.
    pub fn set_for(
        mut self,
        agent: impl Into<String>,
        key: impl Into<String>,
        value: impl Into<String>,
    ) -> Self {
        let agent = AgentName(agent.into());
        let settings = self.setup.request.agent_settings.entry(agent).or_default();
        settings.insert(key.into(), value.into());
        self
    }

    /// Gives clients an empty host volume, e.g. `&["client-1"]` or `&["all"]`.
    pub fn host_volume(mut self, name: impl Into<String>, clients: &[&str]) -> Self {
        self.setup
            .request
            .client_data
            .add_volume(name.into(), clients);
        self
    }

    /// Gives the clients a copy of a file or folder. `target` is its path there, or the name of a host volume, which all
    /// clients get unless [`ClusterBuilder::host_volume`] names some. It needs Docker.
    pub fn client_files(mut self, target: impl Into<String>, path: impl Into<PathBuf>) -> Self {
        // The tests of other packages share clusters, too, and have other working directories.
        let path = path.into();
        let path = std::path::absolute(&path).unwrap_or(path);
        let data = &mut self.setup.request.client_data;
        data.add_files(&target.into(), path);
        self
    }

    /// Puts each agent's data on a file system in memory of this size, so that it can be filled. `None`
    /// leaves the data on the engine's disk.
    pub fn data_size(mut self, size: Option<DataSize>) -> Self {
        self.setup.request.spec.data_size = size;
        self
    }

    /// Takes the cluster's network, a /24, from this range, even if this machine has a route to it. Plain processes
    /// without their own networks always get loopback addresses.
    pub fn subnet(mut self, range: Subnet) -> Self {
        self.setup.request.subnet = Some(range);
        self
    }

    /// Lets tasks reach the hosts with these names or IPv4 addresses. By default, they reach only their cluster, and
    /// nothing on the internet, on your network or on this computer. A cluster of plain processes cannot keep them
    /// inside, so it refuses to start after this call.
    pub fn closed_network(mut self, allowed_hosts: &[&str]) -> Self {
        let hosts = allowed_hosts.iter().map(ToString::to_string).collect();
        self.choices.job_network = Some(JobNetwork::Closed(hosts));
        self
    }

    /// Lets tasks reach everything that a container can.
    pub fn open_network(mut self) -> Self {
        self.choices.job_network = Some(JobNetwork::Open);
        self
    }

    /// Sets how long the cluster may take until it is ready.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.setup.request.timeout = Some(timeout);
        self
    }

    /// Runs the agents as processes on this machine, without Docker. Their tasks can change your files, and reach your
    /// network. Such a cluster starts faster; for some faults it needs [`ClusterBuilder::all_faults`].
    pub fn as_processes(mut self) -> Self {
        self.choices.runtime = Some(RuntimeChoice::Processes);
        self
    }

    /// Gives agents that run as processes their own networks, disks and limits, which some faults need.
    /// This requires root; without it, such faults are refused. Containers always have them.
    pub fn all_faults(mut self) -> Self {
        self.setup.request.spec.all_faults = true;
        self
    }

    /// Starts the cluster and returns it when it is ready.
    ///
    /// # Errors
    /// [`StartError`]. Everything that was made is removed then.
    pub async fn start(self) -> Result<Cluster, StartError> {
        as_methods(self.into_setup()?.start()).await
    }

    /// Returns a cluster that all tests of this run share, if their builders are the same, including the
    /// [name](ClusterBuilder::name). This also works across runtimes, and across the processes of nextest.
    ///
    /// The tests take turns: a test has the cluster until it drops it. Each finds it healthy, without jobs and without
    /// Nomad variables. Everything else that a test has written stays, e.g. policies. After a test that has injected a
    /// fault, the next one gets a new cluster. The cluster is removed a few seconds after the last test.
    ///
    /// # Errors
    /// [`StartError`], also if the test still has a shared cluster.
    pub async fn shared(mut self) -> Result<Cluster, StartError> {
        // A name only tells shared clusters apart.
        let group = self.choices.name.take();
        as_methods(Box::pin(super::shared::take_turn(
            self.into_setup()?,
            group,
        )))
        .await
    }
}
