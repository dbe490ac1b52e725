//! The states of agents over time: leader, follower, ready, down.

use serde::{Deserialize, Serialize};

use crate::spec::AgentName;

/// The state of an agent, as the cluster reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReportedAgentState {
    /// A server that reports itself as the leader.
    Leader,
    /// A server that reports another one as the leader.
    Follower,
    /// A server that knows no leader.
    NoLeader,
    /// A server that does not answer.
    Silent,
    /// A client whose node accepts work.
    Ready,
    /// A client whose node does not accept new work: it is drained or not eligible.
    Ineligible,
    /// A client whose node is down or disconnected, according to the servers.
    Down,
}

/// A period in which an agent had the same state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AgentStatePeriod {
    pub agent: AgentName,
    /// Its state.
    pub standing: ReportedAgentState,
    /// When this state was first seen, in milliseconds since the start of the run.
    pub from_ms: f64,
    /// When another state was first seen, or the observation ended.
    pub to_ms: f64,
}

/// Builds the periods in which each agent had the same state from single observations.
#[derive(Clone, Debug, Default)]
pub struct AgentStatePeriods {
    all: Vec<AgentStatePeriod>,
}

impl AgentStatePeriods {
    /// Adds the state of an agent at a moment.
    pub fn enter(&mut self, agent: &AgentName, standing: ReportedAgentState, at_ms: f64) {
        let last = self.all.iter_mut().rfind(|stretch| stretch.agent == *agent);
        if let Some(last) = last {
            last.to_ms = at_ms;
            if last.standing == standing {
                return;
            }
        }
        self.all.push(AgentStatePeriod {
            agent: agent.clone(),
            standing,
            from_ms: at_ms,
            to_ms: at_ms,
        });
    }

    /// Returns the periods, sorted by agent and time. The last one of each agent lasts until `end_ms`.
    pub fn end(mut self, end_ms: f64) -> Vec<AgentStatePeriod> {
        let order = |a: &AgentStatePeriod, b: &AgentStatePeriod| {
            a.agent.cmp(&b.agent).then(a.from_ms.total_cmp(&b.from_ms))
        };
        self.all.sort_by(order);
        for place in 0..self.all.len() {
            let next = self.all.get(place + 1).map(|next| next.agent.clone());
            if next.as_ref() != Some(&self.all[place].agent) {
                self.all[place].to_ms = end_ms.max(self.all[place].from_ms);
            }
        }
        self.all
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::Role;

    #[test]
    fn equal_states_are_one_period_and_the_last_one_lasts_to_the_end() {
        let (first, second) = (
            AgentName::new(Role::Server, 1),
            AgentName::new(Role::Server, 2),
        );
        let mut stretches = AgentStatePeriods::default();
        stretches.enter(&first, ReportedAgentState::Leader, 0.0);
        stretches.enter(&second, ReportedAgentState::Follower, 1.0);
        stretches.enter(&first, ReportedAgentState::Leader, 250.0);
        stretches.enter(&first, ReportedAgentState::Silent, 500.0);
        let all: Vec<_> = stretches
            .end(900.0)
            .into_iter()
            .map(|stretch| {
                (
                    stretch.agent.to_string(),
                    stretch.standing,
                    stretch.from_ms,
                    stretch.to_ms,
                )
            })
            .collect();
        assert_eq!(
            all,
            [
                (
                    "server-1".to_owned(),
                    ReportedAgentState::Leader,
                    0.0,
                    500.0
                ),
                (
                    "server-1".to_owned(),
                    ReportedAgentState::Silent,
                    500.0,
                    900.0
                ),
                (
                    "server-2".to_owned(),
                    ReportedAgentState::Follower,
                    1.0,
                    900.0
                ),
            ]
        );
    }
}
