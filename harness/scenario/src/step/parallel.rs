//! Runs steps at the same time and waits for all of them. The worst result counts.

use futures::future::join_all;

use super::{Step, StepContext, StepError, StepPosition, StepSyntax};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "parallel",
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
    build: |statement| Step::Parallel {
        steps: statement.steps,
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    steps: &[Step],
    place: &StepPosition,
) -> Result<String, StepError> {
    let playing = steps
        .iter()
        .enumerate()
        .map(|(number, step)| step.play(context, place.inner(number + 1)));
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

/// The worst comes first: a failure that a slow machine cannot explain, then one that it can, then an inconclusive
/// result.
fn rank(error: &StepError) -> u8 {
    match error {
        StepError::Failed { timed: false, .. } => 0,
        StepError::Failed { timed: true, .. } => 1,
        StepError::Inconclusive { .. } => 2,
    }
}
