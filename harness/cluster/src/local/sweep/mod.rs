//! Lists clusters by their labels, and removes garbage. A cluster that became ready is never garbage,
//! unless it was created to end with its process (in tests). Any other cluster is garbage if the
//! process that created it is gone. If this cannot be known, it is garbage after the longest time that
//! `rehearse up` may take, or a day later if it became ready.

mod list;
mod objects;
mod removal;

use std::time::Duration;

use futures::future::{join_all, try_join_all};
use rehearse_nomad::owner::OwnerProcess;
use rehearse_nomad::poll;

use super::folder::{self, ClusterFolder, ClusterFolderError, StartPhase, StateRoot};
use crate::docker::{AgentRuntime, ContainerFacts, DockerError, labels};
use crate::progress::ProgressReporter;

pub use self::list::{ClusterSummary, LocalClusterState, list};
pub(super) use self::objects::{ClusterObjects, collect};
pub use self::removal::RemovedObjects;
pub(super) use self::removal::remove_objects;

/// How many times a removal is tried. The engine may still create objects that a killed process
/// requested.
const ROUNDS_MAX: usize = 20;
/// The time between two attempts.
const RETRY_INTERVAL: Duration = Duration::from_millis(150);

/// Why something could not be removed or listed.
#[derive(Debug, thiserror::Error)]
pub enum SweepError {
    /// The Docker engine refused a request.
    #[error(transparent)]
    Docker(#[from] DockerError),
    /// A folder cannot be used.
    #[error(transparent)]
    Folder(#[from] ClusterFolderError),
    /// Objects cannot be removed, or appear again.
    #[error("could not remove run `{run}` of cluster `{cluster}` in {tries} tries: {left} is left")]
    Stays {
        run: String,
        cluster: String,
        /// The number of attempts.
        tries: usize,
        /// What is left.
        left: String,
        /// Whether only networks are left.
        networks_only: bool,
    },
}

impl SweepError {
    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Docker(error) => error.hint(),
            Self::Folder(error) => error.hint(),
            // Docker counts the containers of a network. If several end at the same time, the count is
            // sometimes too high until Docker is restarted.
            Self::Stays { networks_only, .. } if *networks_only => Some(
                "sudo systemctl restart docker && rehearse sweep    # Docker keeps a network for \
                containers that no longer exist"
                    .to_owned(),
            ),
            Self::Stays { run, .. } => Some(format!(
                "docker ps -a --filter label={}={run}    # and: docker network ls, docker volume ls",
                labels::RUN
            )),
        }
    }
}

/// What a sweep has removed of the objects that killed runs left behind, and what it could not remove.
#[derive(Debug, Default)]
pub struct SweepResult {
    /// What was removed.
    pub swept: Vec<RemovedObjects>,
    /// Why something was not removed, one error for each such run.
    pub stays: Vec<SweepError>,
}

/// Removes all garbage: incomplete clusters whose process is gone, helpers of killed processes, and
/// folders without a cluster. If a run cannot be removed, the others are still removed.
///
/// Fails with [`SweepError`] if it cannot be found out what is garbage. The next sweep tries again.
pub async fn sweep(docker: &dyn AgentRuntime, root: &StateRoot) -> Result<SweepResult, SweepError> {
    let mut sweep = SweepResult::default();
    let mut failed = Vec::new();
    let mut clean_checks = 0;
    // Objects that a killed process requested may appear late. So if anything was found, two checks in
    // a row must find nothing.
    for _ in 0..ROUNDS_MAX {
        if sweep_once(docker, root, &mut sweep, &mut failed).await? {
            clean_checks = 0;
        } else {
            clean_checks += 1;
            if sweep.swept.is_empty() || clean_checks > 1 {
                break;
            }
        }
        poll::rest(RETRY_INTERVAL).await;
    }
    Ok(sweep)
}

/// Checks once, and returns whether anything was removed. Runs in `failed` are not tried again.
async fn sweep_once(
    docker: &dyn AgentRuntime,
    root: &StateRoot,
    sweep: &mut SweepResult,
    failed: &mut Vec<String>,
) -> Result<bool, SweepError> {
    let before = sweep.swept.len();
    let runs = collect(docker, &[(labels::RUN, None)]).await?;
    let alive: Vec<String> = runs.iter().map(|run| run.run.clone()).collect();
    let tried = runs.into_iter().filter(|run| !failed.contains(&run.run));
    let removals = tried.map(async |run| {
        let name = run.run.clone();
        let outcome = if run.is_garbage() {
            run.remove(docker).await.map(Some)
        } else {
            sweep_tools(docker, run).await
        };
        (name, outcome)
    });
    for (run, outcome) in join_all(removals).await {
        match outcome {
            Ok(swept) => sweep.swept.extend(swept),
            Err(error) => {
                failed.push(run);
                sweep.stays.push(error);
            }
        }
    }
    let folders = root.clusters()?;
    if !folders.is_empty() {
        let engine = docker.facts().await?.id;
        for folder in folders {
            let swept = sweep_folder(docker, root, &folder, &engine, &alive).await?;
            sweep.swept.extend(swept);
        }
    }
    Ok(sweep.swept.len() > before)
}

/// Removes the helpers of killed processes in a cluster that still exists.
async fn sweep_tools(
    docker: &dyn AgentRuntime,
    run: ClusterObjects,
) -> Result<Option<RemovedObjects>, SweepError> {
    let tools: Vec<&ContainerFacts> = run
        .containers
        .iter()
        .filter(|container| is_abandoned_tool(container))
        .collect();
    if tools.is_empty() {
        return Ok(None);
    }
    try_join_all(tools.iter().map(|tool| docker.remove_container(&tool.id))).await?;
    Ok(Some(RemovedObjects {
        cluster: run.cluster.clone(),
        run: run.run.clone(),
        containers: tools.len(),
        networks: 0,
        volumes: 0,
        folder: false,
    }))
}

fn is_abandoned_tool(container: &ContainerFacts) -> bool {
    let tags = &container.labels;
    let owner = labels::get(tags, labels::OWNER).and_then(|text| text.parse::<OwnerProcess>().ok());
    labels::is_tool(tags) && owner.and_then(|owner| owner.lives()) == Some(false)
}

/// Removes a folder whose cluster has no objects on this engine, unless a `rehearse up` is about to
/// create them.
async fn sweep_folder(
    docker: &dyn AgentRuntime,
    root: &StateRoot,
    folder: &ClusterFolder,
    engine: &str,
    runs: &[String],
) -> Result<Option<RemovedObjects>, SweepError> {
    // Lock the name first, because another process may be using this folder.
    let _lock = match root.lock(folder.name()) {
        Ok(lock) => lock,
        // On a read-only disk, nothing can be removed either.
        Err(ClusterFolderError::Busy { .. } | ClusterFolderError::Disk { .. }) => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    let (run, unused) = match folder.read() {
        Ok(record) => {
            let unused = record.docker == engine && !runs.contains(&record.run);
            let is_starting =
                record.phase == StartPhase::ComingUp && folder::owner_lives(&record) == Some(true);
            (record.run, unused && !is_starting)
        }
        // Its process was killed before it wrote a description. The folder contains nothing yet.
        Err(ClusterFolderError::Absent { .. }) => (String::new(), true),
        Err(_) => return Ok(None),
    };
    if !unused {
        return Ok(None);
    }
    // The list was made before the removals, and a new cluster may have started since.
    if !run.is_empty() {
        let again = collect(docker, &[(labels::RUN, Some(&run))]).await?;
        if !again.is_empty() {
            return Ok(None);
        }
    }
    match folder.remove() {
        Err(error) if error.is_read_only() => return Ok(None),
        removed => removed?,
    }
    Ok(Some(RemovedObjects {
        cluster: folder.name().to_owned(),
        run,
        containers: 0,
        networks: 0,
        volumes: 0,
        folder: true,
    }))
}

/// What prevents the creation of a cluster.
pub(super) enum ClusterNameConflict {
    Nothing,
    /// There is a cluster with this name, in this state.
    Cluster(String),
    /// There is a cluster with this name, and parts of it are missing.
    Broken(String),
}

/// Removes all garbage before a cluster with this name is created, and returns whether the name is
/// free. The caller must hold its lock. If there is no garbage, this checks only once, because each
/// `rehearse up` does it. If garbage of other clusters cannot be removed, this is reported, but it is
/// not an error.
pub(super) async fn clear_for(
    docker: &dyn AgentRuntime,
    folder: &ClusterFolder,
    engine: &str,
    progress: &ProgressReporter,
) -> Result<ClusterNameConflict, SweepError> {
    let runs = collect(docker, &[(labels::RUN, None)]).await?;
    let (garbage, kept): (Vec<ClusterObjects>, Vec<ClusterObjects>) =
        runs.into_iter().partition(ClusterObjects::is_garbage);
    let found = !garbage.is_empty();
    let removals = garbage.into_iter().map(async |run| {
        let ours = run.cluster == folder.name();
        (ours, run.remove(docker).await)
    });
    for (ours, outcome) in join_all(removals).await {
        match outcome {
            Ok(swept) => progress.note(swept),
            Err(error) if ours => return Err(error),
            Err(error) => {
                let cause = std::error::Error::source(&error).map(|cause| format!(": {cause}"));
                let hint = error.hint().map(|hint| format!("; {hint}"));
                let (cause, hint) = (cause.unwrap_or_default(), hint.unwrap_or_default());
                progress.note(format!("{error}{cause}{hint}"));
            }
        }
    }
    if let Some(run) = kept.iter().find(|run| run.cluster == folder.name()) {
        return Ok(match run.health(folder) {
            LocalClusterState::Broken { missing } => ClusterNameConflict::Broken(missing),
            health => ClusterNameConflict::Cluster(health.to_string()),
        });
    }
    match folder.read() {
        Ok(record) if record.docker != engine => {
            return Ok(ClusterNameConflict::Cluster(
                "on another Docker daemon".to_owned(),
            ));
        }
        Ok(_) | Err(ClusterFolderError::Absent { .. }) => folder.remove()?,
        Err(error) => return Err(error.into()),
    }
    if found {
        // The engine may still create objects for the killed process, so check the requested name once
        // more.
        poll::rest(RETRY_INTERVAL).await;
        let filter = [(labels::CLUSTER, Some(folder.name()))];
        for run in collect(docker, &filter).await? {
            if run.is_garbage() {
                progress.note(run.remove(docker).await?);
            }
        }
    }
    Ok(ClusterNameConflict::Nothing)
}
