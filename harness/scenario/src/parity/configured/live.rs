//! Prepares the agents of two runs for a comparison in which a side is a live cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;

use crate::agent_config::originals;
use crate::finding::{Finding, Kind, Subject};
use crate::parity::config::{Agent, Setting, compare_settings};
use crate::report::ranges;

/// Gives the settings that `--from` has changed their original values. Returns their keys.
pub(super) fn restore_originals(
    findings: &[Finding],
    agents: &mut [Agent],
    left_out: &dyn Fn(&str) -> bool,
) -> BTreeSet<String> {
    let mut keys = BTreeSet::new();
    for agent in agents {
        for (key, original) in originals::of_agent(findings, &agent.name) {
            if left_out(key) {
                continue;
            }
            agent.settings.retain(|setting| setting.key != key);
            agent.settings.extend(original.map(|value| Setting {
                key: key.to_owned(),
                value,
                place: None,
            }));
            keys.insert(key.to_owned());
        }
    }
    keys
}

/// Returns the other side's agents, each with the name of the first side's agent that is most like it. The numbers of
/// live agents say nothing about their configuration. For one that is left over, `here` gets a copy of its most similar
/// agent. Also returns their own names, by the new ones.
pub(super) fn matched(
    here: &mut Vec<Agent>,
    there: &[Agent],
) -> (Vec<Agent>, BTreeMap<String, String>) {
    let mut candidates = Vec::new();
    for ours in here.iter() {
        for theirs in there.iter().filter(|agent| agent.role == ours.role) {
            let outcome =
                compare_settings(slice::from_ref(ours), slice::from_ref(theirs), &|_, _| None);
            candidates.push((outcome.differences.len(), ours, theirs));
        }
    }
    candidates.sort_by_key(|(differences, ours, theirs)| (*differences, ours.name != theirs.name));
    let mut own_names = BTreeMap::new();
    let mut taken = BTreeSet::new();
    let mut renamed: Vec<Agent> = Vec::new();
    let mut nearest = BTreeMap::new();
    for (_, ours, theirs) in candidates {
        nearest.entry(&theirs.name).or_insert_with(|| ours.clone());
        if renamed.iter().all(|agent| agent.name != ours.name) && taken.insert(&theirs.name) {
            own_names.insert(ours.name.clone(), theirs.name.clone());
            renamed.push(Agent {
                name: ours.name.clone(),
                ..theirs.clone()
            });
        }
    }
    // A live cluster often has more agents than its local copy, and any of them may have drifted.
    for theirs in there.iter().filter(|agent| !taken.contains(&agent.name)) {
        if let Some(nearest) = nearest.remove(&theirs.name) {
            let name = format!("{} (extra)", theirs.name);
            own_names.insert(name.clone(), theirs.name.clone());
            renamed.push(Agent {
                name: name.clone(),
                ..theirs.clone()
            });
            here.push(Agent { name, ..nearest });
        }
    }
    renamed.sort_by(|left, right| left.name.cmp(&right.name));
    (renamed, own_names)
}

/// Names agents of a live cluster, with what Nomad and AWS call the first few.
pub(super) fn called(mut agents: Vec<&str>, findings: &[Finding]) -> String {
    const DETAILED_MAX: usize = 3;
    agents.sort_by_key(|name| {
        (
            name.rsplit_once('-').map(|(role, _)| role),
            name.len(),
            *name,
        )
    });
    let mut machines = Vec::new();
    for finding in findings.iter().filter(|found| found.kind == Kind::Machine) {
        match finding.subjects.as_slice() {
            [Subject::Machine(agent), ..] if !agents.contains(&agent.as_str()) => {}
            [_, Subject::Machine(node), Subject::Machine(id)] => {
                machines.push(format!("`{node}` on {id}"))
            }
            [_, Subject::Machine(node)] => machines.push(format!("`{node}`")),
            _ => {}
        }
    }
    if machines.len() > DETAILED_MAX {
        machines.splice(DETAILED_MAX.., ["and others".to_owned()]);
    }
    if machines.is_empty() {
        ranges(agents)
    } else {
        format!("{} ({})", ranges(agents), machines.join(", "))
    }
}
