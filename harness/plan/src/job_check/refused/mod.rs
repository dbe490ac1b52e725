//! Reports what Nomad's servers reject, or warn of, when a job is registered, at the field or block that causes it.
//!
//! The simulated agent checks the parts of a job that it supports ([`jobspec::refusals`]). The modules
//! here check the other parts, using the blocks of the file.

mod connect;
mod group;
mod resources;
mod services;
mod task;
mod volumes;
mod warned;

use std::collections::BTreeSet;

use rehearse_jobspec::jobspec::releases::{self, CHANGES, NEWEST, Release};
use rehearse_jobspec::jobspec::{self, JobFileBlock};
use rehearse_jobspec::types::Job;
use rehearse_nomad::remedy::UserOption;
use semver::Version;

use super::{FindingLog, JobFindingSeverity, JobFindingSubject};
use group::Group;

/// The errors and warnings of one version of Nomad, with their places.
struct ValidationResult {
    version: Version,
    /// Whether the whole job was parsed and contains nothing unknown.
    is_understood: bool,
    refused: Vec<(usize, String)>,
    warned: Vec<(usize, JobFindingSeverity, String)>,
}

impl ValidationResult {
    /// Returns whether a rule that these releases introduced applies.
    fn since(&self, releases: &[Release]) -> bool {
        releases::has_change(&self.version, releases)
    }

    fn refuse(&mut self, at: usize, message: impl Into<String>) {
        self.refused.push((at, message.into()));
    }

    fn refuse_if(&mut self, wrong: bool, at: usize, message: impl Into<String>) {
        if wrong {
            self.refuse(at, message);
        }
    }

    /// Refuses a field whose text is not one of the allowed words.
    fn one_of(
        &mut self,
        block: &JobFileBlock,
        name: &str,
        allowed: &[&str],
        message: impl Fn(&str) -> String,
    ) {
        if let Some(word) = block.str(name).filter(|word| !allowed.contains(word)) {
            self.refuse(block.place(name), message(word));
        }
    }

    /// Refuses a block whose field is missing or empty.
    fn require(&mut self, block: &JobFileBlock, name: &str, message: &str) {
        self.refuse_if(block.str(name) == Some(""), block.at, message);
    }

    fn warn(&mut self, at: usize, message: impl Into<String>) {
        self.warned
            .push((at, JobFindingSeverity::Warning, message.into()));
    }

    /// Reports something that requires Nomad Enterprise. Versions of that end with `+ent`.
    fn refuse_without_enterprise(&mut self, at: usize, what: &str) {
        if !self.version.build.as_str().contains("ent") {
            let message = format!(
                "{what} needs Nomad Enterprise (to check for it, add its version: {})",
                UserOption::NomadVersion.with(format!("{NEWEST}+ent"))
            );
            self.refuse(at, message);
        }
    }
}

/// Checks a file. `job` is the parsed job; `None` if any part of it was not understood.
///
/// Without a version, the newest one is used. The first version that accepts the file is also determined.
pub(super) fn validate(file: &JobFileBlock, job: Option<&Job>, log: &mut FindingLog<'_>) {
    let job = job.map(|job| {
        let mut job = job.clone();
        jobspec::canonicalize(&mut job);
        if let Some(written) = file.block("job") {
            connect::add_ports(written, &mut job);
            resources::replace_cores(written, &mut job);
        }
        job
    });
    let check_version = |version: &Version| check_with_version(file, job.as_ref(), version);
    let used = log.version.cloned().unwrap_or(NEWEST);
    let verdict = check_version(&used);
    let history = History::of(&log.from, &used, verdict.refused.is_empty(), check_version);
    for (at, message) in verdict.refused {
        let message = match history.refused_since(at).filter(|_| log.version.is_none()) {
            Some(first) => format!("{message} (rejected from Nomad {first} on)"),
            None => message,
        };
        log.error(at, JobFindingSubject::Values, message);
    }
    for (at, severity, message) in verdict.warned {
        log.report(at, severity, JobFindingSubject::Values, message);
    }
    if let Some(first) = history.accepted_since() {
        log.from = first.clone();
    }
}

/// Releases, oldest first, with the places that each rejects.
#[derive(Default)]
struct History(Vec<(Version, BTreeSet<usize>)>);

impl History {
    /// Some rules no longer exist in the newest release. Each of them applies in one of these releases,
    /// or in the first one that knows all fields of the file.
    const MIDDLE: &'static [Release] = &[(1, 4, 5), (1, 9, 2)];

    /// Checks a file with the releases from `first` to `last`. If the last and a few older ones accept it, all
    /// others do so too and are not tried.
    fn of(
        first: &Version,
        last: &Version,
        is_accepted: bool,
        check_version: impl Fn(&Version) -> ValidationResult,
    ) -> Self {
        let refused = |version: Version| {
            let refused = check_version(&version).refused.into_iter();
            let places: BTreeSet<usize> = refused.map(|(at, _)| at).collect();
            (version, places)
        };
        let mut first_releases = Self::versions_between(first, last, Self::MIDDLE)
            .into_iter()
            .map(refused);
        if is_accepted && first_releases.all(|(_, places)| places.is_empty()) {
            return Self::default();
        }
        let versions = Self::versions_between(first, last, CHANGES);
        Self(versions.into_iter().map(refused).collect())
    }

    /// Returns `first`, and the later releases up to `last`.
    fn versions_between(first: &Version, last: &Version, releases: &[Release]) -> Vec<Version> {
        let mut versions = vec![first.clone()];
        for &(major, minor, patch) in releases {
            let version = Version::new(major, minor, patch);
            if version > *first && version <= *last {
                versions.push(version);
            }
        }
        versions
    }

    /// Returns the first release that rejects something at a place; `None` if all do.
    fn refused_since(&self, at: usize) -> Option<&Version> {
        let last_accepted = self
            .0
            .iter()
            .rposition(|(_, places)| !places.contains(&at))?;
        self.0.get(last_accepted + 1).map(|(version, _)| version)
    }

    /// Returns the first release that accepts the file; `None` if all do, or none does.
    fn accepted_since(&self) -> Option<&Version> {
        let last_refused = self.0.iter().rposition(|(_, places)| !places.is_empty())?;
        self.0.get(last_refused + 1).map(|(version, _)| version)
    }
}

fn check_with_version(
    file: &JobFileBlock,
    job: Option<&Job>,
    version: &Version,
) -> ValidationResult {
    let mut verdict = ValidationResult {
        version: version.clone(),
        is_understood: job.is_some(),
        refused: Vec::new(),
        warned: Vec::new(),
    };
    if let (Some(job), Some(block)) = (job, file.block("job")) {
        for (at, message) in jobspec::located_refusals(job, block, version) {
            verdict.refuse(at, rehearse_nomad::escape::words(&message));
        }
        warned::check_job(job, block, &mut verdict);
    }
    for block in file.blocks("job") {
        validate_job(block, &mut verdict);
    }
    verdict
}

/// Returns the text of a field, if it is known and not empty.
fn filled<'b>(block: &'b JobFileBlock, name: &str) -> Option<&'b str> {
    block.str(name).filter(|text| !text.is_empty())
}

/// Returns the blocks at a path below a block.
pub(super) fn below<'b>(block: &'b JobFileBlock, path: &[&'static str]) -> Vec<&'b JobFileBlock> {
    path.iter().fold(vec![block], |outer, name| {
        outer.iter().flat_map(|block| block.blocks(name)).collect()
    })
}

fn validate_job(job: &JobFileBlock, verdict: &mut ValidationResult) {
    // Without `name`, the label is the job's name. An empty `name` stays empty.
    let is_empty = job.has("name") && job.str("name") == Some("");
    verdict.refuse_if(is_empty, job.place("name"), "`name` must not be empty");
    warned::check_affinities(job, verdict);
    let regions = job.block("multiregion");
    if let Some(regions) = regions.filter(|block| block.block("region").is_some()) {
        verdict.refuse_without_enterprise(regions.at, "`multiregion`");
    }
    if let Some(ui) = job.block("ui") {
        let length = ui.text("description").map_or(0, |text| text.len());
        let message =
            format!("`description` in `ui` has {length} characters, at most 1000 are allowed");
        verdict.refuse_if(length > 1000, ui.place("description"), message);
    }
    if let Some(vault) = job.block("vault") {
        task::validate_vault(vault, verdict);
    }
    let empty = JobFileBlock::default();
    let groups = job.blocks("group").map(|block| Group {
        job,
        name: block.label(),
        block,
        tasks: block.blocks("task").collect(),
    });
    // Nomad creates a group for a task without one.
    let single_tasks = job.blocks("task").map(|task| Group {
        job,
        name: task.label(),
        block: &empty,
        tasks: vec![task],
    });
    for group in groups.chain(single_tasks) {
        group.validate(verdict);
    }
}

#[cfg(test)]
mod tests;
