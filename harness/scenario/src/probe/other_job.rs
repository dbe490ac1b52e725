//! A job of the user in place of the sample job. Each probe says in [`Probe::for_other_jobs`](super::Probe) what it
//! means for such a job.

use rehearse_job::ScenarioJob;

use super::{CountBound, OwnJobProbe};

/// All instances of the sample job. It is the only number that stands for the count of another job.
pub(super) const SAMPLE_COUNT: CountBound = CountBound::Exactly(3);
/// The only port of the sample job, which stands for all services of another job.
pub(super) const SAMPLE_PORT: &str = "http";

/// A job of the user, as the steps before a check have left it.
pub struct OtherJob<'a> {
    pub job: &'a ScenarioJob,
    /// What the sample job would report as its version now, if that is known.
    pub sample_version: Option<&'static str>,
    /// Whether the last `submit` has registered it. A rollout may be for only some of the jobs.
    pub was_submitted_last: bool,
    /// Whether Nomad creates a deployment for its current version.
    pub has_deployment: bool,
    /// All its instances run.
    pub complete: OwnJobProbe,
    /// All its instances run, except those that the scenario may take away.
    pub running: OwnJobProbe,
    /// These also pass their checks.
    pub answering: OwnJobProbe,
}
