//! Sums up many assumptions by their kinds.

use rehearse_nomad::finding::{RunFinding, RunFindingSubject};

/// How many jobs a line names.
const NAMED_MAX: usize = 3;
const WIDTH: usize = 100;

/// Returns a sentence about each kind, with its assumptions.
pub fn grouped<'f>(all: &[&'f RunFinding]) -> Vec<(String, Vec<&'f RunFinding>)> {
    let mut groups: Vec<(String, Vec<&RunFinding>)> = Vec::new();
    for finding in all {
        let topic = topic(finding).unwrap_or("other things are true");
        match groups.iter_mut().find(|(known, _)| known == topic) {
            Some((_, group)) => group.push(finding),
            None => groups.push((topic.to_owned(), vec![finding])),
        }
    }
    for (sentence, group) in &mut groups {
        let mut jobs = Vec::from_iter(group.iter().flat_map(|finding| finding.jobs()));
        jobs.sort_unstable();
        jobs.dedup();
        *sentence = match (&group[..], jobs.len()) {
            ([only], _) => only.text.clone(),
            (_, 1..=NAMED_MAX) => format!(
                "{sentence}: {} places in `{}`",
                group.len(),
                jobs.join("`, `")
            ),
            (_, count) => format!("{sentence}: {} places in {count} jobs", group.len()),
        };
    }
    groups
}

pub fn topic(finding: &RunFinding) -> Option<&str> {
    finding.subjects.iter().find_map(|subject| match subject {
        RunFindingSubject::Topic(topic) => Some(topic.as_str()),
        _ => None,
    })
}

/// Returns the lines for `rehearse.hcl` that confirm what no run can test.
pub fn answers(all: &[&RunFinding]) -> Vec<String> {
    let mut facts = std::collections::BTreeSet::new();
    for subject in all.iter().flat_map(|finding| &finding.subjects) {
        if let RunFindingSubject::Fact(fact) = subject {
            let quoted = serde_json::json!(fact).to_string();
            facts.insert(rehearse_hcl::without_templates(&quoted));
        }
    }
    let mut lines: Vec<String> = Vec::new();
    for fact in facts {
        match lines
            .last_mut()
            .filter(|line| line.len() + fact.len() < WIDTH)
        {
            Some(line) => *line += &format!(" {fact},"),
            None => lines.push(format!("  {fact},")),
        }
    }
    if !lines.is_empty() {
        lines.insert(
            0,
            "fact = [ # for rehearse.hcl: keep those that are true in production".to_owned(),
        );
        lines.push("]".to_owned());
    }
    lines
}

/// Returns the lines for a terminal.
pub fn lines(all: &[&RunFinding]) -> Vec<String> {
    let groups = grouped(all).into_iter();
    groups
        .map(|(sentence, group)| format!("{}{sentence}", group[0].kind.prefix()))
        .collect()
}
