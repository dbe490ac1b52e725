//! Groups the agents of two clusters by role, node pool and class.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::spec::Role;

use super::cluster::{ComparedAgent, ComparedCluster, Placement};

/// Agents of both sides that should be alike.
pub(super) struct Peers<'a> {
    pub sides: [Vec<&'a ComparedAgent<'a>>; 2],
    /// How many more agents of each side may belong to them.
    pub unplaced: [usize; 2],
    /// The side that has none of this pool and class. All its agents of the role stand in for them.
    pub lacking: Option<usize>,
}

type ByPlacement<'a> = BTreeMap<Option<&'a Placement>, [Vec<&'a ComparedAgent<'a>>; 2]>;

/// Lets a machine have the same names on both sides, if only one side has asked AWS for its instance.
pub(super) fn share_instances(clusters: &mut [ComparedCluster<'_>; 2]) {
    if !clusters.iter().all(|cluster| cluster.is_live) {
        return;
    }

    let instances = clusters.each_ref().map(|cluster| {
        let machines = cluster.agents.iter().map(|agent| agent.machine);
        BTreeMap::from_iter(machines.map(|machine| (machine.node, machine.instance)))
    });
    for (cluster, of_other_side) in clusters.iter_mut().zip(instances.iter().rev()) {
        for agent in &mut cluster.agents {
            let theirs = of_other_side.get(agent.machine.node).copied().flatten();
            agent.machine.instance = agent.machine.instance.or(theirs);
        }
    }
}

fn with_role<'a>(
    cluster: &'a ComparedCluster<'a>,
    role: Option<Role>,
) -> Vec<&'a ComparedAgent<'a>> {
    cluster
        .agents
        .iter()
        .filter(|agent| agent.role == role)
        .collect()
}

fn by_placement<'a>(clusters: &'a [ComparedCluster<'a>; 2], role: Option<Role>) -> ByPlacement<'a> {
    let mut groups = ByPlacement::new();
    for (side, cluster) in clusters.iter().enumerate() {
        for agent in with_role(cluster, role) {
            groups.entry(agent.placement.as_ref()).or_default()[side].push(agent);
        }
    }
    groups
}

pub(super) fn groups<'a>(clusters: &'a [ComparedCluster<'a>; 2]) -> Vec<Peers<'a>> {
    let mut all = Vec::new();
    for role in [None, Some(Role::Server), Some(Role::Client)] {
        let mut groups = by_placement(clusters, role);
        let mut rest = groups.remove(&None).unwrap_or_default();
        let unplaced = rest.each_ref().map(Vec::len);
        for [here, there] in groups.into_values() {
            if here.is_empty() || there.is_empty() {
                rest[0].extend(here);
                rest[1].extend(there);
            } else {
                all.push(Peers {
                    sides: [here, there],
                    unplaced,
                    lacking: None,
                });
            }
        }
        if rest[1].is_empty() && unplaced[0] == 0 && clusters.iter().all(|cluster| cluster.is_live)
        {
            // A group that has scaled to zero differs only in its size.
            let machines =
                BTreeSet::from_iter(clusters[1].agents.iter().map(|agent| agent.machine));
            rest[0].retain(|agent| machines.contains(&agent.machine));
        }
        // A wrong class must not take an agent out of the comparison.
        if rest.iter().any(|agents| !agents.is_empty()) {
            let lacking = rest.iter().position(Vec::is_empty);
            if let Some(side) = lacking {
                rest[side] = with_role(&clusters[side], role);
            }
            all.push(Peers {
                sides: rest,
                unplaced: [0; 2],
                lacking,
            });
        }
    }
    all
}

/// A twin stands for all clients of its original, but only for as many servers as it has.
fn count(cluster: &ComparedCluster<'_>, role: Role) -> usize {
    match (
        role,
        cluster.twin_origin().and_then(|origin| origin.servers),
    ) {
        (Role::Server, Some(servers)) => servers,
        _ => with_role(cluster, Some(role)).len(),
    }
}

/// Returns the numbers of agents, with keys such as `servers` or `clients.POOL.CLASS`.
pub(super) fn sizes<'a>(clusters: &'a [ComparedCluster<'a>; 2]) -> Vec<(String, [usize; 2])> {
    let mut sizes = Vec::new();
    for role in [Role::Server, Role::Client] {
        let groups = by_placement(clusters, Some(role));
        let is_plain = groups
            .keys()
            .flatten()
            .all(|(pool, class)| pool == "default" && class.is_none());
        let totals = clusters.each_ref().map(|cluster| count(cluster, role));
        if role == Role::Server || is_plain {
            sizes.push((format!("{role}s"), totals));
            continue;
        }
        let unplaced = groups
            .get(&None)
            .map_or([0; 2], |sides| sides.each_ref().map(Vec::len));
        for (placement, sides) in groups {
            let key = match placement {
                Some((pool, Some(class))) => format!("{role}s.{pool}.{class}"),
                Some((pool, None)) => format!("{role}s.{pool}"),
                None => continue,
            };
            // An agent that was not read may be the one that a group lacks.
            let counts = sides.each_ref().map(Vec::len);
            sizes.push((
                key,
                [0, 1].map(|side| {
                    counts[1 - side].clamp(counts[side], counts[side] + unplaced[side])
                }),
            ));
        }
        if totals[0] != totals[1] && sizes.iter().all(|(_, counts)| counts[0] == counts[1]) {
            sizes.push((format!("{role}s"), totals));
        }
    }
    sizes
}
