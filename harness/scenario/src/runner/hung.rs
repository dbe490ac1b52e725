//! Checks whether an emulated agent hangs. Go programs under QEMU sometimes stop working forever, while their
//! process still exists. This is a problem of the emulator, not of Nomad. It is checked after a scenario has
//! failed and all faults are healed.

use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::lists::joined_if_any;
use rehearse_nomad::target::{AgentInfo, AgentState};

use crate::step::StepContext;

/// How long an agent with this machine's own architecture may take to report its leader. It answers that
/// without asking another server.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);

/// Returns a description of the emulated agents that run, but do not answer.
pub(super) async fn find_hanging_agents(context: &StepContext<'_>) -> Option<String> {
    let emulated = context
        .target
        .agents()
        .iter()
        .filter(|agent| agent.emulated);
    let looks = emulated.map(|agent| describe_if_hanging(context, agent));
    joined_if_any(join_all(looks).await.into_iter().flatten())
}

async fn describe_if_hanging(context: &StepContext<'_>, agent: &AgentInfo) -> Option<String> {
    let within = context.allowed(ANSWER_WITHIN);
    let api = context.target.api(&agent.name).stale().timeout(within);
    match api.leader().await {
        Err(error @ ApiError::TimedOut { .. }) => {
            let state = context.target.state(&agent.name).await;
            matches!(state, Ok(AgentState::Running)).then(|| {
                let (name, arch) = (&agent.name, agent.arch);
                format!("emulated `{name}` ({arch}) is running but does not respond; it may be hanging in its emulator ({error})")
            })
        }
        // An agent that refuses or closes a connection does not hang.
        _ => None,
    }
}
