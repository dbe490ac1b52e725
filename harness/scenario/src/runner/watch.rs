//! Ends a run early if it is interrupted, or if an agent's process ends unexpectedly. That is a failure only if the run
//! has changed the agent's settings or version. It is reported with everything that the target knows about it.

use std::fmt;
use std::time::Duration;

use futures::future::join_all;

use super::Interrupt;
use crate::cause_of_end;
use crate::guard::Guard;
use crate::poll;
use crate::spec::AgentName;
use crate::step::Ledger;
use crate::target::{AgentState, Target};
use rehearse_nomad::emulation::fault_in_log;

/// How often the agents' processes are checked.
const INTERVAL: Duration = Duration::from_secs(1);
/// An ended process is only reported if it is still gone after this time, because a fault may just be being
/// injected or healed.
const CONFIRM_AFTER: Duration = Duration::from_millis(300);
/// How many lines of the agent's log are searched for an error of its emulator, which writes only one line.
const LOG_LINES: usize = 3;

/// Why a run ends early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum EarlyEnd {
    /// It was interrupted.
    Interrupted,
    /// Its guard has stopped it, for this reason.
    Stopped(String),
    /// An agent's process ended unexpectedly.
    Died {
        agent: AgentName,
        /// How it ended, with the cause from its log.
        how: String,
        /// Whether its log contains the error that its emulator could not start it.
        emulator_failed: bool,
    },
}

impl fmt::Display for EarlyEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Interrupted => f.write_str("interrupted"),
            Self::Stopped(why) => f.write_str(why),
            Self::Died {
                how,
                emulator_failed: true,
                ..
            } => write!(f, "{how} (its emulator did not start it: rehearse doctor)"),
            Self::Died { how, .. } => f.write_str(how),
        }
    }
}

async fn alarm(guard: Option<&Guard>) -> Option<String> {
    while guard?.alarm().is_none() {
        poll::rest(INTERVAL / 10).await;
    }
    guard?.alarm()
}

/// Watches the agents' processes.
pub(super) struct Watch<'t> {
    pub(super) target: &'t dyn Target,
    pub(super) ledger: Ledger,
}

impl Watch<'_> {
    /// Waits until the run must end early, and returns the reason.
    pub(super) async fn wait_for_early_end(
        &self,
        interrupt: Interrupt,
        guard: Option<&Guard>,
    ) -> EarlyEnd {
        tokio::select! {
            biased;
            () = interrupt.raised() => EarlyEnd::Interrupted,
            Some(why) = alarm(guard) => EarlyEnd::Stopped(why),
            died = self.first_death() => died,
        }
    }

    async fn first_death(&self) -> EarlyEnd {
        loop {
            if let Some(died) = self.find_dead_agent().await {
                return died;
            }
            poll::rest(INTERVAL).await;
        }
    }

    /// Checks the processes once, and again if one seems to have ended.
    pub(super) async fn find_dead_agent(&self) -> Option<EarlyEnd> {
        let first = self.unexpectedly_ended().await;
        if first.is_empty() {
            return None;
        }
        poll::rest(CONFIRM_AFTER).await;
        let again = self.unexpectedly_ended().await;
        let (agent, state) = again
            .into_iter()
            .find(|(agent, _)| first.iter().any(|(other, _)| other == agent))?;
        let mut how = cause_of_end::describe(self.target, &agent, &state).await?;
        let emulator_failed = self.emulator_failed(&agent).await;
        // Higher codes stand for a signal, which comes from outside.
        if matches!(
            state,
            AgentState::Exited {
                code: 0..128,
                oom_killed: false
            }
        ) && !emulator_failed
            && let Some(change) = self.ledger.blame_change(&agent)
        {
            how = format!("after {change}, {how}");
        }
        Some(EarlyEnd::Died {
            agent,
            how,
            emulator_failed,
        })
    }

    /// Returns whether an emulated agent ended because its emulator is no longer registered.
    async fn emulator_failed(&self, agent: &AgentName) -> bool {
        if !self.target.agent(agent).is_some_and(|info| info.emulated) {
            return false;
        }
        let log = self.target.logs(agent, LOG_LINES).await;
        log.is_ok_and(|log| fault_in_log(&log).is_some())
    }

    async fn unexpectedly_ended(&self) -> Vec<(AgentName, AgentState)> {
        // The faults are read before and after, because one may be injected or healed while the target is
        // asked.
        let before = self.ledger.may_be_down();
        let states = join_all(self.target.agents().iter().map(|agent| async {
            let state = self.target.state(&agent.name).await;
            (agent.name.clone(), state)
        }))
        .await;
        let after = self.ledger.may_be_down();
        states
            .into_iter()
            .filter(|(agent, _)| !before.contains(agent) && !after.contains(agent))
            .filter_map(|(agent, state)| match state {
                Ok(ended @ (AgentState::Exited { .. } | AgentState::Gone)) => Some((agent, ended)),
                // A target that does not answer proves nothing about its agents. The steps that need it will
                // fail themselves.
                Ok(AgentState::Running | AgentState::Paused) | Err(_) => None,
            })
            .collect()
    }
}
