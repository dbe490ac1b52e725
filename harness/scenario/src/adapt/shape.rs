//! Determines what a new cluster should look like so that jobs can run on it without changes.

use std::collections::BTreeMap;

use rehearse_jobspec::jobspec::Values;
use rehearse_jobspec::types::{Constraint, Job, TaskGroup};

use super::JobFile;
use crate::spec::{AgentName, ClusterSpec, Role};

/// The default datacenter of a cluster.
const DEFAULT_DATACENTER: &str = "dc1";
/// The setting of a client's node pool.
const NODE_POOL: &str = "client.node_pool";
/// The highest number of clients that a cluster gets so that there are two for each kind of place.
const MAX_CLIENTS: u16 = 6;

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
pub struct Shape {
    /// The kinds of clients that are needed, beginning with the one that most groups need.
    pub places: Vec<ClientGroup>,
    /// Settings of all agents.
    pub settings: BTreeMap<String, String>,
}

impl Shape {
    /// Determines the shape from jobs, as far as they can be parsed. Errors in them are reported when they
    /// are run.
    pub fn of<'t>(jobs: impl Iterator<Item = (&'t str, Values)>) -> Self {
        let files: Vec<_> = jobs
            .map(|(text, values)| JobFile::read(text, |_| values))
            .collect();
        Self::of_files(files.iter())
    }

    #[doc(hidden)]
    pub fn of_files<'f>(files: impl Iterator<Item = &'f JobFile>) -> Self {
        let jobs: Vec<Job> = files.filter_map(JobFile::job_despite_errors).collect();
        let mut shape = Self::default();
        if jobs.is_empty() {
            return shape;
        }
        shape.places = required_places(&jobs);
        shape.set_client_size(&jobs);
        shape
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
            let given = |(key, value): &(&String, &String)| {
                // Clients are in the default pool anyway.
                let says_nothing = *key == NODE_POOL && *value == "default";
                !spec.set.contains_key(*key) && !says_nothing
            };
            let settings = place.settings.iter().filter(given);
            let mut own: BTreeMap<String, String> = settings
                .map(|(key, value)| (key.clone(), value.clone()))
                .collect();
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
        let mut next = || {
            let lacks_some = |at: &usize| counts[*at] == 0;
            let needs_more = |at: &usize| counts[*at] < self.places[*at].clients;
            let at = (0..counts.len()).find(lacks_some);
            let at = at.or_else(|| (0..counts.len()).find(needs_more));
            let at = at.or_else(|| (0..counts.len()).min_by_key(|at| counts[*at]))?;
            counts[at] += 1;
            self.places.get(at)
        };
        (0..clients).map_while(|_| next()).collect()
    }

    /// Sets the processor and memory of clients. Each client has enough for all jobs. So any client can be
    /// lost or drained, and constraints can place all jobs on the same one.
    fn set_client_size(&mut self, jobs: &[Job]) {
        let size = |group: &TaskGroup| {
            let tasks = group
                .tasks
                .iter()
                .filter_map(|task| task.resources.as_ref());
            tasks.fold((0, 0), |(cpu, memory), one| {
                let number = |value: i64| u64::try_from(value).unwrap_or(0);
                (cpu + number(one.cpu), memory + number(one.memory_mb))
            })
        };
        let (mut all, mut largest) = ((0, 0), (0, 0));
        for group in jobs.iter().flat_map(|job| &job.task_groups) {
            let (cpu, memory) = size(group);
            let count = u64::try_from(group.count).unwrap_or(0);
            all = (all.0 + count * cpu, all.1 + count * memory);
            largest = (largest.0.max(cpu), largest.1.max(memory));
        }
        let wanted = |all: u64, largest: u64| all.max(largest * 2);
        for (key, wanted, usual) in [
            (
                "client.cpu_total_compute",
                wanted(all.0, largest.0),
                CLIENT_MHZ,
            ),
            (
                "client.memory_total_mb",
                wanted(all.1, largest.1),
                CLIENT_MIB,
            ),
        ] {
            if wanted > usual {
                self.set(key, &wanted.to_string());
            }
        }
    }

    fn set(&mut self, key: &str, value: &str) {
        self.settings.insert(key.to_owned(), value.to_owned());
    }
}

/// The default processor and memory of a client.
const CLIENT_MHZ: u64 = crate::agent_config::CLIENT_COMPUTE_MHZ as u64;
const CLIENT_MIB: u64 = crate::agent_config::CLIENT_MEMORY_MB as u64;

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
                .iter_mut()
                .find(|(place, _)| place.is_compatible_with(&datacenters, &settings));
            match known {
                Some((place, count)) => {
                    place.add_requirements(&datacenters, settings);
                    place.clients = place.clients.max(separate_clients(job, group));
                    *count += 1;
                }
                None => {
                    let mut place = ClientGroup {
                        clients: separate_clients(job, group),
                        ..ClientGroup::default()
                    };
                    place.add_requirements(&datacenters, settings);
                    found.push((place, 1));
                }
            }
        }
    }
    found.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    found.into_iter().map(|(place, _)| place).collect()
}

/// Returns how many clients a group needs because its instances cannot share one.
fn separate_clients(job: &Job, group: &TaskGroup) -> u16 {
    let mut constraints = job.constraints.iter().chain(&group.constraints).flatten();
    let mut networks = group.networks.iter().flatten();
    let cannot_share = constraints.any(|one| one.operand == "distinct_hosts")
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
        let agrees = |(key, value): (&String, &String)| {
            self.settings.get(key).is_none_or(|own| own == value)
        };
        let reaches = |own: &String| {
            let reaches = |glob: &&str| rehearse_jobspec::constraint::matches_datacenter(glob, own);
            datacenters.is_empty() || datacenters.iter().any(reaches)
        };
        settings.iter().all(agrees) && self.datacenter.as_ref().is_none_or(reaches)
    }

    fn add_requirements(&mut self, datacenters: &[&str], settings: BTreeMap<String, String>) {
        self.settings.extend(settings);
        if self.datacenter.is_some() {
            return;
        }
        let is_usual = |glob: &&str| {
            rehearse_jobspec::constraint::matches_datacenter(glob, DEFAULT_DATACENTER)
        };
        self.datacenter = match datacenters {
            [] => None,
            all if all.iter().any(is_usual) => Some(DEFAULT_DATACENTER.to_owned()),
            [first, ..] => Some(first.replace(['*', '?'], "1")),
        };
        // A pattern that matches everything is not a requirement.
        if datacenters.contains(&"*") {
            self.datacenter = None;
        }
    }
}

/// Returns the client settings that a group requires. If two requirements contradict each other, the first
/// one is used.
fn required_settings(job: &Job, group: &TaskGroup) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    // A job without a pool only runs in the default one.
    let pool = match job.node_pool.as_str() {
        "" => "default",
        pool => pool,
    };
    if pool != "all" {
        found.insert(NODE_POOL.to_owned(), pool.to_owned());
    }
    let of_tasks = group
        .tasks
        .iter()
        .flat_map(|task| task.constraints.iter().flatten());
    let own = group.constraints.iter().flatten().chain(of_tasks);
    for constraint in job.constraints.iter().flatten().chain(own) {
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
            let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_');
            Some(first).filter(|first| first.chars().all(is_plain))?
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
