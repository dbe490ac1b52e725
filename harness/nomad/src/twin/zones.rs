//! Gives the agents of a twin the availability zones of the machines that they copy.

use std::collections::BTreeMap;

use super::Twin;
use crate::spec::{AgentName, AgentZone, ClusterSpec, Role};

impl Twin {
    /// Returns the zones that the datacenters of the twin do not show.
    pub fn zones(&self, spec: &ClusterSpec) -> BTreeMap<AgentName, AgentZone> {
        let mut zones = BTreeMap::new();
        let servers = &self.original.server_agents;
        // Others stand in for a server that was not read.
        let has_stand_ins = servers.iter().any(|server| server.main.is_none());
        for (name, server) in spec.names(Role::Server).zip(servers.iter().cycle()) {
            match &server.zone {
                Some(zone) => zones.insert(name, AgentZone::Named(zone.clone())),
                None if has_stand_ins => zones.insert(name, AgentZone::Unknown),
                None => None,
            };
        }

        let mut clients_in: BTreeMap<&str, usize> = BTreeMap::new();
        let names = spec
            .names(Role::Client)
            .filter(|name| Some(name) != self.plain_client.as_ref());
        for (name, group) in names.zip(self.copied_clients(spec)) {
            let of_group = group.zones.iter().map(String::as_str);
            if let Some(zone) = of_group.min_by_key(|zone| clients_in.get(zone)) {
                *clients_in.entry(zone).or_default() += 1;
                zones.insert(name, AgentZone::Named(zone.to_owned()));
            }
        }
        zones
    }
}
