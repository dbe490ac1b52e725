//! Checks whether a job's canaries wait for a promotion.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::types::DeploymentStatus;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, of_running};
use super::{Condition, CountBound, Probe, deployment};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::answer;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "canaries",
    about: "this many canaries of the job's newest version are healthy, and the deployment \
            waits to be promoted",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("healthy", ArgumentType::ExactCount { from: 0 }, "how many"),
    ],
    takes: &[],
    build: |args| {
        Condition::Canaries(CanariesProbe {
            job: args.text("job"),
            healthy: CountBound::required(args, "healthy"),
        })
    },
};

/// This many canaries of a job's latest deployment are healthy and wait for a promotion.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct CanariesProbe {
    pub job: String,
    /// How many.
    pub healthy: CountBound,
}

impl fmt::Display for CanariesProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let job = &self.job;
        write!(f, "{} of `{job}` waiting", healthy_in_words(self.healthy))
    }
}

#[async_trait]
impl Probe for CanariesProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let job = self.job.as_str();
        let registered = answer!(agents.ask(|api| async move { api.job(job).await }).await);
        let latest = agents.ask(|api| async move { api.latest_deployment(job).await });
        let deployment = answer!(latest.await);
        let allocations = answer!(agents.job_allocations(job).await);
        let Some(deployment) =
            deployment.filter(|deployment| deployment.job_version == registered.version)
        else {
            return PollOutcome::NotYet(format!(
                "no deployment of version {} yet",
                registered.version
            ));
        };
        let count = allocations
            .iter()
            .filter(|alloc| alloc.job_version == registered.version)
            .filter(|alloc| alloc.is_running() && alloc.is_healthy())
            .filter(|alloc| {
                let status = alloc.deployment_status.as_ref();
                status.is_some_and(|status| status.canary)
            })
            .count();
        let seen = format!(
            "{}, {}",
            healthy_in_words(count.into()),
            deployment::in_words(&deployment)
        );
        match deployment.status {
            DeploymentStatus::Running if !deployment::needs_promotion(&deployment) => {
                PollOutcome::Never(format!("{seen}; it needs no promotion"))
            }
            DeploymentStatus::Running if self.healthy.allows(count) => PollOutcome::Done(seen),
            DeploymentStatus::Failed
            | DeploymentStatus::Cancelled
            | DeploymentStatus::Successful => PollOutcome::Never(seen),
            _ => PollOutcome::NotYet(seen),
        }
    }

    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        of_running(context, agents, &self.job).await
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

fn healthy_in_words(count: CountBound) -> String {
    let noun = if count.ends_with_one() {
        "canary"
    } else {
        "canaries"
    };
    format!("{count} healthy {noun}")
}
