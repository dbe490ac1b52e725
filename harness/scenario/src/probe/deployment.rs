//! Checks the state of a job's latest deployment.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::types::{Deployment, DeploymentStatus};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::joined;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, first_hand};
use super::{Condition, OtherJob, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::answer;
use crate::step::{StepContext, submitted};

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "deployment",
    about: "the deployment of the job's current version has ended",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::optional(
            "status",
            ArgumentType::Choice(&["successful", "failed"]),
            "how it ended; default: `\"successful\"`",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::Deployment(DeploymentProbe {
            job: args.text("job"),
            status: args
                .opt_text("status")
                .map_or(DeploymentStatus::Successful, DeploymentStatus::from),
        })
    },
};

/// The latest deployment of a job's current version has ended.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DeploymentProbe {
    pub job: String,
    /// How it ended. After a failure, the job may have been reverted or not.
    pub status: DeploymentStatus,
}

impl fmt::Display for DeploymentProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the deployment of `{}` {}", self.job, self.status)
    }
}

#[async_trait]
impl Probe for DeploymentProbe {
    async fn look(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> PollOutcome<String> {
        submitted::look(context, agents, &self.job, &self.status).await
    }

    async fn evidence(&self, _: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        first_hand()
    }

    /// Without deployments, a rollout has succeeded when all instances run the new version, and nothing says that it
    /// has failed.
    fn for_other_jobs(&self, others: &[OtherJob<'_>]) -> Option<Vec<Condition>> {
        let for_job = |other: &OtherJob<'_>| {
            if other.has_deployment {
                return Some(Condition::Deployment(Self {
                    job: other.job.id.clone(),
                    ..self.clone()
                }));
            }
            (self.status == DeploymentStatus::Successful)
                .then(|| Condition::OwnJob(other.complete.clone()))
        };
        let submitted = others.iter().filter(|other| other.was_submitted_last);
        submitted.map(for_job).collect()
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

/// Checks that the deployment of the job's current version ended with this status. If it ended with another
/// one, the condition can never become true.
pub(crate) async fn look(
    agents: &AgentDirectory,
    job: &str,
    wanted: &DeploymentStatus,
) -> PollOutcome<String> {
    let registered = answer!(agents.ask(|api| async move { api.job(job).await }).await);
    let latest = agents.ask(|api| async move { api.latest_deployment(job).await });
    let Some(deployment) = answer!(latest.await) else {
        return PollOutcome::NotYet(format!("`{job}` has no deployment yet"));
    };
    let seen = in_words(&deployment);
    if deployment.job_version < registered.version {
        return PollOutcome::NotYet(format!(
            "no deployment of version {} yet, only {seen}",
            registered.version
        ));
    }
    judge(&deployment, wanted)
}

/// Checks that this deployment ended with the wanted status.
pub(crate) fn judge(deployment: &Deployment, wanted: &DeploymentStatus) -> PollOutcome<String> {
    let seen = in_words(deployment);
    if deployment.status == *wanted {
        return PollOutcome::Done(seen);
    }
    if deployment.status.is_terminal() {
        return PollOutcome::Never(seen);
    }
    PollOutcome::NotYet(seen)
}

/// Returns a description of a deployment's state and counts.
pub(crate) fn in_words(deployment: &Deployment) -> String {
    let groups = deployment.task_groups.iter().map(|(name, group)| {
        format!(
            "`{name}` {} of {} healthy, {} placed, {} unhealthy",
            group.healthy_allocs, group.desired_total, group.placed_allocs, group.unhealthy_allocs
        )
    });
    format!(
        "deployment of version {} is {} ({}): {}",
        deployment.job_version,
        deployment.status,
        deployment.status_description,
        joined(groups)
    )
}

/// Returns a text if the newest version of a job does not run everywhere because its canaries are not
/// promoted.
pub(super) async fn waits_for_promotion(agents: &AgentDirectory, job: &str) -> Option<String> {
    let deployment = agents
        .ask(|api| async move { api.latest_deployment(job).await })
        .await;
    let deployment = deployment.ok()??;
    let waits = deployment.status == DeploymentStatus::Running && needs_promotion(&deployment);
    waits.then(|| {
        let version = deployment.job_version;
        format!("the deployment of version {version} is waiting to be promoted")
    })
}

/// Returns whether a deployment has canaries that are not promoted.
pub(crate) fn needs_promotion(deployment: &Deployment) -> bool {
    let mut groups = deployment.task_groups.values();
    groups.any(|group| group.desired_canaries > 0 && !group.promoted)
}

/// Returns whether a group that is not promoted has fewer healthy canaries than it wants.
pub(crate) fn lacks_healthy_canaries(deployment: &Deployment) -> bool {
    let mut groups = deployment.task_groups.values();
    groups.any(|group| !group.promoted && group.healthy_allocs < group.desired_canaries)
}
