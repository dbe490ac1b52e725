//! Stops agents cleanly and starts them again, e.g. as in an upgrade.

use super::options::{KEEP_TASKS, STOP_WITHIN, with_options};
use super::{Step, StepContext, StepError, StepSyntax, inject};
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::pick::AgentSelector;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "restart",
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
        let on = AgentSelector::of(statement.args.word("on"));
        with_options(Step::Restart { on }, &statement.args)
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    on: &AgentSelector,
) -> Result<String, StepError> {
    let picked = context.pick_for_fault(on).await?;
    let seen = inject::inject_into(context, Fault::Restart, &picked).await?;
    for agent in &picked {
        context.mark_restarted(agent);
    }
    Ok(seen)
}
