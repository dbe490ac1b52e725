//! Finds the errors in a job that Nomad's servers report, with the same messages.
//!
//! Errors are nested as in Nomad (`2 errors occurred: ...` in a line), so a scenario can match the same
//! text on both. Errors that only a client finds, e.g. in a driver's `config`, are not included.
//!
//! A [`Job`] only contains what the simulated agent supports. [`JobFileBlock`] contains the whole job file.
//! `rehearse job check` uses it to check the rest.

mod blocks;
mod conditions;
mod group;
mod job;
mod policies;
pub mod ports;
pub mod releases;
mod services;
mod task;
mod violations;

use semver::Version;

use crate::types::Job;
use crate::version::followed;
use violations::Violations;

pub use blocks::JobFileBlock;
pub(super) use blocks::read_blocks;
pub use conditions::stored_weight;

/// The size of an allocation's disk, which cannot be changed here.
pub const DISK_MB: i64 = 300;

/// The rules for checking a job.
#[derive(Clone, Copy)]
struct Rules<'a> {
    version: &'a Version,
    /// Whether only the job is checked. Otherwise, its file is also checked, which contains more about
    /// ports and gateways.
    is_job_only: bool,
}

impl Rules<'_> {
    /// Returns whether a rule that these releases introduced applies.
    fn since(&self, releases: &[releases::Release]) -> bool {
        releases::has_change(self.version, releases)
    }
}

/// Returns the errors that servers of the simulated version report. Some have several lines.
pub fn validate(job: &Job) -> Vec<String> {
    validate_for(job, &followed())
}

/// Returns the errors that servers of a version report.
fn validate_for(job: &Job, version: &Version) -> Vec<String> {
    let rules = Rules {
        version,
        is_job_only: true,
    };
    let mut found = job::errors(job, rules);
    for errors in group::errors_between_groups(job, rules) {
        found.append(errors);
    }
    for group in &job.task_groups {
        let title = format!("Task group {} validation failed", group.name);
        found.push_titled(None, &title, group::errors(group, job.job_type, rules));
    }
    found.append(job::launch_errors(job));
    found.messages()
}

/// Like [`refusals`], but returns each single error, with the byte offset of its cause. `written` is the block `job`.
pub fn located_refusals(
    job: &Job,
    written: &JobFileBlock,
    version: &Version,
) -> Vec<(usize, String)> {
    let groups: Vec<_> = written.groups().collect();
    let mut found = Vec::new();
    for (group, task, errors) in errors_by_part(job, version) {
        for (path, message) in errors.flattened() {
            let group = group.and_then(|number| groups.get(number).copied());
            let task = task.and_then(|number| group?.blocks("task").nth(number));
            let own = task.or(group).unwrap_or(written).follow(&path);
            // A group inherits values that it does not set from its job.
            let at = own.unwrap_or_else(|nearest| written.follow(&path).unwrap_or(nearest));
            found.push((at, message));
        }
    }
    found
}

/// Returns the errors of a job from a file, with the numbers of their group and task.
fn errors_by_part(job: &Job, version: &Version) -> Vec<(Option<usize>, Option<usize>, Violations)> {
    let rules = Rules {
        version,
        is_job_only: false,
    };
    let mut found = vec![
        (None, None, job::errors(job, rules)),
        (None, None, job::launch_errors(job)),
    ];
    for (at, errors) in (0..).zip(group::errors_between_groups(job, rules)) {
        found.push((Some(at), None, errors));
    }
    for (at, group) in job.task_groups.iter().enumerate() {
        let errors = group::own_errors(group, job.job_type, rules);
        found.push((Some(at), None, errors));
        for (number, message) in group::errors_between_tasks(group) {
            found.push((Some(at), number, Violations::from_iter([message])));
        }
        for (number, task) in group.tasks.iter().enumerate() {
            let errors = task::errors(task, group, job.job_type, rules);
            found.push((Some(at), Some(number), errors));
        }
    }
    found
}

/// Returns whether a path, relative to a task's directory, leads out of its allocation's directory.
pub fn escapes(path: &str) -> bool {
    escapes_from(1, path)
}

/// Returns whether a path leads out of the allocation's directory. It is relative to a directory that
/// is this many levels deeper.
fn escapes_from(depth: i32, path: &str) -> bool {
    let mut depth = depth;
    path.split('/').any(|part| {
        depth += match part {
            "" | "." => 0,
            ".." => -1,
            _ => 1,
        };
        depth < 0
    })
}

/// Returns Go's message for a text that is not an unsigned number.
fn parse_uint_error(text: &str) -> String {
    let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let why = if digits {
        "value out of range"
    } else {
        "invalid syntax"
    };
    format!("strconv.ParseUint: parsing {text:?}: {why}")
}

#[cfg(test)]
mod tests;
