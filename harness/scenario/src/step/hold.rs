//! Waits for some time.

use std::fmt;
use std::time::Duration;

use rehearse_nomad::poll;
use serde::Serialize;

use super::time_scale::RunTimes;
use super::{Action, Step, StepContext, StepError, StepSyntax, seconds};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "hold",
    topic: Topic::Checks,
    about: "waits",
    args: &[ArgumentSyntax::required(
        "lasting",
        ArgumentType::Duration,
        "how long",
    )],
    example: r#"hold {
  lasting = "3s"
}"#,
    build: |statement| {
        Step::Hold(Hold {
            lasting: statement.args.duration("lasting"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `hold`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Hold {
    #[serde(with = "super::seconds")]
    pub lasting: Duration,
}

impl fmt::Display for Hold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "wait {} s", seconds::rounded(self.lasting))
    }
}

impl Action for Hold {
    async fn run(&self, _: &StepContext<'_>) -> Result<String, StepError> {
        poll::hold(self.lasting).await;
        Ok("passed".to_owned())
    }

    fn adapt_times(&mut self, times: RunTimes) {
        self.lasting = times.watched(self.lasting);
    }
}
