//! Nomad's known bugs, each with the state that it leaves behind. A match names a failure, and never excuses it.

use semver::Version;

use super::feasibility::{CPU, booked_on};
use super::rules::Rule;
use super::view::{Alloc, Job, Registration, Scheduler, View};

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
const SYSTEM_DEPLOYMENTS: Version = Version::new(1, 11, 0);

/// The first match counts. Those without a fix come first, so that none of them is taken for one that an upgrade fixes.
pub(super) static KNOWN_BUGS: &[KnownBug] = &[
    KnownBug {
        title: "an allocation that is updated in place as it starts never becomes healthy",
        since: ALWAYS,
        fix: None,
        rules: &[Rule::Deployment],
        shows_in: |view, job| {
            view.allocations_of(job)
                .any(|alloc| alloc.is_wrongly_unhealthy() && is_updated_in_place(view, job, alloc))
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
        title: "an allocation that is updated in place as it fails is not replaced",
        since: ALWAYS,
        fix: None,
        rules: &[Rule::Deployment],
        shows_in: |view, job| {
            failed(view, job)
                .any(|alloc| alloc.health().is_none() && is_updated_in_place(view, job, alloc))
        },
    },
    KnownBug {
        title: "a deployment waits for canaries that are never placed, once the old allocations are gone",
        since: ALWAYS,
        fix: None,
        rules: &[Rule::Deployment],
        shows_in: lacks_canaries_and_old_allocations,
    },
    KnownBug {
        title: "the services of a purged job stay registered on a disconnected node",
        since: ALWAYS,
        fix: None,
        rules: &[Rule::Services],
        shows_in: |view, job| {
            registered(view, job).any(|(service, status)| {
                let node = view
                    .nodes
                    .iter()
                    .find(|node| node.info.id == service.node_id);
                status.is_none() && node.is_some_and(|node| node.info.status == "disconnected")
            })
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
        title: "a system job with constraints reports a placement failure although it runs",
        since: ALWAYS,
        fix: Some((Version::new(1, 10, 2), 25850)),
        rules: &[Rule::Placement],
        shows_in: |_, job| job.scheduler == Scheduler::System,
    },
    KnownBug {
        title: "a plan overwrites the health count of a system job's deployment",
        since: SYSTEM_DEPLOYMENTS,
        fix: Some((Version::new(1, 11, 3), 27497)),
        rules: &[Rule::Deployment],
        shows_in: |view, job| {
            job.scheduler == Scheduler::System && counts_too_few_healthy(view, job)
        },
    },
    KnownBug {
        title: "service registrations follow the node's status, so those of a lost allocation can stay",
        since: ALWAYS,
        fix: Some((Version::new(1, 10, 4), 26424)),
        rules: &[Rule::Services],
        shows_in: |view, job| registered(view, job).any(|(_, status)| status == Some("lost")),
    },
    KnownBug {
        title: "service registrations outlive their allocation",
        since: ALWAYS,
        fix: Some((Version::new(1, 8, 0), 20590)),
        rules: &[Rule::Services],
        shows_in: |view, job| {
            registered(view, job)
                .any(|(_, status)| matches!(status, None | Some("complete" | "failed")))
        },
    },
];

/// Returns a job's service registrations, each with the client status of its allocation, if that still exists.
fn registered<'v>(
    view: &'v View,
    job: &'v Job,
) -> impl Iterator<Item = (&'v Registration, Option<&'v str>)> {
    view.registrations_of(job).map(|service| {
        let alloc = view
            .allocations
            .iter()
            .find(|alloc| alloc.id == service.alloc_id);
        (service, alloc.map(|alloc| alloc.client_status.as_str()))
    })
}

fn is_updated_in_place(view: &View, job: &Job, alloc: &Alloc) -> bool {
    alloc.job_version == job.version
        && view
            .deployment_of(job)
            .is_some_and(|deployment| alloc.create_index < deployment.create_index)
}

fn counts_too_few_healthy(view: &View, job: &Job) -> bool {
    let healthy = view.allocations_of(job).filter(|alloc| {
        alloc.is_running() && alloc.job_version == job.version && alloc.health() == Some(true)
    });
    view.deployment_of(job).is_some_and(|deployment| {
        let groups = deployment.task_groups.values();
        groups
            .map(|group| group.healthy_allocs as usize)
            .sum::<usize>()
            < healthy.count()
    })
}

fn lacks_canaries_and_old_allocations(view: &View, job: &Job) -> bool {
    let mut groups = view
        .deployment_of(job)
        .into_iter()
        .flat_map(|deployment| &deployment.task_groups);
    groups.any(|(name, state)| {
        let mut running = view
            .allocations_of(job)
            .filter(|alloc| alloc.is_running() && alloc.task_group == *name);
        !state.promoted
            && state.placed_canaries.len() < state.desired_canaries as usize
            && running.all(|alloc| alloc.job_version == job.version)
    })
}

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
