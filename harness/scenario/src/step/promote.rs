//! Promotes the canaries of a job, so that the other instances are updated, too.

use std::time::Duration;

use rehearse_nomad::client::types::{Deployment, DeploymentStatus};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;

use super::options::{OPTIONAL, with_options};
use super::write::{Resend, write};
use super::{Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::probe::deployment::{in_words, lacks_healthy_canaries, needs_promotion};

const INTERVAL: Duration = Duration::from_millis(200);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "promote",
    about: "promotes all canaries of the job's newest deployment",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        OPTIONAL,
    ],
    example: r#"promote {
  job = "whoami"
}"#,
    build: |statement| {
        let step = Step::Promote {
            job: statement.args.text("job"),
        };
        with_options(step, &statement.args)
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(context: &StepContext<'_>, job: &str) -> Result<String, StepError> {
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

pub(super) async fn when_healthy(
    context: &StepContext<'_>,
    job: &str,
    within: Duration,
) -> Result<String, StepError> {
    let what = format!("healthy canaries of `{job}`");
    let agents = context.agents_to_ask(&what)?;
    let has_canaries = context
        .wait(within, INTERVAL, &what, || {
            current_deployment(&agents, job, look_at_canaries)
        })
        .await?;
    if has_canaries {
        run(context, job).await
    } else {
        Ok("this change needs no canaries".to_owned())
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
