//! Stops a job.

use super::options::{OPTIONAL, with_options};
use super::write::{Resend, write};
use super::{Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "stop_job",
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
        let step = Step::StopJob {
            job: statement.args.text("job"),
            purge: statement.args.is_on("purge"),
        };
        with_options(step, &statement.args)
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    job: &str,
    purge: bool,
) -> Result<String, StepError> {
    let what = format!("stopping `{job}`");
    let reply = write(context, &what, Resend::Always, |api| async move {
        api.stop_job(job, purge).await
    })
    .await?;
    Ok(format!("stopped at index {}", reply.job_modify_index))
}
