//! Removes servers permanently and starts new ones in their place.

use super::readdress::while_stopped;
use super::{Step, StepContext, StepError, StepSyntax};
use crate::fault::{AgentChange, Fault};
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::lists::quoted;
use crate::pick::AgentSelector;

const TIMELINE_NAME: &str = "replace";

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "replace",
    about: "stops servers with SIGTERM for good, and starts new ones in their place: without data, and with another \
            address and another name in Nomad. This cannot be undone: the next scenario gets a new cluster",
    args: &[ArgumentSyntax::required(
        "on",
        ArgumentType::Agents,
        "which servers",
    )],
    example: r#"replace {
  on = follower
}"#,
    build: |statement| Step::Replace {
        on: AgentSelector::of(statement.args.word("on")),
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    on: &AgentSelector,
) -> Result<String, StepError> {
    let picked = context.pick(on).await?;
    let names = quoted(&picked);
    context.record_permanent_change(&format!("there are new servers in place of {names}"));
    let replaced = async {
        for server in &picked {
            context.target.wipe(server).await?;
            let wipe = AgentChange::Inject(Fault::Wipe);
            context.ledger.end_faults(server, wipe, "`replace`");
        }
        Ok(context.target.readdress(&picked, true).await?)
    };
    while_stopped(context, &picked, TIMELINE_NAME, replaced).await?;
    Box::pin(super::bootstrap::if_all_are_empty(context, &picked)).await?;
    Ok(format!("new servers in place of {names}"))
}
