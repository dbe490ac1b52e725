//! Everything that a run is given.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use rehearse_job::ScenarioJob;
use rehearse_nomad::accept::Criteria;
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::interrupt::Interrupt;
use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::timeline::TimelineListener;
use rehearse_nomad::twin::OriginalCluster;

use super::{HostProblems, ReportFolder, RunsBeside, strain};
use crate::guard::LiveRunGuard;
use crate::step::inputs::{StepInputs, UserAgentConfig};

/// How to run a scenario. A command fills in its options once, and each of its runs completes a copy.
#[derive(Clone)]
pub struct RunRequest {
    /// The seed for all random choices.
    pub seed: u64,
    /// The folder for the run's files; with `None`, no files are written.
    pub folder: Option<ReportFolder>,
    /// `--keep`: whether the jobs and the cluster stay if the run does not pass.
    pub keep: bool,
    /// Ends the run early. All faults are healed then, too.
    pub interrupt: Interrupt,
    /// Is called for every event when it happens.
    pub listener: Option<TimelineListener>,
    /// When this time is over and no fault is active, all steps from the next fault up to the last `stop` are
    /// skipped. So a soak test ends in time with any schedule.
    pub until: Option<Duration>,
    /// What the user has accepted, and what they demand.
    pub criteria: Criteria,
    /// Whether the user has named the scenario. Otherwise it is left out if it cannot run.
    pub is_named: bool,
    /// What is known before the run.
    pub findings: Vec<RunFinding>,
    /// The user's jobs that the steps register.
    pub own_jobs: Vec<ScenarioJob>,
    /// Whether the steps of the other jobs go on if one of those fails.
    pub judges_each_job: bool,
    /// What is wrong with the jobs, or with the cluster. The run fails at once.
    pub mistakes: Vec<RunFinding>,
    /// The user's jobs as Nomad has read them, if the scenario submits them to a snapshot's state.
    pub written_jobs: Vec<serde_json::Value>,
    /// Whether the jobs stay for the next run.
    pub keeps_jobs: bool,
    pub cluster_fate: ClusterFate,
    pub runs_beside: RunsBeside,
    /// The environment variables for commands on this machine; `None` if no command may run.
    pub command_variables: Option<BTreeMap<String, String>>,
    /// The IDs of the existing jobs that the run may replace; `None` for all.
    pub replaceable_jobs: Option<Vec<String>>,
    /// Protects what other people have on a live cluster.
    pub guard: Option<Arc<LiveRunGuard>>,
    /// That of a live cluster, from when it was attached. Otherwise the run takes its own.
    pub inventory: Option<Inventory>,
    /// The user's secrets. The run adds the tokens of its cluster.
    pub secrets: RunSecrets,
    /// The user's configurations that an upgrade must accept.
    pub agent_files: Vec<UserAgentConfig>,
    /// The cluster of `--like`, whose settings and servers no snapshot has.
    pub twin_of: Option<Arc<OriginalCluster>>,
    /// Whether the command got jobs of the user, also if this run has no clients for them.
    pub has_job_files: bool,
    /// What Nomad does not support in the cluster's upgrade.
    pub unsupported: Vec<String>,
    /// What a test of `rehearse` itself has set.
    pub test: TestInputs,
}

/// What happens to the cluster after a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterFate {
    /// It existed before the command, and must be restored.
    Stays,
    /// It was started for these runs. If the run leaves it unfit, the next one gets another.
    Replaceable,
    /// Like [`Self::Replaceable`], but no run follows. So the jobs need not be removed.
    LastUse,
    /// It is removed in any case, so nothing must be cleaned up.
    Removed,
}

impl RunRequest {
    /// Returns a request for a run that writes no files and cannot be interrupted.
    pub fn with_seed(seed: u64) -> Self {
        Self {
            seed,
            folder: None,
            keep: false,
            interrupt: Interrupt::never(),
            listener: None,
            until: None,
            findings: Vec::new(),
            criteria: Criteria::default(),
            is_named: true,
            own_jobs: Vec::new(),
            judges_each_job: false,
            inventory: None,
            mistakes: Vec::new(),
            written_jobs: Vec::new(),
            keeps_jobs: false,
            cluster_fate: ClusterFate::Stays,
            runs_beside: RunsBeside::default(),
            command_variables: None,
            replaceable_jobs: None,
            guard: None,
            secrets: RunSecrets::default(),
            agent_files: Vec::new(),
            twin_of: None,
            has_job_files: false,
            unsupported: Vec::new(),
            test: TestInputs::default(),
        }
    }

    pub fn step_inputs(&self) -> Arc<StepInputs> {
        Arc::new(StepInputs {
            folder_path: self.folder.as_ref().map(|folder| folder.path().to_owned()),
            own_jobs: self.own_jobs.clone(),
            judges_each_job: self.judges_each_job,
            criteria: self.criteria.clone(),
            has_job_files: self.has_job_files,
            written_jobs: self.written_jobs.clone(),
            is_cluster_new: self.cluster_fate != ClusterFate::Stays,
            command_variables: self.command_variables.clone(),
            replaceable_jobs: self.replaceable_jobs.clone(),
            guard: self.guard.clone(),
            agent_files: self.agent_files.clone(),
            twin_of: self.twin_of.clone(),
            unsupported: self.unsupported.clone(),
            is_patient: self.test.is_patient,
            effect_within: self.test.effect_within,
            last_check_within: self.test.last_check_within,
        })
    }
}

impl Default for RunRequest {
    fn default() -> Self {
        Self::with_seed(0)
    }
}

/// What only the tests of `rehearse` itself set.
#[derive(Clone, Default)]
pub struct TestInputs {
    /// Is used instead of the measured load.
    pub load: Option<HostProblems>,
    /// For a test that expects a pass. The measured load also stretches stated limits, although `load` decides the verdict,
    /// and a time scale does not shorten them.
    pub is_patient: bool,
    /// Replaces the time that a fault's effect may take to show.
    pub effect_within: Option<Duration>,
    /// Replaces the time that agents may take to work after the last step.
    pub last_check_within: Option<Duration>,
    /// A new file for what a run or a boot has seen.
    pub recording: Option<PathBuf>,
}

impl TestInputs {
    /// Returns how many times as long computing takes now as on a free core.
    pub async fn slowdown(&self) -> f64 {
        match &self.load {
            Some(load) if load.busy.is_some() => strain::LIMIT,
            Some(_) => 1.0,
            None => rehearse_nomad::load::current_slowdown().await,
        }
    }

    /// Writes a recording, if one is wanted. Only the user can read it.
    pub fn store(&self, recording: &impl serde::Serialize) -> io::Result<()> {
        let Some(path) = &self.recording else {
            return Ok(());
        };
        let mut file = File::options()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(path)?;
        file.write_all(&serde_json::to_vec(recording)?)
    }
}
