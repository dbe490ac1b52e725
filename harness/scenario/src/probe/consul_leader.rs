//! Checks whether Consul has a leader.

use rehearse_nomad::companion::consul_leader;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;

use super::Condition;
use crate::grammar::Keyword;

pub(super) const WORD: Keyword<Condition> = Keyword::plain(
    "consul_leader",
    "all Consul servers without a fault name the same leader, which has a quorum",
    |_| Condition::ConsulLeader,
);

pub(super) async fn look(agents: &AgentDirectory) -> PollOutcome<String> {
    match consul_leader(agents.companions()).await {
        PollOutcome::Done(leader) => PollOutcome::Done(format!("`{}` leads", leader.name)),
        PollOutcome::NotYet(seen) | PollOutcome::Never(seen) => PollOutcome::NotYet(seen),
        PollOutcome::Silent(why) => PollOutcome::Silent(why),
    }
}
