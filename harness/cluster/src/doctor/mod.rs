//! What works on this machine, what is missing, what that costs, and how to fix it.
//!
//! `look.rs` tries things and records what happened ([`Evidence`]), `judge/` turns that into
//! [`DoctorFinding`]s without any input or output. So each rule can be tested on a healthy machine, and
//! nothing is guessed: what was not tried is reported as not tried.
//!
//! The test containers use the image of a simulated cluster, which is kept for the next `up`. They have
//! labels and are always removed.

mod evidence;
mod judge;
mod look;
mod network;

use serde::Serialize;

pub use evidence::{
    Containers, Emulation, EngineEvidence, Evidence, HostEvidence, NoEngine, NomadEvidence,
    Registration, Trial,
};
pub use judge::judge;
pub use look::{LABEL, look};
pub use network::test_network;

/// How serious a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum DoctorSeverity {
    /// As it should be.
    Ok,
    /// Good to know. It only affects special uses.
    Note,
    /// It affects most users.
    Warn,
    /// No cluster can start.
    Fail,
}

impl DoctorSeverity {
    /// Returns its name.
    pub fn word(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Note => "note",
            Self::Warn => "warn",
            Self::Fail => "fail",
        }
    }
}

/// The result of one check of `rehearse doctor`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DoctorFinding {
    /// What was checked: a short name that does not change, e.g. `netem`.
    pub subject: String,
    /// How serious it is.
    pub level: DoctorSeverity,
    /// What was found.
    pub found: String,
    /// What does not work because of it, if anything.
    pub cost: Option<String>,
    /// The command that fixes it; `None` if there is nothing to fix, or no command for it.
    pub mend: Option<String>,
}

impl DoctorFinding {
    fn new(subject: &str, level: DoctorSeverity, found: impl Into<String>) -> Self {
        Self {
            subject: subject.to_owned(),
            level,
            found: found.into(),
            cost: None,
            mend: None,
        }
    }

    fn ok(subject: &str, found: impl Into<String>) -> Self {
        Self::new(subject, DoctorSeverity::Ok, found)
    }

    fn note(subject: &str, found: impl Into<String>) -> Self {
        Self::new(subject, DoctorSeverity::Note, found)
    }

    fn warn(subject: &str, found: impl Into<String>) -> Self {
        Self::new(subject, DoctorSeverity::Warn, found)
    }

    fn fail(subject: &str, found: impl Into<String>) -> Self {
        Self::new(subject, DoctorSeverity::Fail, found)
    }

    fn hint_of(mut self, missing: &NoEngine) -> Self {
        self.mend.clone_from(&missing.hint);
        self
    }

    fn cost(mut self, cost: impl Into<String>) -> Self {
        self.cost = Some(cost.into());
        self
    }

    fn fix(mut self, command: impl Into<String>) -> Self {
        self.mend = Some(command.into());
        self
    }
}

/// Returns whether a cluster can start here, as far as this was tried.
pub fn can_start(findings: &[DoctorFinding]) -> bool {
    findings
        .iter()
        .all(|finding| finding.level != DoctorSeverity::Fail)
}
