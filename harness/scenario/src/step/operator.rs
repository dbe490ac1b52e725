//! Small things that operators do: pause a deployment, start a periodic job, and write a variable.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use rehearse_nomad::client::{Api, Query, segment};
use rehearse_nomad::poll::{PollOutcome, eventually};
use serde::Serialize;
use serde_json::{Value, json};

use super::options::OPTIONAL;
use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

/// How long the scheduler may take to begin a deployment.
const BEGINS_WITHIN: Duration = Duration::from_secs(15);
const INTERVAL: Duration = Duration::from_millis(100);

pub(super) const PAUSE: StepSyntax = StepSyntax {
    name: "pause_deployment",
    topic: Topic::Deployments,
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
    build: |statement| {
        Step::PauseDeployment(PauseDeployment {
            job: statement.args.text("job"),
            resume: statement.args.is_on("resume"),
        })
    },
    ..StepSyntax::USUAL
};

pub(super) const FORCE: StepSyntax = StepSyntax {
    name: "force_periodic",
    topic: Topic::Jobs,
    about: "starts a periodic job now",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        OPTIONAL,
    ],
    example: "force_periodic {\n  job = \"whoami\"\n}",
    build: |statement| {
        Step::Launch(Launch {
            job: statement.args.text("job"),
            optional: statement.args.is_on("optional"),
        })
    },
    ..StepSyntax::USUAL
};

pub(super) const VARIABLE: StepSyntax = StepSyntax {
    name: "put_variable",
    topic: Topic::Jobs,
    about: "creates or replaces a variable of Nomad; it stays after the run",
    args: &[
        ArgumentSyntax::required("path", ArgumentType::Text, "its path"),
        ArgumentSyntax::required("items", ArgumentType::Texts, "the keys and their values"),
    ],
    example: r#"put_variable {
  path  = "nomad/jobs/whoami"
  items = { colour = "green" }
}"#,
    build: |statement| {
        Step::PutVariable(PutVariable {
            path: statement.args.text("path"),
            items: statement.args.texts("items"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `pause_deployment`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct PauseDeployment {
    pub job: String,
    pub resume: bool,
}

impl fmt::Display for PauseDeployment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.resume { "resume" } else { "pause" };
        write!(f, "{verb} the deployment of `{}`", self.job)
    }
}

impl Action for PauseDeployment {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let job = &self.job;
        let what = format!("a deployment of `{job}`");
        let agents = context.agents_to_ask(&what)?;
        let deployment = eventually(context.allowed(BEGINS_WITHIN), INTERVAL, &what, || {
            super::promote::current_deployment(&agents, job, PollOutcome::Done)
        })
        .await?;
        let body = json!({ "DeploymentID": deployment.id, "Pause": !self.resume });
        let path = format!("deployment/pause/{}", deployment.id);
        put(context, "writing", Resend::Always, &path, &body).await?;
        Ok(format!("deployment of version {}", deployment.job_version))
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

/// The step `put_variable`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct PutVariable {
    pub path: String,
    #[serde(skip)]
    pub items: BTreeMap<String, String>,
}

impl PutVariable {
    /// Returns the job whose tasks can read the variable.
    pub(super) fn job(&self) -> Option<&str> {
        self.path.strip_prefix("nomad/jobs/")?.split('/').next()
    }
}

impl fmt::Display for PutVariable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "write the variable `{}`", self.path)
    }
}

impl Action for PutVariable {
    const CHANGES_JOBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        put_variable(context, &self.path, &self.items).await
    }

    fn jobs(&self) -> Vec<String> {
        self.job().into_iter().map(str::to_owned).collect()
    }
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

/// The step `force_periodic`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Launch {
    pub job: String,
    /// Whether the run continues if Nomad rejects it.
    pub optional: bool,
}

impl fmt::Display for Launch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "start your periodic job `{}` now", self.job)
    }
}

impl Action for Launch {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let what = format!("starting `{}`", self.job);
        let path = format!("job/{}/periodic/force", segment(&self.job));
        put(context, &what, Resend::IfNotApplied, &path, &json!({})).await?;
        Ok("started".to_owned())
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn is_optional(&self) -> bool {
        self.optional
    }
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
