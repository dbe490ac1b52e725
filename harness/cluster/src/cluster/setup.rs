//! Combines what a test has chosen with the environment variables, and says what runs.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::PathBuf;
use std::sync::Arc;

use futures::future::BoxFuture;
use rehearse_nomad::agent_config::{ConfigError, check_settings};
use rehearse_nomad::environment::Environment;
use rehearse_nomad::escape;
use rehearse_nomad::spec::{Arch, Role};
use rehearse_nomad::target::{AgentInfo, Target};
use rehearse_nomad::twin::OriginalCluster;

use super::{Cluster, StartError};
use crate::docker::{AgentRuntime, ConnectError};
use crate::engine::{DEFAULT_VERSION, EngineKind, parse_binary, parse_version};
use crate::local::{ClusterRequest, JobNetwork, LocalCluster, UpError};
use crate::process::{self, RuntimeChoice};
use crate::progress::{ProgressEvent, ProgressReporter};

/// The variable with which a cluster stays after its test.
pub const KEEP_CLUSTER: &str = "REHEARSE_KEEP_CLUSTER";

/// Returns the value of an environment variable.
type Variables<'v> = &'v dyn Fn(&str) -> Option<String>;

/// What the code has chosen, of the things that have another source otherwise.
#[derive(Clone, Debug, Default)]
pub(super) struct Choices {
    pub(super) name: Option<String>,
    pub(super) arch: Option<Arch>,
    pub(super) kind: Option<EngineKind>,
    pub(super) version: Option<String>,
    pub(super) binary: Option<PathBuf>,
    pub(super) like: Option<PathBuf>,
    pub(super) runtime: Option<RuntimeChoice>,
    pub(super) job_network: Option<JobNetwork>,
    /// Whether the code has given an `EngineRequest`.
    pub(super) is_whole_engine: bool,
}

impl Choices {
    pub(super) fn complete(
        mut self,
        request: &mut ClusterRequest,
        variables: Variables<'_>,
    ) -> Result<(), StartError> {
        if self.arch.is_none() {
            self.arch = read(variables, "REHEARSE_ARCH", str::parse)?;
        }
        if let Some(version) = &self.version {
            request.engine.version =
                Some(parse_version(version).map_err(|why| invalid("nomad_version", why))?);
        }
        // Otherwise, the code has named the program.
        if !self.is_whole_engine
            && self.binary.is_none()
            && request.engine.simulator_only().is_none()
        {
            self.read_engine(request, variables)?;
        }
        request.engine.kind = self.kind.unwrap_or_default();
        request.has_arch = self.arch.is_some();
        request.spec.arch = self.arch.or_else(Arch::host).ok_or(StartError::Arch)?;
        if let Some(binary) = self.binary {
            request.engine.binaries.insert(request.spec.arch, binary);
        }
        if let Some(inventory) = &self.like {
            let original = OriginalCluster::read(inventory).map_err(|why| invalid("like", why))?;
            request.make_like(original);
        }
        request.spec.name = self
            .name
            .unwrap_or_else(|| format!("test-{:08x}", rand::random::<u32>()));
        request.spec.pull = read(variables, "REHEARSE_PULL", str::parse)?.unwrap_or_default();
        if request.subnet.is_none() {
            request.subnet = read(variables, "REHEARSE_SUBNET", str::parse)?;
        }
        if self.runtime.is_none() {
            self.runtime = read(variables, "REHEARSE_TARGET", parse_runtime)?.flatten();
        }
        if self.job_network.is_none() {
            self.job_network = read(variables, "REHEARSE_JOB_NETWORK", parse_job_network)?;
        }
        request.runtime = self.runtime.unwrap_or(RuntimeChoice::Docker);
        request.job_network = self
            .job_network
            .unwrap_or_else(|| JobNetwork::default_for(request.runtime, Vec::new()));
        request.keep = read(variables, KEEP_CLUSTER, parse_switch)?.unwrap_or(false);
        request.ephemeral = !request.keep;
        let checked = request.client_data.check_for(&request.spec);
        checked.map_err(UpError::ClientData)?;
        check_agent_settings(request).map_err(|why| invalid("set_for", why))
    }

    fn read_engine(
        &mut self,
        request: &mut ClusterRequest,
        variables: Variables<'_>,
    ) -> Result<(), StartError> {
        let (engine, in_code) = (&mut request.engine, self.kind.unwrap_or_default());
        if self.kind.is_none() {
            self.kind = read(variables, "REHEARSE_ENGINE", str::parse)?;
        }
        if engine.version.is_none() {
            engine.version = read(variables, "REHEARSE_NOMAD_VERSION", parse_version)?;
        }
        if matches!(in_code, EngineKind::Auto | EngineKind::Image) {
            engine.image = read(variables, "REHEARSE_IMAGE", str::parse)?;
        }
        if matches!(in_code, EngineKind::Auto | EngineKind::Binary) {
            match read(variables, "REHEARSE_NOMAD_BINARY", parse_binary)? {
                Some((Some(arch), path)) => {
                    engine.binaries.insert(arch, path);
                    self.arch.get_or_insert(arch);
                }
                Some((None, path)) => self.binary = Some(path),
                None => {}
            }
        }
        Ok(())
    }
}

fn check_agent_settings(request: &ClusterRequest) -> Result<(), String> {
    let named_version = request.engine.version.as_ref();
    let mut spec = request.spec.clone();
    for (agent, settings) in &request.agent_settings {
        let mut agents = request
            .spec
            .names(Role::Server)
            .chain(request.spec.names(Role::Client));
        if agents.all(|known| known != *agent) {
            return Err(format!("the cluster has no agent `{agent}`"));
        }

        spec.set.clone_from(settings);
        spec.set.remove("datacenter");
        let checked = check_settings(&spec, named_version.unwrap_or(&DEFAULT_VERSION));
        for error in checked.err().unwrap_or_default() {
            if named_version.is_some() || !matches!(error, ConfigError::NotInVersion { .. }) {
                return Err(error.to_string());
            }
        }
    }
    Ok(())
}

/// Parses a variable. An empty one is not set, as in a cell of a CI matrix that lacks it.
fn read<T, E: Display>(
    variables: Variables<'_>,
    name: &'static str,
    parse: impl Fn(&str) -> Result<T, E>,
) -> Result<Option<T>, StartError> {
    match variables(name) {
        Some(text) if !text.is_empty() => parse(&text).map(Some).map_err(|why| invalid(name, why)),
        _ => Ok(None),
    }
}

fn invalid(name: &'static str, why: impl Display) -> StartError {
    UpError::Variable {
        name,
        why: escape::line(&why.to_string()),
    }
    .into()
}

fn parse_runtime(text: &str) -> Result<Option<RuntimeChoice>, &'static str> {
    match text {
        "docker" => Ok(Some(RuntimeChoice::Docker)),
        "process" => Ok(Some(RuntimeChoice::Processes)),
        // These are for `rehearse run`.
        "aws" | "nomad" => Ok(None),
        _ => Err("expected `docker` or `process`"),
    }
}

fn parse_job_network(text: &str) -> Result<JobNetwork, &'static str> {
    match text {
        "closed" => Ok(JobNetwork::Closed(Vec::new())),
        "open" => Ok(JobNetwork::Open),
        _ => Err("expected `closed` or `open`"),
    }
}

fn parse_switch(text: &str) -> Result<bool, &'static str> {
    match text {
        "1" | "true" => Ok(true),
        "0" | "false" => Ok(false),
        _ => Err("expected `1` or `0`"),
    }
}

/// A cluster for a test, and the machine on which it starts.
#[derive(Clone, Debug)]
pub struct TestClusterSetup {
    pub request: ClusterRequest,
    pub environment: Environment,
}

impl TestClusterSetup {
    /// Returns a listener whose lines the test runner shows if the test fails.
    pub fn progress(&self) -> ProgressReporter {
        ProgressReporter::new(|event| match event {
            ProgressEvent::Engine { label, reason, .. } => {
                eprintln!("engine: {label}: {}", escape::line(&reason))
            }
            ProgressEvent::Note(note) => {
                eprintln!("note: {}", escape::line(&note))
            }
            _ => {}
        })
        .with_advisories(false)
    }

    /// Says what runs, unless this process has said the same before.
    pub fn announce(&self, cluster: &dyn Target) {
        let platforms: BTreeSet<_> = cluster.agents().iter().map(AgentInfo::platform).collect();
        let mut line = format!(
            "{} on {}",
            cluster.engine().label(),
            Vec::from_iter(platforms).join(", ")
        );
        if self.request.runtime == RuntimeChoice::Processes {
            line += ", as processes without containers";
        }
        super::disclose(&line);
    }

    /// Takes over a cluster that was started for this setup.
    pub fn adopt(self, started: LocalCluster) -> Cluster {
        Cluster::new(started, self)
    }

    pub async fn connect(&self) -> Result<Arc<dyn AgentRuntime>, ConnectError> {
        let request = &self.request;
        process::connect(request.runtime, &self.environment, request.timeout).await
    }

    /// With a box, this large future is compiled here, and not in each of the user's test programs.
    pub(super) fn start(mut self) -> BoxFuture<'static, Result<Cluster, StartError>> {
        self.request.log_folder = Some(crate::local::folder_for_test("cluster"));
        Box::pin(async {
            let (docker, never) = (self.connect().await?, Box::pin(std::future::pending()));
            let inner = self
                .request
                .start(&self.environment, docker, &self.progress(), never)
                .await?;
            Ok(Cluster::new(inner, self))
        })
    }
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::ClusterSpec;

    use super::*;
    use crate::engine::EngineRequest;

    const CELL: &str =
        "ENGINE=binary ARCH=s390x NOMAD_VERSION=v1.9.7 NOMAD_BINARY=/cell/nomad IMAGE=";

    fn complete(choices: Choices, variables: &str) -> Result<ClusterRequest, StartError> {
        let mut request =
            ClusterRequest::new(ClusterSpec::new("", Arch::Amd64), EngineRequest::default());
        choices.complete(&mut request, &|name| {
            let start = format!("{}=", name.strip_prefix("REHEARSE_")?);
            variables
                .split(' ')
                .find_map(|pair| pair.strip_prefix(&start))
                .map(str::to_owned)
        })?;
        Ok(request)
    }

    #[test]
    fn variables_choose_what_the_code_leaves_open() {
        let request = complete(Choices::default(), CELL).unwrap();
        let expected = EngineRequest {
            kind: EngineKind::Binary,
            version: "1.9.7".parse().ok(),
            binaries: [(Arch::S390x, "/cell/nomad".into())].into(),
            ..EngineRequest::default()
        };
        assert_eq!((request.spec.arch, request.engine), (Arch::S390x, expected));
    }

    #[test]
    fn a_cluster_is_closed_and_in_docker_unless_the_user_chooses_otherwise() {
        let closed = || JobNetwork::Closed(Vec::new());
        for (variables, runtime, job_network) in [
            ("", RuntimeChoice::Docker, closed()),
            ("JOB_NETWORK=open", RuntimeChoice::Docker, JobNetwork::Open),
            ("TARGET=process", RuntimeChoice::Processes, JobNetwork::Open),
            // The start refuses this.
            (
                "TARGET=process JOB_NETWORK=closed",
                RuntimeChoice::Processes,
                closed(),
            ),
        ] {
            let request = complete(Choices::default(), variables).unwrap();
            assert_eq!(request.runtime, runtime, "{variables}");
            assert_eq!(request.job_network, job_network, "{variables}");
            assert!(!request.is_demonstration, "{variables}");
        }
    }

    #[test]
    fn the_code_wins() {
        let own = Choices {
            arch: Some(Arch::Arm64),
            binary: Some("/own".into()),
            ..Choices::default()
        };
        let expected = EngineRequest {
            binaries: [(Arch::Arm64, "/own".into())].into(),
            ..EngineRequest::default()
        };
        assert_eq!(complete(own, CELL).unwrap().engine, expected);
        let simulated = Choices {
            kind: Some(EngineKind::Simulator),
            version: Some("1.8.3".into()),
            ..Choices::default()
        };
        let expected = EngineRequest {
            kind: EngineKind::Simulator,
            version: "1.8.3".parse().ok(),
            ..EngineRequest::default()
        };
        assert_eq!(complete(simulated, CELL).unwrap().engine, expected);
    }

    #[test]
    fn an_invalid_variable_is_named() {
        for name in [
            "ENGINE",
            "ARCH",
            "NOMAD_VERSION",
            "TARGET",
            "JOB_NETWORK",
            "PULL",
            "SUBNET",
            "KEEP_CLUSTER",
        ] {
            let error = complete(Choices::default(), &format!("{name}=1.10")).unwrap_err();
            assert!(
                format!("{error:?}").starts_with(&format!("`REHEARSE_{name}` is invalid: ")),
                "{error}"
            );
        }
    }
}
