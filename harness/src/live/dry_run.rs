//! Stores what a dry run has shown, so that the same command with `--yes` does no more than that.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;
use std::time::{Duration, SystemTime};

use rehearse_scenario::guard::Shown;
use serde::{Deserialize, Serialize};

use super::{PlannedRun, Session};
use crate::failure::Failure;
use crate::runs::ScenarioRun;

/// After this time, `--yes` plans as it does without a dry run.
const BINDS_FOR: Duration = Duration::from_secs(24 * 3600);

#[derive(Serialize, Deserialize)]
struct DryRun {
    at: SystemTime,
    /// Whether `stop` was to stop only the service, because of other jobs.
    keeps_machines_on: bool,
    plans: Vec<Shown>,
}

/// Returns the dry runs that still bind, by their commands.
fn read(file: &Path) -> Result<BTreeMap<String, DryRun>, String> {
    let text = match std::fs::read_to_string(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(BTreeMap::new()),
        text => text.map_err(|error| error.to_string())?,
    };
    let mut all: BTreeMap<String, DryRun> =
        serde_json::from_str(&text).map_err(|error| error.to_string())?;
    all.retain(|_, dry_run| dry_run.at.elapsed().unwrap_or_default() < BINDS_FOR);
    Ok(all)
}

impl Session<'_> {
    /// Plans all scenarios. This changes nothing in the cluster.
    pub async fn plan_all(&mut self, runs: &[ScenarioRun]) -> Result<Vec<PlannedRun>, Failure> {
        let (file, command) = (self.survey.folder.dry_runs_file(), self.command(runs));
        let mut stored = match read(&file) {
            Err(why) if !self.request.is_dry_run => {
                let problem = format!(
                    "cannot read the last dry run in `{}`: {why}",
                    file.display()
                );
                return Err(
                    Failure::environment(problem).hint("run this command without `--yes` first")
                );
            }
            stored => stored.unwrap_or_default(),
        };
        let binding = stored.remove(&command).filter(|_| !self.request.is_dry_run);
        if binding
            .as_ref()
            .is_some_and(|dry_run| dry_run.keeps_machines_on)
        {
            self.keep_machines_on();
        }
        let mut plans = Vec::new();
        for (number, run) in runs.iter().enumerate() {
            let shown = binding
                .as_ref()
                .and_then(|dry_run| dry_run.plans.get(number));
            plans.push(self.plan(run, shown).await?);
        }
        if self.request.is_dry_run {
            let shown = plans
                .iter()
                .map(|plan| Shown::new(&plan.limits, plan.skipped.is_some()));
            let dry_run = DryRun {
                at: SystemTime::now(),
                keeps_machines_on: self.has_reason_to_keep_machines_on(),
                plans: shown.collect(),
            };
            stored.insert(command, dry_run);
            crate::runner::write_whole(&file, &crate::report::to_json(&stored))
                .map_err(Failure::environment)?;
        }
        Ok(plans)
    }

    /// Returns all of the command that a plan depends on. Seeds and output options are no part of that.
    fn command(&self, runs: &[ScenarioRun]) -> String {
        let request = &self.request;
        let jobs = self
            .application
            .iter()
            .flat_map(|application| &application.jobs);
        let command = serde_json::json!({
            "scenarios": Vec::from_iter(runs.iter().map(|run| &run.scenario.name)),
            "jobs": BTreeSet::from_iter(jobs.map(|job| &job.id)),
            "replace_job": request.replaceable,
            "named": request.has_names,
            "machines": self.cluster.machines().is_some(),
            "stop_machines": request.stop_machines,
            "allow_commands": request.allow_commands,
        });
        command.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dry_run_binds_for_a_day_and_a_damaged_one_is_not_taken_for_none() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("dry-runs.json");
        assert!(read(&file).unwrap().is_empty());
        let aged = [23, 25].map(|hours| {
            let at = SystemTime::now() - Duration::from_secs(hours * 3600);
            (
                hours.to_string(),
                DryRun {
                    at,
                    keeps_machines_on: false,
                    plans: Vec::new(),
                },
            )
        });
        std::fs::write(&file, crate::report::to_json(&BTreeMap::from(aged))).unwrap();
        assert_eq!(Vec::from_iter(read(&file).unwrap().into_keys()), ["23"]);
        std::fs::write(&file, "{").unwrap();
        assert!(read(&file).is_err());
    }
}
