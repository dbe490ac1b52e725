//! Runs steps for one agent after the other, e.g. for a rolling upgrade.

use super::{Choice, Form, Label, Scene, Step, StepError, StepPosition};
use crate::grammar::{Arg, Type};
use crate::pick::Pick;

pub(super) const FORM: Form = Form {
    name: "for_each",
    about: "runs its steps for one agent after the other; inside, `each` is the current agent",
    label: Label::None,
    args: &[Arg::required(
        "agents",
        Type::Agents,
        "which agents; chosen once, before the first one's turn",
    )],
    choice: Choice::Free,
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
        agents: Pick::of(statement.args.word("agents")),
        steps: statement.steps,
    },
};

pub(super) async fn run(
    scene: &Scene<'_>,
    agents: &Pick,
    steps: &[Step],
    place: &StepPosition,
) -> Result<String, StepError> {
    let picked = scene.pick(agents).await?;
    for (turn, agent) in picked.iter().enumerate() {
        let scene = scene.with_current_agent(agent);
        for (number, step) in steps.iter().enumerate() {
            let number = turn * steps.len() + number + 1;
            step.play(&scene, place.inner(number)).await?;
        }
    }
    let words: Vec<_> = picked.iter().map(|name| format!("`{name}`")).collect();
    Ok(format!("done for {}", words.join(", ")))
}
