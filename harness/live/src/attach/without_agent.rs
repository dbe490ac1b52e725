//! Finds the machines that run without an agent. Nomad cannot list a client that has never started.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::readable::MachinesWithoutAgent;
use time::{Duration, OffsetDateTime};

use super::agents::{LiveAgentInfo, LiveAgents};
use crate::aws::{AwsClient, Ec2Instance, GROUP_TAG, InstanceState};

/// How long a machine may take to boot, and to install and start its agent.
const STARTS_WITHIN: Duration = Duration::minutes(10);

/// The agents must be matched with the machines. `declared` has the IDs of those that Terraform's outputs name as agents.
pub(super) async fn find(
    live_agents: &LiveAgents,
    machines: &[Ec2Instance],
    declared: &[&str],
    aws: &AwsClient,
) -> Vec<MachinesWithoutAgent> {
    let with_agent = instance_ids(&live_agents.agents);
    let mut for_nomad = instance_ids(&live_agents.down);
    for_nomad.extend(&with_agent);
    for_nomad.extend(declared);

    let mut nomad_groups = BTreeSet::new();
    let mut candidates = Vec::new();
    for machine in machines {
        if for_nomad.contains(machine.id.as_str()) {
            nomad_groups.insert(group_of(machine));
        }
        if machine.state == InstanceState::Running && !with_agent.contains(machine.id.as_str()) {
            candidates.push(machine);
        }
    }

    let ids = Vec::from_iter(candidates.iter().map(|machine| machine.id.as_str()));
    let launch_times = aws.launch_times(&ids).await;
    let now = OffsetDateTime::now_utc();
    let mut by_group: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for machine in candidates {
        let launched = launch_times.get(&machine.id);
        let is_booting = launched.is_some_and(|launched| now - *launched < STARTS_WITHIN);
        if !is_booting {
            let instances = by_group.entry(group_of(machine)).or_default();
            instances.push(machine.id.clone());
        }
    }

    by_group
        .into_iter()
        .map(|(group, instances)| MachinesWithoutAgent {
            group: group.to_owned(),
            instances,
            is_for_nomad: nomad_groups.contains(group),
        })
        .collect()
}

fn instance_ids(agents: &[LiveAgentInfo]) -> BTreeSet<&str> {
    agents
        .iter()
        .filter_map(|agent| agent.instance_id.as_deref())
        .collect()
}

fn group_of(machine: &Ec2Instance) -> &str {
    let tags = &machine.tags;
    let name = tags.get(GROUP_TAG).or(tags.get("Name"));
    name.filter(|name| !name.is_empty()).unwrap_or(&machine.id)
}
