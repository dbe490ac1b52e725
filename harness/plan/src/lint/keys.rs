//! Rules about keys in the agents' configuration that their version of Nomad does not read.

use std::collections::BTreeSet;

use rehearse_hcl::source::Site;
use rehearse_nomad::agent_config::{KeyFaultKind, doubt, fault};
use semver::Version;

use super::subject::{Subject, per_place};
use super::{Hit, LintImpact, LintSeverity, Rule};
use crate::aws::{AgentConfigEntry, PlannedMachine};

/// The rule that reports keys with which the installed version does not start.
pub(super) const OF_ANOTHER_VERSION: &str = "key-of-another-version";

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "key-unknown",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "at its start, Nomad exits with `unexpected keys` because of an unknown key",
        mend: "correct the spelling or the block, or remove the key",
        check: |subject| faults(subject, Some(KeyFaultKind::Unknown)),
    },
    Rule {
        id: OF_ANOTHER_VERSION,
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "at its start, Nomad exits with `unexpected keys` because this version does not support the key",
        mend: "remove the key, or use a version that supports it",
        check: |subject| faults(subject, Some(KeyFaultKind::OtherVersion)),
    },
    Rule {
        id: "key-without-effect",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "Nomad silently ignores this",
        mend: "correct it as in Nomad's documentation of this version, or remove it",
        check: |subject| faults(subject, None),
    },
    Rule {
        id: "key-not-judged",
        severity: LintSeverity::Note,
        effect: LintImpact::Unjudged,
        why: "this version may have added the key. If not, Nomad ignores it, or exits with `unexpected keys`",
        mend: "run `nomad config validate` of that version",
        check: |subject| keys(subject, |key, version| doubt(key, version?)),
    },
];

/// Reports the fatal faults of one kind, or without a kind, those that Nomad ignores.
fn faults(subject: &Subject<'_>, fatal: Option<KeyFaultKind>) -> Vec<Hit> {
    keys(subject, |key, version| {
        let fault = fault(key, version)?;
        (fault.fatal.then_some(fault.kind) == fatal).then_some(fault.message)
    })
}

/// Reports each key and empty block for which `message_for` has a message.
fn keys(
    subject: &Subject<'_>,
    message_for: impl Fn(&str, Option<&Version>) -> Option<String>,
) -> Vec<Hit> {
    let mut hits: Vec<(&PlannedMachine, Site, String)> = Vec::new();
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
                if let Some(message) = message_for(&setting.key, version)
                    && reported.insert(message.clone())
                {
                    hits.push((machine, setting.site, message));
                }
            }
            for (block, site) in agent.empty_blocks(path) {
                let is_known =
                    fault(&block, version).is_none() && message_for(&block, version).is_none();
                // Add a key, so that the message calls it a block.
                if !is_known && let Some(message) = message_for(&format!("{block}.x"), version) {
                    hits.push((machine, site, message));
                }
            }
        }
    }
    per_place(hits)
}

/// Returns whether an agent certainly reads a file. Job files and policies may have similar names.
pub(super) fn is_agents_own(path: &str, settings: &[AgentConfigEntry]) -> bool {
    let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
    folder.ends_with("/nomad.d")
        || ["data_dir", "server.", "client."].iter().any(|prefix| {
            settings
                .iter()
                .any(|setting| setting.key.starts_with(prefix))
        })
}
