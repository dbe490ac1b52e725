//! What `rehearse inventory` says about the file that it has written.

use std::collections::BTreeMap;
use std::path::Path;

use rehearse_nomad::finding::{RunFindingKind, RunFindingSubject};
use rehearse_nomad::inventory::{Inventory, NodeGroupStates};
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::first_few;
use rehearse_nomad::readable::MachinesWithoutAgent;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::EngineInfo;
use serde::Serialize;

use crate::report::Verdict;

/// How many entries of a list the text shows.
const SHOWN_MAX: usize = 10;

#[derive(Serialize)]
pub struct InventorySummary {
    pub verdict: Verdict,
    cluster: String,
    engine: EngineInfo,
    servers: usize,
    clients: usize,
    not_read: Vec<Gap>,
    down: Vec<String>,
    nodes: Vec<NodeGroupStates>,
    without_agent: Vec<MachinesWithoutAgent>,
    pub file: String,
}

/// A part that was not read.
#[derive(Serialize)]
struct Gap {
    /// `configuration` or `node` of an agent, or a part of the cluster.
    part: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    agent: Option<String>,
    /// Nomad's name for the agent, if it has another one.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    why: String,
}

impl InventorySummary {
    pub fn of(inventory: &Inventory, file: &Path) -> Self {
        let details = inventory.details.as_ref();
        let down = details.iter().flat_map(|details| &details.down);
        let nodes = details.map(|details| details.nodes.clone());
        let without_agent = details.and_then(|details| details.without_agent.clone());
        let not_read = gaps(inventory);
        let of_gaps = not_read.iter().map(|_| Verdict::Inconclusive);
        Self {
            verdict: Verdict::combine(of_gaps.chain([Verdict::Passed])),
            cluster: inventory.cluster.clone(),
            engine: inventory.engine.clone(),
            servers: inventory.agents_of(Role::Server).count(),
            clients: inventory.agents_of(Role::Client).count(),
            not_read,
            down: down.cloned().collect(),
            nodes: nodes.unwrap_or_default(),
            without_agent: without_agent.unwrap_or_default(),
            file: file.display().to_string(),
        }
    }

    pub fn lines(&self) -> Vec<String> {
        let answer = match self.verdict {
            Verdict::Passed => "complete".to_owned(),
            _ => format!(
                "incomplete, {} not read",
                counted(self.not_read.len(), "part")
            ),
        };
        let mut lines = vec![format!(
            "{answer}: {} and {} of `{}`, {}",
            counted(self.servers, "server"),
            counted(self.clients, "client"),
            self.cluster,
            self.engine.label()
        )];
        lines.extend(shortened(
            "not read",
            self.not_read.iter().map(Gap::text).collect(),
        ));
        let down = self.down.iter().map(|name| format!("`{name}` is down"));
        lines.extend(shortened("left out", down.collect()));
        let unavailable = self.nodes.iter().filter(|nodes| !nodes.states.has_ready());
        let unavailable = unavailable.map(|nodes| format!("`{}` ({})", nodes.group, nodes.states));
        lines.extend(shortened("cannot take work", unavailable.collect()));
        let without_agent = self.without_agent.iter().map(|machines| {
            format!(
                "`{}` ({})",
                machines.group,
                first_few(3, &machines.instances)
            )
        });
        lines.extend(shortened("no agent", without_agent.collect()));
        lines.push(format!("wrote {}", self.file));
        lines
    }
}

impl Gap {
    fn text(&self) -> String {
        let Self { part, why, .. } = self;
        match (&self.agent, &self.name) {
            (Some(agent), Some(name)) => format!("{part} of {agent} (`{name}`): {why}"),
            (Some(agent), None) => format!("{part} of {agent}: {why}"),
            (None, _) => format!("{part}: {why}"),
        }
    }
}

fn gaps(inventory: &Inventory) -> Vec<Gap> {
    let mut names = BTreeMap::new();
    for finding in &inventory.findings {
        if finding.kind == RunFindingKind::Machine
            && let [
                RunFindingSubject::Machine(agent),
                RunFindingSubject::Machine(name),
                ..,
            ] = &finding.subjects[..]
            && agent != name
        {
            names.insert(agent.as_str(), name.clone());
        }
    }
    let details = inventory.details.as_ref();
    let mut gaps = Vec::new();
    for (part, why) in details.iter().flat_map(|details| &details.not_read) {
        gaps.push(Gap {
            part: part.clone(),
            agent: None,
            name: None,
            why: why.clone(),
        });
    }
    for (part, agents) in [
        ("configuration", Some(&inventory.configuration)),
        ("node", details.map(|details| &details.machines)),
    ] {
        for unread in agents.iter().flat_map(|agents| &agents.not_read) {
            gaps.push(Gap {
                part: part.to_owned(),
                agent: Some(unread.agent.to_string()),
                name: names.get(unread.agent.as_str()).cloned(),
                why: unread.why.clone(),
            });
        }
    }
    gaps
}

fn shortened(label: &str, mut entries: Vec<String>) -> Vec<String> {
    if entries.len() > SHOWN_MAX {
        let more = entries.split_off(SHOWN_MAX).len();
        entries.push(format!("{more} more, which the file lists"));
    }
    let lines = entries.iter().map(|entry| format!("  {label}: {entry}"));
    lines.collect()
}
