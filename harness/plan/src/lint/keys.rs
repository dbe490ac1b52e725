//! Rules about keys in the agents' configuration that their version of Nomad does not read.

use std::collections::BTreeSet;

use super::subject::{Subject, per_place};
use super::{Effect, Hit, Rule, Severity};
use crate::agent_config::{KeyFault, KeyFaultKind, fault};
use crate::terraform::aws::{Machine, Setting};
use crate::terraform::source::Site;

/// The rule that reports keys with which the installed version does not start.
pub(super) const OF_ANOTHER_VERSION: &str = "key-of-another-version";

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "key-unknown",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "at its start, Nomad exits with `unexpected keys` because of an unknown key",
        mend: "correct the spelling or the block, or remove the key",
        check: |subject| keys(subject, Some(KeyFaultKind::Unknown)),
    },
    Rule {
        id: OF_ANOTHER_VERSION,
        severity: Severity::Error,
        effect: Effect::Start,
        why: "at its start, Nomad exits with `unexpected keys` because this version does not support the key",
        mend: "remove the key, or use a version that supports it",
        check: |subject| keys(subject, Some(KeyFaultKind::OtherVersion)),
    },
    Rule {
        id: "key-without-effect",
        severity: Severity::Warning,
        effect: Effect::Later,
        why: "Nomad silently ignores this",
        mend: "correct it as in Nomad's documentation of this version, or remove it",
        check: |subject| keys(subject, None),
    },
];

/// Reports the fatal faults of one kind, or without a kind, those that Nomad ignores.
fn keys(subject: &Subject<'_>, fatal: Option<KeyFaultKind>) -> Vec<Hit> {
    let belongs_to_rule = |fault: &KeyFault| fault.fatal.then_some(fault.kind) == fatal;
    let mut hits: Vec<(&Machine, Site, String)> = Vec::new();
    // Check each file separately. A later file does not correct the mistakes of an earlier one.
    let in_images = super::image::agent_files(subject);
    let own = subject
        .machines()
        .iter()
        .map(|machine| (machine, &machine.agent));
    for (machine, agent) in own.chain(in_images.iter().map(|(machine, file)| (*machine, file))) {
        let version = subject.version_of(machine).map(|found| found.version);
        let version = version.as_ref();
        for (path, settings) in agent.by_file() {
            if !is_agents_own(path, &settings) {
                continue;
            }
            // Report an unknown block once, not for each of its keys.
            let mut reported = BTreeSet::new();
            for setting in settings {
                let fault = fault(&setting.key, version).filter(belongs_to_rule);
                if let Some(fault) = fault.filter(|fault| reported.insert(fault.message.clone())) {
                    hits.push((machine, setting.site, fault.message));
                }
            }
            for (block, site) in agent.empty_blocks(path) {
                // Add a key, so that the message calls it a block.
                let inner = format!("{block}.x");
                let known = fault(&block, version).is_none();
                if let Some(fault) =
                    fault(&inner, version).filter(|found| !known && belongs_to_rule(found))
                {
                    hits.push((machine, site, fault.message));
                }
            }
        }
    }
    per_place(hits)
}

/// Returns whether an agent certainly reads a file. Job files and policies may have similar names.
pub(super) fn is_agents_own(path: &str, settings: &[Setting]) -> bool {
    let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
    folder.ends_with("/nomad.d")
        || ["data_dir", "server.", "client."].iter().any(|prefix| {
            settings
                .iter()
                .any(|setting| setting.key.starts_with(prefix))
        })
}
