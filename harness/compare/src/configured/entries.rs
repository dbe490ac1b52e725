//! Combines differences into few rows: one for each setting, and one for a block that agents lack.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::lists::first_few;
use rehearse_nomad::setting::prefixes;
use rehearse_nomad::twin::keys_in_raft;
use rehearse_scenario::report::ranges;

use super::cluster::{ComparedCluster, MachineNames};
use super::column::Difference;
use crate::outcome::{Area, Kind, Row};

/// Fewer keys are clearer on lines of their own.
const KEYS_IN_BLOCK_MIN: usize = 3;

/// What a setting has one row for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Topic<'a> {
    kind: Kind,
    key: &'a str,
    side: usize,
}

/// The differences in a setting, in all groups of peers.
struct Entry {
    /// Their indexes.
    agents: BTreeSet<usize>,
    /// See [`Difference::presence`].
    presence: Option<[&'static str; 2]>,
    values: [Vec<String>; 2],
    why: Option<String>,
}

#[derive(Default)]
pub(super) struct Entries<'a>(BTreeMap<Topic<'a>, Entry>);

impl<'a> Entries<'a> {
    pub fn add(&mut self, kind: Kind, key: &'a str, difference: Difference, why: Option<String>) {
        let side = difference.side;
        let entry = self.0.entry(Topic { kind, key, side }).or_insert(Entry {
            agents: BTreeSet::new(),
            presence: difference.presence,
            values: Default::default(),
            why: why.clone(),
        });
        entry.agents.extend(difference.agents);
        entry
            .presence
            .take_if(|own| Some(*own) != difference.presence);
        entry.why.take_if(|own| Some(&*own) != why.as_ref());
        for (known, value) in entry.values.iter_mut().zip(difference.values) {
            if !known.contains(&value) {
                known.push(value);
            }
        }
    }

    /// Removes what differs in Raft only as it does in the files from which the cluster has taken it.
    fn remove_copies_in_raft(&mut self) {
        for (in_raft, in_files) in keys_in_raft() {
            let of_files = self.0.iter().filter(|(topic, _)| {
                topic.key == in_files && matches!(topic.kind, Kind::Drift | Kind::Accepted)
            });
            let values = Vec::from_iter(of_files.map(|(_, entry)| entry.values.clone()));
            self.0
                .retain(|topic, entry| topic.key != in_raft || !values.contains(&entry.values));
        }
    }

    pub fn into_rows(mut self, clusters: &[ComparedCluster<'_>; 2], other: usize) -> Vec<Row> {
        self.remove_copies_in_raft();
        let mut blocks: BTreeMap<_, Vec<(&Topic<'_>, &Entry)>> = BTreeMap::new();
        for (topic, entry) in &self.0 {
            let block = entry
                .presence
                .and_then(|_| block_of(topic.key))
                .unwrap_or(topic.key);
            let alike = (topic.kind, entry.presence, &entry.why, block);
            blocks
                .entry((topic.side, &entry.agents, alike))
                .or_default()
                .push((topic, entry));
        }
        let mut rows = Vec::new();
        for ((side, agents, _), entries) in blocks {
            let per_row = if entries.len() < KEYS_IN_BLOCK_MIN {
                1
            } else {
                entries.len()
            };
            for entries in entries.chunks(per_row) {
                rows.push(on_machines(row(entries, other), &clusters[side], agents));
            }
        }
        rows
    }
}

/// Returns the block whose keys come and go together, such as the attributes of one fingerprinter.
fn block_of(key: &str) -> Option<&str> {
    let dots = if key.starts_with("node.") || key.starts_with("plugin.") {
        2
    } else {
        1
    };
    prefixes(key)
        .skip(1)
        .find(|prefix| prefix.matches('.').count() == dots)
}

fn row(entries: &[(&Topic<'_>, &Entry)], other: usize) -> Row {
    let (topic, first) = entries[0];
    let mut row = Row::new(topic.kind, Area::Configuration, topic.key);
    let mut values = first.values.each_ref().map(|values| first_few(3, values));
    row.keys
        .extend(entries.iter().map(|(topic, _)| topic.key.to_owned()));
    if let ([_, _, ..], Some(presence)) = (entries, first.presence) {
        let mut blocks = prefixes(topic.key).map(|prefix| format!("{prefix}."));
        let block = blocks
            .find(|block| row.keys.iter().all(|key| key.starts_with(block)))
            .unwrap_or_default();
        let names = first_few(3, row.keys.iter().map(|key| &key[block.len()..]));
        row.name = format!("{block}* ({names})");
        values = presence.map(str::to_owned);
    }
    if topic.kind == Kind::Outlier {
        let [own, usual] = values;
        return row.because(format!("{own}, and {usual} on the others, on both sides"));
    }
    row.why.clone_from(&first.why);
    row.with_values(other, values)
}

/// Names the agents of a row, with what Nomad and AWS call the first few.
pub(super) fn on_machines(
    row: Row,
    cluster: &ComparedCluster<'_>,
    indexes: &BTreeSet<usize>,
) -> Row {
    let mut agents = Vec::from_iter(indexes.iter().map(|index| &cluster.agents[*index]));
    if agents.iter().all(|agent| agent.role.is_none()) {
        return row;
    }

    agents.sort_by_key(|agent| {
        (
            agent.name.rsplit_once('-').map(|(stem, _)| stem),
            agent.name.len(),
            agent.name,
        )
    });
    let names = ranges(agents.iter().map(|agent| agent.name));
    let hosts = agents.iter().filter_map(|agent| match agent.machine {
        MachineNames {
            node,
            instance: Some(id),
        } => Some(format!("`{node}` on {id}")),
        MachineNames { node, .. } => (node != agent.name).then(|| format!("`{node}`")),
    });
    Row {
        machines: Some(names),
        hosts: Some(first_few(3, hosts)).filter(|hosts| !hosts.is_empty()),
        ..row
    }
}
