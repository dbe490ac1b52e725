//! Which of the results in a report directory count. The directory keeps those of all commands, and a run that did not
//! start leaves nothing there. So each command first records what it was asked for, and then where its results are.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use rehearse_scenario::files::{ReportFolderError, write_whole};
use rehearse_scenario::report::{self, Report};
use serde::{Deserialize, Serialize};

pub(super) const FILE: &str = "last-results.json";

/// What the last command for each scenario has left in a report directory.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct LastResults {
    /// The directory of each run, relative to the report directory. `None` for a run that has left no result.
    pub(super) scenarios: BTreeMap<String, Vec<Option<PathBuf>>>,
    /// Whether the last command that was to take an inventory has written none.
    pub(super) lacks_inventory: bool,
}

impl LastResults {
    /// Records that these scenarios are about to run, so that their earlier results no longer count.
    pub fn begin_runs<'s>(
        folder: &Path,
        scenarios: impl IntoIterator<Item = &'s str>,
    ) -> Result<(), ReportFolderError> {
        Self::update(folder, |last| {
            for scenario in scenarios {
                last.scenarios.insert(scenario.to_owned(), vec![None]);
            }
        })
    }

    /// Records all reports of a command. A planned scenario has none if it was not needed after all.
    pub fn record_runs<'s>(
        folder: &Path,
        planned: impl IntoIterator<Item = &'s str>,
        reports: &[Report],
    ) -> Result<(), ReportFolderError> {
        let mut scenarios = BTreeMap::from_iter(
            planned
                .into_iter()
                .map(|name| (name.to_owned(), Vec::new())),
        );
        for report in reports {
            let evidence = report.evidence.as_ref().map(Path::new);
            let inside = evidence.and_then(|path| path.strip_prefix(folder).ok());
            let runs = scenarios.entry(report.scenario.clone()).or_default();
            runs.push(inside.map(Path::to_owned));
        }

        // Each run takes an inventory, too.
        let has_inventory = reports.iter().any(|run| run.configuration.is_some());
        Self::update(folder, |last| {
            last.scenarios.extend(scenarios);
            last.lacks_inventory &= !has_inventory;
        })
    }

    /// Records that an inventory is about to be taken, so that the earlier one no longer counts.
    pub fn begin_inventory(folder: &Path) -> Result<(), ReportFolderError> {
        Self::update(folder, |last| last.lacks_inventory = true)
    }

    pub(crate) fn record_inventory(folder: &Path) -> Result<(), ReportFolderError> {
        Self::update(folder, |last| last.lacks_inventory = false)
    }

    /// A directory without the file was put together by hand or by an earlier release. All its results count.
    pub(super) fn read(folder: &Path) -> io::Result<Self> {
        match rehearse_hcl::encoding::read_json_text(&folder.join(FILE)) {
            Ok(text) => Ok(serde_json::from_str(&text)?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(error),
        }
    }

    fn update(folder: &Path, change: impl FnOnce(&mut Self)) -> Result<(), ReportFolderError> {
        let path = folder.join(FILE);
        let before = match Self::read(folder) {
            Ok(before) => before,
            Err(source) => return Err(ReportFolderError { path, source }),
        };

        let mut after = before.clone();
        change(&mut after);
        if after == before {
            return Ok(());
        }
        write_whole(&path, &report::to_json(&after))
    }
}
