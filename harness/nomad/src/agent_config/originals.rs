//! The original values of the settings that `--from` has changed. A live cluster is compared with these values.

use std::collections::BTreeMap;

use serde_json::Value;

use super::reported::is_reported;
use crate::finding::{Finding, Kind, Subject};
use crate::spec::{Adopted, Role};

/// Returns a finding for each original value of a setting that reports contain.
#[must_use]
pub fn findings(agents: &[Adopted]) -> Vec<Finding> {
    let mut changed: BTreeMap<_, Vec<&str>> = BTreeMap::new();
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
                changed
                    .entry((change.key.clone(), change.theirs.as_deref()))
                    .or_default()
                    .push(agent.name.as_str());
            }
        }
    }
    let mut findings = Vec::new();
    for ((key, original), names) in changed {
        let (shown, on) = (original.unwrap_or("not set"), describe(&names, agents));
        let mut finding = Kind::Original.with(format!("{key} was {shown} on {on}"));
        if let Ok(value) = original.map(serde_json::from_str).transpose() {
            finding.subjects.push(Subject::Setting { key, value });
        }
        let names = names.into_iter().map(str::to_owned);
        finding.subjects.extend(names.map(Subject::Machine));
        findings.push(finding);
    }
    findings
}

fn describe(names: &[&str], agents: &[Adopted]) -> String {
    if names.len() == agents.len() {
        return "all agents".to_owned();
    }
    for role in [Role::Server, Role::Client] {
        let of_role = agents.iter().filter(|agent| agent.role == role);
        if of_role
            .map(|agent| agent.name.as_str())
            .eq(names.iter().copied())
        {
            return format!("all {role}s");
        }
    }
    names.join(", ")
}

/// Returns an agent's changed keys with their original values. `None` stands for a key that was not set.
#[must_use]
pub fn of_agent<'f>(findings: &'f [Finding], agent: &str) -> Vec<(&'f str, Option<Value>)> {
    let mut originals = Vec::new();
    for finding in findings.iter().filter(|found| found.kind == Kind::Original) {
        if let [Subject::Setting { key, value }, agents @ ..] = finding.subjects.as_slice()
            && agents.contains(&Subject::Machine(agent.to_owned()))
        {
            originals.push((key.as_str(), value.clone()));
        }
    }
    originals
}
