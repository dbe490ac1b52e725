//! Runs scenarios, for `run`, `soak` and `tour`: workers take the scenarios from a queue and run them on clusters,
//! and the reporter collects and writes the results.

#[cfg(feature = "terraform")]
mod boot;
mod cluster_count;
mod cluster_slot;
mod from;
mod history;
mod new_clusters;
mod own_jobs;
mod report_lock;
mod reporter;
mod selection;
mod start_turns;
mod submitted;
pub(crate) mod workers;

use std::path::Path;

use rehearse_job_test::{JobTestMode, RunPurpose};
use rehearse_nomad::escape;
use rehearse_nomad::finding::FileLocation;
use rehearse_scenario::report::{Report, Verdict};
use rehearse_scenario::runner::ReportFolder;
use rehearse_scenario::scenario::{self, Scenario, ScenarioSource};

pub use self::cluster_count::ClusterCount;
pub use self::from::{BootedConfiguration, checks_agent_files, runs_on_configuration};
pub use self::new_clusters::{NewClusters, Size, read_snapshot};
pub use self::report_lock::ReportLock;
use self::reporter::FILES;
pub use self::reporter::{Reporter, RunsSummary};
pub use self::selection::{ScenarioSelection, SelectedScenarios};
pub use self::submitted::SubmittedFiles;
pub use self::workers::{ClusterSource, RepeatOptions, RunOptions, run_all};
use crate::failure::Failure;
use crate::host::program;

/// The folder of the user's own scenarios.
pub const SCENARIO_FOLDER: &str = "scenarios";

/// Where reports go without `--report`.
pub const DEFAULT_REPORT_FOLDER: &str = "target/rehearsals";

/// Options that confirm something dangerous. They must be typed with each command, so no file and no variable can set
/// them.
pub(crate) const CONFIRMATIONS: [&str; 6] = [
    "yes",
    "stop-machines",
    "replace-job",
    "restart-engine-with",
    "allow-commands",
    "check",
];

#[derive(Clone, Debug)]
pub struct ScenarioRun {
    pub scenario: Scenario,
    /// The argument that names it on the command line.
    pub argument: String,
    /// Seed for random choices.
    pub seed: u64,
    pub part: RunPurpose,
    /// The jobs on its cluster, if they are not all.
    pub batch: Vec<String>,
    /// Which of the clusters that share the runs of `app` it gets, from 0.
    pub app_cluster: usize,
    /// Whether it was selected because the command names no scenario.
    pub is_default: bool,
}

impl ScenarioRun {
    /// Returns a run that is not one of `app`.
    pub fn alone(scenario: Scenario, argument: String, seed: u64) -> Self {
        Self {
            scenario,
            argument,
            seed,
            part: RunPurpose::Alone,
            batch: Vec::new(),
            app_cluster: 0,
            is_default: false,
        }
    }

    /// Returns whether the user has asked for its scenario. With `app`, they ask for the jobs.
    pub(crate) fn is_named(&self) -> bool {
        !self.is_default && self.part == RunPurpose::Alone
    }

    pub(crate) fn is_first_start(&self) -> bool {
        self.part == RunPurpose::Start && self.app_cluster == 0
    }

    /// Reads the script that its argument names.
    fn script(&self) -> Option<ScenarioSource> {
        let folder = Path::new(SCENARIO_FOLDER);
        let chosen = scenario::chosen(std::slice::from_ref(&self.argument), folder);
        chosen.ok()?.pop()
    }

    /// Returns where the step at which the run has ended is written, if that is in a file of the user.
    fn location_of_failed_step(&self, report: &Report) -> Option<FileLocation> {
        let failed = report.failed_step()?;
        let index = if report.jobs().is_empty() {
            failed.number.checked_sub(1)?
        } else {
            // The user's jobs add and replace steps, so the numbers are not those of the file.
            let steps = self.scenario.steps.iter().enumerate();
            let alike = steps.filter(|(_, step)| step.to_string() == failed.step);
            match Vec::from_iter(alike)[..] {
                [(index, _)] => index,
                _ => return None,
            }
        };

        // A pipe cannot be read twice.
        let path = Path::new(&self.argument);
        if path.exists() && !path.is_file() && !path.is_dir() {
            return None;
        }
        let script = self.script().filter(|script| script.folder.is_some())?;
        Some(FileLocation {
            line: script.line_of_step(index),
            file: script.file,
        })
    }

    /// Returns whether its script is a built-in one. A file of the user may have the same name.
    pub fn is_built_in(&self) -> bool {
        let Some(script) = self.script() else {
            return false;
        };
        script.folder.is_none()
            && matches!(
                self.part,
                RunPurpose::Start
                    | RunPurpose::Stop(..)
                    | RunPurpose::Restart(_)
                    | RunPurpose::Templates(_)
            )
            || scenario::built_in_scripts()
                .iter()
                .any(|built_in| built_in.name == self.argument && built_in.text == script.text)
    }

    /// Creates the folder for the run's report. `options` are those for [`repeat_command`].
    pub(crate) fn folder(
        &self,
        reporter: &Reporter,
        options: &str,
    ) -> Result<ReportFolder, Failure> {
        let folder = ReportFolder::create(&reporter.folder, &self.scenario.name)
            .map_err(|error| Failure::environment(error).hint("rehearse run --report DIR"))?;
        let command = if reporter.mode() == JobTestMode::JobTest {
            format!("{} job test{options} --seed {}", program(), self.seed)
        } else {
            repeat_command(self.name_in_command(), self.seed, options)
        };
        Ok(folder.with_repeat_command(command + &self.aim_option(options)))
    }

    /// Returns the argument that repeats it. By its own name, a scenario would ask more of the jobs than `app` does.
    fn name_in_command(&self) -> &str {
        if self.part == RunPurpose::Alone {
            &self.argument
        } else {
            scenario::APP
        }
    }

    /// Returns what must follow `options` to repeat it with only its own job.
    fn aim_option(&self, options: &str) -> String {
        match self.part.aims() {
            [job] if !options.contains(" --aim ") => format!(" --aim {}", escape::shell(job)),
            _ => String::new(),
        }
    }
}

/// Returns the command that repeats a run of a scenario. Each word of `options` is quoted, and follows a blank.
pub fn repeat_command(scenario: &str, seed: u64, options: &str) -> String {
    let scenario = escape::shell(scenario);
    format!("{} run {scenario} --seed {seed}{options}", program())
}

/// Locks the folder, checks that reports can be written to it, and removes the summary files of an earlier command.
pub fn prepare_folder(folder: &Path) -> Result<ReportLock, Failure> {
    let lock = ReportLock::take(folder)?;

    // Only replace our own files: `results.json` shows that the others are ours, too.
    if let Some((name, _)) = FILES.iter().find(|(name, _)| folder.join(name).exists())
        && *name != FILES[0].0
    {
        let folder = folder.display();
        let problem = format!(
            "`{folder}` contains a `{name}` that is not from rehearse: it would be replaced"
        );
        return Err(
            Failure::input(problem).hint("--report target/rehearsals    # or another directory")
        );
    }
    ReportFolder::try_out(folder)
        .map_err(|error| Failure::environment(error).hint("rehearse run --report DIR"))?;
    reporter::clear(folder)?;
    Ok(lock)
}

/// Returns a random seed that is short enough to type.
pub fn random_seed() -> u64 {
    u64::from(rand::random::<u32>())
}

/// Returns whether there is no reason to keep the cluster of a run.
pub(crate) fn passed(report: &Report) -> bool {
    matches!(report.verdict, Verdict::Passed | Verdict::Skipped) || report.lacks_only_proof
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rehearse_scenario::report::{self, Report};

    use super::*;

    #[test]
    fn the_command_that_repeats_a_run_quotes_its_file() {
        assert_eq!(
            repeat_command("my own.hcl", 7, " --cluster mine"),
            "rehearse run 'my own.hcl' --seed 7 --cluster mine"
        );
    }

    #[test]
    fn a_file_with_the_name_of_a_built_in_scenario_is_not_built_in() {
        let script = scenario::built_in_scripts().remove(0);
        let folder = tempfile::tempdir().unwrap();
        let file = folder
            .path()
            .join(format!("{}{}", script.name, scenario::ENDING));
        std::fs::write(&file, &script.text).unwrap();
        let mut run = ScenarioRun::alone(script.read(&BTreeMap::new()).unwrap(), script.name, 1);
        assert!(run.is_built_in());
        run.argument = file.display().to_string();
        assert!(!run.is_built_in());
    }

    #[test]
    fn a_failed_step_is_found_in_its_file_also_if_jobs_have_added_steps() {
        let text = r#"scenario "a" {
          description = "a"
          needs { clients = 1 }
          hold { lasting = "1s" }
          expect "leader" { within = "5s" }
          hold { lasting = "1s" }
        }"#;
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a.scenario.hcl");
        std::fs::write(&file, text).unwrap();
        let scenario = scenario::read("a", text, None, &BTreeMap::new()).unwrap();
        let run = ScenarioRun::alone(scenario, file.display().to_string(), 1);
        let line = |number: usize, index: usize, jobs: &[String]| {
            let mut report = Report::not_started(&run.scenario, 1, "", None);
            let listed = rehearse_nomad::finding::RunFindingKind::Jobs.listing(jobs);
            report.findings.push(listed);
            report.steps.push(report::StepReport {
                number,
                step: run.scenario.steps[index].to_string(),
                verdict: Verdict::Failed,
                seen: String::new(),
                started_ms: 0.0,
                took_ms: 0.0,
            });
            run.location_of_failed_step(&report)?.line
        };

        assert_eq!(line(3, 2, &[]), Some(6));
        let jobs = ["web".to_owned()];
        assert_eq!(line(3, 1, &jobs), Some(5));
        assert_eq!(line(4, 2, &jobs), None, "it could be either `hold`");
    }
}
