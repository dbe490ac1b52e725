//! Promotes the canaries of a job, so that the other instances are updated, too.

use std::fmt;
use std::time::Duration;

use rehearse_nomad::client::types::{Deployment, DeploymentStatus};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::options::OPTIONAL;
use super::time_scale::RunTimes;
use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::probe::deployment::{in_words, lacks_healthy_canaries, needs_promotion};

const INTERVAL: Duration = Duration::from_millis(200);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "promote",
    topic: Topic::Deployments,
    about: "promotes all canaries of the job's newest deployment",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        OPTIONAL,
    ],
    example: r#"promote {
  job = "whoami"
}"#,
    build: |statement| {
        Step::Promote(Promote {
            job: statement.args.text("job"),
            optional: statement.args.is_on("optional"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `promote`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Promote {
    pub job: String,
    /// Whether the run continues if Nomad rejects it.
    pub optional: bool,
}

impl fmt::Display for Promote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "promote the canaries of `{}`", self.job)
    }
}

impl Action for Promote {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        promote(context, &self.job).await
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn is_optional(&self) -> bool {
        self.optional
    }
}

async fn promote(context: &StepContext<'_>, job: &str) -> Result<String, StepError> {
    if let Some(guard) = context.guard() {
        guard
            .require_own_job(&context.untouched(), job, false)
            .await?;
    }
    let what = format!("promoting the canaries of `{job}`");
    let deployment = write(context, &what, Resend::Always, |api| async move {
        api.latest_deployment(job).await
    })
    .await?;
    let Some(deployment) = deployment else {
        return Err(
            StepFailureKind::NotFound.error(format!("`{job}` has no deployment to promote"))
        );
    };
    let id = deployment.id.as_str();
    write(context, &what, Resend::IfNotApplied, |api| async move {
        api.promote_deployment(id).await
    })
    .await?;
    Ok(format!("deployment of version {}", deployment.job_version))
}

/// Waits until the canaries of a job are healthy, if it has any, and promotes them.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct PromoteWhenHealthy {
    pub job: String,
    /// How long to wait on a calm machine.
    #[serde(with = "super::seconds")]
    pub within: Duration,
}

impl fmt::Display for PromoteWhenHealthy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "promote the canaries of `{}` when they are healthy",
            self.job
        )
    }
}

impl Action for PromoteWhenHealthy {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let job = &self.job;
        let what = format!("healthy canaries of `{job}`");
        let agents = context.agents_to_ask(&what)?;
        let has_canaries = context
            .wait(self.within, INTERVAL, &what, || {
                current_deployment(&agents, job, look_at_canaries)
            })
            .await?;
        if has_canaries {
            promote(context, job).await
        } else {
            Ok("this change needs no canaries".to_owned())
        }
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn adapt_times(&mut self, times: RunTimes) {
        self.within = times.limit(self.within);
    }
}

/// Is done when all canaries are healthy, and then says whether there are any to promote.
fn look_at_canaries(deployment: Deployment) -> PollOutcome<bool> {
    if deployment.status == DeploymentStatus::Failed {
        return PollOutcome::Never(in_words(&deployment));
    }
    if lacks_healthy_canaries(&deployment) {
        return PollOutcome::NotYet(in_words(&deployment));
    }
    PollOutcome::Done(needs_promotion(&deployment))
}

/// Judges the deployment of a job's newest version, once there is one.
pub(super) async fn current_deployment<T>(
    agents: &AgentDirectory,
    job: &str,
    judge: impl FnOnce(Deployment) -> PollOutcome<T>,
) -> PollOutcome<T> {
    let answers = agents
        .ask(|api| async move { Ok((api.job(job).await?, api.latest_deployment(job).await?)) });
    match answers.await {
        Ok((job, Some(deployment))) if deployment.job_version == job.version => judge(deployment),
        Ok(_) => PollOutcome::NotYet("its deployment has not begun".to_owned()),
        Err(error) => PollOutcome::failed(&error),
    }
}
