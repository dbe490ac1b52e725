//! Finds scenarios and jobs: the built-in ones, and those of the user by path or from a folder.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rehearse_jobspec::wildcard::Wildcards;
use rehearse_nomad::listing::{self, ListingDepth, UnreadFileReason};
use rehearse_nomad::spelling::suggest;

use super::incident::{self, OUTAGES};
use super::problem::ScriptError;
use super::{ENDING, Scenario, script};

/// Embeds files of a folder, as pairs of name and text.
macro_rules! embedded {
    ($folder:literal, $ending:literal: $($name:literal,)+) => {
        &[$(($name, include_str!(concat!("../../carried/", $folder, "/", $name, $ending))),)+]
    };
}

/// The built-in scripts, by their names.
const SCRIPTS: &[(&str, &str)] = embedded!["scenarios", ".scenario.hcl":
    "acl-default-deny",
    "all-clients-restart",
    "authority-expired",
    "authority-replaced",
    "autopilot-cleanup",
    "backlog-beyond-capacity",
    "batch-periodic-dispatch",
    "blue-green",
    "broken-reload",
    "canary-fails-auto-revert",
    "canary-promote",
    "capacity",
    "certificate-rotation",
    "client-loss-after-failover",
    "client-loss",
    "client-reboots-offline",
    "client-reconnects",
    "client-upgrade",
    "clock-jumps",
    "cluster-stop-start",
    "cluster-upgrade",
    "cold-start-of-everything",
    "consul-agent-restarts",
    "consul-leader-lost",
    "consul-quorum-lost",
    "corrupt-raft-log",
    "ec2-api-away",
    "engine-restart",
    "follower-loss",
    "fresh-server-among-clients",
    "gossip-key-rotation",
    "identity-renewal-after-failover",
    "job-revert",
    "job-rollout",
    "leader-and-client-die-together",
    "leader-failover",
    "leader-full-disk",
    "leader-isolated",
    "leader-pause",
    "leader-rpc-blocked",
    "leader-starved",
    "leadership-transfer",
    "lossy-line",
    "mutual-tls-refusals",
    "new-addresses",
    "new-authority",
    "node-drain",
    "one-way-line",
    "periodic-over-failover",
    "progress-deadline",
    "quorum-loss-and-recovery",
    "rolling-restart",
    "scale-up-down",
    "secret-changes",
    "server-upgrade",
    "servers-replaced",
    "servers-replaced-new-first",
    "slow-follower",
    "slow-line",
    "snapshot-and-disaster-recovery",
    "spot-notice",
    "spread-and-constraints",
    "system-job-and-new-client",
    "thousand-dispatches",
    "turn-on-acls",
    "turn-on-tls",
    "two-regions",
    "upgrade-and-back",
    "upgrade-keeps-everything",
    "vault-away",
    "wrong-gossip-key",
    "zone-loss",
];

/// The name that selects [`APP_SCENARIOS`].
pub const APP: &str = "app";
pub const JOB_START: &str = "job-start";
pub const JOB_ROLLOUT: &str = "job-rollout";
pub const JOB_STOP: &str = "job-stop";
pub const JOB_RESTART: &str = "job-restart";
pub const JOB_TEMPLATE: &str = "job-template";
pub const LEADER_FAILOVER: &str = "leader-failover";
/// What tests an application, in this order.
pub const APP_SCENARIOS: [&str; 8] = [
    JOB_START,
    JOB_ROLLOUT,
    JOB_STOP,
    JOB_RESTART,
    JOB_TEMPLATE,
    "node-drain",
    "client-loss",
    LEADER_FAILOVER,
];
/// Without the user's jobs, they show nothing that the others do not.
const APP_SCRIPTS: &[(&str, &str)] = embedded!["scenarios/app", ".scenario.hcl": "job-start", "job-stop", "job-restart", "job-template",];

pub(super) fn built_in_script(name: &str) -> Option<ScenarioSource> {
    let mut all = SCRIPTS.iter().chain(APP_SCRIPTS).chain(CHANCE_SCRIPTS);
    as_scripts(&[*all.find(|(known, _)| *known == name)?]).pop()
}

/// The name that selects the scripts for known bugs of Nomad.
const BUGS: &str = "bugs";

/// These fail on the versions that have the bug, so they only run if they are asked for.
const BUG_SCRIPTS: &[(&str, &str)] = embedded!["scenarios/bugs", ".scenario.hcl":
    "bug-auto-promote-hangs",
    "bug-batch-lost",
    "bug-canaries-never-placed",
    "bug-disconnected-before-promotion",
    "bug-failed-not-replaced",
    "bug-lost-before-promotion",
    "bug-not-stopped-when-cut-off",
    "bug-paused-deadline",
    "bug-purged-service-stays",
    "bug-restart-block-ignored",
    "bug-script-after-restart",
    "bug-service-dropped",
    "bug-updated-while-starting",
];

/// These test what Nomad promises, but fail by chance on a version with a bug: see docs/nomad-versions.md. So they
/// belong to [`BUGS`], too.
const CHANCE_SCRIPTS: &[(&str, &str)] = embedded!["scenarios/bugs", ".scenario.hcl":
    "disconnect-and-reconcile",
    "follower-rpc-blocked",
    "full-disk",
];

const BUG_JOBS: &[(&str, &str)] = embedded!["scenarios/bugs", ".nomad.hcl":
    "fenced", "listed", "long", "paused", "policy", "scripted",
];

/// Returns the name and the text of a job file beside the scripts for bugs.
pub(super) fn find_job_file(path: &str) -> Option<(&'static str, &'static str)> {
    BUG_JOBS
        .iter()
        .copied()
        .find(|(name, _)| path.strip_suffix(".nomad.hcl") == Some(name))
}

/// The built-in jobs.
const JOBS: &[(&str, &str)] = embedded!["jobs", ".nomad.hcl":
    "apart",
    "batch",
    "blue-green",
    "canary",
    "edge",
    "even",
    "everywhere",
    "ingress",
    "parameterized",
    "periodic",
    "placement",
    "sysbatch",
    "template",
    "whoami",
    "whoami-consul",
    "whoami-disconnect",
    "whoami-docker",
    "whoami-exec",
    "whoami-java",
    "whoami-service",
    "whoami-v2",
    "whoami-v2-fails",
    "whoami-vault",
    "yearly",
];

/// Returns the text of a built-in job.
pub(super) fn find_job(name: &str) -> Option<&'static str> {
    let found = JOBS.iter().find(|(known, _)| *known == name);
    found.map(|(_, text)| *text)
}

/// Returns whether a step submits a built-in job, and not a file with the same name. Only the values of its variables
/// may differ, and those stand before the job.
pub fn is_built_in_job(name: &str, hcl: &str) -> bool {
    let job_block = find_job(name).and_then(|text| text.split_once("\njob \""));
    job_block.is_some_and(|(_, block)| hcl.contains(block))
}

/// Returns the names of the built-in jobs.
pub(crate) fn job_names() -> impl Iterator<Item = &'static str> + Clone {
    JOBS.iter().map(|(name, _)| *name)
}

/// A script that was found, but is not parsed yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioSource {
    /// The scenario's name: the file name without its ending.
    pub name: String,
    /// The file's name in messages.
    pub file: String,
    pub text: String,
    /// Its folder; `None` for built-in scripts.
    pub folder: Option<PathBuf>,
}

/// A script cannot be found.
#[derive(Debug, thiserror::Error)]
pub enum LibraryError {
    /// The file, or the folder with scripts, cannot be read.
    #[error("cannot read `{}`", path.display())]
    Read {
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    #[error("no scenario matches `{pattern}`{hint}")]
    Unmatched {
        /// The name or pattern that was given.
        pattern: String,
        /// A suggestion.
        hint: String,
    },
}

impl ScenarioSource {
    /// Reads a script's file.
    pub fn at(path: &Path) -> Result<Self, LibraryError> {
        let text =
            rehearse_hcl::encoding::read_text(path).map_err(|source| LibraryError::Read {
                path: path.to_owned(),
                source,
            })?;
        let folder = path.parent().unwrap_or(Path::new("")).to_owned();
        Ok(Self {
            name: name_of_file(path),
            file: path.display().to_string(),
            text,
            folder: Some(folder),
        })
    }

    /// Parses the scenario, with these values for its variables.
    ///
    /// Fails with [`ScriptError`] with all problems.
    pub fn read(&self, given: &BTreeMap<String, String>) -> Result<Scenario, ScriptError> {
        script::read(&self.file, &self.text, self.folder.as_deref(), given)
    }
}

fn name_of_file(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.strip_suffix(ENDING).unwrap_or(&name).to_owned()
}

/// A script that can be chosen. A file is read only if it is needed, so that a broken one does not stop the others.
enum Listed {
    BuiltIn(ScenarioSource),
    File { name: String, path: PathBuf },
}

impl Listed {
    fn name(&self) -> &str {
        match self {
            Self::BuiltIn(ScenarioSource { name, .. }) | Self::File { name, .. } => name,
        }
    }

    fn read(&self) -> Result<ScenarioSource, LibraryError> {
        match self {
            Self::BuiltIn(script) => Ok(script.clone()),
            Self::File { path, .. } => ScenarioSource::at(path),
        }
    }
}

/// Returns the built-in scripts, without those that only show a bug or only test the user's jobs.
pub fn built_in_scripts() -> Vec<ScenarioSource> {
    as_scripts(&[SCRIPTS, CHANCE_SCRIPTS].concat())
}

/// Returns whether this is the text of a built-in script.
pub(super) fn is_built_in(text: &str) -> bool {
    let mut all = SCRIPTS.iter().chain(CHANCE_SCRIPTS);
    all.any(|(_, built_in)| *built_in == text)
}

fn as_scripts(all: &[(&str, &str)]) -> Vec<ScenarioSource> {
    all.iter()
        .map(|(name, text)| ScenarioSource {
            name: (*name).to_owned(),
            file: format!("builtin/{name}{ENDING}"),
            text: (*text).to_owned(),
            folder: None,
        })
        .collect()
}

/// Returns the built-in scenarios, with the default values of their variables.
///
/// # Panics
/// If one of them is invalid. The tests make sure that this cannot happen.
pub fn built_in() -> Vec<Scenario> {
    built_in_scripts()
        .into_iter()
        .map(|script| {
            let scenario = script.read(&BTreeMap::new());
            scenario.unwrap_or_else(|error| panic!("a script of ours: {error}"))
        })
        .collect()
}

/// Returns the built-in scripts outside of `bugs` and those in a folder, sorted by name. The folder may not exist. A
/// script in the folder replaces a built-in one with the same name.
pub fn scripts(folder: &Path) -> Result<Vec<ScenarioSource>, LibraryError> {
    list(folder)?.iter().map(Listed::read).collect()
}

/// Returns the scenarios of those [`scripts`] that can be read and have no problem.
pub fn valid(folder: &Path) -> Vec<Scenario> {
    let all = list(folder).unwrap_or_else(|_| listed_built_in());
    let scripts = all.iter().filter_map(|listed| listed.read().ok());
    scripts
        .filter_map(|script| script.read(&BTreeMap::new()).ok())
        .collect()
}

/// Returns the names of [`scripts`], without reading a file.
///
/// Fails with [`LibraryError::Read`], if the folder cannot be read.
pub fn script_names(folder: &Path) -> Result<Vec<String>, LibraryError> {
    let all = list(folder)?;
    Ok(all.iter().map(|listed| listed.name().to_owned()).collect())
}

fn listed_built_in() -> Vec<Listed> {
    Vec::from_iter(as_scripts(SCRIPTS).into_iter().map(Listed::BuiltIn))
}

fn list(folder: &Path) -> Result<Vec<Listed>, LibraryError> {
    let mut found = listed_built_in();
    let files = match listing::files(folder, ListingDepth::Top) {
        Err((_, error)) if error.kind() == std::io::ErrorKind::NotFound => return Ok(found),
        files => files.map_err(|(path, source)| LibraryError::Read { path, source })?,
    };
    for path in files {
        if path.to_string_lossy().ends_with(ENDING) {
            let name = name_of_file(&path);
            found.retain(|other| other.name() != name);
            found.push(Listed::File { name, path });
        }
    }
    found.sort_by(|a, b| a.name().cmp(b.name()));
    Ok(found)
}

/// Returns lines that name the scenarios which are left out if a folder is read to this depth.
pub fn left_out(folder: &Path, depth: ListingDepth) -> Vec<String> {
    listing::left_out(folder, |path| {
        let name = path.to_string_lossy();
        if !path.is_file() || !(name.ends_with(".hcl") || name.ends_with(".scenario")) {
            return None;
        }
        let text = rehearse_hcl::encoding::read_text(path).unwrap_or_default();
        if !name.ends_with(ENDING) {
            let mut lines = text.lines();
            let is_scenario = lines.any(|line| line.trim_start().starts_with("scenario \""));
            return is_scenario.then_some(UnreadFileReason::WrongEnding);
        }
        // The project's own folder has these in subfolders, and their names select them.
        let mut built_in = APP_SCRIPTS.iter().chain(BUG_SCRIPTS).chain(CHANCE_SCRIPTS);
        let is_below = depth == ListingDepth::Top && path.parent() != Some(folder);
        (is_below && built_in.all(|(_, known)| *known != text))
            .then_some(UnreadFileReason::InSubfolder)
    })
}

/// Returns the scripts that match the patterns, in the order of the patterns and without duplicates; without
/// patterns, returns all scripts. A pattern is the path of a file or folder, or a name in which `*` matches any text
/// and `?` matches any character. [`OUTAGES`] selects all scripts with an incident, unless there is a script
/// with that name.
///
/// Fails with one error for each pattern without a match.
pub fn chosen(
    patterns: &[String],
    folder: &Path,
) -> Result<Vec<ScenarioSource>, Vec<LibraryError>> {
    if patterns.is_empty() {
        return scripts(folder).map_err(|error| vec![error]);
    }
    let known = if patterns.iter().all(|pattern| is_path(pattern)) {
        Vec::new()
    } else {
        list(folder).map_err(|error| vec![error])?
    };
    let mut chosen: Vec<ScenarioSource> = Vec::new();
    let mut errors = Vec::new();
    for pattern in patterns {
        let path = Path::new(pattern);
        let found = match (is_path(pattern), path.is_dir()) {
            (true, false) => ScenarioSource::at(path).map(|script| vec![script]),
            (true, true) => in_folder(pattern),
            (false, true) => match find_by_name(pattern, &known) {
                Err(LibraryError::Unmatched { .. }) => in_folder(pattern),
                found => found,
            },
            (false, false) => find_by_name(pattern, &known),
        };
        match found {
            Ok(found) => {
                for script in found {
                    if !chosen.contains(&script) {
                        chosen.push(script);
                    }
                }
            }
            Err(error) => errors.push(error),
        }
    }
    if errors.is_empty() {
        Ok(chosen)
    } else {
        Err(errors)
    }
}

fn in_folder(folder: &str) -> Result<Vec<ScenarioSource>, LibraryError> {
    let mut found = scripts(Path::new(folder))?;
    found.retain(|script| script.folder.is_some());
    if found.is_empty() {
        return Err(LibraryError::Unmatched {
            pattern: folder.to_owned(),
            hint: format!(": this directory has no file that ends in `{ENDING}`"),
        });
    }
    Ok(found)
}

fn is_path(pattern: &str) -> bool {
    pattern.contains('/') || pattern.ends_with(".hcl")
}

fn find_by_name(pattern: &str, known: &[Listed]) -> Result<Vec<ScenarioSource>, LibraryError> {
    let matches = |name: &str| Wildcards::StarAndQuestionMark.matches(pattern, name);
    let matching = known.iter().filter(|listed| matches(listed.name()));
    let mut scripts: Vec<ScenarioSource> = matching.map(Listed::read).collect::<Result<_, _>>()?;
    if scripts.is_empty() && pattern == OUTAGES {
        // Any file may have an incident.
        scripts = known.iter().map(Listed::read).collect::<Result<_, _>>()?;
        let mut by_chance = as_scripts(CHANCE_SCRIPTS);
        by_chance.retain(|script| known.iter().all(|listed| listed.name() != script.name));
        scripts.extend(by_chance);
        scripts.retain(incident::has_incident);
    }
    if scripts.is_empty() {
        scripts = as_scripts(APP_SCRIPTS);
        scripts.retain(|script| script.name == pattern);
    }
    if scripts.is_empty() && pattern == APP {
        for name in APP_SCENARIOS {
            scripts.extend(find_by_name(name, known)?);
        }
    }
    if scripts.is_empty() {
        scripts = as_scripts(&[BUG_SCRIPTS, CHANCE_SCRIPTS].concat());
        scripts.retain(|script| pattern == BUGS || matches(&script.name));
    }
    if !scripts.is_empty() {
        return Ok(scripts);
    }
    let names = known.iter().map(Listed::name);
    let part = names.clone().find(|name| name.contains(pattern));
    let hint = match part {
        Some(part) => format!(" (did you mean `{part}`?)"),
        None => suggest(pattern, names.chain([APP, OUTAGES, BUGS])),
    };
    Err(LibraryError::Unmatched {
        pattern: pattern.to_owned(),
        hint,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::step::Step;
    use crate::workload::Workload;

    #[test]
    fn two_variables_set_the_load_of_every_built_in_scenario() {
        let values = [("writes", "3"), ("requests", "7")];
        let values = BTreeMap::from(values.map(|(name, rate)| (name.to_owned(), rate.to_owned())));
        for script in built_in_scripts() {
            for step in script.read(&values).unwrap().all_steps() {
                let Step::Start(start) = step else {
                    continue;
                };
                match &start.workload {
                    Workload::Writer { rate } => assert_eq!(*rate, 3, "{}", script.name),
                    Workload::Load { rate, .. } => assert_eq!(*rate, 7, "{}", script.name),
                    _ => {}
                }
            }
        }
    }

    #[test]
    fn every_pattern_without_a_match_is_reported() {
        let folder = tempfile::tempdir().expect("a folder of our own");
        let patterns = ["leader-failovr", "no/such.scenario.hcl"].map(str::to_owned);
        let errors = chosen(&patterns, folder.path()).expect_err("neither is there");
        assert_eq!(errors.len(), 2);
        assert!(
            errors[0]
                .to_string()
                .contains("did you mean `leader-failover`?")
        );
        assert!(errors[1].to_string().contains("no/such.scenario.hcl"));
    }

    #[test]
    fn outages_selects_all_scripts_with_an_incident() {
        let folder = tempfile::tempdir().expect("a folder of our own");
        let write = |name: &str, text: &str| {
            let path = folder.path().join(format!("{name}{ENDING}"));
            std::fs::write(path, text).expect("it can be written");
        };
        write("ours", "scenario \"ours\" {\n  incident {}\n}\n");
        write("plain", "scenario \"plain\" {}\n");
        let outages = || {
            let found = chosen(&[OUTAGES.to_owned()], folder.path()).expect("there are some");
            found.into_iter().map(|script| script.name)
        };
        let found: Vec<_> = outages().collect();
        assert!(found.contains(&"ours".to_owned()) && !found.contains(&"plain".to_owned()));
        let of_ours = built_in()
            .into_iter()
            .filter(|scenario| !scenario.incidents.is_empty());
        assert!(
            found.len() > 1 && found.len() == of_ours.count() + 1,
            "{found:?}"
        );
        // A script with this name takes precedence over the group.
        write(OUTAGES, "scenario \"outages\" {}\n");
        assert_eq!(outages().collect::<Vec<_>>(), [OUTAGES]);
    }

    #[test]
    fn the_scripts_for_bugs_are_valid_and_run_only_when_asked_for() {
        let folder = tempfile::tempdir().expect("a folder of our own");
        let find =
            |pattern: &str| chosen(&[pattern.to_owned()], folder.path()).expect("there are some");
        let unnamed = chosen(&[], folder.path()).expect("there are some");
        assert_eq!(find(BUGS).len(), BUG_SCRIPTS.len() + CHANCE_SCRIPTS.len());
        for script in find(BUGS) {
            assert!(!unnamed.contains(&script), "{}", script.name);
            assert_eq!(find(&script.name), [script]);
        }
        for script in find("bug-*") {
            let scenario = script.read(&BTreeMap::new()).expect("it is valid");
            assert!(
                scenario
                    .needs()
                    .contains(&rehearse_nomad::target::Capability::RealNomad)
            );
            assert!(!find("*").contains(&script) && !find(OUTAGES).contains(&script));
        }
    }

    #[test]
    fn a_script_in_the_folder_replaces_a_built_in_one() {
        let folder = tempfile::tempdir().expect("a folder of our own");
        let path = folder.path().join("job-rollout.scenario.hcl");
        std::fs::write(&path, "# mine").expect("it can be written");
        let found = chosen(&["job-rollout".to_owned()], folder.path()).expect("it is there");
        assert_eq!(found.len(), 1);
        assert_eq!(found[0].text, "# mine");
    }

    #[test]
    fn a_file_that_cannot_be_read_stops_only_what_needs_it() {
        let folder = tempfile::tempdir().expect("a folder of our own");
        let path = |name: &str| folder.path().join(format!("{name}{ENDING}"));
        std::fs::write(path("mine"), "# mine").expect("it can be written");
        std::fs::write(path("zone-loss"), b"# \xe4").expect("it can be written");
        let find = |pattern: &str| chosen(&[pattern.to_owned()], folder.path());
        let own_file = path("mine").display().to_string();
        for pattern in ["mine", "leader-*", APP, BUGS, &own_file] {
            find(pattern).expect(pattern);
        }
        // The built-in script of that name must not run in its place.
        for pattern in ["zone-loss", "*", OUTAGES] {
            let errors = find(pattern).expect_err(pattern);
            assert!(matches!(errors[..], [LibraryError::Read { .. }]));
        }
        assert!(chosen(&[], folder.path()).is_err());
        let names = script_names(folder.path()).expect("no file is read");
        assert!(names.contains(&"mine".to_owned()));
    }
}
