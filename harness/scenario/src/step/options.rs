//! Arguments that several steps share.

use std::fmt;
use std::time::Duration;

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, Shutdown};
use serde::Serialize;

use super::{StepContext, StepError, goroutines};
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

/// How a step stops agents.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct StopOptions {
    /// How long an agent may take to end after SIGTERM.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub within: Option<Duration>,
    /// Whether the tasks of a client keep running while its agent is stopped.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub keep_tasks: bool,
}

impl StopOptions {
    pub(super) fn of(args: &KeywordArguments) -> Self {
        Self {
            within: args.opt_duration("within"),
            keep_tasks: args.is_on("keep_tasks"),
        }
    }

    pub(super) fn needs(self) -> Option<Capability> {
        self.keep_tasks.then_some(Capability::KeepTasks)
    }

    /// Returns whether the tasks of this agent keep running.
    pub(super) fn keeps_tasks(self, context: &StepContext<'_>, agent: &AgentName) -> bool {
        self.keep_tasks && context.target.runs_tasks(agent)
    }

    /// Stops an agent with SIGTERM.
    pub(super) async fn stop(
        self,
        context: &StepContext<'_>,
        agent: &AgentName,
    ) -> Result<(), StepError> {
        let target = context.target;
        let limit = context.allowed(self.within.unwrap_or(rehearse_nomad::target::STOP_WITHIN));
        let how = Shutdown {
            within: Some(limit),
            keep_tasks: self.keeps_tasks(context, agent),
        };
        let stop = target.stop(agent, how);
        goroutines::save_if_killed(context, agent, limit, stop).await?;
        super::panic::check_stopped(context, agent).await
    }
}

/// Continues the description of a step.
impl fmt::Display for StopOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(limit) = self.within {
            write!(f, " within {} s", super::seconds::rounded(limit))?;
        }
        if self.keep_tasks {
            f.write_str(", keeping the tasks")?;
        }
        Ok(())
    }
}
