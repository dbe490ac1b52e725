//! What the imitations have taken for granted in the boots of one configuration.

use std::collections::BTreeSet;

use super::FirstBoot;

/// How many names of a kind are listed.
const NAMES_MAX: usize = 8;

/// The kinds that the shims note: what is assumed of one and of several, and whether `--real-packages` tests it.
#[rustfmt::skip]
const KINDS: [(&str, &str, &str, bool); 12] = [
    ("package", "package exists and installs", "packages exist and install", true),
    ("repository", "repository has the right release and key", "repositories have the right releases and keys", true),
    ("download", "download exists", "downloads exist", true),
    ("check", "check of a download passes", "checks of downloads pass", true),
    ("program", "program is on the machine", "programs are on the machine", true),
    ("key", "key of cloud-config works", "keys of cloud-config work", false),
    ("unit", "setting of Nomad's unit does no harm", "settings of Nomad's unit do no harm", false),
    ("permission", "action is allowed", "actions are allowed", false),
    ("request", "request to a started agent succeeds", "requests to started agents succeed", false),
    ("refusal", "request that fails here succeeds in the whole cluster", "requests that fail here succeed in the whole cluster", false),
    ("timing", "request comes after the cluster has a leader", "requests come after the cluster has a leader", false),
    ("call", "imitated command succeeds", "imitated commands succeed", false),
];

impl FirstBoot {
    pub(super) fn assumed(&self, kind: &str) -> Vec<String> {
        if kind == "key" {
            return self.unread_keys().map(str::to_owned).collect();
        }
        let notes = self
            .ran
            .disk
            .noted("assumed")
            .lines()
            .filter_map(|line| line.split_once('\t'));
        notes
            .filter(|(noted, _)| *noted == kind)
            .map(|(_, what)| what.to_owned())
            .collect()
    }
}

impl super::AsWritten {
    /// Returns a sentence for each kind of assumption.
    pub(super) fn assumptions(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for (kind, singular, plural, is_testable) in KINDS {
            let mut names = BTreeSet::new();
            for agent in self.agents.values() {
                names.extend(agent.boot.assumed(kind));
                if kind == "unit" {
                    names.extend(agent.start.unchecked.clone());
                }
            }
            let count = names.len();
            if count == 0 {
                continue;
            }
            let mut list = Vec::from_iter(names.into_iter().take(NAMES_MAX)).join(", ");
            if count > NAMES_MAX {
                list += ", ...";
            }
            let what = if count == 1 { singular } else { plural };
            let hint = if is_testable {
                " (`--real-packages` tests that)"
            } else {
                ""
            };
            sentences.push(rehearse_nomad::escape::line(
                &self.secrets.hide(&format!("{count} {what}: {list}{hint}")),
            ));
        }
        sentences
    }
}
