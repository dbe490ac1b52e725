//! Diagnoses jobs that were started outside of a scenario.

use std::time::Duration;

use rehearse_nomad::finding::RunFindingKind;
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
    let secrets = request.secrets.with_tokens_of(target);
    let mut context = StepContext::without_run(target).in_namespace(namespace);
    context.recorder = TimelineRecorder::hiding(secrets.clone(), None);
    context.inputs = request.step_inputs();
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
    findings[0].kind = RunFindingKind::Cause;
    diagnosis::reporting::add_lines_of_cause(
        &mut findings,
        Some(scenario_jobs),
        request.may_be_secret,
    );
    super::hide::in_findings(&secrets, &mut findings);
    Some((findings[0].text.clone(), text::details_of_cause(&findings)))
}
