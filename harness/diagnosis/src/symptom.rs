//! The ways in which a job can fail.

use rehearse_nomad::accept::ConcernKind;

/// A way in which a job fails. It decides which entry of `--accept` names the failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum JobSymptom {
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
pub(crate) enum RequestFailureCause {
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
