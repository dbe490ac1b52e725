//! Keeps the settings of the server that `--from` adds to a configuration with only clients from being taken for the
//! user's.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::readable::{ClusterOutline, ListedAgent, NodeId};
use rehearse_nomad::setting::SettingPath;
use rehearse_nomad::spec::Role;

use crate::report::{Configuration, NotRead};

const OF_AGENT: &str = "it has default settings, because `--from` has not found yours";
const OF_SERVERS: &str = "servers have default settings, because `--from` has not found yours";
/// The parts in Raft that start with the servers' settings.
const SET_BY_SERVERS: [&str; 2] = ["autopilot", "scheduler"];

/// Records all that comes from these agents as not read.
pub(super) fn forget_agents(outline: &ClusterOutline, inventory: &mut Inventory) {
    let findings = outline.findings.iter();
    let made_up = findings.filter(|finding| finding.kind == RunFindingKind::MadeUpAgents);
    let names: Vec<&str> = made_up.flat_map(RunFinding::machines).collect();

    for agent in &outline.agents {
        if !names.contains(&agent.name.as_str()) {
            continue;
        }
        forget(&mut inventory.configuration, agent);
        let Some(details) = &mut inventory.details else {
            continue;
        };
        match agent.node {
            NodeId::Absent => remove(&mut details.machines, agent),
            _ => forget(&mut details.machines, agent),
        }
        if agent.role == Role::Server {
            details
                .cluster
                .retain(|key, _| !SettingPath::parse(key).is_in_any(&SET_BY_SERVERS));
            for part in SET_BY_SERVERS {
                details
                    .not_read
                    .insert(part.to_owned(), OF_SERVERS.to_owned());
            }
        }
    }
}

fn forget(configuration: &mut Configuration, agent: &ListedAgent) {
    remove(configuration, agent);
    configuration.not_read.push(NotRead {
        agent: agent.name.clone(),
        why: OF_AGENT.to_owned(),
    });
}

fn remove(configuration: &mut Configuration, agent: &ListedAgent) {
    for group in &mut configuration.agents {
        group.names.retain(|name| *name != agent.name);
    }
    configuration.agents.retain(|group| !group.names.is_empty());
    configuration
        .not_read
        .retain(|unread| unread.agent != agent.name);
}
