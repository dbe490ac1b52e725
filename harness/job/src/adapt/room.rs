//! Decides for which groups of a job a twin has production's room, so that Nomad's scheduler can judge it.

use std::collections::BTreeSet;

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::lists::{first_few, quoted};
use rehearse_nomad::twin::{CAPACITY_COMMAND, Twin};
use serde_json::Value;

use super::constraints::GROUP_WIDE;
use super::real_nodes::Placement;
use super::requirement::NodeResource;
use super::shape::needed_cpu_and_memory;
use super::{ClusterFeatures, FittedJob, ParsedJobFile, ProductionFacts, places, upstreams};
use crate::json::{count, field_texts, list, text};

const RESOURCES: [NodeResource; 2] = [NodeResource::Cpu, NodeResource::Memory];
/// How many jobs a finding names.
const NAMED_JOBS: usize = 5;

/// A system job runs once on each node, so the number of nodes does not change its room.
fn runs_on_each_node(job: &Value) -> bool {
    text(job, "Type").starts_with("sys")
}

/// Returns whether a group may reserve something else here than in its file: for a task that owns its network or
/// replaces its proxy, or in place of cores.
fn may_change_size(group: &Value) -> bool {
    let tasks = list(group, "Tasks");
    let mut modes = field_texts(group, "Networks", "Mode");
    tasks.len() > 1 && modes.any(|mode| !matches!(mode, "" | "host"))
        || upstreams::has_upstreams(group)
        || tasks
            .iter()
            .any(|task| task["Resources"]["Cores"].as_u64() > Some(0))
}

impl ProductionFacts {
    /// Enlarges the clients of each group whose room a twin with this many clients cannot judge.
    pub fn make_room(&self, files: &[&ParsedJobFile], twin: &mut Twin, clients: u16) {
        let jobs = files.iter().filter_map(|file| file.job_despite_errors());
        let size = needed_cpu_and_memory(&Vec::from_iter(jobs));
        let original = twin.original.clone();
        for job in files.iter().filter_map(|file| file.to_json()) {
            for placement in Placement::of_job(&job, &original, self) {
                let is_real = placement.is_exact()
                    && !may_change_size(placement.group)
                    && (runs_on_each_node(&job)
                        || twin.has_in_full(&placement.candidates, clients));
                if !is_real && !placement.is_impossible() {
                    twin.enlarge(&placement.candidates, clients, size);
                }
            }
        }
    }
}

/// Returns whether the clients that can take a group are the nodes that can in production, in number, place and size.
/// `eligible` has the clients that satisfy its constraints.
pub(super) fn is_as_in_production(job: &Value, name: &str, eligible: &ClusterFeatures) -> bool {
    let production = &eligible.production;
    let Some(original) = production.inventory_for(job) else {
        return false;
    };
    let placements = Placement::of_job(job, original, production);
    let Some(placement) = placements.iter().find(|own| own.group["Name"] == name) else {
        return false;
    };

    let mut nodes = Vec::new();
    for group in placement.nodes() {
        let place = [&*group.datacenter, &*group.pool, &*group.class];
        let size = RESOURCES.map(|resource| resource.capacity(group));
        nodes.extend(std::iter::repeat_n((place, size), group.size));
    }
    let needed = RESOURCES.map(|resource| resource.of_instance(placement.group));
    let mut clients = Vec::new();
    for node in &eligible.nodes {
        let pool = places::pool_or_default(&node.node_pool);
        let size = RESOURCES.map(|resource| eligible.capacity(node, resource));
        if size
            .iter()
            .zip(needed)
            .all(|(has, needs)| *has >= Some(needs))
        {
            clients.push(([&*node.datacenter, pool, &*node.node_class], size));
        }
    }
    nodes.sort_unstable();
    clients.sort_unstable();
    placement.is_exact() && nodes == clients
}

/// Returns the numbers of a group that decide how much room it takes.
fn demand(job: &Value, group: &Value) -> ([u64; 2], [usize; 3]) {
    let owners = [job, group].into_iter();
    let operands = owners.flat_map(|owner| field_texts(owner, "Constraints", "Operand"));
    let apart = operands.filter(|operand| GROUP_WIDE.contains(operand));
    let static_ports = list(&group["Networks"][0], "ReservedPorts");
    (
        RESOURCES.map(|resource| resource.of_instance(group)),
        [count(group), apart.count(), static_ports.len()],
    )
}

impl FittedJob {
    /// Returns the groups that have production's nodes here, and ask as much of them as their file does.
    pub fn groups_with_real_room(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        let groups = list(&self.job, "TaskGroups").iter();
        for (group, written) in groups.zip(list(&self.written, "TaskGroups")) {
            let name = text(group, "Name");
            if self.on_real_nodes.contains(name)
                && demand(&self.job, group) == demand(&self.written, written)
            {
                names.insert(name.to_owned());
            }
        }
        names
    }

    fn has_real_room(&self) -> bool {
        let real = self.groups_with_real_room();
        let mut groups = list(&self.written, "TaskGroups").iter();
        runs_on_each_node(&self.written)
            || groups.all(|group| count(group) == 0 || real.contains(text(group, "Name")))
    }
}

impl ProductionFacts {
    /// Returns what runs of these jobs on a twin do not show about production's room.
    pub fn untested_room<'j>(
        &self,
        jobs: impl Iterator<Item = &'j FittedJob>,
    ) -> Option<RunFinding> {
        let source = &self.original.as_ref()?.source;
        let unjudged = jobs.filter(|job| !job.has_real_room());
        let unjudged = BTreeSet::from_iter(unjudged.map(|job| quoted([job.id()])));
        let text = if unjudged.is_empty() {
            format!("room beside the other jobs of `{source}` was not judged")
        } else {
            format!(
                "room was not judged for {}, because the twin's clients are fewer or larger than the nodes of `{source}`, or the job differs",
                first_few(NAMED_JOBS, unjudged)
            )
        };
        let finding = RunFindingKind::NotTested.with(text);
        Some(finding.with_remedy(": ", format!("use `{CAPACITY_COMMAND}`")))
    }
}
