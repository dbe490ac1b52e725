//! Collects what an upgrade would do, and gives the verdict.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_nomad::lists::quoted;

use super::jobs::StoredJob;
use super::some_of;
use crate::failure_kind::StepFailureKind;
use crate::step::StepError;

#[derive(Default)]
pub(super) struct Forecast {
    pub(super) findings: Vec<RunFinding>,
    /// The jobs that share a finding, by the texts before and after their names.
    of_jobs: BTreeMap<(RunFindingKind, String, String), BTreeSet<String>>,
}

impl Forecast {
    pub(super) fn about_job(
        &mut self,
        kind: RunFindingKind,
        before: impl Into<String>,
        job: &StoredJob,
        after: impl Into<String>,
    ) {
        self.of_jobs
            .entry((kind, before.into(), after.into()))
            .or_default()
            .insert(job.label.clone());
    }

    pub(super) fn untested(&mut self, job: &StoredJob, why: &str) {
        self.about_job(
            RunFindingKind::Assumed,
            "the upgrade is safe for ",
            job,
            format!(". That was not tested, because {why}"),
        );
    }

    /// Records that the servers had no job. The files of `--job` are never given to them.
    pub(super) fn without_jobs(&mut self, has_job_files: bool, has_snapshot: bool) {
        let finding = if has_job_files {
            RunFindingKind::Doubt.with("none of your jobs was on the upgraded servers")
        } else if has_snapshot {
            return;
        } else {
            RunFindingKind::Assumed.with("the upgrade is safe for your jobs")
        };
        let remedy = "To test them, give a snapshot that has them with `--snapshot FILE`";
        self.findings.push(finding.with_remedy(". ", remedy));
    }

    pub(super) fn add(&mut self, kind: RunFindingKind, text: impl Into<String>) {
        self.findings.push(kind.with(text));
    }

    pub(super) fn about_machines(&mut self, kind: RunFindingKind, names: &[&str], text: String) {
        let machines = names
            .iter()
            .map(|name| RunFindingSubject::Machine(name.to_string()));
        self.findings
            .push(machines.fold(kind.with(text), RunFinding::about));
    }

    fn count_jobs(&self, kinds: &[RunFindingKind]) -> usize {
        let found = self
            .of_jobs
            .iter()
            .filter(|((kind, ..), _)| kinds.contains(kind));
        BTreeSet::from_iter(found.flat_map(|(_, jobs)| jobs)).len()
    }

    /// Adds its findings to those of the run. `jobs` is the number of all jobs.
    pub(super) fn verdict(
        mut self,
        jobs: usize,
        findings: &mut Vec<RunFinding>,
    ) -> Result<String, StepError> {
        let tested = jobs - self.count_jobs(&[RunFindingKind::Assumed]);
        let warned = self.count_jobs(&[RunFindingKind::Warning]);
        let fine = jobs
            - self.count_jobs(&[
                RunFindingKind::Problem,
                RunFindingKind::Doubt,
                RunFindingKind::Assumed,
            ]);
        for ((kind, before, after), names) in std::mem::take(&mut self.of_jobs) {
            let plural = if names.len() == 1 { "" } else { "s" };
            let list = if kind == RunFindingKind::Warning {
                some_of(&names)
            } else {
                quoted(&names)
            };
            let mut finding = kind.with(format!("{before}job{plural} {list}{after}"));
            finding
                .subjects
                .extend(names.into_iter().map(RunFindingSubject::Job));
            self.findings.push(finding);
        }
        if fine > 0 {
            self.add(
                RunFindingKind::Note,
                match warned {
0 => format!("no problem was found in {fine} of {jobs} jobs"),
_ => format!("apart from the warnings about {}, no problem was found in {fine} of {jobs} jobs", rehearse_nomad::lists::counted(warned, "job")),
},
            );
        }
        self.findings.sort_by_key(|finding| finding.kind);
        let cause = self.findings.first_mut().and_then(take_as_cause);
        findings.push(RunFindingKind::Tested.with(format!("{tested} of {jobs} jobs were tested")));
        findings.extend(self.findings);
        match cause {
            Some(error) => Err(error),
            None if jobs > 0 && tested == 0 => Err(StepError::inconclusive(
                "none of the jobs could be tested: give the files of your servers with `--agent-config`",
            )),
            None => Ok("no problem found".to_owned()),
        }
    }
}

/// Makes a finding the cause of the run's result, if it keeps the upgrade from passing.
fn take_as_cause(finding: &mut RunFinding) -> Option<StepError> {
    let error = match finding.kind {
        RunFindingKind::Problem => StepFailureKind::Refused.error(finding.text.clone()),
        RunFindingKind::Doubt => StepError::inconclusive(&finding.text),
        _ => return None,
    };
    finding.kind = RunFindingKind::Cause;
    Some(error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_upgrade_without_jobs_passes_only_if_none_was_given() {
        for has_snapshot in [false, true] {
            let verdict = |has_job_files| {
                let mut found = Forecast::default();
                found.without_jobs(has_job_files, has_snapshot);
                found.verdict(0, &mut Vec::new())
            };
            assert!(verdict(false).is_ok());
            assert!(matches!(verdict(true), Err(StepError::Inconclusive { .. })));
        }
    }

    #[test]
    fn an_untested_job_is_an_assumption_and_a_run_with_no_other_is_inconclusive() {
        for jobs in [1, 2] {
            let (mut found, mut findings) = (Forecast::default(), Vec::new());
            found.untested(&StoredJob::of(serde_json::Value::Null), "of Vault");
            assert_eq!(
                matches!(
                    found.verdict(jobs, &mut findings),
                    Err(StepError::Inconclusive { .. })
                ),
                jobs == 1
            );
            assert_eq!(
                findings[0].to_string(),
                format!("tested: {} of {jobs} jobs were tested", jobs - 1)
            );
            assert_eq!(findings[1].kind, RunFindingKind::Assumed);
        }
    }
}
