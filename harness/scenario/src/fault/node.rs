//! What an operator does to a node before removing its machine: stop new allocations, then move the existing
//! ones. Healing makes the node eligible again.

use std::time::Duration;

use rehearse_nomad::client::types::{DrainSpec, Eligibility};
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{ControlError, Target};
use serde_json::{Value, json};

use super::{Effect, FaultWord, Victims, failure};
use crate::probe::look::{answer, answered};

const NO_NODE: &str = "it has no node: only clients have one";

/// Without a deadline, allocations that cannot move stay until the drain ends.
const NO_DEADLINE: DrainSpec = DrainSpec {
    deadline: 0,
    ignore_system_jobs: false,
};

pub(super) const INELIGIBLE: FaultWord = FaultWord {
    name: "ineligible",
    about: "makes a client's node ineligible for new work; work that runs there stays",
    needs: None,
    victims: Victims::Clients("a server has no node"),
    takes_down: false,
    inject: |target, agent, _| Box::pin(make_ineligible(target, agent)),
    heal: |target, agent| Box::pin(make_eligible(target, agent)),
    effect: Effect::Traced(|target, agent| Box::pin(trace_ineligibility(target, agent))),
};

async fn make_ineligible(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    record_client_drain(target, agent, "make ineligible").await?;
    update_node(target, agent, "make ineligible", |api, id| async move {
        api.set_eligibility(&id, false).await.map(drop)
    })
    .await
}

async fn make_eligible(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    if !target.runs_tasks(agent) {
        return Ok(());
    }
    update_node(target, agent, "make eligible", |api, id| async move {
        api.set_eligibility(&id, true).await.map(drop)
    })
    .await?;
    target.record_drain(agent, false).await
}

pub(super) const DRAIN: FaultWord = FaultWord {
    name: "drain",
    about: "drains a client's node without a deadline: its allocations move according to each \
            job's `migrate` block; healing ends the drain and makes the node eligible again",
    inject: |target, agent, _| Box::pin(drain(target, agent, &NO_DEADLINE)),
    heal: |target, agent| Box::pin(end_drain(target, agent)),
    ..INELIGIBLE
};

async fn end_drain(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    if !target.runs_tasks(agent) {
        return Ok(());
    }
    update_node(target, agent, "end the drain of", |api, id| async move {
        api.drain(&id, None, true).await.map(drop)
    })
    .await?;
    target.record_drain(agent, false).await
}

/// Returns a text if the servers consider an agent's node ineligible.
async fn trace_ineligibility(target: &dyn Target, agent: &AgentName) -> Option<String> {
    let region = target.agent(agent)?.region.as_deref();
    let agents = AgentDirectory::of(target).of_region(region);
    let nodes = agents.ask(|api| async move { api.nodes().await }).await;
    let node = nodes
        .ok()?
        .into_iter()
        .find(|node| node.name == agent.as_str())?;
    let is_out = node.scheduling_eligibility == Eligibility::Ineligible;
    is_out.then(|| "node ineligible".to_owned())
}

/// Drains an agent's node. [`crate::fault::Fault::Drain`] heals it.
///
/// Fails if the agent has no node, or no server accepts the request in time.
pub(crate) async fn drain(
    target: &dyn Target,
    agent: &AgentName,
    spec: &DrainSpec,
) -> Result<(), ControlError> {
    record_client_drain(target, agent, "drain").await?;
    update_node(target, agent, "drain", |api, id| async move {
        let body = json!({ "DrainSpec": spec, "Meta": drain_mark(&api.node(&id).await?) });
        api.put::<Value>(&format!("node/{id}/drain"), &Query::default(), &body)
            .await
            .map(drop)
    })
    .await
}

/// Records in the target that a node is being drained. Fails if the agent is not a client, because only
/// clients have nodes.
async fn record_client_drain(
    target: &dyn Target,
    agent: &AgentName,
    action: &'static str,
) -> Result<(), ControlError> {
    if target.runs_tasks(agent) {
        return target.record_drain(agent, true).await;
    }
    Err(failure(target, agent, action, NO_NODE))
}

/// How long to retry until a server accepts the request. An election takes up to 15 s, and a server that is
/// cut off holds each request for 5 s before the next one is tried.
const UPDATE_WITHIN: Duration = Duration::from_secs(60);
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Updates the node of an agent through a server of its region. The call may run more than once.
async fn update_node<F, Fut>(
    target: &dyn Target,
    agent: &AgentName,
    action: &'static str,
    call: F,
) -> Result<(), ControlError>
where
    F: Fn(Api, String) -> Fut + Send + Sync,
    Fut: Future<Output = Result<(), ApiError>> + Send,
{
    let region = target.agent(agent).and_then(|info| info.region.as_deref());
    let agents = AgentDirectory::of(target).of_region(region);
    let (agents, call) = (&agents, &call);
    let within = target.engine().slowness.allowed(UPDATE_WITHIN);
    let what = "a server accepts the request";
    let updated = poll::eventually(within, RETRY_INTERVAL, what, || async move {
        let nodes = answer!(agents.ask(|api| async move { api.nodes().await }).await);
        let Some(node) = nodes.into_iter().find(|node| node.name == agent.as_str()) else {
            return PollOutcome::Never(NO_NODE.to_owned());
        };
        answered(agents.ask(|api| call(api, node.id.clone())).await)
    });
    updated
        .await
        .map_err(|error| failure(target, agent, action, error))
}

/// The message of our drains.
pub(crate) const DRAIN_MARK: &str = "rehearse";

/// Returns the metadata for a drain of this node.
fn drain_mark(node: &rehearse_nomad::client::types::Node) -> serde_json::Value {
    json!({ "message": DRAIN_MARK, "update": node.drain.to_string() })
}
