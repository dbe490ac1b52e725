//! Stores an inventory beside the reports of runs.

use std::path::Path;

use rehearse_nomad::inventory::{FILE, Inventory};
use rehearse_nomad::secrets::RunSecrets;
use rehearse_scenario::files::{ReportFolderError, write_whole};
use rehearse_scenario::inventory::InventorySummary;
use rehearse_scenario::runner::hide;

use crate::LastResults;

/// Writes an inventory into a report directory, without these secrets.
pub fn store_inventory(
    mut inventory: Inventory,
    reports: &Path,
    mut secrets: RunSecrets,
) -> Result<InventorySummary, ReportFolderError> {
    secrets.add_all(&inventory.tokens);
    hide::in_inventory(&secrets, &mut inventory);

    let file = reports.join(FILE);
    let summary = InventorySummary::of(&inventory, &file);
    write_whole(&file, &inventory.into_json())?;
    LastResults::record_inventory(reports)?;
    Ok(summary)
}
