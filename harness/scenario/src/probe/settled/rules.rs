//! What must be true of a cluster that has nothing left to do. Everything here is a pure function of a [`View`].

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::feasibility::{
    DIMENSIONS, booked_on, collisions, has_room, has_unmodelled_reason, is_feasible,
    unmet_constraint,
};
use super::view::{Alloc, Group, Job, Node, Scheduler, View};
use crate::lists::tally;
use crate::probe::deployment::{in_words, lacks_healthy_canaries, needs_promotion};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Rule {
    Clients,
    Drain,
    Evaluations,
    Names,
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

impl std::fmt::Display for Rule {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}

/// Returns how a job breaks a rule.
type Check = fn(&View, &Job) -> Option<String>;

/// Causes come before their effects, because only the first broken rule of a job is reported.
pub(super) const RULES: [(Rule, Check); 14] = [
    (Rule::Clients, clients),
    (Rule::Drain, drain),
    (Rule::Evaluations, evaluations),
    (Rule::Names, names),
    (Rule::Blocked, blocked),
    (Rule::Deployment, deployment),
    (Rule::Count, count),
    (Rule::Version, version),
    (Rule::Constraints, constraints),
    (Rule::Capacity, capacity),
    (Rule::Services, services),
    (Rule::Status, status),
    (Rule::Timers, timers),
    (Rule::Placement, placement),
];

pub(super) fn first_broken(view: &View, job: &Job) -> Option<(Rule, String)> {
    RULES
        .iter()
        .find_map(|(rule, check)| Some((*rule, check(view, job)?)))
}

/// Returns whether a client, the drainer or a scheduler still owes the job a reaction.
pub(super) fn is_in_progress(view: &View, job: &Job) -> bool {
    let is_deploying = view
        .deployment_of(job)
        .is_some_and(|deployment| deployment.status == "running");
    let awaits_health = is_deploying
        && view.allocations_of(job).any(|alloc| {
            fills_slot(view, job, alloc)
                && alloc.job_version == job.version
                && alloc.health().is_none()
        });
    // The broker delays the retry of an evaluation by 20 s and more.
    let checks: [Check; 3] = [clients, drain, evaluations];
    awaits_health || checks.iter().any(|check| check(view, job).is_some())
}

/// Returns why a job rightly has fewer allocations of its current version than it asks for.
pub(super) fn waits_for(view: &View, job: &Job) -> Option<String> {
    for group in groups(job) {
        // Nomad does not always keep a blocked evaluation. Whether it tries again shows once there is room.
        let is_short = of_group(view, job, group)
            .filter(|alloc| fills_slot(view, job, alloc))
            .count()
            < group.count;
        if (is_short || is_blocked(view, job))
            && lacks_placement(view, job, group)
            && room_for(view, job, group).is_none()
        {
            return Some(format!("a node for its group `{}`", group.name));
        }
    }
    let deployment = view.deployment_of(job);
    let is_deploying = deployment.is_some_and(|deployment| deployment.status == "running");
    for group in groups(job) {
        let keeps_slot = is_deploying || group.disconnect["Replace"] == false;
        if keeps_slot
            && let Some(alloc) = of_group(view, job, group).find(|alloc| view.is_unknown(alloc))
        {
            return Some(format!("`{}` to reconnect", alloc.node_name));
        }
    }
    let deployment = deployment?;
    let mut strategies = job
        .task_groups
        .iter()
        .filter_map(|group| group.update.as_ref());
    let is_manual = strategies.any(|update| update.canary > 0 && !update.auto_promote);
    if is_deploying
        && is_manual
        && needs_promotion(deployment)
        && !lacks_healthy_canaries(deployment)
    {
        return Some("a promotion".to_owned());
    }
    // One unhealthy allocation fails the deployment of a system job, even if a drain has stopped it.
    if is_per_node(job)
        && deployment.status == "failed"
        && !view.allocations_of(job).any(Alloc::is_wrongly_unhealthy)
    {
        return Some("a new version, because its deployment has failed".to_owned());
    }
    (deployment.status == "paused").then(|| "its deployment to be resumed".to_owned())
}

/// Returns the groups that should have allocations.
fn groups(job: &Job) -> &[Group] {
    if job.stop || job.is_parent() {
        &[]
    } else {
        &job.task_groups
    }
}

fn of_group<'v>(
    view: &'v View,
    job: &'v Job,
    group: &'v Group,
) -> impl Iterator<Item = &'v Alloc> + Clone {
    view.allocations_of(job)
        .filter(|alloc| alloc.task_group == group.name)
}

fn is_per_node(job: &Job) -> bool {
    matches!(job.scheduler, Scheduler::System | Scheduler::Sysbatch)
}

fn is_batch(job: &Job) -> bool {
    matches!(job.scheduler, Scheduler::Batch | Scheduler::Sysbatch)
}

fn fills_slot(view: &View, job: &Job, alloc: &Alloc) -> bool {
    alloc.is_running() && !view.is_unknown(alloc)
        || is_batch(job) && alloc.client_status == "complete"
}

fn is_blocked(view: &View, job: &Job) -> bool {
    view.evaluations_of(job)
        .any(|eval| eval.info.status == "blocked")
}

/// Returns the nodes that should, but do not, have the current version of a system job's group.
fn uncovered<'v>(view: &'v View, job: &'v Job, group: &'v Group) -> impl Iterator<Item = &'v Node> {
    view.nodes.iter().filter(move |node| {
        is_feasible(view, job, group, node)
            && !of_group(view, job, group).any(|alloc| {
                alloc.node_id == node.info.id
                    && fills_slot(view, job, alloc)
                    && alloc.job_version == job.version
            })
    })
}

fn lacks_placement(view: &View, job: &Job, group: &Group) -> bool {
    if is_per_node(job) {
        return uncovered(view, job, group).next().is_some();
    }
    let canaries = view
        .deployment_of(job)
        .and_then(|deployment| deployment.task_groups.get(&group.name))
        .filter(|state| !state.promoted)
        .map_or(0, |state| state.desired_canaries as usize);
    let placed = of_group(view, job, group)
        .filter(|alloc| fills_slot(view, job, alloc) && !alloc.is_told_to_stop());
    let current = placed
        .clone()
        .filter(|alloc| alloc.job_version == job.version);
    current.count() < group.count || placed.count() < group.count + canaries
}

/// Returns a node on which the scheduler could place what a group lacks.
fn room_for<'v>(view: &'v View, job: &'v Job, group: &'v Group) -> Option<&'v Node> {
    if has_unmodelled_reason(view, job, group) {
        return None;
    }
    if !is_per_node(job) {
        return view
            .nodes
            .iter()
            .find(|node| has_room(view, job, group, node));
    }
    // One full node can hold up the rollout on the others.
    let nodes = Vec::from_iter(uncovered(view, job, group));
    nodes
        .first()
        .copied()
        .filter(|_| nodes.iter().all(|node| has_room(view, job, group, node)))
}

fn clients(view: &View, job: &Job) -> Option<String> {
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

fn drain(view: &View, job: &Job) -> Option<String> {
    let alloc = view.allocations_of(job).find(|alloc| {
        alloc.is_running() && view.node_of(alloc).is_some_and(|node| node.info.drain)
    })?;
    Some(format!(
        "`{}` still runs on `{}`, which is draining",
        alloc.name, alloc.node_name
    ))
}

fn evaluations(view: &View, job: &Job) -> Option<String> {
    let eval = view
        .evaluations_of(job)
        .find(|eval| eval.info.status == "pending" && !eval.is_delayed())?;
    Some(format!(
        "an evaluation for {} is pending",
        eval.info.triggered_by
    ))
}

fn names(view: &View, job: &Job) -> Option<String> {
    // A canary has the name of the allocation that it will replace, and a system job has one name on all nodes.
    let running = view
        .allocations_of(job)
        .filter(|alloc| alloc.is_running() && alloc.job_version == job.version);
    let slots = running.map(|alloc| {
        (
            &alloc.name,
            alloc.is_canary(),
            is_per_node(job).then_some(&alloc.node_id),
        )
    });
    let ((name, ..), times) = tally(slots).into_iter().find(|(_, times)| *times > 1)?;
    Some(format!("`{name}` runs {times} times"))
}

fn blocked(view: &View, job: &Job) -> Option<String> {
    if !is_blocked(view, job) || waits_for(view, job).is_some() {
        return None;
    }
    let group = groups(job)
        .iter()
        .find(|group| lacks_placement(view, job, group))?;
    let node = room_for(view, job, group)?;
    Some(format!(
        "an evaluation is blocked, but `{}` has room for the group `{}`",
        node.info.name, group.name
    ))
}

fn deployment(view: &View, job: &Job) -> Option<String> {
    let deployment = view.deployment_of(job)?;
    let has_ended_well = matches!(deployment.status.as_str(), "successful" | "cancelled");
    (!has_ended_well && waits_for(view, job).is_none()).then(|| in_words(deployment))
}

fn count(view: &View, job: &Job) -> Option<String> {
    let mut running = view.allocations_of(job).filter(|alloc| alloc.is_running());
    if let Some(alloc) = running.find(|alloc| {
        groups(job)
            .iter()
            .all(|group| group.name != alloc.task_group)
    }) {
        return Some(format!(
            "`{}` runs, but its group is stopped or removed",
            alloc.name
        ));
    }
    if waits_for(view, job).is_some() {
        return None;
    }
    groups(job).iter().find_map(|group| {
        let (name, wanted) = (&group.name, group.count);
        let filled = of_group(view, job, group).filter(|alloc| fills_slot(view, job, alloc));
        let actual = match job.scheduler {
            Scheduler::Service => filled.count(),
            // Every version runs again, and a lower count leaves what is complete.
            Scheduler::Batch => BTreeSet::from_iter(filled.map(|alloc| &alloc.name))
                .len()
                .min(wanted),
            // It runs on the nodes that were there at its launch.
            Scheduler::Sysbatch => return None,
            Scheduler::System => {
                let node = uncovered(view, job, group).next().filter(|_| wanted > 0)?;
                return Some(format!(
                    "version {} of the group `{name}` does not run on `{}`",
                    job.version, node.info.name
                ));
            }
        };
        (actual != wanted).then(|| {
            format!("the group `{name}` has {actual} allocations, and a count of {wanted}")
        })
    })
}

fn version(view: &View, job: &Job) -> Option<String> {
    // A system job is updated only on eligible nodes, which `count` covers.
    if is_per_node(job) || waits_for(view, job).is_some() {
        return None;
    }
    let old = view
        .allocations_of(job)
        .find(|alloc| alloc.is_running() && alloc.job_version != job.version)?;
    Some(format!(
        "`{}` runs version {}, not {}",
        old.name, old.job_version, job.version
    ))
}

/// Returns the running allocations of a job's current version, with their groups.
fn current<'v>(view: &'v View, job: &'v Job) -> impl Iterator<Item = (&'v Group, &'v Alloc)> {
    let all = groups(job)
        .iter()
        .flat_map(move |group| of_group(view, job, group).map(move |alloc| (group, alloc)));
    all.filter(|(_, alloc)| alloc.is_running() && alloc.job_version == job.version)
}

fn constraints(view: &View, job: &Job) -> Option<String> {
    current(view, job).find_map(|(group, alloc)| {
        let node = view.node_of(alloc)?;
        // An older version may not have had the constraint.
        let collides = collisions(view, job, group, node) > 1 && waits_for(view, job).is_none();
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
fn capacity(view: &View, job: &Job) -> Option<String> {
    for node in &view.nodes {
        for resource in &DIMENSIONS {
            let excess = -resource.free(view, node);
            let largest = booked_on(view, node).max_by_key(|alloc| resource.taken_by(alloc));
            if excess > 0 && largest.is_some_and(|alloc| alloc.job_id == job.id) {
                return Some(format!(
                    "`{}` is overbooked by {excess} {}",
                    node.info.name, resource.unit
                ));
            }
        }
    }
    None
}

fn services(view: &View, job: &Job) -> Option<String> {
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
        let tasks = group.tasks.iter();
        let running = tasks.filter(|task| {
            alloc
                .task_states
                .get(&task.name)
                .is_some_and(|task| task.state == "running")
        });
        let declared = group
            .services
            .iter()
            .chain(running.flat_map(|task| &task.services));
        let wanted = declared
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

fn status(view: &View, job: &Job) -> Option<String> {
    let runs = view.allocations_of(job).any(|alloc| alloc.is_running());
    let has_work = view
        .evaluations_of(job)
        .any(|eval| matches!(eval.info.status.as_str(), "pending" | "blocked"));
    match job.status.as_str() {
        "dead" | "pending" if runs => Some(format!(
            "its status is {}, but an allocation runs",
            job.status
        )),
        "pending" if !has_work => Some("its status is pending, but no evaluation is".to_owned()),
        _ => None,
    }
}

/// An allocation with a follow-up evaluation is not rescheduled before that is due.
fn timers(view: &View, job: &Job) -> Option<String> {
    let mut running = view
        .allocations_of(job)
        .filter(|alloc| alloc.is_running() && !view.is_unknown(alloc));
    let alloc = running.find(|alloc| {
        view.evaluations_of(job)
            .any(|eval| eval.info.id == alloc.followup_eval_id && eval.info.status == "pending")
    })?;
    Some(format!(
        "`{}` runs, but its follow-up evaluation is still pending",
        alloc.name
    ))
}

/// A placement failure makes `nomad job run` exit with 2, so it needs a true reason, as a blocked evaluation does.
fn placement(view: &View, job: &Job) -> Option<String> {
    let eval = &view.evaluations_of(job).last()?.info;
    if eval.triggered_by != "job-register" || waits_for(view, job).is_some() {
        return None;
    }
    let (group, _) = current(view, job).find(|(group, alloc)| {
        eval.failed_tg_allocs.contains_key(&group.name)
            && view
                .node_of(alloc)
                .is_some_and(|node| is_feasible(view, job, group, node))
    })?;
    Some(format!(
        "its evaluation reports a placement failure, but the group `{}` lacks no allocation",
        group.name
    ))
}
