//! Counts which operator actions Nomad has accepted before, during and after which fault.

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_nomad::measure::Measure;

use crate::pick::AgentSelector;
use crate::report::scheduler::ActionCoverage;
use crate::step::sample_job::SampleJob;
use crate::step::{Inject, Step};

/// Counts which operator actions Nomad has accepted before, during and after each fault of a soak test.
#[derive(Default)]
pub(super) struct SoakCoverage {
    pub(super) reached: ActionCoverage,
    jobs: BTreeMap<String, SampleJob>,
    /// The actions since the last fault, healing or check.
    actions: Vec<&'static str>,
    /// The last fault, until the cluster has settled after it.
    fault: Option<String>,
    is_active: bool,
}

impl SoakCoverage {
    /// Takes a step that has had its effect.
    pub(super) fn record(&mut self, step: &Step) {
        let fault = match step {
            Step::Inject(Inject {
                fault,
                on: AgentSelector::Leader,
                ..
            }) => Some(format!("`{fault}` of the leader")),
            Step::Inject(Inject { fault, .. }) => Some(format!("`{fault}` of a client")),
            Step::Drain(_) => Some("`drain` of a client".to_owned()),
            _ => None,
        };
        if fault.is_some() {
            (self.fault, self.is_active) = (fault, true);
            self.count("before");
        } else if matches!(step, Step::Heal(_)) {
            self.count("during");
            self.is_active = false;
        } else if step.keeps_going() && !self.is_active {
            self.count("after");
            self.fault = None;
        } else if let Some(action) = self.action(step) {
            self.actions.push(action);
        }
    }

    fn action(&mut self, step: &Step) -> Option<&'static str> {
        if let Step::SampleJob(job) = step {
            return Some(match self.jobs.insert(job.job.clone(), job.clone()) {
                None => "submit",
                Some(old) if old.release != job.release => "destructive update",
                Some(old) if old.tag != job.tag => "in-place update",
                Some(_) => "new placement",
            });
        }
        Some(match step {
            Step::Scale(_) => "scale",
            Step::Promote(_) => "promote",
            Step::Revert(_) => "revert",
            Step::StopJob(stop) => {
                self.jobs.remove(&stop.job);
                if stop.purge { "purge" } else { "stop" }
            }
            Step::Signal(_) => "kill a task",
            Step::Launch(_) => "force periodic",
            _ if step.collects_garbage() => "collect garbage",
            _ => return None,
        })
    }

    fn count(&mut self, timing: &str) {
        let situation = self
            .fault
            .as_ref()
            .map_or("no fault".to_owned(), |fault| format!("{fault}, {timing}"));
        for action in self.actions.drain(..) {
            let counts = self.reached.entry(situation.clone()).or_default();
            *counts.entry(action.to_owned()).or_default() += 1;
        }
    }
}

pub(super) fn measures(reached: &ActionCoverage, took: Duration) -> Vec<Measure> {
    if reached.is_empty() {
        return Vec::new();
    }
    let counts = reached.values().flat_map(BTreeMap::values);
    let actions = Measure::count("operator_actions", counts.clone().sum());
    let rate = Measure::new(
        "actions_per_minute",
        (actions.value * 60.0 / took.as_secs_f64()).round(),
    );
    vec![
        actions,
        rate,
        Measure::count("combinations_reached", counts.count()),
    ]
}
