//! Chooses processes of Consul and Vault. Each function returns no name if the cluster has no such process.

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rehearse_nomad::companion::{Companion, Product, consul_leader};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::eventually;
use rehearse_nomad::spec::AgentName;

use super::{INTERVAL, LEADER_WITHIN, PickError, first_node_running};

pub(super) async fn leader_of_consul(agents: &AgentDirectory) -> Result<Vec<AgentName>, PickError> {
    let servers = servers(agents, Product::Consul);
    if servers.is_empty() {
        return Ok(Vec::new());
    }
    Ok(vec![find_leader(&servers).await?])
}

pub(super) async fn majority_of_consul(
    agents: &AgentDirectory,
    rng: &mut StdRng,
) -> Vec<AgentName> {
    let servers = servers(agents, Product::Consul);
    if servers.is_empty() {
        return Vec::new();
    }
    // Without a quorum, there is no leader to include.
    let leader = find_leader(&servers).await.ok();
    majority_with(leader, names(&servers), rng)
}

/// Chooses the Consul agent on the client that runs this job.
pub(super) async fn consul_beside(
    agents: &AgentDirectory,
    job: &str,
) -> Result<Vec<AgentName>, PickError> {
    let machine = Some(first_node_running(agents, job).await?);
    let all = agents.companions().iter();
    Ok(names(all.filter(|companion| {
        companion.product == Product::Consul && companion.machine == machine
    })))
}

pub(super) fn vault(agents: &AgentDirectory) -> Vec<AgentName> {
    names(&servers(agents, Product::Vault))
}

fn servers(agents: &AgentDirectory, product: Product) -> Vec<Companion> {
    let all = agents.companions().iter();
    all.filter(|companion| companion.product == product && companion.is_server)
        .cloned()
        .collect()
}

fn names<'a>(companions: impl IntoIterator<Item = &'a Companion>) -> Vec<AgentName> {
    companions
        .into_iter()
        .map(|companion| companion.name.clone())
        .collect()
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
