//! What a run has observed of one job: what the next runs must know, and the ways in which it has failed.

use std::collections::BTreeSet;

use rehearse_nomad::accept::ConcernKind;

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

/// A way in which a job fails. It decides which entry of `--accept` names the failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JobSymptom {
    /// It was not registered, because it has a mistake or cannot be tested here.
    NotRegistered,
    Incident(RequestFailureCause),
    /// More requests have failed than the scenario allows, for no known reason.
    Requests(ConcernKind),
    /// The instances of this group do not become healthy.
    Unready(String),
    Unplaced,
    FailedDeployment,
    FailedReload,
    LostData,
    /// A step has waited for it in vain.
    Wait,
    /// Its rollout has broken a promise, for no known reason.
    Workload,
}

/// What makes requests fail. If several things happen at the same time, the first in this order gets the blame.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RequestFailureCause {
    Crash,
    Restart,
    /// No instance runs.
    Outage,
    /// An instance passes its check, but answers with this status.
    WrongAnswer(u16),
    Stop,
    /// A new instance passes its check before it can serve requests.
    EarlyCheck,
    Start,
    /// A stop after a `shutdown_delay`.
    DelayedStop,
}
