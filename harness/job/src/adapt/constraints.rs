//! Decides what a constraint means that no client here satisfies.

use std::collections::BTreeSet;

use rehearse_jobspec::constraint::{meets_constraint, operand};
use rehearse_jobspec::types::Constraint;
use serde_json::{Value, json};

use super::shape::client_setting;
use super::{Assumption, Changes, ClusterFeatures, JobSettingPath};

/// Constraints that compare the instances of a group with each other.
pub(super) const GROUP_WIDE: [&str; 2] = ["distinct_hosts", "distinct_property"];
const EQUALS: [&str; 4] = ["", "=", "==", "is"];
const NOMAD_VERSION: &str = "${attr.nomad.version}";
/// How the names begin that the scheduler can look up.
const TARGETS: [&str; 7] = [
    "${attr.",
    "${meta.",
    "${node.class}",
    "${node.datacenter}",
    "${node.pool}",
    "${node.unique.id}",
    "${node.unique.name}",
];
/// Attributes whose values are Go's names of processors and systems.
const CHOICES: [(&str, &str); 2] = [
    (
        "${attr.cpu.arch}",
        "386 amd64 arm arm64 loong64 ppc64 ppc64le riscv64 s390x",
    ),
    (
        "${attr.kernel.name}",
        "darwin freebsd illumos linux netbsd openbsd solaris windows",
    ),
];

/// Removes constraints that none of the clients satisfies. Then removes the clients that do not satisfy the others.
pub(super) fn fit(
    owner: &mut Value,
    place: &str,
    eligible: &mut ClusterFeatures,
    changes: &mut Changes,
) {
    let Some(Value::Array(constraints)) = owner.get_mut("Constraints") else {
        return;
    };
    for (index, written) in std::mem::take(constraints).into_iter().enumerate() {
        let setting_path = JobSettingPath::new(place, &format!("constraint[{index}].attribute"));
        let Ok(constraint) = serde_json::from_value(written.clone()) else {
            constraints.push(written);
            continue;
        };
        if let Some(client) = pin(&constraint, eligible) {
            let machine = &constraint.r_target;
            let what = format!("the machine `{machine}`: `{client}` takes its place");
            changes.assume(setting_path, fact(&constraint), what);
            constraints.push(
                json!({ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": client }),
            );
        } else if stays(&constraint, setting_path, eligible, changes) {
            constraints.push(written);
        }
    }
}

pub(super) fn fact(of: &Constraint) -> Assumption {
    Assumption::Constraint([&of.l_target, &of.operand, &of.r_target].map(String::clone))
}

/// Returns what a constraint requires of each node by itself.
pub(super) fn of_single_node(constraint: &Constraint) -> Option<Constraint> {
    match constraint.operand.as_str() {
        "distinct_hosts" => None,
        // Nomad places nothing on clients without the property.
        "distinct_property" => Some(Constraint {
            operand: "is_set".to_owned(),
            ..constraint.clone()
        }),
        _ => Some(constraint.clone()),
    }
}

/// If a constraint names one machine of production, returns the client that takes its place.
fn pin(constraint: &Constraint, eligible: &mut ClusterFeatures) -> Option<String> {
    if !names_one_machine(&constraint.l_target, &constraint.operand)
        || eligible.satisfies(constraint)
        || why_impossible(constraint, eligible).is_some()
    {
        return None;
    }
    // Jobs for the same machine get the same client, and `pi1` and `pi2` get different ones.
    eligible.nodes.sort_by(|a, b| a.name.cmp(&b.name));
    let named = Vec::from_iter(eligible.production.volume_clients.values().flatten());
    let mut clients = Vec::from_iter(eligible.nodes.iter().map(|node| &node.name));
    if clients.iter().any(|client| named.contains(client)) {
        clients.retain(|client| named.contains(client));
    }
    let sum: usize = constraint.r_target.bytes().map(usize::from).sum();
    let client = clients[sum.checked_rem(clients.len())?].clone();
    eligible.nodes.retain(|node| node.name == client);
    Some(client)
}

pub(super) fn names_one_machine(attribute: &str, operand: &str) -> bool {
    attribute.contains(".unique.") && EQUALS.contains(&operand)
}

fn stays(
    constraint: &Constraint,
    setting_path: JobSettingPath,
    eligible: &mut ClusterFeatures,
    changes: &mut Changes,
) -> bool {
    let Constraint {
        l_target,
        operand,
        r_target,
    } = constraint;
    let Some(needed) = of_single_node(constraint) else {
        return true;
    };
    let fact = fact(constraint);
    let setting = client_setting(constraint);
    if eligible.satisfies(&needed) {
        eligible
            .nodes
            .retain(|node| meets_constraint(&needed, node));
        if EQUALS.contains(&operand.as_str()) {
            eligible.required.insert(l_target.clone(), r_target.clone());
        }
        if setting.is_some_and(|key| eligible.is_made_up(&key)) {
            changes.assume(setting_path, fact, "");
        }
        return true;
    }
    let written = format!("constraint `{l_target} {operand} {r_target}`");
    if let Some(why) = why_impossible(constraint, eligible) {
        changes.mistake(
            setting_path,
            format!("no node of any cluster satisfies the {written}: {why}"),
        );
    } else if setting.is_some_and(|key| eligible.is_given(&key))
        || l_target == "${node.datacenter}" && eligible.is_given("datacenter")
    {
        changes.mistake(
            setting_path,
            format!(
                "none of your clients satisfies the {written}: {}",
                values_here(l_target, eligible)
            ),
        );
    } else {
        // The user has chosen this version of Nomad, so its clients may well be like those of production.
        if l_target == NOMAD_VERSION
            && eligible.oldest_nomad().is_some()
            && !fact.is_confirmed_by(&eligible.production.facts)
        {
            let here = values_here(l_target, eligible);
            let why = format!(
                "Nomad would not place this job here, so the {written} was left out: {here}"
            );
            changes.warn(setting_path.clone(), why);
        }
        changes.assume(
            setting_path,
            fact,
            format!("{written}: left out, because no client satisfies it"),
        );
    }
    false
}

fn why_impossible(constraint: &Constraint, eligible: &ClusterFeatures) -> Option<String> {
    let Constraint {
        l_target,
        operand,
        r_target,
    } = constraint;
    if r_target.contains("${") {
        return None;
    }
    if !TARGETS.iter().any(|start| l_target.starts_with(start)) {
        return Some(
            "an attribute begins with `${attr.` or `${meta.`, or is one such as `${node.class}`"
                .to_owned(),
        );
    }
    if let Some(name) = l_target.strip_prefix("${attr.")
        && eligible.has(&format!("unique.{}", name.trim_end_matches('}')))
    {
        return Some(format!("the attribute is called `${{attr.unique.{name}`"));
    }
    if let Some(value) = eligible.required.get(l_target) {
        return Some(format!(
            "another constraint requires `{value}`, and all of them must hold"
        ));
    }
    let (_, values) = CHOICES.iter().find(|(target, _)| target == l_target)?;
    let is_unknown =
        EQUALS.contains(&operand.as_str()) && !values.split(' ').any(|value| value == r_target);
    is_unknown.then(|| {
        format!(
            "Nomad never reports this value, and {}",
            values_here(l_target, eligible)
        )
    })
}

fn values_here(target: &str, eligible: &ClusterFeatures) -> String {
    let values = eligible
        .nodes
        .iter()
        .filter_map(|node| operand::resolve(target, node));
    let values: BTreeSet<&str> = values.filter(|value| !value.is_empty()).collect();
    if values.is_empty() {
        return "it is not set on the clients".to_owned();
    }
    format!("the clients have `{}`", Vec::from_iter(values).join("`, `"))
}
