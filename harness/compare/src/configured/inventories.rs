//! Chooses the inventories of two sides that are compared with each other.

use std::borrow::Cow;

use rehearse_nomad::inventory::Inventory;
use rehearse_scenario::report::Verdict;

use crate::outcome::{Area, Kind, Row};
use crate::side::{ComparisonSide, InventoryFile, Run};

/// The inventory of a side or of a run.
pub(super) type Recorded<'s> = Result<Cow<'s, Inventory>, NoInventory>;

/// Why there is none.
#[derive(Clone, Copy)]
pub(super) enum NoInventory {
    NotWritten,
    NotRun,
    Skipped,
    /// The report is of a format without it.
    NotStored,
}

impl NoInventory {
    /// `label` is the name of its side.
    pub(super) fn row(self, label: &str) -> Row {
        let (kind, why) = match self {
            Self::NotWritten => (
                Kind::NotRead,
                format!(
                    "in {label}: the last command that was to take an inventory has written none"
                ),
            ),
            Self::NotRun => (Kind::LeftOut, format!("it did not run in {label}")),
            Self::Skipped => (Kind::LeftOut, format!("it was skipped in {label}")),
            Self::NotStored => (
                Kind::NotRecorded,
                format!("in {label}: {}", super::EARLIER_VERSION),
            ),
        };
        Row::new(kind, Area::Configuration, "configuration and timers").because(why)
    }
}

/// Returns a pair for each scenario, which may have its own settings. An inventory without a run has no scenario, and
/// is compared with the other side's most usual cluster.
pub(super) fn pairs<'s>(
    here: &'s ComparisonSide,
    there: &'s ComparisonSide,
) -> Vec<(&'s str, [Recorded<'s>; 2])> {
    let mut pairs = Vec::new();
    if here.inventory.is_some() || there.inventory.is_some() {
        if let [Some(here), Some(there)] = [here, there].map(of_side) {
            pairs.push(("", [here, there]));
        }
        return pairs;
    }

    for (scenario, runs) in &here.runs {
        let others = there.runs.get(scenario);
        if let (Some(here), Some(there)) = (best(runs), others.and_then(|runs| best(runs))) {
            pairs.push((scenario.as_str(), [here, there].map(of_run)));
        }
    }
    pairs
}

fn of_side(side: &ComparisonSide) -> Option<Recorded<'_>> {
    match &side.inventory {
        Some(InventoryFile::Written(inventory)) => Some(Ok(Cow::Borrowed(inventory))),
        Some(InventoryFile::NotWritten) => Some(Err(NoInventory::NotWritten)),
        None => most_usual(side).map(of_run),
    }
}

fn of_run(run: &Run) -> Recorded<'_> {
    match run.report.to_inventory() {
        Some(inventory) => Ok(Cow::Owned(inventory)),
        None if run.report.not_run => Err(NoInventory::NotRun),
        None if run.report.verdict == Verdict::Skipped => Err(NoInventory::Skipped),
        None => Err(NoInventory::NotStored),
    }
}

fn most_usual(side: &ComparisonSide) -> Option<&Run> {
    let runs = side.runs.values().filter_map(|runs| best(runs));
    runs.clone().max_by_key(|run| {
        let own = &run.report.configuration;
        (
            own.is_some(),
            runs.clone()
                .filter(|other| other.report.configuration == *own)
                .count(),
        )
    })
}

/// Returns the newest run with a configuration, or else the newest one.
fn best(runs: &[Run]) -> Option<&Run> {
    runs.iter()
        .max_by_key(|run| (run.report.configuration.is_some(), &run.report.started_at))
}
