//! Arguments that only some scripts give to a step. They are not fields of its variant, because programs that create
//! steps would then no longer compile.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Scene, Step, StepError};
use crate::grammar::{Arg, Args, Type};
use crate::spec::AgentName;

/// The argument of steps that stop agents.
pub(super) const STOP_WITHIN: Arg = Arg::optional(
    "within",
    Type::Duration,
    "how long an agent may take to end after SIGTERM. Then it is killed, and the step fails. Default: 90 s",
);

/// Further arguments of a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct StepOptions {
    /// How long an agent may take to end after SIGTERM.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_within: Option<Duration>,
    /// Whether jobs are dispatched only as fast as they finish.
    pub paced: bool,
}

/// Returns the step with the options among these arguments.
pub(super) fn with_options(step: Step, args: &Args) -> Step {
    let options = StepOptions {
        stop_within: args.opt_duration("within"),
        paced: args.opt_flag("paced").unwrap_or(false),
    };
    if options == StepOptions::default() {
        return step;
    }
    Step::With {
        options,
        inner: Box::new(step),
    }
}

/// Stops an agent with SIGTERM, within the limit of the current step.
pub(super) async fn stop(scene: &Scene<'_>, agent: &AgentName) -> Result<(), StepError> {
    let target = scene.target;
    match scene.options.stop_within {
        Some(limit) => target.stop_within(agent, scene.allowed(limit)).await?,
        None => target.stop(agent).await?,
    }
    Ok(())
}
