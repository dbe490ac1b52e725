//! Reads all that an inventory has of a cluster's settings into one map.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use rehearse_hcl::duration;
use rehearse_nomad::agent_config::{format_duration, is_reported};
use rehearse_nomad::finding::{RunFindingKind, RunFindingSubject};
use rehearse_nomad::inventory::{Inventory, InventoryDetails, InventoryFormat, TwinOrigin};
use rehearse_nomad::secrets::MASK;
use rehearse_nomad::setting::{REDACTED, SettingPath, UNKNOWN, as_text};
use rehearse_nomad::spec::Role;
use rehearse_scenario::inventory::flatten::PRESENT;
use rehearse_scenario::report::Configuration;
use serde_json::Value;

use crate::side::is_live;

/// The API has these in nanoseconds.
const DURATIONS: &[&str] = &[
    "*backoff",
    "*interval",
    "*timeout",
    "*ttl",
    "*wait",
    "*wait_bounds",
    "*_stale",
    "*_window",
    "*TTL",
];
/// The `Configuration` has no key for such a block itself.
const BLOCKS: &[&str] = &["client.host_network", "client.host_volume"];

/// The index of the entry that holds the settings stored in Raft.
pub(super) const IN_RAFT: usize = 0;

/// What is known about a setting of one agent.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reading {
    Unset,
    /// In one spelling for all that Nomad reads alike. A free-form value keeps its own, as its checksum does.
    Value(Rc<str>),
    /// It is set to a secret.
    Redacted,
    /// `--from` could not find out the user's value.
    Unknown,
    NotRead,
}

impl Reading {
    pub fn of(path: &SettingPath, value: &Value) -> Self {
        let text = match value {
            Value::String(text) if text.is_empty() => return Self::Unset,
            Value::String(text) if text == UNKNOWN => return Self::Unknown,
            Value::String(text) if text == REDACTED && !is_reported(path.name()) => {
                return Self::Redacted;
            }
            _ if path.is_free_form() => as_text(value),
            Value::String(text) if text == "0" => text.clone(),
            Value::String(text) => {
                duration::parse(text).map_or_else(|_| text.clone(), format_duration)
            }
            Value::Number(number) => match number.as_i64() {
                Some(nanos) if path.is_in_any(DURATIONS) => format_duration(nanos),
                Some(whole) => whole.to_string(),
                None => number.as_f64().unwrap_or_default().to_string(),
            },
            Value::Array(items) => {
                // Nomad's own lists are sets.
                let mut items = items.clone();
                items.sort_by_key(Value::to_string);
                Value::Array(items).to_string()
            }
            other => other.to_string(),
        };
        if text.contains(MASK) {
            Self::Redacted
        } else {
            Self::Value(text.into())
        }
    }

    pub fn text(&self) -> &str {
        match self {
            Self::Unset => "not set",
            Self::Value(text) => text,
            Self::Redacted => "set",
            Self::Unknown => "not comparable",
            Self::NotRead => "not read",
        }
    }
}

/// The response of Nomad's API that a setting comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SettingSource {
    /// The part of an agent's configuration that simulated agents and all older reports have, too.
    MainConfig,
    OtherConfig,
    Node,
    Raft,
}

pub(super) struct Setting {
    pub path: SettingPath,
    pub source: SettingSource,
    /// Whether it stands for a named object, such as a namespace or a driver.
    pub is_object: bool,
    /// By the index of the agent.
    pub values: BTreeMap<usize, Reading>,
}

/// A node pool and a node class.
pub(super) type Placement = (String, Option<String>);

/// What Nomad and AWS call an agent.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct MachineNames<'a> {
    pub node: &'a str,
    pub instance: Option<&'a str>,
}

/// An agent of a compared cluster, or the entry that holds the settings stored in Raft.
#[derive(Default)]
pub(super) struct ComparedAgent<'a> {
    pub index: usize,
    pub name: &'a str,
    /// `None` for the entry that holds what is stored in Raft.
    pub role: Option<Role>,
    pub machine: MachineNames<'a>,
    pub version: String,
    /// `None` if it was not read.
    pub placement: Option<Placement>,
    pub has_config: bool,
    pub has_node: bool,
    pub is_server: bool,
    pub is_client: bool,
}

/// All settings of a cluster that an inventory has, read into one map for comparison.
pub(super) struct ComparedCluster<'a> {
    pub inventory: &'a Inventory,
    /// The inventory of the twin that has run in its place.
    pub twin: Option<&'a Inventory>,
    pub is_live: bool,
    /// The version that the files of `--from` install; `None` if the cluster is no such copy.
    pub original_version: Option<Reading>,
    pub agents: Vec<ComparedAgent<'a>>,
    /// By their names.
    pub settings: BTreeMap<String, Setting>,
    /// The settings that have the values from before `--from` changed them.
    pub restored: BTreeSet<String>,
    indexes: HashMap<&'a str, usize>,
}

impl<'a> ComparedCluster<'a> {
    pub fn read(inventory: &'a Inventory, with_originals: bool) -> Self {
        let mut cluster = Self {
            inventory,
            twin: None,
            is_live: is_live(&inventory.engine),
            original_version: super::version::of_files(inventory),
            agents: vec![ComparedAgent::default()],
            settings: BTreeMap::new(),
            restored: BTreeSet::new(),
            indexes: HashMap::new(),
        };
        cluster.add_agents(&inventory.configuration, |agent| agent.has_config = true);
        if let Some(details) = cluster.details() {
            cluster.add_agents(&details.machines, |agent| agent.has_node = true);
            for (key, value) in &details.cluster {
                cluster.add(key, &[(IN_RAFT, value)]);
            }
        }
        let roles = BTreeMap::from_iter(
            inventory
                .agents
                .iter()
                .map(|agent| (&agent.name, agent.role)),
        );
        for unread in &inventory.configuration.not_read {
            let role = roles.get(&unread.agent).copied();
            cluster.agent(unread.agent.as_str(), role.unwrap_or(Role::Client));
        }
        for finding in &inventory.findings {
            match finding.kind {
                RunFindingKind::Original if with_originals => cluster.restore(&finding.subjects),
                RunFindingKind::Machine => cluster.name_machine(&finding.subjects),
                _ => {}
            }
        }
        for index in 0..cluster.agents.len() {
            cluster.classify(index);
        }
        cluster
    }

    /// Returns what its twin has recorded, if one has run in its place.
    pub fn twin_origin(&self) -> Option<&'a TwinOrigin> {
        self.twin?.twin.as_deref()
    }

    /// Returns the inventory of the cluster that has run.
    pub fn as_run(&self) -> &'a Inventory {
        self.twin.unwrap_or(self.inventory)
    }

    pub fn details(&self) -> Option<&'a InventoryDetails> {
        self.inventory.details.as_ref()
    }

    fn agent(&mut self, name: &'a str, role: Role) -> &mut ComparedAgent<'a> {
        let index = *self.indexes.entry(name).or_insert(self.agents.len());
        if index == self.agents.len() {
            self.agents.push(ComparedAgent {
                index,
                name,
                role: Some(role),
                machine: MachineNames {
                    node: name,
                    instance: None,
                },
                ..ComparedAgent::default()
            });
        }
        &mut self.agents[index]
    }

    fn add_agents(&mut self, stored: &'a Configuration, mark_as_read: fn(&mut ComparedAgent<'_>)) {
        let mut by_key: HashMap<&str, Vec<(usize, &Value)>> = HashMap::new();
        for group in &stored.agents {
            let mut indexes = Vec::new();
            for name in &group.names {
                let agent = self.agent(name.as_str(), group.role);
                mark_as_read(agent);
                indexes.push(agent.index);
            }
            for (key, value) in &group.settings {
                by_key
                    .entry(key)
                    .or_default()
                    .extend(indexes.iter().map(|index| (*index, value)));
            }
        }
        for (key, values) in BTreeMap::from_iter(by_key) {
            self.add(key, &values);
        }
    }

    /// Adds the values of a stored key, each with the index of its agent. Null removes a value.
    fn add(&mut self, key: &str, values: &[(usize, &Value)]) {
        let path = SettingPath::parse(key);
        let is_in_raft = matches!(values, [(IN_RAFT, _)]);
        let is_object = values.iter().all(|(_, value)| *value == PRESENT)
            && !is_reported(path.name())
            && !path.is_free_form();
        if !is_object && !path.is_stored() {
            return;
        }
        if !is_object
            && path.is_in_any(BLOCKS)
            && let Some((block, _)) = path.name().rsplit_once('.')
        {
            let present = Value::from(PRESENT);
            self.add(
                block,
                &Vec::from_iter(values.iter().map(|(index, _)| (*index, &present))),
            );
        }
        let setting = self
            .settings
            .entry(path.name().to_owned())
            .or_insert_with(|| Setting {
                source: if is_in_raft {
                    SettingSource::Raft
                } else {
                    source_of(&path)
                },
                path,
                is_object,
                values: BTreeMap::new(),
            });
        for alike in values.chunk_by(|left, right| left.1 == right.1) {
            let reading = Reading::of(&setting.path, alike[0].1);
            for (index, value) in alike {
                if value.is_null() {
                    setting.values.remove(index);
                } else {
                    setting.values.insert(*index, reading.clone());
                }
            }
        }
    }

    fn restore(&mut self, subjects: &[RunFindingSubject]) {
        let [RunFindingSubject::Setting { key, value }, agents @ ..] = subjects else {
            return;
        };
        for agent in agents {
            if let RunFindingSubject::Machine(name) = agent
                && let Some(index) = self.indexes.get(name.as_str())
                && self.agents[*index].has_config
            {
                self.add(key, &[(*index, value.as_ref().unwrap_or(&Value::Null))]);
                self.restored.insert(key.clone());
            }
        }
    }

    fn name_machine(&mut self, subjects: &'a [RunFindingSubject]) {
        if let [
            RunFindingSubject::Machine(agent),
            RunFindingSubject::Machine(node),
            instance @ ..,
        ] = subjects
            && let Some(index) = self.indexes.get(agent.as_str())
        {
            let instance = match instance {
                [RunFindingSubject::Machine(id)] => Some(id.as_str()),
                _ => None,
            };
            self.agents[*index].machine = MachineNames { node, instance };
        }
    }

    fn classify(&mut self, index: usize) {
        let keys = [
            "version",
            "client.node_pool",
            "client.node_class",
            "client.enabled",
            "server.enabled",
        ];
        let [version, pool, class, client, server] =
            keys.map(|key| self.text(key, index).map(str::to_owned));
        let nodes_have_placement = self.has_latest_format();
        let agent = &mut self.agents[index];
        agent.version = version.unwrap_or_else(|| self.inventory.engine.version.clone());
        agent.is_server = agent.role == Some(Role::Server) || server.as_deref() == Some("true");
        agent.is_client =
            agent.role == Some(Role::Client) || client.as_deref() == Some("true") || pool.is_some();
        if agent.role != Some(Role::Client)
            || agent.has_config
            || agent.has_node && nodes_have_placement
        {
            agent.placement = Some((pool.unwrap_or_else(|| "default".to_owned()), class));
        }
    }

    pub fn agent_named(&self, name: &str) -> Option<&ComparedAgent<'a>> {
        self.agents.get(*self.indexes.get(name)?)
    }

    pub fn text(&self, key: &str, agent: usize) -> Option<&str> {
        match self.settings.get(key)?.values.get(&agent)? {
            Reading::Unset => None,
            reading => Some(reading.text()),
        }
    }

    pub fn has_latest_format(&self) -> bool {
        self.details()
            .is_some_and(|details| details.format >= InventoryFormat::LATEST)
    }

    /// Returns whether a setting has the user's value, and not one that `rehearse` chose.
    pub fn has_users_value(&self, key: &str) -> bool {
        self.is_live
            || self.restored.contains(key)
            || self.has_latest_format() && !self.restored.is_empty()
    }

    /// Returns whether the response that would have a setting was read.
    pub fn has_read(&self, setting: &Setting, agent: &ComparedAgent<'_>) -> bool {
        match setting.source {
            SettingSource::MainConfig => agent.has_config,
            SettingSource::OtherConfig => agent.has_config && agent.has_node,
            // A server has no node, so only its own response has its version.
            SettingSource::Node => agent.has_node && (agent.has_config || agent.is_client),
            SettingSource::Raft => {
                let mut parts = self
                    .details()
                    .into_iter()
                    .flat_map(|details| details.not_read.keys());
                !parts.any(|part| setting.path.is_in(part))
            }
        }
    }
}

fn source_of(path: &SettingPath) -> SettingSource {
    if is_reported(path.name()) || path.is_in_any(&["server.encrypt", "client.host_volume"]) {
        SettingSource::MainConfig
    } else if path.name() == "version"
        || path.is_in_any(&["node", "client.meta", "client.host_network"])
    {
        SettingSource::Node
    } else {
        SettingSource::OtherConfig
    }
}
