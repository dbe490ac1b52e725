//! Reads the `notes` of a stored report that has no `findings`. Nothing else may read a note.

use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};

use super::Report;

const WITH_PREFIX: [RunFindingKind; 9] = [
    RunFindingKind::Problem,
    RunFindingKind::Warning,
    RunFindingKind::Tested,
    RunFindingKind::Assumed,
    RunFindingKind::Changed,
    RunFindingKind::Jobs,
    RunFindingKind::Line,
    RunFindingKind::Seen,
    RunFindingKind::Output,
];

pub(super) fn findings_of(report: &Report, notes: &[String]) -> Vec<RunFinding> {
    let mut findings = Vec::from_iter(
        report
            .reason
            .iter()
            .map(|why| RunFindingKind::Cause.with(why)),
    );
    for note in notes {
        match note.strip_prefix(RunFindingKind::Original.prefix()) {
            Some(list) => findings.extend(list.split("; ").map(|entry| RunFinding {
                subjects: setting_and_agents(entry, report).unwrap_or_default(),
                ..RunFindingKind::Original.with(entry)
            })),
            None => findings.extend(machines(note).unwrap_or_else(|| read(note))),
        }
    }
    findings
}

fn read(note: &str) -> Vec<RunFinding> {
    let (kind, text) = WITH_PREFIX
        .into_iter()
        .find_map(|kind| Some((kind, note.strip_prefix(kind.prefix())?)))
        .unwrap_or((RunFindingKind::Note, note));
    let mut finding = kind.with(text);
    if let (RunFindingKind::Tested, Some((tasks, requests))) = (kind, text.split_once("; ")) {
        let second = match requests {
            "only health checks were asked (add `--request URL`)" => RunFindingKind::OnlyChecks,
            _ => RunFindingKind::NoRequests,
        };
        return vec![kind.with(tasks), second.with(requests)];
    } else if let (RunFindingKind::Line, Some((place, line))) = (kind, text.split_once(" | ")) {
        finding = kind.with(line).at(place);
    } else if kind == RunFindingKind::Jobs {
        let jobs = text.split(", ").map(str::to_owned);
        finding.subjects.extend(jobs.map(RunFindingSubject::Job));
    } else if let Some(rest) = text.strip_prefix("job `")
        && let Some((job, rest)) = rest.split_once("`: ")
    {
        finding = kind.with(rest).of_job(job);
    }
    vec![finding]
}

/// Reads a note such as ``in Nomad, server-1 is `a`, client-1 is `b` ``.
fn machines(note: &str) -> Option<Vec<RunFinding>> {
    let mut findings = Vec::new();
    for entry in note
        .strip_prefix(RunFindingKind::Machine.prefix())?
        .split([',', ';'])
    {
        let (agent, rest) = entry.trim().split_once(" is `")?;
        let names = [agent, rest.split('`').next()?]
            .map(|name| RunFindingSubject::Machine(name.to_owned()));
        findings.push(RunFinding {
            subjects: names.into(),
            ..RunFindingKind::Machine.with(entry.trim())
        });
    }
    Some(findings)
}

/// Reads an entry such as `acl.enabled was false on all servers`.
fn setting_and_agents(entry: &str, report: &Report) -> Option<Vec<RunFindingSubject>> {
    let (key, rest) = entry.split_once(" was ")?;
    let (value, names) = rest.rsplit_once(" on ")?;
    let value = match value {
        "not set" => None,
        json => Some(serde_json::from_str(json).ok()?),
    };
    let key = key.to_owned();
    let mut subjects = vec![RunFindingSubject::Setting { key, value }];
    for agents in &report.configuration.as_ref()?.agents {
        let has_all = names == "all agents" || names == format!("all {}s", agents.role);
        for agent in &agents.names {
            if has_all || names.split(", ").any(|name| name == agent.as_str()) {
                subjects.push(RunFindingSubject::Machine(agent.to_string()));
            }
        }
    }
    Some(subjects)
}
