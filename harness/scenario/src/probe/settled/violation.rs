//! The jobs that have broken a rule.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use rehearse_job::JobName;
use rehearse_nomad::client::types::Evaluation;
use rehearse_nomad::lists::joined_if_any;
use serde::{Deserialize, Serialize};

use super::last_seen::LastSeen;
use super::objects::{Alloc, SettledProbeJob};
use super::view::View;
use super::wanted::Wanted;
use super::{SchedulerRule, known, rules};
use crate::probe::evaluation_details;
use crate::probe::evidence::instant_of;
use crate::step::StepContext;

/// A job that breaks a rule, with the evidence, which a later garbage collection would remove.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Violation {
    pub rule: SchedulerRule,
    /// The ID under which the job was submitted, followed by `@` and its namespace unless that is the default one.
    pub job: String,
    #[serde(skip)]
    name: Option<JobName>,
    pub text: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub known_bug: Option<String>,
    /// Whether it was not compared with the known bugs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub not_compared: bool,
    /// The number of the step that found it.
    pub step: usize,
    pub allocations: Vec<String>,
    /// The numbers of the steps that acted on the job, and of the faults among them.
    #[serde(default)]
    pub steps: Vec<usize>,
    /// When each of the job's evaluations was created, in milliseconds since the start of the run, and how it ended.
    #[serde(default)]
    pub scheduled: Vec<(f64, String)>,
    #[serde(skip)]
    pub evaluations: Vec<Evaluation>,
}

/// What the checks of a run have found.
#[derive(Default)]
pub(crate) struct Violations {
    /// Those of the last look.
    pub latest: Vec<Violation>,
    /// Those that have failed a step.
    pub confirmed: Vec<Violation>,
    /// The waits that the last look has accepted, although the scenario has not expected them.
    pub accepted_waits: Vec<String>,
    /// By region.
    last_seen: BTreeMap<Option<String>, LastSeen>,
}

impl Violations {
    pub(super) fn last_seen_in(&mut self, region: Option<String>) -> &mut LastSeen {
        self.last_seen.entry(region).or_default()
    }

    /// Ends a step. If it has failed, what its last look found is confirmed. Returns whether there is any.
    pub(crate) fn end_step(&mut self, step: usize, has_failed: bool) -> bool {
        let latest = std::mem::take(&mut self.latest);
        let confirms = has_failed && !latest.is_empty();
        if confirms {
            self.confirmed
                .extend(latest.into_iter().map(|found| Violation { step, ..found }));
        }
        confirms
    }

    pub(super) fn broken_jobs(&self) -> BTreeSet<JobName> {
        self.confirmed
            .iter()
            .filter_map(|found| found.name.clone())
            .collect()
    }

    /// Returns the confirmed ones, each with the steps that led to it. `actions` are by [`Violation::job`].
    pub(crate) fn with_steps(
        &self,
        actions: &BTreeMap<String, Vec<usize>>,
        faults: &[usize],
    ) -> Vec<Violation> {
        let mut all = self.confirmed.clone();
        for found in &mut all {
            let own = actions
                .get(&found.job)
                .map(Vec::as_slice)
                .unwrap_or_default();
            let span = own.first().copied().unwrap_or_default()..found.step;
            let steps = own
                .iter()
                .chain(faults)
                .copied()
                .filter(|step| span.contains(step));
            found.steps = Vec::from_iter(BTreeSet::from_iter(steps));
        }
        all
    }
}

impl Violation {
    /// Returns the first rule that a job breaks.
    pub(super) fn find(
        context: &StepContext<'_>,
        view: &View,
        job: &SettledProbeJob,
        wanted: &Wanted<'_>,
    ) -> Option<Self> {
        let (rule, text) = rules::first_broken(view, job, wanted)?;
        let mut violation = Self::new(context, view, job, rule, text);

        // The same state can be what a user's job asks for.
        let mut registered = context.registered_jobs().into_iter();
        let is_sample = registered.any(|known| known.is_sample && known.name == job.root());
        if is_sample && let Ok(version) = context.target.engine().version.parse() {
            let bug = known::identify(&version, rule, view, job);
            violation.known_bug = bug.map(ToString::to_string);
            violation.not_compared = false;
        }
        Some(violation)
    }

    pub(super) fn new(
        context: &StepContext<'_>,
        view: &View,
        job: &SettledProbeJob,
        rule: SchedulerRule,
        mut text: String,
    ) -> Self {
        if rule.can_have_reasons() {
            text += &context.reasons_in_words(&view.reasons(job));
        }
        Self {
            rule,
            job: job.root().label(),
            name: Some(job.root()),
            text,
            known_bug: None,
            not_compared: true,
            steps: Vec::new(),
            scheduled: view
                .evaluations_of(job)
                .map(|eval| (created_ms(context, eval), describe(eval)))
                .collect(),
            step: 0,
            allocations: history(view, job),
            evaluations: view
                .evaluations_of(job)
                .map(|eval| (*eval).clone())
                .collect(),
        }
    }

    /// Returns what equal failures of other jobs and runs have in common.
    pub(crate) fn signature(&self) -> String {
        match &self.known_bug {
            Some(bug) => format!("rule `{}`, like a known bug: {bug}", self.rule),
            None if self.not_compared => format!("rule `{}`", self.rule),
            None => format!("rule `{}`, like no known bug", self.rule),
        }
    }
}

/// Describes the last allocations that the servers have removed, and all that they list.
fn history(view: &View, job: &SettledProbeJob) -> Vec<String> {
    const REMOVED_MAX: usize = 20;
    let removed = Vec::from_iter(view.removed_of(job));
    let mut lines = Vec::new();
    for alloc in &removed[removed.len().saturating_sub(REMOVED_MAX)..] {
        lines.push(format!(
            "no longer listed, last seen as {}",
            alloc.describe()
        ));
    }
    lines.extend(view.allocations_of(job).map(Alloc::describe));
    lines
}

fn describe(eval: &Evaluation) -> String {
    let mut text = format!("{:.8} for {}: {}", eval.id, eval.triggered_by, eval.status);
    if let Some(details) = joined_if_any(evaluation_details(eval)) {
        text += &format!(" ({details})");
    }
    text
}

fn created_ms(context: &StepContext<'_>, eval: &Evaluation) -> f64 {
    let created = instant_of(eval.created());
    created.map_or(0.0, |created| context.recorder.at_ms(created))
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "job `{}` breaks the rule `{}`: {}",
            self.job, self.rule, self.text
        )
    }
}
