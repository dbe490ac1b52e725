//! Asks Nomad for its servers and nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddrV4};

use futures::{StreamExt as _, stream};
use rehearse_nomad::client::types::{
    Eligibility, Member, MemberStatus, Members, Node, NodeStatus, NodeStub, RaftConfiguration,
};
use rehearse_nomad::client::{ApiError, ReadOnlyApi, segment};
use rehearse_nomad::spec::Role;
use serde::Deserialize;

use super::agents::{LiveAgentInfo, LiveAgents, NodeFacts};
use super::{AttachError, Intent};

#[derive(Deserialize)]
struct WholeNode {
    #[serde(flatten)]
    node: Node,
    #[serde(rename = "NodeResources", default)]
    ports: DynamicPorts,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct DynamicPorts {
    min_dynamic_port: u16,
    max_dynamic_port: u16,
}

impl LiveAgents {
    /// The agents have no names yet.
    pub(super) async fn ask(api: &ReadOnlyApi, intent: Intent) -> Result<Self, AttachError> {
        let explain = |error| intent.explain(error);
        let members: Members = api.get("agent/members").await.map_err(explain)?;
        let mut live_agents = Self {
            region: members.server_region.clone(),
            ..Self::default()
        };
        // A server that has just come back is a peer before gossip knows that it is alive.
        let peers = peer_names(api, &members, intent).await.map_err(explain)?;
        for member in members.own() {
            let server = LiveAgentInfo::of_member(member, &live_agents.region);
            if member.status == MemberStatus::Alive || peers.contains(&member.name) {
                live_agents.agents.push(server?);
            } else {
                live_agents.down.extend(server.ok());
                live_agents
                    .left_out
                    .push(format!("the server `{}` is down or has left", member.name));
            }
        }
        if live_agents.agents.is_empty() {
            return Err(AttachError::environment(
                "Nomad lists no server that is alive",
                "nomad server members",
            ));
        }
        let mut stubs: Vec<NodeStub> = api.get("nodes").await.map_err(explain)?;
        let down = stubs.extract_if(.., |node| node.status == NodeStatus::Down);
        live_agents.down.extend(down.map(LiveAgentInfo::of_stub));
        intent.check_size(stubs.len())?;
        let mut clients = stream::iter(stubs)
            .map(|stub| read_client(api, stub, intent))
            .buffered(ReadOnlyApi::AT_ONCE);
        while let Some(client) = clients.next().await {
            if intent == Intent::Read {
                live_agents.add_client_for_inventory(client?);
            } else {
                live_agents.add_client(client?);
            }
        }
        Ok(live_agents)
    }
}

/// Returns the addresses of Raft's peers. This needs no token.
pub(super) async fn peers(api: &ReadOnlyApi) -> Result<BTreeSet<Ipv4Addr>, ApiError> {
    let peers: Option<Vec<String>> = api.get("status/peers").await?;
    let peers = peers.iter().flatten();
    Ok(peers
        .filter_map(|peer| peer.split(':').next()?.parse().ok())
        .collect())
}

/// Only a management token may read the peers' names. Changes need one anyway, and a reader goes by the addresses.
async fn peer_names(
    api: &ReadOnlyApi,
    members: &Members,
    intent: Intent,
) -> Result<Vec<String>, ApiError> {
    if intent == Intent::Change {
        let raft: RaftConfiguration = api.get("operator/raft/configuration").await?;
        return Ok(raft.servers.into_iter().map(|peer| peer.node).collect());
    }
    let mut names = Vec::new();
    for address in peers(api).await? {
        let there = members
            .own()
            .filter(|member| member.addr.parse() == Ok(address));
        // A new server may have the address of the one that it has replaced.
        let member = there.max_by_key(|member| member.status == MemberStatus::Alive);
        names.extend(member.map(|member| member.name.clone()));
    }
    Ok(names)
}

async fn read_client(
    api: &ReadOnlyApi,
    stub: NodeStub,
    intent: Intent,
) -> Result<LiveAgentInfo, AttachError> {
    let client = match api.get(&format!("node/{}", segment(&stub.id))).await {
        Ok(node) => LiveAgentInfo::of_node(node, intent),
        Err(error) => Err(error.into()),
    };
    match client {
        Err(error) if intent == Intent::Read => Ok(LiveAgentInfo {
            why_not_called: Some(format!("its address is not known: {error}")),
            ..LiveAgentInfo::of_stub(stub)
        }),
        client => client,
    }
}

impl LiveAgentInfo {
    fn of_member(member: &Member, region: &str) -> Result<Self, AttachError> {
        let name = member
            .name
            .strip_suffix(&format!(".{region}"))
            .unwrap_or(&member.name);
        let address = member.addr.parse().map_err(|_| without_ipv4(name))?;
        Ok(Self {
            id: value(&member.tags, "id").to_owned(),
            version: value(&member.tags, "build").to_owned(),
            has_failed: member.status != MemberStatus::Alive,
            ..Self::new(name, Role::Server, address)
        })
    }

    fn of_node(WholeNode { node, ports }: WholeNode, intent: Intent) -> Result<Self, AttachError> {
        let attributes = &node.attributes;
        let http: Option<SocketAddrV4> = node.http_addr.parse().ok();
        let address = value(attributes, "unique.network.ip-address").parse().ok();
        let address = address.or(http.map(|http| *http.ip()));
        let address = address.ok_or_else(|| without_ipv4(&node.name))?;
        let drivers = node
            .drivers
            .iter()
            .filter(|(_, driver)| driver.detected && driver.healthy);
        let facts = NodeFacts {
            id: node.id.clone(),
            datacenter: node.datacenter.clone(),
            pool: node.node_pool.clone(),
            class: node.node_class.clone(),
            drivers: drivers.map(|(name, _)| name.clone()).collect(),
            http_port: http.map(|http| http.port()),
            dynamic_ports: match (ports.min_dynamic_port, ports.max_dynamic_port) {
                (0, _) | (_, 0) => (20_000, 32_000),
                range => range,
            },
            takes_work: node.status == NodeStatus::Ready
                && node.scheduling_eligibility == Eligibility::Eligible,
        };
        Ok(Self {
            id: node.id.clone(),
            advertised: http
                .map(|http| *http.ip())
                .filter(|ip| intent == Intent::Read && *ip != address),
            public_ip: value(attributes, "unique.platform.aws.public-ipv4")
                .parse()
                .ok(),
            instance_id: attributes.get("unique.platform.aws.instance-id").cloned(),
            version: value(attributes, "nomad.version").to_owned(),
            arch: value(attributes, "cpu.arch").parse().ok(),
            node: Some(facts),
            ..Self::new(&node.name, Role::Client, address)
        })
    }

    pub(super) fn of_stub(node: NodeStub) -> Self {
        let address = node.address.parse().unwrap_or(Ipv4Addr::UNSPECIFIED);
        let facts = NodeFacts {
            id: node.id.clone(),
            pool: node.node_pool,
            class: node.node_class,
            ..NodeFacts::default()
        };
        Self {
            id: node.id,
            version: node.version,
            node: Some(facts),
            ..Self::new(&node.name, Role::Client, address)
        }
    }
}

fn value<'m>(map: &'m BTreeMap<String, String>, key: &str) -> &'m str {
    map.get(key).map_or("", String::as_str)
}

fn without_ipv4(agent: &str) -> AttachError {
    let problem = format!("`{agent}` advertises no IPv4 address, and IPv6 is not supported");
    AttachError::input(problem, "nomad server members; nomad node status -verbose")
}
