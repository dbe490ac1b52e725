//! Goes back to an older version of a job.

use super::options::{OPTIONAL, with_options};
use super::write::{Resend, write};
use super::{Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "revert",
    about: "goes back to an older version of a job, which Nomad registers as a new version",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required(
            "version",
            ArgumentType::Count,
            "the version to go back to; the first one is 0",
        ),
        OPTIONAL,
    ],
    example: r#"revert {
  job     = "whoami"
  version = 0
}"#,
    build: |statement| {
        let step = Step::Revert {
            job: statement.args.text("job"),
            version: statement.args.count("version"),
        };
        with_options(step, &statement.args)
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    job: &str,
    version: u64,
) -> Result<String, StepError> {
    let what = format!("reverting `{job}`");
    let reply = write(context, &what, Resend::IfNotApplied, |api| async move {
        api.revert_job(job, version).await
    })
    .await?;
    Ok(format!("registered at index {}", reply.job_modify_index))
}
