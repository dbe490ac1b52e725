//! Puts the user's own job files on a local cluster, and follows them: for `up --job`, `run --job` and `job run`.
//!
//! `read_by_nomad.rs` lets a real Nomad read each file, and `nomad_verdict.rs` puts its verdict in place of ours.
//! `progress.rs` reads the events, `allocations.rs` asks `health::judge`, and `follow.rs` waits for both. `named.rs`
//! lists a cluster's jobs for `JobName::find`, which reads `ID@NAMESPACE`.

pub(crate) mod allocations;
pub(crate) mod artifacts;
pub(crate) mod files;
mod fitted_job;
mod follow;
pub(crate) mod image_arch;
pub mod launch;
mod named;
mod nomad_call;
mod nomad_verdict;
mod own_program;
mod progress;
mod pull;
mod read_by_nomad;
mod start;
mod start_outcome;
mod user_job;

use std::time::Duration;

use rehearse_jobspec::jobspec::{JobspecError, Problem};
use rehearse_nomad::target::{AgentInfo, Target};
use rehearse_plan::job_check::JobSourceText;

pub use self::files::{UserJobFiles, job_paths};
pub use self::fitted_job::{FittedUserJob, flaws};
pub use self::follow::{FollowedJobResult, follow};
pub use self::named::{all_jobs, find_job};
pub(crate) use self::nomad_call::variable_files;
pub use self::progress::has_canaries;
pub use self::read_by_nomad::{JobValidation, read_for_cluster, read_for_new_cluster, read_with};
pub use self::start::JobsToStart;
pub use self::start_outcome::{JobStartOutcome, note_on_unused, verdict_with};
pub use self::user_job::{UserJob, VariableRecipients, read_values};
use crate::excerpt::Excerpts;
use crate::failure::Failure;

/// How long the scheduler may take to see that a job was stopped, before it is purged.
pub const PURGE_WITHIN: Duration = Duration::from_secs(60);

/// Returns the agents that run tasks. Servers may be among them.
pub(crate) fn nodes(target: &dyn Target) -> Vec<&AgentInfo> {
    let agents = target.agents().iter();
    Vec::from_iter(agents.filter(|agent| target.runs_tasks(&agent.name)))
}

/// Returns an error with all problems of a file, each with its position. Only the lines of a `job` are shown: a
/// file with values has secrets.
pub(crate) fn wrong(file: &str, job: Option<&JobSourceText>, errors: &[JobspecError]) -> Failure {
    const UNDECLARED: &str = "the job does not declare this variable";
    let mut excerpts = Excerpts::default();
    Failure::in_files(errors.iter().map(|error| match &error.kind {
        Problem::Undeclared { name, file: None } => {
            (format!("{file}: `--var {name}=...`: {UNDECLARED}"), None)
        }
        Problem::Undeclared {
            name,
            file: Some(values),
        } => (
            format!("{file}: `{values}` sets `{name}`: {UNDECLARED}"),
            None,
        ),
        _ => (
            format!("{file}:{}:{}: {}", error.line, error.column, error.message),
            job.and_then(|job| excerpts.of_job(job, error.line, error.column)),
        ),
    }))
}
