//! Checks how many allocations of a job have failed.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::types::ClientStatus;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, of_scheduler};
use super::look::{answer, done_if};
use super::{Condition, CountBound, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "failed_allocations",
    about: "this many allocations of the job have failed",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("count", ArgumentType::ExactCount { from: 0 }, "how many"),
    ],
    takes: &[],
    build: |args| {
        Condition::FailedAllocations(FailedAllocationsProbe {
            job: args.text("job"),
            count: CountBound::required(args, "count"),
        })
    },
};

/// This many allocations of a job have failed.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct FailedAllocationsProbe {
    pub job: String,
    /// How many.
    pub count: CountBound,
}

impl fmt::Display for FailedAllocationsProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let job = &self.job;
        write!(f, "{} of `{job}`", self.count.counted("failed allocation"))
    }
}

#[async_trait]
impl Probe for FailedAllocationsProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let all = answer!(agents.job_allocations(&self.job).await);
        if all.is_empty() {
            return PollOutcome::NotYet("it has no allocations".to_owned());
        }
        let failed = all
            .iter()
            .filter(|alloc| alloc.client_status == ClientStatus::Failed);
        let found = failed.count();
        done_if(self.count.allows(found), format!("{found} failed"))
    }

    async fn evidence(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        of_scheduler(agents, &self.job).await
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}
