//! Upgrades agents to another version, and takes that back.

use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::AgentState;
use rehearse_nomad::timeline::TimelineEventKind;

use super::options::{self, KEEP_TASKS, STOP_WITHIN, with_options};
use super::{AddedStep, Step, StepContext, StepError, StepSyntax};
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::lists::quoted;
use crate::pick::AgentSelector;
use crate::probe::look::{answer, done_if};

/// If a client's first registration fails, it tries again after 15 to 30 s.
const REGISTERS_WITHIN: Duration = Duration::from_secs(60);
const INTERVAL: Duration = Duration::from_millis(100);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "upgrade",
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
        let on = AgentSelector::of(statement.args.word("on"));
        with_options(Step::Upgrade { on }, &statement.args)
    },
    ..StepSyntax::USUAL
};

pub(super) const DOWNGRADE: StepSyntax = StepSyntax {
    name: "downgrade",
    about: "takes an `upgrade` of real Nomad back: the first version starts with the data that the next one has written",
    args: &[ArgumentSyntax::required(
        "on",
        ArgumentType::Agents,
        "which agents",
    )],
    example: "downgrade {\n  on = follower\n}",
    build: |statement| {
        Step::carrying(AddedStep::Downgrade {
            on: AgentSelector::of(statement.args.word("on")),
        })
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    on: &AgentSelector,
) -> Result<String, StepError> {
    let Some(version) = context.target.next_version() else {
        return Err(StepError::Inconclusive {
            why: format!("cluster `{}` has no second version", context.target.name()),
        });
    };
    let picked = context.pick(on).await?;
    context.lock().upgraded = Some(version.clone());
    context.lock().on_next_version.extend(picked.clone());
    start_as(context, &picked, &version.to_string(), true).await
}

pub(super) async fn take_back(
    context: &StepContext<'_>,
    on: &AgentSelector,
) -> Result<String, StepError> {
    let picked = context.pick(on).await?;
    for agent in &picked {
        if !context.lock().on_next_version.remove(agent) {
            return Err(StepError::inconclusive(format!(
                "`{agent}` has no upgrade to take back"
            )));
        }
    }
    start_as(context, &picked, &context.target.engine().version, false).await
}

async fn start_as(
    context: &StepContext<'_>,
    picked: &[AgentName],
    version: &str,
    is_next: bool,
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
        let in_place = options::keeps_tasks(context, agent);
        if in_place {
            target.install_upgrade(agent).await?;
        }
        // A target would not report that it had to kill the agent.
        if target.state(agent).await? == AgentState::Running {
            options::stop(context, agent).await?;
        }
        if in_place {
            target.start(agent).await?;
        } else if is_next {
            target.upgrade(agent).await?;
        } else {
            target.downgrade(agent).await?;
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
            .unless_cut(wait_for_start(context, agent, version))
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
) -> Result<(), StepError> {
    // With a wrong certificate, for example, it gives no sign of life.
    if context.ledger.may_be_down().contains(agent) {
        return Ok(());
    }
    if !options::keeps_tasks(context, agent) || !can_register(context, agent) {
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
