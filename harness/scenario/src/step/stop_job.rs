//! Stops a job.

use std::fmt;

use serde::Serialize;

use super::options::OPTIONAL;
use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "stop_job",
    topic: Topic::Jobs,
    about: "stops a job; its tasks get their `kill_signal` and have their `kill_timeout` to end",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::optional(
            "purge",
            ArgumentType::Flag,
            "`true`: the servers forget the job, too; default: `false`",
        ),
        OPTIONAL,
    ],
    example: r#"stop_job {
  job = "whoami"
}"#,
    build: |statement| {
        Step::StopJob(StopJob {
            job: statement.args.text("job"),
            purge: statement.args.is_on("purge"),
            optional: statement.args.is_on("optional"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `stop_job`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StopJob {
    pub job: String,
    pub purge: bool,
    /// Whether the run continues if Nomad rejects it.
    pub optional: bool,
}

impl fmt::Display for StopJob {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.purge { "stop and purge" } else { "stop" };
        write!(f, "{verb} job `{}`", self.job)
    }
}

impl Action for StopJob {
    const CHANGES_JOBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let what = format!("stopping `{}`", self.job);
        let reply = write(context, &what, Resend::Always, |api| async move {
            api.stop_job(&self.job, self.purge).await
        })
        .await?;
        Ok(format!("stopped at index {}", reply.job_modify_index))
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn is_optional(&self) -> bool {
        self.optional
    }
}
