//! The jobs that a run is about, and what is asked of them.

use rehearse_job::http_check::HttpCheck;
use rehearse_job::{ScenarioJob, ServiceEndpoint};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

/// The user's jobs, with what a diagnosis must know about them.
#[derive(Clone, Debug, Default)]
pub struct WatchedJobs {
    pub jobs: Vec<ScenarioJob>,
    /// The IDs of those that the report is about. The others only run beside them.
    pub aims: Vec<String>,
    /// What is wrong with the jobs before they run. A job with a mistake is not registered.
    pub mistakes: Vec<RunFinding>,
    /// The user's requests, each with the service that gets it.
    pub requests: Vec<(ServiceEndpoint, HttpCheck)>,
    /// Whether a command of the user tests the jobs.
    pub has_check: bool,
    pub at_start: JobsAtStart,
    pub standard: JobStandard,
    /// Whether the other jobs go on if one fails.
    pub judges_each: bool,
    /// Whether an earlier run has reported what is doubtful about all jobs, so that this one only answers for its aims.
    pub is_follow_up: bool,
    /// A wait ignores the allocations of older versions, which may fail while they are replaced.
    pub first_version: u64,
    /// Whether a wait ends when a task panics, although Nomad would restart it. For the Rust programs of a test.
    pub ends_at_panic: bool,
    /// Is told which jobs are not ready, when the run only waits for their distant `healthy_deadline`.
    pub stragglers: Option<mpsc::Sender<Vec<String>>>,
}

/// What decides whether a job has failed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobStandard {
    /// The steps of a scenario, and all mistakes that they bring out.
    #[default]
    #[serde(rename = "scenario")]
    Script,
    /// What its own file promises. An only instance may pause, and a job that has not run its programs has not passed.
    #[serde(rename = "app")]
    JobFile,
    /// Only the steps of a scenario that submits the jobs itself. A diagnosis says why one has waited in vain.
    #[serde(rename = "submitted")]
    OwnSteps,
}

/// Whether a run starts the jobs itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum JobsAtStart {
    #[default]
    Absent,
    /// An earlier run has left them running, on a cluster that has had no election.
    Running,
}

impl WatchedJobs {
    pub fn one(job: ScenarioJob) -> Self {
        Self {
            aims: vec![job.id.clone()],
            jobs: vec![job],
            ..Self::default()
        }
    }

    /// Returns the finding that names the jobs of a report.
    pub(crate) fn names(&self) -> RunFinding {
        RunFindingKind::Jobs.listing(&self.aims)
    }

    /// Returns whether a job without a mistake can run, although others have some.
    pub(crate) fn can_go_on(&self) -> bool {
        let is_sound =
            |job: &ScenarioJob| !self.mistakes.iter().any(|found| found.is_about(&job.id));
        self.judges_each && self.jobs.iter().any(is_sound)
    }

    pub(crate) fn endpoints(&self) -> impl Iterator<Item = &ServiceEndpoint> {
        let services = self.jobs.iter().filter(|job| job.is_service());
        services.flat_map(|job| &job.endpoints)
    }
}
