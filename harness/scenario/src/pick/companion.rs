//! Chooses processes of Consul and Vault. [`Pick`] is released and cannot get variants, so it holds such a choice as a
//! name that no agent can have.

use std::fmt;

use rand::rngs::StdRng;

use super::{INTERVAL, LEADER_WITHIN, Pick, PickError, choose_some, first_node_running};
use crate::companion::{Product, consul_leader};
use crate::directory::Directory;
use crate::poll::eventually;
use crate::spec::AgentName;

const BESIDE: &str = "consul:beside:";

#[doc(hidden)]
#[derive(Clone, Copy)]
pub enum CompanionPick<'a> {
    Leader,
    Majority,
    /// The Consul agent on a client that runs this job.
    Beside(&'a str),
    Vault,
}

impl From<CompanionPick<'_>> for Pick {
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
    pub(crate) fn of(pick: &'a Pick) -> Option<Self> {
        let name = pick.names().first()?.as_str();
        let beside = name.strip_prefix(BESIDE).map(Self::Beside);
        beside.or([Self::Leader, Self::Majority, Self::Vault]
            .into_iter()
            .find(|choice| Pick::from(*choice) == *pick))
    }

    pub(super) fn product(self) -> Product {
        match self {
            Self::Vault => Product::Vault,
            _ => Product::Consul,
        }
    }

    pub(super) async fn choose(
        self,
        agents: &Directory,
        rng: &mut StdRng,
    ) -> Result<Vec<AgentName>, PickError> {
        let mut all = agents.companions().to_vec();
        all.retain(|companion| companion.product == self.product());
        match self {
            Self::Leader if !all.is_empty() => {
                let what = "Consul has a leader";
                let leader = eventually(LEADER_WITHIN, INTERVAL, what, || consul_leader(&all));
                let leader = leader.await.map_err(PickError::NoLeader)?;
                return Ok(vec![leader.name.clone()]);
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
