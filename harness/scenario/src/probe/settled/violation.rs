//! The jobs that have broken a rule.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::{Duration, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

use super::objects::{Alloc, Eval, Job};
use super::view::View;
use super::wanted::Wanted;
use super::{Rule, known, rules};
use crate::job::JobName;
use crate::nomad::types::Evaluation;
use crate::probe::evidence::instant_of;
use crate::step::Scene;

/// A job that breaks a rule, with the evidence, which a later garbage collection would remove.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Violation {
    pub rule: Rule,
    /// The ID under which the job was submitted, followed by `@` and its namespace unless that is the default one.
    pub job: String,
    #[serde(skip)]
    name: Option<JobName>,
    pub text: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub known_bug: Option<String>,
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
}

impl Violations {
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
    pub(super) fn find(
        scene: &Scene<'_>,
        view: &View,
        job: &Job,
        wanted: &Wanted<'_>,
    ) -> Option<Self> {
        let (rule, text) = rules::first_broken(view, job, wanted)?;
        // The same state can be what a user's job asks for.
        let mut registered = scene.registered_jobs().into_iter();
        let is_sample = registered.any(|known| known.is_sample && known.name == job.root());
        let version = scene.target.engine().version.parse().ok();
        let version = version.filter(|_| is_sample);
        Some(Self {
            rule,
            job: job.root().label(),
            name: Some(job.root()),
            text,
            known_bug: version
                .and_then(|version| known::identify(&version, rule, view, job))
                .map(ToString::to_string),
            steps: Vec::new(),
            scheduled: view
                .evaluations_of(job)
                .map(|eval| (created_ms(scene, eval), eval.describe()))
                .collect(),
            step: 0,
            allocations: view.allocations_of(job).map(Alloc::describe).collect(),
            evaluations: view
                .evaluations_of(job)
                .map(|eval| eval.info.clone())
                .collect(),
        })
    }

    /// Returns what equal failures of other jobs and runs have in common.
    pub(crate) fn signature(&self) -> String {
        match &self.known_bug {
            Some(bug) => format!("rule `{}`, like a known bug: {bug}", self.rule),
            None => format!("rule `{}`, like no known bug", self.rule),
        }
    }
}

fn created_ms(scene: &Scene<'_>, eval: &Eval) -> f64 {
    let created = instant_of(UNIX_EPOCH + Duration::from_nanos(eval.create_time));
    created.map_or(0.0, |created| scene.recorder.at_ms(created))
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
