//! Finds the mistakes in the user's jobs, from what a run has seen: task events, failed requests and files. A job's
//! file only provides the line to change.
//!
//! `history` and `observe` ask the cluster. [`findings`] is a pure function of what they have seen.

mod crashes;
mod data;
mod gaps;
mod history;
mod observe;
mod requests;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::history::History;
pub(crate) use self::observe::{Seen, observe};
use crate::adapt::{NETWORK_TASK, is_stand_in};
use crate::failure_kind::FailureKind;
use crate::own_job::{OwnJob, Setting, Version, list_field, text_field};
use crate::report::allocations::Allocation;
use crate::report::notes::Note;
use crate::runner::RunRequest;
use crate::scenario::Scenario;
use crate::step::Step;

/// A mistake, with its cause and its place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Finding {
    pub(crate) text: String,
    /// Whether it fails the run. Otherwise it is a warning.
    pub(crate) fails: bool,
    pub(crate) kind: FailureKind,
}

impl Finding {
    fn new(text: String, fails: bool) -> Self {
        Self {
            text,
            fails,
            kind: FailureKind::MistakeInJob,
        }
    }
}

/// A group of a job, and its allocations.
struct Group<'s> {
    job: &'s OwnJob,
    name: &'s str,
    allocations: Vec<&'s Allocation>,
}

impl Seen {
    fn groups(&self) -> Vec<Group<'_>> {
        let mut groups: BTreeMap<_, Group<'_>> = BTreeMap::new();
        for alloc in &self.allocations {
            if let Some(job) = self.jobs.iter().find(|job| job.id == alloc.job) {
                let new = || Group {
                    job,
                    name: &alloc.group,
                    allocations: Vec::new(),
                };
                groups
                    .entry((&job.id, &alloc.group))
                    .or_insert_with(new)
                    .allocations
                    .push(alloc);
            }
        }
        groups.into_values().collect()
    }

    /// Returns when a fault struck the client of an allocation while it ran.
    fn struck_ms(&self, alloc: &Allocation) -> Option<f64> {
        let ran = |at_ms: f64| {
            alloc.created_ms <= at_ms && alloc.ended_ms().is_none_or(|end| end >= at_ms)
        };
        let mut hits = self
            .hits
            .iter()
            .filter(|hit| !hit.is_planned && hit.node == alloc.node);
        Some(hits.find(|hit| ran(hit.at_ms))?.at_ms)
    }
}

impl<'s> Group<'s> {
    /// Returns its name for messages, e.g. `` `web.api` ``.
    fn title(&self) -> String {
        format!("`{}.{}`", self.job.id, self.name)
    }

    fn is_updated(&self, alloc: &Allocation) -> bool {
        self.allocations
            .iter()
            .any(|other| other.version < alloc.version)
    }

    /// Returns the version of the job that an allocation runs.
    fn version(&self, alloc: &Allocation) -> &'s Version {
        if self.is_updated(alloc) {
            self.job.last()
        } else {
            &self.job.first
        }
    }

    fn place(&self, alloc: &Allocation, setting: &Setting) -> &'s str {
        self.version(alloc).lines.of(self.name, setting)
    }

    /// Returns the name of a task for messages.
    fn task_title(&self, alloc: &Allocation, task: &str) -> String {
        match alloc
            .tasks
            .keys()
            .filter(|name| *name != NETWORK_TASK)
            .count()
        {
            1 => format!("`{}`", alloc.name),
            _ => format!("task `{task}` of `{}`", alloc.name),
        }
    }
}

/// Formats milliseconds as whole seconds.
fn seconds(ms: f64) -> String {
    format!("{:.0} s", ms.max(0.0) / 1000.0)
}

/// Returns the mistakes, the most important first.
pub(crate) fn findings(seen: &Seen) -> Vec<Finding> {
    let groups = seen.groups();
    let mut incidents = Vec::new();
    for group in &groups {
        incidents.extend(crashes::incidents(seen, group));
        incidents.extend(gaps::incidents(seen, group));
        for sent in &seen.sent {
            incidents.extend(gaps::healthy_too_early(seen, group, sent));
        }
    }
    for answer in &seen.wrong_answers {
        incidents.extend(requests::wrong_answer(seen, answer));
    }
    let mut findings = requests::explain(&incidents, &seen.sent);
    findings.extend(crashes::failed_deployments(seen));
    findings.extend(gaps::unplaced(seen));
    for group in &groups {
        if let Some(text) = data::left_behind(seen, group) {
            findings.push(Finding::new(text, seen.has_failed_check));
        }
        findings.extend(crashes::killed_at_timeout(seen, group));
    }
    findings
}

/// Returns the note that says how much of the user's application a run has tested.
pub(crate) fn tested(
    scenario: &Scenario,
    request: &RunRequest,
    allocations: &[Allocation],
) -> Option<String> {
    if request.ignores_jobs {
        return Some(Note::Tested.with("your jobs did not run"));
    }
    let application = request.application.as_ref()?;
    let started = allocations.iter().flat_map(|alloc| {
        let tasks = alloc
            .tasks
            .iter()
            .filter(|(_, task)| !task.lives().is_empty());
        tasks.map(|(name, _)| (alloc.job.as_str(), alloc.group.as_str(), name.as_str()))
    });
    let started: BTreeSet<_> = started.collect();
    let (mut all, mut own) = (0, 0);
    for job in &application.jobs {
        for group in list_field(&job.first.job, "TaskGroups") {
            let name = text_field(group, "Name");
            for task in list_field(group, "Tasks")
                .iter()
                .filter(|task| task["Name"] != NETWORK_TASK)
            {
                let task_name = text_field(task, "Name");
                let is_own = !is_stand_in(task) && !is_stand_in(job.last().task(name, task_name));
                all += 1;
                own += usize::from(is_own && started.contains(&(job.id.as_str(), name, task_name)));
            }
        }
    }
    let mut text = format!("{own} of {all} tasks ran their own program");
    if own == 0 {
        text.push_str(", so this shows nothing about your programs");
    }
    let loads = scenario.steps.iter().filter_map(|step| match step {
        Step::Load(load) => Some(load.is_check),
        _ => None,
    });
    text.push_str(match loads.min() {
        Some(false) => "",
        Some(true) => "; only health checks were asked (add `--request URL`)",
        None => "; no requests were sent",
    });
    Some(Note::Tested.with(&text))
}
