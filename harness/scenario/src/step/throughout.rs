//! Checks for some time that a condition is always true, or never.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll::{self, PollError, PollOutcome};

use super::reasons::with_reasons;
use super::{StepContext, StepError, fresh};
use crate::failure_kind::StepFailureKind;
use crate::probe::Condition;

/// How often to check the condition.
const INTERVAL: Duration = Duration::from_millis(100);

pub(super) async fn always(
    context: &StepContext<'_>,
    that: &Condition,
    lasting: Duration,
) -> Result<String, StepError> {
    let what = that.to_string();
    let agents = context.agents_for(that.probe(), &what)?;
    let interval = INTERVAL.max(that.probe().interval_min());
    let looked = poll::throughout(lasting, interval, &what, || async {
        match that.look(context, &agents).await {
            PollOutcome::Done(_) => Ok(()),
            PollOutcome::NotYet(seen) | PollOutcome::Silent(seen) | PollOutcome::Never(seen) => {
                Err(seen)
            }
        }
    });
    let looks = match looked.await {
        Ok(looks) => looks,
        Err(error) => return Err(with_reasons(context, error.into(), that, &agents).await),
    };
    let seen = format!("true in all {looks} checks");
    fresh::confirm_throughout(context, that, &agents, seen).await
}

/// Checks repeatedly that a condition is not true. It fails as soon as the condition is true once. Checks
/// without an answer prove nothing.
pub(super) async fn never(
    context: &StepContext<'_>,
    that: &Condition,
    lasting: Duration,
) -> Result<String, StepError> {
    let what = format!("never {that}");
    let agents = context.agents_for(that.probe(), &what)?;
    let interval = INTERVAL.max(that.probe().interval_min());
    // The checks without an answer: how long each took, and why.
    let silent = Mutex::new(Vec::new());
    let start = Instant::now();
    let looked = poll::throughout(lasting, interval, &what, || async {
        let began = Instant::now();
        let why = match that.look(context, &agents).await {
            PollOutcome::Done(seen) => return Err(seen),
            PollOutcome::NotYet(_) => return Ok(()),
            // This is also the result if the servers refuse to answer.
            PollOutcome::Never(_) => match agents.ask(|api| async move { api.nodes().await }).await
            {
                Ok(_) => return Ok(()),
                Err(error) => error.to_string(),
            },
            PollOutcome::Silent(why) => why,
        };
        lock(&silent).push((began.elapsed() + interval, why));
        Ok(())
    });
    let looks = looked.await.map_err(|error| {
        let why = error.to_string();
        match error {
            PollError::TimedOut { .. } => StepError::Inconclusive { why },
            // A slow machine cannot be the reason that the condition became true.
            _ => StepFailureKind::BrokenPromise.error(why),
        }
    })?;
    let silent = lock(&silent);
    let unknown: Duration = silent.iter().map(|(took, _)| *took).sum();
    let (count, answered) = (silent.len(), looks - silent.len() as u64);
    match silent.last() {
        None => Ok(format!("false in all {looks} checks")),
        Some(_) if answered > 0 && unknown * 2 < start.elapsed() => Ok(format!(
            "false in {answered} checks; {count} more had no response"
        )),
        Some((_, why)) => Err(StepError::inconclusive(format!(
            "{what}: there was no response in {count} of {looks} checks, so nothing is proved; last seen: {why}"
        ))),
    }
}
