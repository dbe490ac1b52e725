//! Chooses processes of Consul and Vault. [`AgentSelector`] is released and cannot get variants, so it holds such a choice as a
//! name that no agent can have.

use std::fmt;

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rehearse_nomad::companion::{Companion, Product, consul_leader};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::eventually;
use rehearse_nomad::spec::AgentName;

use super::{AgentSelector, INTERVAL, LEADER_WITHIN, PickError, choose_some, first_node_running};

const BESIDE: &str = "consul:beside:";

#[derive(Clone, Copy)]
pub enum CompanionPick<'a> {
    Leader,
    Majority,
    /// The Consul agent on a client that runs this job.
    Beside(&'a str),
    Vault,
}

impl From<CompanionPick<'_>> for AgentSelector {
    fn from(pick: CompanionPick<'_>) -> Self {
        Self::Named(vec![AgentName(match pick {
            CompanionPick::Leader => "consul:leader".to_owned(),
            CompanionPick::Majority => "consul:majority".to_owned(),
            CompanionPick::Beside(job) => format!("{BESIDE}{job}"),
            CompanionPick::Vault => "vault:server".to_owned(),
        })])
    }
}

impl<'a> CompanionPick<'a> {
    pub(crate) fn of(pick: &'a AgentSelector) -> Option<Self> {
        let name = pick.names().first()?.as_str();
        let beside = name.strip_prefix(BESIDE).map(Self::Beside);
        beside.or([Self::Leader, Self::Majority, Self::Vault]
            .into_iter()
            .find(|choice| AgentSelector::from(*choice) == *pick))
    }

    pub(super) fn product(self) -> Product {
        match self {
            Self::Vault => Product::Vault,
            _ => Product::Consul,
        }
    }

    pub(super) async fn choose(
        self,
        agents: &AgentDirectory,
        rng: &mut StdRng,
    ) -> Result<Vec<AgentName>, PickError> {
        let mut all = agents.companions().to_vec();
        all.retain(|companion| companion.product == self.product());
        match self {
            Self::Leader if !all.is_empty() => return Ok(vec![find_leader(&all).await?]),
            Self::Majority if !all.is_empty() => {
                all.retain(|companion| companion.is_server);
                // Without a quorum, there is no leader to include.
                let leader = find_leader(&all).await.ok();
                let servers = all.into_iter().map(|server| server.name).collect();
                return Ok(majority_with(leader, servers, rng));
            }
            Self::Beside(job) => {
                let machine = Some(first_node_running(agents, job).await?);
                all.retain(|companion| companion.machine == machine);
            }
            _ => all.retain(|companion| companion.is_server),
        }
        Ok(choose_some(
            all.into_iter().map(|companion| companion.name).collect(),
            rng,
            |all| all / 2 + 1,
        ))
    }
}

async fn find_leader(companions: &[Companion]) -> Result<AgentName, PickError> {
    let what = "Consul has a leader";
    let leader = eventually(LEADER_WITHIN, INTERVAL, what, || consul_leader(companions));
    Ok(leader.await.map_err(PickError::NoLeader)?.name.clone())
}

/// A leader that survived would keep the blocking queries open, so that a job might not notice the outage.
fn majority_with(
    leader: Option<AgentName>,
    mut servers: Vec<AgentName>,
    rng: &mut StdRng,
) -> Vec<AgentName> {
    servers.shuffle(rng);
    servers.sort_by_key(|server| Some(server) != leader.as_ref());
    servers.truncate(servers.len() / 2 + 1);
    servers.sort();
    servers
}

impl fmt::Display for CompanionPick<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader => f.write_str("Consul's leader"),
            Self::Majority => f.write_str("a majority of Consul's servers"),
            Self::Beside(job) => write!(f, "a Consul agent beside `{job}`"),
            Self::Vault => f.write_str("Vault"),
        }
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng as _;

    use super::*;

    #[test]
    fn a_majority_always_has_the_leader() {
        let servers = Vec::from_iter((1..=5).map(|n| AgentName(format!("consul.server-{n}"))));
        for seed in 0..20 {
            let mut rng = StdRng::seed_from_u64(seed);
            let chosen = majority_with(Some(servers[3].clone()), servers.clone(), &mut rng);
            assert_eq!(chosen.len(), 3);
            assert!(chosen.contains(&servers[3]), "{seed}: {chosen:?}");
        }
    }
}
