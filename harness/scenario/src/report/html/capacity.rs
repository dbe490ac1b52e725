//! The result of `check_capacity`: a picture of the nodes, and what their losses do to each job.

use std::collections::BTreeMap;

use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::tally;

use super::escaped_with_code;
use super::tables::{code, folded, section, table, table_row};
use crate::step::capacity::result::{
    CapacityEvent, CapacityResult, CaseOutcome, EffectKind, GroupName, NodeUse,
};

pub(super) fn capacity(result: &CapacityResult) -> String {
    [
        section("Nodes by zone", &picture(result)),
        section("By job", &by_job(result)),
        section("Without a place already", &unplaced(result)),
        folded("Groups with all instances on one node", &lone(result)),
    ]
    .concat()
}

/// Returns the class, the sign and the words for the outcome of a loss.
fn style(outcome: Option<CaseOutcome>) -> (&'static str, &'static str, &'static str) {
    match outcome {
        Some(CaseOutcome::Failed) => ("failed", "✕", "cannot be lost"),
        Some(CaseOutcome::Unjudged) => ("inconclusive", "?", "not judged"),
        Some(CaseOutcome::Accepted) => ("skipped", "!", "accepted"),
        Some(CaseOutcome::Survived) => ("passed", "✓", "can be lost"),
        None => ("untried", "", "not tried"),
    }
}

fn picture(result: &CapacityResult) -> String {
    let mut of_nodes = BTreeMap::new();
    let mut of_zones = BTreeMap::new();
    let mut zones = BTreeMap::<Option<&String>, Vec<&NodeUse>>::new();
    for case in &result.cases {
        match &case.event {
            CapacityEvent::Node(name) => drop(of_nodes.insert(name, case.outcome())),
            CapacityEvent::Nodes(names) => {
                of_nodes.extend(names.iter().map(|name| (name, case.outcome())));
            }
            CapacityEvent::Zone(name) => {
                of_zones.insert(name, case);
                zones.entry(Some(name)).or_default();
            }
            CapacityEvent::Submit(_) => {}
        }
    }
    for node in &result.nodes {
        zones.entry(node.zone.as_ref()).or_default().push(node);
    }

    let mut html = legend(result, &of_nodes);
    for (zone, nodes) in zones {
        let case = zone.and_then(|zone| of_zones.get(zone));
        let (class, sign, words) = style(case.map(|case| case.outcome()));
        let mut facts = counted(nodes.len(), "node");
        if let Some(servers) = case.and_then(|case| case.servers) {
            facts += &format!(
                ", and {} of {} servers: the others have no leader",
                servers.lost, servers.of
            );
        }
        html += &format!(
            "<h3 class=\"zone {class}\">{} <b>{sign} {words}</b> <small>{facts}</small></h3>\n<div class=\"nodes\">\n",
            zone.map_or("no zone".to_owned(), |zone| code(zone))
        );
        for node in nodes {
            html += &tile(node, of_nodes.get(&node.name).copied());
        }
        html += "</div>\n";
    }
    html
}

fn legend(result: &CapacityResult, outcomes: &BTreeMap<&String, CaseOutcome>) -> String {
    let of_nodes = (result.nodes.iter()).map(|node| outcomes.get(&node.name).copied());
    let mut html = "<p class=\"legend\">".to_owned();
    for (outcome, count) in tally(of_nodes).into_iter().rev() {
        let (class, sign, words) = style(outcome);
        html += &format!("<span class=\"{class}\"><b>{sign}</b> {words}: {count}</span>");
    }
    html + "<span><i class=\"memory\"></i>memory in use</span><span><i class=\"cpu\"></i>CPU in use</span></p>\n"
}

fn tile(node: &NodeUse, outcome: Option<CaseOutcome>) -> String {
    let (class, sign, words) = style(outcome);
    let (name, memory, cpu) = (escaped(&node.name), node.memory_percent, node.cpu_percent);
    format!(
        "<div class=\"node {class}\" title=\"{name}: {words}; {}, memory {memory} %, CPU {cpu} %\">\
         <span><b>{sign}</b> {name}</span><small>{} %</small>\
         <i class=\"memory\" style=\"--used:{memory}%\"></i><i class=\"cpu\" style=\"--used:{cpu}%\"></i></div>\n",
        counted(node.instances, "instance"),
        memory.max(cpu),
    )
}

fn name_cells(name: &GroupName) -> [String; 2] {
    [code(&name.job), code(&name.group)]
}

/// Without rows, there is no table.
fn table_of(head: &[&str], rows: &str) -> String {
    if rows.is_empty() {
        return String::new();
    }
    format!("<div class=\"words effects\">{}</div>", table(head, rows))
}

fn by_job(result: &CapacityResult) -> String {
    let mut rows = String::new();
    for shared in result.by_job() {
        let effect = shared.effect;
        let (count, when) = if shared.is_loss {
            (format!("{} of {}", effect.instances, effect.of), "without")
        } else {
            (effect.instances.to_string(), "after submitting")
        };
        let words = match effect.kind {
            EffectKind::Unplaced | EffectKind::Pinned => "down",
            EffectKind::Unjudged => "not judged",
            EffectKind::Preempted => "preempted",
        };
        let accepted = if effect.accepted { ", accepted" } else { "" };
        let (class, ..) = style(Some(effect.outcome()));
        let [job, group] = name_cells(&effect.name);
        rows += &table_row(&[
            job,
            group,
            format!("<b class=\"{class}\">{count} {words}{accepted}</b>"),
            format!("{when} {}", escaped_with_code(&shared.cases.join(" or "))),
            escaped_with_code(&effect.reason),
        ]);
    }
    table_of(&["job", "group", "instances", "when", "reason"], &rows)
}

fn unplaced(result: &CapacityResult) -> String {
    let mut rows = String::new();
    for effect in &result.unplaced {
        let [job, group] = name_cells(&effect.name);
        let count = effect.instances.to_string();
        rows += &table_row(&[job, group, count, escaped(&effect.reason)]);
    }
    table_of(&["job", "group", "instances", "reason"], &rows)
}

fn lone(result: &CapacityResult) -> String {
    let mut rows = String::new();
    for lone in &result.on_one_node {
        let [job, group] = name_cells(&lone.name);
        rows += &table_row(&[job, group, lone.instances.to_string(), code(&lone.node)]);
    }
    table_of(&["job", "group", "instances", "node"], &rows)
}
