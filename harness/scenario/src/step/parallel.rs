//! Runs steps at the same time and waits for all of them. The worst result counts.

use std::fmt;

use futures::future::join_all;
use serde::Serialize;

use super::{Action, Step, StepContext, StepError, StepSyntax, describe_all};
use crate::grammar::Topic;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "parallel",
    topic: Topic::Structure,
    about: "runs its steps at the same time, and waits for all of them",
    steps: true,
    example: r#"parallel {
  inject "kill" {
    on = leader
  }
  inject "kill" {
    on = any(client)
  }
}"#,
    build: |statement| {
        Step::Parallel(Parallel {
            steps: statement.steps,
        })
    },
    ..StepSyntax::USUAL
};

/// The step `parallel`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Parallel {
    pub steps: Vec<Step>,
}

impl fmt::Display for Parallel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "in parallel: {}", describe_all(&self.steps))
    }
}

impl Action for Parallel {
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let playing = self
            .steps
            .iter()
            .enumerate()
            .map(|(number, step)| step.play(context, context.position.inner(number + 1)));
        let (mut seen, mut errors) = (Vec::new(), Vec::new());
        for outcome in join_all(playing).await {
            match outcome {
                Ok(words) => seen.push(words),
                Err(error) => errors.push(error),
            }
        }
        match errors.into_iter().min_by_key(rank) {
            Some(worst) => Err(worst),
            None => Ok(seen.join("; ")),
        }
    }

    fn inner(&self) -> &[Step] {
        &self.steps
    }

    fn inner_mut(&mut self) -> &mut [Step] {
        &mut self.steps
    }
}

/// The worst comes first: a failure that a slow machine cannot explain, then one that it can, then an inconclusive
/// result.
fn rank(error: &StepError) -> u8 {
    match error {
        StepError::Failed { timed: false, .. } => 0,
        StepError::Failed { timed: true, .. } => 1,
        StepError::Inconclusive { .. } => 2,
    }
}
