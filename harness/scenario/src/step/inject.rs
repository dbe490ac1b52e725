//! Injects a fault into all chosen agents at once.

use std::fmt;

use futures::future::join_all;
use rehearse_nomad::companion::Product;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, Shutdown};
use rehearse_nomad::timeline::TimelineEventKind;
use serde::Serialize;

use super::evidence::{self, Unchecked};
use super::options::{self, StopOptions};
use super::{Action, BlockLabelKind, Step, StepContext, StepError, StepSyntax};
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;
use crate::probe::leader;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "inject",
    topic: Topic::Faults,
    about: "breaks the chosen agents, all at once; faults that are still active at the end of the \
            run are undone; an agent can have one network fault at a time; a fault lasts \
            until it is healed, or else the run is inconclusive",
    label: BlockLabelKind::Fault,
    args: &[
        ArgumentSyntax::required("on", ArgumentType::Agents, "which agents"),
        ArgumentSyntax::optional(
            "within",
            ArgumentType::Duration,
            "for `stop` and `restart`: how long an agent may take to end after SIGTERM. Then it is killed, and the \
             step fails. Default: 90 s",
        ),
        options::KEEP_TASKS,
    ],
    example: r#"inject "kill" {
  on = leader
}"#,
    build: |statement| {
        Step::Inject(Inject {
            fault: statement.fault(),
            on: AgentSelector::of(statement.args.word("on")),
            stop: StopOptions::of(&statement.args),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `inject`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Inject {
    pub fault: Fault,
    pub on: AgentSelector,
    #[serde(flatten)]
    pub stop: StopOptions,
}

impl Inject {
    pub fn new(fault: Fault, on: AgentSelector) -> Self {
        let stop = StopOptions::default();
        Self { fault, on, stop }
    }
}

impl fmt::Display for Inject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}{}", self.fault, self.on, self.stop)
    }
}

impl Action for Inject {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick_for_fault(&self.on).await?;
        inject_into(context, self.fault, &picked, self.stop).await
    }

    fn needs(&self) -> Vec<Capability> {
        let needs = [self.fault.needs(), self.on.needs(), self.stop.needs()];
        needs.into_iter().flatten().collect()
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }

    fn states_limit(&self) -> bool {
        self.stop.within.is_some()
    }
}

/// Injects a fault that stays, and checks its effect at once. Returns the agents.
pub(crate) async fn inject_and_check(
    context: &StepContext<'_>,
    fault: Fault,
    on: &AgentSelector,
) -> Result<Vec<AgentName>, StepError> {
    let picked = context.pick_for_fault(on).await?;
    if let Some(active) = context
        .ledger
        .active()
        .iter()
        .find(|entry| entry.fault == fault && picked.contains(&entry.agent))
    {
        return Err(StepError::Inconclusive {
            why: format!("`{}` has the fault `{fault}` already", active.agent),
        });
    }
    inject_into(context, fault, &picked, StopOptions::default()).await?;
    for agent in &picked {
        evidence::check_agent(context, agent).await;
        if fault == Fault::Restart {
            context.mark_restarted(agent);
        }
    }
    match context.ledger.without_effect() {
        Some(why) => Err(StepError::Inconclusive { why }),
        None => Ok(picked),
    }
}

/// Injects a fault into these agents.
pub(super) async fn inject_into(
    context: &StepContext<'_>,
    fault: Fault,
    picked: &[AgentName],
    stop: StopOptions,
) -> Result<String, StepError> {
    if let Some(why) = picked
        .iter()
        .find_map(|name| fault.misfit(Product::of(name.as_str())))
    {
        return Err(StepError::Inconclusive { why });
    }
    let entries = context.ledger.active();
    let conflicting = entries.iter().find(|entry| {
        fault.is_of_network() && entry.fault.is_of_network() && picked.contains(&entry.agent)
    });
    if let Some(entry) = conflicting {
        return Err(StepError::inconclusive(format!(
            "`{}` still has the network fault `{}`, and healing either of two network faults undoes both: heal it first",
            entry.agent, entry.fault
        )));
    }
    if context.inputs.is_cluster_new && cuts_off_leader(context, fault, picked).await {
        context.ledger.record_cut_off_leader();
    }
    context.record_faults(fault, picked).await?;
    let (target, recorder) = (context.target, &context.recorder);
    let injections = join_all(picked.iter().map(|agent| async move {
        let mut unchecked = Unchecked::before(context, fault, agent).await;
        match fault {
            Fault::Stop => stop.stop(context, agent).await?,
            Fault::Restart => {
                if target.is_live() && target.capabilities().contains(&Capability::KeepTasks) {
                    // EC2 needs minutes to stop and start a machine, and its node would be down by then.
                    let how = Shutdown {
                        within: None,
                        keep_tasks: true,
                    };
                    target.stop(agent, how).await?;
                } else {
                    stop.stop(context, agent).await?;
                }
                // Afterwards, the agent looks as before.
                if let Some(unchecked) = unchecked.take() {
                    unchecked.injected(context).await?;
                }
                target.start(agent).await?;
            }
            _ => fault.inject(target, agent, picked).await?,
        }
        // It may have had contact until now. After a restart, it has new contact.
        if fault.can_end_contact() && fault != Fault::Restart {
            context.ledger.disturb(agent);
        }
        recorder.record(TimelineEventKind::Injected, Some(agent), fault.name());
        match unchecked {
            Some(unchecked) => unchecked.injected(context).await,
            None => Ok(()),
        }
    }))
    .await;
    for outcome in injections {
        outcome?;
    }
    Ok(format!("{fault}: {}", quoted(picked)))
}

/// Returns whether this fault separates a running leader from most servers.
async fn cuts_off_leader(context: &StepContext<'_>, fault: Fault, picked: &[AgentName]) -> bool {
    if !fault.is_of_network() && !matches!(fault, Fault::Pause | Fault::Starve) {
        return false;
    }
    let working = context.untouched();
    let spared = working.without(&picked.iter().cloned().collect());
    if spared.servers().count() == working.servers().count() {
        return false;
    }
    if spared.servers().count() <= spared.left_out().servers().count() {
        return true;
    }
    match leader::look(&working).await {
        PollOutcome::Done(leader) => picked.contains(&leader),
        // Any of them may be the leader.
        _ => true,
    }
}
