//! What the user has accepted, and what they demand beyond the default (`docs/results.md`).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use crate::escape;
use crate::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use crate::remedy::UserOption;
use crate::spelling::suggest;

/// Why a run is inconclusive if an accepted failure of one job has ended it for all.
pub const OTHERS_UNTESTED: &str =
    "the run has ended at an accepted failure, so the other jobs were not tested";

/// A kind of finding that the user can accept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConcernKind {
    LostRequests,
    Outage,
    WrongResponse,
    LostData,
    Crash,
    FailedReload,
    Unhealthy,
    Unplaced,
    Pinned,
    Invalid,
    NotStarted,
    StandIn,
    Mock,
    Unfinished,
    Unread,
    Unjudged,
    Skipped,
}

impl ConcernKind {
    pub const ALL: [Self; 17] = [
        Self::LostRequests,
        Self::Outage,
        Self::WrongResponse,
        Self::LostData,
        Self::Crash,
        Self::FailedReload,
        Self::Unhealthy,
        Self::Unplaced,
        Self::Pinned,
        Self::Invalid,
        Self::NotStarted,
        Self::StandIn,
        Self::Mock,
        Self::Unfinished,
        Self::Unread,
        Self::Unjudged,
        Self::Skipped,
    ];

    /// Returns its name in an entry. Users keep these in their files, so none may change.
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::LostRequests => "lost-requests",
            Self::Outage => "outage",
            Self::WrongResponse => "wrong-response",
            Self::LostData => "lost-data",
            Self::Crash => "crash",
            Self::FailedReload => "failed-reload",
            Self::Unhealthy => "unhealthy",
            Self::Unplaced => "unplaced",
            Self::Pinned => "pinned",
            Self::Invalid => "invalid",
            Self::NotStarted => "not-started",
            Self::StandIn => "stand-in",
            Self::Mock => "mock",
            Self::Unfinished => "unfinished",
            Self::Unread => "unread",
            Self::Unjudged => "unjudged",
            Self::Skipped => "skipped",
        }
    }

    /// Returns the entry for this kind of finding about a job or a scenario.
    pub fn of(self, name: &str) -> Acceptance {
        Acceptance {
            name: name.to_owned(),
            kind: self,
        }
    }

    /// Returns whether it can be the reason why a step waits for a job in vain.
    pub fn can_stop_job(self) -> bool {
        matches!(
            self,
            Self::Outage
                | Self::WrongResponse
                | Self::Crash
                | Self::Unhealthy
                | Self::Unplaced
                | Self::Invalid
                | Self::NotStarted
        )
    }
}

/// An entry of `--accept`, such as `web:lost-requests`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Acceptance {
    /// The ID of a job, or the name of a scenario or of a changed input.
    pub name: String,
    pub kind: ConcernKind,
}

impl Acceptance {
    /// Returns the entry that would accept a finding, or that has accepted it.
    pub fn of(finding: &RunFinding) -> Option<Self> {
        finding.subjects.iter().find_map(|subject| match subject {
            RunFindingSubject::Entry(entry) => entry.parse().ok(),
            _ => None,
        })
    }

    /// Makes a finding one that this entry accepts.
    pub fn attach_to(&self, finding: &mut RunFinding) {
        let entry = RunFindingSubject::Entry(self.to_string());
        finding.subjects.push(entry);
    }

    /// Makes a finding one that no entry accepts.
    pub fn detach_from(finding: &mut RunFinding) {
        let is_entry = |subject: &RunFindingSubject| matches!(subject, RunFindingSubject::Entry(_));
        finding.subjects.retain(|subject| !is_entry(subject));
    }

    /// Like [`Self::attach_to`].
    pub fn with(&self, mut finding: RunFinding) -> RunFinding {
        self.attach_to(&mut finding);
        finding
    }
}

impl fmt::Display for Acceptance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.name, self.kind.word())
    }
}

impl FromStr for Acceptance {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // The ID of a job may contain a colon.
        let parts = text.trim().rsplit_once(':');
        let Some((name, word)) = parts.filter(|(name, _)| !name.is_empty()) else {
            return Err(
                "expected a job or a scenario and a kind, such as `web:lost-requests`".to_owned(),
            );
        };

        let words = ConcernKind::ALL.map(ConcernKind::word);
        match ConcernKind::ALL.iter().find(|kind| kind.word() == word) {
            Some(kind) => Ok(kind.of(name)),
            None => Err(format!("unknown kind `{word}`{}", suggest(word, words))),
        }
    }
}

/// What the user has said about the result of a command.
#[derive(Clone, Debug, Default)]
pub struct Criteria {
    pub accepted: Vec<Acceptance>,
    /// Those of them that the change of `--since` has added to `rehearse.hcl`.
    pub added: Vec<Acceptance>,
    /// `--strict`.
    pub is_strict: bool,
    /// `--require-requests`.
    pub requires_requests: bool,
}

impl Criteria {
    pub fn accepts(&self, entry: &Acceptance) -> bool {
        self.accepted.contains(entry)
    }

    /// Returns whether an entry is older than the change of `--since`, so that nobody has accepted this change with it.
    pub fn accepted_before_change(&self, entry: &Acceptance) -> bool {
        self.accepts(entry) && !self.added.contains(entry)
    }

    /// Returns whether an entry accepts that a valid job does not come up.
    pub fn may_accept_stop_of(&self, job: &str) -> bool {
        self.accepted.iter().any(|entry| {
            entry.name == job && entry.kind.can_stop_job() && entry.kind != ConcernKind::Invalid
        })
    }

    /// Turns a finding into an accepted one if an entry names it, and returns whether one does.
    pub fn accept(&self, finding: &mut RunFinding) -> bool {
        let Some(entry) = Acceptance::of(finding).filter(|entry| self.accepts(entry)) else {
            return false;
        };
        if finding.kind != RunFindingKind::Accepted {
            finding.kind = RunFindingKind::Accepted;
            finding.text.insert_str(0, &format!("`{entry}`: "));
        }
        true
    }

    /// Returns whether an entry may accept failed requests. Only their cause will show that, and it may be in another
    /// job than the one that got them.
    pub fn may_accept_failed_requests(&self) -> bool {
        self.accepted.iter().any(|entry| {
            matches!(
                entry.kind,
                ConcernKind::LostRequests
                    | ConcernKind::Outage
                    | ConcernKind::WrongResponse
                    | ConcernKind::Crash
            )
        })
    }

    /// Accepts what the user has named, adds what they demand, and says how to accept the rest.
    pub fn apply(&self, findings: &mut Vec<RunFinding>) {
        let mut unconfirmed = Vec::new();
        for finding in &mut *findings {
            match finding.kind {
                RunFindingKind::Unproven => drop(self.accept(finding)),
                RunFindingKind::Assumed if self.is_strict => {
                    unconfirmed.push(
                        finding
                            .clone()
                            .after(format!("{} allows no assumption: ", UserOption::Strict)),
                    );
                }
                RunFindingKind::OnlyChecks if self.requires_requests => {
                    unconfirmed.push(
                        finding
                            .clone()
                            .after("`--require-requests` was given, but "),
                    );
                }
                _ => {}
            }
        }

        // The first one of each job is enough for its result.
        let mut jobs = BTreeSet::new();
        for mut finding in unconfirmed {
            if jobs.insert(finding.jobs().next().map(str::to_owned)) {
                finding.kind = RunFindingKind::Unconfirmed;
                findings.push(finding);
            }
        }
        findings.extend(advice(findings));
    }

    /// Returns a note about the entries that have accepted none of these findings.
    pub fn note_on_unused<'f>(
        &self,
        findings: impl IntoIterator<Item = &'f RunFinding>,
    ) -> Option<String> {
        let used = findings
            .into_iter()
            .filter(|finding| finding.kind == RunFindingKind::Accepted);
        let used = BTreeSet::from_iter(used.filter_map(Acceptance::of));
        let unused = self.accepted.iter().filter(|entry| !used.contains(entry));
        let unused = Vec::from_iter(unused.map(|entry| format!("`{entry}`")));
        if unused.is_empty() {
            return None;
        }
        let entries = unused.join(", ");
        Some(escape::line(&format!(
            "note: accepted, but not needed here: {entries}"
        )))
    }
}

/// Returns whether a finding keeps something from passing, although nothing has failed.
pub fn withholds_pass(finding: &RunFinding) -> bool {
    matches!(
        finding.kind,
        RunFindingKind::Unproven | RunFindingKind::Unconfirmed
    )
}

/// Returns the finding that a job has stopped at a failure that the user has accepted.
pub fn abandoned(job: &str) -> RunFinding {
    RunFindingKind::Abandoned
        .with("all that follows its accepted failure")
        .of_job(job)
}

/// Returns for each job or scenario the entries that would accept its findings.
pub fn advice(findings: &[RunFinding]) -> Vec<RunFinding> {
    let mut entries = BTreeMap::<_, BTreeSet<Acceptance>>::new();
    for finding in findings {
        if finding.kind != RunFindingKind::Accepted
            && let Some(entry) = Acceptance::of(finding)
        {
            let job = finding.jobs().next();
            entries.entry(job).or_default().insert(entry);
        }
    }

    let mut all = Vec::new();
    for (job, entries) in entries {
        let mut finding = how_to_accept(&entries);
        let subject = job.map(|job| RunFindingSubject::Job(job.to_owned()));
        finding.subjects.extend(subject);
        all.push(finding);
    }
    all
}

pub fn how_to_accept<'e>(entries: impl IntoIterator<Item = &'e Acceptance>) -> RunFinding {
    let options = entries
        .into_iter()
        .map(|entry| UserOption::Accept.with_quoted(entry).to_string());
    let options = Vec::from_iter(options).join(" and ");
    RunFindingKind::Advice.with(format!("if you can live with this, add {options}"))
}

/// Gives what is wrong with a job before it runs the entry that accepts it.
pub fn attach_entry(mistake: &mut RunFinding) {
    let kind = match mistake.kind {
        RunFindingKind::Doubt => ConcernKind::NotStarted,
        _ => ConcernKind::Invalid,
    };
    let entry = mistake.jobs().next().map(|job| kind.of(job));
    if let Some(entry) = entry {
        entry.attach_to(mistake);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_is_read_as_it_is_printed() {
        for kind in ConcernKind::ALL {
            let entry = kind.of("shop:web");
            assert_eq!(entry.to_string().parse(), Ok(entry));
        }
    }

    #[test]
    fn a_wrong_entry_is_refused_with_the_right_form() {
        for text in ["web", ":crash", ""] {
            let error = text.parse::<Acceptance>().unwrap_err();
            assert!(error.contains("`web:lost-requests`"), "{error}");
        }
        let error = "web:lost-request".parse::<Acceptance>().unwrap_err();
        assert!(error.contains("`lost-requests`"), "{error}");
    }

    #[test]
    fn the_manual_explains_every_kind() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/results.md");
        let manual = std::fs::read_to_string(path).unwrap();
        for word in ConcernKind::ALL.map(ConcernKind::word) {
            assert!(manual.contains(&format!("| `{word}` |")), "{word}");
        }
    }
}
