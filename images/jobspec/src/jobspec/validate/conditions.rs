//! Checks constraints, affinities and spreads.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

use super::{Rules, Violations, parse_uint_error};
use crate::types::{Affinity, Constraint, JobType, Spread};

const OPERANDS: &[&str] = &[
    "=",
    "==",
    "is",
    "!=",
    "not",
    "<",
    "<=",
    ">",
    ">=",
    "regexp",
    "version",
    "semver",
    "set_contains",
    "set_contains_all",
    "set_contains_any",
];

/// Operators that need no value.
const WITHOUT_VALUE: &[&str] = &[
    "distinct_hosts",
    "distinct_property",
    "is_set",
    "is_not_set",
];

/// Attributes of a node that a constraint may use.
const TARGETS: &[&str] = &[
    "${node.unique.id}",
    "${node.datacenter}",
    "${node.unique.name}",
    "${node.class}",
    "${node.pool}",
];
const NAMED_TARGETS: &[&str] = &["${attr.", "${device.", "${meta."];

pub(super) fn constraints(all: Option<&[Constraint]>, rules: Rules<'_>, found: &mut Violations) {
    for (i, constraint) in all.unwrap_or_default().iter().enumerate() {
        let title = format!("Constraint {} validation failed", i + 1);
        found.push_titled(
            Some(("constraint", i)),
            &title,
            constraint_errors(constraint, rules),
        );
    }
}

pub(super) fn affinities(all: Option<&[Affinity]>, kind: JobType, found: &mut Violations) {
    if kind == JobType::System && all.is_some() {
        found.push_at("affinity", "System jobs may not have an affinity block");
        return;
    }
    for (i, affinity) in all.unwrap_or_default().iter().enumerate() {
        let title = format!("Affinity {} validation failed", i + 1);
        found.push_titled(Some(("affinity", i)), &title, affinity_errors(affinity));
    }
}

pub(super) fn spreads(all: Option<&[Spread]>, kind: JobType, found: &mut Violations) {
    if kind == JobType::System && all.is_some() {
        found.push_at("spread", "System jobs may not have a spread block");
        return;
    }
    for (i, spread) in all.unwrap_or_default().iter().enumerate() {
        let title = format!("Spread {} validation failed", i + 1);
        found.push_titled(Some(("spread", i)), &title, spread_errors(spread));
    }
}

/// Checks the value for an operator. `kind` is `constraint` or `affinity`.
fn value_errors(operand: &str, value: &str, kind: &str, found: &mut Violations) {
    match operand {
        "set_contains" | "set_contains_all" | "set_contains_any" => {
            let text = match kind {
                "affinity" => "Set contains operators require an RTarget",
                _ => "Set contains constraint requires an RTarget",
            };
            found.push_if(value.is_empty(), text);
        }
        "regexp" => {
            if let Err(why) = rehearse_hcl::pattern::compile(value) {
                let text = format!("Regular expression failed to compile: {why}");
                found.push(text);
            }
        }
        "version" | "semver" => {
            let (name, condition) = match operand {
                "version" => ("Version", &*VERSION),
                _ => ("Semver", &*SEMVER),
            };
            let bad = value.split(',').find(|part| !condition.is_match(part));
            if let Some(bad) = bad {
                let text = format!("{name} {kind} is invalid: Malformed constraint: {bad}");
                found.push(text);
            }
        }
        _ => found.push_if(
            value.is_empty(),
            format!("Operator {operand:?} requires an RTarget"),
        ),
    }
}

/// A condition for a version: `>= 1.2.3-beta`, `~> 1.2`.
static VERSION: LazyLock<Regex> = LazyLock::new(|| {
    let suffix = r"(-[0-9][0-9A-Za-z~.-]*|-?[A-Za-z~-][0-9A-Za-z~.-]*)?";
    condition(r"=|!=|>|<|>=|<=|~>", suffix)
});

/// A condition for a semantic version.
static SEMVER: LazyLock<Regex> =
    LazyLock::new(|| condition(r"=|!=|>|<|>=|<=", r"(-[0-9A-Za-z~.-]+)?"));

fn condition(operators: &str, suffix: &str) -> Regex {
    let version = r"v?[0-9]+(\.[0-9]+)*";
    let text = format!(r"^\s*({operators})?\s*{version}{suffix}(\+[0-9A-Za-z~.-]+)?\s*$");
    Regex::new(&text).expect("it compiles")
}

/// Returns what is wrong with the attribute of a constraint. A text without `$` is a constant.
fn target_error(target: &str) -> Option<String> {
    if !target.starts_with('$') {
        return None;
    }
    if !target.starts_with("${") {
        return Some(format!(
            "invalid attribute {target:?}: write `${{{}}}`",
            &target[1..]
        ));
    }
    if !target.ends_with('}') {
        return Some(format!(
            "invalid attribute {target:?}: the closing brace is missing"
        ));
    }
    let named = NAMED_TARGETS.iter().any(|start| target.starts_with(start));
    let known = named || TARGETS.contains(&target);
    (!known).then(|| format!("unknown attribute {target:?}: nodes have `${{attr...}}`, `${{meta...}}` and `${{node...}}`"))
}

fn constraint_errors(constraint: &Constraint, rules: Rules<'_>) -> Violations {
    let mut found = Violations::default();
    let operand = constraint.operand.as_str();
    found.push_if(operand.is_empty(), "Missing constraint operand");
    if OPERANDS.contains(&operand) {
        value_errors(operand, &constraint.r_target, "constraint", &mut found);
    } else if !WITHOUT_VALUE.contains(&operand) {
        found.push(format!("Unknown constraint type {operand:?}"));
    }
    if operand == "distinct_property" && !constraint.r_target.is_empty() {
        let count: Result<u64, _> = constraint.r_target.parse();
        match count {
            Ok(0) => {
                found.push("Distinct Property must have an allowed count of 1 or greater: 0 < 1")
            }
            Ok(_) => {}
            Err(_) => found.push(format!(
                "Failed to convert RTarget {:?} to uint64: {}",
                constraint.r_target,
                parse_uint_error(&constraint.r_target)
            )),
        }
    }
    found.push_if(
        matches!(operand, "is_set" | "is_not_set") && !constraint.r_target.is_empty(),
        format!("Operator {operand:?} does not support an RTarget"),
    );
    if operand == "distinct_hosts" {
        return found;
    }
    let checks_target = rules.since(&[(1, 11, 2)]);
    if !constraint.l_target.is_empty() {
        let error = checks_target.then(|| target_error(&constraint.l_target));
        found.append(error.flatten().into_iter().collect());
    } else if checks_target {
        found.push(format!("{operand:?} needs an attribute"));
    } else {
        found.push("No LTarget provided but is required by constraint");
    }
    found
}

/// Returns the weight that Nomad stores for an affinity. It only keeps the lowest byte.
#[allow(
    clippy::cast_possible_truncation,
    reason = "as Nomad does it: 500 becomes -12"
)]
pub fn stored_weight(weight: i64) -> i8 {
    weight as i8
}

fn affinity_errors(affinity: &Affinity) -> Violations {
    let mut found = Violations::default();
    let operand = affinity.operand.as_str();
    found.push_if(operand.is_empty(), "Missing affinity operand");
    if OPERANDS.contains(&operand) {
        value_errors(operand, &affinity.r_target, "affinity", &mut found);
    } else {
        found.push(format!("Unknown affinity operator {operand:?}"));
    }
    found.push_if(
        affinity.l_target.is_empty(),
        "No LTarget provided but is required",
    );
    let weight = stored_weight(affinity.weight);
    found.push_if(weight == 0, "Affinity weight cannot be zero");
    found.push_if(
        !(-100..=100).contains(&weight),
        "Affinity weight must be within the range [-100,100]",
    );
    found
}

fn spread_errors(spread: &Spread) -> Violations {
    let mut found = Violations::default();
    found.push_if(spread.attribute.is_empty(), "Missing spread attribute");
    found.push_if(
        !(1..=100).contains(&spread.weight),
        "Spread block must have a positive weight from 0 to 100",
    );
    let mut seen = BTreeSet::new();
    let mut sum = 0_u32;
    for target in spread.spread_target.iter().flatten() {
        found.push_if(
            !seen.insert(&target.value),
            format!("Spread target value {:?} already defined", target.value),
        );
        found.push_if(
            target.percent > 100,
            format!(
                "Spread target percentage for value {:?} must be between 0 and 100",
                target.value
            ),
        );
        sum = sum.saturating_add(u32::from(target.percent));
    }
    found.push_if(
        sum > 100,
        format!("Sum of spread target percentages must not be greater than 100%; got {sum}%"),
    );
    found
}
