//! Upgrades agents to another version, and takes that back.

use std::fmt;
use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentState, Capability};
use rehearse_nomad::timeline::TimelineEventKind;
use serde::Serialize;

use super::options::{KEEP_TASKS, STOP_WITHIN, StopOptions};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;
use crate::probe::look::{answer, done_if};

/// If a client's first registration fails, it tries again after 15 to 30 s.
const REGISTERS_WITHIN: Duration = Duration::from_secs(60);
const INTERVAL: Duration = Duration::from_millis(100);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "upgrade",
    topic: Topic::Upgrades,
    about: "stops agents with SIGTERM and starts them as the cluster's second version (`--upgrade-to`), \
            with the same data, certificates, faults, address and name; simulated agents only report the next version \
            number. The next scenario gets a new cluster",
    args: &[
        ArgumentSyntax::required("on", ArgumentType::Agents, "which agents"),
        STOP_WITHIN,
        KEEP_TASKS,
    ],
    example: r#"upgrade {
  on = follower
}"#,
    build: |statement| {
        Step::Upgrade(Upgrade {
            on: AgentSelector::of(statement.args.word("on")),
            stop: StopOptions::of(&statement.args),
        })
    },
    ..StepSyntax::USUAL
};

pub(super) const DOWNGRADE: StepSyntax = StepSyntax {
    name: "downgrade",
    topic: Topic::Upgrades,
    about: "takes an `upgrade` of real Nomad back: the first version starts with the data that the next one has written",
    args: &[ArgumentSyntax::required(
        "on",
        ArgumentType::Agents,
        "which agents",
    )],
    example: "downgrade {\n  on = follower\n}",
    build: |statement| {
        Step::Downgrade(Downgrade {
            on: AgentSelector::of(statement.args.word("on")),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `upgrade`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Upgrade {
    pub on: AgentSelector,
    #[serde(flatten)]
    pub stop: StopOptions,
}

impl fmt::Display for Upgrade {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "upgrade {}{}", self.on, self.stop)
    }
}

impl Action for Upgrade {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let Some(version) = context.target.next_version() else {
            return Err(StepError::Inconclusive {
                why: format!("cluster `{}` has no second version", context.target.name()),
            });
        };
        let picked = context.pick(&self.on).await?;
        context.lock().upgraded = Some(version.clone());
        context.lock().on_next_version.extend(picked.clone());
        start_as(context, &picked, &version.to_string(), true, self.stop).await
    }

    fn needs(&self) -> Vec<Capability> {
        let mut needs = vec![Capability::Upgrade];
        needs.extend(self.stop.needs());
        needs
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }

    fn states_limit(&self) -> bool {
        self.stop.within.is_some()
    }
}

/// The step `downgrade`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Downgrade {
    pub on: AgentSelector,
}

impl fmt::Display for Downgrade {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "downgrade {}", self.on)
    }
}

impl Action for Downgrade {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick(&self.on).await?;
        for agent in &picked {
            if !context.lock().on_next_version.remove(agent) {
                return Err(StepError::inconclusive(format!(
                    "`{agent}` has no upgrade to take back"
                )));
            }
        }
        let version = &context.target.engine().version;
        start_as(context, &picked, version, false, StopOptions::default()).await
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::RealNomad, Capability::Upgrade]
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }
}

async fn start_as(
    context: &StepContext<'_>,
    picked: &[AgentName],
    version: &str,
    is_next: bool,
    stop: StopOptions,
) -> Result<String, StepError> {
    let word = if is_next { "upgrade" } else { "downgrade" };
    let (target, recorder) = (context.target, &context.recorder);
    for agent in picked {
        context
            .ledger
            .record_change(agent, &format!("its change to version {version}"));
        // If this fails half-way, it is healed like a restart: by starting the agent.
        context.record_fault(Fault::Restart, agent, word).await?;
    }
    let upgraded = join_all(picked.iter().map(|agent| async move {
        let in_place = stop.keeps_tasks(context, agent);
        if in_place {
            target.local()?.install_upgrade(agent).await?;
        }
        // A target would not report that it had to kill the agent.
        if target.state(agent).await? == AgentState::Running {
            stop.stop(context, agent).await?;
        }
        if in_place {
            target.start(agent).await?;
        } else if is_next {
            target.upgrade(agent).await?;
        } else {
            target.local()?.downgrade(agent).await?;
        }
        recorder.record(TimelineEventKind::Injected, Some(agent), word);
        recorder.record(TimelineEventKind::Healed, Some(agent), word);
        Ok::<(), StepError>(())
    }))
    .await;
    for outcome in upgraded {
        outcome?;
    }
    for agent in picked {
        context.mark_restarted(agent);
    }
    for agent in picked {
        context
            .unless_cut(wait_for_start(context, agent, version, stop))
            .await?;
    }
    Ok(format!("{} started as {version}", quoted(picked)))
}

fn can_register(context: &StepContext<'_>, agent: &AgentName) -> bool {
    !context
        .ledger
        .agents_with(Fault::can_end_contact)
        .contains(agent)
}

/// Shows that the new program runs. A client attaches to its tasks before it registers.
async fn wait_for_start(
    context: &StepContext<'_>,
    agent: &AgentName,
    version: &str,
    stop: StopOptions,
) -> Result<(), StepError> {
    // With a wrong certificate, for example, it gives no sign of life.
    if context.ledger.may_be_down().contains(agent) {
        return Ok(());
    }
    if !stop.keeps_tasks(context, agent) || !can_register(context, agent) {
        if !context.target.engine().simulated {
            // This waits only to see whether it exits. Later steps say how long it may take to load its state.
            drop(super::configure::wait_for_answer(context, agent).await);
        }
        return Ok(());
    }
    let what = format!("`{agent}` registered with version {version}");
    let agents = context.agents_to_ask(&what)?;
    context
        .wait(
            context.allowed(REGISTERS_WITHIN),
            INTERVAL,
            &what,
            || async {
                let mut nodes = answer!(agents.ask(|api| async move { api.nodes().await }).await);
                nodes.retain(|node| node.name == agent.as_str() && node.version == version);
                done_if(!nodes.is_empty(), "it has not".to_owned())
            },
        )
        .await?;
    Ok(())
}
