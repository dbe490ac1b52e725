//! How the outcome of one job is shown.

use super::outcome::{JobOutcome, JobResult};
use super::trial::Evidence;
use crate::finding::{Finding, Kind};
use crate::plural::counted;
use crate::report::FullReport;
use crate::report::text::details_of_job;

impl JobOutcome {
    pub(super) fn cells(&self, with_reason: bool) -> Vec<String> {
        let mut details = match &self.now.reason {
            Some(reason) if with_reason => vec![reason.text.clone()],
            _ => self.details(),
        };
        if self.is(Kind::NoWorse) {
            details.insert(0, "no worse than before".to_owned());
        }
        let mut runs = Vec::from_iter(self.now.runs.iter().map(|run| short_name(run)));
        runs.dedup();
        if self.now.evidence == Evidence::Rejected {
            runs.push("check");
        }
        vec![
            self.job.clone(),
            self.result().to_string(),
            runs.join(", "),
            details.join("; "),
        ]
    }

    fn details(&self) -> Vec<String> {
        let now = &self.now;
        match (now.evidence, &now.reason) {
            (Evidence::Works | Evidence::Unproven, _) => {}
            (Evidence::Pending | Evidence::NotRun, _) => return vec!["not run".to_owned()],
            (_, Some(cause)) => {
                return Vec::from_iter(cause.places.first().map(ToString::to_string));
            }
            (_, None) => return vec!["the run ended for another reason".to_owned()],
        }
        let mut details = Vec::new();
        // The pause of a stand-in would mean nothing.
        match now.stand_ins().count() {
            0 => details.extend(now.all(Kind::Pause).next().map(|pause| pause.text.clone())),
            count => details.push(format!("with {}", counted(count, "stand-in"))),
        }
        if now
            .reason
            .as_ref()
            .is_some_and(|reason| reason.kind == Kind::Unproven)
        {
            details.push("no program ran to its end".to_owned());
        }
        if now.all(Kind::Warning).next().is_some() {
            details.push("see the warnings".to_owned());
        }
        details
    }

    /// Returns what stands below its reason.
    pub(super) fn lines_below(&self) -> Vec<String> {
        let Some(reason) = &self.now.reason else {
            return Vec::new();
        };
        let mut findings = self.now.findings.clone();
        if self.result() == JobResult::Failed {
            findings.retain(|found| found.kind != Kind::Substitute);
        }
        let mut lines = details_of_job(&findings, Some(&self.job));
        let problems = self.now.runs.iter().flat_map(|run| run.all(Kind::Problem));
        let others =
            problems.filter(|other| *other != reason && other.jobs().all(|job| job == self.job));
        lines.extend(
            others
                .chain(&self.comparison)
                .map(|other| format!("    {other}")),
        );
        lines
    }

    /// Returns why it has not passed, with its file as the last place.
    pub(super) fn annotation(&self) -> Finding {
        let mut finding = match &self.now.reason {
            Some(reason) => reason.clone(),
            None => Kind::Doubt
                .with(self.details().join("; "))
                .of_job(&self.job),
        };
        finding.places.extend(self.file.clone());
        if self.is_untested_change() {
            finding = finding.after(format_args!("{}: ", did_not_run(&[self])));
        }
        finding
    }
}

/// Says of changed jobs that they are not tested.
pub(super) fn did_not_run(jobs: &[&JobOutcome]) -> String {
    let has_run_partly = jobs
        .iter()
        .any(|job| job.now.has_started && job.now.observed.has_own_program);
    let how_far = if has_run_partly { " in full" } else { "" };
    format!("the change to {} did not run{how_far}", names(jobs))
}

pub(super) fn names(jobs: &[&JobOutcome]) -> String {
    const NAMED_MAX: usize = 5;
    if jobs.len() > NAMED_MAX {
        return counted(jobs.len(), "job");
    }
    Vec::from_iter(jobs.iter().map(|outcome| format!("`{}`", outcome.job))).join(", ")
}

pub(super) fn short_name(run: &FullReport) -> &str {
    let name = &run.scenario;
    ["job-", "node-", "leader-"]
        .iter()
        .find_map(|start| name.strip_prefix(start))
        .unwrap_or(name)
}
