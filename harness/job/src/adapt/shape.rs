//! Determines what a new cluster should look like so that jobs can run on it without changes.

use std::collections::BTreeMap;

use rehearse_jobspec::types::{Constraint, Job, Resources, TaskGroup};
use rehearse_nomad::agent_config::{CLIENT_COMPUTE_MHZ, CLIENT_MEMORY_MB};
use rehearse_nomad::spec::{AgentName, ClusterSpec, DEFAULT_DATACENTER, Role};

use super::ParsedJobFile;
use super::places::{allows_datacenter, pool_or_default};

/// The setting of a client's node pool.
const NODE_POOL: &str = "client.node_pool";
/// The highest number of clients that a cluster gets so that there are two for each kind of place.
pub(super) const MAX_CLIENTS: u16 = 6;

/// Clients of one kind, on which some jobs want to run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientGroup {
    /// Their datacenter, if the jobs require one.
    pub datacenter: Option<String>,
    /// Their settings: node pool, class and metadata.
    pub settings: BTreeMap<String, String>,
    /// How many of them are needed, because instances of one group cannot share a client.
    pub clients: u16,
}

/// The clients and settings of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterShape {
    /// The kinds of clients that are needed, beginning with the one that most groups need.
    pub places: Vec<ClientGroup>,
    /// Settings of all agents.
    pub settings: BTreeMap<String, String>,
}

impl ClusterShape {
    /// Determines the shape from jobs, as far as they can be parsed. Errors in them are reported when they
    /// are run.
    pub fn of<'f>(files: impl Iterator<Item = &'f ParsedJobFile>) -> Self {
        let jobs: Vec<Job> = files
            .filter_map(ParsedJobFile::job_despite_errors)
            .collect();
        Self {
            places: required_places(&jobs),
            settings: client_size(&jobs),
        }
    }

    /// Applies this shape to a cluster, but does not change anything that the user specified. With
    /// `may_grow`, the number of clients can be increased.
    pub fn apply(&self, spec: &mut ClusterSpec, may_grow: bool) {
        for (key, value) in &self.settings {
            spec.set.entry(key.clone()).or_insert_with(|| value.clone());
        }
        // A cluster that copies another configuration keeps its datacenters and settings.
        if spec.adoption.is_some() {
            return;
        }
        if may_grow {
            // If there are several kinds, two of each, so that one can be lost.
            let least = if self.places.len() > 1 { 2 } else { 1 };
            let wanted = self.places.iter().map(|place| place.clients.max(least));
            let wanted = wanted.fold(0, u16::saturating_add);
            spec.clients = spec.clients.max(wanted.min(MAX_CLIENTS));
        }
        let clients = (1..=spec.clients).map(|number| AgentName::new(Role::Client, number));
        for (name, place) in clients.zip(self.place_of_each_client(spec.clients)) {
            let mut own = BTreeMap::new();
            for (key, value) in &place.settings {
                // Clients are in the default pool anyway.
                let says_nothing = key == NODE_POOL && value == "default";
                if !spec.set.contains_key(key) && !says_nothing {
                    own.insert(key.clone(), value.clone());
                }
            }
            if let Some(datacenter) = &place.datacenter
                && spec.datacenter == DEFAULT_DATACENTER
                && !spec.set.contains_key("datacenter")
            {
                own.insert("datacenter".to_owned(), datacenter.clone());
            }
            if !own.is_empty() {
                spec.agent_settings.insert(name, own);
            }
        }
    }

    /// Distributes clients over the kinds of places: first one for each, then as many as each needs, then evenly.
    fn place_of_each_client(&self, clients: u16) -> Vec<&ClientGroup> {
        let mut counts = vec![0; self.places.len()];
        let mut chosen = Vec::new();
        for _ in 0..clients {
            let empty = counts.iter().position(|count| *count == 0);
            let too_small = (0..counts.len()).find(|at| counts[*at] < self.places[*at].clients);
            let smallest = (0..counts.len()).min_by_key(|at| counts[*at]);
            if let Some(at) = empty.or(too_small).or(smallest) {
                counts[at] += 1;
                chosen.push(&self.places[at]);
            }
        }
        chosen
    }
}

/// Returns the settings for the processor and memory of clients. Each client has enough for all jobs. So any client
/// can be lost or drained, and constraints can place all jobs on the same one.
fn client_size(jobs: &[Job]) -> BTreeMap<String, String> {
    let [cpu, memory] = needed_cpu_and_memory(jobs);
    let mut settings = BTreeMap::new();
    if cpu > u64::from(CLIENT_COMPUTE_MHZ) {
        settings.insert("client.cpu_total_compute".to_owned(), cpu.to_string());
    }
    if memory > u64::from(CLIENT_MEMORY_MB) {
        settings.insert("client.memory_total_mb".to_owned(), memory.to_string());
    }
    settings
}

pub(super) fn needed_cpu_and_memory(jobs: &[Job]) -> [u64; 2] {
    [
        needed(jobs, |task| u64::try_from(task.cpu).ok()),
        needed(jobs, |task| u64::try_from(task.memory_mb).ok()),
    ]
}

/// Returns how much of a resource all instances and canaries reserve, or two of the largest one if that is more.
fn needed(jobs: &[Job], amount: fn(&Resources) -> Option<u64>) -> u64 {
    let (mut total, mut largest) = (0, 0);
    for group in jobs.iter().flat_map(|job| &job.task_groups) {
        let resources = group.tasks.iter().flat_map(|task| &task.resources);
        let instance: u64 = resources.filter_map(amount).sum();
        let canaries = group.update.as_ref().map_or(0, |update| update.canary);
        total += (u64::try_from(group.count).unwrap_or(0) + u64::try_from(canaries).unwrap_or(0))
            * instance;
        largest = instance.max(largest);
    }
    u64::max(total, largest * 2)
}

/// Returns the kinds of clients that jobs need. Requirements that do not contradict each other are combined.
fn required_places(jobs: &[Job]) -> Vec<ClientGroup> {
    let mut found: Vec<(ClientGroup, usize)> = Vec::new();
    for job in jobs {
        let datacenters: Vec<&str> = job
            .datacenters
            .iter()
            .flatten()
            .map(String::as_str)
            .collect();
        for group in &job.task_groups {
            let settings = required_settings(job, group);
            let known = found
                .iter()
                .position(|(place, _)| place.is_compatible_with(&datacenters, &settings));
            let at = known.unwrap_or(found.len());
            if known.is_none() {
                found.push((ClientGroup::default(), 0));
            }
            let (place, count) = &mut found[at];
            place.add_requirements(&datacenters, settings);
            place.clients = place.clients.max(separate_clients(job, group));
            *count += 1;
        }
    }
    found.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    found.into_iter().map(|(place, _)| place).collect()
}

/// Returns how many clients a group needs because its instances cannot share one.
fn separate_clients(job: &Job, group: &TaskGroup) -> u16 {
    let mut constraints = job.constraints.iter().chain(&group.constraints).flatten();
    let mut networks = group.networks.iter().flatten();
    let cannot_share = constraints.any(|constraint| constraint.operand == "distinct_hosts")
        || networks.any(|network| network.reserved_ports.iter().flatten().next().is_some());
    if cannot_share {
        u16::try_from(group.count).unwrap_or(MAX_CLIENTS)
    } else {
        1
    }
}

impl ClientGroup {
    fn is_compatible_with(
        &self,
        datacenters: &[&str],
        settings: &BTreeMap<String, String>,
    ) -> bool {
        for (key, value) in settings {
            if self.settings.get(key).is_some_and(|own| own != value) {
                return false;
            }
        }
        self.datacenter
            .as_ref()
            .is_none_or(|own| allows_datacenter(datacenters, own))
    }

    fn add_requirements(&mut self, datacenters: &[&str], settings: BTreeMap<String, String>) {
        self.settings.extend(settings);
        // A pattern that matches everything is not a requirement.
        if self.datacenter.is_some() || datacenters.contains(&"*") {
            return;
        }
        self.datacenter = match datacenters {
            [] => None,
            all if allows_datacenter(all, DEFAULT_DATACENTER) => {
                Some(DEFAULT_DATACENTER.to_owned())
            }
            [first, ..] => Some(first.replace(['*', '?'], "1")),
        };
    }
}

/// Returns the client settings that a group requires. If two requirements contradict each other, the first
/// one is used.
fn required_settings(job: &Job, group: &TaskGroup) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    // A job without a pool only runs in the default one.
    let pool = pool_or_default(&job.node_pool);
    if pool != "all" {
        found.insert(NODE_POOL.to_owned(), pool.to_owned());
    }
    let of_tasks = group.tasks.iter().map(|task| &task.constraints);
    let lists = [&job.constraints, &group.constraints].into_iter();
    for constraint in lists.chain(of_tasks).flatten().flatten() {
        if let (Some(key), Some(value)) = (client_setting(constraint), required_value(constraint)) {
            found.entry(key).or_insert(value);
        }
    }
    found
}

/// Returns a value that satisfies a constraint; `None` if it is not certain.
fn required_value(constraint: &Constraint) -> Option<String> {
    let value = constraint.r_target.as_str();
    if value.contains("${") {
        return None;
    }
    let value = match constraint.operand.as_str() {
        "" | "=" | "==" | "is" | "set_contains" | "set_contains_all" => value,
        "set_contains_any" => value.split(',').next().unwrap_or_default(),
        "is_set" => "true",
        "regexp" => {
            let inner = value.trim_start_matches('^').trim_end_matches('$');
            let inner = inner.trim_start_matches('(').trim_end_matches(')');
            let first = inner.split('|').next().unwrap_or_default();
            let is_plain = first
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'));
            if !is_plain {
                return None;
            }
            first
        }
        _ => return None,
    };
    Some(value.trim().to_owned()).filter(|value| !value.is_empty())
}

/// Returns the setting of a client that a constraint asks about.
pub(super) fn client_setting(constraint: &Constraint) -> Option<String> {
    match constraint
        .l_target
        .strip_prefix("${")?
        .trim_end_matches('}')
    {
        "node.class" => Some("client.node_class".to_owned()),
        other => Some(format!("client.meta.{}", other.strip_prefix("meta.")?)),
    }
}
