//! Runs steps for one agent after the other, e.g. for a rolling upgrade.

use std::fmt;

use serde::Serialize;

use super::{Action, Step, StepContext, StepError, StepSyntax, describe_all};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::lists::quoted;
use crate::pick::AgentSelector;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "for_each",
    topic: Topic::Structure,
    about: "runs its steps for one agent after the other; inside, `each` is the current agent",
    args: &[ArgumentSyntax::required(
        "agents",
        ArgumentType::Agents,
        "which agents; chosen once, before the first one's turn",
    )],
    steps: true,
    example: r#"for_each {
  agents = followers

  restart {
    on = each
  }
  expect "voters" {
    within = "60s"
  }
}"#,
    build: |statement| {
        Step::ForEach(ForEach {
            agents: AgentSelector::of(statement.args.word("agents")),
            steps: statement.steps,
        })
    },
    ..StepSyntax::USUAL
};

/// The step `for_each`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ForEach {
    pub agents: AgentSelector,
    pub steps: Vec<Step>,
}

impl fmt::Display for ForEach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "for each of {}: {}",
            self.agents,
            describe_all(&self.steps)
        )
    }
}

impl Action for ForEach {
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick(&self.agents).await?;
        for (turn, agent) in picked.iter().enumerate() {
            let context = context.with_current_agent(agent);
            for (number, step) in self.steps.iter().enumerate() {
                let number = turn * self.steps.len() + number + 1;
                step.play(&context, context.position.inner(number)).await?;
            }
        }
        Ok(format!("done for {}", quoted(&picked)))
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.agents)
    }

    fn inner(&self) -> &[Step] {
        &self.steps
    }

    fn inner_mut(&mut self) -> &mut [Step] {
        &mut self.steps
    }
}
