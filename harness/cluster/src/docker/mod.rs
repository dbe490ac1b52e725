//! The Docker engine, with the functions that the harness needs. Inputs and outputs are plain data.
//!
//! Everything else uses the trait [`AgentRuntime`]. Tests implement it in memory (`fake.rs`), and
//! `crate::process` implements it for plain processes. Nothing outside this module uses the client
//! library.

pub mod archive;
mod connect;
mod error;
#[cfg(test)]
pub(crate) mod fake;
mod host_socket;
pub mod labels;
mod live;
mod login;
pub mod probe;
pub(crate) mod processes;
mod request;
mod subnets;
mod tcp;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::pin::Pin;

use async_trait::async_trait;
use bytes::Bytes;
use futures::stream::{BoxStream, StreamExt as _};
use rehearse_nomad::spec::Subnet;
use rehearse_nomad::target::ExecOutput;
use tokio::io::{AsyncRead, AsyncWrite, Join};

pub use self::error::{DockerError, DockerErrorKind, EngineSaid};

pub use connect::{ConnectError, Origin, connect, is_absent, is_named};
pub(crate) use connect::{DaemonAddress, daemon_address};
pub use live::Docker;
pub use login::RegistryLogin;
pub(crate) use subnets::{PREFIX as NETWORK_BITS, free_in_range, free_loopback, free_subnets};
pub use subnets::{SubnetTaken, UsedAddresses};

/// Labels of a Docker object.
pub type Labels = BTreeMap<String, String>;

/// Facts about the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EngineFacts {
    /// Its own ID; for Podman, the folder of its containers. Two engines are the same if and only if
    /// their IDs are equal.
    pub id: String,
    /// Its version, e.g. `28.5.2`.
    pub version: String,
    /// The negotiated version of the API, e.g. `1.41`.
    pub api_version: String,
    /// Default architecture of its containers, as Docker names it.
    pub arch: String,
    /// Whether it runs on this machine's kernel, not in a virtual machine or on another machine.
    pub local: bool,
}

/// An image in the engine's store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImageFacts {
    /// `sha256:...`.
    pub id: String,
    /// Its architecture, as Docker names it.
    pub arch: String,
    /// Names that point to it.
    pub tags: Vec<String>,
    /// Environment of its processes, `KEY=VALUE`; empty for images from a list.
    pub env: Vec<String>,
    pub labels: Labels,
}

/// An image that consists of another one and files on top of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LayerPlan {
    /// Its name with its tag.
    pub name: String,
    /// The image below, by name or ID.
    pub base: String,
    /// `linux/amd64`.
    pub platform: String,
    /// Environment of its processes in addition to the base's, `KEY=VALUE`.
    pub env: Vec<String>,
    pub labels: Labels,
    /// Labels of the container that it is made from, which is never started.
    pub tool: Labels,
}

/// A network to create.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkPlan {
    pub name: String,
    /// Its addresses.
    pub subnet: Subnet,
    /// The range for containers that do not ask for a fixed address.
    pub any: Option<Subnet>,
    pub labels: Labels,
}

/// An existing network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkFacts {
    /// Its ID, because names may not be unique.
    pub id: String,
    pub name: String,
    /// Its IPv4 addresses.
    pub subnets: Vec<Subnet>,
    pub labels: Labels,
}

/// An existing volume.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VolumeFacts {
    pub name: String,
    pub labels: Labels,
}

/// The network of a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NetworkAttachment {
    /// No network except its own loopback.
    None,
    /// A network, at a fixed address.
    Network {
        id: String,
        address: Ipv4Addr,
        /// A second address, from 169.254.0.0/16. Containers with such an address can reach each other
        /// by it.
        link_local: Option<Ipv4Addr>,
    },
    /// The network of another container: the same interfaces and routes.
    Shared {
        /// The other container's ID or name.
        container: String,
    },
}

/// A volume that is created with its container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VolumePlan {
    pub name: String,
    /// Its path in the container.
    pub path: String,
    pub labels: Labels,
    /// Its size in bytes, for a volume in memory. It loses its data when no running container uses it.
    /// `None` for a volume on the engine's disk without a limit.
    pub size: Option<u64>,
}

/// A port of a container that is published on 127.0.0.1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PublishedPort {
    /// The port in the container (TCP).
    pub container: u16,
    /// The port on 127.0.0.1.
    pub host: u16,
}

/// A container to create.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ContainerPlan {
    /// Its name, unique on the engine.
    pub name: String,
    pub image: String,
    /// `linux/amd64`. Always set, because some engines print a warning or fail without it.
    pub platform: String,
    /// Program and arguments.
    pub command: Vec<String>,
    /// `KEY=VALUE`.
    pub env: Vec<String>,
    /// `UID` or `UID:GID`.
    pub user: String,
    /// It is created if necessary. Default: that of the image.
    pub working_directory: Option<String>,
    /// Host name; empty if the network is shared.
    pub hostname: String,
    pub labels: Labels,
    pub network: NetworkAttachment,
    /// Names and their addresses for `/etc/hosts`.
    pub hosts: Vec<(String, Ipv4Addr)>,
    pub volumes: Vec<VolumePlan>,
    pub ports: Vec<PublishedPort>,
    /// Whether process 1 is Docker's own init, which reaps orphans.
    pub init: bool,
    /// Additional capabilities, e.g. `NET_ADMIN`.
    pub capabilities: Vec<String>,
    /// Kernel settings of its namespaces.
    pub sysctls: Labels,
    /// Path of the engine's socket on its machine, for a container that talks to the engine. Such a
    /// container gets no capabilities.
    pub engine_socket: Option<String>,
}

impl ContainerPlan {
    /// Returns the plan of a short-lived container without network, volumes and host name. It runs as
    /// root unless `user` is set.
    pub fn alone(name: String, image: String, platform: String, command: Vec<String>) -> Self {
        Self {
            name,
            image,
            platform,
            command,
            env: Vec::new(),
            user: String::new(),
            working_directory: None,
            hostname: String::new(),
            labels: Labels::new(),
            network: NetworkAttachment::None,
            hosts: Vec::new(),
            volumes: Vec::new(),
            ports: Vec::new(),
            init: false,
            capabilities: Vec::new(),
            sysctls: Labels::new(),
            engine_socket: None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ContainerState {
    /// Created, but never started.
    Created,
    /// Its process runs.
    Running,
    /// Its process is frozen.
    Paused,
    /// Its process ended.
    Exited {
        /// Exit code; 128 + signal if it was killed.
        code: i64,
        /// Whether the kernel killed it because there was no memory left.
        oom_killed: bool,
    },
}

/// Facts about a container.
#[derive(Clone, Debug, PartialEq)]
pub struct ContainerFacts {
    pub id: String,
    pub name: String,
    pub labels: Labels,
    /// Its state. In a list, the exit code is unknown (-1).
    pub state: ContainerState,
    /// The image's name as requested, or its ID if the name was removed.
    pub image: String,
    /// Its limits. In a list they are unknown, and all are `None`.
    pub limits: ContainerLimits,
}

/// How much of the machine a container can use; `None` means no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ContainerLimits {
    /// Processors.
    pub cpus: Option<f64>,
    /// Bytes of memory.
    pub memory: Option<u64>,
}

/// The event that a container's process has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ContainerExit {
    /// The container's name.
    pub container: String,
    pub labels: Labels,
    pub code: i64,
}

/// A piece of the output of a command in a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExecChunk {
    /// Standard output.
    Out(Bytes),
    /// Standard error.
    Err(Bytes),
}

impl ExecChunk {
    /// Returns the bytes of either stream.
    pub fn bytes(&self) -> &Bytes {
        match self {
            Self::Out(bytes) | Self::Err(bytes) => bytes,
        }
    }

    /// Joins pieces. A character may begin in one and end in the next.
    pub fn text_of<'p>(pieces: impl IntoIterator<Item = &'p Self>) -> String {
        let bytes: Vec<u8> = pieces.into_iter().flat_map(Self::bytes).copied().collect();
        String::from_utf8_lossy(&bytes).into_owned()
    }
}

/// A command that is running in a container.
pub struct RunningExec {
    /// Its output, until it ends.
    pub output: BoxStream<'static, Result<ExecChunk, DockerError>>,
    /// Its ID, for [`AgentRuntime::exec_code`].
    pub id: String,
}

/// The standard output and input of a command in a container. Whatever it prints on standard error is a read error.
pub type ExecStream = Join<Pin<Box<dyn AsyncRead + Send>>, Pin<Box<dyn AsyncWrite + Send>>>;

/// Selects the objects that have all of these labels. `None` accepts any value.
pub type LabelFilter<'a> = &'a [(&'a str, Option<&'a str>)];

/// The operations that the harness needs from whatever runs its agents: a Docker engine, or plain processes. Objects
/// are identified by ID or name.
#[async_trait]
pub trait AgentRuntime: Send + Sync {
    /// Returns the engine that runs agents as plain processes, if it is that one.
    fn processes(&self) -> Option<&processes::ProcessRuntime> {
        None
    }

    /// Returns whether a container can get a link-local address, such as that of AWS's metadata service.
    fn has_link_local_addresses(&self) -> bool {
        true
    }

    /// Returns the path of the engine's socket on its machine, for containers that talk to the engine;
    /// `None` if this was never tested with the engine.
    fn socket(&self) -> Option<String> {
        None
    }

    /// Returns whether this process reaches the addresses of a network. It does only if it is the network's gateway. No
    /// connection is tried, because an address may be that of another machine, e.g. in a VPN.
    fn has_route_to(&self, subnet: Subnet) -> bool {
        let interfaces = nix::ifaddrs::getifaddrs().into_iter().flatten();
        let mut own =
            interfaces.filter_map(|interface| Some(interface.address?.as_sockaddr_in()?.ip()));
        self.processes().is_some() || own.any(|address| address == subnet.gateway())
    }

    /// Returns facts about the engine's machine; zeros if they are unknown.
    async fn report(&self) -> Result<probe::EngineReport, DockerError> {
        Ok(probe::EngineReport::default())
    }

    /// Returns the files that a container has written outside of its mounts, and the folders of its unnamed volumes.
    async fn unsaved_paths(&self, _container: &str) -> Option<Vec<String>> {
        None
    }

    /// Returns whether a file or a folder of a container is empty.
    async fn is_empty_path(&self, _container: &str, _path: &str) -> Option<bool> {
        None
    }

    /// Returns the address of a container in a network; `None` if it has none there.
    async fn address_in(
        &self,
        _container: &str,
        _network: &str,
    ) -> Result<Option<std::net::Ipv4Addr>, DockerError> {
        Ok(None)
    }

    /// Returns facts about the engine.
    async fn facts(&self) -> Result<EngineFacts, DockerError>;

    /// Returns the image; `None` if the engine does not have it.
    async fn image(&self, reference: &str) -> Result<Option<ImageFacts>, DockerError>;
    /// Returns the images with these labels.
    async fn images(&self, filter: LabelFilter<'_>) -> Result<Vec<ImageFacts>, DockerError>;
    /// Loads an image in the format of `docker save`.
    async fn load_image(
        &self,
        name: &str,
        archive: BoxStream<'static, std::io::Result<Bytes>>,
    ) -> Result<(), DockerError>;
    /// Creates an image from another one and a tar archive of files on top of it.
    async fn layer_image(
        &self,
        plan: &LayerPlan,
        layer: BoxStream<'static, std::io::Result<Bytes>>,
    ) -> Result<(), DockerError>;
    /// Makes an image of a container that has ended.
    async fn commit(&self, _id: &str, plan: &LayerPlan) -> Result<(), DockerError> {
        Err(DockerErrorKind::Other.error("make image", &plan.name, "this engine has no images"))
    }
    /// Pulls an image from its registry, with the user's login.
    async fn pull_image(&self, reference: &str, platform: &str) -> Result<(), DockerError>;
    /// Pulls an image for a job, with `login` or with the user's own login. Reports the bytes that were
    /// received and the total.
    async fn pull_for_job(
        &self,
        reference: &str,
        _login: Option<RegistryLogin>,
        _progress: &(dyn Fn(u64, u64) + Send + Sync),
    ) -> Result<(), DockerError> {
        self.pull_image(reference, "").await
    }
    /// Asks the registry of an image for which architectures it has one. Returns `None` if it does not say.
    async fn registry_archs(
        &self,
        _reference: &str,
        _login: Option<RegistryLogin>,
    ) -> Option<Vec<String>> {
        None
    }
    /// Removes a tag, and the image with its last tag. This fails while a container uses it.
    async fn remove_image(&self, reference: &str) -> Result<(), DockerError>;

    async fn networks(&self) -> Result<Vec<NetworkFacts>, DockerError>;
    /// Creates a bridge network and returns its ID.
    async fn create_network(&self, plan: &NetworkPlan) -> Result<String, DockerError>;
    /// Removes a network. It is not an error if it does not exist.
    async fn remove_network(&self, id: &str) -> Result<(), DockerError>;

    /// Returns the volumes with these labels.
    async fn volumes(&self, filter: LabelFilter<'_>) -> Result<Vec<VolumeFacts>, DockerError>;
    /// Creates an empty volume.
    async fn create_volume(&self, name: &str, labels: &Labels) -> Result<(), DockerError>;
    /// Removes a volume. It is not an error if it does not exist.
    async fn remove_volume(&self, name: &str) -> Result<(), DockerError>;

    /// Returns the containers with these labels, including those that have ended.
    async fn containers(&self, filter: LabelFilter<'_>)
    -> Result<Vec<ContainerFacts>, DockerError>;
    async fn container(&self, id: &str) -> Result<ContainerFacts, DockerError>;
    /// Creates a container and its volumes, and returns its ID.
    async fn create_container(&self, plan: &ContainerPlan) -> Result<String, DockerError>;
    /// Unpacks a tar archive at the container's root.
    async fn upload(&self, id: &str, tar: Bytes) -> Result<(), DockerError>;
    /// Returns the paths that were added or changed in comparison with the image.
    async fn changes(&self, id: &str) -> Result<Vec<String>, DockerError>;
    /// Returns a tar archive of a file or folder. Its names begin with the last part of the path.
    async fn download(&self, id: &str, path: &str) -> Result<Bytes, DockerError>;
    async fn start_container(&self, id: &str) -> Result<(), DockerError>;
    /// Ends a container's process with SIGTERM, and with SIGKILL after `grace_secs`.
    async fn stop_container(&self, id: &str, grace_secs: u32) -> Result<(), DockerError>;
    /// Ends a container's process with SIGKILL.
    async fn kill_container(&self, id: &str) -> Result<(), DockerError> {
        self.signal_container(id, "KILL").await
    }
    /// Sends a signal to a container's process, e.g. `HUP`.
    async fn signal_container(&self, id: &str, signal: &str) -> Result<(), DockerError>;
    /// Limits a container to this many processors; `None` removes the limit.
    async fn limit_cpus(&self, id: &str, cpus: Option<f64>) -> Result<(), DockerError>;
    /// Returns how much memory a running container uses in bytes, without cached files.
    async fn memory_held(&self, id: &str) -> Result<u64, DockerError>;
    /// Limits a container to this many bytes of memory, without swap; `None` removes the limit.
    async fn limit_memory(&self, id: &str, bytes: Option<u64>) -> Result<(), DockerError>;
    /// Freezes a container's processes.
    async fn pause_container(&self, id: &str) -> Result<(), DockerError>;
    /// Lets a container's frozen processes continue.
    async fn unpause_container(&self, id: &str) -> Result<(), DockerError>;
    /// Removes a container in any state. It is not an error if it does not exist.
    async fn remove_container(&self, id: &str) -> Result<(), DockerError>;
    /// Waits until the container's process has ended, and returns its exit code.
    async fn wait_container(&self, id: &str) -> Result<i64, DockerError>;
    /// Returns a container's log: the last `tail` lines, and with `follow` also new ones.
    fn logs(
        &self,
        id: &str,
        tail: Option<usize>,
        follow: bool,
    ) -> BoxStream<'static, Result<ExecChunk, DockerError>>;
    /// Starts a command in a container.
    async fn exec(&self, id: &str, command: &[String]) -> Result<RunningExec, DockerError>;
    /// Starts a command whose input ends when the stream is dropped. The stream belongs to the caller's runtime.
    async fn exec_stream(&self, id: &str, _command: &[String]) -> Result<ExecStream, DockerError> {
        let why = "this engine cannot give it input";
        Err(DockerErrorKind::Other.error("run a command in container", id, why))
    }
    /// Returns the exit code of a command that has ended.
    async fn exec_code(&self, exec: &str) -> Result<i64, DockerError>;
    /// Reports each container with these labels whose process ends from now on.
    fn deaths(&self, filter: LabelFilter<'_>) -> BoxStream<'static, ContainerExit>;
}

/// Removes the containers on which a label has this value.
///
/// Fails if the engine does not remove them.
pub async fn remove_labelled(
    docker: &dyn AgentRuntime,
    label: &str,
    value: &str,
) -> Result<(), DockerError> {
    for container in docker.containers(&[(label, Some(value))]).await? {
        docker.remove_container(&container.id).await?;
    }
    Ok(())
}

/// Runs a container with these files until it ends, and removes it.
pub(crate) async fn run_and_remove(
    docker: &dyn AgentRuntime,
    plan: &ContainerPlan,
    files: Option<Bytes>,
) -> Result<ExecOutput, DockerError> {
    let id = docker.create_container(plan).await?;
    let ran = async {
        if let Some(files) = files {
            docker.upload(&id, files).await?;
        }
        docker.start_container(&id).await?;
        let code = docker.wait_container(&id).await?;
        let text = read_log(docker.logs(&id, None, false)).await?;
        Ok(ExecOutput { code, text })
    };
    let outcome = ran.await;
    docker.remove_container(&id).await?;
    outcome
}

/// Reads a log until it ends.
pub(crate) async fn read_log(
    mut log: BoxStream<'static, Result<ExecChunk, DockerError>>,
) -> Result<String, DockerError> {
    let mut output = Vec::new();
    while let Some(piece) = log.next().await {
        output.extend_from_slice(piece?.bytes());
    }
    Ok(String::from_utf8_lossy(&output).into_owned())
}
