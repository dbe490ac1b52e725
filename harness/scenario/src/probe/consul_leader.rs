//! Checks whether Consul has a leader.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::companion::consul_leader;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::target::Capability;

use super::evidence::{Grounds, first_hand};
use super::{Condition, Probe};
use crate::grammar::Keyword;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword::plain(
    "consul_leader",
    "all Consul servers without a fault name the same leader, which has a quorum",
    |_| Condition::ConsulLeader,
);

/// All Consul servers that should run report the same leader, which has a quorum.
pub(super) struct ConsulLeaderProbe;

impl fmt::Display for ConsulLeaderProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("one leader on all running Consul servers")
    }
}

#[async_trait]
impl Probe for ConsulLeaderProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        match consul_leader(agents.companions()).await {
            PollOutcome::Done(leader) => PollOutcome::Done(format!("`{}` leads", leader.name)),
            PollOutcome::NotYet(seen) | PollOutcome::Never(seen) => PollOutcome::NotYet(seen),
            PollOutcome::Silent(why) => PollOutcome::Silent(why),
        }
    }

    async fn evidence(&self, _: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        first_hand()
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Consul]
    }

    fn asks_servers(&self) -> bool {
        false
    }
}
