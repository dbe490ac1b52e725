//! What a run has observed of one job: what the next runs must know, and the ways in which it has failed.

use std::collections::BTreeSet;

use crate::accept::ConcernKind;
use crate::failure_kind::StepFailureKind;
use crate::job::{JobStages, OldVersionUse};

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
    pub(crate) has_old_version_crashed: bool,
}

/// A way in which a job fails. It is the same for the same mistake in two versions.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum JobSymptom {
    /// The [`signature`] of an error of its file, or of one with which a task has stopped.
    Error(String),
    /// What has happened to a group.
    Incident(String, RequestFailureCause),
    /// More requests have failed than the scenario allows, for no known reason.
    Requests(ConcernKind),
    /// The instances of a group do not become healthy.
    Unready(String, StepFailureKind),
    Unplaced,
    FailedDeployment,
    /// In a group.
    FailedReload(String),
    /// Of a group.
    LostData(String),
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

/// Removes from a message what differs each time: times, IDs, addresses, and file names with line numbers.
pub(crate) fn signature(message: &str) -> String {
    let varying = regex::regex!(r"[\w./:~^@-]+\.\w+:\d+|[\w-]*\d[\w-]*");
    varying.replace_all(message, "#").into_owned()
}

#[cfg(test)]
mod tests {
    use super::signature;

    #[test]
    fn only_the_same_error_has_the_same_signature() {
        let old = signature(
            "2027/01/02 09:59:59 7#7: no key in /a/1f2e-beef/x (origin/main:jobs/a.hcl:3)",
        );
        assert_eq!(
            old,
            signature("2027/01/02 10:00:01 12#12: no key in /a/abcd-09c1/x (jobs/a.hcl:14)")
        );
        assert_ne!(
            old,
            signature("2027/01/02 09:59:59 7#7: no file in /a/1f2e-beef/x (jobs/a.hcl:3)")
        );
    }
}
