//! What a job's file promises and needs. It decides which runs the job gets, and what its cluster has.

use rehearse_nomad::companion::Product;
use serde_json::Value;

use super::services::uses_of_consul;
use super::{queries, upstreams};
use crate::json::{count, group_and_tasks, list, ports, services, text};

/// Nomad's default for a task's `memory`.
pub(super) const DEFAULT_MEMORY_MB: u64 = 300;

/// What a job's file promises and needs. This decides which runs the job gets, and what its cluster has.
#[derive(Clone, Debug, Default)]
pub struct JobProfile {
    pub id: String,
    /// Whether it runs all the time.
    pub is_service: bool,
    /// Whether one of its groups has one instance.
    pub has_single: bool,
    /// Whether one has several instances, or canaries.
    pub has_several: bool,
    /// Whether a template does something to its task when its values change.
    pub follows_changes: bool,
    pub companions: Vec<Product>,
    /// The names of its host volumes.
    pub volumes: Vec<String>,
    /// The names of its services, and of those that it asks for.
    pub provides: Vec<String>,
    uses: Vec<String>,
    /// The names of its services that have a static port.
    pub static_services: Vec<String>,
    /// Whether it may need more than one client, even without a fault.
    pub needs_several_clients: bool,
    /// How many tasks its instances have together. A system job has one instance here.
    pub tasks: u64,
    /// The `memory` of these tasks, in MiB.
    pub memory: u64,
    /// Whether it has a static port.
    pub has_static_port: bool,
}

fn has_static_port(service: &Value, group: &Value) -> bool {
    ports(group)
        .any(|port| port["Label"] == service["PortLabel"] && port["Value"].as_u64() > Some(0))
}

impl JobProfile {
    /// Reads a job in the API's format.
    pub fn of(job: &Value) -> Self {
        let mut profile = Self {
            id: text(job, "ID").to_owned(),
            is_service: job.is_object() && !text(job, "Type").ends_with("batch"),
            ..Self::default()
        };
        for group in list(job, "TaskGroups")
            .iter()
            .filter(|group| count(group) > 0)
        {
            let is_single = count(group) == 1 && job["Type"] != "system";
            profile.has_single |= is_single;
            profile.add_size(job, group);
            profile.has_several |= !is_single || group["Update"]["Canary"].as_u64() > Some(0);
            for (setting_path, service) in services(group) {
                let name = queries::registered_name(service, job, "default", &setting_path);
                if has_static_port(service, group) {
                    profile.static_services.push(name.clone());
                }
                profile.provides.push(name);
                if service["Provider"] != "nomad" {
                    profile.companions.push(Product::Consul);
                }
            }
            for task in list(group, "Tasks") {
                if !task["Vault"].is_null() {
                    profile.companions.push(Product::Vault);
                }
                for (_, host) in uses_of_consul(task) {
                    profile.companions.push(Product::Consul);
                    let name = host
                        .split_once(".service.")
                        .and_then(|(name, _)| name.rsplit('.').next());
                    profile.uses.extend(name.map(str::to_owned));
                }
            }
        }
        for group in list(job, "TaskGroups") {
            for (_, volume) in group["Volumes"].as_object().into_iter().flatten() {
                profile.volumes.push(text(volume, "Source").to_owned());
            }
        }
        for query in queries::of_job(job) {
            profile.follows_changes |= query.template.change_mode != "noop";
            profile.uses.extend(query.service().map(str::to_owned));
            if query.reads_vault_without_token() && queries::may_need_no_token(&query.call) {
                profile.companions.push(Product::Vault);
            }
            if query.asks_consul() {
                profile.companions.push(Product::Consul);
            }
        }
        for (_, name) in upstreams::destinations(job) {
            profile.uses.push(name.to_owned());
        }
        profile
    }

    fn add_size(&mut self, job: &Value, group: &Value) {
        let instances = count(group) as u64;
        for task in list(group, "Tasks") {
            let memory = task["Resources"]["MemoryMB"].as_u64();
            let memory = instances.saturating_mul(memory.unwrap_or(DEFAULT_MEMORY_MB));
            self.tasks = self.tasks.saturating_add(instances);
            self.memory = self.memory.saturating_add(memory);
        }

        let has_static_port = ports(group).any(|port| port["Value"].as_u64() > Some(0));
        let has_several = instances > 1 || group["Update"]["Canary"].as_u64() > Some(0);
        let mut constraints = list(job, "Constraints")
            .iter()
            .chain(group_and_tasks(group).flat_map(|(_, owner)| list(owner, "Constraints")));
        self.needs_several_clients |= job["Type"] == "system"
            || has_static_port && (has_several || self.has_static_port)
            || constraints.any(|constraint| {
                text(constraint, "Operand").starts_with("distinct_")
                    || text(constraint, "LTarget").contains("unique.")
            });
        self.has_static_port |= has_static_port;
    }

    /// Returns whether it runs all the time, with at least one instance.
    pub fn has_service_instance(&self) -> bool {
        self.is_service && (self.has_single || self.has_several)
    }

    /// Adds what an older version provides and uses. Others may still ask for a service that has a new name.
    pub fn add_services_of(&mut self, old: &Self) {
        self.provides.extend_from_slice(&old.provides);
        self.uses.extend_from_slice(&old.uses);
    }

    /// Returns the IDs of the jobs whose services it uses, also through others.
    pub fn needs(&self, all: &[Self]) -> Vec<String> {
        let (mut needed, mut names) = (Vec::new(), self.uses.clone());
        while let Some(name) = names.pop() {
            for other in all {
                // Of a file with a syntax error, only the job's name is known.
                let has_it =
                    other.provides.contains(&name) || other.provides.is_empty() && other.id == name;
                if has_it && other.id != self.id && !needed.contains(&other.id) {
                    needed.push(other.id.clone());
                    names.extend_from_slice(&other.uses);
                }
            }
        }
        needed
    }
}
