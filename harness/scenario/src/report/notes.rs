//! Reads the `notes` of a report that has no `findings`, because an earlier version or a user has made it. Nothing else
//! may read a note.

use rehearse_nomad::finding::{Finding, Kind, Subject};

use super::Report;

const WITH_PREFIX: [Kind; 9] = [
    Kind::Problem,
    Kind::Warning,
    Kind::Tested,
    Kind::Assumed,
    Kind::Changed,
    Kind::Jobs,
    Kind::Line,
    Kind::Seen,
    Kind::Output,
];

pub(super) fn findings_of(report: &Report) -> Vec<Finding> {
    let mut findings = Vec::from_iter(report.reason.iter().map(|why| Kind::Cause.with(why)));
    for note in &report.notes {
        match note.strip_prefix(Kind::Original.prefix()) {
            Some(list) => findings.extend(list.split("; ").map(|entry| Finding {
                subjects: setting_and_agents(entry, report).unwrap_or_default(),
                ..Kind::Original.with(entry)
            })),
            None => findings.extend(machines(note).unwrap_or_else(|| read(note))),
        }
    }
    findings
}

pub(crate) fn read(note: &str) -> Vec<Finding> {
    let (kind, text) = WITH_PREFIX
        .into_iter()
        .find_map(|kind| Some((kind, note.strip_prefix(kind.prefix())?)))
        .unwrap_or((Kind::Note, note));
    let mut finding = kind.with(text);
    if let (Kind::Tested, Some((tasks, requests))) = (kind, text.split_once("; ")) {
        let second = match requests {
            "only health checks were asked (add `--request URL`)" => Kind::OnlyChecks,
            _ => Kind::NoRequests,
        };
        return vec![kind.with(tasks), second.with(requests)];
    } else if let (Kind::Line, Some((place, line))) = (kind, text.split_once(" | ")) {
        finding = kind.with(line).at(place);
    } else if kind == Kind::Jobs {
        let jobs = text.split(", ").map(str::to_owned);
        finding.subjects.extend(jobs.map(Subject::Job));
    } else if let Some(rest) = text.strip_prefix("job `")
        && let Some((job, rest)) = rest.split_once("`: ")
    {
        finding = kind.with(rest).of_job(job);
    }
    vec![finding]
}

/// Reads a note such as ``in Nomad, server-1 is `a`, client-1 is `b` ``.
fn machines(note: &str) -> Option<Vec<Finding>> {
    let mut findings = Vec::new();
    for entry in note.strip_prefix(Kind::Machine.prefix())?.split([',', ';']) {
        let (agent, rest) = entry.trim().split_once(" is `")?;
        let names = [agent, rest.split('`').next()?].map(|name| Subject::Machine(name.to_owned()));
        findings.push(Finding {
            subjects: names.into(),
            ..Kind::Machine.with(entry.trim())
        });
    }
    Some(findings)
}

/// Reads an entry such as `acl.enabled was false on all servers`.
fn setting_and_agents(entry: &str, report: &Report) -> Option<Vec<Subject>> {
    let (key, rest) = entry.split_once(" was ")?;
    let (value, names) = rest.rsplit_once(" on ")?;
    let value = match value {
        "not set" => None,
        json => Some(serde_json::from_str(json).ok()?),
    };
    let key = key.to_owned();
    let mut subjects = vec![Subject::Setting { key, value }];
    for agents in &report.configuration.as_ref()?.agents {
        let has_all = names == "all agents" || names == format!("all {}s", agents.role);
        for agent in &agents.names {
            if has_all || names.split(", ").any(|name| name == agent.as_str()) {
                subjects.push(Subject::Machine(agent.to_string()));
            }
        }
    }
    Some(subjects)
}
