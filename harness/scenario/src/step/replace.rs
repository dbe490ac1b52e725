//! Removes servers permanently and starts new ones in their place.

use std::fmt;

use rehearse_nomad::lists::quoted;
use rehearse_nomad::target::Capability;
use serde::Serialize;

use super::readdress::while_stopped;
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::fault::{AgentChange, Fault};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;

const TIMELINE_NAME: &str = "replace";

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "replace",
    topic: Topic::Servers,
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
    build: |statement| {
        Step::Replace(Replace {
            on: AgentSelector::of(statement.args.word("on")),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `replace`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Replace {
    pub on: AgentSelector,
}

impl fmt::Display for Replace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "replace {} with new servers", self.on)
    }
}

impl Action for Replace {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick(&self.on).await?;
        let names = quoted(&picked);
        context.record_permanent_change(&format!("there are new servers in place of {names}"));
        let replaced = async {
            for server in &picked {
                context.target.local()?.wipe(server).await?;
                let wipe = AgentChange::Inject(Fault::Wipe);
                context.ledger.end_faults(server, wipe, "`replace`");
            }
            Ok(context.target.local()?.readdress(&picked, true).await?)
        };
        while_stopped(context, &picked, TIMELINE_NAME, replaced).await?;
        Box::pin(super::bootstrap::if_all_are_empty(context, &picked)).await?;
        Ok(format!("new servers in place of {names}"))
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Readdress, Capability::Wipe]
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }
}
