//! Makes the nodes that a run has hit eligible again, unless somebody else has drained them since.

use std::collections::BTreeSet;
use std::time::Duration;

use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::{self, PollError, PollOutcome};
use rehearse_nomad::spec::AgentName;

use super::changes::{OwnNode, is_eligible};
use super::{INTERVAL, LiveRunGuard, RESPONSE_WITHIN};
use crate::fault::Fault;

/// An undo needs a leader, too, and waits as long for one.
const LEADER_WITHIN: Duration = Duration::from_secs(60);

impl LiveRunGuard {
    /// Records the nodes that a fault may make ineligible.
    pub(crate) async fn add_nodes(
        &self,
        agents: &AgentDirectory,
        fault: Fault,
        hit: &[AgentName],
    ) -> Result<(), ApiError> {
        let closes = fault.is_of_node();
        let stops = matches!(fault, Fault::Stop | Fault::Restart);
        // Without a server, no node can change.
        if !closes && !stops || agents.servers().next().is_none() {
            return Ok(());
        }
        let mut added = Vec::new();
        // Without a leader, nobody else can change a node either.
        let nodes = agents.read_or_stale(RESPONSE_WITHIN, |api| async move { api.nodes().await });
        for stub in &nodes.await?.into_value() {
            if let Some(agent) = hit.iter().find(|agent| agent.as_str() == stub.name) {
                let read = |api: Api| async move { api.node(&stub.id).await };
                let node = agents.read_or_stale(RESPONSE_WITHIN, read).await?;
                added.push((agent.clone(), OwnNode::of(&node.into_value())));
            }
        }
        if added.is_empty() {
            return Ok(());
        }
        let recorded = self.lease.record(|changes| {
            for (agent, node) in added {
                let node = changes.nodes.entry(agent).or_insert(node);
                node.is_closed |= closes;
                node.is_stopping |= stops;
            }
        });
        recorded.await;
        Ok(())
    }

    /// Returns whether somebody else has healed or drained a node since the run's fault.
    pub(crate) async fn is_node_theirs(
        &self,
        agents: &AgentDirectory,
        agent: &AgentName,
    ) -> Result<bool, PollError> {
        let what = "a server says whether the fault is still this run's";
        let is_taken_over = poll::eventually(LEADER_WITHIN, INTERVAL / 4, what, || async {
            match self.lease.is_taken_over().await {
                Ok(answer) => PollOutcome::Done(answer),
                // A server that has just started cannot decrypt variables yet.
                Err(error) => PollOutcome::NotYet(error.to_string()),
            }
        });
        if is_taken_over.await? {
            return Ok(true);
        }
        let Some(own) = &self.lease.changes().nodes.remove(agent) else {
            return Ok(false);
        };
        // A follower may still list a node as eligible that a colleague has drained.
        let what = "the leader says whose drain the node has";
        poll::eventually(LEADER_WITHIN, INTERVAL / 4, what, || async {
            match agents
                .ask(|api| async move { api.node(&own.id).await })
                .await
            {
                Ok(node) => PollOutcome::Done(!own.is_ours(&node)),
                Err(error) if error.status() == Some(404) => PollOutcome::Done(false),
                Err(error) => PollOutcome::failed(&error),
            }
        })
        .await
    }

    /// Makes the recorded nodes eligible, except those that `still_have_faults`. Returns those that were not.
    pub async fn reopen_nodes(
        &self,
        agents: &AgentDirectory,
        still_have_faults: &BTreeSet<AgentName>,
    ) -> Result<Vec<AgentName>, ApiError> {
        let mut reopened = Vec::new();
        for (agent, own) in &self.lease.changes().nodes {
            if still_have_faults.contains(agent) {
                if own.is_stopping {
                    self.record_stop(agents, agent, own).await?;
                }
                continue;
            }
            if self.lease.is_taken_over().await? {
                let why = format!(
                    "somebody else has run `heal`, so the node of `{agent}` was left as it is"
                );
                self.state().foreign.insert(why);
            } else if agents
                .ask(|api| async move { self.reopen(&api, agent, own).await })
                .await?
            {
                reopened.push(agent.clone());
                self.state().reopened.insert(agent.clone());
            }
            self.lease
                .record(|changes| changes.nodes.retain(|other, _| other != agent))
                .await;
        }
        Ok(reopened)
    }

    /// Records what the stop of an agent has done to its node. Any later drain is somebody else's.
    async fn record_stop(
        &self,
        agents: &AgentDirectory,
        agent: &AgentName,
        own: &OwnNode,
    ) -> Result<(), ApiError> {
        let node = agents
            .ask(|api| async move { api.node(&own.id).await })
            .await?;
        if own.is_ours(&node) {
            self.lease
                .record(|changes| changes.nodes.extend([(agent.clone(), OwnNode::of(&node))]))
                .await;
        }
        Ok(())
    }

    async fn reopen(&self, api: &Api, agent: &AgentName, own: &OwnNode) -> Result<bool, ApiError> {
        match api.node(&own.id).await {
            Err(error) if error.status() == Some(404) => {}
            Err(error) => return Err(error),
            Ok(node) if is_eligible(&node) => {}
            Ok(node) if own.is_ours(&node) => {
                return api.drain(&own.id, None, true).await.map(|_| true);
            }
            Ok(_) => {
                let why = format!(
                    "somebody else has taken the node of `{agent}` out of use, so it stays ineligible"
                );
                self.state().foreign.insert(why);
            }
        }
        Ok(false)
    }
}
