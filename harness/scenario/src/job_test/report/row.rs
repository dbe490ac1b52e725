//! How the outcome of one job is shown.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};

use super::comparison::{Relation, got_as_far_as};
use super::outcome::{ChangeSinceCommit, JobOutcome, JobResult};
use super::trial::Evidence;
use crate::accept::{Acceptance, ConcernKind};
use crate::plural::counted;
use crate::report::Report;
use crate::report::text::{accepted_entries, details_of_job};

impl JobOutcome {
    pub(super) fn cells(&self, with_reason: bool) -> Vec<String> {
        let mut details = match self.reason() {
            Some(reason) if with_reason => vec![reason.text.clone()],
            _ => self.details(),
        };
        if self.now.has_failed() && self.now.evidence != Evidence::Rejected {
            let stop = self.now.observed.stages.first_stop();
            details.splice(0..0, stop.map(got_as_far_as));
        }
        details.splice(0..0, self.excuse().map(str::to_owned));
        details.extend(accepted_entries(self.now.all(RunFindingKind::Accepted)));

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
        let now = &self.now;
        let reason = now.reason.as_ref().or(self.about_change().next());
        reason.or(now.unconfirmed.as_ref())
    }

    /// Returns why it does not count for the exit code, or not all of its change does.
    pub(super) fn excuse(&self) -> Option<&'static str> {
        if self.is_skipped() {
            Some("changed, but skipped")
        } else if self.is_confirmed() {
            Some("confirmed by `--fact`")
        } else {
            match self.relation()? {
                Relation::Worse => None,
                Relation::NoWorse => Some("no worse than before"),
                Relation::NewJob => Some("new job"),
                Relation::NewSubstitute => Some("needs a new substitute"),
            }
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
            (Evidence::NotRun, _) if now.has_started => {
                return vec!["one of its runs did not take place".to_owned()];
            }
            (Evidence::Pending | Evidence::NotRun, _) => return vec!["not run".to_owned()],
            (Evidence::Abandoned, _) => return vec!["did not run to its end".to_owned()],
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
        for entry in now.all(RunFindingKind::Unproven).filter_map(Acceptance::of) {
            match entry.kind {
                ConcernKind::Unfinished => details.push("no program ran to its end".to_owned()),
                ConcernKind::Mock => details.push("with a mock".to_owned()),
                _ => {}
            }
        }
        details.dedup();
        if now.unconfirmed.is_some() {
            details.push("not confirmed".to_owned());
        }
        if now.all(RunFindingKind::Warning).next().is_some() {
            details.push("see the warnings".to_owned());
        }
        details
    }

    /// Returns what stands below its reason, with at most `max` findings of each kind.
    pub(super) fn lines_below(&self, max: usize) -> Vec<String> {
        let Some(reason) = self.reason() else {
            return Vec::new();
        };
        let mut lines = self.lines_about_failure(max);

        let runs = self.now.runs.iter();
        let problems = runs.flat_map(|run| run.all(RunFindingKind::Problem));
        let other_problems =
            problems.filter(|other| *other != reason && other.jobs().all(|job| job == self.job));
        let comparison = self.comparison.iter().map(|comparison| &comparison.finding);
        // The reason already says why a job has not started.
        let untested = self
            .about_change()
            .filter(|part| *part != reason && (self.now.has_started || part.remedy.is_some()));
        // A job that has not started has its stand-ins among the possible causes.
        let unproven = self.now.all(RunFindingKind::Unproven);
        let unproven = unproven.filter(|other| *other != reason && !self.now.has_failed());
        let others = other_problems
            .take(max / 2)
            .chain(unproven.take(max))
            .chain(comparison)
            .chain(untested.take(max))
            .chain(self.now.all(RunFindingKind::Advice).take(1));
        lines.extend(others.map(|other| format!("    {other}")));
        lines
    }

    fn lines_about_failure(&self, max: usize) -> Vec<String> {
        // Its programs have run, so nothing else is the cause.
        if self.now.reason.is_none() {
            return Vec::new();
        }

        let mut substitutes = Vec::from_iter(self.now.all(RunFindingKind::Substitute));
        if self.result() == JobResult::Failed {
            substitutes.clear();
        }
        let hidden = substitutes.len().saturating_sub(max);
        let mut shown = Vec::from_iter(substitutes.into_iter().take(max).cloned());
        shown.extend(self.now.all(RunFindingKind::Line).take(max / 2).cloned());
        for kind in [RunFindingKind::Seen, RunFindingKind::Output] {
            let all = Vec::from_iter(self.now.all(kind).cloned());
            shown.extend_from_slice(&all[all.len().saturating_sub(max)..]);
        }

        let mut lines = details_of_job(&shown, Some(&self.job));
        if hidden > 0 {
            let more = counted(hidden, "more possible cause");
            lines.push(format!("    and {more} (add `--verbose`)"));
        }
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
    let has_run_partly = jobs.iter().any(|job| job.now.has_run_a_program());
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

pub(super) fn short_name(run: &Report) -> &str {
    let name = &run.scenario;
    ["job-", "node-", "leader-"]
        .iter()
        .find_map(|start| name.strip_prefix(start))
        .unwrap_or(name)
}
