//! Changes the number of instances of a group.

use super::options::{OPTIONAL, with_options};
use super::write::{Resend, write};
use super::{Form, Scene, Step, StepError};
use crate::grammar::{Arg, Type};

pub(super) const FORM: Form = Form {
    name: "scale",
    about: "changes the count of a group; each change makes a new version of the job, and Nomad \
            rejects it during a deployment",
    args: &[
        Arg::required("job", Type::Job, "the job"),
        Arg::required("group", Type::Group, "the group"),
        Arg::required("count", Type::Count, "the new number of instances"),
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
    ..Form::USUAL
};

pub(super) async fn run(
    scene: &Scene<'_>,
    job: &str,
    group: &str,
    count: u32,
) -> Result<String, StepError> {
    let what = format!("scaling `{job}`");
    let reply = write(scene, &what, Resend::Always, |api| async move {
        api.scale(job, group, count).await
    })
    .await?;
    Ok(format!("registered at index {}", reply.job_modify_index))
}
