//! Diagnoses jobs that were started outside of a scenario.

use std::time::Duration;

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::TimelineRecorder;

use super::RunRequest;
use crate::job_test::diagnosis::{self, Diagnosis, FailureWatcher};
use crate::report::text;
use crate::step::{PromoteWhenHealthy, Step, StepContext};

/// Explains why the request's jobs are not up, outside of a scenario. They were registered `since` ago. Returns the
/// cause, and the lines to print below it.
pub async fn explain_start(
    target: &dyn Target,
    namespace: &str,
    request: RunRequest,
    since: Duration,
) -> Option<(String, Vec<String>)> {
    let context = context_for(target, namespace, &request);
    let scenario_jobs = request.scenario_jobs.as_ref()?;
    let mut findings = scenario_jobs.mistakes.clone();
    if findings.is_empty() {
        let waiting = Step::PromoteWhenHealthy(PromoteWhenHealthy {
            job: scenario_jobs.names().text,
            within: since,
        });
        let failure_watcher = FailureWatcher::start(&context, since).await;
        let seen = diagnosis::observe(&context, failure_watcher, Some(&waiting)).await;
        let first = diagnosis::diagnose(&seen)
            .into_iter()
            .find(Diagnosis::fails)?;
        findings.push(first.finding);
        findings.extend(first.details);
        for job in &scenario_jobs.jobs {
            findings.extend(diagnosis::suspects(&seen, job));
        }
    }
    Some(in_lines(findings, &request, &context.recorder))
}

pub(super) fn context_for<'t>(
    target: &'t dyn Target,
    namespace: &str,
    request: &RunRequest,
) -> StepContext<'t> {
    let mut context = StepContext::without_run(target).in_namespace(namespace);
    context.recorder = TimelineRecorder::hiding(request.secrets.with_tokens_of(target), None);
    context.inputs = request.step_inputs();
    context
}

/// Returns the first finding as the cause, and the lines to print below it.
pub(super) fn in_lines(
    mut findings: Vec<RunFinding>,
    request: &RunRequest,
    recorder: &TimelineRecorder,
) -> (String, Vec<String>) {
    findings[0].kind = RunFindingKind::Cause;
    diagnosis::reporting::add_lines_of_cause(&mut findings, request.scenario_jobs.as_ref());
    super::hide::in_findings(recorder.secrets(), &mut findings);
    (findings[0].text.clone(), text::details_of_cause(&findings))
}
