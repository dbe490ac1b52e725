//! How a command in a task, or a dispatched job, has ended.

use super::deployment::failed;
use crate::Failure;

/// The exit code and both streams of [`Deployment::exec_output`](crate::Deployment::exec_output) or
/// [`Deployment::dispatch_output`](crate::Deployment::dispatch_output).
#[derive(Clone, Debug, Default)]
#[must_use = "the command may have failed: look at `code`"]
pub struct TaskOutput {
    pub(super) code: i64,
    pub(super) stdout: String,
    pub(super) stderr: String,
    /// Both streams, as `exec` and `dispatch` return them.
    pub(super) merged: String,
    /// The error of `exec` and `dispatch`, without secrets.
    pub(super) problem: Option<String>,
}

impl TaskOutput {
    /// Returns the exit code.
    pub fn code(&self) -> i64 {
        self.code
    }

    /// Returns the standard output.
    pub fn stdout(&self) -> &str {
        &self.stdout
    }

    /// Returns the standard error.
    pub fn stderr(&self) -> &str {
        &self.stderr
    }

    pub(super) fn into_text(self) -> Result<String, Failure> {
        match self.problem {
            Some(problem) => Err(failed(problem)),
            None => Ok(self.merged),
        }
    }
}
