//! Nomad's known bugs, each with the state that it leaves behind. A match names a failure, and never excuses it.

use rehearse_nomad::client::types::{
    ClientStatus, DeploymentState, DeploymentStatus, JobStatus, NodeStatus,
};
use semver::Version;

use super::feasibility::{CPU, booked_on};
use super::objects::{Alloc, Group, Presence, Registration, Scheduler, SettledProbeJob};
use super::rules::SchedulerRule;
use super::view::View;

pub struct KnownBug {
    /// It identifies the bug in stored reports, so it must not change, and has no parentheses.
    title: &'static str,
    /// The first affected version, as far as it is known.
    since: Version,
    pub(super) fix: Fix,
    rules: &'static [SchedulerRule],
    shows_in: fn(&View, &SettledProbeJob) -> bool,
}

pub(super) enum Fix {
    /// The first fixed version, and the pull request that Nomad's changelog links to.
    In(Version, u32),
    /// The built-in scenario that shows the bug, and Nomad's issue if there is one.
    Unknown(&'static str, Option<u32>),
}

const NOT_REPLACED: &str =
    "an allocation that fails during its deployment without becoming unhealthy is not replaced";
/// What stored reports may call [`NOT_REPLACED`].
const FORMER_TITLES: [&str; 2] = [
    "a healthy allocation that fails during its deployment is not replaced",
    "an allocation that is updated in place as it fails is not replaced",
];

const ALWAYS: Version = Version::new(0, 0, 0);
const SYSTEM_DEPLOYMENTS: Version = Version::new(1, 11, 0);

/// The first match counts. Those without a fix come first, so that none of them is taken for one that an upgrade fixes.
pub(super) static KNOWN_BUGS: &[KnownBug] = &[
    KnownBug {
        title: "an allocation that is updated in place as it starts never becomes healthy",
        since: ALWAYS,
        fix: Fix::Unknown("bug-updated-while-starting", None),
        rules: &[SchedulerRule::Deployment],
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
        title: "`auto_promote` hangs after a healthy canary is replaced",
        since: ALWAYS,
        fix: Fix::Unknown("bug-auto-promote-hangs", None),
        rules: &[SchedulerRule::Deployment],
        shows_in: |view, job| {
            with_canaries(view, job).any(|(group, state)| {
                let healthy = view.allocations_in(job, group).filter(|alloc| {
                    alloc.is_healthy() && state.placed_canaries.contains(&alloc.id)
                });
                group
                    .update
                    .as_ref()
                    .is_some_and(|update| update.auto_promote)
                    && healthy.count() > state.desired_canaries as usize
            })
        },
    },
    KnownBug {
        title: NOT_REPLACED,
        since: ALWAYS,
        fix: Fix::Unknown("bug-failed-not-replaced", None),
        rules: &[SchedulerRule::Count, SchedulerRule::Deployment],
        shows_in: has_unmarked_failure,
    },
    KnownBug {
        title: "a deployment waits for canaries that are never placed, once the old allocations are gone",
        since: ALWAYS,
        fix: Fix::Unknown("bug-canaries-never-placed", None),
        rules: &[SchedulerRule::Count, SchedulerRule::Deployment],
        shows_in: lacks_canaries_and_old_allocations,
    },
    KnownBug {
        title: "before a promotion, an old allocation that is disconnected is never replaced",
        since: ALWAYS,
        fix: Fix::Unknown("bug-disconnected-before-promotion", Some(16644)),
        rules: &[
            SchedulerRule::Count,
            SchedulerRule::Deployment,
            SchedulerRule::Blocked,
        ],
        shows_in: |view, job| {
            unreplaced_before_promotion(view, job).any(|(_, alloc)| view.is_unknown(alloc))
        },
    },
    KnownBug {
        title: "before a promotion, an old allocation that ends and finds no node at first is never replaced",
        since: ALWAYS,
        fix: Fix::Unknown("bug-lost-before-promotion", Some(8671)),
        rules: &[
            SchedulerRule::Count,
            SchedulerRule::Deployment,
            SchedulerRule::Blocked,
        ],
        shows_in: |view, job| {
            unreplaced_before_promotion(view, job)
                .any(|(group, alloc)| !alloc.is_live() && view.has_failed_to_place(job, group))
        },
    },
    KnownBug {
        title: "the services of a purged job stay registered on a disconnected node",
        since: ALWAYS,
        fix: Fix::Unknown("bug-purged-service-stays", None),
        rules: &[SchedulerRule::Services],
        shows_in: |view, job| {
            registered(view, job).any(|(service, status)| {
                let node = view
                    .nodes
                    .iter()
                    .find(|node| node.info.id == service.node_id);
                // A disconnected node is down once it has no allocation left.
                match node.map(|node| &node.info.status) {
                    Some(NodeStatus::Disconnected) => {
                        status.is_none() || job.presence == Presence::Purged
                    }
                    Some(NodeStatus::Down) => status.is_none() && job.presence == Presence::Purged,
                    _ => false,
                }
            })
        },
    },
    KnownBug {
        title: "a system job does not return to a node on which it has run",
        since: Version::new(1, 11, 2),
        fix: Fix::In(Version::new(1, 11, 3), 27499),
        rules: &[SchedulerRule::Count],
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
        fix: Fix::In(Version::new(1, 11, 3), 27516),
        rules: &[SchedulerRule::Status],
        shows_in: |view, job| {
            job.status == JobStatus::Pending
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
        fix: Fix::In(Version::new(1, 10, 2), 25923),
        rules: &[
            SchedulerRule::Count,
            SchedulerRule::Deployment,
            SchedulerRule::Timers,
        ],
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
        fix: Fix::In(Version::new(1, 9, 2), 24297),
        rules: &[SchedulerRule::Capacity],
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
        fix: Fix::In(Version::new(1, 10, 2), 25850),
        rules: &[SchedulerRule::Placement],
        shows_in: |_, job| job.scheduler == Scheduler::System,
    },
    KnownBug {
        title: "a plan overwrites the health count of a system job's deployment",
        since: SYSTEM_DEPLOYMENTS,
        fix: Fix::In(Version::new(1, 11, 3), 27497),
        rules: &[SchedulerRule::Deployment],
        shows_in: |view, job| {
            job.scheduler == Scheduler::System && counts_too_few_healthy(view, job)
        },
    },
    KnownBug {
        title: "service registrations follow the node's status, so those of a lost allocation can stay",
        since: ALWAYS,
        fix: Fix::In(Version::new(1, 10, 4), 26424),
        rules: &[SchedulerRule::Services],
        shows_in: |view, job| {
            registered(view, job).any(|(_, status)| status == Some(&ClientStatus::Lost))
        },
    },
    KnownBug {
        title: "service registrations outlive their allocation",
        since: ALWAYS,
        fix: Fix::In(Version::new(1, 8, 0), 20590),
        rules: &[SchedulerRule::Services],
        shows_in: |view, job| {
            registered(view, job).any(|(_, status)| {
                matches!(
                    status,
                    None | Some(ClientStatus::Complete | ClientStatus::Failed)
                )
            })
        },
    },
];

/// Returns a job's service registrations, each with the client status of its allocation, if that still exists.
fn registered<'v>(
    view: &'v View,
    job: &'v SettledProbeJob,
) -> impl Iterator<Item = (&'v Registration, Option<&'v ClientStatus>)> {
    view.registrations_of(job).map(|service| {
        let alloc = view
            .allocations
            .iter()
            .find(|alloc| alloc.id == service.alloc_id);
        (service, alloc.map(|alloc| &alloc.client_status))
    })
}

fn is_updated_in_place(view: &View, job: &SettledProbeJob, alloc: &Alloc) -> bool {
    alloc.job_version == job.version
        && view
            .deployment_of(job)
            .is_some_and(|deployment| alloc.create_index < deployment.create_index)
}

fn counts_too_few_healthy(view: &View, job: &SettledProbeJob) -> bool {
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

/// Returns the groups of a service whose running deployment has not promoted their canaries.
fn with_canaries<'v>(
    view: &'v View,
    job: &'v SettledProbeJob,
) -> impl Iterator<Item = (&'v Group, &'v DeploymentState)> {
    let deployment = view.deployment_of(job).filter(|deployment| {
        deployment.status == DeploymentStatus::Running && job.scheduler == Scheduler::Service
    });
    job.task_groups.iter().filter_map(move |group| {
        let state = deployment?.task_groups.get(&group.name)?;
        (state.desired_canaries > 0 && !state.promoted).then_some((group, state))
    })
}

fn lacks_canaries_and_old_allocations(view: &View, job: &SettledProbeJob) -> bool {
    with_canaries(view, job).any(|(group, state)| {
        let mut running = view
            .allocations_in(job, group)
            .filter(|alloc| alloc.is_running());
        state.placed_canaries.len() < state.desired_canaries as usize
            && running.all(|alloc| alloc.job_version == job.version)
    })
}

fn is_replaced(view: &View, job: &SettledProbeJob, alloc: &Alloc) -> bool {
    !alloc.next_allocation.is_empty()
        || view.allocations_of(job).any(|other| {
            view.runs(other) && other.name == alloc.name && other.is_canary() == alloc.is_canary()
        })
}

/// Returns the old allocations that should have been replaced.
fn unreplaced_before_promotion<'v>(
    view: &'v View,
    job: &'v SettledProbeJob,
) -> impl Iterator<Item = (&'v Group, &'v Alloc)> {
    let all = with_canaries(view, job).flat_map(|(group, _)| {
        view.allocations_in(job, group)
            .map(move |alloc| (group, alloc))
    });
    all.filter(|(group, alloc)| {
        let is_old = !alloc.is_canary() && !view.is_of_deployment(job, alloc);
        let keeps_place = view.is_unknown(alloc) && group.disconnect["Replace"] == false;
        is_old && !keeps_place && alloc.awaits_replacement() && !is_replaced(view, job, alloc)
    })
}

/// During a deployment, the scheduler replaces only what the deployment has marked, and that marks only what is unhealthy.
fn has_unmarked_failure(view: &View, job: &SettledProbeJob) -> bool {
    let Some(deployment) = view
        .deployment_of(job)
        .filter(|_| job.scheduler == Scheduler::Service)
    else {
        return false;
    };
    view.allocations_of(job).any(|alloc| {
        alloc.client_status == ClientStatus::Failed
            && alloc.job_version == job.version
            && (deployment.status == DeploymentStatus::Running
                || alloc.modify_index < deployment.modify_index)
            && alloc.health() != Some(false)
            && alloc.followup_eval_id.is_empty()
            && alloc.desired_transition["Reschedule"] != true
            && !is_replaced(view, job, alloc)
    })
}

/// Returns the bug of this version that a violation looks like.
pub(super) fn identify(
    version: &Version,
    rule: SchedulerRule,
    view: &View,
    job: &SettledProbeJob,
) -> Option<&'static KnownBug> {
    KNOWN_BUGS.iter().find(|bug| {
        let is_affected =
            bug.since <= *version && bug.fixed_in().is_none_or(|fixed| version < fixed);
        is_affected && bug.rules.contains(&rule) && (bug.shows_in)(view, job)
    })
}

impl KnownBug {
    /// Returns the bug that a report names.
    pub fn named(name: &str) -> Option<&'static Self> {
        let title = name.split(" (").next()?;
        let title = if FORMER_TITLES.contains(&title) {
            NOT_REPLACED
        } else {
            title
        };
        KNOWN_BUGS.iter().find(|bug| bug.title == title)
    }

    pub fn title(&self) -> &'static str {
        self.title
    }

    /// Returns the version whose changelog has the fix.
    pub fn fixed_in(&self) -> Option<&Version> {
        match &self.fix {
            Fix::In(version, _) => Some(version),
            Fix::Unknown(..) => None,
        }
    }

    pub(crate) fn link(&self) -> Option<String> {
        const REPOSITORY: &str = "https://github.com/hashicorp/nomad";
        match self.fix {
            Fix::In(_, pull) => Some(format!("{REPOSITORY}/pull/{pull}")),
            Fix::Unknown(_, issue) => Some(format!("{REPOSITORY}/issues/{}", issue?)),
        }
    }
}

impl std::fmt::Display for KnownBug {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let link = self
            .link()
            .map_or(String::new(), |link| format!(": {link}"));
        match &self.fix {
            Fix::In(version, _) => write!(f, "{} (fixed in {version}{link})", self.title),
            Fix::Unknown(scenario, _) => write!(
                f,
                "{} (no fix is known; `rehearse run {scenario}` shows it{link})",
                self.title
            ),
        }
    }
}
