//! Runs scenarios, for `run`, `soak` and `tour`: workers take the scenarios from a queue and run them on clusters,
//! and the reporter prints and writes the results.

mod cluster_slot;
mod reporter;
mod steps;
mod workers;

use std::process::ExitCode;

use nomad_harness::report::{self, Report, Verdict};
use nomad_harness::runner::{Folder, Interrupt, UndoScope};
use nomad_harness::scenario::Scenario;

use super::cluster_args::ClusterArgs;
use super::failure::Failure;
use super::live::Where;
use super::{Context, leftovers, repeat, signals};

use rehearse_nomad::exit::Exit;
use reporter::FILES;
pub use reporter::Reporter;
pub use steps::StepArgs;
pub use workers::{ClusterSource, RunOptions, run_all};

/// One run of a scenario.
#[derive(Clone, Debug)]
pub struct ScenarioRun {
    /// The scenario.
    pub scenario: Scenario,
    /// The argument that names it on the command line.
    pub argument: String,
    /// Seed for random choices.
    pub seed: u64,
}

impl ScenarioRun {
    /// Creates the folder for the run's report.
    pub fn folder(&self, reports: &std::path::Path, context: &Context) -> Result<Folder, Failure> {
        let folder = Folder::create(reports, &self.scenario.name)
            .map_err(|error| Failure::environment(error).hint("rehearse run --report DIR"))?;
        let command = repeat::command(&self.argument, self.seed, &context.repeat_options);
        Ok(folder.with_repeat_command(command))
    }
}

/// Returns an interrupt that is raised when this process gets SIGINT, SIGTERM or SIGHUP.
pub fn interrupt() -> Interrupt {
    let (interrupter, interrupt) = Interrupt::new();
    tokio::spawn(async move {
        signals::interrupted().await;
        interrupter.interrupt();
    });
    interrupt
}

/// Checks that reports can be written to the folder, and removes the summary files of an earlier command.
pub fn prepare_folder(folder: &std::path::Path) -> Result<(), Failure> {
    // Only replace our own files: `results.json` shows that the others are ours, too.
    if let Some((name, _)) = FILES.iter().find(|(name, _)| folder.join(name).exists())
        && *name != FILES[0].0
    {
        let folder = folder.display();
        let problem = format!(
            "`{folder}` contains a `{name}` that is not from rehearse: it would be replaced"
        );
        return Err(
            Failure::input(problem).hint("--report target/rehearsals    # or another folder")
        );
    }
    Folder::try_out(folder)
        .map_err(|error| Failure::environment(error).hint("rehearse run --report DIR"))?;
    reporter::clear(folder)
}

/// Returns the cluster to use, or the description of the clusters to create. Fails if the options make no sense.
pub async fn cluster_source(
    on: Option<String>,
    cluster: ClusterArgs,
    target: Option<Where>,
    context: &Context,
) -> Result<ClusterSource, Failure> {
    if let Some(name) = on {
        let cluster = context.open_complete(&name).await?;
        // Two runs at the same time would blame the cluster for each other's faults.
        let lock = context.root().lock(&name)?;
        leftovers::undo(&cluster, UndoScope::All).await?;
        return Ok(ClusterSource::Existing { name, _lock: lock });
    }
    cluster.check()?;
    Ok(ClusterSource::New {
        engine: context.engine(target).await?,
        args: Box::new(cluster),
    })
}

/// Returns a random seed that is short enough to type.
pub fn random_seed() -> u64 {
    u64::from(rand::random::<u32>())
}

/// Returns whether there is no reason to keep the cluster of a run.
fn passed(report: &Report) -> bool {
    matches!(report.verdict, Verdict::Passed | Verdict::Skipped)
}

/// Returns the exit code of several runs. If runs are missing, success becomes inconclusive; if reports could not be
/// written, success becomes a problem of this machine.
fn exit_code(reports: &[Report], complete: bool, written: bool) -> ExitCode {
    code(report::combined_verdict(reports), complete, written).into()
}

fn code(verdict: Verdict, complete: bool, written: bool) -> Exit {
    let verdict = match (verdict, complete) {
        (Verdict::Passed | Verdict::Skipped, false) => Verdict::Inconclusive,
        (verdict, _) => verdict,
    };
    match (Exit::from(verdict), written) {
        (Exit::Passed, false) => Exit::MachineProblem,
        (code, _) => code,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_runs_or_reports_are_not_a_success() {
        // `ExitCode` has no `PartialEq`, but its debug text can be compared.
        let shown = |complete, written| format!("{:?}", exit_code(&[], complete, written));
        assert_eq!(shown(true, true), format!("{:?}", ExitCode::from(31)));
        assert_eq!(code(Verdict::Passed, true, true), Exit::Passed);
        assert_eq!(code(Verdict::Passed, false, true), Exit::Inconclusive);
        assert_eq!(code(Verdict::Passed, true, false), Exit::MachineProblem);
        assert_eq!(code(Verdict::Failed, false, false), Exit::Failed);
    }
}
