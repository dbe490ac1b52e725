//! Arguments that only some scripts give to a step. They are not fields of its variant, because programs that create
//! steps would then no longer compile.

use std::time::Duration;

use rehearse_nomad::spec::AgentName;
use serde::{Deserialize, Serialize};

use super::{Step, StepContext, StepError, goroutines};
use crate::grammar::{ArgumentSyntax, ArgumentType, KeywordArguments};

/// The argument of steps that stop agents.
pub(super) const STOP_WITHIN: ArgumentSyntax = ArgumentSyntax::optional(
    "within",
    ArgumentType::Duration,
    "how long an agent may take to end after SIGTERM. Then it is killed, and the step fails. Default: 90 s",
);

pub(super) const KEEP_TASKS: ArgumentSyntax = ArgumentSyntax::optional(
    "keep_tasks",
    ArgumentType::Flag,
    "`true`: only a client's agent stops, as under systemd, and attaches to its tasks again when it starts. Default: \
     the tasks end, too, as when the machine stops",
);

pub(super) const OPTIONAL: ArgumentSyntax = ArgumentSyntax::optional(
    "optional",
    ArgumentType::Flag,
    "`true`: the run continues if Nomad rejects this, or does not respond",
);

/// Further arguments of a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct StepOptions {
    /// How long an agent may take to end after SIGTERM, or a command to succeed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub within: Option<Duration>,
    /// Whether jobs are dispatched only as fast as they finish.
    pub paced: bool,
    /// Whether the tasks of a client keep running while its agent is stopped.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub keep_tasks: bool,
    /// Whether Nomad must refuse the job.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub refused: bool,
    /// Whether the step may fail.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) optional: bool,
}

impl StepOptions {
    pub(super) fn excuse(
        self,
        context: &StepContext<'_>,
        outcome: Result<String, StepError>,
    ) -> Result<String, StepError> {
        match outcome {
            Err(error) if self.optional && !context.is_not_simulated() => {
                context.lock().has_excused_step = true;
                Ok(format!("not done: {error}"))
            }
            outcome => outcome,
        }
    }
}

/// Continues the description of a step.
impl std::fmt::Display for StepOptions {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if let Some(limit) = self.within {
            write!(f, " within {} s", super::seconds::rounded(limit))?;
        }
        if self.optional {
            f.write_str(", if possible")?;
        }
        if self.refused {
            f.write_str(", and expect a refusal")?;
        }
        match (self.paced, self.keep_tasks) {
            (true, _) => f.write_str(", as fast as they finish"),
            (_, true) => f.write_str(", keeping the tasks"),
            _ => Ok(()),
        }
    }
}

/// Returns whether the current step leaves the tasks of this agent running.
pub(super) fn keeps_tasks(context: &StepContext<'_>, agent: &AgentName) -> bool {
    context.options.keep_tasks && context.target.runs_tasks(agent)
}

/// Returns the step with the options among these arguments.
pub(super) fn with_options(step: Step, args: &KeywordArguments) -> Step {
    let options = StepOptions {
        within: args.opt_duration("within"),
        paced: args.is_on("paced"),
        keep_tasks: args.is_on("keep_tasks"),
        refused: args.is_on("refused"),
        optional: args.is_on("optional"),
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
pub(super) async fn stop(context: &StepContext<'_>, agent: &AgentName) -> Result<(), StepError> {
    let target = context.target;
    let within = context.options.within;
    let limit = context.allowed(within.unwrap_or(rehearse_nomad::target::STOP_WITHIN));
    let stop = match within {
        _ if keeps_tasks(context, agent) => target.stop_keeping_tasks(agent, limit),
        Some(_) => target.stop_within(agent, limit),
        None => target.stop(agent),
    };
    goroutines::save_if_killed(context, agent, limit, stop).await?;
    super::panic::check_stopped(context, agent).await
}
