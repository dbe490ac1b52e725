//! How the outcome of one job is shown.

use rehearse_nomad::accept::{Acceptance, ConcernKind};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::lists::counted;
use rehearse_scenario::report::Report;
use rehearse_scenario::report::text::{accepted_entries, details_of_job};

use super::outcome::{JobOutcome, JobResult, OutcomeSubject};
use super::trial::Evidence;

pub(super) const SKIPPED: &str = "changed, but skipped";

impl JobOutcome {
    pub(super) fn cells(&self, with_reason: bool) -> Vec<String> {
        let mut details = match self.reason() {
            Some(reason) if with_reason => vec![reason.text.clone()],
            _ => self.details(),
        };
        if self.now.has_failed()
            && let Some(stage) = self.now.stop
        {
            details.insert(0, format!("it got as far as `{stage}`"));
        }
        if self.is_skipped() {
            details.insert(0, SKIPPED.to_owned());
        }
        details.extend(accepted_entries(self.now.all(RunFindingKind::Accepted)));

        let mut runs = Vec::new();
        for name in self.now.runs.iter().map(|run| short_name(run)) {
            if !runs.contains(&name) {
                runs.push(name);
            }
        }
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
        self.now.reason.as_ref().or(self.now.unconfirmed.as_ref())
    }

    fn details(&self) -> Vec<String> {
        let now = &self.now;
        let place = now.reason.as_ref().and_then(|cause| cause.places.first());
        let place = Vec::from_iter(place.map(ToString::to_string));
        match (now.evidence, &now.reason) {
            _ if self.subject != OutcomeSubject::Job => return place,
            (Evidence::Works | Evidence::Unproven, _) => {}
            (Evidence::NotRun, _) if now.has_started => {
                return vec!["one of its runs did not take place".to_owned()];
            }
            (Evidence::Pending | Evidence::NotRun, _) => return vec!["not run".to_owned()],
            (Evidence::Abandoned, _) => return vec!["did not run to its end".to_owned()],
            (_, Some(_)) => return place,
            (_, None) => return vec!["the run ended for another reason".to_owned()],
        }

        let mut details = Vec::new();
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
        // A job that has not started has its stand-ins among the possible causes.
        let unproven = self.now.all(RunFindingKind::Unproven);
        let unproven = unproven.filter(|other| *other != reason && !self.now.has_failed());
        let others = other_problems
            .take(max / 2)
            .chain(unproven.take(max))
            .chain(self.now.all(RunFindingKind::Worse));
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

    /// Returns why it has not passed, with its file as the last place.
    pub(super) fn annotation(&self) -> Option<RunFinding> {
        let mut finding = match &self.now.reason {
            Some(reason) => reason.clone(),
            None if self.is_skipped() => return None,
            None => RunFindingKind::Doubt
                .with(self.details().join("; "))
                .of_job(&self.job),
        };
        finding.places.extend(self.file.clone());
        Some(finding)
    }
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
