//! Describes the cluster before any loss, and what the cases have left out.

use std::collections::BTreeSet;

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::tally;

use super::census::Census;
use super::effects::Effects;
use super::result::{CapacityCase, CapacityResult, EffectKind, LoneGroup, NodeUse};
use super::some_of;
use super::stored::Scheduler;
use super::zones::Zones;

pub(super) fn about_zones(zones: &Zones) -> Vec<RunFinding> {
    let mut texts = Vec::new();
    if !zones.has_several() {
        texts.push(format!(
            "the loss of a zone, because there is only {}. If an attribute tells your zones apart, add `--var zone=meta.NAME`",
            some_of(zones.all().into_keys())
        ));
    } else if !zones.knows_servers() {
        texts.push(
            "whether the servers keep their majority. That needs `--like`, and for each server a `datacenter` that lies in one zone"
                .to_owned(),
        );
    }
    if let without @ 1.. = zones.of_nodes.iter().filter(|zone| zone.is_none()).count() {
        let nodes = counted(without, "node");
        texts.push(format!("the zone of {nodes} without that attribute"));
    }
    Vec::from_iter((texts.into_iter()).map(|text| RunFindingKind::NotTested.with(text)))
}

pub(super) fn tested(census: &Census, cases: &[CapacityCase]) -> RunFinding {
    let instances = census.instances.values();
    let jobs = BTreeSet::from_iter(instances.map(|instance| &instance.group.job));
    RunFindingKind::Tested.with(format!(
        "{} on {}, with {} of {}",
        counted(cases.len(), "case"),
        counted(census.nodes.len(), "node"),
        counted(census.instances.len(), "instance"),
        counted(jobs.len(), "job")
    ))
}

/// Completes the cases with what is true before any loss.
pub(super) fn result(
    effects: &Effects<'_>,
    zones: &Zones,
    cases: Vec<CapacityCase>,
) -> CapacityResult {
    let census = effects.census;
    let mut result = CapacityResult {
        cases,
        ..CapacityResult::default()
    };
    for (name, refusal) in &census.unplaced {
        let (kind, reason) = (EffectKind::Unplaced, refusal.reason.clone());
        (result.unplaced).push(effects.effect(name, kind, refusal.instances, reason));
    }

    for (node, zone) in census.nodes.iter().zip(&zones.of_nodes) {
        let percent = node.used.percent_of(node.stored.room());
        result.nodes.push(NodeUse {
            name: node.label.clone(),
            zone: zone.clone(),
            instances: node.instances.len(),
            cpu_percent: percent.cpu,
            memory_percent: percent.memory,
        });

        for (name, instances) in tally(node.instances.iter().map(|one| &one.group)) {
            let group = &census.groups[name];
            if group.scheduler == Scheduler::Service && group.instances == instances {
                result.on_one_node.push(LoneGroup {
                    name: name.clone(),
                    instances,
                    node: node.label.clone(),
                });
            }
        }
    }
    result.nodes.sort_by(|one, other| one.zone.cmp(&other.zone));
    // Several instances on one node are the surprise.
    (result.on_one_node).sort_by_key(|lone| (lone.instances == 1, lone.name.clone()));
    result
}
