//! `--since`: compares the jobs that have not passed with their versions before the change. Usually the first run has
//! started those already. Only if that does not decide, they get a cluster of their own.

use rehearse_scenario::job_test::report::JobOutcomes;
use rehearse_scenario::report::Report;
use rehearse_scenario::runner::RunRequest;

use super::RunPurpose;
use crate::host::Printer;
use crate::runs::{Reporter, RunOptions, ScenarioRun, run_all};

/// The folder for the reports of the old jobs, among the others.
const FOLDER: &str = "before";

/// Adds to the reports which jobs are worse than before, and which are not. `planned` are the runs that were planned.
pub async fn compare_with_before(
    options: &RunOptions<'_>,
    planned: &[ScenarioRun],
    printer: impl Printer + 'static,
) {
    let old = run_old_versions(options, planned, printer).await;
    let findings = options
        .reporter
        .outcomes()
        .compare(&old.unwrap_or_default());
    options.reporter.add_to_first(findings);
}

/// The change may be the one that fixes a job. Returns the jobs whose old versions this run has shown not to start, so
/// that it must be repeated with the new ones.
pub(crate) fn broken_old_versions(
    options: &RunOptions<'_>,
    run: &ScenarioRun,
    report: &Report,
) -> Vec<String> {
    let mut broken = Vec::new();
    if options
        .watched
        .is_none_or(|jobs_under_test| jobs_under_test.since.is_none())
        || options.each_run.interrupt.is_raised()
    {
        return broken;
    }
    for (job, observed) in &report.observed {
        if !observed.has_next || report.cause_in(job).is_none() {
            continue;
        }
        match run.part {
            RunPurpose::Start => options.reporter.outcomes().record_old_start(report),
            RunPurpose::Rollout(_) if observed.has_old_version_crashed => {
                options.reporter.outcomes().doubt_old_start(job)
            }
            _ => continue,
        }
        options.reporter.message(&format!(
            "note: the old version of `{job}` does not start, so only the new one is tested"
        ));
        broken.push(job.clone());
    }
    broken
}

async fn run_old_versions(
    options: &RunOptions<'_>,
    planned: &[ScenarioRun],
    printer: impl Printer + 'static,
) -> Option<JobOutcomes> {
    let mut open = options.reporter.outcomes().to_compare();
    let old = options
        .watched
        .filter(|_| !open.is_empty())?
        .before_change()?;
    let ids = Vec::from_iter(old.profiles().into_iter().map(|job| job.id));
    open.retain(|(job, _)| ids.contains(job));
    if open.is_empty() || options.each_run.interrupt.is_raised() {
        return None;
    }
    let mut runs = planned.to_vec();
    runs.retain_mut(|run| {
        let is_open = open.iter().any(|(_, name)| *name == run.scenario.name);
        let is_wanted = run.part == RunPurpose::Start || run.part != RunPurpose::Alone && is_open;
        is_wanted && run.seed == planned[0].seed && run.part.retain(|id| ids.contains(id))
    });
    let names = Vec::from_iter(open.iter().map(|(job, _)| job.as_str())).join(", ");
    printer.progress(&format!(
        "trying the jobs from before the change, to compare: {names}"
    ));
    let hidden = super::add_job_secrets(options.reporter.secrets().clone(), Some(&old));
    let reporter = Reporter::open(
        &options.reporter.folder.join(FOLDER),
        &runs,
        hidden,
        printer,
    )
    .judging_by(options.reporter.criteria());
    let with_old_jobs = RunOptions {
        each_run: RunRequest {
            interrupt: options.each_run.interrupt.clone(),
            ..RunRequest::default()
        },
        watched: Some(&old),
        ..RunOptions::new(&options.host, options.clusters, &reporter)
    };
    let outcome = Box::pin(run_all(&with_old_jobs, runs)).await;
    if let Err(failure) = outcome {
        let mut why = failure.one_line();
        reporter.secrets().hide(&mut why);
        reporter.message(&format!(
            "warning: the jobs from before the change cannot be compared: {why}"
        ));
    }
    Some(reporter.finish(&Ok(Vec::new())).jobs)
}
