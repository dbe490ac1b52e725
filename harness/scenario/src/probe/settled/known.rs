//! Nomad's known bugs, each with the state that it leaves behind. A match names a failure, and never excuses it.

use semver::Version;

use super::feasibility::{CPU, booked_on, has_room};
use super::rules::Rule;
use super::view::{Alloc, Job, Scheduler, View};

pub(super) struct KnownBug {
    title: &'static str,
    /// The first affected version, as far as it is known.
    since: Version,
    /// The first fixed version, and the pull request that Nomad's changelog links to.
    pub fix: Option<(Version, u32)>,
    rules: &'static [Rule],
    shows_in: fn(&View, &Job) -> bool,
}

const ALWAYS: Version = Version::new(0, 0, 0);

/// The first match counts. Those without a fix come first, so that none of them is taken for one that an upgrade fixes.
pub(super) static KNOWN_BUGS: &[KnownBug] = &[
    KnownBug {
        title: "an allocation that is updated in place as it starts never becomes healthy",
        since: ALWAYS,
        fix: None,
        rules: &[Rule::Deployment],
        shows_in: |view, job| {
            job.version > 0
                && view
                    .allocations_of(job)
                    .any(|alloc| alloc.is_wrongly_unhealthy() && alloc.has_event("Alloc Unhealthy"))
                && job
                    .task_groups
                    .iter()
                    .flat_map(|group| &group.update)
                    .all(|update| update.health_check == "task_states")
        },
    },
    KnownBug {
        title: "a healthy allocation that fails during its deployment is not replaced",
        since: ALWAYS,
        fix: None,
        rules: &[Rule::Count, Rule::Deployment],
        shows_in: |view, job| {
            failed(view, job).any(|alloc| {
                alloc.health() == Some(true)
                    && alloc.followup_eval_id.is_empty()
                    && alloc.desired_transition["Reschedule"] != true
            }) && view.deployment_of(job).is_some()
        },
    },
    KnownBug {
        title: "a system job does not return to a node on which it has run",
        since: Version::new(1, 11, 2),
        fix: Some((Version::new(1, 11, 3), 27499)),
        rules: &[Rule::Count],
        shows_in: |view, job| {
            job.scheduler == Scheduler::System
                && view
                    .allocations_of(job)
                    .any(|alloc| alloc.is_told_to_stop())
        },
    },
    KnownBug {
        title: "a job's status depends on the jobs whose IDs begin with its ID",
        since: Version::new(1, 9, 6),
        fix: Some((Version::new(1, 11, 3), 27516)),
        rules: &[Rule::Status],
        shows_in: |view, job| {
            job.status == "pending"
                && view
                    .allocations
                    .iter()
                    .map(|alloc| &alloc.job_id)
                    .chain(view.jobs.iter().map(|job| &job.id))
                    .any(|id| *id != job.id && id.starts_with(&job.id))
        },
    },
    KnownBug {
        title: "a reconnect does not cancel the follow-up evaluation, which delays a later reschedule",
        since: ALWAYS,
        fix: Some((Version::new(1, 10, 2), 25923)),
        rules: &[Rule::Count, Rule::Deployment, Rule::Timers],
        shows_in: |view, job| {
            view.allocations_of(job).any(|alloc| {
                !alloc.is_told_to_stop()
                    && alloc.has_event("Reconnected")
                    && !alloc.followup_eval_id.is_empty()
            })
        },
    },
    KnownBug {
        title: "the resources of poststart tasks are not counted",
        since: ALWAYS,
        fix: Some((Version::new(1, 9, 2), 24297)),
        rules: &[Rule::Capacity],
        shows_in: |view, _| {
            let overbooked = view.nodes.iter().filter(|node| CPU.free(view, node) < 0);
            let allocations = overbooked.flat_map(|node| booked_on(view, node));
            let mut lifecycles =
                allocations.flat_map(|alloc| alloc.allocated_resources.task_lifecycles.values());
            lifecycles.any(|lifecycle| lifecycle.hook == "poststart")
        },
    },
    KnownBug {
        title: "reserved CPU is subtracted twice",
        since: Version::new(1, 7, 0),
        fix: Some((Version::new(1, 8, 2), 23386)),
        rules: &[Rule::Blocked],
        shows_in: |view, job| {
            job.task_groups.iter().any(|group| {
                let with_room = view
                    .nodes
                    .iter()
                    .filter(|node| has_room(view, job, group, node));
                let most = with_room
                    .map(|node| CPU.free(view, node) - CPU.reserved(node))
                    .max();
                most.is_some_and(|free| free < CPU.asked_by(group))
            })
        },
    },
    KnownBug {
        title: "service registrations outlive their allocation",
        since: ALWAYS,
        fix: Some((Version::new(1, 8, 0), 20590)),
        rules: &[Rule::Services],
        shows_in: |view, job| {
            let mut own = view
                .registrations
                .iter()
                .filter(|registration| registration.job_id == job.id);
            own.any(|registration| {
                let alloc = view
                    .allocations_of(job)
                    .find(|alloc| alloc.id == registration.alloc_id);
                alloc.is_none_or(|alloc| {
                    matches!(alloc.client_status.as_str(), "complete" | "failed")
                })
            })
        },
    },
];

/// Returns the failed allocations of a job's current version that have no replacement.
fn failed<'v>(view: &'v View, job: &'v Job) -> impl Iterator<Item = &'v Alloc> {
    view.allocations_of(job).filter(|alloc| {
        alloc.client_status == "failed"
            && alloc.job_version == job.version
            && alloc.next_allocation.is_empty()
    })
}

/// Returns the bug of this version that a violation looks like.
pub(super) fn identify(
    version: &Version,
    rule: Rule,
    view: &View,
    job: &Job,
) -> Option<&'static KnownBug> {
    KNOWN_BUGS.iter().find(|bug| {
        let is_affected =
            bug.since <= *version && bug.fix.as_ref().is_none_or(|(fixed, _)| version < fixed);
        is_affected && bug.rules.contains(&rule) && (bug.shows_in)(view, job)
    })
}

impl std::fmt::Display for KnownBug {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let title = self.title;
        match &self.fix {
            Some((version, pull)) => write!(
                f,
                "{title} (fixed in {version}: https://github.com/hashicorp/nomad/pull/{pull})"
            ),
            None => write!(f, "{title} (no fix is known: see docs/nomad-versions.md)"),
        }
    }
}
