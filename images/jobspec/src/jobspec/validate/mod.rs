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

use semver::Version;

use crate::multierror;
use crate::types::Job;
use crate::version::followed;

pub use blocks::JobFileBlock;
pub(super) use blocks::read_blocks;
pub use conditions::stored_weight;

/// The size of an allocation's disk, which cannot be changed here.
pub const DISK_MB: i64 = 300;

/// Collects errors.
#[derive(Default)]
struct Findings(Vec<String>);

impl Findings {
    fn push_if(&mut self, wrong: bool, text: impl Into<String>) {
        if wrong {
            self.0.push(text.into());
        }
    }

    /// Adds the errors of a part as one error.
    fn push_combined(&mut self, errors: Vec<String>) {
        if !errors.is_empty() {
            self.0.push(multierror(&errors));
        }
    }

    /// Adds the errors of a part as one error with a title.
    fn push_titled(&mut self, title: &str, errors: Vec<String>) {
        if !errors.is_empty() {
            self.0.push(format!("{title}: {}", multierror(&errors)));
        }
    }
}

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

/// An error, with the part of the job that causes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// Number of the task group, from 0; `None` if the error concerns the job.
    pub group: Option<usize>,
    /// Number of the task in its group, from 0; `None` if the error concerns the group or the job.
    pub task: Option<usize>,
    /// Nomad's message.
    pub message: String,
}

/// Returns the errors that servers of the simulated version report. Some have several lines.
#[must_use]
pub fn validate(job: &Job) -> Vec<String> {
    validate_for(job, &followed())
}

/// Returns the errors that servers of a version report.
fn validate_for(job: &Job, version: &Version) -> Vec<String> {
    let rules = Rules {
        version,
        is_job_only: true,
    };
    let mut found = Findings(job::errors(job, rules));
    let between_groups = group::errors_between_groups(job, rules);
    found
        .0
        .extend(between_groups.into_iter().map(|(_, text)| text));
    for group in &job.task_groups {
        let title = format!("Task group {} validation failed", group.name);
        found.push_titled(&title, group::errors(group, job.job_type, rules));
    }
    found.0.extend(job::launch_errors(job));
    found.0.extend(job::priority_error(job));
    found.0
}

/// Returns the errors that servers of a version report for a job from a file. They are separate for
/// each part of the job, without titles. Ports, and groups without tasks, must be checked in the file.
#[must_use]
pub fn refusals(job: &Job, version: &Version) -> Vec<Refusal> {
    let rules = Rules {
        version,
        is_job_only: false,
    };
    let refused = |group, task, errors: Vec<String>| {
        errors.into_iter().map(move |message| Refusal {
            group,
            task,
            message,
        })
    };
    let mut found: Vec<Refusal> = refused(None, None, job::errors(job, rules)).collect();
    found.extend(refused(None, None, job::launch_errors(job)));
    found.extend(refused(
        None,
        None,
        job::priority_error(job).into_iter().collect(),
    ));
    for (group, message) in group::errors_between_groups(job, rules) {
        found.extend(refused(Some(group), None, vec![message]));
    }
    for (at, group) in job.task_groups.iter().enumerate() {
        let errors = group::own_errors(group, job.job_type, rules);
        found.extend(refused(Some(at), None, errors));
        for (number, message) in group::errors_between_tasks(group) {
            found.extend(refused(Some(at), number, vec![message]));
        }
        for (number, task) in group.tasks.iter().enumerate() {
            let errors = task::errors(task, group, job.job_type, rules);
            found.extend(refused(Some(at), Some(number), errors));
        }
    }
    found
}

/// Returns whether a path, relative to a task's directory, leads out of its allocation's directory.
#[must_use]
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
