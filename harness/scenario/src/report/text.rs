//! Reports for a terminal: one line for each event, and a summary.

use std::collections::BTreeSet;

use rehearse_nomad::accept::Acceptance;
use rehearse_nomad::escape;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::measure::Measure;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::spent::TimeSpent;
use rehearse_nomad::target::{AgentInfo, EngineInfo};
use rehearse_nomad::timeline::{TimelineEvent, TimelineEventKind};
use rehearse_nomad::width;

use super::findings::of_kind;
use super::{Report, Verdict, assumptions, distinct, outages, verdict_counts};

/// Returns the line for an event during a run; `None` if the event is only written to the run's folder. Each
/// line contains the engine. If some of the `agents` are emulated, it also contains the architecture of the
/// event's agent.
pub fn live_line(
    engine: &EngineInfo,
    agents: &[AgentInfo],
    event: &TimelineEvent,
) -> Option<String> {
    let mark = match event.kind {
        TimelineEventKind::StepStarted => ">",
        TimelineEventKind::StepPassed => "ok",
        TimelineEventKind::StepFailed => "FAILED",
        TimelineEventKind::StepCut => "CUT",
        TimelineEventKind::AgentDied => "DIED",
        TimelineEventKind::Stalled
        | TimelineEventKind::RunStarted
        | TimelineEventKind::RunEnded
        | TimelineEventKind::Workload
        | TimelineEventKind::Note
        | TimelineEventKind::Progress => "",
        TimelineEventKind::Injected | TimelineEventKind::Healed => "!",
        TimelineEventKind::LeaderSeen => "~",
        TimelineEventKind::Injecting
        | TimelineEventKind::Healing
        | TimelineEventKind::Reachability
        | TimelineEventKind::Allocation
        | TimelineEventKind::Deployment
        | TimelineEventKind::Measured => return None,
    };
    let mut who = String::new();
    if let Some(agent) = &event.agent {
        who = format!("`{agent}` ");
        who.extend(platform(agents, agent).map(|platform| format!("on {platform} ")));
    }
    let words = match event.kind {
        TimelineEventKind::Injected => format!("{who}injected: {}", event.detail),
        TimelineEventKind::Healed => format!("{who}healed: {}", event.detail),
        _ => format!("{who}{}", event.detail),
    };
    let seconds = event.at_ms / 1000.0;
    let line = format!("{} {seconds:8.2}s {mark:>6} {words}", engine.tag());
    Some(escape::line(&line))
}

/// Returns the platform of an agent if any agent is emulated.
fn platform(agents: &[AgentInfo], name: &AgentName) -> Option<String> {
    let emulated = agents.iter().any(|agent| agent.emulated);
    let agent = agents.iter().find(|agent| agent.name == *name)?;
    emulated.then(|| agent.platform())
}

/// The highest number of notes that are shown for a run. A cluster that does not answer causes one for each
/// write.
const MAX_NOTES: usize = 10;

/// If there are more runs than this, only those that did not pass are listed.
const MAX_LISTED_RUNS: usize = 50;

/// Returns a table of several runs, with details of those that did not pass.
pub fn terminal_summary(reports: &[Report], with_changes: bool) -> String {
    let mut lines = Vec::new();
    let is_many = reports.len() > MAX_LISTED_RUNS;
    for report in reports {
        // Runs that did not start are only counted in the last line.
        if report.not_run || is_many && report.verdict == Verdict::Passed {
            continue;
        }
        let beside = report.beside("  ");
        lines.push(format!(
            "{:<12} {} {:>6.1}s  {}  seed {}{beside}",
            report.word(),
            width::padded(&report.scenario, 18),
            report.took_ms / 1000.0,
            report.engine_label,
            report.seed
        ));
        if report.verdict != Verdict::Passed {
            lines.push(failure_line(report));
        }
        if is_many && report.is_left_out() {
            continue;
        }
        lines.extend(details_of_cause(&report.findings));
        lines.extend(report.tested().map(|text| format!("    {text}")));
        for measure in &report.measures {
            lines.push(format!("    {}", measure_line(measure)));
        }
        for warning in remarks(report) {
            let warning = Vec::from_iter(warning.lines().map(str::trim)).join("; ");
            if !lines.contains(&warning) {
                lines.push(warning);
            }
        }
        // The skipped scenarios of a live cluster would each list its machines.
        if report.verdict != Verdict::Skipped
            || report.all(RunFindingKind::Machine).next().is_none()
        {
            lines.extend(note_lines(report));
        }
        if with_changes {
            for change in report.all(RunFindingKind::Changed) {
                lines.push(format!("    changed here: {}", change.text));
            }
        }
        if let Some(evidence) = &report.evidence {
            lines.push(format!("    evidence: {evidence}"));
        }
        if report.verdict > Verdict::Skipped
            && let Some(again) = &report.again
        {
            lines.push(format!("    rerun: {again}"));
        }
    }
    lines.extend(assumption_lines(reports, with_changes));
    lines.extend(super::scheduler::lines(reports));
    lines.extend(outages::lines(reports));
    lines.extend(time_spent(reports));
    lines.push(total_line(reports));
    escape::joined(&lines)
}

fn assumption_lines(reports: &[Report], is_verbose: bool) -> Vec<String> {
    let all = distinct(RunFindingKind::Assumed, reports);
    let have_topics = all.iter().all(|found| assumptions::topic(found).is_some());
    if !is_verbose && all.len() > MAX_NOTES && have_topics {
        return assumptions::lines(&all);
    }

    let mut lines = Vec::from_iter(all.iter().map(ToString::to_string));
    if is_verbose {
        lines.extend(assumptions::answers(&all));
    }
    lines
}

/// The findings that the user should read beside the reason of a result.
pub(crate) const REMARKS: [RunFindingKind; 5] = [
    RunFindingKind::Accepted,
    RunFindingKind::Abandoned,
    RunFindingKind::Unproven,
    RunFindingKind::Doubt,
    RunFindingKind::Warning,
];

fn remarks(report: &Report) -> impl Iterator<Item = String> {
    let all = report.findings.iter();
    all.filter(|found| REMARKS.contains(&found.kind) && Some(&found.text) != report.reason.as_ref())
        .map(ToString::to_string)
}

/// Returns what stands below the reason of a failure: the marked lines of the file, facts, output, other reasons, and
/// advice.
pub fn details_of_cause(findings: &[RunFinding]) -> Vec<String> {
    let (mut lines, mut shown) = (Vec::new(), Vec::new());
    for reason in
        of_kind(findings, RunFindingKind::Cause).chain(of_kind(findings, RunFindingKind::Problem))
    {
        if reason.kind == RunFindingKind::Problem {
            lines.push(reason.to_string());
        }
        // Reports of earlier versions do not say which job a detail is about.
        for job in [None, reason.jobs().next()] {
            if !shown.contains(&job) {
                shown.push(job);
                lines.extend(details_of_job(findings, job));
            }
        }
    }
    lines.extend(of_kind(findings, RunFindingKind::Advice).map(|advice| format!("    {advice}")));
    lines
}

pub fn details_of_job(findings: &[RunFinding], job: Option<&str>) -> Vec<String> {
    let mut lines = Vec::new();
    for kind in [
        RunFindingKind::Line,
        RunFindingKind::Seen,
        RunFindingKind::Output,
        RunFindingKind::Substitute,
    ] {
        for finding in of_kind(findings, kind).filter(|finding| finding.jobs().next() == job) {
            match (kind, finding.places.first()) {
                (RunFindingKind::Line, _) if finding.text.is_empty() => {}
                (RunFindingKind::Line, Some(place)) => {
                    let text = crate::probe::service::shortened(&finding.text);
                    let margin = " ".repeat(width::of(&place.to_string()));
                    let marks = "^".repeat(width::of(&text));
                    lines.push(format!("    {place} | {text}"));
                    lines.push(format!("    {margin} | {marks}"));
                }

                _ => lines.push(format!("    {finding}")),
            }
        }
    }
    lines
}

/// The findings that have no place of their own in a summary or on a page.
pub(super) const MINOR: [RunFindingKind; 9] = [
    RunFindingKind::OtherJobs,
    RunFindingKind::Machine,
    RunFindingKind::PassedJobs,
    RunFindingKind::Pause,
    RunFindingKind::NotTested,
    RunFindingKind::BootAssumed,
    RunFindingKind::BootNotTested,
    RunFindingKind::Original,
    RunFindingKind::Note,
];

fn note_lines(report: &Report) -> Vec<String> {
    let mut lines = Vec::new();
    let plain_notes = report.notes_of(&MINOR);
    for note in plain_notes.iter().take(MAX_NOTES) {
        lines.push(format!("    note: {note}"));
    }
    if let more @ 1.. = plain_notes.len().saturating_sub(MAX_NOTES) {
        lines.push(format!("    note: {more} more in the report"));
    }
    lines
}

fn measure_line(measure: &Measure) -> String {
    let value = format_number(measure.value);
    let mut line = format!("{} {value:>10}", width::padded(&measure.name, 24));
    let limits = [
        ("<=", ">!", measure.at_most),
        (">=", "<!", measure.at_least),
    ];
    for (kept, broken, limit) in limits {
        let Some(limit) = limit else { continue };
        let sign = if measure.is_within() { kept } else { broken };
        line.push_str(&format!(" {sign} {}", format_number(limit)));
    }
    line
}

/// Returns the limits of a measurement, e.g. `≥ 1, ≤ 3`.
pub(super) fn format_limits(measure: &Measure, format: impl Fn(f64) -> String) -> String {
    let least = measure.at_least.map(|limit| format!("≥ {}", format(limit)));
    let most = measure.at_most.map(|limit| format!("≤ {}", format(limit)));
    Vec::from_iter(least.into_iter().chain(most)).join(", ")
}

/// Formats a number: counts without a fraction, milliseconds with one decimal.
pub fn format_number(value: f64) -> String {
    let digits = usize::from(value.fract() != 0.0);
    format!("{value:.digits$}")
}

/// Returns the number and the location of the step at which a run ended, if it did not pass.
pub(super) fn failed_step(report: &Report) -> String {
    let position = report.failed_step_position();
    position.map_or_else(String::new, |position| format!(", step {position}"))
}

fn failure_line(report: &Report) -> String {
    let reason = report.reason.as_deref().unwrap_or("no reason given");
    let place = failed_step(report);
    format!("{}: `{}`{place}: {reason}", report.word(), report.scenario)
}

/// If Nomad took less time than this (in milliseconds), the overhead of this program is not reported.
const SPENT_FROM_MS: f64 = 10_000.0;

/// Returns how the total time of all runs was spent.
fn time_spent(reports: &[Report]) -> Option<String> {
    let all: TimeSpent = reports.iter().filter_map(|report| report.spent).sum();
    if all.nomad_ms < SPENT_FROM_MS {
        return None;
    }
    Some(format!(
        "time: {:.1} s Nomad, {:.1} s pauses in scripts, {:.1} s overhead",
        all.nomad_ms / 1000.0,
        all.held_ms / 1000.0,
        all.harness_ms / 1000.0
    ))
}

/// Names the entries that have accepted these findings, if there are any.
pub fn accepted_entries<'f>(findings: impl IntoIterator<Item = &'f RunFinding>) -> Option<String> {
    const NAMED_MAX: usize = 3;
    let entries = BTreeSet::from_iter(findings.into_iter().filter_map(Acceptance::of));
    let names = match entries.len() {
        0 => return None,
        1..=NAMED_MAX => {
            Vec::from_iter(entries.iter().map(|entry| format!("`{entry}`"))).join(", ")
        }
        count => format!("{count} entries"),
    };
    Some(format!("accepted: {names}"))
}

pub fn total_line(reports: &[Report]) -> String {
    let simulated = if reports.iter().any(|report| report.engine.simulated) {
        " (SIMULATED: nothing here ran on Nomad itself)"
    } else {
        ""
    };
    let assumed = match distinct(RunFindingKind::Assumed, reports).len() {
        0 => String::new(),
        count => format!(
            ", with {}",
            rehearse_nomad::lists::counted(count, "assumption")
        ),
    };
    let accepted = accepted_entries(distinct(RunFindingKind::Accepted, reports));
    let accepted = accepted.map(|entries| format!("; {entries}"));
    format!(
        "{}{assumed}{}{simulated}",
        verdict_counts(reports.iter()),
        accepted.unwrap_or_default()
    )
}
