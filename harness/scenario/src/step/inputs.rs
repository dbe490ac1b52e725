//! What the steps of a run are given besides its cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use rehearse_job::ScenarioJob;
use rehearse_nomad::accept::Criteria;
use rehearse_nomad::twin::OriginalCluster;

use crate::guard::LiveRunGuard;

/// The part of a `RunRequest` that steps read. The fields are documented there.
#[derive(Default)]
pub struct StepInputs {
    /// Where steps save files.
    pub(crate) folder_path: Option<PathBuf>,
    pub own_jobs: Vec<ScenarioJob>,
    pub(crate) judges_each_job: bool,
    pub(crate) criteria: Criteria,
    pub(crate) has_job_files: bool,
    pub(crate) written_jobs: Vec<serde_json::Value>,
    pub(crate) is_cluster_new: bool,
    pub(crate) command_variables: Option<BTreeMap<String, String>>,
    pub(crate) replaceable_jobs: Option<Vec<String>>,
    pub(crate) guard: Option<Arc<LiveRunGuard>>,
    pub(crate) agent_files: Vec<UserAgentConfig>,
    pub(crate) twin_of: Option<Arc<OriginalCluster>>,
    pub(crate) unsupported: Vec<String>,
    pub(crate) is_patient: bool,
    pub(crate) effect_within: Option<Duration>,
    pub(crate) last_check_within: Option<Duration>,
}

impl StepInputs {
    /// Returns how often each of the user's jobs may be looked at, so that many of them do not keep the machine busy.
    pub fn pause_between_looks(&self) -> Duration {
        let jobs = self.own_jobs.iter();
        jobs.take(25).map(|_| Duration::from_millis(80)).sum()
    }
}

/// The configuration of one of the user's agents.
#[derive(Clone)]
pub struct UserAgentConfig {
    /// Its name in messages.
    pub name: String,
    /// Paths and texts, in the order in which the agent reads them.
    pub files: Vec<(String, String)>,
}
