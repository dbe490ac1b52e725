//! Changes the number of instances of a group.

use std::fmt;

use serde::Serialize;

use super::options::OPTIONAL;
use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "scale",
    topic: Topic::Jobs,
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
        Step::Scale(Scale {
            job: statement.args.text("job"),
            group: statement.args.text("group"),
            count: u32::try_from(statement.args.count("count")).unwrap_or(u32::MAX),
            optional: statement.args.is_on("optional"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `scale`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Scale {
    pub job: String,
    pub group: String,
    pub count: u32,
    /// Whether the run continues if Nomad rejects it.
    pub optional: bool,
}

impl fmt::Display for Scale {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "scale group `{}` of `{}` to {}",
            self.group, self.job, self.count
        )
    }
}

impl Action for Scale {
    const CHANGES_JOBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let what = format!("scaling `{}`", self.job);
        let reply = write(context, &what, Resend::Always, |api| async move {
            api.scale(&self.job, &self.group, self.count).await
        })
        .await?;
        Ok(format!("registered at index {}", reply.job_modify_index))
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn is_optional(&self) -> bool {
        self.optional
    }
}
