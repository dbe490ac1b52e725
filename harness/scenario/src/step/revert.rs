//! Goes back to an older version of a job.

use std::fmt;

use serde::Serialize;

use super::options::OPTIONAL;
use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "revert",
    topic: Topic::Deployments,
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
        Step::Revert(Revert {
            job: statement.args.text("job"),
            version: statement.args.count("version"),
            optional: statement.args.is_on("optional"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `revert`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Revert {
    pub job: String,
    pub version: u64,
    /// Whether the run continues if Nomad rejects it.
    pub optional: bool,
}

impl fmt::Display for Revert {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "revert `{}` to version {}", self.job, self.version)
    }
}

impl Action for Revert {
    const CHANGES_JOBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let what = format!("reverting `{}`", self.job);
        let reply = write(context, &what, Resend::IfNotApplied, |api| async move {
            api.revert_job(&self.job, self.version).await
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
