//! Tests for `doctor`: what the engine reports about itself, and whether containers with different
//! privileges start and get them.
//!
//! These functions are not in the trait [`super::AgentRuntime`], because clusters do not need them.

use std::time::Duration;

use futures::StreamExt as _;

use super::live::{Docker, ask};
use super::{AgentRuntime as _, ContainerPlan, DockerError, DockerErrorKind, ExecChunk, Labels};

/// How long one test may take. It runs a tiny program that prints one line, but the first container of a slow
/// machine can take a minute.
const TRIAL_MAX: Duration = Duration::from_secs(120);

/// What an engine reports about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EngineReport {
    /// How it stores images and containers, e.g. `overlay2`.
    pub storage_driver: String,
    /// Its folder, on its own machine.
    pub root: String,
    /// Cgroup version, e.g. `2`.
    pub cgroup_version: String,
    /// Memory of its machine, in bytes.
    pub memory: u64,
    /// Number of processors of its machine.
    pub processors: u64,
    /// The operating system of its machine, e.g. `Debian GNU/Linux 12 (bookworm)`.
    pub system: String,
    /// Whether it runs without root.
    pub rootless: bool,
}

/// Privileges of a test container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TestContainerPrivilege {
    /// The privileges that every container has.
    Usual,
    /// One additional capability, e.g. `NET_ADMIN`.
    Capability(&'static str),
    /// All privileges (`docker run --privileged`).
    All,
}

/// How a test container ended: its program ran, the Docker engine refused to start it, or it hung.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TestContainerResult {
    /// The program ran and ended.
    Ran {
        /// Its exit code; 128 + signal if it was killed.
        code: i64,
        /// What it printed on standard output.
        out: String,
        /// What the program, or the engine, printed on standard error.
        err: String,
    },
    /// The engine did not start it, for this reason.
    Refused(String),
    /// It did not end within this time.
    Hung(Duration),
}

#[derive(Clone, Debug)]
pub struct TestProgram {
    /// Its image, which must be in the engine's store.
    pub image: String,
    /// `linux/amd64`.
    pub platform: String,
    /// Program and arguments.
    pub command: Vec<String>,
    /// `KEY=VALUE`.
    pub env: Vec<String>,
    /// Labels of its containers, to find them again.
    pub labels: Labels,
}

impl Docker {
    /// Returns what the engine reports about itself.
    ///
    /// Fails if it does not answer.
    pub(crate) async fn report(&self) -> Result<EngineReport, DockerError> {
        let info = ask("inspect", "engine", self.client.info()).await?;
        let positive = |number: Option<i64>| number.and_then(|n| u64::try_from(n).ok());
        let security = info.security_options.unwrap_or_default();
        Ok(EngineReport {
            storage_driver: info.driver.unwrap_or_default(),
            root: info.docker_root_dir.unwrap_or_default(),
            cgroup_version: info
                .cgroup_version
                .map(|version| version.to_string())
                .unwrap_or_default(),
            memory: positive(info.mem_total).unwrap_or(0),
            processors: positive(info.ncpu).unwrap_or(0),
            system: info.operating_system.unwrap_or_default(),
            rootless: security.iter().any(|option| option.contains("rootless")),
        })
    }

    /// Runs the program once with a privilege, and removes its container.
    ///
    /// Fails if the engine fails. If it refuses the container, this is not an error but a result.
    pub(crate) async fn try_container(
        &self,
        specimen: &TestProgram,
        name: &str,
        privilege: TestContainerPrivilege,
    ) -> Result<TestContainerResult, DockerError> {
        let id = match self.create_trial(specimen, name, privilege).await {
            Ok(id) => id,
            Err(error) => return refused(error),
        };
        let outcome = tokio::time::timeout(TRIAL_MAX, self.run_trial(&id)).await;
        let removed = self.remove_container(&id).await;
        let trial = match outcome {
            Ok(outcome) => outcome?,
            Err(_) => TestContainerResult::Hung(TRIAL_MAX),
        };
        removed.map(|()| trial)
    }

    async fn create_trial(
        &self,
        specimen: &TestProgram,
        name: &str,
        privilege: TestContainerPrivilege,
    ) -> Result<String, DockerError> {
        let plan = ContainerPlan {
            env: specimen.env.clone(),
            // Root, because other users do not get the requested capabilities.
            user: "0:0".to_owned(),
            labels: specimen.labels.clone(),
            capabilities: match privilege {
                TestContainerPrivilege::Capability(capability) => vec![capability.to_owned()],
                TestContainerPrivilege::Usual | TestContainerPrivilege::All => Vec::new(),
            },
            ..ContainerPlan::alone(
                name.to_owned(),
                specimen.image.clone(),
                specimen.platform.clone(),
                specimen.command.clone(),
            )
        };
        let mut body = super::request::body(&plan);
        body.host_config.get_or_insert_default().privileged =
            Some(privilege == TestContainerPrivilege::All);
        self.create_from(&plan, body).await
    }

    async fn run_trial(&self, id: &str) -> Result<TestContainerResult, DockerError> {
        if let Err(error) = self.start_container(id).await {
            return refused(error);
        }
        let code = self.wait_container(id).await?;
        let (mut out, mut err) = (String::new(), String::new());
        let mut log = self.logs(id, None, false);
        while let Some(piece) = log.next().await {
            let piece = piece?;
            let text = String::from_utf8_lossy(piece.bytes());
            match &piece {
                ExecChunk::Out(_) => out.push_str(&text),
                ExecChunk::Err(_) => err.push_str(&text),
            }
        }
        Ok(TestContainerResult::Ran { code, out, err })
    }
}

/// Separates an engine that refuses a container from one that does not answer.
fn refused(error: DockerError) -> Result<TestContainerResult, DockerError> {
    match error.trouble {
        DockerErrorKind::Unreachable | DockerErrorKind::Permission => Err(error),
        _ => Ok(TestContainerResult::Refused(error.source.to_string())),
    }
}
