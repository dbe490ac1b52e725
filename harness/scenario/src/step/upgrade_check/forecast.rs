//! Collects what an upgrade would do, and gives the verdict.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::finding::{Finding, Kind, Subject};

use super::jobs::Job;
use super::some_of;
use crate::failure_kind::FailureKind;
use crate::lists::quoted;
use crate::step::StepError;

#[derive(Default)]
pub(super) struct Forecast {
    pub(super) findings: Vec<Finding>,
    /// The jobs that share a finding, by the texts before and after their names.
    of_jobs: BTreeMap<(Kind, String, String), BTreeSet<String>>,
}

impl Forecast {
    pub(super) fn about_job(
        &mut self,
        kind: Kind,
        before: impl Into<String>,
        job: &Job,
        after: impl Into<String>,
    ) {
        self.of_jobs
            .entry((kind, before.into(), after.into()))
            .or_default()
            .insert(job.label.clone());
    }

    pub(super) fn untested(&mut self, job: &Job, why: &str) {
        self.about_job(
            Kind::Assumed,
            "the upgrade is safe for ",
            job,
            format!(". That was not tested, because {why}"),
        );
    }

    pub(super) fn add(&mut self, kind: Kind, text: impl Into<String>) {
        self.findings.push(kind.with(text));
    }

    pub(super) fn about_machines(&mut self, kind: Kind, names: &[&str], text: String) {
        let machines = names.iter().map(|name| Subject::Machine(name.to_string()));
        self.findings
            .push(machines.fold(kind.with(text), Finding::about));
    }

    fn count_jobs(&self, kinds: &[Kind]) -> usize {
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
        findings: &mut Vec<Finding>,
    ) -> Result<String, StepError> {
        let tested = jobs - self.count_jobs(&[Kind::Assumed]);
        let warned = self.count_jobs(&[Kind::Warning]);
        let fine = jobs - self.count_jobs(&[Kind::Problem, Kind::Assumed]);
        for ((kind, before, after), names) in std::mem::take(&mut self.of_jobs) {
            let plural = if names.len() == 1 { "" } else { "s" };
            let list = if kind == Kind::Warning {
                some_of(&names)
            } else {
                quoted(&names)
            };
            let mut finding = kind.with(format!("{before}job{plural} {list}{after}"));
            finding.subjects.extend(names.into_iter().map(Subject::Job));
            self.findings.push(finding);
        }
        if fine > 0 {
            self.add(
                Kind::Note,
                match warned {
0 => format!("no problem was found in {fine} of {jobs} jobs"),
_ => format!("apart from the warnings about {}, no problem was found in {fine} of {jobs} jobs", crate::plural::counted(warned, "job")),
},
            );
        }
        self.findings.sort_by_key(|finding| finding.kind);
        let mut cause = None;
        if let Some(first) = self.findings.first_mut()
            && first.kind == Kind::Problem
        {
            first.kind = Kind::Cause;
            cause = Some(first.text.clone());
        }
        findings.push(Kind::Tested.with(format!("{tested} of {jobs} jobs were tested")));
        findings.extend(self.findings);
        match cause {
            Some(problem) => Err(FailureKind::Refused.error(problem)),
            None if jobs > 0 && tested == 0 => Err(StepError::inconclusive(
                "none of the jobs could be tested: give the files of your servers with `--agent-config`",
            )),
            None => Ok("no problem found".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_untested_job_is_an_assumption_and_a_run_with_no_other_is_inconclusive() {
        for jobs in [1, 2] {
            let (mut found, mut findings) = (Forecast::default(), Vec::new());
            found.untested(&Job::of(serde_json::Value::Null), "of Vault");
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
            assert_eq!(findings[1].kind, Kind::Assumed);
        }
    }
}
