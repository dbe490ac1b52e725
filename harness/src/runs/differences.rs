//! Describes how a cluster that was started with `--from` differs from the one on AWS.

use std::collections::{BTreeMap, BTreeSet};

use crate::boot::from_terraform::Coverage;
use crate::boot::verdict::BootFinding as _;
use crate::escape;
use crate::finding::Kind;
use crate::spec::{Adoption, CloudJoin, Role, Substitution};

/// What differs for every configuration, with its keys.
const USUAL: &[(&str, &str)] = &[
    (
        "addresses",
        "advertise.http advertise.rpc advertise.serf client.network_interface",
    ),
    ("certificates", "tls.ca_file tls.cert_file tls.key_file"),
    ("folders", "data_dir client.alloc_mounts_dir"),
    ("gossip key", "server.encrypt"),
    ("TLS and ACLs on", "tls.http tls.rpc acl.enabled"),
    ("`raw_exec` on", "plugin.raw_exec.config.enabled"),
    (
        "sizes of clients",
        "client.cpu_total_compute client.memory_total_mb client.disk_total_mb client.disk_free_mb",
    ),
    ("fingerprints", "client.options.fingerprint.denylist"),
    ("limit of connections", "limits.http_max_conns_per_client"),
    ("no update check", "disable_update_check"),
];

/// Returns the last lines, which say what was tested, and what was not.
pub fn tested(coverage: &Coverage) -> String {
    let mut lines = Vec::new();
    if let Some(problem) = &coverage.problem {
        lines.push(Kind::Warning.with(problem.verdict()).to_string());
    }
    for finding in &coverage.assumed {
        lines.push(Kind::Assumed.with(&finding.text).to_string());
    }
    lines.push(Kind::Tested.with(coverage.tested.join("; ")).to_string());
    if !coverage.not_tested.is_empty() {
        let gaps = Vec::from_iter(coverage.not_tested.iter().map(|gap| gap.text.as_str()));
        lines.push(Kind::NotTested.with(gaps.join("; ")).to_string());
    }
    lines.join("\n")
}

/// Returns a text about what differs from the configuration.
pub fn text(adoption: &Adoption, coverage: &Coverage, verbose: bool) -> String {
    let mut text = format!(
        "{} of {} agents are configured as in {}, except for the differences listed here",
        coverage.own_agents,
        adoption.agents.len(),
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
    let closed = if verbose {
        adoption.closed_there.clone()
    } else {
        vec![adoption.closed_there.join("; ")]
    };
    for closed in closed.iter().filter(|ports| !ports.is_empty()) {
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
    if !coverage.forced.is_empty() {
        let keys: Vec<&str> = coverage.forced.iter().map(String::as_str).collect();
        text.push_str(&format!(
            "\n  booted as written, without root, and with other values only for: {}",
            keys.join(", ")
        ));
    }
    text + &changed_keys(adoption, verbose)
}

/// Returns one line for each key and role. Unless `verbose`, the usual differences share one line.
fn changed_keys(adoption: &Adoption, verbose: bool) -> String {
    let mut lines: BTreeMap<(Role, &str), (usize, &Substitution)> = BTreeMap::new();
    let mut usual = BTreeSet::new();
    for agent in &adoption.agents {
        for change in &agent.substitutions {
            match USUAL
                .iter()
                .position(|(_, keys)| keys.split(' ').any(|key| key == change.key))
            {
                Some(at) if !verbose => usual.extend([at]),
                _ => {
                    lines
                        .entry((agent.role, &change.key))
                        .or_insert((0, change))
                        .0 += 1
                }
            }
        }
    }
    let mut text = String::new();
    for ((role, _), (count, change)) in lines {
        let plural = if count == 1 { "" } else { "s" };
        let line = difference(change);
        text.push_str(&format!("\n  {count} {role}{plural}: {line}"));
    }
    if !usual.is_empty() {
        let names: Vec<&str> = usual.into_iter().map(|at| USUAL[at].0).collect();
        text.push_str(&format!(
            "\n  changed in the secured cluster (see `--verbose`): {}",
            names.join(", ")
        ));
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
