//! Collects the reports of all runs. Prints what happens on the terminal, and writes the summary page and the files
//! for CI servers. The files are written before the first run and updated after each, so that they are right even if
//! the command is killed.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use nomad_harness::escape;
use nomad_harness::report::{self, Report, Verdict};
use nomad_harness::runner::{self, PAGE};
use nomad_harness::target::Target;
use nomad_harness::timeline::{Listener, Recorder};

use super::{ScenarioRun, StepArgs};
use crate::failure::Failure;
use crate::output::{self, Format};
use rehearse_nomad::exit::Exit;

/// Returns the text of a file about all runs.
type Text = fn(&Reporter, &[Report]) -> String;

/// The files about all runs of a command. The first one shows that the others are ours, so it is removed last.
pub const FILES: &[(&str, Text)] = &[
    ("results.json", |_, reports| report::to_json(reports)),
    ("junit.xml", |_, reports| report::to_junit(reports)),
    ("summary.md", |_, reports| report::to_markdown(reports)),
    ("index.html", Reporter::index),
];

/// Removes the summary files of an earlier command, so that they are not mistaken for results of this one.
pub fn clear(folder: &Path) -> Result<(), Failure> {
    for path in FILES.iter().rev().map(|(name, _)| folder.join(name)) {
        match fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                let problem = format!("cannot remove `{}`: {error}", path.display());
                return Err(Failure::environment(problem).hint("rehearse run --report DIR"));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Collects the reports, and writes them.
pub struct Reporter {
    folder: PathBuf,
    format: Format,
    /// Whether several runs print at the same time, so that each line must begin with its scenario.
    mixed: bool,
    steps: StepArgs,
    /// All planned runs.
    planned: Vec<ScenarioRun>,
    /// When the command started, as RFC 3339.
    started_at: String,
    /// The reports so far, by the number of the run.
    reports: Mutex<BTreeMap<usize, Report>>,
    /// When the files were last written, and how long that took.
    written: Mutex<Option<(Instant, Duration)>>,
}

/// After the files were written, wait at least this many times as long before the next update: with hundreds of runs
/// they are large.
const PAUSE_FACTOR: u32 = 20;

impl Reporter {
    /// Creates the reporter, and writes files that list all planned runs as not run.
    pub fn open(folder: &Path, format: Format, mixed: bool, planned: &[ScenarioRun]) -> Self {
        let reporter = Self {
            folder: folder.to_owned(),
            format,
            mixed,
            steps: StepArgs::default(),
            planned: planned.to_vec(),
            started_at: Recorder::new(None).started_at(),
            reports: Mutex::default(),
            written: Mutex::default(),
        };
        reporter.update_files();
        reporter
    }

    /// Sets how much a terminal shows of each run.
    pub fn showing(self, steps: StepArgs) -> Self {
        Self { steps, ..self }
    }

    /// Prints a message that is not about a single run.
    pub fn message(&self, line: &str) {
        output::message(line);
    }

    /// Returns a listener that prints the events of a run.
    pub fn listener(&self, scenario: &str, cluster: &dyn Target) -> Option<Listener> {
        (self.format == Format::Text).then(|| self.steps.listener(scenario, cluster, self.mixed))
    }

    /// Adds the report of a run.
    pub fn add(&self, number: usize, report: Report) {
        if report.evidence.is_none() {
            self.message("this report could not be written to a folder:");
            output::messages(&escape::json(&report::to_json(&report)));
        }
        self.lock().insert(number, report);
        self.update_files();
    }

    /// Returns the report of the first run that has ended.
    pub fn first(&self) -> Option<Report> {
        self.lock().values().next().cloned()
    }

    /// Returns the folder of the first run that failed.
    pub fn first_failed(&self) -> Option<String> {
        let reports = self.lock();
        let failed = reports
            .values()
            .find(|report| report.verdict == Verdict::Failed);
        failed?.evidence.clone()
    }

    /// Writes the files with the reports so far, unless they were written a moment ago.
    fn update_files(&self) {
        let mut written = self.written.lock().unwrap_or_else(PoisonError::into_inner);
        if written.is_some_and(|(at, took)| at.elapsed() < took * PAUSE_FACTOR) {
            return;
        }
        let start = Instant::now();
        if let Err(error) = self.write(&self.all_reports(None)) {
            let problem = nomad_harness::causes::with_causes(&error);
            self.message(&format!("warning: {problem}"));
        }
        *written = Some((Instant::now(), start.elapsed()));
    }

    /// Returns a report for every planned run. `failure` is the reason for those that did not run.
    fn all_reports(&self, failure: Option<&str>) -> Vec<Report> {
        let reports = self.lock();
        let not_run = |run: &ScenarioRun| {
            Report::not_started(&run.scenario, run.seed, &self.started_at, failure)
        };
        let planned = self.planned.iter().enumerate();
        planned
            .map(|(number, run)| {
                reports
                    .get(&number)
                    .cloned()
                    .unwrap_or_else(|| not_run(run))
            })
            .collect()
    }

    /// Prints the summary, writes the files, and returns the exit code. `outcome` has the names of the scenarios that
    /// were not run, or the error that ended the command.
    pub fn finish(self, outcome: Result<Vec<String>, Failure>) -> Result<ExitCode, Failure> {
        let left = match &outcome {
            Ok(left) => left.clone(),
            Err(_) => Vec::new(),
        };
        if !left.is_empty() {
            self.message(&format!("not run: {}", counted(&left)));
        }
        let failure = outcome.as_ref().err().map(Failure::one_line);
        let code = self.close(left.is_empty(), failure.as_deref());
        outcome.map(|_| code)
    }

    /// Like [`Self::finish`], for a worker of a fleet. It succeeds even if runs failed: Nomad must not repeat them on
    /// another node.
    pub fn finish_worker(self, outcome: Result<Vec<String>, Failure>) -> Result<ExitCode, Failure> {
        let left = outcome?;
        let missing = self
            .all_reports(None)
            .iter()
            .any(|report| !report.not_run && report.evidence.is_none());
        let complete = left.is_empty() && !missing;
        self.close(left.is_empty(), None);
        Ok(match complete {
            true => ExitCode::SUCCESS,
            false => Exit::MachineProblem.into(),
        })
    }

    /// Prints the summary and writes the files for the last time. Returns the exit code.
    fn close(self, complete: bool, failure: Option<&str>) -> ExitCode {
        let reports = self.all_reports(failure);
        let written = self.write(&reports);
        let nothing_ran = reports.iter().all(|report| report.not_run);
        match self.format {
            Format::Json => output::json(&reports),
            Format::Text if nothing_ran => {}
            Format::Text => output::text(&report::summary(&reports)),
        }
        if let Err(error) = &written {
            let problem = nomad_harness::causes::with_causes(error);
            self.message(&format!("error: {problem}"));
            self.message("  hint: rehearse run --report DIR");
        } else if !nothing_ran {
            let page = self.folder.join("index.html");
            output::progress(&format!("page: {}", page.display()));
        }
        output::add_to_build_summary(&report::to_markdown(&reports));
        let is_written = |report: &Report| report.not_run || report.evidence.is_some();
        let all_written = written.is_ok() && reports.iter().all(is_written);
        super::exit_code(&reports, complete, all_written)
    }

    fn write(&self, reports: &[Report]) -> Result<(), runner::FolderError> {
        for (name, text) in FILES {
            runner::write_whole(&self.folder.join(name), &text(self, reports))?;
        }
        Ok(())
    }

    /// Returns the summary page.
    fn index(&self, reports: &[Report]) -> String {
        let runs: Vec<_> = reports.iter().map(|one| (one, self.page_of(one))).collect();
        report::to_index(&runs)
    }

    /// Returns the link from the summary page to the page of a run, if that is below the same folder.
    fn page_of(&self, report: &Report) -> Option<String> {
        let folder = Path::new(report.evidence.as_ref()?);
        let inside = folder.strip_prefix(&self.folder).ok()?;
        (!inside.as_os_str().is_empty()).then(|| inside.join(PAGE).display().to_string())
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<usize, Report>> {
        self.reports.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Lists each name once, with its count if there are several.
fn counted(names: &[String]) -> String {
    let mut counts: Vec<(&String, usize)> = Vec::new();
    for name in names {
        match counts.iter_mut().find(|(known, _)| *known == name) {
            Some((_, count)) => *count += 1,
            None => counts.push((name, 1)),
        }
    }
    let words = counts.iter().map(|(name, count)| match count {
        1 => (*name).clone(),
        count => format!("{name} ({count} times)"),
    });
    words.collect::<Vec<_>>().join(", ")
}
