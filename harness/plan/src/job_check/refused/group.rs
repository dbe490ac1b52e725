//! Checks task groups: disk, networks and tasks.

use rehearse_jobspec::jobspec::ports::{self, Port};
use rehearse_jobspec::jobspec::{DISK_MB, JobFileBlock};

use super::{ValidationResult, below, connect, filled, services, task, volumes, warned};

/// The maximum length of a host name, and of each part of it.
const HOST_NAME_MAX: usize = 254;
const LABEL_MAX: usize = 63;

/// A group and its job.
pub(super) struct Group<'w> {
    pub(super) job: &'w JobFileBlock,
    pub(super) name: &'w str,
    /// The group's block. It is empty for a task that is directly in the job.
    pub(super) block: &'w JobFileBlock,
    pub(super) tasks: Vec<&'w JobFileBlock>,
}

impl<'w> Group<'w> {
    /// Returns the job's type; `None` if it is unknown.
    pub(super) fn job_type(&self) -> Option<String> {
        self.job.str("type")?;
        Some(filled(self.job, "type").unwrap_or("service").to_owned())
    }

    /// Returns the number of allocations; `None` if it is unknown.
    pub(super) fn count(&self) -> Option<i64> {
        let least = self.block.block("scaling");
        let least = least.map_or(Some(1), |scaling| scaling.int("min", 1))?;
        self.block.int("count", least)
    }

    /// Returns the number of canaries in an update; `None` if it is unknown.
    pub(super) fn canaries(&self) -> Option<i64> {
        let own = self.block.block("update");
        let own = own.filter(|update| update.has("canary"));
        let update = own.or_else(|| self.job.block("update"));
        update.map_or(Some(0), |update| update.int("canary", 0))
    }

    /// Returns the size of its disk in MB; `None` if it is unknown.
    pub(super) fn disk(&self) -> Option<i64> {
        let disk = self.block.block("ephemeral_disk");
        disk.map_or(Some(DISK_MB), |disk| disk.int("size", DISK_MB))
    }

    pub(super) fn networks(&self) -> Vec<&'w JobFileBlock> {
        self.block.blocks("network").collect()
    }

    pub(super) fn validate(&self, verdict: &mut ValidationResult) {
        let block = self.block;
        // A misspelled `task` is already reported as an unknown name.
        if verdict.is_understood && self.tasks.is_empty() && !connect::adds_task(self) {
            let message = format!("group {:?} has no task", self.name);
            verdict.refuse(block.at, message);
        }
        if let (Some(disk), Some(size)) = (block.block("ephemeral_disk"), self.disk()) {
            let message = format!("minimum DiskMB value is 10; got {size}");
            verdict.refuse_if(size < 10, disk.place("size"), message);
        }
        self.validate_main_task(verdict);
        self.validate_max_run_duration(verdict);
        if let Some(consul) = block.block("consul") {
            services::validate_cluster(consul, "Consul", verdict);
        }
        if let Some(vault) = block.block("vault") {
            task::validate_vault(vault, verdict);
        }
        self.validate_ports(verdict);
        for network in self.networks() {
            validate_network(network, verdict);
        }
        volumes::validate(self, verdict);
        services::validate(self, verdict);
        connect::validate(self, verdict);
        for task in &self.tasks {
            task::validate(self, task, verdict);
        }
        warned::check_group(self, verdict);
    }

    fn validate_main_task(&self, verdict: &mut ValidationResult) {
        let all_have_hooks = self.tasks.iter().all(|task| {
            task.block("lifecycle")
                .is_some_and(|block| filled(block, "hook").is_some())
        });
        // The task that servers add for a gateway is a main task.
        let gateways = below(self.block, &["service", "connect", "gateway"]);
        let has_main = !all_have_hooks || !gateways.is_empty();
        let is_applicable = verdict.is_understood && verdict.since(&[(2, 0, 6)]);
        if let Some(first) = self.tasks.first().filter(|_| is_applicable && !has_main) {
            let message = format!("group {:?} needs a task without `lifecycle`", self.name);
            verdict.refuse(first.at, message);
        }
    }

    fn validate_max_run_duration(&self, verdict: &mut ValidationResult) {
        if !self.block.has("max_run_duration") {
            return;
        }
        let at = self.block.place("max_run_duration");
        if let Some(longest) = self.block.duration("max_run_duration", 1) {
            let message = "`max_run_duration` must be more than 0";
            verdict.refuse_if(longest <= 0, at, message);
        }
        if let Some(kind) = self.job_type() {
            let message = format!(
                "`max_run_duration` is for batch and sysbatch jobs, but this is a {kind} job"
            );
            verdict.refuse_if(!matches!(kind.as_str(), "batch" | "sysbatch"), at, message);
        }
    }

    fn validate_ports(&self, verdict: &mut ValidationResult) {
        let of_group = known_ports(self.block.blocks("network"));
        let mut of_tasks = Vec::new();
        for task in &self.tasks {
            of_tasks.push((task.label(), known_ports(task::networks(task))));
        }
        verdict.refused.extend(ports::errors(&of_group, &of_tasks));
    }
}

/// Returns the ports whose values are known.
fn known_ports<'w>(networks: impl Iterator<Item = &'w JobFileBlock>) -> Vec<Port<'w>> {
    let ports = networks.flat_map(|network| network.blocks("port"));
    let known = ports.filter_map(|port| {
        Some(Port {
            label: port.label(),
            value: port.int("static", 0)?,
            to: port.int("to", 0)?,
            host_network: port.str("host_network")?,
            ignore_collision: port.bool("ignore_collision")?,
            at: port.at,
        })
    });
    known.collect()
}

fn validate_network(network: &JobFileBlock, verdict: &mut ValidationResult) {
    let mode = network.text("mode");
    for port in network.blocks("port") {
        let ignores = port.bool("ignore_collision") == Some(true);
        if let Some(mode) = mode.as_deref().filter(|_| ignores) {
            let message =
                format!("`ignore_collision` is for networks in mode `host`, but this is `{mode}`");
            let at = port.place("ignore_collision");
            verdict.refuse_if(!matches!(mode, "" | "host"), at, message);
        }
    }
    if let Some(name) = network.text("hostname") {
        let is_checked = verdict.since(&[(1, 1, 5)]) && !name.contains("${");
        let wrong = is_checked && !name.is_empty() && !is_host_name(&name);
        let message = format!("`{name}` is not a valid host name");
        verdict.refuse_if(wrong, network.place("hostname"), message);
    }
    for cni in network.blocks("cni") {
        for (key, value) in cni.map("args") {
            let message = format!("`{key}` in `args` of `cni` must not contain a semicolon");
            let wrong = key.contains(';') || value.contains(';');
            verdict.refuse_if(wrong, cni.place("args"), message);
        }
    }
}

/// Returns whether a name may be a host name. Like Nomad, this only checks lengths.
fn is_host_name(name: &str) -> bool {
    let name = name.strip_suffix('.').unwrap_or(name);
    let mut labels = name.split('.');
    name.len() <= HOST_NAME_MAX && labels.all(|label| (1..=LABEL_MAX).contains(&label.len()))
}
