//! Everything that Nomad's API shows of how a cluster is set up. Taking it only reads.
//!
//! The keys that [`Configuration`] has keep their names from configuration files. All others are named as in the API, so a
//! new setting of Nomad needs no change here.

pub(crate) mod flatten;
mod made_up;
mod read;
mod summary;
mod target;

use std::collections::BTreeMap;

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::inventory::InventoryDetails;
use rehearse_nomad::readable::ClusterOutline;
use serde_json::Value;

pub use self::summary::InventorySummary;
use crate::report::{AgentReport, Configuration, Report};

/// An inventory is stored as a report without steps. This is its scenario: no real one can have that name.
pub(crate) const WITHOUT_RUN: &str = "(inventory)";

/// Values by their dotted paths.
pub(crate) type Settings = BTreeMap<String, Value>;

#[derive(Clone)]
pub struct Inventory {
    pub(crate) outline: ClusterOutline,
    pub(crate) configuration: Configuration,
    /// `None` for simulated agents.
    pub(crate) details: Option<InventoryDetails>,
}

impl Inventory {
    /// Puts it into a report. That then also lists the agents which a run leaves alone.
    pub(crate) fn add_to(self, report: &mut Report) {
        let agents = self.outline.agents.into_iter().map(|agent| AgentReport {
            name: agent.name,
            role: agent.role,
            arch: agent.arch,
            emulated: agent.emulated,
        });
        report.agents = agents.collect();
        let mut findings = self.outline.findings;
        if report.all(RunFindingKind::Original).next().is_some() {
            findings.retain(|finding| finding.kind != RunFindingKind::Original);
        }
        report
            .findings
            .retain(|finding| finding.kind != RunFindingKind::Machine);
        findings.retain(|finding| {
            finding.kind == RunFindingKind::Machine || !report.findings.contains(finding)
        });
        report.findings.append(&mut findings);
        report.configuration = Some(self.configuration);
        report.inventory = self.details;
    }
}
