//! Puts the user's jobs into a scenario: they replace the sample service, and are checked according to their own files.
//! `diagnosis` explains their failures, and [`report`] has the result of each job for `rehearse job test`.
//!
//! `JobTestMode` tells `job test` from `run app`. `diagnosis/untested.rs` decides which failures a substitute could
//! explain. `diagnosis/accepted.rs` decides what an entry of `--accept` covers, and
//! `report/outcome.rs` holds the one result that all outputs read. `step/dropped.rs` lets one job fail alone.
//!
//! A new cause needs a case in `harness/tests/docker/applications/mistakes.rs`, and its rule in `rules.rs` beside it.

mod additions;
pub(crate) mod diagnosis;
mod measures;
mod replacement;
pub mod report;
mod scenario_jobs;
#[cfg(test)]
mod tests;

use rehearse_job::{JobKind, ScenarioJob, as_word};
use serde_json::json;

use self::replacement::SAMPLE_JOB;
pub use self::scenario_jobs::{JobTestMode, JobsAtStart, ScenarioJobs, UserRequest};
use crate::scenario::Scenario;
use crate::step::{Register, Step, all_steps};

/// Replaces the sample service of a scenario by these jobs.
///
/// Fails if the scenario cannot be used with other jobs.
pub fn replace_sample_service(
    scenario: &Scenario,
    jobs: &[ScenarioJob],
) -> Result<Scenario, String> {
    let jobs = jobs.to_vec();
    ScenarioJobs {
        jobs,
        ..ScenarioJobs::default()
    }
    .put_into(scenario)
}

/// Returns whether other jobs can take the place of a scenario's sample service.
pub fn takes_jobs(scenario: &Scenario) -> bool {
    all_steps(&scenario.steps).any(|step| replacement::submits(step, SAMPLE_JOB))
        && replacement::first_step_for_sample_job(&scenario.steps).is_none()
}

impl ScenarioJobs {
    /// Returns whether a scenario of the user ignores these jobs because one of its checks cannot be asked of them.
    pub fn cannot_be_checked_by(&self, scenario: &Scenario) -> bool {
        !scenario.has_built_in_name()
            && all_steps(&scenario.steps).any(|step| replacement::submits(step, SAMPLE_JOB))
            && matches!(self.first_unfit_step(scenario), Some(Step::Expect(_)))
    }

    fn first_unfit_step(&self, scenario: &Scenario) -> Option<Step> {
        let steps = &scenario.steps;
        replacement::first_step_for_sample_job(steps).or_else(|| {
            let mut services = self.services();
            services.find_map(|job| replacement::first_step_unfit_for(steps, job.clone()))
        })
    }

    /// Returns the scenario with these jobs in place of its sample service.
    ///
    /// Fails if the scenario cannot be used with other jobs.
    pub fn put_into(&self, scenario: &Scenario) -> Result<Scenario, String> {
        let name = &scenario.name;
        let submitted = scenario.steps.iter().position(|step| {
            all_steps(std::slice::from_ref(step))
                .any(|inner| replacement::submits(inner, SAMPLE_JOB))
        });
        let Some(submitted) = submitted else {
            return Err(format!(
                "scenario `{name}` does not submit the sample service `builtin.whoami`, so it ignores your jobs"
            ));
        };
        if let Some(step) = self.first_unfit_step(scenario) {
            return Err(format!(
                "scenario `{name}` has a step that only works with its sample job ({step}), so it ignores your jobs"
            ));
        }
        if additions::disturbances(self, scenario).is_some_and(|steps| steps.is_empty()) {
            return Err(format!(
                "scenario `{name}` finds nothing to disturb in your jobs"
            ));
        }
        let steps = additions::steps(self, scenario, submitted);
        Ok(Scenario {
            steps,
            ..scenario.clone()
        })
    }
}

/// Returns the step that registers the first version of a job.
fn register(own: &ScenarioJob) -> Step {
    Step::Register(Register {
        id: own.id.clone(),
        job: own.first.job.clone(),
    })
}

/// Returns the step that begins the rollout of a job.
fn update(own: &ScenarioJob) -> Step {
    let mut job = own.last().job.clone();
    if own.next.is_none() {
        job["Meta"]["rehearse_rollout"] = json!("2");
    }
    Step::Register(Register {
        id: own.id.clone(),
        job,
    })
}
