//! Checks whether a cluster can be used, before the first step and for the next scenario.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::cause_of_end;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::joined_if_any;
use rehearse_nomad::poll::{self, PollError};
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentState, Capability, Target};

use crate::probe::{Condition, NodesProbe, VotersProbe};
use crate::step::StepContext;

/// How long a cluster may take to become healthy. Autopilot considers a restarted server healthy after 10 s,
/// a client needs at most 10 s, and there may be an election first. These are times of Nomad's normal timers.
const WITHIN: Duration = Duration::from_secs(60);
const INTERVAL: Duration = Duration::from_millis(100);

/// Returns the names of the agents, and of Consul and Vault.
pub(super) fn processes(target: &dyn Target) -> Vec<AgentName> {
    let mut names = crate::fault::agents_where(target, |_| true);
    for companion in target.companions() {
        names.push(companion.name);
    }
    names
}

/// Returns a description of the agents whose processes do not run. Waiting does not help in this case.
pub(super) async fn not_running(target: &dyn Target) -> Option<String> {
    let names = processes(target);
    let looks = names.iter().map(|name| async move {
        // A target that does not answer proves nothing. The health check afterwards will show the problem.
        match target.state(name).await.ok()? {
            AgentState::Paused => Some(format!("`{name}` is paused")),
            state => cause_of_end::describe(target, name, &state).await,
        }
    });
    joined_if_any(join_all(looks).await.into_iter().flatten())
}

/// Waits until, in every region, all servers report the same leader, every server votes and is healthy, and
/// every client is ready.
pub(super) async fn wait(context: &StepContext<'_>) -> Result<(), PollError> {
    for agents in context.everywhere().by_region() {
        wait_until(context, &agents, &Condition::Leader).await?;
        let healthy = Some(agents.servers().count().into());
        wait_until(
            context,
            &agents,
            &Condition::Voters(VotersProbe { healthy }),
        )
        .await?;
        if !context.target.has_snapshot() {
            let ready = Some(agents.clients().count().into());
            wait_until(context, &agents, &Condition::Nodes(NodesProbe { ready })).await?;
        }
        if context.target.capabilities().contains(&Capability::Consul) {
            wait_until(context, &agents, &Condition::ConsulLeader).await?;
        }
    }
    Ok(())
}

/// Waits until every region has a leader. Servers that the user has stopped are not asked.
pub(super) async fn wait_for_leaders(context: &StepContext<'_>) -> Result<(), PollError> {
    let everywhere = context.everywhere();
    let mut stopped = BTreeSet::new();
    for server in context.target.agents() {
        if server.role != Role::Server {
            continue;
        }
        if let Ok(AgentState::Exited { .. }) = context.target.state(&server.name).await {
            stopped.insert(server.name.clone());
        }
    }

    for agents in everywhere.by_region() {
        let agents = agents.without(&stopped);
        wait_until(context, &agents, &Condition::Leader).await?;
    }
    Ok(())
}

async fn wait_until(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
    condition: &Condition,
) -> Result<(), PollError> {
    let within = context.allowed(context.scale_of_limits().allowed(WITHIN));
    let what = condition.to_string();
    poll::eventually(within, INTERVAL, &what, || condition.look(context, agents))
        .await
        .map(drop)
}
