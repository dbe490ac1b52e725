//! How the outcome of one job is shown.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};

use super::outcome::{ChangeSinceCommit, JobOutcome, JobResult};
use super::trial::Evidence;
use crate::plural::counted;
use crate::report::FullReport;
use crate::report::text::details_of_job;

impl JobOutcome {
    pub(super) fn cells(&self, with_reason: bool) -> Vec<String> {
        let mut details = match self.reason() {
            Some(reason) if with_reason => vec![reason.text.clone()],
            _ => self.details(),
        };
        details.splice(0..0, self.excuse().map(str::to_owned));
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

    /// Returns why it has not passed.
    pub(super) fn reason(&self) -> Option<&RunFinding> {
        self.now.reason.as_ref().or(self.about_change().next())
    }

    /// Returns why it does not count for the exit code, or not all of its change does.
    pub(super) fn excuse(&self) -> Option<&'static str> {
        if self.is_skipped() {
            Some("changed, but skipped")
        } else if self.is_confirmed() {
            Some("confirmed by `--fact`")
        } else {
            self.is(RunFindingKind::NoWorse)
                .then_some("no worse than before")
        }
    }

    /// Returns a finding for each part of its change that no run has tested.
    pub(super) fn about_change(&self) -> impl Iterator<Item = &RunFinding> {
        let rejection = match &self.change {
            ChangeSinceCommit::Skipped(rejection) => rejection.as_ref(),
            _ => None,
        };
        let untested = self.untested.iter().map(|part| &part.finding);
        untested.chain(rejection)
    }

    fn details(&self) -> Vec<String> {
        let now = &self.now;
        let places = self.about_change().filter_map(|part| part.places.first());
        let mut details = Vec::from_iter(places.take(1).map(ToString::to_string));
        match (now.evidence, &now.reason) {
            _ if matches!(
                self.change,
                ChangeSinceCommit::Skipped(_) | ChangeSinceCommit::Unfollowed(_)
            ) =>
            {
                return details;
            }
            (Evidence::Works | Evidence::Unproven, _) => {}
            (Evidence::Pending | Evidence::NotRun, _) => return vec!["not run".to_owned()],
            (_, Some(cause)) => {
                return Vec::from_iter(cause.places.first().map(ToString::to_string));
            }
            (_, None) => return vec!["the run ended for another reason".to_owned()],
        }
        // The pause of a stand-in would mean nothing.
        match now.stand_ins().count() {
            0 => details.extend(
                now.all(RunFindingKind::Pause)
                    .next()
                    .map(|pause| pause.text.clone()),
            ),
            count => details.push(format!("with {}", counted(count, "stand-in"))),
        }
        if now
            .reason
            .as_ref()
            .is_some_and(|reason| reason.kind == RunFindingKind::Unproven)
        {
            details.push("no program ran to its end".to_owned());
        }
        if now.all(RunFindingKind::Warning).next().is_some() {
            details.push("see the warnings".to_owned());
        }
        details
    }

    /// Returns what stands below its reason.
    pub(super) fn lines_below(&self) -> Vec<String> {
        let Some(reason) = self.reason() else {
            return Vec::new();
        };
        let mut findings = self.now.findings.clone();
        if self.result() == JobResult::Failed {
            findings.retain(|found| found.kind != RunFindingKind::Substitute);
        }
        // Its programs have run, so nothing else is the cause.
        if self.now.reason.is_none() {
            findings.clear();
        }
        let mut lines = details_of_job(&findings, Some(&self.job));
        let problems = self
            .now
            .runs
            .iter()
            .flat_map(|run| run.all(RunFindingKind::Problem));
        let others =
            problems.filter(|other| *other != reason && other.jobs().all(|job| job == self.job));
        lines.extend(
            others
                .chain(&self.comparison)
                .chain(self.about_change().filter(|part| *part != reason))
                .map(|other| format!("    {other}")),
        );
        lines
    }

    /// Returns why it has not passed, each with its file as the last place.
    pub(super) fn annotations(&self) -> Vec<RunFinding> {
        // If it has not started, the reason says more than the changed line.
        let has_own_reason = !self.now.has_started && self.now.reason.is_some();
        let mut all = Vec::from_iter(self.about_change().filter(|_| !has_own_reason).cloned());
        if all.is_empty() && !self.is_skipped() {
            all.push(self.annotation());
        }
        for finding in &mut all {
            finding.places.extend(self.file.clone());
        }
        all
    }

    fn annotation(&self) -> RunFinding {
        let mut finding = match &self.now.reason {
            Some(reason) => reason.clone(),
            None => RunFindingKind::Doubt
                .with(self.details().join("; "))
                .of_job(&self.job),
        };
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
        .any(|job| job.now.has_started && job.now.coverage.has_run_any_task());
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
