//! Gets Consul and Vault for a new cluster, and checks that it can have them.

use std::collections::BTreeMap;

use super::layout::main_program;
use super::{Attempt, UpError};
use crate::backend::companions::{CompanionError, CompanionRequest, Stored};
use crate::companion::Product;
use crate::docker::EngineFacts;
use crate::engine::{BUILT_IN, EngineError, Program};
use crate::spec::Arch;

impl Attempt<'_> {
    pub(super) async fn get_companions(
        &self,
        facts: &EngineFacts,
        programs: &BTreeMap<Arch, Program>,
    ) -> Result<Option<Stored>, UpError> {
        let CompanionRequest {
            consul,
            vault,
            keys,
            secrets,
        } = self.companions;
        let nomad = main_program(programs);
        let refuse = |why: String| Err(CompanionError::Unusable(why).into());
        let oldest = CompanionRequest::IDENTITIES_SINCE;
        if consul.is_none() && !keys.is_empty() {
            return refuse("`--consul-key` needs `--consul`".to_owned());
        } else if vault.is_none() && !secrets.is_empty() {
            return refuse("`--vault-secret` needs `--vault`".to_owned());
        } else if consul.is_none() && vault.is_none() {
            return Ok(None);
        } else if nomad.info.simulated {
            return Err(CompanionError::Simulated.into());
        } else if !self.spec.further_regions.is_empty() {
            return Err(CompanionError::Regions.into());
        } else if self.docker.processes().is_some() {
            return Err(EngineError::NeedsContainers {
                what: "Consul or Vault".to_owned(),
            }
            .into());
        } else if vault.is_some() && nomad.version < oldest {
            return refuse(format!(
                "Vault needs Nomad {oldest} or later here, but this is {}",
                nomad.version
            ));
        } else if consul.is_some() && programs.values().any(|program| !program.tools) {
            return refuse(format!("Consul needs `{BUILT_IN}` in the agents' image"));
        }
        let supply = self.supply(self.progress);
        let arch = facts.arch.parse().unwrap_or(self.spec.arch);
        let (mut of_consul, mut of_vault) = (None, None);
        if let Some(source) = consul {
            let installed = supply.companion(Product::Consul, source, self.request, arch);
            of_consul = Some(installed.await?);
        }
        if let Some(source) = vault {
            let installed = supply.companion(Product::Vault, source, self.request, arch);
            of_vault = Some(installed.await?);
        }
        let within = self.options.timeout.unwrap_or(super::wait::TIMEOUT);
        Ok(Some(Stored::new(of_consul, of_vault, within)?))
    }
}
