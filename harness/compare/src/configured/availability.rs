//! Finds the groups in which no node can take work or none is left, and the machines without an agent. A tolerance for
//! sizes accepts neither, so they have their own keys: `ready.POOL.CLASS` and `no_agent.GROUP`.

use std::collections::BTreeMap;

use rehearse_nomad::inventory::{NodeGroupStates, NodeStateCounts, group_name};
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::{first_few, quoted, tally};
use rehearse_nomad::readable::MachinesWithoutAgent;

use super::cluster::{ComparedAgent, ComparedCluster};
use super::pair::Pair;
use crate::outcome::{Area, Kind, Row};

const READY: &str = "ready";
const NO_AGENT: &str = "no_agent";
const NO_WORK: &str = "no node of this group can take work";
const NOT_KNOWN: &str = "not known";

impl<'a> ComparedCluster<'a> {
    /// Empty for simulated agents and older inventories.
    fn node_groups(&self) -> &'a [NodeGroupStates] {
        self.details().map_or(&[], |details| &details.nodes)
    }

    /// Returns `None` unless the machines were listed.
    fn without_agent(&self) -> Option<&'a [MachinesWithoutAgent]> {
        self.details()?.without_agent.as_deref()
    }

    /// Returns the groups that have a node which can take work, each with a description of its nodes. Without the
    /// nodes' states, each client counts as such a node.
    fn working_groups(&self) -> BTreeMap<String, String> {
        if !self.node_groups().is_empty() {
            let working = self
                .node_groups()
                .iter()
                .filter(|nodes| nodes.states.has_ready());
            return working
                .map(|nodes| (nodes.group.clone(), nodes.states.to_string()))
                .collect();
        }

        let clients = self.agents.iter().filter(|agent| agent.is_client);
        let mut groups = BTreeMap::new();
        for ((pool, class), count) in tally(clients.filter_map(|agent| agent.placement.as_ref())) {
            let group = group_name(pool, class.as_deref().unwrap_or_default());
            groups.insert(group, counted(count, "node"));
        }
        groups
    }

    /// A node that was not read may be the one that takes a group's work.
    fn has_all_nodes(&self) -> bool {
        let is_placed = |agent: &ComparedAgent<'_>| !agent.is_client || agent.placement.is_some();
        self.details()
            .is_some_and(|details| details.machines.not_read.is_empty())
            && self.agents.iter().all(is_placed)
    }
}

impl Pair<'_> {
    pub fn compare_availability(&mut self) {
        self.keys.seen.extend([READY, NO_AGENT].map(str::to_owned));
        for side in 0..2 {
            let cluster = &self.clusters[side];
            for nodes in cluster.node_groups() {
                self.keys.seen.insert(format!("{READY}.{}", nodes.group));
            }
            for machines in cluster.without_agent().unwrap_or_default() {
                self.keys
                    .seen
                    .insert(format!("{NO_AGENT}.{}", machines.group));
            }

            // A cluster that has recovered since its baseline has not drifted.
            if !self.is_baseline(side) {
                self.check_node_groups(side);
                self.check_for_lost_groups(side);
                self.check_machines(side);
            }
        }
    }

    /// Returns whether the other side is the same cluster at a later time.
    fn is_baseline(&self, side: usize) -> bool {
        let own = self.clusters[side].inventory;
        let other = self.clusters[1 - side].inventory;
        let has_twin = self.clusters.iter().any(|cluster| cluster.twin.is_some());
        (has_twin || own.cluster == other.cluster)
            && (&own.taken_at, side) < (&other.taken_at, 1 - side)
    }

    fn check_node_groups(&mut self, side: usize) {
        let cluster = &self.clusters[side];
        let groups = cluster.node_groups();
        let unavailable = NodeStateCounts::unavailable_in(groups);
        if unavailable.total() == 0 {
            return;
        }

        let has_all_nodes = cluster.has_all_nodes();
        let mut stalled = Vec::new();
        for nodes in groups {
            if has_all_nodes && !nodes.states.has_ready() {
                self.compare_stalled_group(side, nodes);
                stalled.push(&nodes.group);
            }
        }

        let label = &self.labels[side];
        let total = groups.iter().map(|nodes| nodes.states.total()).sum();
        let share = format!("{} of {}", unavailable.total(), counted(total, "node"));
        let mut text = format!("{share} in {label} cannot take work ({unavailable})");
        if !stalled.is_empty() && stalled.len() < groups.len() {
            text += &format!(", including all of {}", quoted(stalled));
        }
        self.add_to_answer(text);
    }

    fn compare_stalled_group(&mut self, side: usize, nodes: &NodeGroupStates) {
        let others = self.clusters[1 - side].node_groups();
        let theirs = match others.iter().find(|other| other.group == nodes.group) {
            Some(other) if !other.states.has_ready() => return,
            Some(other) => other.states.to_string(),
            None if others.is_empty() => NOT_KNOWN.to_owned(),
            None => "no nodes".to_owned(),
        };
        let key = format!("{READY}.{}", nodes.group);
        let values = [nodes.states.to_string(), theirs];
        self.add_difference(side, key, values, NO_WORK);
    }

    /// Returns whether a side must have all groups of the other one. Of two clusters, the baseline is the local one, or
    /// else the first.
    fn has_baseline(&self, side: usize) -> bool {
        let (own, other) = (&self.clusters[side], &self.clusters[1 - side]);
        self.is_baseline(1 - side) || own.is_live && (side == 1 || !other.is_live)
    }

    /// Nomad removes a node that is down after `node_gc_threshold`. Then only the baseline still has its group.
    fn check_for_lost_groups(&mut self, side: usize) {
        let cluster = &self.clusters[side];
        if !self.has_baseline(side) || !cluster.has_all_nodes() {
            return;
        }

        let mut lost = self.clusters[1 - side].working_groups();
        let keys = lost.keys().map(|group| format!("{READY}.{group}"));
        self.keys.seen.extend(keys);
        for group in cluster.working_groups().keys() {
            lost.remove(group);
        }
        // Those whose nodes cannot work have their own row.
        for nodes in cluster.node_groups() {
            lost.remove(&nodes.group);
        }

        for (group, theirs) in &lost {
            let values = ["no nodes".to_owned(), theirs.clone()];
            self.add_difference(side, format!("{READY}.{group}"), values, NO_WORK);
        }
        if !lost.is_empty() {
            let (label, groups) = (&self.labels[side], quoted(lost.keys()));
            self.add_to_answer(format!("{label} has no node of {groups}"));
        }
    }

    fn check_machines(&mut self, side: usize) {
        let others = self.clusters[1 - side].without_agent();
        let mut instances = Vec::new();
        for machines in self.clusters[side].without_agent().unwrap_or_default() {
            let count = machines.instances.len();
            let theirs = others.map(|others| count_in(others, &machines.group));
            let is_on_both_sides = theirs.is_some_and(|theirs| theirs > 0);
            if is_on_both_sides && !machines.is_for_nomad {
                continue;
            }
            instances.extend(&machines.instances);

            // If no agent of a group has ever started, only a baseline tells it from machines that need none.
            let is_new = theirs.is_some() && self.is_baseline(1 - side);
            if (machines.is_for_nomad || is_new) && count > theirs.unwrap_or(0) {
                let key = format!("{NO_AGENT}.{}", machines.group);
                let theirs = theirs.map_or(NOT_KNOWN.to_owned(), |theirs| theirs.to_string());
                let why = format!("no agent runs on {}", first_few(10, &machines.instances));
                self.add_difference(side, key, [count.to_string(), theirs], &why);
            }
        }

        if !instances.is_empty() {
            let machines = counted(instances.len(), "machine");
            let (label, ids) = (&self.labels[side], first_few(3, instances));
            self.add_to_answer(format!("no agent runs on {machines} in {label} ({ids})"));
        }
    }

    /// The first value is that of `side`.
    fn add_difference(&mut self, side: usize, key: String, mut values: [String; 2], why: &str) {
        values.swap(0, side);
        let mut row = Row::new(self.kind_of_difference(&key), Area::Configuration, &key);
        row.keys.push(key);
        self.rows
            .push(row.with_values(self.other, values).because(why));
    }

    fn add_to_answer(&mut self, text: String) {
        self.rows
            .push(Row::new(Kind::Unavailable, Area::Configuration, text));
    }
}

fn count_in(all: &[MachinesWithoutAgent], group: &str) -> usize {
    let found = all.iter().find(|machines| machines.group == group);
    found.map_or(0, |machines| machines.instances.len())
}
