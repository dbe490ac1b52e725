//! Restarts servers with other addresses. In a cloud, machines may get a new address when they are stopped
//! and started.

use std::fmt;
use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Capability;
use rehearse_nomad::timeline::TimelineEventKind;
use serde::Serialize;

use super::options::StopOptions;
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;

const ANSWERS_WITHIN: Duration = Duration::from_secs(30);
const INTERVAL: Duration = Duration::from_millis(50);
const TIMELINE_NAME: &str = "readdress";

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "readdress",
    topic: Topic::Servers,
    about: "stops servers with SIGTERM and starts them at new addresses, with the same data and name. Raft still has \
            the old addresses. This cannot be undone: the next scenario gets a new cluster",
    args: &[ArgumentSyntax::required(
        "on",
        ArgumentType::Agents,
        "which servers",
    )],
    example: r#"readdress {
  on = all(server)
}"#,
    build: |statement| {
        Step::Readdress(Readdress {
            on: AgentSelector::of(statement.args.word("on")),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `readdress`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Readdress {
    pub on: AgentSelector,
}

impl fmt::Display for Readdress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "give {} new addresses", self.on)
    }
}

impl Action for Readdress {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick(&self.on).await?;
        let names = quoted(&picked);
        context.record_permanent_change(&format!("{names} have new addresses"));
        let moved = async { Ok(context.target.local()?.readdress(&picked, false).await?) };
        while_stopped(context, &picked, TIMELINE_NAME, moved).await?;
        // A check that there is no leader needs an answer from each.
        for server in &picked {
            let api = context.target.api(server).stale();
            let what = "a response at the new address";
            let answered = eventually(context.allowed(ANSWERS_WITHIN), INTERVAL, what, || async {
                match api.leader().await {
                    Err(error) if error.status().is_none() => {
                        PollOutcome::Silent(error.to_string())
                    }
                    _ => PollOutcome::Done(()),
                }
            })
            .await;
            answered.map_err(|error| StepFailureKind::NoAnswer.error(error.to_string()))?;
        }
        Ok(format!("new addresses: {names}"))
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Readdress]
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }
}

/// Stops agents, runs `action` and starts them again.
pub(super) async fn while_stopped(
    context: &StepContext<'_>,
    agents: &[AgentName],
    timeline_name: &str,
    action: impl Future<Output = Result<(), StepError>>,
) -> Result<(), StepError> {
    let (target, recorder) = (context.target, &context.recorder);
    for agent in agents {
        // If this fails half-way, it is healed like a restart: by starting the agent.
        context
            .record_fault(Fault::Restart, agent, timeline_name)
            .await?;
    }
    for outcome in join_all(
        agents
            .iter()
            .map(|agent| StopOptions::default().stop(context, agent)),
    )
    .await
    {
        outcome?;
    }
    for agent in agents {
        recorder.record(TimelineEventKind::Injected, Some(agent), timeline_name);
    }
    action.await?;
    for outcome in join_all(agents.iter().map(|agent| target.start(agent))).await {
        outcome?;
    }
    for agent in agents {
        recorder.record(TimelineEventKind::Healed, Some(agent), timeline_name);
        context.mark_restarted(agent);
    }
    Ok(())
}
