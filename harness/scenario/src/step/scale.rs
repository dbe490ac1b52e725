//! Changes the number of instances of a group.

use super::options::{OPTIONAL, with_options};
use super::write::{Resend, write};
use super::{Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "scale",
    about: "changes the count of a group; each change makes a new version of the job, and Nomad \
            rejects it during a deployment",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("group", ArgumentType::Group, "the group"),
        ArgumentSyntax::required("count", ArgumentType::Count, "the new number of instances"),
        OPTIONAL,
    ],
    example: r#"scale {
  job   = "whoami"
  group = "web"
  count = 5
}"#,
    build: |statement| {
        let step = Step::Scale {
            job: statement.args.text("job"),
            group: statement.args.text("group"),
            count: u32::try_from(statement.args.count("count")).unwrap_or(u32::MAX),
        };
        with_options(step, &statement.args)
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    job: &str,
    group: &str,
    count: u32,
) -> Result<String, StepError> {
    let what = format!("scaling `{job}`");
    let reply = write(context, &what, Resend::Always, |api| async move {
        api.scale(job, group, count).await
    })
    .await?;
    Ok(format!("registered at index {}", reply.job_modify_index))
}
