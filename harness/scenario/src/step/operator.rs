//! Small things that operators do: pause a deployment, start a periodic job, and write a variable.

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_nomad::client::{Api, Query, segment};
use rehearse_nomad::poll::{PollOutcome, eventually};
use serde_json::{Value, json};

use super::options::{OPTIONAL, with_options};
use super::write::{Resend, write};
use super::{Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType};

/// How long the scheduler may take to begin a deployment.
const BEGINS_WITHIN: Duration = Duration::from_secs(15);
const INTERVAL: Duration = Duration::from_millis(100);

pub(super) const PAUSE: StepSyntax = StepSyntax {
    name: "pause_deployment",
    about: "pauses the deployment of the job's newest version",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::optional(
            "resume",
            ArgumentType::Flag,
            "`true`: lets it continue instead",
        ),
    ],
    example: "pause_deployment {\n  job = \"whoami\"\n}",
    build: |statement| Step::PauseDeployment {
        job: statement.args.text("job"),
        resume: statement.args.is_on("resume"),
    },
    ..StepSyntax::USUAL
};

pub(super) const FORCE: StepSyntax = StepSyntax {
    name: "force_periodic",
    about: "starts a periodic job now",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        OPTIONAL,
    ],
    example: "force_periodic {\n  job = \"whoami\"\n}",
    build: |statement| {
        let step = Step::Launch {
            job: statement.args.text("job"),
        };
        with_options(step, &statement.args)
    },
    ..StepSyntax::USUAL
};

pub(super) const VARIABLE: StepSyntax = StepSyntax {
    name: "put_variable",
    about: "creates or replaces a variable of Nomad; it stays after the run",
    args: &[
        ArgumentSyntax::required("path", ArgumentType::Text, "its path"),
        ArgumentSyntax::required("items", ArgumentType::Texts, "the keys and their values"),
    ],
    example: r#"put_variable {
  path  = "nomad/jobs/whoami"
  items = { colour = "green" }
}"#,
    build: |statement| Step::PutVariable {
        path: statement.args.text("path"),
        items: statement.args.texts("items"),
    },
    ..StepSyntax::USUAL
};

pub(super) async fn pause(
    context: &StepContext<'_>,
    job: &str,
    resume: bool,
) -> Result<String, StepError> {
    let what = format!("a deployment of `{job}`");
    let agents = context.agents_to_ask(&what)?;
    let deployment = eventually(context.allowed(BEGINS_WITHIN), INTERVAL, &what, || {
        super::promote::current_deployment(&agents, job, PollOutcome::Done)
    })
    .await?;
    let body = json!({ "DeploymentID": deployment.id, "Pause": !resume });
    let path = format!("deployment/pause/{}", deployment.id);
    put(context, "writing", Resend::Always, &path, &body).await?;
    Ok(format!("deployment of version {}", deployment.job_version))
}

pub(super) async fn put_variable(
    context: &StepContext<'_>,
    path: &str,
    items: &BTreeMap<String, String>,
) -> Result<String, StepError> {
    let parts: Vec<String> = path.split('/').map(segment).collect();
    let body = json!({ "Path": path, "Items": items });
    let path = format!("var/{}", parts.join("/"));
    put(context, "writing", Resend::Always, &path, &body).await?;
    Ok("written".to_owned())
}

/// Starts a periodic job without waiting for its schedule.
pub(super) async fn launch(context: &StepContext<'_>, id: &str) -> Result<String, StepError> {
    let what = format!("starting `{id}`");
    let path = format!("job/{}/periodic/force", segment(id));
    put(context, &what, Resend::IfNotApplied, &path, &json!({})).await?;
    Ok("started".to_owned())
}

async fn put(
    context: &StepContext<'_>,
    what: &str,
    resend: Resend,
    path: &str,
    body: &Value,
) -> Result<(), StepError> {
    let put = |api: Api| async move { api.put::<Value>(path, &Query::default(), body).await };
    write(context, what, resend, put).await.map(drop)
}
