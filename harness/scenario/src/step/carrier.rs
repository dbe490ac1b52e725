//! Carries new words of the language in a [`Step`], which is released and cannot get variants. They travel in a private
//! field of [`Step::Cluster`]. So ask a step with these methods: a `match` on its variant misses them.

use rehearse_nomad::target::Capability;

use super::table::Entry;
use super::{AddedStep, ExactCluster, Step};
use crate::fault::Fault;
use crate::pick::AgentSelector;

impl Step {
    pub(super) fn carrying(step: AddedStep) -> Self {
        Self::Cluster(ExactCluster {
            carried: Some(Box::new(step)),
            ..ExactCluster::default()
        })
    }

    pub(super) fn carried(&self) -> Option<&AddedStep> {
        match self {
            Self::Cluster(cluster) => cluster.carried.as_deref(),
            _ => None,
        }
    }

    pub(super) fn entry(&self) -> &dyn Entry {
        match self.carried() {
            Some(step) => step,
            None => self,
        }
    }

    /// Returns the fault of a step `inject`.
    pub fn injected(&self) -> Option<Fault> {
        match self.plain() {
            Self::Inject { fault, .. } => Some(*fault),
            _ => None,
        }
    }

    /// Returns the fault of a step `heal`.
    pub(crate) fn healed(&self) -> Option<Fault> {
        match self {
            Self::Heal { fault, .. } => Some(*fault),
            _ => None,
        }
    }

    /// Returns the capabilities that the step needs.
    pub fn needs(&self) -> Vec<Capability> {
        let of_inner = self.inner().iter().flat_map(Self::needs);
        of_inner.chain(self.entry().own_needs()).collect()
    }

    /// Returns the IDs of the jobs that the step itself refers to.
    pub(crate) fn jobs(&self) -> Vec<String> {
        self.plain().entry().own_jobs()
    }

    /// Returns whether the step itself disturbs the cluster.
    pub(crate) fn disturbs(&self) -> bool {
        self.plain().entry().is_disturbing()
    }

    /// Returns the step's choice of agents, if it has one.
    pub fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        match self {
            Self::With { inner, .. } => inner.agents_mut(),
            Self::Cluster(cluster) => cluster.carried.as_mut()?.own_agents(),
            step => step.own_agents(),
        }
    }
}
