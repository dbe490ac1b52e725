//! A twin: a local cluster that is set up like the one in an inventory (`--like`).
//!
//! Nothing in an inventory is trusted. A twin is an ordinary local cluster, whose agents get those of their originals'
//! settings that [`allowed`] lists.

mod allowed;
mod clients;
mod configuration;
mod objects;
mod omissions;
mod origin;
mod original;
mod pools;
mod room;
mod settings;
mod zones;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use rehearse_jobspec::config::keys::Key;
use semver::Version;

use self::clients::{CLIENTS_MAX, ChosenClients, ClientNeed};
pub use self::objects::keys_in_raft;
use self::omissions::{Omission, Omissions, listed};
use self::original::OriginalAgent;
pub use self::original::{NodeGroup, OriginalCluster, ServerPlace, StoredText};
pub use self::room::CAPACITY_COMMAND;
use self::room::LargerClients;
use self::settings::AgentCopy;
use crate::client::Api;
use crate::escape;
use crate::lists::counted;
use crate::remedy::UserOption;
use crate::spec::{AgentName, ClusterSpec, DEFAULT_DATACENTER, Role};

type AgentSettings = BTreeMap<AgentName, BTreeMap<String, String>>;

/// An original, and which of its nodes are to be copied.
#[derive(Clone)]
pub struct Twin {
    pub original: Arc<OriginalCluster>,
    /// `None` if all are of interest.
    needs: Option<Vec<ClientNeed>>,
    larger: LargerClients,
    /// A client that copies no node.
    pub plain_client: Option<AgentName>,
}

impl fmt::Debug for Twin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Twin")
            .field("source", &self.original.source)
            .finish_non_exhaustive()
    }
}

impl Twin {
    pub fn of(original: OriginalCluster) -> Self {
        Self {
            original: Arc::new(original),
            needs: None,
            larger: LargerClients::default(),
            plain_client: None,
        }
    }

    /// Asks for clients out of some [groups](OriginalCluster::groups), and for at least two, so that one can be lost.
    /// From then on, only groups that were asked for are copied.
    pub fn need(&mut self, mut groups: Vec<usize>, clients: usize) {
        groups.retain(|group| *group < self.original.groups.len());
        let clients = clients.max(2);
        self.needs
            .get_or_insert_default()
            .push(ClientNeed { groups, clients });
    }

    pub fn has_needs(&self) -> bool {
        self.needs.is_some()
    }

    /// Returns how many clients the twin has, unless the user or a scenario decides that.
    pub fn client_count(&self) -> u16 {
        let groups = &self.original.groups;
        let mut clients = ChosenClients::new(groups, CLIENTS_MAX);
        match &self.needs {
            Some(needs) => clients.add_for(needs),
            None => clients.add_for(&clients::by_placement(groups)),
        }
        u16::try_from(clients.chosen.len()).unwrap_or(u16::MAX)
    }

    /// Returns the group of each client in a twin of this size. Empty if the original has no clients.
    pub fn clients(&self, count: u16) -> Vec<&NodeGroup> {
        let positions = self.client_groups(count).into_iter();
        positions.map(|at| &self.original.groups[at]).collect()
    }

    /// Like [`Self::clients`], with the positions of the groups.
    fn client_groups(&self, count: u16) -> Vec<usize> {
        let groups = &self.original.groups;
        let placements = clients::by_placement(groups);
        let needs = self.needs.as_deref().unwrap_or(&placements);

        let mut clients = ChosenClients::new(groups, count.into());
        clients.add_for(needs);
        clients.fill(&[needs, &placements]);
        clients.chosen
    }

    /// Returns what each agent copies. The keys that `spec` sets for all agents are left out.
    pub fn agent_settings(&self, spec: &ClusterSpec) -> AgentSettings {
        self.copy_agents(spec, &mut Omissions::default())
    }

    fn copied_count(&self, spec: &ClusterSpec) -> u16 {
        let plain = u16::from(self.plain_client.is_some());
        spec.clients.saturating_sub(plain)
    }

    fn copied_clients(&self, spec: &ClusterSpec) -> Vec<&NodeGroup> {
        self.clients(self.copied_count(spec))
    }

    /// Returns the servers whose configuration is known, or else all.
    fn copied_servers(&self) -> Vec<&OriginalAgent> {
        let mut servers = Vec::from_iter(&self.original.server_agents);
        if servers.iter().any(|server| server.main.is_some()) {
            servers.retain(|server| server.main.is_some());
        }
        servers
    }

    /// Returns the name of each client that copies a node, with the position of its group.
    fn named_clients(&self, spec: &ClusterSpec) -> Vec<(AgentName, usize)> {
        let groups = self.client_groups(self.copied_count(spec));
        let names = spec
            .names(Role::Client)
            .filter(|name| Some(name) != self.plain_client.as_ref());
        names.zip(groups.into_iter().cycle()).collect()
    }

    fn copy_agents(&self, spec: &ClusterSpec, omissions: &mut Omissions) -> AgentSettings {
        let mut all = AgentSettings::new();
        let servers = self.copied_servers();
        if servers.len() < self.original.server_agents.len() {
            omissions.add(Omission::NotRead, "the configuration of some servers");
        }
        for (name, server) in spec.names(Role::Server).zip(servers.iter().cycle()) {
            all.insert(
                name,
                AgentCopy::of_server(server, omissions).into_settings(),
            );
        }

        for (name, group) in self.named_clients(spec) {
            let mut copy = AgentCopy::of_client(&self.original.groups[group], omissions);
            if self.larger.groups.contains(&group) {
                copy.enlarge(self.larger.size);
            }
            all.insert(name, copy.into_settings());
        }

        for settings in all.values_mut() {
            settings.retain(|key, _| !spec.set.contains_key(key));
            if spec.datacenter != DEFAULT_DATACENTER {
                settings.remove("datacenter");
            }
        }
        all
    }

    /// Gives a twin that is ready the objects of its original. Returns notes on what it lacks.
    pub async fn finish(&self, spec: &ClusterSpec, version: &Version, api: &Api) -> Vec<String> {
        let mut omissions = self.omissions(spec, version);
        let objects = &self.original.objects;
        objects.write(api, &spec.set, &mut omissions).await;

        let mut notes = Vec::from_iter(self.left_out_placements(spec));
        notes.extend(self.note_on_room(spec));
        notes.extend(omissions.notes());
        notes.iter().map(|note| escape::line(note)).collect()
    }

    fn omissions(&self, spec: &ClusterSpec, version: &Version) -> Omissions {
        let original = &self.original;
        let mut omissions = Omissions::default();
        let copied = self.copy_agents(spec, &mut omissions);
        for key in BTreeSet::from_iter(copied.values().flat_map(BTreeMap::keys)) {
            if Key::find(key).is_none_or(|known| !known.is_supported_by(version)) {
                omissions.add(Omission::NotInVersion, key);
            }
        }

        for part in &original.unread_parts {
            omissions.add(Omission::NotRead, part);
        }
        if original.unread_clients > 0 {
            omissions.add(Omission::NotRead, "the nodes of some clients");
        }
        if original
            .server_agents
            .iter()
            .any(|server| server.is_client())
        {
            let why = "each becomes a server and a separate client";
            omissions.add(Omission::Unusable(why), "agents with both roles");
        }
        let groups = self.copied_clients(spec);
        for arch in groups.iter().filter_map(|group| group.arch) {
            if !spec.archs_of(Role::Client).contains(&arch) {
                omissions.add(Omission::Own, format!("the architecture {arch}"));
            }
        }
        if !self.has_needs() {
            self.add_values_of_other_nodes(&groups, &mut omissions);
        }
        omissions
    }

    /// Finds the versions, metadata and volumes that no client has, although a node of its datacenter, pool and class does.
    fn add_values_of_other_nodes(&self, copied: &[&NodeGroup], omissions: &mut Omissions) {
        for group in &self.original.groups {
            let mut peers = copied.to_vec();
            peers.retain(|peer| peer.placement() == group.placement());
            if peers.is_empty() {
                continue;
            }
            for (key, value) in group.agent.settings() {
                let places_jobs = key == "version"
                    || key.starts_with("client.meta.")
                    || key.starts_with("client.host_volume.");
                if places_jobs && peers.iter().all(|peer| peer.setting(key) != Some(value)) {
                    omissions.add(Omission::OtherNodes, key);
                }
            }
        }
    }

    /// Returns a note on how large it is, compared with its original.
    pub fn summary(&self, spec: &ClusterSpec, version: &Version) -> String {
        let original = &self.original;
        let nodes: usize = original.groups.iter().map(|group| group.size).sum();
        let mut summary = format!(
            "a twin of `{}`: {} for its {}, {} for its {}",
            original.source,
            counted(spec.servers.into(), "server"),
            original.servers,
            counted(self.copied_clients(spec).len(), "client"),
            nodes + original.unread_clients,
        );
        if let Some(theirs) = original
            .version
            .as_ref()
            .filter(|theirs| *theirs != version)
        {
            summary += &format!(", Nomad {version} for its {theirs}");
        }
        escape::line(&summary)
    }

    fn left_out_placements(&self, spec: &ClusterSpec) -> Option<String> {
        let groups = &self.original.groups;
        let copied = self.copied_clients(spec);
        let mut names = Vec::new();
        for need in clients::by_placement(groups) {
            let placement = groups[need.groups[0]].placement();
            if copied.iter().all(|group| group.placement() != placement) {
                let name = placement.join("/");
                let nodes = counted(clients::nodes(groups, &need), "node");
                names.push(format!("{} ({nodes})", name.trim_end_matches('/')));
            }
        }
        if names.is_empty() || spec.clients == 0 {
            return None;
        }

        let why = if self.has_needs() {
            "the jobs do not need them"
        } else {
            &format!("raise {}", UserOption::Clients)
        };
        Some(format!(
            "no client for these datacenters/pools/classes ({why}): {}",
            listed(&names)
        ))
    }
}

#[cfg(test)]
mod tests;
