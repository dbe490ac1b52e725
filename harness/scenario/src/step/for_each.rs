//! Runs steps for one agent after the other, e.g. for a rolling upgrade.

use super::{Step, StepContext, StepError, StepPosition, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::lists::quoted;
use crate::pick::AgentSelector;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "for_each",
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
    build: |statement| Step::ForEach {
        agents: AgentSelector::of(statement.args.word("agents")),
        steps: statement.steps,
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    agents: &AgentSelector,
    steps: &[Step],
    place: &StepPosition,
) -> Result<String, StepError> {
    let picked = context.pick(agents).await?;
    for (turn, agent) in picked.iter().enumerate() {
        let context = context.with_current_agent(agent);
        for (number, step) in steps.iter().enumerate() {
            let number = turn * steps.len() + number + 1;
            step.play(&context, place.inner(number)).await?;
        }
    }
    Ok(format!("done for {}", quoted(&picked)))
}
