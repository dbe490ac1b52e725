//! Makes a run of a scenario and the user's jobs.

use rehearse_diagnosis::{JobsOfRun, PreparedRun};
use rehearse_job::ScenarioJob;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_scenario::runner::RunRequest;
use rehearse_scenario::scenario::{JOB_START, Scenario};
use rehearse_scenario::step::{Step, all_steps};

use crate::steps::binding::{self, SAMPLE_JOB};
use crate::steps::{planned, script};
use crate::{RunPurpose, ScenarioJobs};

/// Replaces the sample service of a scenario by these jobs.
///
/// Fails if the scenario cannot be used with other jobs.
pub fn replace_sample_service(
    scenario: &Scenario,
    jobs: &[ScenarioJob],
) -> Result<Scenario, String> {
    ScenarioJobs {
        jobs: jobs.to_vec(),
        ..ScenarioJobs::default()
    }
    .put_into(scenario)
}

/// Returns whether other jobs can take the place of a scenario's sample service.
pub fn takes_jobs(scenario: &Scenario) -> bool {
    submission(scenario).is_some() && binding::first_step_for_sample_job(&scenario.steps).is_none()
}

/// Returns the index of the step that submits the sample service, or contains one that does.
fn submission(scenario: &Scenario) -> Option<usize> {
    scenario.steps.iter().position(|step| {
        all_steps(std::slice::from_ref(step)).any(|inner| binding::submits(inner, SAMPLE_JOB))
    })
}

impl ScenarioJobs {
    /// Returns the run of a scenario with these jobs. `findings` are about them, and count only if it runs them.
    pub fn prepare(
        mut self,
        scenario: &Scenario,
        mut request: RunRequest,
        findings: Vec<RunFinding>,
    ) -> PreparedRun {
        self.only_starts = scenario.name == JOB_START;
        match self.put_into(scenario) {
            Ok(scenario) => {
                request.findings = findings;
                let jobs = JobsOfRun::Watched(Box::new(self.watched()));
                PreparedRun {
                    scenario,
                    request,
                    jobs,
                }
            }
            Err(why) => {
                let kind = if self.is_meant_for_them(scenario) {
                    RunFindingKind::Unproven
                } else {
                    RunFindingKind::Note
                };
                request.findings = vec![kind.with(why)];
                PreparedRun {
                    scenario: scenario.clone(),
                    request,
                    jobs: JobsOfRun::Ignored,
                }
            }
        }
    }

    /// If a scenario could run other jobs, or only a check prevents that, the user has chosen it for theirs.
    fn is_meant_for_them(&self, scenario: &Scenario) -> bool {
        takes_jobs(scenario) || self.cannot_be_checked_by(scenario)
    }

    /// Returns whether a scenario of the user ignores these jobs because one of its checks cannot be asked of them.
    pub(crate) fn cannot_be_checked_by(&self, scenario: &Scenario) -> bool {
        !scenario.has_built_in_name()
            && submission(scenario).is_some()
            && matches!(self.first_unfit_step(scenario), Some(Step::Expect(_)))
    }

    fn first_unfit_step(&self, scenario: &Scenario) -> Option<Step> {
        let steps = &scenario.steps;
        binding::first_step_for_sample_job(steps).or_else(|| {
            let mut services = self.services();
            services.find_map(|job| binding::first_step_unfit_for(steps, job.clone()))
        })
    }

    /// Returns the scenario with these jobs in place of its sample service.
    ///
    /// Fails if the scenario cannot be used with other jobs.
    pub(crate) fn put_into(&self, scenario: &Scenario) -> Result<Scenario, String> {
        let steps = match RunPurpose::of_scenario(scenario) {
            Some(_) if self.is_planned() => self.planned_steps(&self.purpose, scenario)?,
            Some(purpose) => self.planned_steps(&purpose, scenario)?,
            None => self.script_steps(scenario)?,
        };
        Ok(Scenario {
            steps,
            ..scenario.clone()
        })
    }

    fn planned_steps(
        &self,
        purpose: &RunPurpose,
        scenario: &Scenario,
    ) -> Result<Vec<Step>, String> {
        let steps = match purpose {
            RunPurpose::Start => Some(planned::start(self)),
            RunPurpose::Stop(which, _) => planned::stop(self, *which),
            RunPurpose::Restart(_) => planned::restart(self),
            RunPurpose::Templates(_) => planned::change_templates(self),
            RunPurpose::Alone
            | RunPurpose::Rollout(_)
            | RunPurpose::NodeFault(_)
            | RunPurpose::Failover => {
                return self.script_steps(scenario);
            }
        };
        let name = &scenario.name;
        steps.ok_or_else(|| format!("scenario `{name}` finds nothing to disturb in your jobs"))
    }

    fn script_steps(&self, scenario: &Scenario) -> Result<Vec<Step>, String> {
        let name = &scenario.name;
        let Some(submitted) = submission(scenario) else {
            return Err(format!(
                "scenario `{name}` does not submit the sample service `builtin.whoami`, so it ignores your jobs"
            ));
        };
        if let Some(step) = self.first_unfit_step(scenario) {
            return Err(format!(
                "scenario `{name}` has a step that only works with its sample job ({step}), so it ignores your jobs"
            ));
        }
        Ok(script::steps(self, scenario, submitted))
    }
}
