//! The zones of a local cluster's agents. Nomad does not see them: they only say which agents are lost together.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{AgentName, ClusterSpec, Role};

/// The attribute of a node that has its availability zone.
pub const ZONE_ATTRIBUTE: &str = "platform.aws.placement.availability-zone";

const MADE_UP: [&str; 3] = ["zone-a", "zone-b", "zone-c"];

/// What is known of an agent's availability zone, apart from what Nomad reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AgentZone {
    Named(String),
    /// Its datacenter is only a guess, too.
    Unknown,
}

impl ClusterSpec {
    /// Returns the zones that Nomad cannot report. A cluster whose layout is not the user's has three.
    pub fn zones(&self) -> BTreeMap<AgentName, AgentZone> {
        if let Some(given) = &self.given_zones {
            return given.clone();
        }
        if self.adoption.is_some() {
            return BTreeMap::new();
        }

        // Clients that were made for the same jobs follow each other, so that they get different zones.
        let mut clients = Vec::from_iter(self.names(Role::Client));
        clients.sort_by_key(|client| self.agent_settings.get(client));
        let servers = self.names(Role::Server).zip(MADE_UP.iter().cycle());
        let clients = clients.into_iter().zip(MADE_UP.iter().cycle());
        servers
            .chain(clients)
            .map(|(agent, zone)| (agent, AgentZone::Named((*zone).to_owned())))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::Arch;

    #[test]
    fn no_made_up_zone_has_all_clients_of_one_kind() {
        let mut spec = ClusterSpec::new("zones", Arch::Amd64);
        spec.clients = 6;
        let client = |number| AgentName::new(Role::Client, number);
        for number in 1..=6 {
            let pool = ("client.node_pool".to_owned(), format!("p{}", number % 3));
            spec.agent_settings.insert(client(number), [pool].into());
        }

        let zones = spec.zones();
        for number in 1..=3 {
            assert_ne!(zones[&client(number)], zones[&client(number + 3)]);
        }
    }
}
