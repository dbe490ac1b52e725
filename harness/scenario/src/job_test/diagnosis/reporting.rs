//! What the report of a run says about the user's jobs, besides their diagnoses.

use std::collections::BTreeSet;

use rehearse_job::adapt::{NETWORK_TASK, is_stand_in};
use rehearse_job::json::{list, text};
use rehearse_nomad::accept::{self, Acceptance, ConcernKind, Criteria};
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};

use crate::job_test::ScenarioJobs;
use crate::report::allocations::ReportedAllocation;
use crate::report::{Report, Verdict};
use crate::scenario::Scenario;
use crate::step::Step;

/// Names the jobs in the report. Returns whether its verdict needs no run: they have a mistake, or cannot be tested here.
pub(crate) fn begin(
    scenario_jobs: Option<&ScenarioJobs>,
    mistakes: &[RunFinding],
    criteria: &Criteria,
    report: &mut Report,
) -> bool {
    let mut mistakes = mistakes.to_vec();
    if let Some(scenario_jobs) = scenario_jobs {
        report.findings.push(scenario_jobs.names());
        let is_sound = |job: &str| {
            !scenario_jobs
                .mistakes
                .iter()
                .any(|mistake| mistake.is_about(job))
        };
        if !scenario_jobs.judges_each() || !scenario_jobs.jobs.iter().any(|job| is_sound(&job.id)) {
            mistakes.extend_from_slice(&scenario_jobs.mistakes);
        }
    }
    if mistakes.is_empty() {
        return false;
    }

    for mistake in &mut mistakes {
        attach_entry(mistake);
    }
    for accepted in Vec::from_iter(mistakes.extract_if(.., |mistake| criteria.accept(mistake))) {
        let abandoned = accepted.jobs().find(|job| !report.has_abandoned(job));
        let abandoned = abandoned.map(accept::abandoned);
        report.findings.push(accepted);
        report.findings.extend(abandoned);
    }
    let Some(first) = mistakes.first_mut() else {
        let mut jobs = scenario_jobs.iter().flat_map(|all| &all.jobs);
        if jobs.all(|job| report.has_abandoned(&job.id)) {
            report.verdict = Verdict::Passed;
        } else {
            report.reason = Some(super::OTHERS_UNTESTED.to_owned());
        }
        return true;
    };
    report.verdict = match first.kind {
        RunFindingKind::Doubt => Verdict::Inconclusive,
        _ => Verdict::Failed,
    };
    report.reason = Some(first.text.clone());
    first.kind = RunFindingKind::Cause;
    report.findings.extend(mistakes);
    true
}

/// Gives what is wrong with a job before it runs the entry that accepts it.
pub(crate) fn attach_entry(mistake: &mut RunFinding) {
    let kind = match mistake.kind {
        RunFindingKind::Doubt => ConcernKind::NotStarted,
        _ => ConcernKind::Invalid,
    };
    let entry = mistake.jobs().next().map(|job| kind.of(job));
    if let Some(entry) = entry {
        entry.attach_to(mistake);
    }
}

/// In `app`, a run does not answer for the jobs that only run beside its own. And only the first run waits for batch
/// jobs.
pub(crate) fn keep_doubts_of_this_run(
    scenario_jobs: &ScenarioJobs,
    findings: &mut Vec<RunFinding>,
) {
    if !scenario_jobs.mode.is_app() || scenario_jobs.only_starts {
        return;
    }

    let own = scenario_jobs.names();
    findings.retain(|finding| {
        let is_unfinished =
            Acceptance::of(finding).is_some_and(|entry| entry.kind == ConcernKind::Unfinished);
        finding.kind != RunFindingKind::Unproven
            || !is_unfinished && finding.jobs().all(|job| own.is_about(job))
    });
}

/// Adds the line at each place of the cause, or of each job's cause.
pub(crate) fn add_lines_of_cause(
    findings: &mut Vec<RunFinding>,
    scenario_jobs: Option<&ScenarioJobs>,
) {
    let Some(scenario_jobs) = scenario_jobs else {
        return;
    };
    let mut causes: Vec<RunFinding> = Vec::new();
    for finding in &*findings {
        let is_first = scenario_jobs.judges_each()
            && causes.iter().all(|cause| cause.jobs().ne(finding.jobs()));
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
        let jobs = scenario_jobs.jobs.iter();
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
    scenario_jobs: &ScenarioJobs,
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
    for job in &scenario_jobs.jobs {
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
    let has_http = scenario_jobs
        .endpoints()
        .any(|endpoint| matches!(endpoint.check, rehearse_job::http_check::PortCheck::Http(_)));
    let loads = scenario.steps.iter().filter_map(|step| match step {
        Step::Load(start) => Some(start.load.is_check),
        _ => None,
    });
    let requests = match loads.min() {
        None if !scenario_jobs.requests.is_empty() => {
            return vec![RunFindingKind::Tested.with(text)];
        }
        Some(false) => return vec![RunFindingKind::Tested.with(text)],
        Some(true) if scenario_jobs.check.is_none() && has_http => RunFindingKind::OnlyChecks
            .with("only health checks were asked")
            .with_remedy(" (", "add `--request URL`")
            .followed_by(")"),
        Some(true) => RunFindingKind::NoRequests.with("only health checks were asked"),
        None => RunFindingKind::NoRequests.with("no requests were sent"),
    };
    vec![RunFindingKind::Tested.with(text), requests]
}
