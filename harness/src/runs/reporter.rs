//! Collects the reports of all runs. Writes the summary page and the files for CI servers. They are written before
//! the first run and updated after each, so that they are right even if the command is killed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};
use std::{fs, io};

use rehearse_compare::LastResults;
use rehearse_job_test::report::{JobOutcomes, JobTestTable};
use rehearse_job_test::{JobTestMode, RunPurpose};
use rehearse_nomad::accept::Criteria;
use rehearse_nomad::escape;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::timeline::TimelineRecorder;
use rehearse_plan::lists::{grouped, joined};
use rehearse_scenario::files::{PAGE, ReportFolderError, write_whole};
use rehearse_scenario::report::{self, Report, Verdict};
use rehearse_scenario::runner::CurrentRuns;

use super::ScenarioRun;
use crate::failure::Failure;
use crate::host::Printer;

/// Returns the text of a file about all runs.
type Text = fn(&Reporter, &Results<'_>) -> String;

/// What the files show.
pub struct Results<'r> {
    verdict: Verdict,
    reports: &'r [Report],
    jobs: Option<JobTestTable<'r>>,
}

/// The files about all runs of a command. The first one shows that the others are ours, so it is removed last.
pub const FILES: &[(&str, Text)] = &[
    ("results.json", |_, all| report::to_json(all.reports)),
    ("junit.xml", Reporter::junit),
    ("summary.md", |_, all| {
        let jobs = all.jobs.as_ref().map(JobTestTable::markdown);
        report::markdown_summary(all.reports, jobs.as_deref())
    }),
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
    pub(crate) folder: PathBuf,
    pub(super) current_runs: CurrentRuns,
    printer: Box<dyn Printer>,
    planned: Mutex<Vec<ScenarioRun>>,
    secrets: RunSecrets,
    /// When the command started, as RFC 3339.
    started_at: String,
    /// The reports so far, by the number of the run.
    reports: Mutex<BTreeMap<usize, Report>>,
    /// The numbers of the planned runs that are not needed after all.
    cancelled: Mutex<BTreeSet<usize>>,
    /// The numbers of the runs that have been announced or skipped.
    begun: Mutex<BTreeSet<usize>>,
    /// When the files were last written, and how long that took.
    written: Mutex<Option<(Instant, Duration)>>,
    outcomes: Mutex<JobOutcomes>,
}

/// The results of all runs.
pub struct RunsSummary {
    /// One for every planned run.
    pub reports: Vec<Report>,
    /// The summary page, or why the files could not be written.
    pub page: Result<PathBuf, ReportFolderError>,
    /// The result of the command.
    pub verdict: Verdict,
    pub exit: Exit,
    /// The exit code for a worker of a fleet. It succeeds even if runs failed: Nomad must not repeat them on another
    /// node.
    pub worker_exit: Exit,
    pub is_verbose: bool,
    pub jobs: JobOutcomes,
}

/// After the files were written, wait at least this many times as long before the next update: with hundreds of runs
/// they are large.
const PAUSE_FACTOR: u32 = 20;

impl Reporter {
    /// Creates the reporter, and writes files that list all planned runs as not run.
    pub fn open(
        folder: &Path,
        planned: &[ScenarioRun],
        secrets: RunSecrets,
        printer: impl Printer + 'static,
    ) -> Self {
        Self::for_jobs(JobOutcomes::default(), folder, planned, secrets, printer)
    }

    /// Like [`Self::open`], for jobs that are known already.
    pub fn for_jobs(
        jobs: JobOutcomes,
        folder: &Path,
        planned: &[ScenarioRun],
        secrets: RunSecrets,
        printer: impl Printer + 'static,
    ) -> Self {
        let reporter = Self {
            folder: folder.to_owned(),
            current_runs: CurrentRuns::default(),
            printer: Box::new(printer),
            planned: Mutex::new(planned.to_vec()),
            secrets,
            started_at: TimelineRecorder::new(None).started_at(),
            reports: Mutex::default(),
            cancelled: Mutex::default(),
            begun: Mutex::default(),
            written: Mutex::default(),
            outcomes: Mutex::new(jobs),
        };
        reporter.update_files();
        reporter
    }

    /// Sets what the user has accepted, and what they demand.
    pub fn judging_by(self, criteria: Criteria) -> Self {
        self.outcomes().criteria = criteria;
        self
    }

    pub(crate) fn criteria(&self) -> Criteria {
        self.outcomes().criteria.clone()
    }

    /// Returns the secrets that the user has given to the command.
    pub(crate) fn secrets(&self) -> &RunSecrets {
        &self.secrets
    }

    pub(crate) fn printer(&self) -> &dyn Printer {
        self.printer.as_ref()
    }

    /// Shows a message that is not about a single run.
    pub fn message(&self, line: &str) {
        self.printer.message(line);
    }

    /// Adds the report of a run.
    pub(crate) fn add(&self, number: usize, mut report: Report) {
        if let Some(run) = lock(&self.planned).get(number) {
            report.failed_step_location = run.location_of_failed_step(&report);
        }
        if report.evidence.is_none() {
            self.message("this report could not be written to a directory:");
            let json = escape::json(&report::to_json(&report));
            json.lines().for_each(|line| self.message(line));
        }
        self.outcomes().record(&report);
        lock(&self.reports).insert(number, report);
        self.update_files();
    }

    pub(crate) fn outcomes(&self) -> MutexGuard<'_, JobOutcomes> {
        lock(&self.outcomes)
    }

    pub(crate) fn mode(&self) -> JobTestMode {
        self.outcomes().mode
    }

    /// Plans one more run, and returns its number.
    pub(crate) fn plan(&self, run: &ScenarioRun) -> usize {
        let mut planned = lock(&self.planned);
        planned.push(run.clone());
        planned.len() - 1
    }

    pub(crate) fn cancelled(&self) -> MutexGuard<'_, BTreeSet<usize>> {
        lock(&self.cancelled)
    }

    /// Says which run begins, and how many there can still be.
    pub(crate) fn announce(&self, number: usize, run: &ScenarioRun) {
        // A run on a second cluster may begin before those that were planned earlier.
        let mut begun = lock(&self.begun);
        begun.extend(lock(&self.reports).keys().chain([&number]));
        let number = begun.len();
        let total = lock(&self.planned).len() - self.cancelled().len();
        let aims = match run.part.aims() {
            [] => &run.batch,
            aims => aims,
        };
        let jobs = match aims {
            [] => "all jobs".to_owned(),
            jobs if jobs.len() > 5 => format!("{} jobs", jobs.len()),
            jobs => jobs.join(", "),
        };
        self.printer.progress(&format!(
            "run {number} of at most {total}: {} of {jobs}",
            run.scenario.name
        ));
    }

    /// Returns the report of the first run that has ended.
    pub fn first(&self) -> Option<Report> {
        lock(&self.reports).values().next().cloned()
    }

    /// Returns the folder of the first run that failed.
    pub fn first_failed(&self) -> Option<String> {
        let reports = lock(&self.reports);
        let failed = reports
            .values()
            .find(|report| report.verdict == Verdict::Failed);
        failed?.evidence.clone()
    }

    /// Writes the files with the reports so far, unless they were written a moment ago.
    fn update_files(&self) {
        let mut written = lock(&self.written);
        if written.is_some_and(|(at, took)| at.elapsed() < took * PAUSE_FACTOR) {
            return;
        }
        let start = Instant::now();
        let (reports, jobs) = self.results(None);
        if let Err(error) = self.write(jobs.verdict(&reports), &reports, &jobs) {
            let problem = rehearse_nomad::causes::with_causes(&error);
            self.message(&format!("warning: {problem}"));
        }
        *written = Some((Instant::now(), start.elapsed()));
    }

    /// Returns a report for every planned run, and what they mean for the jobs.
    /// `failure` is the reason for those that did not run.
    fn results(&self, failure: Option<&str>) -> (Vec<Report>, JobOutcomes) {
        let mut jobs = self.outcomes().clone();
        let finished = lock(&self.reports);
        let mut reports = Vec::new();
        for (number, run) in lock(&self.planned).iter().enumerate() {
            reports.push(match finished.get(&number) {
                Some(report) => report.clone(),
                None if self.cancelled().contains(&number) => continue,
                None => {
                    let mut report =
                        Report::not_started(&run.scenario, run.seed, &self.started_at, failure);
                    if !run.part.aims().is_empty() {
                        report
                            .findings
                            .push(RunFindingKind::Jobs.listing(run.part.aims()));
                        jobs.record(&report);
                    } else if run.part != RunPurpose::Alone {
                        jobs.record_missing_run(&run.batch);
                    }
                    report
                }
            });
        }
        (reports, jobs)
    }

    /// Writes the files for the last time. `outcome` has the names of the scenarios that were not run, or the error
    /// that ended the command.
    pub fn finish(self, outcome: &Result<Vec<String>, Failure>) -> RunsSummary {
        let left = outcome.as_deref().unwrap_or_default();
        let mut failure = outcome.as_ref().err().map(Failure::one_line);
        if let Some(text) = &mut failure {
            self.secrets.hide(text);
        }
        let (reports, jobs) = self.results(failure.as_deref());
        // The table of `job test` names the runs of each job.
        if !left.is_empty() && jobs.mode != JobTestMode::JobTest {
            self.message(&format!("not run: {}", counted(left)));
        }
        let mut verdict = jobs.verdict(&reports);
        if !left.is_empty() && jobs.mode != JobTestMode::JobTest {
            verdict = Verdict::combine([verdict, Verdict::Inconclusive]);
        }

        let findings = reports.iter().flat_map(|report| &report.findings);
        // After a failure, the runs that would need an entry may be missing. A change has only some of the runs.
        if verdict == Verdict::Passed
            && !jobs.is_about_change
            && let Some(note) = jobs
                .criteria
                .note_on_unused(findings.chain(jobs.findings()))
        {
            self.message(&note);
        }

        let page = self
            .write(verdict, &reports, &jobs)
            .map(|()| self.folder.join("index.html"));
        let each_written = reports
            .iter()
            .all(|report| report.not_run || report.evidence.is_some());
        let is_written = each_written && page.is_ok();
        let exit = match verdict {
            Verdict::Passed if !is_written => Exit::MachineProblem,
            verdict => verdict.into(),
        };
        RunsSummary {
            verdict,
            exit,
            jobs,
            worker_exit: if left.is_empty() && each_written {
                Exit::Passed
            } else {
                Exit::MachineProblem
            },
            reports,
            page,
            is_verbose: self.printer.is_verbose(),
        }
    }

    fn write(
        &self,
        verdict: Verdict,
        reports: &[Report],
        jobs: &JobOutcomes,
    ) -> Result<(), ReportFolderError> {
        let results = Results {
            verdict,
            reports,
            jobs: JobTestTable::new(jobs, reports),
        };
        let planned = lock(&self.planned);
        let scenarios = planned.iter().map(|run| run.scenario.name.as_str());
        LastResults::record_runs(&self.folder, scenarios, reports)?;
        drop(planned);

        for (name, text) in FILES {
            write_whole(&self.folder.join(name), &text(self, &results))?;
        }
        Ok(())
    }

    fn junit(&self, all: &Results<'_>) -> String {
        match &all.jobs {
            Some(table) if self.mode() == JobTestMode::JobTest => table.junit(),
            _ => report::junit_suite(all.reports),
        }
    }

    /// Returns the summary page.
    fn index(&self, all: &Results<'_>) -> String {
        let reports = all.reports.iter();
        let runs = Vec::from_iter(reports.map(|report| (report, self.page_of(report))));
        let jobs = all.jobs.as_ref().map(|table| table.render(&runs));
        report::index_page(&runs, jobs.as_ref(), all.verdict)
    }

    /// Returns the link from the summary page to the page of a run, if that is below the same folder.
    fn page_of(&self, report: &Report) -> Option<String> {
        let folder = Path::new(report.evidence.as_ref()?);
        let inside = folder.strip_prefix(&self.folder).ok()?;
        (!inside.as_os_str().is_empty()).then(|| inside.join(PAGE).display().to_string())
    }
}

/// Lists each name once, with its count if there are several.
pub(crate) fn counted(names: &[String]) -> String {
    let groups = grouped(names.iter().map(|name| (name, ())));
    let words = groups.iter().map(|(name, all)| match all.len() {
        1 => (*name).clone(),
        count => format!("{name} ({count} times)"),
    });
    joined(words, ", ")
}
