//! What a step, a fault or a probe needs of a cluster.

use rehearse_nomad::target::{Capability, Target};

/// Scenarios are skipped on a cluster that lacks one.
#[derive(Clone, Copy)]
pub enum ClusterNeed {
    Released(Capability),
    /// One that [`Capability`] has no variant for. It is a constant beside the word that needs it.
    Added {
        word: &'static str,
        how_to_enable: Option<&'static str>,
        is_met_by: fn(&dyn Target) -> bool,
    },
}

impl From<Capability> for ClusterNeed {
    fn from(capability: Capability) -> Self {
        Self::Released(capability)
    }
}

impl ClusterNeed {
    pub fn released(self) -> Option<Capability> {
        match self {
            Self::Released(capability) => Some(capability),
            Self::Added { .. } => None,
        }
    }

    /// Returns its name in messages.
    pub fn word(self) -> String {
        match self {
            Self::Released(capability) => capability.word(),
            Self::Added { word, .. } => word.to_owned(),
        }
    }

    pub fn how_to_enable(self) -> Option<&'static str> {
        match self {
            Self::Released(capability) => capability.how_to_enable(),
            Self::Added { how_to_enable, .. } => how_to_enable,
        }
    }

    pub fn is_met_by(self, target: &dyn Target) -> bool {
        match self {
            Self::Released(capability) => target.capabilities().contains(&capability),
            Self::Added { is_met_by, .. } => is_met_by(target),
        }
    }
}
