//! Combines differences into few rows: one for all agents with the same values, and one for a block that they lack.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::setting::prefixes;

use super::cluster::{ComparedCluster, MachineNames};
use super::column::Difference;
use crate::compare::outcome::{Area, Kind, Row};
use crate::lists::first_few;
use crate::report::ranges;

/// Fewer keys are clearer on lines of their own.
const KEYS_IN_BLOCK_MIN: usize = 3;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Entry<'a> {
    kind: Kind,
    key: &'a str,
    side: usize,
    presence: Option<[&'static str; 2]>,
    values: [String; 2],
    why: Option<String>,
}

/// Differences, each with the indexes of its agents.
#[derive(Default)]
pub(super) struct Entries<'a>(BTreeMap<Entry<'a>, BTreeSet<usize>>);

impl<'a> Entries<'a> {
    pub fn add(&mut self, kind: Kind, key: &'a str, difference: Difference, why: Option<String>) {
        let Difference {
            side,
            agents,
            values,
            presence,
        } = difference;
        let entry = Entry {
            kind,
            key,
            side,
            presence,
            values,
            why,
        };
        self.0.entry(entry).or_default().extend(agents);
    }

    pub fn into_rows(self, clusters: &[ComparedCluster<'_>; 2], other: usize) -> Vec<Row> {
        let mut blocks: BTreeMap<_, Vec<&Entry<'_>>> = BTreeMap::new();
        for (entry, agents) in &self.0 {
            let block = entry
                .presence
                .and_then(|_| block_of(entry.key))
                .unwrap_or(entry.key);
            let alike = (entry.kind, entry.presence, &entry.why, block);
            blocks
                .entry((entry.side, agents, alike))
                .or_default()
                .push(entry);
        }
        let mut rows = Vec::new();
        for ((side, agents, _), entries) in blocks {
            let machines = machines(&clusters[side], agents);
            let per_row = if entries.len() < KEYS_IN_BLOCK_MIN {
                1
            } else {
                entries.len()
            };
            for entries in entries.chunks(per_row) {
                rows.push(Row {
                    machines: machines.clone(),
                    ..row(entries, other)
                });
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

fn row(entries: &[&Entry<'_>], other: usize) -> Row {
    let first = entries[0];
    let mut row = Row::new(first.kind, Area::Configuration, first.key);
    let mut values = first.values.clone();
    row.keys
        .extend(entries.iter().map(|entry| entry.key.to_owned()));
    if let ([_, _, ..], Some(presence)) = (entries, first.presence) {
        let mut blocks = prefixes(first.key).map(|prefix| format!("{prefix}."));
        let block = blocks
            .find(|block| row.keys.iter().all(|key| key.starts_with(block)))
            .unwrap_or_default();
        let names = first_few(3, row.keys.iter().map(|key| &key[block.len()..]));
        row.name = format!("{block}* ({names})");
        values = presence.map(str::to_owned);
    }
    if first.kind == Kind::Outlier {
        let [own, usual] = values;
        return row.because(format!("{own}, and {usual} on the others, on both sides"));
    }
    row.why.clone_from(&first.why);
    row.with_values(other, values)
}

/// Names agents, with what Nomad and AWS call the first few.
fn machines(cluster: &ComparedCluster<'_>, indexes: &BTreeSet<usize>) -> Option<String> {
    let mut agents = Vec::from_iter(indexes.iter().map(|index| &cluster.agents[*index]));
    agents.first()?.role?;
    agents.sort_by_key(|agent| {
        (
            agent.name.rsplit_once('-').map(|(stem, _)| stem),
            agent.name.len(),
            agent.name,
        )
    });
    let names = ranges(agents.iter().map(|agent| agent.name));
    let machines = agents.iter().filter_map(|agent| match agent.machine {
        MachineNames {
            node,
            instance: Some(id),
        } => Some(format!("`{node}` on {id}")),
        MachineNames { node, .. } => (node != agent.name).then(|| format!("`{node}`")),
    });
    Some(match first_few(3, machines) {
        none if none.is_empty() => names,
        machines => format!("{names} ({machines})"),
    })
}
