//! What the report of a run says about the user's jobs, besides their diagnoses.

use std::collections::BTreeSet;

use rehearse_job::adapt::{NETWORK_TASK, is_stand_in};
use rehearse_job::json::{list, text};
use rehearse_nomad::accept::{Acceptance, ConcernKind};
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_nomad::remedy::UserOption;
use rehearse_scenario::report::allocations::ReportedAllocation;
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::Step;

use crate::WatchedJobs;

/// A follow-up does not answer for the jobs that only run beside its own. And only the first run waits for batch
/// jobs.
pub(crate) fn keep_doubts_of_this_run(watched: &WatchedJobs, findings: &mut Vec<RunFinding>) {
    if !watched.is_follow_up {
        return;
    }

    let own = watched.names();
    findings.retain(|finding| {
        let is_unfinished =
            Acceptance::of(finding).is_some_and(|entry| entry.kind == ConcernKind::Unfinished);
        finding.kind != RunFindingKind::Unproven
            || !is_unfinished && finding.jobs().all(|job| own.is_about(job))
    });
}

/// Adds the line at each place of the cause, or of each job's cause.
pub(crate) fn add_lines_of_cause(findings: &mut Vec<RunFinding>, watched: Option<&WatchedJobs>) {
    let Some(watched) = watched else {
        return;
    };
    let mut causes: Vec<RunFinding> = Vec::new();
    for finding in &*findings {
        let is_first =
            watched.judges_each && causes.iter().all(|cause| cause.jobs().ne(finding.jobs()));
        if finding.kind == RunFindingKind::Cause
            || matches!(
                finding.kind,
                RunFindingKind::Problem | RunFindingKind::Doubt
            ) && is_first
        {
            causes.push(finding.clone());
        }
    }
    for (cause, place) in causes
        .iter()
        .flat_map(|cause| std::iter::repeat(cause).zip(&cause.places))
    {
        let jobs = watched.jobs.iter();
        let mut versions = jobs.flat_map(|job| [&job.first, job.last()]);
        if let Some(line) = versions.find_map(|version| version.lines.outline.line_at(place)) {
            let mut line = RunFindingKind::Line.with(line.trim()).at(place);
            let jobs = cause.jobs().map(str::to_owned);
            line.subjects.extend(jobs.map(RunFindingSubject::Job));
            findings.push(line);
        }
    }
}

/// Returns how much of the user's application a run has tested.
pub(crate) fn tested(
    scenario: &Scenario,
    watched: &WatchedJobs,
    allocations: &[ReportedAllocation],
) -> Vec<RunFinding> {
    let mut started = BTreeSet::new();
    for alloc in allocations {
        for (name, task) in &alloc.tasks {
            if task.last_life().is_some() {
                started.insert((alloc.job.as_str(), alloc.group.as_str(), name.as_str()));
            }
        }
    }
    let (mut all, mut own) = (0, 0);
    for job in &watched.jobs {
        for group in list(&job.first.job, "TaskGroups") {
            let name = text(group, "Name");
            for task in list(group, "Tasks")
                .iter()
                .filter(|task| task["Name"] != NETWORK_TASK)
            {
                let task_name = text(task, "Name");
                let is_own = !is_stand_in(task) && !is_stand_in(job.last().task(name, task_name));
                all += 1;
                own += usize::from(is_own && started.contains(&(job.id.as_str(), name, task_name)));
            }
        }
    }
    let mut text = format!("{own} of {all} tasks ran their own program");
    if own == 0 {
        text.push_str(", so this shows nothing about your programs");
    }
    let has_http = watched
        .endpoints()
        .any(|endpoint| matches!(endpoint.check, rehearse_job::http_check::PortCheck::Http(_)));
    let loads = scenario.steps.iter().filter_map(|step| match step {
        Step::Load(start) => Some(start.load.is_check),
        _ => None,
    });
    let requests = match loads.min() {
        None if !watched.requests.is_empty() => {
            return vec![RunFindingKind::Tested.with(text)];
        }
        Some(false) => return vec![RunFindingKind::Tested.with(text)],
        Some(true) if !watched.has_check && has_http => RunFindingKind::OnlyChecks
            .with("only health checks were asked")
            .with_remedy(" (", format!("add {}", UserOption::Request.with("URL")))
            .followed_by(")"),
        Some(true) => RunFindingKind::NoRequests.with("only health checks were asked"),
        None => RunFindingKind::NoRequests.with("no requests were sent"),
    };
    vec![RunFindingKind::Tested.with(text), requests]
}
