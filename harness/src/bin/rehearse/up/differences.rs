//! Describes how a cluster that was started with `--from` differs from the one on AWS.

use std::collections::BTreeMap;

use nomad_harness::escape;
use nomad_harness::spec::{Adoption, CloudJoin, Role, Substitution};

/// Returns a text about what differs from the configuration, with one line for each key and role.
pub fn text(adoption: &Adoption) -> String {
    let mut lines: BTreeMap<(Role, &str), (usize, &Substitution)> = BTreeMap::new();
    for agent in &adoption.agents {
        for change in &agent.substitutions {
            let entry = lines
                .entry((agent.role, &change.key))
                .or_insert((0, change));
            entry.0 += 1;
        }
    }
    let mut text = format!(
        "the agents are configured as in {}, except for the differences listed here",
        adoption.source
    );
    let here = if adoption.filters.is_empty() && adoption.closed_there.is_empty() {
        text.push_str("; its security groups close no port between agents");
        "open here"
    } else if adoption.filters.is_empty() {
        text.push_str("; security groups are not enforced: every agent reaches every other");
        "open here"
    } else {
        text.push_str(
            "; ports that its security groups close between agents are closed here, too, except the ports for \
             replies (32768 to 60999), ICMP, and connections from this machine",
        );
        "closed here"
    };
    for note in &adoption.reading {
        text.push_str(&format!("\n  {}", escape::line(note)));
    }
    for closed in &adoption.closed_there {
        let closed = escape::line(closed);
        text.push_str(&format!("\n  closed on AWS, {here}: {closed}"));
    }
    if let Some(cloud) = &adoption.cloud {
        text.push_str(&format!("\n  {}", escape::line(&cloud.text())));
    }
    if let Some(CloudJoin::Answered(cloud)) = &adoption.cloud {
        text.push_str("; IDs and account are made up, and so are zones that are not known");
        for unsure in &cloud.unsure {
            let unsure = escape::line(unsure);
            text.push_str(&format!("\n  assumed, because it is not known: {unsure}"));
        }
    }
    if let Some(version) = &adoption.version {
        text.push_str(&format!("\n  {}", difference(version)));
    }
    for ((role, _), (count, change)) in lines {
        let plural = if count == 1 { "" } else { "s" };
        let line = difference(change);
        text.push_str(&format!("\n  {count} {role}{plural}: {line}"));
    }
    text
}

/// Returns a line about one difference, with its reason.
fn difference(change: &Substitution) -> String {
    let or_nothing = |value: &Option<String>| value.clone().unwrap_or_else(|| "nothing".to_owned());
    let place = change.place.as_ref();
    let line = format!(
        "{}: {} on AWS, {} here: {}{}",
        change.key,
        or_nothing(&change.theirs),
        or_nothing(&change.ours),
        change.why,
        place.map_or_else(String::new, |place| format!("  {place}"))
    );
    escape::line(&line)
}
