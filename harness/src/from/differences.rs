//! Describes how a cluster that was started with `--from` differs from the one on AWS.

use std::collections::BTreeMap;

use rehearse_first_boot::from_terraform::ConfigurationCoverage;
use rehearse_nomad::escape;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::spec::{Adoption, CloudJoin, Role, Substitution};

const LINES_OF_A_KIND: usize = 3;
const CHARS_MAX: usize = 180;

/// Returns what was tested, and what was not. Unless `verbose`, it fits on one screen.
pub fn tested(adoption: &Adoption, coverage: &ConfigurationCoverage, verbose: bool) -> String {
    let mut lines = Vec::new();
    lines.push(
        RunFindingKind::Tested
            .with(coverage.tested.join("; "))
            .to_string(),
    );
    let gaps = coverage.not_tested.iter();
    let mut gaps = Vec::from_iter(gaps.map(|gap| cut(&gap.text, verbose)));
    gaps.push("`terraform validate` (`rehearse lint --validate` runs it)".to_owned());
    lines.push(RunFindingKind::NotTested.with(gaps.join("; ")).to_string());
    let remedies = coverage.not_tested.iter();
    let remedies = remedies.filter_map(|gap| gap.remedy.as_deref());
    lines.extend(remedies.map(|remedy| format!("  hint: {}", escape::line(remedy))));
    let assumed = Vec::from_iter(coverage.assumed.iter().map(|finding| finding.text.clone()));
    let mut more = 0;
    for (label, texts) in [
        ("advice", &coverage.advice),
        ("assumed", &assumed),
        ("note", &adoption.reading),
    ] {
        for (index, text) in texts.iter().enumerate() {
            if verbose || index < LINES_OF_A_KIND {
                lines.push(format!("{label}: {}", cut(text, verbose)));
            } else {
                more += 1;
            }
        }
    }
    lines.push(match more {
        _ if verbose => text(adoption),
        0 => "`--verbose` lists the settings that differ here".to_owned(),
        _ => format!("`--verbose` lists {more} more of these, and the settings that differ here"),
    });
    lines.join("\n")
}

fn cut(text: &str, verbose: bool) -> String {
    let text = escape::line(text);
    match text.char_indices().nth(CHARS_MAX) {
        Some((end, _)) if !verbose => format!("{}...", &text[..end]),
        _ => text,
    }
}

/// Returns a text about what differs from the configuration.
fn text(adoption: &Adoption) -> String {
    let mut text = format!(
        "the agents run without root, and with the files of {}, except for the differences listed here",
        adoption.source
    );
    if !adoption.filters.is_empty() {
        text.push_str(
            "; ports that its security groups close between agents are closed here, too, except the ports for \
             replies, ICMP, and connections from this machine",
        );
    }
    for closed in &adoption.closed_there {
        text.push_str(&format!("\n  closed: {}", escape::line(closed)));
    }
    if let Some(cloud) = &adoption.cloud {
        text.push_str(&format!("\n  {}", escape::line(&cloud.text())));
    }
    if let Some(CloudJoin::Answered(cloud)) = &adoption.cloud {
        text.push_str("; IDs and account are placeholders, and so are zones that are not known");
        for unsure in &cloud.unsure {
            let unsure = escape::line(unsure);
            text.push_str(&format!("\n  assumed, because it is not known: {unsure}"));
        }
    }
    if let Some(version) = &adoption.version {
        text.push_str(&format!("\n  {}", difference(version)));
    }
    text + &changed_keys(adoption)
}

/// Returns one line for each key and role.
fn changed_keys(adoption: &Adoption) -> String {
    let mut lines: BTreeMap<(Role, &str), (usize, &Substitution)> = BTreeMap::new();
    for agent in &adoption.agents {
        for change in &agent.substitutions {
            lines
                .entry((agent.role, &change.key))
                .or_insert((0, change))
                .0 += 1;
        }
    }
    let mut text = String::new();
    for ((role, _), (count, change)) in lines {
        let plural = if count == 1 { "" } else { "s" };
        let line = difference(change);
        text.push_str(&format!("\n  {count} {role}{plural}: {line}"));
    }
    text
}

/// Returns a line about one difference, with its reason.
fn difference(change: &Substitution) -> String {
    let place = change.place.as_ref();
    let line = format!(
        "{}: {} on AWS, {} here: {}{}",
        change.key,
        change.theirs.as_deref().unwrap_or("nothing"),
        change.ours.as_deref().unwrap_or("nothing"),
        change.why,
        place.map_or_else(String::new, |place| format!("  {place}"))
    );
    escape::line(&line)
}
