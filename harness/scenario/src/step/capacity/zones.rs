//! Which nodes and servers are lost together.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::lists::quoted;
use rehearse_nomad::spec::ZONE_ATTRIBUTE;
use rehearse_nomad::spelling::suggest;
use rehearse_nomad::twin::ServerPlace;

use super::census::Node;
use super::result::LostServers;
use super::stored::StoredNode;
use crate::scenario::keeps_majority;

/// The attributes in which Nomad's fingerprints name the availability zone.
const AVAILABILITY_ZONES: [&str; 3] = [ZONE_ATTRIBUTE, "platform.gce.zone", "platform.azure.zone"];
/// Nomad's command prints this much of an ID.
const SHORT_ID: usize = 8;

pub(super) struct Zones {
    /// The zone of each node of the census. It has none if it lacks the attribute that the user has named.
    pub of_nodes: Vec<Option<String>>,
    /// The zone of each server; `None` if these are not known.
    of_servers: Option<Vec<String>>,
}

impl Zones {
    /// `attribute` is the user's choice. It and `servers` may be empty.
    pub fn find(
        nodes: &[Node],
        attribute: &str,
        servers: &[ServerPlace<'_>],
    ) -> Result<Self, String> {
        let of_nodes = Vec::from_iter(nodes.iter().map(|node| {
            let zone = match attribute {
                "" => Some(usual_zone(&node.stored)),
                named => value_of(&node.stored, named),
            };
            zone.filter(|zone| !zone.is_empty()).cloned()
        }));
        if of_nodes.iter().all(Option::is_none) {
            let keys = nodes.iter().flat_map(|node| node.stored.meta.keys());
            let keys = BTreeSet::from_iter(keys.map(|key| format!("meta.{key}")));
            let known = keys.iter().map(String::as_str);
            let hint = suggest(attribute, known.chain(["node.datacenter"]));
            return Err(format!("no node has the attribute `{attribute}`{hint}"));
        }

        let mut in_datacenter = BTreeMap::<&str, BTreeSet<Option<&str>>>::new();
        for (node, zone) in nodes.iter().zip(&of_nodes) {
            let zones = in_datacenter.entry(&node.stored.datacenter).or_default();
            zones.insert(zone.as_deref());
        }
        let are_datacenters = (in_datacenter.iter())
            .all(|(datacenter, zones)| zones.iter().all(|zone| *zone == Some(datacenter)));

        // Only a node has attributes. A server is in the zone of its datacenter, if that has only one.
        let of_servers = servers.iter().map(|server| {
            let zone = match (
                server.availability_zone,
                in_datacenter.get(server.datacenter),
            ) {
                _ if are_datacenters => Some(server.datacenter),
                (Some(zone), _) if attribute.is_empty() => Some(zone),
                (_, Some(zones)) if zones.len() == 1 => *zones.first()?,
                _ => None,
            };
            zone.map(str::to_owned)
        });
        let of_servers: Option<Vec<String>> = of_servers.collect();
        Ok(Self {
            of_servers: of_servers.filter(|all| !all.is_empty()),
            of_nodes,
        })
    }

    /// Returns the positions of the nodes in each zone. A zone may have only servers.
    pub fn all(&self) -> BTreeMap<&str, Vec<usize>> {
        let of_servers = self.of_servers.iter().flatten();
        let mut all = BTreeMap::from_iter(of_servers.map(|zone| (zone.as_str(), Vec::new())));
        for (position, zone) in self.of_nodes.iter().enumerate() {
            if let Some(zone) = zone {
                all.entry(zone).or_default().push(position);
            }
        }
        all
    }

    pub fn has_several(&self) -> bool {
        self.all().len() > 1 || self.of_nodes.contains(&None)
    }

    pub fn knows_servers(&self) -> bool {
        self.of_servers.is_some()
    }

    /// Returns the servers of a zone, if the others are no majority.
    pub fn majority_lost_with(&self, zone: &str) -> Option<LostServers> {
        let servers = self.of_servers.as_ref()?;
        let lost = servers.iter().filter(|other| *other == zone).count();
        let of = servers.len();
        (!keeps_majority(of, lost)).then_some(LostServers { lost, of })
    }
}

fn usual_zone(node: &StoredNode) -> &String {
    let mut keys = AVAILABILITY_ZONES.iter();
    let zone = keys.find_map(|key| node.attributes.get(*key).filter(|zone| !zone.is_empty()));
    zone.unwrap_or(&node.datacenter)
}

/// Reads an attribute as a constraint names it, with or without `${}` and `attr.`.
fn value_of<'n>(node: &'n StoredNode, attribute: &str) -> Option<&'n String> {
    let name = attribute.trim_start_matches("${").trim_end_matches('}');
    match name.split_once('.') {
        Some(("node", "datacenter")) => Some(&node.datacenter),
        Some(("node", "class")) => Some(&node.node_class),
        Some(("node", "pool")) => Some(&node.node_pool),
        Some(("meta", key)) => node.meta.get(key),
        Some(("attr", key)) => node.attributes.get(key),
        _ => node.attributes.get(name),
    }
}

/// Returns the positions of the nodes that the user has named, each by its name or its ID.
pub(super) fn named_nodes(nodes: &[Node], names: &[String]) -> Result<Vec<usize>, String> {
    let mut positions = Vec::new();
    for name in names {
        let is_named = |node: &StoredNode| {
            node.name == *name || name.len() >= SHORT_ID && node.id.starts_with(name)
        };
        let found = Vec::from_iter((0..nodes.len()).filter(|&at| is_named(&nodes[at].stored)));
        match found[..] {
            [position] => positions.push(position),
            [] => {
                let hint = suggest(name, nodes.iter().map(|node| node.stored.name.as_str()));
                return Err(format!("the snapshot has no ready node `{name}`{hint}"));
            }
            _ => {
                let labels = quoted(found.iter().map(|&at| &nodes[at].label));
                return Err(format!("`{name}` names {labels}: give the ID of each node"));
            }
        }
    }
    positions.sort_unstable();
    positions.dedup();
    Ok(positions)
}

#[cfg(test)]
mod tests {
    use serde::Deserialize as _;
    use serde_json::json;

    use super::*;

    /// Returns nodes in `dc1` and `dc2`. Only the second has a rack, and both have this availability zone.
    fn nodes(zone: &str) -> Vec<Node> {
        let node = |number: u8, meta| {
            let stored = json!({
                "ID": format!("{number}").repeat(36), "Name": "box", "Datacenter": format!("dc{number}"), "Meta": meta,
                "Attributes": { AVAILABILITY_ZONES[0]: zone },
            });
            Node {
                stored: StoredNode::deserialize(stored).unwrap(),
                ..Node::default()
            }
        };
        vec![node(1, json!({})), node(2, json!({ "rack": "r7" }))]
    }

    #[test]
    fn a_zone_is_the_named_attribute_or_the_availability_zone_or_the_datacenter() {
        let names = |zone, attribute| {
            let zones = Zones::find(&nodes(zone), attribute, &[]).unwrap();
            Vec::from_iter(zones.all().into_keys()).join(" ")
        };
        assert_eq!(names("", ""), "dc1 dc2");
        assert_eq!(names("eu-1a", ""), "eu-1a");
        assert_eq!(names("eu-1a", "${meta.rack}"), "r7");
        assert_eq!(names("eu-1a", "node.datacenter"), "dc1 dc2");

        let error = Zones::find(&nodes(""), "meta.rak", &[]).err().unwrap();
        assert!(error.contains("`meta.rack`"), "{error}");
    }

    #[test]
    fn a_zone_with_half_of_the_servers_takes_their_majority() {
        let mut servers = ["dc1", "dc1", "dc2", "dc3"].map(|datacenter| ServerPlace {
            datacenter,
            availability_zone: None,
        });
        let zones = Zones::find(&nodes(""), "", &servers).unwrap();
        assert_eq!(zones.all().len(), 3);
        assert_eq!(zones.majority_lost_with("dc1").unwrap().lost, 2);
        assert_eq!(zones.majority_lost_with("dc2"), None);

        // No node shows where `dc3` is.
        let zones = Zones::find(&nodes("eu-1a"), "", &servers).unwrap();
        assert!(!zones.knows_servers());
        servers[3].availability_zone = Some("eu-1b");
        let zones = Zones::find(&nodes("eu-1a"), "", &servers).unwrap();
        assert_eq!(zones.majority_lost_with("eu-1a").unwrap().lost, 3);
    }

    #[test]
    fn a_name_that_two_nodes_have_is_refused() {
        let named = |name: &str| named_nodes(&nodes(""), &[name.to_owned()]);
        assert!(named("box").unwrap_err().contains("give the ID"));
        assert!(named("2").unwrap_err().contains("no ready node"));
        assert_eq!(named("22222222"), Ok(vec![1]));
    }
}
