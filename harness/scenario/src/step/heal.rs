//! Heals faults, the newest first.

use std::fmt;

use futures::FutureExt as _;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::ControlError;
use rehearse_nomad::timeline::TimelineEventKind;
use serde::Serialize;

use super::{Action, ActiveFault, BlockLabelKind, Step, StepContext, StepError, StepSyntax};
use crate::fault::{AgentChange, Fault, failure};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "heal",
    topic: Topic::Faults,
    about: "undoes all active faults of this kind, the newest first",
    label: BlockLabelKind::Fault,
    args: &[ArgumentSyntax::optional(
        "of",
        ArgumentType::Role,
        "only for agents of this role",
    )],
    example: r#"heal "kill" {}"#,
    build: |statement| {
        Step::Heal(Heal {
            fault: statement.fault(),
            of: pick::role(&statement.args, "of"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `heal`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Heal {
    pub fault: Fault,
    /// Heals only agents with this role; default: all.
    pub of: Option<Role>,
}

impl fmt::Display for Heal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.of {
            None => write!(f, "heal {}", self.fault),
            Some(role) => write!(f, "heal {} of {role}s", self.fault),
        }
    }
}

impl Action for Heal {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let Self { fault, of } = *self;
        let (mut healed, mut agents) = (Vec::new(), Vec::new());
        for injection in context.ledger.active().into_iter().rev() {
            let role = context.target.agent(&injection.agent).map(|info| info.role);
            if injection.fault == fault && (of.is_none() || role == of) {
                let trace = heal(context, &injection).await?;
                if let Some(why) = context.ledger.without_effect() {
                    return Err(StepError::Inconclusive { why });
                }
                let trace =
                    trace.map_or_else(String::new, |trace| format!(" (until then: {trace})"));
                healed.push(format!("`{}`{trace}", injection.agent));
                agents.push(injection.agent);
            }
        }
        if healed.is_empty() {
            let of = of.map_or_else(String::new, |role| format!(" of a {role}"));
            return Err(StepError::Inconclusive {
                why: format!("there is no {fault}{of} to heal"),
            });
        }
        if fault == Fault::Wipe {
            Box::pin(super::bootstrap::if_all_are_empty(context, &agents)).await?;
        }
        Ok(format!("healed {}", healed.join(", ")))
    }
}

/// Heals all active faults, the newest first. Returns the errors.
pub async fn heal_all(context: &StepContext<'_>) -> Vec<String> {
    let mut errors = Vec::new();
    for injection in context.ledger.active().into_iter().rev() {
        match heal(context, &injection).await {
            Ok(_) => {}
            // No step relies on the interrupted fault any more.
            Err(error) if error.was_fault_interrupted() => finish(context, &injection),
            Err(error) => errors.push(with_causes(&error)),
        }
    }
    errors
}

/// Heals a fault. Returns the evidence that it was active until then.
async fn heal(
    context: &StepContext<'_>,
    injection: &ActiveFault,
) -> Result<Option<String>, ControlError> {
    let ActiveFault { fault, agent } = injection;
    let recorder = &context.recorder;
    super::evidence::check_agent(context, agent).await;
    let before = context.ledger.dropped_packets(agent);
    let trace = fault.trace(context.target, agent, before).await;
    if fault.can_end_contact() {
        context.ledger.disturb(agent);
    }
    recorder.record(TimelineEventKind::Healing, Some(agent), fault.name());
    if let Some(guard) = context.guard()
        && !fault.can_end_contact()
        && guard
            .is_node_theirs(&context.untouched(), agent)
            .boxed()
            .await
            .map_err(|error| failure(context.target, agent, "heal", error))?
    {
        context.target.record_drain(agent, false).await?;
    } else {
        fault.heal(context.target, agent).await?;
    }
    let cause = format!("healing `{fault}`");
    context
        .ledger
        .end_faults(agent, AgentChange::Heal(*fault), &cause);
    finish(context, injection);
    Ok(trace)
}

fn finish(context: &StepContext<'_>, healed: &ActiveFault) {
    context.mark_healed(healed);
    let ActiveFault { fault, agent } = healed;
    context
        .recorder
        .record(TimelineEventKind::Healed, Some(agent), fault.name());
}
