//! What the imitations have taken for granted in the boots of one configuration.

use std::collections::BTreeSet;

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::remedy::UserOption;

use super::FinishedBoot;
use super::agent::BootedAgent;
use crate::paths::without_our_paths;
use crate::verdict::BootFinding as _;

/// How many names of a kind are listed.
const NAMES_MAX: usize = 8;
/// How many characters of a name are printed.
const NAME_CHARS_MAX: usize = 200;

/// The kinds of assumptions: what is assumed of one and of several, and whether `--real-packages` tests it.
#[rustfmt::skip]
const KINDS: [(&str, &str, &str, bool); 15] = [
    ("package", "package exists and installs", "packages exist and install", true),
    ("repository", "repository has the right release and key", "repositories have the right releases and keys", true),
    ("download", "download exists", "downloads exist", true),
    ("check", "check of a download passes", "checks of downloads pass", true),
    ("program", "program is on the machine", "programs are on the machine", true),
    ("key", "key of cloud-config works", "keys of cloud-config work", false),
    ("unit", "setting of Nomad's unit does no harm", "settings of Nomad's unit do no harm", false),
    ("service", "other service exists and starts", "other services exist and start", false),
    ("failure", "command that fails here is not needed", "commands that fail here are not needed", false),
    ("user", "user exists, and may do what runs as that user", "users exist, and may do what runs as them", false),
    ("permission", "action is allowed", "actions are allowed", false),
    ("request", "request to a started agent succeeds", "requests to started agents succeed", false),
    ("refusal", "request that fails here succeeds in the whole cluster", "requests that fail here succeed in the whole cluster", false),
    ("timing", "request comes after the cluster has a leader", "requests come after the cluster has a leader", false),
    ("call", "mocked command succeeds", "mocked commands succeed", false),
];

impl FinishedBoot {
    pub(crate) fn nomad_version(&self) -> Option<semver::Version> {
        let version = self.ran.disk.noted("nomad-version").split('+').next()?;
        version.parse().ok().filter(|_| version != "0.0.0")
    }

    pub(super) fn assumed(&self, kind: &str) -> Vec<String> {
        self.notes("assumed")
            .filter_map(|line| line.strip_prefix(kind)?.strip_prefix('\t'))
            .map(str::to_owned)
            .collect()
    }
}

impl BootedAgent {
    fn assumed(&self, kind: &str) -> Vec<String> {
        let mut names = self.boot.assumed(kind);
        match kind {
            "key" => names.extend(self.boot.unread_keys().map(str::to_owned)),
            "unit" => names.extend(self.start.unchecked.clone()),
            "failure" => {
                for failure in &self.boot.ran.first.went_on {
                    let place = self.lines.at(failure.line, &failure.text);
                    names.push(format!("{place} (`{}`)", failure.text));
                }
            }
            _ => {}
        }
        names
    }
}

impl super::ConfigurationBoot {
    /// Returns a finding for each kind of assumption.
    pub(super) fn assumptions(&self) -> Vec<RunFinding> {
        let mut findings = Vec::new();
        for (kind, singular, plural, is_testable) in KINDS {
            let mut names = BTreeSet::new();
            let mut finding = RunFindingKind::BootAssumed.with("");
            for agent in self.agents.values() {
                let own = agent.assumed(kind);
                if !own.is_empty() {
                    finding = finding.on(&agent.machine);
                }
                for name in own {
                    // A secret that was cut would not be recognized.
                    let name = self.secrets.hidden(&without_our_paths(name.trim()));
                    names.insert(String::from_iter(name.chars().take(NAME_CHARS_MAX)));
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
            finding.text = rehearse_nomad::escape::line(&format!("{count} {what}: {list}"));
            if is_testable {
                finding = finding
                    .with_remedy(" (", format!("{} tests that", UserOption::RealPackages))
                    .followed_by(")");
            }
            findings.push(finding);
        }
        findings
    }
}
