//! Runs steps for one agent or zone after the other, e.g. for a rolling upgrade.

use std::fmt;

use rehearse_nomad::lists::quoted;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use serde::Serialize;

use super::{Action, Step, StepContext, StepError, StepSyntax, describe_all};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::{AgentSelector, ClusterLocations, PickError};
use crate::probe::leader;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "for_each",
    topic: Topic::Structure,
    about: "runs its steps for one agent or zone after the other; inside, `each` is the current one",
    args: &[ArgumentSyntax::required(
        ForEach::AGENTS,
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
    build: |statement| {
        Step::ForEach(ForEach {
            agents: AgentSelector::of(statement.args.word(ForEach::AGENTS)),
            steps: statement.steps,
        })
    },
    ..StepSyntax::USUAL
};

/// The step `for_each`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ForEach {
    pub agents: AgentSelector,
    pub steps: Vec<Step>,
}

impl ForEach {
    /// The name of its argument, which no other step has.
    pub(crate) const AGENTS: &str = "agents";

    /// Runs the steps once. `turn` starts at 0.
    async fn play_turn(
        &self,
        context: &StepContext<'_>,
        turn: usize,
        agents: &[AgentName],
    ) -> Result<(), StepError> {
        let context = context.with_current_agents(agents);
        for (number, step) in self.steps.iter().enumerate() {
            let number = turn * self.steps.len() + number + 1;
            if let Err(error) = step.play(&context, context.position.inner(number)).await {
                context.lock().failed_in_loop.get_or_insert(step.clone());
                return Err(error);
            }
        }
        Ok(())
    }

    async fn play_zones(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let agents = context.untouched();
        let locations = ClusterLocations::read_with_zones(context.target, &agents).await;
        let zones = locations.map_err(PickError::NoLocations)?.zones();
        if let Some(why) = zones.obstacle() {
            return Err(StepError::inconclusive(format!("the step {why}")));
        }

        // Otherwise the leader could move on to the next zone each time, and each election costs minutes.
        let mut zones = Vec::from_iter(zones.known);
        if let PollOutcome::Done(leader) = leader::look(&agents).await {
            zones.sort_by_key(|(_, agents)| agents.contains(&leader));
        }

        let mut done = Vec::new();
        for (turn, (zone, agents)) in zones.iter().enumerate() {
            let zone = format!("zone `{zone}` ({})", quoted(agents));
            if let Err(mut error) = self.play_turn(context, turn, agents).await {
                let (StepError::Failed { why, .. } | StepError::Inconclusive { why }) = &mut error;
                *why = format!("{zone}: {why}");
                return Err(error);
            }
            done.push(zone);
        }
        Ok(format!("done for {}", done.join(", ")))
    }
}

impl fmt::Display for ForEach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "for each of {}: {}",
            self.agents,
            describe_all(&self.steps)
        )
    }
}

impl Action for ForEach {
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        if self.agents == AgentSelector::Zones {
            return Box::pin(self.play_zones(context)).await;
        }

        let picked = context.pick(&self.agents).await?;
        for (turn, agent) in picked.chunks(1).enumerate() {
            self.play_turn(context, turn, agent).await?;
        }
        Ok(format!("done for {}", quoted(&picked)))
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.agents)
    }

    fn inner(&self) -> &[Step] {
        &self.steps
    }

    fn inner_mut(&mut self) -> &mut [Step] {
        &mut self.steps
    }
}
