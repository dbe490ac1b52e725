//! Checks the current version of a job.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, first_hand};
use super::{Condition, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::answer;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "version",
    about: "the job has this version number; the first one is 0, and a revert makes a new one",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("number", ArgumentType::Count, "the version number"),
    ],
    takes: &[],
    build: |args| {
        Condition::Version(VersionProbe {
            job: args.text("job"),
            number: args.count("number"),
        })
    },
};

/// The job has this version.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct VersionProbe {
    pub job: String,
    /// The version number, starting at 0.
    pub number: u64,
}

impl fmt::Display for VersionProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` at version {}", self.job, self.number)
    }
}

#[async_trait]
impl Probe for VersionProbe {
    /// Checks that the job has this version. If its version is already higher, the condition can never become
    /// true.
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let job = self.job.as_str();
        let version = answer!(agents.ask(|api| async move { api.job(job).await }).await).version;
        let seen = format!("`{job}` is at version {version}");
        if version == self.number {
            PollOutcome::Done(seen)
        } else if version > self.number {
            PollOutcome::Never(seen)
        } else {
            PollOutcome::NotYet(seen)
        }
    }

    async fn evidence(&self, _: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        first_hand()
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}
