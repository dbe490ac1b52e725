//! What a run has observed of one job.

use std::collections::BTreeSet;

use crate::{JobStages, OldVersionUse};

/// What the next runs must know about a job. It is neither stored nor printed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ObservedJob {
    /// Whether the run was given a next version, too.
    pub has_next: bool,
    /// Is set if its first version is from before the change of `--since`.
    pub old_version: Option<OldVersionUse>,
    /// Whether any task of its last version is not a stand-in.
    pub has_own_program: bool,
    /// The keys of all substitutes of its first version.
    pub substitutes: BTreeSet<String>,
    pub stages: JobStages,
    pub has_crashed: bool,
    /// Whether its old version has crashed within the `min_healthy_time` that it was spared.
    pub has_old_version_crashed: bool,
}
