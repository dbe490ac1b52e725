//! Prepares the agents of two runs for a comparison in which a side is a live cluster.

use std::collections::BTreeSet;
use std::slice;

use crate::agent_config::originals;
use crate::finding::Finding;
use crate::parity::config::{Agent, Setting, compare_settings};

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
/// live agents say nothing about their configuration. An agent that is left over is dropped.
pub(super) fn matched(here: &[Agent], there: &[Agent]) -> Vec<Agent> {
    let mut candidates = Vec::new();
    for ours in here {
        for theirs in there.iter().filter(|agent| agent.role == ours.role) {
            let outcome =
                compare_settings(slice::from_ref(ours), slice::from_ref(theirs), &|_, _| None);
            candidates.push((outcome.differences.len(), ours, theirs));
        }
    }
    candidates.sort_by_key(|(differences, ours, theirs)| (*differences, ours.name != theirs.name));
    let mut taken = BTreeSet::new();
    let mut renamed: Vec<Agent> = Vec::new();
    for (_, ours, theirs) in candidates {
        if renamed.iter().all(|agent| agent.name != ours.name) && taken.insert(&theirs.name) {
            renamed.push(Agent {
                name: ours.name.clone(),
                ..theirs.clone()
            });
        }
    }
    renamed.sort_by(|left, right| left.name.cmp(&right.name));
    renamed
}
