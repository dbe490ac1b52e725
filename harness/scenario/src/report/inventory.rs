//! The inventory that a run takes at its start. Its parts are fields of the report.

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::secrets::RunSecrets;

use super::Report;

impl Report {
    /// Takes over an inventory. The report then also lists the agents that a run leaves alone.
    pub fn add_inventory(&mut self, inventory: Inventory) {
        // The inventory has the names of all machines, and the report only those of the run's agents.
        self.findings
            .retain(|found| found.kind != RunFindingKind::Machine);
        // The report's own list of the settings from before `--from` must not be continued by a second one.
        let has_originals = self.all(RunFindingKind::Original).next().is_some();
        let mut findings = inventory.findings;
        findings.retain(|found| match found.kind {
            RunFindingKind::Original => !has_originals,
            _ => !self.findings.contains(found),
        });

        self.findings.append(&mut findings);
        self.agents = inventory.agents;
        self.configuration = Some(inventory.configuration);
        self.inventory = inventory.details;
        self.certificates = inventory.certificates;
        self.twin = inventory.twin;
    }

    /// Returns `None` if the run has taken none.
    pub fn to_inventory(&self) -> Option<Inventory> {
        Some(Inventory {
            configuration: self.configuration.clone()?,
            cluster: self.cluster.clone(),
            taken_at: self.started_at.clone(),
            engine: self.engine.clone(),
            agents: self.agents.clone(),
            findings: self.findings.clone(),
            details: self.inventory.clone(),
            certificates: self.certificates.clone(),
            twin: self.twin.clone(),
            tokens: RunSecrets::default(),
        })
    }
}
