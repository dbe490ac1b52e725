//! Gets Consul and Vault for a new cluster, and checks that it can have them.

use std::collections::BTreeMap;

use rehearse_nomad::companion::Product;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Arch;

use super::layout::main_program;
use super::{Attempt, UpError};
use crate::docker::EngineFacts;
use crate::engine::companion::CompanionError;
use crate::engine::{AgentProgram, BUILT_IN, EngineError};
use crate::local::companions::{CompanionRequest, CompanionState};

impl Attempt<'_> {
    pub(super) async fn get_companions(
        &self,
        facts: &EngineFacts,
        programs: &BTreeMap<Arch, AgentProgram>,
    ) -> Result<Option<CompanionState>, UpError> {
        let arch = facts.arch.parse().unwrap_or(self.spec.arch);
        let request = &self.request.companions;
        let (mut consul, mut vault) = (None, None);
        for (product, installed) in [(Product::Consul, &mut consul), (Product::Vault, &mut vault)] {
            if !self.gets_companion(product, programs)? {
                continue;
            }
            let source = request.source(product).cloned().unwrap_or_default();
            let supply = self.supply(self.progress);
            let program = Box::pin(supply.companion(product, &source, &self.request.engine, arch));
            *installed = Some(program.await?);
        }

        let refuse = |given: UserOption, needed: UserOption| {
            Err(CompanionError::Unusable(format!("{given} needs {needed}")).into())
        };
        if consul.is_none() && !request.keys.is_empty() {
            return refuse(UserOption::ConsulKey, UserOption::Consul);
        } else if vault.is_none() && !request.secrets.is_empty() {
            return refuse(UserOption::VaultSecret, UserOption::Vault);
        } else if consul.is_none() && vault.is_none() {
            return Ok(None);
        }
        Ok(Some(CompanionState::new(
            consul,
            vault,
            self.request.timeout,
        )?))
    }

    /// Returns whether the cluster runs this program. Jobs get a mock in place of one that it cannot run.
    fn gets_companion(
        &self,
        product: Product,
        programs: &BTreeMap<Arch, AgentProgram>,
    ) -> Result<bool, UpError> {
        let is_of_machines = product == Product::Consul
            && self
                .request
                .machines
                .as_deref()
                .is_some_and(|machines| machines.need_consul());
        if self.request.companions.source(product).is_some() || is_of_machines {
            self.check_can_run(product, programs)?;
            return Ok(true);
        }

        if !self.request.companions.is_needed_by_jobs(product)
            || self.spec.adoption.is_some()
            || self.spec.clients == 0
        {
            return Ok(false);
        }
        if let Err(why) = self.check_can_run(product, programs) {
            self.progress.note(format!("{product} is mocked: {why}"));
            return Ok(false);
        }
        Ok(true)
    }

    fn check_can_run(
        &self,
        product: Product,
        programs: &BTreeMap<Arch, AgentProgram>,
    ) -> Result<(), UpError> {
        let nomad = main_program(programs);
        let refuse = |why: String| Err(CompanionError::Unusable(why).into());
        let oldest = CompanionRequest::IDENTITIES_SINCE;
        if nomad.info.simulated {
            return Err(CompanionError::Simulated.into());
        } else if !self.spec.further_regions.is_empty() {
            return Err(CompanionError::Regions.into());
        } else if self.docker.processes().is_some() {
            return Err(EngineError::NeedsContainers {
                what: "Consul or Vault".to_owned(),
            }
            .into());
        } else if product == Product::Vault && nomad.version < oldest {
            return refuse(format!(
                "Vault needs Nomad {oldest} or later here, but this is {}",
                nomad.version
            ));
        } else if product == Product::Consul && programs.values().any(|program| !program.tools) {
            return refuse(format!("Consul needs `{BUILT_IN}` in the agents' image"));
        }
        Ok(())
    }
}
