//! `rehearse soak --shrink`: finds the shortest scenario that still fails.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use hcl_edit::Decorate as _;
use nomad_harness::failure::Failure;
use nomad_harness::host::Printer;
use nomad_harness::runs::{self, ClusterSource, Reporter, RunOptions, ScenarioRun, repeat_command};
use rehearse_cluster::progress::ProgressReporter;
use rehearse_hcl::encoding;
use rehearse_nomad::escape;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::interrupt::Interrupt;
use rehearse_nomad::target::{EngineInfo, Target};
use rehearse_nomad::timeline::TimelineListener;
use rehearse_scenario::files::write_whole;
use rehearse_scenario::report::Report;
use rehearse_scenario::runner::RunRequest;
use rehearse_scenario::scenario::{self, ENDING};
use rehearse_scenario::shrink::{self, SettledFailure, ShrinkableScript};

use super::same_cluster;
use crate::command_line::repeat;
use crate::context::{self, Context};
use crate::print::output::{self, OutputFormat};
use crate::print::terminal::{StepArgs, TerminalPrinter};
use crate::signals;

/// How often the whole scenario is run first, to see whether it always fails.
const FIRST_RUNS: u32 = 3;
/// If the scenario fails only sometimes: how often a part must pass before it counts as passing.
const RARE_RUNS: u32 = 6;
/// The folder for the reports of the runs. It is removed after each run.
const TRIALS: &str = ".shrink";

/// The failed scenario.
struct Failing {
    file: PathBuf,
    text: String,
    seed: u64,
    /// The report of the failed run, unless only the scenario's file was named.
    report: Option<Report>,
}

/// Prints how to shrink the first soak that failed.
pub fn offer(reporter: &Reporter, context: &Context) {
    if let Some(failed) = reporter.first_failed() {
        let (failed, options) = (escape::shell(&failed), &context.repeat_options);
        reporter.message(&format!(
            "hint: rehearse soak --shrink {failed}{options}    # finds the steps that cause it"
        ));
    }
}

/// Returns the path of the new scenario: `NAME-small.scenario.hcl` in the report folder.
fn small_file(file: &str, reports: &Path) -> PathBuf {
    let name = file.trim_end_matches(ENDING);
    let small = PathBuf::from(format!("{name}-small{ENDING}"));
    reports.join(small.file_name().unwrap_or_default())
}

/// Removes steps from a failed scenario as long as it still fails, and writes the rest as a new scenario.
pub async fn run(
    result: &Path,
    on: Option<String>,
    reports: &Path,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let failing = find_scenario(result)?;
    let context = match (&failing.report, &on) {
        (Some(failed), None) => &with_options_of(failed, context),
        _ => context,
    };
    let args = same_cluster::cluster_args(&context.invocation)?;
    let target = context.invocation.get("target");
    let clusters = context.cluster_source(on, &args, target, false).await?;
    shorten(&failing, &clusters, reports, context).await
}

/// Returns the context of a command that has the options of the failed run, and prints them.
fn with_options_of(failed: &Report, context: &Context) -> Context {
    let root = &context.environment.state_root;
    let mut same = same_cluster::options(failed, &context.invocation, &|secret| {
        secret.resolve(root, &context::variable)
    });
    same.invocation.rerun_secrets = context.invocation.rerun_secrets.clone();
    for warning in &same.warnings {
        output::message(&format!("warning: {warning}"));
    }
    let repeat_options = repeat::options(&same.invocation);
    if !repeat_options.is_empty() {
        output::message(&format!("options:{repeat_options}"));
    }
    Context {
        as_given: same.invocation.clone(),
        environment: context.environment.clone(),
        format: context.format,
        settings: context.settings.clone(),
        invocation: same.invocation,
        repeat_options,
        test: context.test.clone(),
    }
}

async fn shorten(
    failing: &Failing,
    clusters: &ClusterSource,
    reports: &Path,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let file = failing.file.display().to_string();
    let folder = failing.file.parent();
    let steps = ShrinkableScript::of(&file, &failing.text, folder).map_err(Failure::input)?;
    let mut trials = Trials {
        steps: &steps,
        source: failing,
        clusters,
        reports,
        interrupt: signals::interrupt(),
        context,
        tries: 1,
        known: BTreeMap::new(),
        smallest: (0..steps.count()).collect(),
        rule: failing.report.as_ref().and_then(SettledFailure::of),
        have_passed: BTreeSet::new(),
        failing: 0,
        runs: 0,
        steps_run: 0,
        error: None,
    };
    // Print only the result of each run, not its progress.
    output::set_quiet();
    let Some(expected) = trials.reproduce().await? else {
        output::text(&format!(
            "no failure in {} runs: nothing to shrink",
            trials.runs
        ));
        return Ok(Exit::Inconclusive.into());
    };
    let kept = trials.smallest.clone();
    let kept = shrink::minimize(kept, async |kept| trials.fails(kept, &expected).await).await;
    let kept = steps.valid_steps(&kept).unwrap_or(kept);
    if let Some(error) = trials.error.take() {
        if trials.smallest.len() < steps.count() {
            output::message(
                "this is the smallest scenario so far; `rehearse soak --shrink FILE` goes on with it",
            );
            save_small(&trials, &trials.smallest)?;
        }
        return Err(error);
    }
    save_small(&trials, &kept)?;
    Ok(ExitCode::SUCCESS)
}

/// Writes the new scenario, and prints it.
fn save_small(trials: &Trials<'_>, kept: &[usize]) -> Result<(), Failure> {
    let (steps, runs, context) = (trials.steps, trials.runs, trials.context);
    let small = small_file(&trials.source.file.display().to_string(), trials.reports);
    let text = named_after(&small, &steps.script_with(kept));
    write_whole(&small, &text).map_err(Failure::environment)?;
    // An option may have been for a step that is gone.
    let shrunk = scenario::read(
        "small",
        &text,
        trials.source.file.parent(),
        &BTreeMap::new(),
    );
    let options = repeat::options(&context.invocation.with_scenarios(shrunk.iter()));
    let command = repeat_command(&small.display().to_string(), trials.source.seed, &options);
    context.store_rerun_secrets();
    let (left, all) = (kept.len(), steps.count());
    match context.format {
        OutputFormat::Json => output::json(&serde_json::json!({
            "scenario": small, "steps": left, "of": all, "runs": runs, "again": command,
        })),
        OutputFormat::Text => {
            output::text(text.trim_end());
            output::line(&format!(
                "{left} of {all} steps remain after {runs} runs: {}",
                small.display()
            ));
            output::line(&format!("rerun: {command}"));
        }
    }
    Ok(())
}

/// Gives a scenario the name of its file, which `run` requires, and removes what describes the long one.
fn named_after(file: &Path, text: &str) -> String {
    let file = file.file_name().unwrap_or_default().to_string_lossy();
    let name = file.trim_end_matches(ENDING);
    let Ok(mut body) = rehearse_hcl::text::parse_body(text) else {
        return text.to_owned();
    };
    for block in body.get_blocks_mut("scenario") {
        block.labels = vec![name.into()];
        block.decor_mut().set_prefix("");
        if let Some(mut description) = block.body.get_attribute_mut("description") {
            *description.value_mut() = "the steps of a longer scenario that make it fail".into();
        }
    }
    body.to_string()
}

/// Finds the scenario that belongs to a result: the folder of a run, its `result.json`, or the file of a scenario. The
/// schedule of a soak is in the report folder; the runs of a fleet are one folder deeper.
fn find_scenario(result: &Path) -> Result<Failing, Failure> {
    if result.to_string_lossy().ends_with(ENDING) {
        let text = read_text(result)?;
        return Ok(Failing {
            file: result.to_owned(),
            text,
            seed: runs::random_seed(),
            report: None,
        });
    }
    let json = if result.is_dir() {
        result.join("result.json")
    } else {
        result.to_owned()
    };
    let text = encoding::read_json_text(&json).map_err(|error| unreadable(&json, &error))?;
    let report: Report = serde_json::from_str(&text).map_err(|error| {
        Failure::input(format!("`{}` is not a report: {error}", json.display()))
    })?;
    let name = format!("{}{ENDING}", report.scenario);
    let file = json
        .ancestors()
        .map(|above| above.join(&name))
        .find(|file| file.is_file());
    let (file, text) = if let Some(file) = file {
        let text = read_text(&file)?;
        (file, text)
    } else if let Some(script) = scenario::built_in_scripts()
        .into_iter()
        .find(|script| script.name == report.scenario)
    {
        (PathBuf::from(&script.file), script.text)
    } else {
        let problem = format!(
            "cannot find the scenario of `{}`: expected `{name}` beside it",
            json.display()
        );
        return Err(Failure::input(problem).hint("rehearse soak --shrink FILE.scenario.hcl"));
    };
    Ok(Failing {
        file,
        text,
        seed: report.seed,
        report: Some(report),
    })
}

fn read_text(path: &Path) -> Result<String, Failure> {
    encoding::read_text(path).map_err(|error| unreadable(path, &error))
}

fn unreadable(path: &Path, error: &std::io::Error) -> Failure {
    Failure::input(format!("cannot read `{}`: {error}", path.display()))
}

/// Prints no steps, but says which program the agents of the first run have.
struct TrialPrinter {
    terminal: TerminalPrinter,
    is_first: bool,
    /// The program of the failed run.
    expected: Option<EngineInfo>,
}

impl Printer for TrialPrinter {
    fn message(&self, line: &str) {
        self.terminal.message(line);
    }

    fn progress(&self, line: &str) {
        self.terminal.progress(line);
    }

    fn view(&self) -> Box<dyn AsRef<ProgressReporter> + Send + Sync> {
        self.terminal.view()
    }

    fn listener(&self, _: &str, cluster: &dyn Target) -> Option<TimelineListener> {
        if self.is_first {
            output::each_message(&about_engine(cluster.engine(), self.expected.as_ref()));
        }
        None
    }
}

/// Returns the line that names the engine, and a warning if the failed run had another one.
fn about_engine(engine: &EngineInfo, expected: Option<&EngineInfo>) -> Vec<String> {
    let mut lines = vec![format!("engine: {}", engine.label())];
    if let Some(expected) = expected
        && (engine.simulated != expected.simulated || engine.version != expected.version)
    {
        lines.push(format!("warning: the failed run had {}", expected.label()));
    }
    lines
}

/// Runs parts of a scenario.
struct Trials<'t> {
    steps: &'t ShrinkableScript,
    source: &'t Failing,
    clusters: &'t ClusterSource,
    reports: &'t Path,
    interrupt: Interrupt,
    context: &'t Context,
    /// How often a part must pass before it counts as passing.
    tries: u32,
    /// Whether a part without its faults passes. Each is run only once.
    known: BTreeMap<Vec<usize>, bool>,
    /// The rule that must break again, if the failure is one of `expect "settled"`.
    rule: Option<SettledFailure>,
    /// The parts that did not fail in that way.
    have_passed: BTreeSet<Vec<usize>>,
    /// The last part that failed.
    smallest: Vec<usize>,
    /// The step that fails.
    failing: usize,
    /// Number of runs so far.
    runs: u32,
    /// How many steps the last run executed.
    steps_run: usize,
    /// An error that prevents further runs.
    error: Option<Failure>,
}

impl Trials<'_> {
    /// Finds a first part that fails, and how reliably. Returns its failure.
    async fn reproduce(&mut self) -> Result<Option<String>, Failure> {
        if let Some(rule) = self.rule.clone() {
            return self.reproduce_rule(rule).await;
        }
        output::message(&format!(
            "running `{}` {FIRST_RUNS} times",
            self.source.file.display()
        ));
        let (whole, mut failed, mut first) = (self.smallest.clone(), 0, None);
        for _ in 0..FIRST_RUNS {
            let failure = self.run(&whole).await?;
            // Without a report, only a run shows that a rule is broken.
            if let Some(rule) = self.rule.clone() {
                return Ok(self.reproduce_rule(rule).await?.or(failure));
            }
            if let Some(failure) = failure {
                failed += 1;
                first.get_or_insert((failure, self.steps_run));
            }
        }
        let Some((expected, steps_run)) = first else {
            return Ok(None);
        };
        output::message(&format!("failed in {failed} of {FIRST_RUNS} runs"));
        if failed < FIRST_RUNS {
            self.tries = RARE_RUNS;
        }
        self.failing = steps_run.saturating_sub(1);
        for guess in self.steps.first_guesses(self.failing) {
            if self.fails(&guess, &expected).await {
                break;
            }
        }
        Ok(Some(expected))
    }

    /// Finds a first part that breaks a rule again, and removes the jobs that it does not need.
    async fn reproduce_rule(&mut self, rule: SettledFailure) -> Result<Option<String>, Failure> {
        let (steps, expected) = (self.steps, &rule.signature);
        output::message(&format!(
            "shrinking the failure of `{}`: {expected}",
            rule.job
        ));
        self.failing = rule.step;
        for tries in 1..=FIRST_RUNS {
            self.tries = tries;
            for part in steps.guesses_for(&rule) {
                if self.run(&part).await?.as_ref() == Some(expected) {
                    self.smallest.clone_from(&part);
                    let fails = async |jobs: &[usize]| {
                        self.fails(&steps.with_jobs(&part, jobs), expected).await
                    };
                    shrink::minimize(steps.last_of_each_job(&part), fails).await;
                    return Ok(Some(rule.signature));
                }
            }
        }
        Ok(None)
    }

    /// Returns whether a part fails like the whole scenario, and because of its faults: without them, it must pass.
    /// The rules of `expect "settled"` hold after any steps, so they need no such control.
    async fn fails(&mut self, kept: &[usize], expected: &str) -> bool {
        let Some(kept) = self.steps.valid_steps(kept) else {
            return false;
        };
        if kept == self.smallest {
            return true;
        }
        let without = self.steps.without_faults(&kept);
        if self.error.is_some()
            || !kept.contains(&self.failing)
            || self.rule.is_none() && without.len() == kept.len()
            || self.have_passed.contains(&kept)
            || self.known.get(&without) == Some(&false)
        {
            return false;
        }
        for _ in 0..self.tries {
            match self.run(&kept).await {
                Ok(Some(failure)) if failure == expected => {
                    let passes = self.rule.is_some()
                        || self.passes(without).await && self.fails_again(&kept, expected).await;
                    if passes {
                        self.smallest = kept;
                    }
                    return passes;
                }
                Ok(Some(_)) => {
                    output::message("that part fails in another way, so it does not count")
                }
                Ok(None) => {}
                Err(error) => {
                    self.error = Some(error);
                    return false;
                }
            }
        }
        self.have_passed.insert(kept);
        false
    }

    /// Returns whether a part also fails a second time, if the whole scenario always fails. Otherwise a step that makes a
    /// rare failure a certain one, e.g. a pause between two faults, could be removed because a run without it failed by
    /// chance.
    async fn fails_again(&mut self, kept: &[usize], expected: &str) -> bool {
        if self.tries > 1 {
            return true;
        }
        match self.run(kept).await {
            Ok(failure) => failure.as_deref() == Some(expected),
            // After an interrupt, a part that has failed once is the best result.
            Err(error) => {
                self.error = Some(error);
                true
            }
        }
    }

    async fn passes(&mut self, kept: Vec<usize>) -> bool {
        if let Some(passes) = self.known.get(&kept) {
            return *passes;
        }
        let passes = match self.run(&kept).await {
            Ok(failure) => failure.is_none(),
            Err(error) => {
                self.error = Some(error);
                false
            }
        };
        if !passes && self.error.is_none() {
            output::message("that part fails even without its faults, so a longer one is tried");
        }
        self.known.insert(kept, passes);
        passes
    }

    /// Runs a part. Returns the failure, if it failed.
    async fn run(&mut self, kept: &[usize]) -> Result<Option<String>, Failure> {
        let (text, files) = (self.steps.script_with(kept), self.source.file.parent());
        // Some parts are invalid, e.g. a check of a workload that was not started. They do not count as failing.
        let Ok(scenario) = scenario::read("part", &text, files, &BTreeMap::new()) else {
            return Ok(None);
        };
        let (name, folder) = (scenario.name.clone(), self.reports.join(TRIALS));
        let runs = vec![ScenarioRun::alone(scenario, name, self.source.seed)];
        let failed = self.source.report.as_ref();
        let printer = TrialPrinter {
            terminal: TerminalPrinter::new(OutputFormat::Json, StepArgs::default()),
            is_first: self.runs == 0,
            expected: failed.map(|failed| failed.engine.clone()),
        };
        let reporter = Reporter::open(&folder, &runs, self.context.secrets(), printer);
        let interrupt = &self.interrupt;
        let options = RunOptions {
            each_run: RunRequest {
                interrupt: interrupt.clone(),
                ..RunRequest::default()
            },
            is_trial: true,
            ..RunOptions::new(&self.context.host(), self.clusters, &reporter)
        };
        let outcome = runs::run_all(&options, runs).await;
        drop(std::fs::remove_dir_all(&folder));
        outcome?;
        if interrupt.is_raised() {
            return Err(Failure::interrupted());
        }
        self.runs += 1;
        let report = reporter.first();
        self.steps_run = report.as_ref().map_or(0, |report| report.steps.len());
        if self.rule.is_none() && kept.len() == self.steps.count() {
            self.rule = report.as_ref().and_then(SettledFailure::of);
        }
        let failure = report.as_ref().and_then(|report| match &self.rule {
            Some(rule) if rule.is_in(report) => Some(rule.signature.clone()),
            _ => shrink::failure_signature(report),
        });
        let outcome = match (&failure, report) {
            (Some(failure), _)
                if self
                    .rule
                    .as_ref()
                    .is_some_and(|rule| rule.signature != *failure) =>
            {
                "another failure".to_owned()
            }
            (Some(_), _) => "failed".to_owned(),
            (None, Some(report)) => report.verdict.to_string(),
            (None, None) => "not run".to_owned(),
        };
        output::message(&format!("{} steps: {outcome}", kept.len()));
        Ok(failure)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_small_scenario_has_the_name_of_its_file() {
        let text = "# Made from seed 7.\n\nscenario \"soak-7\" {\n}\n";
        let named = named_after(Path::new("reports/soak-7-small.scenario.hcl"), text);
        assert!(named.contains("scenario \"soak-7-small\" {"), "{named}");
    }

    #[test]
    fn the_schedule_of_a_soak_is_found_where_a_fleet_ran_it_and_where_it_ran_here() {
        let reports = tempfile::tempdir().unwrap();
        let text = scenario::built_in_scripts().swap_remove(0).text;
        let scenario = scenario::read("a", &text, None, &BTreeMap::new()).unwrap();
        let mut report = Report::not_started(&scenario, 7, "", None);
        report.scenario = "soak-7".to_owned();
        let schedule = reports.path().join("soak-7.scenario.hcl");
        write_whole(&schedule, &text).unwrap();
        for folder in [
            "soak-7-3fa2c1",
            "rehearse-soak-1-9-1766395200/soak-7-3fa2c1",
        ] {
            let folder = reports.path().join(folder);
            let json = rehearse_scenario::report::to_json(&report);
            write_whole(&folder.join("result.json"), &json).unwrap();
            let found = find_scenario(&folder).unwrap_or_else(|_| panic!("{}", folder.display()));
            assert_eq!((found.file, found.seed), (schedule.clone(), 7));
        }
    }

    #[test]
    fn another_program_than_that_of_the_failed_run_gets_a_warning() {
        let engine = |simulated, version: &str| EngineInfo {
            kind: "binary".to_owned(),
            version: version.to_owned(),
            simulated,
            ..EngineInfo::default()
        };
        let failed = engine(false, "1.11.3");
        assert_eq!(
            about_engine(&failed, Some(&failed)),
            ["engine: Nomad 1.11.3 (binary)"]
        );
        for other in [engine(true, "1.11.3"), engine(false, "1.9.7")] {
            let warning = "warning: the failed run had Nomad 1.11.3 (binary)";
            assert_eq!(about_engine(&other, Some(&failed))[1..], [warning]);
        }
    }
}
