//! The options that describe a new cluster. `up` and `run` use the same ones.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use nomad_harness::failure::Failure;
use rehearse_cluster::engine::{EngineKind, EngineRequest, parse_binary};
use rehearse_cluster::local::{ClusterRequest, LocalCluster};
use rehearse_cluster::process::RuntimeChoice;
use rehearse_hcl::duration;
use rehearse_nomad::spec::{AgentName, Arch, ClusterSpec, DataSize, Pull, Role, Subnet};
use rehearse_nomad::target::Target as _;
use rehearse_nomad::time_scale::TimeScale;
use rehearse_nomad::twin::OriginalCluster;

use crate::command_line::effect::CommandInvocation;
use crate::options::network::{JobNetworkChoice, NetworkArgs};

/// Options that describe a new cluster.
#[derive(clap::Args)]
pub struct ClusterArgs {
    /// Start a twin of the cluster in this directory of `inventory`. Other options win.
    #[arg(long, value_name = "DIR")]
    pub like: Option<PathBuf>,
    /// Number of servers, in each region: 1, 3 or 5 [default: 3, or what your files need].
    #[arg(long)]
    servers: Option<u16>,
    /// Number of clients, in each region [default: 3, or what your files need].
    #[arg(long)]
    clients: Option<u16>,
    /// Where the Nomad binary comes from: auto, simulator, binary, release, image.
    #[arg(long, default_value_t = EngineKind::Auto)]
    engine: EngineKind,
    /// Nomad version. It is the release to download, the version that the binary must have, or the one that
    /// simulated agents follow (1.8.0 to 2.0.5). docs/nomad-versions.md names the default
    #[arg(long, value_name = "VERSION", value_parser = rehearse_cluster::engine::parse_version)]
    nomad_version: Option<semver::Version>,
    /// A Nomad binary. If it is for another architecture than this machine's, add the architecture:
    /// `s390x=PATH`.
    #[arg(long, value_name = "[ARCH=]PATH")]
    nomad_binary: Vec<String>,
    /// Address of a mirror of HashiCorp's releases [env: REHEARSE_RELEASES]
    #[arg(long, value_name = "URL")]
    releases: Option<String>,
    /// File with HashiCorp's release key, to verify downloads [env: REHEARSE_RELEASE_KEY]
    #[arg(long, value_name = "FILE")]
    release_key: Option<PathBuf>,
    /// Licence file for Nomad Enterprise (versions with `+ent`). Only the servers get it [env:
    /// NOMAD_LICENSE_PATH]
    #[arg(long, value_name = "FILE")]
    license: Option<PathBuf>,
    /// Make all timers run N times faster. Only for simulated agents. The times in scenarios are
    /// shortened to match.
    #[arg(long, value_name = "N", default_value_t = TimeScale::default())]
    time_scale: TimeScale,
    /// Switch on a planted bug, for tests of rehearse itself. Only for simulated agents.
    #[arg(long, value_name = "NAME", hide = true)]
    plant: Option<String>,
    /// The Nomad that scenarios upgrade agents to. It is a version, the path of a binary, or an image
    /// (with `--engine image`). Simulated agents only change the version number that they report.
    #[arg(long, value_name = "VERSION|PATH|IMAGE")]
    upgrade_to: Option<String>,
    /// A container image that contains Nomad.
    #[arg(long, value_name = "REFERENCE")]
    image: Option<String>,
    /// An image for the agents, with the programs that tasks need [default: a minimal image].
    #[arg(long, value_name = "REFERENCE")]
    base_image: Option<String>,
    /// Architecture of the agents: amd64, arm64, s390x.
    #[arg(long)]
    arch: Option<Arch>,
    /// Architecture of the servers, if it differs.
    #[arg(long, value_name = "ARCH")]
    server_arch: Option<Arch>,
    /// Architecture of the clients, if it differs.
    #[arg(long, value_name = "ARCH")]
    client_arch: Option<Arch>,
    /// Architecture of one agent, e.g. `client-2=arm64`.
    #[arg(long, value_name = "AGENT=ARCH")]
    agent_arch: Vec<String>,
    /// Nomad region. Several regions, e.g. `east,west`, are federated: each gets its own servers
    /// and clients, and the first one is authoritative [default: global, or what your files need].
    #[arg(
        long,
        default_value = "global",
        hide_default_value = true,
        value_delimiter = ','
    )]
    region: Vec<String>,
    /// Nomad datacenter.
    #[arg(long, default_value = "dc1")]
    datacenter: String,
    /// Keep each agent's data in memory, with this size limit, so that scenarios can fill it: 64MiB
    /// to 64GiB [default: on disk, or 1GiB if a scenario needs it].
    #[arg(long, value_name = "SIZE")]
    data_size: Option<DataSize>,
    /// Take each cluster's network, a /24, from this range, even if a route leads there [default: a private
    /// range without a route].
    #[arg(long, value_name = "CIDR")]
    subnet: Option<Subnet>,
    /// When to download the images of `docker` jobs, Consul and Vault: missing, never.
    #[arg(long, value_name = "WHEN", default_value_t = Pull::default())]
    pull: Pull,
    /// How long to wait for the cluster to be ready, e.g. `90s` or `5m` [default: 60s, longer for
    /// emulated agents and on a busy machine].
    #[arg(long, value_name = "TIME", value_parser = duration::parse_or_seconds)]
    pub timeout: Option<Duration>,
    /// Extra agent configuration, e.g. `server.raft_multiplier=2`. May be repeated.
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
    #[command(flatten)]
    pub network: NetworkArgs,
    #[command(flatten)]
    pub companions: crate::options::companions::CompanionArgs,
}

impl ClusterArgs {
    /// Like [`Self::request`], but fails if no cluster can be created with these options.
    pub fn checked_request(&self, runtime: RuntimeChoice) -> Result<ClusterRequest, Failure> {
        let request = self.request(runtime)?;
        request.validate()?;
        Ok(request)
    }

    /// Converts the options to the description of a cluster. The caller gives it its name.
    pub fn request(&self, runtime: RuntimeChoice) -> Result<ClusterRequest, Failure> {
        let mut request = self.explicit_request()?;
        request.runtime = runtime;
        request.job_network = self.network.job_network(runtime);
        if let Some(inventory) = &self.like {
            let original = OriginalCluster::read(inventory).map_err(|error| {
                Failure::input(error).hint("rehearse inventory --target nomad --report DIR")
            })?;
            request.make_like(original);
        }
        Ok(request)
    }

    fn explicit_request(&self) -> Result<ClusterRequest, Failure> {
        let mut binaries = BTreeMap::new();
        for text in &self.nomad_binary {
            let (arch, path) = parse_binary(text).map_err(Failure::input)?;
            binaries.insert(arch.or(self.arch).map_or_else(host, Ok)?, path);
        }
        // If there is only one binary, it decides the architecture.
        let arch = match (self.arch, binaries.len()) {
            (Some(arch), _) => arch,
            (None, 1) if self.server_arch.is_none() && self.client_arch.is_none() => {
                *binaries.keys().next().expect("there is one")
            }
            (None, _) => host()?,
        };
        let mut spec = ClusterSpec::new("unnamed", arch);
        let mut regions = self.region.iter().cloned();
        spec.region = regions.next().unwrap_or_default();
        spec.further_regions = regions.collect();
        spec.data_size = self.data_size;
        spec.pull = self.pull;
        self.read_agent_archs(&mut spec)?;
        spec.datacenter.clone_from(&self.datacenter);
        for text in &self.set {
            let (key, value) = text
                .split_once('=')
                .filter(|(key, _)| !key.is_empty())
                .ok_or_else(|| Failure::input("invalid `--set`: expected `KEY=VALUE`"))?;
            spec.set.insert(key.to_owned(), value.to_owned());
        }
        let engine = EngineRequest {
            kind: self.engine,
            version: self.nomad_version.clone(),
            binaries,
            image: self.image.clone(),
            base_image: self.base_image.clone(),
            releases: self.releases.clone(),
            release_key: self.release_key.clone(),
            license: self.license.clone(),
            time_scale: self.time_scale,
            plant: self.plant.clone(),
            upgrade_to: self.upgrade_to.clone(),
        };
        let mut request = ClusterRequest::new(spec, engine);
        for (role, count, arch) in [
            (Role::Server, self.servers, self.server_arch),
            (Role::Client, self.clients, self.client_arch),
        ] {
            if let Some(count) = count {
                request.fix_count(role, count);
            }
            if let Some(arch) = arch {
                request.role_archs.push((role, arch));
            }
        }
        request.companions = self.companions.request()?;
        request.timeout = self.timeout;
        request.has_arch = self.arch.is_some();
        request.subnet = self.subnet;
        Ok(request)
    }

    /// A closed network is a protection, so it must be true wherever the user has asked for it.
    pub async fn check_network_of(
        &self,
        cluster: &LocalCluster,
        given: &CommandInvocation,
    ) -> Result<(), Failure> {
        let (choice, wants_closed) = match self.network.job_network {
            Some(JobNetworkChoice::Closed) => ("closed", true),
            Some(JobNetworkChoice::Open) if given.is_typed("job-network") => ("open", false),
            Some(JobNetworkChoice::Open) | None => return Ok(()),
        };
        if cluster.job_network().await?.is_closed() == wants_closed {
            return Ok(());
        }

        let name = cluster.name();
        let problem =
            format!("`--job-network {choice}` is not true of the existing cluster `{name}`");
        Err(Failure::input(problem).hint(format!("rehearse up NAME --job-network {choice}")))
    }

    fn read_agent_archs(&self, spec: &mut ClusterSpec) -> Result<(), Failure> {
        for text in &self.agent_arch {
            let (agent, arch) = text.split_once('=').ok_or_else(|| {
                Failure::input(format!(
                    "invalid `--agent-arch {text}`: expected AGENT=ARCH, e.g. `client-2=arm64`"
                ))
            })?;
            let arch = arch.parse().map_err(Failure::input)?;
            spec.agent_archs.insert(AgentName(agent.to_owned()), arch);
        }
        Ok(())
    }
}

fn host() -> Result<Arch, Failure> {
    let known = "expected one of amd64, arm64, s390x: rehearse up --arch ARCH";
    Arch::host().ok_or_else(|| {
        Failure::input(format!(
            "this machine's architecture `{}` is not supported ({known})",
            std::env::consts::ARCH
        ))
    })
}
