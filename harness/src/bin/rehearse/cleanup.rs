//! Says what an interrupted command waits for, and what it leaves if the user does not wait.

use std::path::PathBuf;
use std::sync::Mutex;
use std::time::Duration;

use rehearse_cluster::local::StateRoot;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::mutex::lock;
use rehearse_scenario::step::journal::{RunChange, of_this_process};

use crate::leftovers;

/// What the command does after an interrupt, if it is not the removal of new clusters.
static GOAL: Mutex<Option<String>> = Mutex::new(None);
static LIVE_CLUSTER: Mutex<Option<LastingCluster>> = Mutex::new(None);

/// Sets the end of the sentence "waiting until ...".
pub fn set_goal(goal: String) {
    *lock(&GOAL) = Some(goal);
}

/// Names the journal of a run on a live cluster. Those of local clusters are found in the state folder.
pub fn set_live_cluster(journal: PathBuf, heal_command: String) {
    *lock(&LIVE_CLUSTER) = Some(LastingCluster {
        journal,
        heal_command,
    });
}

/// A cluster that outlives the command.
#[derive(Clone)]
struct LastingCluster {
    journal: PathBuf,
    heal_command: String,
}

fn lasting_clusters() -> Vec<LastingCluster> {
    let mut clusters = Vec::from_iter(lock(&LIVE_CLUSTER).clone());
    let root = StateRoot::new(&Environment::of_process().state_root);
    for folder in root.clusters().unwrap_or_default() {
        clusters.push(LastingCluster {
            journal: folder.journal(),
            heal_command: format!("rehearse heal {}", folder.name()),
        });
    }
    clusters
}

/// A run of this process on a cluster that stays, with what it has not undone yet.
pub struct UnfinishedRun {
    faults: Vec<RunChange>,
    jobs: Vec<RunChange>,
    heal_command: String,
}

impl UnfinishedRun {
    fn all() -> Vec<Self> {
        let mut runs = Vec::new();
        for cluster in lasting_clusters() {
            // A journal that cannot be read is no reason to wait. The next command on its cluster reports it.
            let changes = of_this_process(&cluster.journal).unwrap_or_default();
            if changes.is_empty() {
                continue;
            }
            let is_fault = |change: &RunChange| matches!(change, RunChange::Inject { .. });
            let (faults, mut jobs): (Vec<_>, Vec<_>) = changes.into_iter().partition(is_fault);
            jobs.retain(|change| matches!(change, RunChange::Submit(_)));
            runs.push(Self {
                faults,
                jobs,
                heal_command: cluster.heal_command,
            });
        }
        runs
    }

    pub fn with_faults() -> Option<Self> {
        Self::all().into_iter().find(|run| !run.faults.is_empty())
    }

    /// Returns the response to a second signal.
    pub fn last_announcement(&self, limit: Duration) -> String {
        format!(
            "the cluster stays, so waiting up to {} s until this is healed: {}. A third Ctrl-C ends the command at once",
            limit.as_secs(),
            leftovers::list(&self.faults)
        )
    }
}

/// Returns the response to the first signal.
pub fn announcement() -> String {
    if let Some(run) = UnfinishedRun::with_faults() {
        let faults = leftovers::list(&run.faults);
        return format!("interrupted; waiting until this is healed: {faults}");
    }
    let goal = match lock(&GOAL).clone() {
        Some(goal) => goal,
        None if UnfinishedRun::all().is_empty() => {
            "its clusters and containers are removed".to_owned()
        }
        None => "the cluster is restored".to_owned(),
    };
    format!("interrupted; waiting until {goal}. A second Ctrl-C ends the command at once")
}

/// Returns the last lines of a command that does not finish its cleanup.
pub fn what_is_left() -> Vec<String> {
    let runs = UnfinishedRun::all();
    if runs.is_empty() && lock(&GOAL).is_none() {
        let line = "ended early; a background process removes its clusters and containers";
        return vec![line.to_owned()];
    }

    let mut lines = vec!["ended early".to_owned()];
    for run in runs {
        let left = [run.faults, run.jobs].concat();
        if !left.is_empty() {
            let left = leftovers::list(&left);
            lines.push(format!("warning: this is still on the cluster: {left}"));
        }
        lines.push(format!("  hint: {}", run.heal_command));
    }
    lines
}
