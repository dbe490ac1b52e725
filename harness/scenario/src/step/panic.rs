//! A panic of Nomad fails a run, whatever step came before.

use rehearse_nomad::cause_of_end;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentState, Target};

use super::{StepContext, StepError};
use crate::failure_kind::StepFailureKind;

/// The exit code of a Go program that has panicked.
const EXIT_CODE: i64 = 2;

/// Under emulation, a panic may be the emulator's fault.
pub(crate) async fn has_panicked_natively(target: &dyn Target, agent: &AgentName) -> bool {
    if target.agent(agent).is_none_or(|info| info.emulated) {
        return false;
    }
    let log = target.logs(agent, cause_of_end::LINES_READ).await;
    log.is_ok_and(|log| cause_of_end::has_panicked(&log))
}

/// Fails if an agent that a step has just stopped has panicked on the way. Its next start would hide that.
pub(super) async fn check_stopped(
    context: &StepContext<'_>,
    agent: &AgentName,
) -> Result<(), StepError> {
    let target = context.target;
    // The state of a machine has no exit code.
    if target.is_live() {
        return Ok(());
    }
    if let Ok(
        state @ AgentState::Exited {
            code: EXIT_CODE, ..
        },
    ) = target.state(agent).await
        && has_panicked_natively(target, agent).await
        && let Some(how) = cause_of_end::describe(target, agent, &state).await
    {
        return Err(StepFailureKind::BrokenPromise.error(format!("after SIGTERM, {how}")));
    }
    Ok(())
}
