//! Prints what happens during runs, and their summary. A terminal gets one live line for each running scenario, and
//! keeps only faults and failures. A log gets the same, and all steps if one does not pass. The reason of a failure is
//! left to the summary.

use std::io::IsTerminal as _;
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};

use clap::builder::FalseyValueParser;
use indicatif::ProgressBar;
use nomad_harness::failure::Failure;
use nomad_harness::host::Printer;
use nomad_harness::runs::{Reporter, RunsSummary};
use rehearse_cluster::progress::ProgressReporter;
use rehearse_job_test::JobTestMode;
use rehearse_job_test::report::{JobTestTable, annotations};
use rehearse_nomad::exit::Exit;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::{TimelineEvent, TimelineEventKind, TimelineListener};
use rehearse_nomad::width;
use rehearse_nomad::{causes, escape, finding};
use rehearse_scenario::report::{self, Report, Verdict};

use crate::context::Context;
use crate::print::output::{self, OutputFormat};
use crate::print::view::{self, ProgressDetail, ProgressView};

/// How much is printed.
#[derive(Clone, Copy, Default, clap::Args)]
pub struct StepArgs {
    /// Print every step, and each change to your jobs.
    #[arg(long, short, value_parser = FalseyValueParser::new())]
    verbose: bool,
}

/// Prints the progress and the results of runs on the terminal.
#[derive(Clone, Copy)]
pub struct TerminalPrinter {
    pub format: OutputFormat,
    /// Whether several runs print at the same time, so that each line must begin with its scenario.
    pub mixed: bool,
    pub mode: JobTestMode,
    pub steps: StepArgs,
    pub detail: ProgressDetail,
}

impl TerminalPrinter {
    /// For the start of a single cluster.
    pub const DETAILED: Self = Self {
        detail: ProgressDetail::Conditions,
        ..Self::VERBOSE
    };

    /// For the start of a single cluster with `--verbose`.
    pub const VERBOSE: Self = Self::new(OutputFormat::Text, StepArgs { verbose: true });

    /// Returns the printer for runs that follow each other.
    pub const fn new(format: OutputFormat, steps: StepArgs) -> Self {
        Self {
            format,
            mixed: false,
            mode: JobTestMode::Scenario,
            steps,
            detail: if steps.verbose {
                ProgressDetail::Advisories
            } else {
                ProgressDetail::Brief
            },
        }
    }
}

impl Printer for TerminalPrinter {
    fn message(&self, line: &str) {
        output::message(line);
    }

    fn progress(&self, line: &str) {
        output::progress(line);
    }

    fn is_verbose(&self) -> bool {
        self.steps.verbose
    }

    fn view(&self) -> Box<dyn AsRef<ProgressReporter> + Send + Sync> {
        Box::new(ProgressView::showing(self.detail))
    }

    fn listener(&self, scenario: &str, cluster: &dyn Target) -> Option<TimelineListener> {
        if self.format != OutputFormat::Text {
            return None;
        }
        let (engine, agents) = (cluster.engine().clone(), cluster.agents().to_vec());
        let live = (!self.steps.verbose).then(output::live_line).flatten();
        let prefix = if self.mixed || live.is_some() {
            width::padded(&escape::line(scenario), 20) + " "
        } else {
            String::new()
        };
        // The lines that a log gets only if a step does not pass; `None` if all lines are printed.
        let held_back = Mutex::new((!self.steps.verbose).then(Vec::new));
        let running_steps = (!self.steps.verbose).then(Mutex::<RunningSteps>::default);
        // Only what a long step waits for is kept if a table with all results follows.
        let is_brief = self.mode.is_app() && !self.steps.verbose;
        Some(Arc::new(move |event| {
            if event.kind == TimelineEventKind::Progress {
                return output::progress(&event.detail);
            }
            let shown = match &running_steps {
                Some(steps) => lock(steps).without_reason(event),
                None => Some(event.clone()),
            };
            let line = shown.and_then(|shown| report::live_line(&engine, &agents, &shown));
            let Some(line) = line else {
                return;
            };
            let line = format!("{prefix}{line}");
            match &live {
                Some(live) if is_brief && event.kind == TimelineEventKind::RunEnded => {
                    live.finish_and_clear()
                }
                Some(_) if is_brief && event.kind != TimelineEventKind::StepStarted => {}
                None if is_brief => {}
                Some(live) => show_on_terminal(live, event.kind, line),
                None => log(&mut lock(&held_back), event.kind, line),
            }
        }))
    }
}

/// The descriptions of the steps that have begun and not ended. The first one contains the others.
#[derive(Default)]
struct RunningSteps(Vec<String>);

impl RunningSteps {
    /// Follows an event, and returns it with the scenario's step in place of the reason of a failure. Returns `None`
    /// if the failure of that step has been reported, because one inside it has failed.
    fn without_reason(&mut self, event: &TimelineEvent) -> Option<TimelineEvent> {
        let mut shown = event.clone();
        match event.kind {
            TimelineEventKind::StepStarted => self.0.push(event.detail.clone()),
            TimelineEventKind::StepPassed => drop(self.0.pop()),
            TimelineEventKind::StepFailed | TimelineEventKind::StepCut => {
                shown.detail = std::mem::take(&mut self.0).into_iter().next()?;
            }
            _ => {}
        }
        Some(shown)
    }
}

fn is_detail(kind: TimelineEventKind) -> bool {
    matches!(
        kind,
        TimelineEventKind::StepStarted
            | TimelineEventKind::StepPassed
            | TimelineEventKind::LeaderSeen
            | TimelineEventKind::Workload
            | TimelineEventKind::Note
    )
}

fn show_on_terminal(live: &ProgressBar, kind: TimelineEventKind, line: String) {
    match kind {
        TimelineEventKind::RunStarted | TimelineEventKind::StepStarted => live.set_message(line),
        TimelineEventKind::RunEnded => {
            live.finish_and_clear();
            output::progress(&line);
        }
        _ if is_detail(kind) => {}
        _ => output::progress(&line),
    }
}

fn log(held_back: &mut Option<Vec<String>>, kind: TimelineEventKind, line: String) {
    if matches!(
        kind,
        TimelineEventKind::StepFailed | TimelineEventKind::StepCut
    ) {
        for earlier in held_back.take().unwrap_or_default() {
            output::progress(&earlier);
        }
    }
    match held_back {
        Some(lines) if is_detail(kind) => lines.push(line),
        _ => output::progress(&line),
    }
}

/// Prints the results of all runs.
pub fn print_summary(summary: &RunsSummary, format: OutputFormat) {
    let reports = &summary.reports;
    let table = JobTestTable::new(&summary.jobs, reports);
    let is_decided_without_run = summary.verdict == Verdict::Failed
        || summary.jobs.are_all_decided()
        || table.is_some() && reports.is_empty();
    let nothing_ran = reports.iter().all(|report| report.not_run) && !is_decided_without_run;
    match format {
        OutputFormat::Json if summary.jobs.mode == JobTestMode::JobTest => {
            output::json(&table.as_ref().map(JobTestTable::json).unwrap_or_default());
        }
        OutputFormat::Json => output::json(reports),
        OutputFormat::Text if nothing_ran => {}
        OutputFormat::Text => {
            if summary.is_verbose || table.is_none() {
                let mut shown = reports.clone();
                shown.iter_mut().for_each(drop_printed_notes);
                if !summary.is_verbose && std::io::stdout().is_terminal() {
                    shown.iter_mut().for_each(keep_main_measures);
                }
                output::text(&report::terminal_summary(&shown, summary.is_verbose));
            }
            if let Some(table) = &table {
                output::text(&table.text(reports, summary.is_verbose, output::table));
            }
        }
    }
    match &summary.page {
        Err(error) => {
            output::message(&format!("error: {}", causes::with_causes(error)));
            output::message("  hint: rehearse run --report DIR");
        }
        Ok(_) if nothing_ran => {}
        Ok(page) => output::progress(&format!("page: {}", page.display())),
    }
    let job_table = table.as_ref().map(JobTestTable::markdown);
    output::add_to_build_summary(&report::markdown_summary(reports, job_table.as_deref()));
    annotate(summary);
}

/// Marks the lines of the findings in a pull request.
fn annotate(summary: &RunsSummary) {
    for (level, finding) in annotations(&summary.jobs, &summary.reports) {
        // A place may be in the old version of a file.
        if let Some(place) = finding
            .places
            .iter()
            .find(|place| Path::new(&place.file).exists())
        {
            output::annotate(level, &place.file, place.line, &finding.text);
        }
    }
}

/// Leaves out what the start of the cluster has said already, such as the vulnerabilities of its version.
fn drop_printed_notes(report: &mut Report) {
    report.findings.retain(|found| {
        !matches!(
            found.kind,
            finding::RunFindingKind::Note | finding::RunFindingKind::Warning
        ) || !view::was_printed(&found.text)
    });
}

/// Of a run that has passed, keeps the measurements with limits, and three others.
fn keep_main_measures(report: &mut Report) {
    if report.verdict == Verdict::Passed {
        let mut others = 0..3;
        report.measures.retain(|measure| {
            measure.at_most.or(measure.at_least).is_some() || others.next().is_some()
        });
    }
}

/// Writes the last reports, prints their summary, and returns the exit code.
pub fn finish(
    reporter: Reporter,
    outcome: Result<Vec<String>, Failure>,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let summary = reporter.finish(&outcome);
    let mut reports = summary.reports.iter();
    if reports.any(|report| report.verdict > Verdict::Skipped && report.again.is_some()) {
        context.store_rerun_secrets();
    }
    print_summary(&summary, context.format);
    match outcome {
        // A file that is refused has decided its job. The error only adds the lines of the file.
        Err(failure) if failure.code() == Exit::WrongInput && summary.jobs.are_all_decided() => {
            if summary.verdict != Verdict::Passed {
                output::failure(&failure);
            }
        }
        outcome => drop(outcome?),
    }
    Ok(summary.exit.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_inside_a_step_is_shown_once_as_that_of_the_step() {
        use TimelineEventKind::{StepFailed, StepPassed, StepStarted};
        let mut steps = RunningSteps::default();
        let mut failures = Vec::new();
        for (kind, detail) in [
            (StepStarted, "step 1 of 2: hold"),
            (StepPassed, "held"),
            (StepStarted, "step 2 of 2: in parallel"),
            (StepStarted, "step 2.1: expect a leader"),
            (StepStarted, "step 2.2: hold"),
            (StepPassed, "held"),
            (StepFailed, "no leader"),
            (StepFailed, "no leader"),
        ] {
            let event = TimelineEvent {
                at_ms: 0.0,
                wall: String::new(),
                agent: None,
                kind,
                detail: detail.to_owned(),
            };
            let shown = steps.without_reason(&event);
            if kind == StepFailed {
                failures.extend(shown.map(|shown| shown.detail));
            }
        }
        assert_eq!(failures, ["step 2 of 2: in parallel"]);
    }
}
