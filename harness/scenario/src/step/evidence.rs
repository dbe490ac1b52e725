//! A fault counts only if its effect was seen. Otherwise, a scenario would pass because nothing happened.

use std::time::Duration;

use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::AgentName;

use super::{ActiveFault, StepContext, StepError};
use crate::fault::Fault;

/// How long an effect may take to show. Some faults restart the agent, which must answer first.
const SHOWS_WITHIN: Duration = Duration::from_secs(15);
const LOOK_AGAIN: Duration = Duration::from_millis(200);

/// A fault whose effect was not looked for yet.
#[derive(Clone, Debug)]
pub(super) struct Unchecked {
    pub injection: ActiveFault,
    /// [`Fault::changed_state`] from before the injection.
    before: Option<String>,
}

impl Unchecked {
    /// Records the state before a fault is injected. Returns `None` if the injection itself checks the effect.
    pub(super) async fn before(
        context: &StepContext<'_>,
        fault: Fault,
        agent: &AgentName,
    ) -> Option<Self> {
        if let Some(packets) = fault.dropped_packets(context.target, agent).await {
            context.ledger.set_dropped_packets(agent, packets);
            // The tool that counts packets also blocks them, and fails unless the kernel then drops them.
            return None;
        }
        let before = fault.changed_state(context.target, agent).await;
        let agent = agent.clone();
        let injection = ActiveFault { fault, agent };
        Some(Self { injection, before })
    }

    /// Checks the effect of the injected fault now, or before it is healed.
    pub(super) async fn injected(self, context: &StepContext<'_>) -> Result<(), StepError> {
        if !self.injection.fault.shows_at_once() {
            context.ledger.check_later(self);
            return Ok(());
        }
        self.check(context).await.map_err(StepError::inconclusive)
    }

    async fn check(&self, context: &StepContext<'_>) -> Result<(), String> {
        let ActiveFault { fault, agent } = &self.injection;
        let look = || async {
            if fault
                .has_effect(context.target, agent, self.before.as_deref())
                .await
            {
                PollOutcome::Done(())
            } else {
                PollOutcome::NotYet("no effect".to_owned())
            }
        };
        // On a slow machine, one look at an agent's network takes longer than an effect may.
        if look().await == PollOutcome::Done(()) {
            return Ok(());
        }
        let within = context.inputs.effect_within.unwrap_or(SHOWS_WITHIN);
        let seen = eventually(context.allowed(within), LOOK_AGAIN, "an effect", look).await;
        seen.map_err(|_| match fault {
            Fault::Ec2Away => {
                format!("`{agent}` never asked the simulated EC2 API, so `{fault}` had no effect")
            }
            _ => format!("`{fault}` had no effect on `{agent}` that could be seen"),
        })
    }
}

/// Checks the faults of an agent, before one is healed or another one hides its effect. `ActiveFaults` records those
/// without effect.
pub(super) async fn check_agent(context: &StepContext<'_>, agent: &AgentName) {
    for unchecked in context.ledger.take_unchecked(agent) {
        if let Err(why) = unchecked.check(context).await {
            context.ledger.record_no_effect(why);
        }
    }
}
