//! The result of starting one of the user's jobs, as text and as JSON.

use std::time::Duration;

use rehearse_diagnosis::Explanation;
use rehearse_job::JobName;
use rehearse_job::adapt::JobDifference;
use rehearse_nomad::accept::{ConcernKind, Criteria, withholds_pass};
use rehearse_nomad::escape;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_scenario::report::Verdict;
use serde::{Serialize, Serializer};

use crate::failure::Failure;

/// The result of starting the job of one file.
#[derive(Debug)]
pub struct JobStartOutcome {
    pub(super) file: String,
    /// Its name here; `None` if the file could not be read.
    pub(super) job: Option<JobName>,
    /// Tasks that the built-in web server replaces.
    pub(crate) stand_ins: Vec<String>,
    /// Changes compared with the file.
    pub(super) differences: Vec<JobDifference>,
    pub(super) warnings: Vec<RunFinding>,
    /// Its stand-ins and assumptions, and what the user has accepted.
    pub findings: Vec<RunFinding>,
    pub(super) ending: Ending,
}

/// How the start of a job has ended.
#[derive(Debug)]
pub(super) struct Ending {
    pub state: State,
    /// Time since its registration.
    pub after: Duration,
    /// Why it is not up.
    pub reason: Option<String>,
    /// The lines to print below the reason.
    pub details: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum State {
    /// It runs, or has finished.
    Up,
    /// It waits for its schedule, or to be dispatched.
    Registered,
    /// It failed, or was refused.
    Failed,
    /// There was no result in time.
    NotSettled,
}

impl Ending {
    /// Returns the ending of a job that nobody had to wait for.
    pub(super) fn at_once(state: State) -> Self {
        Self {
            state,
            after: Duration::ZERO,
            reason: None,
            details: Vec::new(),
        }
    }

    pub(super) fn refused(failure: &Failure) -> Self {
        Self {
            reason: Some(failure.one_line()),
            ..Self::at_once(State::Failed)
        }
    }

    /// Makes a diagnosis the reason, if there is one.
    pub(super) fn explained_by(self, diagnosis: Option<Explanation>) -> Self {
        let Some(Explanation { cause, mut details }) = diagnosis else {
            return self;
        };
        if self.state == State::NotSettled {
            details.push(format!("  no result within {}s", self.after.as_secs()));
        }
        Self {
            reason: Some(cause),
            details,
            ..self
        }
    }
}

impl JobStartOutcome {
    /// Returns the result for a file whose job cannot be read, or cannot be fitted to the cluster.
    pub(super) fn without_job(file: &str, failure: &Failure) -> Self {
        Self {
            file: file.to_owned(),
            job: None,
            stand_ins: Vec::new(),
            differences: Vec::new(),
            warnings: Vec::new(),
            findings: Vec::new(),
            ending: Ending::refused(failure),
        }
    }

    pub(crate) fn is_up(&self) -> bool {
        self.ending.state == State::Up
    }

    pub fn verdict(&self) -> Verdict {
        let of_start = match self.ending.state {
            State::Up | State::Registered => Verdict::Passed,
            State::NotSettled => Verdict::Inconclusive,
            State::Failed => Verdict::Failed,
        };
        verdict_with(of_start, &self.findings)
    }

    /// Returns a line about the job, and one for each finding.
    pub fn text(&self, with_changes: bool) -> String {
        let mut lines = vec![self.headline()];
        lines.extend_from_slice(&self.ending.details);
        for finding in self.warnings.iter().chain(&self.findings) {
            lines.push(format!("  {finding}"));
        }
        if with_changes {
            for change in &self.differences {
                lines.push(format!("  changed here: {change}"));
            }
        }
        escape::joined(&lines)
    }

    fn headline(&self) -> String {
        let name = match &self.job {
            Some(job) => format!("job `{}` ({})", job.label(), self.file),
            None => format!("`{}`", self.file),
        };
        let after = self.ending.after;
        let seconds = format!("{}.{}", after.as_secs(), after.subsec_millis() / 100);
        let state = match self.ending.state {
            State::Up if self.verdict() != Verdict::Passed => {
                format!("up after {seconds} s, but not tested")
            }
            State::Up => format!("up after {seconds} s"),
            State::Registered => {
                "registered: it runs on its schedule, or when it is dispatched".to_owned()
            }
            State::Failed => "failed".to_owned(),
            State::NotSettled => "not up".to_owned(),
        };
        match &self.ending.reason {
            Some(reason) => format!("{name}: {state}: {reason}"),
            None => format!("{name}: {state}"),
        }
    }

    /// Returns what must be true in production.
    fn assumptions(&self) -> Vec<&str> {
        let findings = self.findings.iter();
        let assumed = findings.filter(|found| found.kind == RunFindingKind::Assumed);
        assumed.map(|found| found.text.as_str()).collect()
    }
}

impl Serialize for JobStartOutcome {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct Written<'o> {
            file: &'o str,
            job: Option<&'o str>,
            namespace: Option<&'o str>,
            state: State,
            after_ms: u128,
            reason: Option<&'o str>,
            stand_ins: &'o [String],
            differences: &'o [JobDifference],
            assumptions: Vec<&'o str>,
            findings: &'o [RunFinding],
        }

        let written = Written {
            file: &self.file,
            job: self.job.as_ref().map(|job| job.id.as_str()),
            namespace: self.job.as_ref().map(|job| job.namespace.as_str()),
            state: self.ending.state,
            after_ms: self.ending.after.as_millis(),
            reason: self.ending.reason.as_deref(),
            stand_ins: &self.stand_ins,
            differences: &self.differences,
            assumptions: self.assumptions(),
            findings: &self.findings,
        };
        written.serialize(serializer)
    }
}

/// Returns the result of a job whose start has had this one, and that has these findings.
pub fn verdict_with(of_start: Verdict, findings: &[RunFinding]) -> Verdict {
    let doubts = findings.iter().filter(|found| withholds_pass(found));
    Verdict::combine(doubts.map(|_| Verdict::Inconclusive).chain([of_start]))
}

/// Like [`Criteria::note_on_unused`], for the entries that can apply outside of a scenario.
pub fn note_on_unused<'f>(
    criteria: &Criteria,
    findings: impl IntoIterator<Item = &'f RunFinding>,
) -> Option<String> {
    let mut criteria = criteria.clone();
    criteria
        .accepted
        .retain(|entry| matches!(entry.kind, ConcernKind::StandIn | ConcernKind::Mock));
    criteria.note_on_unused(findings)
}
