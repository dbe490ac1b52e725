//! Gives the `nomad` of a cluster, for the commands that need no agent.

use std::sync::Arc;

use rehearse_nomad::environment::Environment;
use rehearse_nomad::spec::{Arch, Role};

use super::{ClusterRequest, LocalCluster, UpError};
use crate::docker::AgentRuntime;
use crate::engine::{EngineError, EngineKind, EngineRequest, NOMAD, NomadCommand, ProgramProvider};
use crate::process::{self, ProcessRuntime, RuntimeChoice};
use crate::progress::{ProgressEvent, ProgressReporter};

impl ClusterRequest {
    /// Returns the Nomad that this cluster would get, and downloads it if necessary; `None` for simulated agents. Docker
    /// is needed only if it cannot run on this machine.
    pub async fn nomad_command<E>(
        &self,
        environment: &Environment,
        progress: &ProgressReporter,
    ) -> Result<Option<NomadCommand>, E>
    where
        E: From<UpError> + From<crate::docker::ConnectError>,
    {
        if self.engine.is_simulated() {
            return Ok(None);
        }
        // The start of the cluster reports which program it has chosen.
        let progress = progress.filtered(|event| {
            matches!(
                event,
                ProgressEvent::Download { .. } | ProgressEvent::Image { .. }
            )
        });

        let spec = self.whole_spec();
        let archs = spec.archs();
        let host = Arch::host().filter(|host| archs.contains(host));
        if let Some(arch) = host.filter(|_| ProcessRuntime::is_supported()) {
            let engine = EngineRequest {
                base_image: None,
                ..self.engine.clone()
            };
            let processes = Arc::new(ProcessRuntime::new(environment));
            let found = self.provide(&engine, arch, processes, environment, &progress);
            match found.await {
                Err(error) if self.runtime == RuntimeChoice::Docker && may_run_in_image(&error) => {
                }
                found => return Ok(found.map_err(UpError::from)?),
            }
        }

        let arch = host.or(archs.first().copied()).unwrap_or(spec.arch);
        let docker = process::connect(self.runtime, environment, self.timeout).await?;
        let found = self.provide(&self.engine, arch, docker, environment, &progress);
        Ok(found.await.map_err(UpError::from)?)
    }

    async fn provide(
        &self,
        engine: &EngineRequest,
        arch: Arch,
        docker: Arc<dyn AgentRuntime>,
        environment: &Environment,
        progress: &ProgressReporter,
    ) -> Result<Option<NomadCommand>, EngineError> {
        let why_newer = self.why_newer_nomad();
        let mut provider = self.program_provider(environment, docker.as_ref(), progress);
        provider.why_newer = why_newer.as_deref();
        let program = Box::pin(provider.provide(engine, arch)).await?;
        if program.info.simulated {
            return Ok(None);
        }
        let (image, path) = (&program.image, &program.command[0]);
        let command = NomadCommand::of_agents(docker, image, path, arch, program.version);
        Ok(Some(command))
    }

    pub(super) fn program_provider<'a>(
        &self,
        environment: &'a Environment,
        docker: &'a dyn AgentRuntime,
        progress: &'a ProgressReporter,
    ) -> ProgramProvider<'a> {
        let mut provider = ProgramProvider::new(environment, docker, progress);
        provider.pull = self.spec.pull;
        provider.timeout = self.timeout;
        provider.is_demonstration = self.is_demonstration;
        let adoption = self.spec.adoption.as_ref();
        provider.original_version = adoption.and_then(|adoption| adoption.original_version());
        provider.client_archs = self.whole_spec().archs_of(Role::Client);
        provider
    }
}

/// Returns whether only this machine's system may keep a program from running, as musl does with HashiCorp's releases.
fn may_run_in_image(error: &EngineError) -> bool {
    matches!(
        error,
        EngineError::NeedsContainers { .. }
            | EngineError::Elf { .. }
            | EngineError::NotNomad { .. }
    )
}

impl LocalCluster {
    /// Returns the Nomad with which the cluster has started; `None` for simulated agents.
    pub fn nomad_command(&self) -> Option<NomadCommand> {
        let record = &self.record;
        let agents = record.agents.iter();
        let agent = agents.min_by_key(|agent| (agent.upgraded, agent.emulated))?;
        let is_own_image =
            record.engine.kind == EngineKind::Image.to_string() || self.as_written.is_some();
        let program = if is_own_image { "nomad" } else { NOMAD };
        let arch = agent.plan.arch;
        let version = record.version.clone();
        (!record.engine.simulated).then(|| {
            NomadCommand::of_agents(self.docker.clone(), &agent.image, program, arch, version)
        })
    }
}
