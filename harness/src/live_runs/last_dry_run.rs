//! Stores what a dry run has shown, so that a scenario with `--yes` needs one, and does no more than its last.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;
use std::time::{Duration, SystemTime};

use rehearse_job_test::RunPurpose;
use rehearse_scenario::guard::DryRunPlan;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::{LiveSession, PlannedRun};
use crate::failure::Failure;
use crate::job_test::JobsUnderTest;
use crate::runs::ScenarioRun;

/// After this time, `--yes` needs a new dry run.
const BINDS_FOR: Duration = Duration::from_hours(24);

/// All of a command that its plans depend on. Seeds and output options are no part of that.
#[derive(Default, Serialize, Deserialize)]
struct Command {
    /// The name of each run.
    scenarios: Vec<String>,
    #[serde(flatten)]
    options: Options,
}

/// A dry run says nothing about a run for which these differ.
#[derive(Default, PartialEq, Serialize, Deserialize)]
struct Options {
    jobs: BTreeSet<String>,
    replace_job: BTreeSet<String>,
    named: bool,
    machines: bool,
    stop_machines: bool,
    allow_commands: bool,
}

#[derive(Serialize, Deserialize)]
struct DryRun {
    /// The file has it as the key, in JSON.
    #[serde(skip)]
    command: Command,
    at: SystemTime,
    /// Whether `stop` was to stop only the service, because of other jobs.
    keeps_machines_on: bool,
    /// One for each of the command's scenarios.
    plans: Vec<DryRunPlan>,
}

impl DryRun {
    /// Returns what it has shown of a scenario. `app` runs one several times, each for another job: the digest tells
    /// these apart, or else the number of `earlier` runs with this name.
    fn shown(&self, name: &str, digest: &str, earlier: usize) -> Option<&DryRunPlan> {
        let all = self.command.scenarios.iter().zip(&self.plans);
        let own = all
            .filter(|(other, _)| *other == name)
            .map(|(_, plan)| plan);
        let same = own
            .clone()
            .find(|plan| plan.digest.as_deref() == Some(digest));
        same.or_else(|| own.cycle().nth(earlier))
    }
}

impl Command {
    /// Returns the last dry run of each scenario.
    fn last_dry_runs<'a>(
        &self,
        stored: &'a BTreeMap<String, DryRun>,
    ) -> BTreeMap<&str, &'a DryRun> {
        let mut last = BTreeMap::new();
        for name in &self.scenarios {
            let own = stored.values().filter(|DryRun { command, .. }| {
                command.options == self.options && command.scenarios.contains(name)
            });
            if let Some(dry_run) = own.max_by_key(|dry_run| dry_run.at) {
                last.insert(name.as_str(), dry_run);
            }
        }
        last
    }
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
    for (key, dry_run) in &mut all {
        dry_run.command = serde_json::from_str(key).map_err(|error| error.to_string())?;
    }
    Ok(all)
}

/// Returns a digest of each run's steps and jobs, as the user has given them. The planned steps would not do: they have
/// random names, and depend on the cluster.
fn digests(
    runs: &[ScenarioRun],
    jobs_under_test: Option<&JobsUnderTest>,
) -> Result<Vec<String>, Failure> {
    let (mut of_jobs, mut aim) = (Sha256::new(), None);
    if let Some(jobs_under_test) = jobs_under_test {
        let tests = &jobs_under_test.tests;
        of_jobs.update(json!([jobs_under_test.texts()?, tests.requests, tests.check]).to_string());
        aim = tests.aim.as_ref();
    }
    let mut digests = Vec::new();
    for ScenarioRun { scenario, part, .. } in runs {
        let values = Vec::from_iter(scenario.variables.iter().map(|variable| &variable.value));
        // For `app`, `--aim` only leaves out parts.
        let aim = aim.filter(|_| *part == RunPurpose::Alone);
        let given = json!([scenario.steps, scenario.clients, values, part, aim]);
        let digest = of_jobs.clone().chain_update(given.to_string()).finalize();
        digests.push(hex::encode(digest));
    }
    Ok(digests)
}

fn without_dry_run(name: &str) -> Failure {
    Failure::input_line(&format!(
        "nothing was changed, because `{name}` needs a dry run: this computer has none from the last 24 hours with these options and jobs"
    ))
    .hint("run this command without `--yes` first, and read its plan")
}

impl LiveSession<'_> {
    /// Plans all scenarios. With `--yes`, it fails unless a dry run binds each. This changes nothing in the cluster.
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
        let mut binding = BTreeMap::new();
        if !self.request.is_dry_run {
            binding = command.last_dry_runs(&stored);
        }
        if binding.values().any(|dry_run| dry_run.keeps_machines_on) {
            self.keep_machines_on();
        }
        let mut plans: Vec<PlannedRun> = Vec::new();
        for (run, digest) in runs.iter().zip(digests(runs, self.request.watched)?) {
            let name = run.scenario.name.as_str();
            let earlier = plans
                .iter()
                .filter(|plan| plan.run.scenario.name == name)
                .count();
            let shown = binding
                .get(name)
                .and_then(|dry_run| dry_run.shown(name, &digest, earlier));
            if shown.is_none() && !self.request.is_dry_run {
                return Err(without_dry_run(name));
            }
            plans.push(self.plan(run, digest, shown).await?);
        }
        if self.request.is_dry_run {
            let shown = plans
                .iter()
                .map(|plan| DryRunPlan::new(&plan.limits, plan.skipped.is_some()));
            let dry_run = DryRun {
                command,
                at: SystemTime::now(),
                keeps_machines_on: self.has_reason_to_keep_machines_on(),
                plans: shown.collect(),
            };
            stored.insert(json!(dry_run.command).to_string(), dry_run);
            rehearse_scenario::files::write_whole(
                &file,
                &rehearse_scenario::report::to_json(&stored),
            )
            .map_err(Failure::environment)?;
        }
        Ok(plans)
    }

    fn command(&self, runs: &[ScenarioRun]) -> Command {
        let request = &self.request;
        let jobs = self
            .scenario_jobs
            .iter()
            .flat_map(|scenario_jobs| &scenario_jobs.jobs);
        Command {
            scenarios: runs.iter().map(|run| run.scenario.name.clone()).collect(),
            options: Options {
                jobs: jobs.map(|job| job.id.clone()).collect(),
                replace_job: request.replaceable.iter().cloned().collect(),
                named: request.has_names,
                machines: self.cluster.machines().is_some(),
                stop_machines: request.stop_machines,
                allow_commands: request.allow_commands,
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use rehearse_job::JobName;
    use rehearse_scenario::guard::DryRunLimits;

    use super::*;

    fn command(names: &str) -> Command {
        Command {
            scenarios: names.split(' ').map(str::to_owned).collect(),
            options: Options::default(),
        }
    }

    /// Returns a dry run with its key. The digest of each plan is its position.
    fn dry_run(names: &str, hours_ago: u64) -> (String, DryRun) {
        let command = command(names);
        let limits = (0..command.scenarios.len()).map(|position| DryRunLimits {
            digest: position.to_string(),
            ..DryRunLimits::default()
        });
        let dry_run = DryRun {
            command,
            at: SystemTime::now() - Duration::from_secs(hours_ago * 3600),
            keeps_machines_on: false,
            plans: limits
                .map(|limits| DryRunPlan::new(&limits, false))
                .collect(),
        };
        (json!(dry_run.command).to_string(), dry_run)
    }

    fn read_text(text: &str) -> Result<BTreeMap<String, DryRun>, String> {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("dry-runs.json");
        assert!(read(&file).unwrap().is_empty());
        std::fs::write(&file, text).unwrap();
        read(&file)
    }

    #[test]
    fn a_scenario_is_bound_for_a_day_by_its_last_dry_run_with_the_same_options() {
        let all = [
            dry_run("a b", 23),
            dry_run("b", 1),
            dry_run("c b", 2),
            dry_run("d", 25),
        ];
        let stored = read_text(&json!(BTreeMap::from(all)).to_string()).unwrap();
        let mut command = command("d b a");
        let last = command.last_dry_runs(&stored);
        assert_eq!(last["a"].command.scenarios, ["a", "b"]);
        assert_eq!(last["b"].command.scenarios, ["b"]);
        assert_eq!(last.len(), 2);
        command.options.stop_machines = true;
        assert!(command.last_dry_runs(&stored).is_empty());
    }

    #[test]
    fn a_damaged_dry_run_is_not_taken_for_none() {
        assert!(read_text("{").is_err());
        assert!(read_text(&json!({ "{": dry_run("a", 1).1 }).to_string()).is_err());
    }

    #[test]
    fn runs_with_one_name_are_told_apart_by_their_digests_or_their_order() {
        let (_, dry_run) = dry_run("a b a", 1);
        for (digest, earlier, position) in
            [("2", 0, "2"), ("1", 0, "0"), ("x", 1, "2"), ("x", 2, "0")]
        {
            let shown = dry_run.shown("a", digest, earlier).unwrap();
            assert_eq!(shown.digest.as_deref(), Some(position));
        }
    }

    const STORED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stored");

    /// Returns the dry runs that a release has stored, as if they were new.
    fn stored_by(release: &str) -> BTreeMap<String, DryRun> {
        let file = format!("{STORED}/{release}/dry-runs.json");
        let mut all: BTreeMap<String, serde_json::Value> =
            serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
        for dry_run in all.values_mut() {
            dry_run["at"] = json!(SystemTime::now());
        }
        read_text(&json!(all).to_string()).unwrap()
    }

    fn digest_of(script: &str) -> String {
        let scenario = rehearse_scenario::scenario::read("drain", script, None, &BTreeMap::new());
        let run = ScenarioRun::alone(scenario.unwrap(), String::new(), 0);
        digests(&[run], None).unwrap().remove(0)
    }

    #[test]
    fn a_stored_digest_allows_the_same_steps_and_no_others() {
        let stored = stored_by("80f090ea");
        let mut command = command("drain");
        command.options.named = true;
        let dry_run = command.last_dry_runs(&stored)["drain"];
        let script =
            std::fs::read_to_string(format!("{STORED}/80f090ea/drain.scenario.hcl")).unwrap();
        let digest = digest_of(&script);
        let limits = |digest| DryRunLimits {
            digest,
            ..DryRunLimits::default()
        };

        let shown = dry_run.shown("drain", &digest, 0).unwrap();
        // It was made from other JSON for the same steps, so it cannot vouch for them.
        assert!(shown.exceeded_by(&limits(digest.clone())).is_some());

        let shown = DryRunPlan::new(&limits(digest), false);
        assert_eq!(shown.exceeded_by(&limits(digest_of(&script))), None);
        let changed = digest_of(&script.replace("3s", "4s"));
        assert!(shown.exceeded_by(&limits(changed)).is_some());
    }

    #[test]
    fn a_dry_run_of_a_release_still_binds() {
        let stored = stored_by("58854b1b");
        let mut command = command("node-drain");
        (command.options.named, command.options.machines) = (true, true);
        let dry_run = command.last_dry_runs(&stored)["node-drain"];
        assert!(dry_run.keeps_machines_on);
        let shown = dry_run.shown("node-drain", "", 0).unwrap();
        for (id, is_exceeded) in [("gateway", false), ("database", true)] {
            let (namespace, id) = ("payments".to_owned(), id.to_owned());
            let limits = DryRunLimits {
                announced: [JobName { namespace, id }].into(),
                ..DryRunLimits::default()
            };
            assert_eq!(shown.exceeded_by(&limits).is_some(), is_exceeded);
        }
    }
}
