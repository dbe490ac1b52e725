//! Stops agents cleanly and starts them again, e.g. as in an upgrade.

use std::fmt;

use rehearse_nomad::target::Capability;
use serde::Serialize;

use super::options::{KEEP_TASKS, STOP_WITHIN, StopOptions};
use super::{Action, Step, StepContext, StepError, StepSyntax, inject};
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "restart",
    topic: Topic::Faults,
    about: "stops agents with SIGTERM and starts them again at once; there is nothing to heal, and \
            later steps treat them like any other agent",
    args: &[
        ArgumentSyntax::required("on", ArgumentType::Agents, "which agents"),
        STOP_WITHIN,
        KEEP_TASKS,
    ],
    example: r#"restart {
  on = leader
}"#,
    build: |statement| {
        Step::Restart(Restart {
            on: AgentSelector::of(statement.args.word("on")),
            stop: StopOptions::of(&statement.args),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `restart`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Restart {
    pub on: AgentSelector,
    #[serde(flatten)]
    pub stop: StopOptions,
}

impl fmt::Display for Restart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "stop and start {}{}", self.on, self.stop)
    }
}

impl Action for Restart {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick_for_fault(&self.on).await?;
        let seen = inject::inject_into(context, Fault::Restart, &picked, self.stop).await?;
        for agent in &picked {
            context.mark_restarted(agent);
        }
        Ok(seen)
    }

    fn needs(&self) -> Vec<Capability> {
        let needs = [Fault::Restart.needs(), self.on.needs(), self.stop.needs()];
        needs.into_iter().flatten().collect()
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }

    fn states_limit(&self) -> bool {
        self.stop.within.is_some()
    }
}
