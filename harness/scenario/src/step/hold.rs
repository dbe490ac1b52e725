//! Waits for some time. A condition can be checked during that time.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::{Choice, Form, Label, Scene, Step, StepError};
use crate::grammar::{Arg, Type};
use crate::poll::{self, Look, PollError};
use crate::probe::Condition;

/// How often to check the condition.
const INTERVAL: Duration = Duration::from_millis(100);

pub(super) const FORM: Form = Form {
    name: "hold",
    about: "waits",
    label: Label::None,
    args: &[Arg::required("lasting", Type::Duration, "how long")],
    choice: Choice::Free,
    steps: false,
    example: r#"hold {
  lasting = "3s"
}"#,
    build: |statement| Step::Hold {
        that: None,
        lasting: statement.args.duration("lasting"),
    },
};

pub(super) async fn run(
    scene: &Scene<'_>,
    that: Option<&Condition>,
    lasting: Duration,
) -> Result<String, StepError> {
    let Some(that) = that else {
        poll::hold(lasting).await;
        return Ok("passed".to_owned());
    };
    let what = that.to_string();
    let agents = scene.agents_to_ask(&what)?;
    let looks = poll::throughout(lasting, INTERVAL, &what, || async {
        match that.look(&agents).await {
            Look::Done(_) => Ok(()),
            Look::NotYet(seen) | Look::Silent(seen) | Look::Never(seen) => Err(seen),
        }
    })
    .await?;
    Ok(format!("true in all {looks} checks"))
}

/// Checks repeatedly that a condition is not true. It fails as soon as the condition is true once. Checks
/// without an answer prove nothing.
pub(super) async fn never(
    scene: &Scene<'_>,
    that: &Condition,
    lasting: Duration,
) -> Result<String, StepError> {
    let what = format!("never {that}");
    let agents = scene.agents_to_ask(&what)?;
    let silent = AtomicU64::new(0);
    let looked = poll::throughout(lasting, INTERVAL, &what, || async {
        match that.look(&agents).await {
            Look::Done(seen) => Err(seen),
            Look::NotYet(_) | Look::Never(_) => Ok(()),
            Look::Silent(_) => {
                silent.fetch_add(1, Ordering::Relaxed);
                Ok(())
            }
        }
    });
    let looks = looked.await.map_err(|error| {
        let why = error.to_string();
        match error {
            PollError::TimedOut { .. } => StepError::Inconclusive { why },
            // A slow machine cannot be the reason that the condition became true.
            _ => StepError::Failed { why, timed: false },
        }
    })?;
    match silent.into_inner() {
        0 => Ok(format!("false in all {looks} checks")),
        silent if silent < looks => Ok(format!(
            "false in {} checks; {silent} more had no answer",
            looks - silent
        )),
        _ => Err(StepError::Inconclusive {
            why: format!(
                "{what}: there was no answer in any of {looks} checks, so nothing is proved"
            ),
        }),
    }
}
