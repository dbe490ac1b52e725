//! Gets Consul and Vault for a new cluster, and checks that it can have them.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use rehearse_nomad::companion::Product;
use rehearse_nomad::spec::Arch;

use super::layout::main_program;
use super::{Attempt, UpError};
use crate::docker::EngineFacts;
use crate::engine::companion::{CompanionError, InstalledCompanion, Source};
use crate::engine::{AgentProgram, BUILT_IN, EngineError, EngineKind};
use crate::local::as_written::AgentSetupError;
use crate::local::companions::{CompanionRequest, CompanionState};

impl Attempt<'_> {
    pub(super) async fn get_companions(
        &self,
        facts: &EngineFacts,
        programs: &BTreeMap<Arch, AgentProgram>,
    ) -> Result<Option<CompanionState>, UpError> {
        let arch = facts.arch.parse().unwrap_or(self.spec.arch);
        let may_add = !main_program(programs).info.simulated
            && self.spec.adoption.is_none()
            && self.spec.clients > 0;
        let (request, mut consul, mut vault) = (self.companions, None, None);
        for (product, installed) in [(Product::Consul, &mut consul), (Product::Vault, &mut vault)] {
            let is_of_machines = product == Product::Consul
                && self.machines.is_some_and(|machines| machines.need_consul());
            if request.source(product).is_some() || is_of_machines {
                *installed = Some(self.get_companion(product, arch, programs).await?);
            } else if may_add && request.optional().contains(&product) {
                match self.get_companion(product, arch, programs).await {
                    Ok(program) => {
                        self.has_optional.store(true, Ordering::Relaxed);
                        *installed = Some(program);
                    }
                    Err(why) if self.is_failed_download(&why) => return Err(why),
                    Err(why) => request.give_up(product, &why, self.progress),
                }
            }
        }
        let refuse = |why: &str| Err(CompanionError::Unusable(why.to_owned()).into());
        if consul.is_none() && !request.keys.is_empty() {
            return refuse("`--consul-key` needs `--consul`");
        } else if vault.is_none() && !request.secrets.is_empty() {
            return refuse("`--vault-secret` needs `--vault`");
        } else if consul.is_none() && vault.is_none() {
            return Ok(None);
        }
        let within = self.options.timeout.unwrap_or(super::wait::TIMEOUT);
        Ok(Some(CompanionState::new(consul, vault, within)?))
    }

    /// Returns whether Consul or Vault must not be imitated after this error.
    pub(super) fn is_failed_download(&self, error: &UpError) -> bool {
        matches!(error, UpError::Files(AgentSetupError::Companion(CompanionError::Release { source, .. })) if source.forbids_substitute(self.environment))
    }

    async fn get_companion(
        &self,
        product: Product,
        arch: Arch,
        programs: &BTreeMap<Arch, AgentProgram>,
    ) -> Result<InstalledCompanion, UpError> {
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
        let (supply, name) = (self.supply(self.progress), product.command());
        let named = self.companions.source(product).cloned();
        let source = match named.or_else(|| supply.local_companion(product, self.request, arch)) {
            Some(source) => source,
            None if matches!(nomad.info.kind.parse(), Ok(EngineKind::Release)) => Source::default(),
            None => return refuse(format!("`{name}` is not on PATH (`--{name}` downloads it)")),
        };
        Ok(Box::pin(supply.companion(product, &source, self.request, arch)).await?)
    }
}
