//! `rehearse job test`, `run app` and `run --job`: chooses the jobs, and plans their runs.
//! `rehearse_job_test` makes the steps of each run, and the result of each job.
//!
//! - `render/` reads the jobs that `--render` makes of a copy of the files (`tree_copy.rs`).
//! - `since.rs` selects the jobs that a change has touched, and `unfollowed.rs` sorts the other changed files, with
//!   the help of `inputs.rs` and `code.rs`. `tracked_artifacts.rs` finds the artifacts that come from the tree.
//! - `versions.rs` pairs each job with its old version (`old_jobs.rs`), and compares what Nomad makes of both.
//! - `outcomes.rs` creates each job's result before any cluster exists.
//! - `plan.rs` plans the runs, `batches.rs` divides the jobs, and `run_queue/` decides which comes next.
//! - `kept_jobs.rs` keeps the jobs between runs, and `stragglers.rs` moves some to a second cluster.
//! - `old_versions.rs` decides which changed jobs start as they were.
//! - `supporting_jobs.rs` starts what the jobs need, such as a database.

pub(crate) mod batches;
mod code;
mod inputs;
mod jobs_under_test;
pub(crate) mod kept_jobs;
mod old_jobs;
mod old_tree;
mod old_versions;
pub(crate) mod outcomes;
pub(crate) mod plan;
mod render;
pub(crate) mod run_queue;
mod since;
pub(crate) mod stragglers;
mod supporting_jobs;
mod tracked_artifacts;
mod tree_copy;
mod unfollowed;
mod versions;
#[cfg(feature = "live")]
mod written;

pub use self::jobs_under_test::{JobsUnderTest, add_job_secrets};
pub use self::old_jobs::{ChangedOption, OptionsBeforeChange};
pub use self::old_tree::OldTree;
pub use self::plan::plan_app;
pub use self::render::RenderCommand;
pub(crate) use self::run_queue::{RunQueue, Turn};
pub use self::supporting_jobs::{SupportingJobBlock, SupportingJobs};
#[cfg(feature = "live")]
pub(crate) use self::written::{WrittenJobs, check_region, named_namespace, refused};
