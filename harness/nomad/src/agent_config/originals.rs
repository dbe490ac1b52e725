//! Writes and reads the note of a report that has the original values of the settings that `--from` has changed.
//! A live cluster is compared with these values.

use std::collections::BTreeMap;

use serde_json::Value;

use super::reported::is_reported;
use crate::spec::{Adopted, Role};

const BEGINNING: &str = "before `--from` changed them, ";
const NOT_SET: &str = "not set";
const ALL_AGENTS: &str = "all agents";

fn all_of(role: Role) -> String {
    format!("all {role}s")
}

/// Returns the note; `None` if no setting that reports contain was changed.
#[must_use]
pub fn note(agents: &[Adopted]) -> Option<String> {
    let mut changed: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    for agent in agents {
        for change in agent
            .substitutions
            .iter()
            .filter(|change| is_reported(&change.key))
        {
            // Other keys that were not set describe the machine, and are never compared with a default.
            if change.theirs.is_some()
                || change.key.starts_with("client.options.")
                || change.ours.as_deref() == Some("true")
            {
                let original = change.theirs.as_deref().unwrap_or(NOT_SET);
                changed
                    .entry((&change.key, original))
                    .or_default()
                    .push(agent.name.as_str());
            }
        }
    }
    let entries: Vec<String> = changed
        .iter()
        .map(|((key, original), names)| {
            format!("{key} was {original} on {}", describe(names, agents))
        })
        .collect();
    (!entries.is_empty()).then(|| format!("{BEGINNING}{}", entries.join("; ")))
}

fn describe(names: &[&str], agents: &[Adopted]) -> String {
    if names.len() == agents.len() {
        return ALL_AGENTS.to_owned();
    }
    for role in [Role::Server, Role::Client] {
        let of_role = agents.iter().filter(|agent| agent.role == role);
        if of_role
            .map(|agent| agent.name.as_str())
            .eq(names.iter().copied())
        {
            return all_of(role);
        }
    }
    names.join(", ")
}

/// Returns an agent's changed keys with their original values. `None` stands for a key that was not set.
#[must_use]
pub fn read<'a>(notes: &'a [String], agent: &str, role: Role) -> Vec<(&'a str, Option<Value>)> {
    let lists = notes.iter().filter_map(|note| note.strip_prefix(BEGINNING));
    let entries = lists.flat_map(|list| list.split("; "));
    entries
        .filter_map(|entry| read_entry(entry, agent, role))
        .collect()
}

fn read_entry<'a>(entry: &'a str, agent: &str, role: Role) -> Option<(&'a str, Option<Value>)> {
    let (key, rest) = entry.split_once(" was ")?;
    let (original, names) = rest.rsplit_once(" on ")?;
    let original = match original {
        NOT_SET => None,
        json => Some(serde_json::from_str(json).ok()?),
    };
    let applies =
        names == ALL_AGENTS || names == all_of(role) || names.split(", ").any(|name| name == agent);
    applies.then_some((key, original))
}
