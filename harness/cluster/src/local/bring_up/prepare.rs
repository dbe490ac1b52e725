//! The first phase: gets the programs for the agents, and checks that they work here and that the cluster's name is
//! free.

use std::collections::BTreeMap;

use rehearse_nomad::agent_config;
use rehearse_nomad::emulation::EmulationSpeed;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::slowness::EmulationSlowdown;
use rehearse_nomad::spec::{Arch, CloudJoin, Role};

use super::layout::{Extras, main_program};
use super::{Attempt, UpError};
use crate::docker::{EngineFacts, labels};
use crate::emulation::{self, DockerHostKind};
use crate::engine::{self, AgentProgram, EngineError, ProgramProvider};
use crate::local::folder::ToolImage;
use crate::local::plan;
use crate::local::sweep::{self, ClusterNameConflict};
use crate::progress::ProgressReporter;

/// Returns how much longer emulated programs take, and the resulting factor for time limits.
fn emulation_text(
    arch: Arch,
    rates: &EmulationSpeed,
    native: &EmulationSpeed,
    slowness: EmulationSlowdown,
) -> String {
    let pieces = rates.times_slower_than(native);
    let pieces = pieces.map(|(what, times)| format!("{what} x{times:.1}"));
    format!(
        "{arch} programs work here, emulated: {}; timeouts x{slowness}",
        pieces.join(", ")
    )
}

impl Attempt<'_> {
    /// Gets all programs, and checks whether they support the requested cluster.
    pub(super) async fn prepare(
        &self,
    ) -> Result<(EngineFacts, BTreeMap<Arch, AgentProgram>, Extras), UpError> {
        let (supply, archs) = (self.supply(self.progress), self.spec.archs());
        let ((facts, slowness), mut programs) = futures::try_join!(
            async {
                let facts = self.docker.facts().await?;
                self.clear_name(&facts.id).await?;
                let slowness = self.check_emulation(&facts).await?;
                Ok::<_, UpError>((facts, slowness))
            },
            async { Ok(supply.provide_each(&self.request.engine, &archs).await?) },
        )?;
        for program in programs.values_mut() {
            program.info.slowness = slowness;
        }
        self.check_federation(main_program(&programs))?;
        let version = &main_program(&programs).version;
        agent_config::check_settings(self.spec, version).map_err(UpError::Settings)?;
        let tools = self.tools(&facts, &programs).await?;
        let extras = Extras {
            cloud: self.cloud_join(&programs, tools.is_some()).await?,
            tools,
            license: engine::license(&self.request.engine, version, self.environment)?,
            next: engine::next_of(&supply, &self.request.engine, &programs).await?,
        };
        if self.request.engine.license.is_some() && extras.license.is_none() {
            let note = format!(
                "{} has no effect: Nomad {version} is no Enterprise build",
                UserOption::License
            );
            self.progress.note(note);
        }
        Ok((facts, programs, extras))
    }

    pub(super) fn supply<'a>(&'a self, progress: &'a ProgressReporter) -> ProgramProvider<'a> {
        let (request, docker) = (self.request, self.docker.as_ref());
        let mut supply = request.program_provider(self.environment, docker, progress);
        supply.why_newer = self.why_newer.as_deref();
        supply
    }

    fn check_federation(&self, program: &AgentProgram) -> Result<(), UpError> {
        if program.info.simulated && !self.spec.further_regions.is_empty() {
            return Err(UpError::NoFederation {
                engine: program.info.label(),
                regions: self.spec.regions().map(str::to_owned).collect(),
            });
        }
        Ok(())
    }

    /// Returns how agents with a configuration from AWS find their servers. They ask the simulated EC2 API if their
    /// configuration requires EC2 and their program supports it.
    async fn cloud_join(
        &self,
        programs: &BTreeMap<Arch, AgentProgram>,
        tools: bool,
    ) -> Result<Option<CloudJoin>, UpError> {
        let adoption = self.spec.adoption.as_ref();
        let cloud = adoption.and_then(|adoption| adoption.cloud.clone());
        if !matches!(cloud, Some(CloudJoin::Answered(_))) {
            return Ok(cloud);
        }
        if !tools {
            let why =
                "no image here contains the built-in program, which would respond instead of AWS";
            return Ok(Some(CloudJoin::Replaced(why.to_owned())));
        }
        if !self.docker.has_link_local_addresses() {
            let why = "Podman cannot give a container the address of AWS's metadata service";
            return Ok(Some(CloudJoin::Replaced(why.to_owned())));
        }
        for (arch, program) in programs {
            let label = program.info.label();
            let docker = self.docker.as_ref();
            let why = match engine::asks_aws(program, *arch, self.environment, docker).await? {
                Some(true) => continue,
                Some(false) => format!("{label} is built without go-discover's `aws`"),
                None => format!("cannot check whether {label} can send requests to AWS"),
            };
            return Ok(Some(CloudJoin::Replaced(why)));
        }
        Ok(cloud)
    }

    /// Returns the image for tools that run beside an agent. It has the engine's own architecture if possible, because
    /// emulators are slow and damage netlink messages.
    async fn tools(
        &self,
        facts: &EngineFacts,
        programs: &BTreeMap<Arch, AgentProgram>,
    ) -> Result<Option<ToolImage>, UpError> {
        let foreign = programs
            .iter()
            .find_map(|(arch, program)| tool_image(*arch, program));
        let Ok(native) = facts.arch.parse::<Arch>() else {
            return Ok(foreign);
        };
        if let Some(program) = programs.get(&native) {
            return Ok(tool_image(native, program).or(foreign));
        }
        let silent = ProgressReporter::silent();
        match self.supply(&silent).provide_tools(native).await {
            Ok(image) => Ok(Some(ToolImage {
                image,
                arch: native,
            })),
            Err(EngineError::Docker(error)) => Err(error.into()),
            Err(_) => Ok(foreign),
        }
    }

    /// Runs a small program of each emulated architecture, because an emulator may be registered and still break every
    /// agent. Returns how many times longer the slowest one takes than a program of the engine's own architecture.
    async fn check_emulation(&self, facts: &EngineFacts) -> Result<EmulationSlowdown, UpError> {
        let own = facts.arch.parse::<Arch>().ok();
        let mut foreign = self.spec.archs();
        foreign.retain(|arch| own != Some(*arch));
        if foreign.is_empty() {
            return Ok(EmulationSlowdown::default());
        }
        // Run them one after the other. Otherwise each would make the measured times of the others longer.
        let mut tried = Vec::new();
        for arch in foreign {
            tried.push((arch, self.probe(arch, facts).await?));
        }
        // Without a program of the engine's own architecture, there is nothing to compare with.
        let native = match own {
            Some(own) => Some(self.probe(own, facts).await?),
            None => None,
        };
        let slow = tried
            .iter()
            .map(|(arch, rates)| self.report_emulation(*arch, rates, native));
        Ok(slow.max().unwrap_or_default())
    }

    async fn probe(&self, arch: Arch, facts: &EngineFacts) -> Result<EmulationSpeed, UpError> {
        let mut own = self.common.labels.clone();
        own.insert(labels::ROLE.to_owned(), labels::TOOL.to_owned());
        let place = DockerHostKind::find("", facts.local, self.environment.github_actions);
        let working = emulation::probe(self.docker.as_ref(), arch, &own).await;
        working
            .map(|working| working.rates)
            .map_err(|error| UpError::Emulation {
                hint: error.hint(place),
                source: error,
            })
    }

    /// Prints how slow an emulated architecture is, and returns the factor for time limits.
    fn report_emulation(
        &self,
        arch: Arch,
        rates: &EmulationSpeed,
        native: Option<EmulationSpeed>,
    ) -> EmulationSlowdown {
        let slowness = native.map_or_else(EmulationSlowdown::default, |native| {
            let slowness = EmulationSlowdown::of_ratio(rates.slowness_beside(&native));
            let text = emulation_text(arch, rates, &native, slowness);
            self.progress.note(text);
            slowness
        });
        let servers = self.spec.archs_of(Role::Server);
        if servers.contains(&arch) && !self.spec.set.contains_key(plan::RAFT_MULTIPLIER) {
            self.progress.note(format!(
                "emulated servers get `{}` = {}: elections take longer by this factor",
                plan::RAFT_MULTIPLIER,
                plan::EMULATED_MULTIPLIER
            ));
        }
        slowness
    }

    /// Removes what interrupted starts of any cluster left behind. It is an error if the cluster's name is in use.
    async fn clear_name(&self, engine: &str) -> Result<(), UpError> {
        let docker = self.docker.as_ref();
        match sweep::clear_for(docker, self.folder, engine, self.progress).await? {
            ClusterNameConflict::Nothing => Ok(()),
            ClusterNameConflict::Cluster(state) => Err(UpError::NameTaken {
                name: self.spec.name.clone(),
                state,
            }),
            ClusterNameConflict::Broken(missing) => Err(UpError::Broken {
                name: self.spec.name.clone(),
                missing,
            }),
        }
    }
}

/// Returns the image of a program, if it contains the tools.
fn tool_image(arch: Arch, program: &AgentProgram) -> Option<ToolImage> {
    program.tools.then(|| ToolImage {
        image: program.image.clone(),
        arch,
    })
}
