//! What must be true of a cluster that has nothing left to do. Everything here is a pure function of a [`View`].

use rehearse_nomad::client::types::{DeploymentStatus, EvalStatus, JobStatus};
use rehearse_nomad::lists::tally;
use serde::{Deserialize, Serialize};

use super::feasibility::{DIMENSIONS, booked_on, collisions, is_feasible, unmet_constraint};
use super::objects::{Alloc, Group, Presence, SettledProbeJob};
use super::view::View;
use super::wanted::Wanted;
use crate::probe::deployment::in_words;

/// A rule that must hold on a cluster whose scheduler has nothing left to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SchedulerRule {
    Clients,
    Drain,
    Evaluations,
    Names,
    Health,
    Blocked,
    Deployment,
    Count,
    Version,
    Constraints,
    Capacity,
    Services,
    Status,
    Timers,
    Placement,
}

impl SchedulerRule {
    /// Returns whether it is broken by an allocation that does not work or is missing, for which Nomad may have a reason.
    pub(super) fn can_have_reasons(self) -> bool {
        matches!(
            self,
            Self::Clients
                | Self::Evaluations
                | Self::Health
                | Self::Blocked
                | Self::Deployment
                | Self::Count
                | Self::Version
        )
    }
}

impl std::fmt::Display for SchedulerRule {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}

/// Causes come before their effects, because only the first broken rule of a job is reported.
pub(super) const RULES: [SchedulerRule; 15] = [
    SchedulerRule::Clients,
    SchedulerRule::Drain,
    SchedulerRule::Evaluations,
    SchedulerRule::Names,
    SchedulerRule::Health,
    SchedulerRule::Blocked,
    SchedulerRule::Deployment,
    SchedulerRule::Count,
    SchedulerRule::Version,
    SchedulerRule::Constraints,
    SchedulerRule::Capacity,
    SchedulerRule::Services,
    SchedulerRule::Status,
    SchedulerRule::Timers,
    SchedulerRule::Placement,
];

pub(super) fn first_broken(
    view: &View,
    job: &SettledProbeJob,
    wanted: &Wanted<'_>,
) -> Option<(SchedulerRule, String)> {
    RULES.into_iter().find_map(|rule| {
        let of_job = match rule {
            SchedulerRule::Clients => clients(view, job),
            SchedulerRule::Drain => drain(view, job),
            SchedulerRule::Evaluations => evaluations(view, job),
            SchedulerRule::Names => names(view, job),
            SchedulerRule::Deployment => deployment(view, job, wanted),
            SchedulerRule::Count => unwanted(view, job),
            SchedulerRule::Constraints => constraints(view, job, wanted),
            SchedulerRule::Capacity => capacity(view, job),
            SchedulerRule::Services => services(view, job),
            SchedulerRule::Status => status(view, job),
            SchedulerRule::Timers => timers(view, job),
            SchedulerRule::Placement => placement(view, job, wanted),
            SchedulerRule::Health | SchedulerRule::Blocked | SchedulerRule::Version => None,
        };
        Some((rule, of_job.or_else(|| wanted.broken(rule))?))
    })
}

/// Returns whether a client, the drainer or a scheduler still owes the job a reaction.
pub(super) fn is_in_progress(view: &View, job: &SettledProbeJob) -> bool {
    let is_deploying = view
        .deployment_of(job)
        .is_some_and(|deployment| deployment.status == DeploymentStatus::Running);
    let awaits_health = is_deploying
        && view.allocations_of(job).any(|alloc| {
            view.runs(alloc) && alloc.job_version == job.version && alloc.health().is_none()
        });
    // The broker delays the retry of an evaluation by 20 s and more.
    let checks = [clients, drain, evaluations];
    awaits_health || checks.iter().any(|check| check(view, job).is_some())
}

fn clients(view: &View, job: &SettledProbeJob) -> Option<String> {
    view.allocations_of(job)
        .filter(|alloc| alloc.is_live())
        .find_map(|alloc| {
            let (name, client, status) = (&alloc.name, &alloc.node_name, &alloc.client_status);
            if view.faulty.contains(client) {
                let is_unnoticed = !view.is_unknown(alloc) && !alloc.is_told_to_stop();
                return is_unnoticed.then(|| {
                    format!("`{name}` is listed as {status}, but `{client}` has an active fault")
                });
            }
            let desired = &alloc.desired_status;
            (!alloc.is_running()).then(|| {
                format!("`{name}` is {status} on `{client}`, with desired status {desired}")
            })
        })
}

fn drain(view: &View, job: &SettledProbeJob) -> Option<String> {
    let alloc = view.allocations_of(job).find(|alloc| {
        alloc.is_running() && view.node_of(alloc).is_some_and(|node| node.info.drain)
    })?;
    Some(format!(
        "`{}` still runs on `{}`, which is draining",
        alloc.name, alloc.node_name
    ))
}

fn evaluations(view: &View, job: &SettledProbeJob) -> Option<String> {
    let mut all = view.evaluations_of(job);
    let has_work = all.any(|eval| eval.status == EvalStatus::Pending && !eval.is_delayed());
    has_work.then(|| "the scheduler has work left".to_owned())
}

fn names(view: &View, job: &SettledProbeJob) -> Option<String> {
    // A canary has the name of the allocation that it will replace, and a system job has one name on all nodes.
    let running = view
        .allocations_of(job)
        .filter(|alloc| alloc.is_running() && alloc.job_version == job.version);
    let slots = running.map(|alloc| {
        (
            &alloc.name,
            alloc.is_canary(),
            job.is_per_node().then_some(&alloc.node_id),
        )
    });
    let ((name, ..), times) = tally(slots).into_iter().find(|(_, times)| *times > 1)?;
    Some(format!("`{name}` runs {times} times"))
}

/// A deployment may stand still only while an allocation waits.
fn deployment(view: &View, job: &SettledProbeJob, wanted: &Wanted<'_>) -> Option<String> {
    let deployment = view.deployment_of(job)?;
    let is_right = match deployment.status {
        DeploymentStatus::Successful | DeploymentStatus::Cancelled => true,
        DeploymentStatus::Failed => view.has_failed_rightly(job),
        _ => !wanted.waits().is_empty(),
    };
    (!is_right).then(|| in_words(deployment))
}

fn unwanted(view: &View, job: &SettledProbeJob) -> Option<String> {
    let groups = job.wanted_groups();
    let alloc = view.allocations_of(job).find(|alloc| {
        alloc.is_running() && groups.iter().all(|group| group.name != alloc.task_group)
    })?;
    let why = match job.presence {
        Presence::Registered => "its group is stopped or removed",
        Presence::Purged | Presence::Missing => "its job is not registered",
    };
    Some(format!("`{}` runs, but {why}", alloc.name))
}

/// Returns the running allocations of a job's current version, with their groups.
fn current<'v>(
    view: &'v View,
    job: &'v SettledProbeJob,
) -> impl Iterator<Item = (&'v Group, &'v Alloc)> {
    let all = job.wanted_groups().iter().flat_map(move |group| {
        view.allocations_in(job, group)
            .map(move |alloc| (group, alloc))
    });
    all.filter(|(_, alloc)| alloc.is_running() && alloc.job_version == job.version)
}

fn constraints(view: &View, job: &SettledProbeJob, wanted: &Wanted<'_>) -> Option<String> {
    current(view, job).find_map(|(group, alloc)| {
        let node = view.node_of(alloc)?;
        // An older version may not have had the constraint.
        let collides = collisions(view, job, group, node) > 1 && wanted.waits().is_empty();
        let unmet = if collides {
            "distinct_hosts".to_owned()
        } else {
            unmet_constraint(job, group, node)?
        };
        Some(format!(
            "`{}` runs on `{}`, against `{unmet}`",
            alloc.name, alloc.node_name
        ))
    })
}

/// An overbooked node counts against the job with the largest allocation there.
fn capacity(view: &View, job: &SettledProbeJob) -> Option<String> {
    for node in &view.nodes {
        for resource in &DIMENSIONS {
            let excess = -resource.free(view, node);
            let largest = booked_on(view, node).max_by_key(|alloc| resource.taken_by(alloc));
            if excess > 0 && largest.is_some_and(|alloc| alloc.job() == job.name()) {
                return Some(format!(
                    "`{}` is overbooked by {excess} {}",
                    node.info.name, resource.unit
                ));
            }
        }
    }
    None
}

fn services(view: &View, job: &SettledProbeJob) -> Option<String> {
    let own = view.registrations_of(job);
    let registered = tally(own.map(|registration| &registration.alloc_id));
    for id in registered.keys() {
        if !view
            .allocations_of(job)
            .any(|alloc| alloc.id == **id && alloc.is_live())
        {
            return Some(format!(
                "a service is still registered for the allocation {id:.8}, which has ended"
            ));
        }
    }
    current(view, job).find_map(|(group, alloc)| {
        let wanted = group
            .services_of(alloc)
            .filter(|service| service.provider == "nomad")
            .count();
        let actual = registered.get(&alloc.id).copied().unwrap_or_default();
        (actual != wanted).then(|| {
            format!(
                "`{}` has {actual} service registrations, not {wanted}",
                alloc.name
            )
        })
    })
}

fn status(view: &View, job: &SettledProbeJob) -> Option<String> {
    let runs = view.allocations_of(job).any(|alloc| alloc.is_running());
    let has_work = view
        .evaluations_of(job)
        .any(|eval| matches!(eval.status, EvalStatus::Pending | EvalStatus::Blocked));
    match job.status {
        _ if job.presence == Presence::Missing => {
            Some("it was submitted and never stopped, but is not registered".to_owned())
        }
        JobStatus::Dead | JobStatus::Pending if runs => Some(format!(
            "its status is {}, but an allocation runs",
            job.status
        )),
        JobStatus::Pending if !has_work => {
            Some("its status is pending, but no evaluation is".to_owned())
        }
        _ => None,
    }
}

/// An allocation with a follow-up evaluation is not rescheduled before that is due.
fn timers(view: &View, job: &SettledProbeJob) -> Option<String> {
    let mut running = view.allocations_of(job).filter(|alloc| view.runs(alloc));
    let alloc = running.find(|alloc| {
        view.evaluations_of(job)
            .any(|eval| eval.id == alloc.followup_eval_id && eval.status == EvalStatus::Pending)
    })?;
    Some(format!(
        "`{}` runs, but its follow-up evaluation is still pending",
        alloc.name
    ))
}

/// A placement failure makes `nomad job run` exit with 2, so it needs a true reason, as a blocked evaluation does.
fn placement(view: &View, job: &SettledProbeJob, wanted: &Wanted<'_>) -> Option<String> {
    let eval = view.evaluations_of(job).last()?;
    if eval.triggered_by != "job-register" {
        return None;
    }
    let (group, _) = current(view, job).find(|(group, alloc)| {
        eval.failed_tg_allocs.contains_key(&group.name)
            && !wanted.waits_in(&group.name)
            && view
                .node_of(alloc)
                .is_some_and(|node| is_feasible(view, job, group, node))
    })?;
    Some(format!(
        "its evaluation reports a placement failure, but the group `{}` lacks no allocation",
        group.name
    ))
}
