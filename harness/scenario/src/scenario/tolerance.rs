//! `tolerates`: a loss after which the cluster must go on. If counting its agents shows that it cannot, the run fails
//! before its first step, so no fault is injected and no time limit has to pass.

use hcl_edit::Span as _;
use hcl_edit::structure::Block;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::Target;
use serde::{Deserialize, Serialize};

use super::reader::Reader;
use super::{Scenario, agents_per_region};
use crate::pick::{AgentSelector, ClusterLocations, ClusterZones};

/// What a cluster must be able to lose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ToleratedLoss {
    /// Any one server.
    Server,
    /// Any one zone.
    Zone,
}

impl Reader<'_> {
    pub(super) fn parse_tolerated_loss(&mut self, scenario: &Block) -> Option<ToleratedLoss> {
        let value = &scenario.body.get_attribute("tolerates")?.value;
        match serde_json::from_value(self.evaluate(value)?) {
            Ok(loss) => Some(loss),
            Err(_) => self.refuse(value.span(), "`tolerates` takes `\"server\"` or `\"zone\"`"),
        }
    }
}

impl Scenario {
    /// Returns why it fails on any cluster with this many servers.
    pub fn failure_with_servers(&self, servers: usize) -> Option<String> {
        if self.tolerates != Some(ToleratedLoss::Server) || keeps_majority(servers, 1) {
            return None;
        }
        Some(format!(
            "the cluster has {}, so it has no leader after the loss of one: a leader needs more than half of \
             the servers. Three servers can lose one",
            counted(servers, "server")
        ))
    }

    /// Returns why it fails on this cluster, whatever its steps do. This only reads.
    pub async fn certain_failure(&self, target: &dyn Target) -> Option<String> {
        if self.tolerates == Some(ToleratedLoss::Zone) {
            return fatal_zones(&read_zones(target).await?, target);
        }
        self.failure_with_servers(agents_per_region(target, Role::Server))
    }

    /// Returns why this cluster's zones do not suit it, to complete "the scenario ...". This only reads.
    pub async fn missing_zones(&self, target: &dyn Target) -> Option<String> {
        let mut picks = self.all_steps().into_iter().map(|step| step.agents());
        let has_loop = picks.any(|pick| pick == Some(AgentSelector::Zones));
        if !has_loop && self.tolerates != Some(ToleratedLoss::Zone) {
            return None;
        }
        read_zones(target).await?.obstacle()
    }
}

/// Returns `None` if the servers do not answer. The run then finds that the cluster is not healthy.
async fn read_zones(target: &dyn Target) -> Option<ClusterZones> {
    let agents = AgentDirectory::of(target).of_region(None);
    let locations = Box::pin(ClusterLocations::read_with_zones(target, &agents)).await;
    Some(locations.ok()?.zones())
}

pub(crate) fn keeps_majority(servers: usize, lost: usize) -> bool {
    2 * lost < servers
}

/// Names the zones without which there is no leader, or no node.
fn fatal_zones(zones: &ClusterZones, target: &dyn Target) -> Option<String> {
    // One zone may only mean that the real ones are unknown.
    if zones.known.len() < 2 {
        return None;
    }

    let is_server = |name: &&AgentName| {
        target
            .agent(name)
            .is_some_and(|agent| agent.role == Role::Server)
    };
    let is_node = |name: &&AgentName| target.runs_tasks(name);
    let everyone = zones.known.values().flatten().chain(&zones.unknown);
    let all_servers = everyone.clone().filter(is_server).count();
    let all_nodes = everyone.filter(is_node).count();

    let mut problems = Vec::new();
    for (zone, agents) in &zones.known {
        let servers = Vec::from_iter(agents.iter().filter(is_server));
        if !keeps_majority(all_servers, servers.len()) {
            problems.push(format!(
                "the cluster has no leader after the loss of zone `{zone}`, which has {} of its {} ({})",
                servers.len(),
                counted(all_servers, "server"),
                quoted(&servers)
            ));
        } else if all_nodes > 0 && agents.iter().filter(is_node).count() == all_nodes {
            problems.push(format!(
                "no job can run after the loss of zone `{zone}`, which has all clients"
            ));
        }
    }
    (!problems.is_empty()).then(|| problems.join("; "))
}
