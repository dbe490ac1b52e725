//! Checks whether Consul has a leader.

use rehearse_nomad::companion::consul_leader;
use rehearse_nomad::directory::Directory;
use rehearse_nomad::poll::Look;

use super::Condition;
use crate::grammar::Word;

pub(super) const WORD: Word<Condition> = Word::plain(
    "consul_leader",
    "all Consul servers without a fault name the same leader, which has a quorum",
    |_| Condition::ConsulLeader,
);

pub(super) async fn look(agents: &Directory) -> Look<String> {
    match consul_leader(agents.companions()).await {
        Look::Done(leader) => Look::Done(format!("`{}` leads", leader.name)),
        Look::NotYet(seen) | Look::Never(seen) => Look::NotYet(seen),
        Look::Silent(why) => Look::Silent(why),
    }
}
