//! Where the agents of a cluster are: their datacenters, node pools, classes and zones.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use rehearse_nomad::client::types::NodeStub;
use rehearse_nomad::client::{Api, ApiError, SERVER_HOLD};
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::spec::{AgentName, AgentZone, Role, ZONE_ATTRIBUTE};
use rehearse_nomad::target::Target;
use serde::{Deserialize, Serialize};

/// How many nodes are read at the same time.
const AT_ONCE: usize = 8;

/// What agents have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LocationKind {
    Datacenter,
    NodePool,
    NodeClass,
}

impl fmt::Display for LocationKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Datacenter => "datacenter",
            Self::NodePool => "node pool",
            Self::NodeClass => "node class",
        })
    }
}

#[derive(Clone, Debug)]
struct AgentLocation {
    name: AgentName,
    /// `None` if the servers do not know the agent.
    datacenter: Option<String>,
    node: Option<NodeStub>,
    availability_zone: Option<AgentZone>,
}

impl AgentLocation {
    fn value(&self, kind: LocationKind) -> Option<&str> {
        match kind {
            LocationKind::Datacenter => self.datacenter.as_deref(),
            // Before 1.6, there are no pools.
            LocationKind::NodePool => match self.node.as_ref()?.node_pool.as_str() {
                "" => Some("default"),
                pool => Some(pool),
            },
            LocationKind::NodeClass => Some(&self.node.as_ref()?.node_class),
        }
    }
}

/// The agents of one region, clients first. Faults are healed in reverse order, so the servers are healed first.
#[derive(Clone, Debug, Default)]
pub struct ClusterLocations(Vec<AgentLocation>);

/// The agents of one region by their zones.
#[derive(Clone, Debug, Default)]
pub struct ClusterZones {
    pub known: BTreeMap<String, Vec<AgentName>>,
    /// The agents whose zone is unknown.
    pub unknown: Vec<AgentName>,
}

impl ClusterLocations {
    /// Asks the servers. It works without a leader.
    pub(crate) async fn read(agents: &AgentDirectory) -> Result<Self, ApiError> {
        let members = agents.ask(|api| async move { api.members().await }).await?;
        let nodes = agents.read_or_stale(SERVER_HOLD, |api: Api| async move { api.nodes().await });
        let mut nodes = nodes.await?.into_value();
        nodes.sort_by_key(|node| std::cmp::Reverse(node.create_index));

        let mut all = Vec::new();
        for agent in agents.clients().chain(agents.servers()) {
            let node = take_node(&mut nodes, agent);
            let address = agent.info.address.to_string();
            let member = members
                .own()
                .find(|member| agent.info.role == Role::Server && member.addr == address);
            let datacenter = member.and_then(|member| member.tags.get("dc"));
            all.push(AgentLocation {
                name: agent.info.name.clone(),
                datacenter: datacenter
                    .or(node.as_ref().map(|node| &node.datacenter))
                    .cloned(),
                node,
                availability_zone: None,
            });
        }
        Ok(Self(all))
    }

    /// Like [`Self::read`], with the availability zones.
    pub async fn read_with_zones(
        target: &dyn Target,
        agents: &AgentDirectory,
    ) -> Result<Self, ApiError> {
        let given = &target.zones();
        let all = Self::read(agents).await?.0;
        let all = all.into_iter().map(|mut agent| async move {
            agent.availability_zone = match (given.get(&agent.name), &agent.node) {
                (None, Some(node)) => zone_of_node(agents, &node.id).await?,
                (given, _) => given.cloned(),
            };
            Ok::<_, ApiError>(agent)
        });
        let all = stream::iter(Vec::from_iter(all)).buffered(AT_ONCE);
        Ok(Self(all.try_collect().await?))
    }

    /// Returns the agents whose datacenter, pool or class has this name.
    pub fn agents_in(&self, kind: LocationKind, name: &str) -> Vec<AgentName> {
        let inside = self
            .0
            .iter()
            .filter(|agent| agent.value(kind) == Some(name));
        inside.map(|agent| agent.name.clone()).collect()
    }

    /// Returns the names of all datacenters, pools or classes.
    pub(super) fn names(&self, kind: LocationKind) -> BTreeSet<&str> {
        let names = self.0.iter().filter_map(|agent| agent.value(kind));
        names.filter(|name| !name.is_empty()).collect()
    }

    pub fn zones(&self) -> ClusterZones {
        let mut in_datacenter: BTreeMap<_, BTreeSet<&String>> = BTreeMap::new();
        for agent in &self.0 {
            if let Some(AgentZone::Named(zone)) = &agent.availability_zone {
                in_datacenter
                    .entry(&agent.datacenter)
                    .or_default()
                    .insert(zone);
            }
        }

        let mut zones = ClusterZones::default();
        for agent in &self.0 {
            // Only a node has an availability zone. A server is in that of its datacenter, if that has only one.
            let zone = match (
                &agent.availability_zone,
                in_datacenter.get(&agent.datacenter),
            ) {
                (Some(AgentZone::Named(zone)), _) => Some(zone),
                (None, None) => agent.datacenter.as_ref(),
                (None, Some(of_others)) if of_others.len() == 1 => of_others.first().copied(),
                (Some(AgentZone::Unknown), _) | (None, Some(_)) => None,
            };
            let peers = match zone {
                Some(zone) => zones.known.entry(zone.clone()).or_default(),
                None => &mut zones.unknown,
            };
            peers.push(agent.name.clone());
        }
        zones
    }
}

impl ClusterZones {
    /// Returns why losing each of them would prove nothing. It completes "the scenario ...".
    pub fn obstacle(&self) -> Option<String> {
        if !self.unknown.is_empty() {
            let agents =
                rehearse_nomad::inventory::ranges(self.unknown.iter().map(AgentName::as_str));
            return Some(format!(
                "needs the zone of each agent, and cannot tell that of {agents}: Nomad reports an availability zone \
                 only for nodes, so a server needs a `datacenter` that lies in one zone"
            ));
        }
        let mut names = self.known.keys();
        match (names.next(), names.next()) {
            (Some(only), None) => Some(format!(
                "needs several zones, and all agents are in `{only}`: the loss of that zone ends the cluster. \
                 If they are in several, give each zone its own `datacenter`"
            )),
            _ => None,
        }
    }
}

/// Removes an agent's newest node. On AWS, a node is named after its machine, so only the address is the same.
fn take_node(nodes: &mut Vec<NodeStub>, agent: &AgentWithApi) -> Option<NodeStub> {
    let address = agent.info.address.to_string();
    let by_name = nodes
        .iter()
        .position(|node| node.name == agent.info.name.as_str());
    let position = by_name.or_else(|| nodes.iter().position(|node| node.address == address))?;
    Some(nodes.remove(position))
}

async fn zone_of_node(agents: &AgentDirectory, id: &str) -> Result<Option<AgentZone>, ApiError> {
    let node = agents.read_or_stale(SERVER_HOLD, |api: Api| async move { api.node(id).await });
    let mut attributes = node.await?.into_value().attributes;
    Ok(attributes.remove(ZONE_ATTRIBUTE).map(AgentZone::Named))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each agent is its name, its datacenter, and its availability zone if it has one.
    fn zones(agents: &[&str]) -> ClusterZones {
        let located = agents.iter().map(|agent| {
            let mut words = agent.split(' ').map(str::to_owned);
            AgentLocation {
                name: AgentName(words.next().unwrap()),
                datacenter: words.next(),
                node: None,
                availability_zone: words.next().map(AgentZone::Named),
            }
        });
        ClusterLocations(located.collect()).zones()
    }

    #[test]
    fn a_zone_is_the_availability_zone_or_else_the_datacenter() {
        let found = zones(&["client-1 east 1a", "server-1 east", "server-2 west"]);
        let sizes = found.known.iter().map(|(zone, all)| (&**zone, all.len()));
        assert_eq!(Vec::from_iter(sizes), [("1a", 2), ("west", 1)]);
        assert_eq!(found.obstacle(), None);
    }

    #[test]
    fn one_zone_or_an_unknown_one_proves_nothing() {
        let spread = zones(&["client-1 dc1 1a", "client-2 dc1 1b", "server-1 dc1"]);
        assert!(spread.obstacle().unwrap().contains("that of server-1"));
        let single = zones(&["client-1 dc1", "server-1 dc1"]);
        assert!(single.obstacle().unwrap().contains("are in `dc1`"));
    }
}
