//! Ends a run early if it is interrupted, or if an agent's process ends unexpectedly. That is a failure only if it has
//! panicked, or the run has changed its settings or version. It is reported with everything that the target knows.

use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::emulation::fault_in_log;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentState, Target};
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder};
use rehearse_nomad::{cause_of_end, poll};

use crate::step::{StepContext, has_panicked_natively};

/// How often the agents' processes are checked.
const INTERVAL: Duration = Duration::from_secs(1);
/// An ended process is only reported if it is still gone after this time, because a fault may just be being
/// injected or healed.
const CONFIRM_AFTER: Duration = Duration::from_millis(300);
/// How many lines of the agent's log are searched for an error of its emulator, which writes only one line.
const LOG_LINES: usize = 3;

/// An agent's process ended unexpectedly.
pub(super) struct Death {
    agent: AgentName,
    /// How it ended, with the cause from its log.
    how: String,
}

impl Death {
    /// Records it, unless the timeline has one already. Returns its description.
    pub(super) fn record(self, recorder: &TimelineRecorder) -> String {
        if recorder
            .timeline()
            .of(TimelineEventKind::AgentDied)
            .next()
            .is_none()
        {
            recorder.record(
                TimelineEventKind::AgentDied,
                Some(&self.agent),
                self.how.clone(),
            );
        }
        self.how
    }
}

/// Waits until the run must end early, and returns the reason.
pub(super) async fn wait_for_early_end(
    context: StepContext<'_>,
    interrupt: rehearse_nomad::interrupt::Interrupt,
) -> String {
    tokio::select! {
        biased;
        () = interrupt.raised() => "interrupted".to_owned(),
        Some(why) = alarm(&context) => why,
        death = first_death(&context) => death.record(&context.recorder),
    }
}

async fn alarm(context: &StepContext<'_>) -> Option<String> {
    let guard = context.guard()?;
    while guard.alarm().is_none() {
        poll::rest(INTERVAL / 10).await;
    }
    guard.alarm()
}

async fn first_death(context: &StepContext<'_>) -> Death {
    loop {
        if let Some(died) = find_dead_agent(context).await {
            return died;
        }
        poll::rest(INTERVAL).await;
    }
}

/// Checks the processes once, and again if one seems to have ended.
pub(super) async fn find_dead_agent(context: &StepContext<'_>) -> Option<Death> {
    let first = unexpectedly_ended(context).await;
    if first.is_empty() {
        return None;
    }
    poll::rest(CONFIRM_AFTER).await;
    let again = unexpectedly_ended(context).await;
    let (agent, state) = again
        .into_iter()
        .find(|(agent, _)| first.iter().any(|(other, _)| other == agent))?;
    let mut how = cause_of_end::describe(context.target, &agent, &state).await?;
    if emulator_failed(context.target, &agent).await {
        how.push_str(" (its emulator did not start it: rehearse doctor)");
    } else if let AgentState::Exited { code, oom_killed } = state
        && !oom_killed
        // Higher codes stand for a signal, which comes from outside.
        && (0..128).contains(&code)
    {
        if let Some(change) = context.ledger.last_change(&agent) {
            context.ledger.count_death_as_failure();
            how = format!("after {change}, {how}");
        } else if has_panicked_natively(context.target, &agent).await {
            context.ledger.count_death_as_failure();
        }
    }
    Some(Death { agent, how })
}

/// Returns whether an emulated agent ended because its emulator is no longer registered.
async fn emulator_failed(target: &dyn Target, agent: &AgentName) -> bool {
    if !target.agent(agent).is_some_and(|info| info.emulated) {
        return false;
    }
    let log = target.logs(agent, LOG_LINES).await;
    log.is_ok_and(|log| fault_in_log(&log).is_some())
}

async fn unexpectedly_ended(context: &StepContext<'_>) -> Vec<(AgentName, AgentState)> {
    // The faults are read before and after, because one may be injected or healed while the target is
    // asked.
    let before = context.ledger.may_be_down();
    let states = join_all(context.target.agents().iter().map(|agent| async {
        let state = context.target.state(&agent.name).await;
        (agent.name.clone(), state)
    }))
    .await;
    let after = context.ledger.may_be_down();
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
