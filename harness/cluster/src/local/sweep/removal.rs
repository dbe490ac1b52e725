//! Removes the objects of a run until none is left.

use std::fmt;

use futures::future::join_all;
use futures::{StreamExt as _, stream};
use rehearse_nomad::poll;
use serde::Serialize;

use super::{ClusterObjects, RETRY_INTERVAL, ROUNDS_MAX, SweepError, collect};
use crate::docker::{
    AgentRuntime, ContainerFacts, ContainerState, DockerError, DockerErrorKind, labels,
};
use crate::local::folder;

/// How many times it is tried if only networks are left. They are either held by a container, or not at
/// all.
const NETWORK_ROUNDS_MAX: usize = 5;
/// How many stopped containers are removed at the same time. More are slower.
const AT_ONCE: usize = 8;

impl ClusterObjects {
    /// Removes all its objects and its folder.
    pub(in crate::local) async fn remove(
        self,
        docker: &dyn AgentRuntime,
    ) -> Result<RemovedObjects, SweepError> {
        let mut swept = RemovedObjects {
            cluster: self.cluster.clone(),
            run: self.run.clone(),
            containers: self.containers.len(),
            networks: self.networks.len(),
            volumes: self.volumes.len(),
            folder: false,
        };
        let folder = self.folder.clone();
        remove_objects(docker, self).await?;
        if let Some(path) = folder
            && folder::read_record_of(&path, &swept.run).is_some()
        {
            // If the folder cannot be removed, the next sweep tries it again and reports the cause.
            swept.folder = std::fs::remove_dir_all(path).is_ok();
        }
        Ok(swept)
    }
}

/// Removes objects until none is left. Containers are removed first, because they use the others.
pub(in crate::local) async fn remove_objects(
    docker: &dyn AgentRuntime,
    mut left: ClusterObjects,
) -> Result<(), SweepError> {
    let (run, cluster) = (left.run.clone(), left.cluster.clone());
    let mut tries = 0;
    let mut networks_alone = 0;
    let refusal = loop {
        let refusal = remove_once(docker, &left).await.err();
        tries += 1;
        let look = collect(docker, &[(labels::RUN, Some(&run))]).await?;
        match look.into_iter().next() {
            None => return Ok(()),
            Some(found) => left = found,
        }
        networks_alone = if left.is_networks_only() {
            networks_alone + 1
        } else {
            0
        };
        if tries == ROUNDS_MAX || networks_alone == NETWORK_ROUNDS_MAX {
            break refusal;
        }
        poll::rest(RETRY_INTERVAL).await;
    };
    if let Some(error) = refusal {
        return Err(error.into());
    }
    let networks_only = left.is_networks_only();
    let names = left
        .containers
        .iter()
        .map(|c| c.name.clone())
        .chain(left.networks.iter().map(|n| n.name.clone()))
        .chain(left.volumes.iter().map(|v| v.name.clone()));
    Err(SweepError::Stays {
        run,
        cluster,
        tries,
        left: names.collect::<Vec<_>>().join(", "),
        networks_only,
    })
}

/// Tries to remove every object once, even if some cannot be removed.
async fn remove_once(docker: &dyn AgentRuntime, run: &ClusterObjects) -> Result<(), DockerError> {
    // The deputy goes last, because it takes over if this process is killed.
    let (deputies, others): (Vec<_>, Vec<_>) =
        run.containers.iter().cloned().partition(|container| {
            labels::get(&container.labels, labels::ROLE) == Some(labels::DEPUTY)
        });
    let gone = remove_containers(docker, &others).await;
    let networks = run.networks.iter().map(|n| docker.remove_network(&n.id));
    let volumes = run.volumes.iter().map(|v| docker.remove_volume(&v.name));
    let (networks, volumes) = futures::join!(join_all(networks), join_all(volumes));
    let gone = gone.and(remove_containers(docker, &deputies).await);
    gone.and(first_error(networks)).and(first_error(volumes))
}

/// If two containers leave a network at the same time, Docker may count only one of them, and then keeps the network
/// until it is restarted (moby/moby#42119). So those that run are removed one by one.
async fn remove_containers(
    docker: &dyn AgentRuntime,
    all: &[ContainerFacts],
) -> Result<(), DockerError> {
    let (mut running, others): (Vec<_>, Vec<_>) = all.iter().partition(|container| {
        docker.processes().is_none()
            && matches!(
                container.state,
                ContainerState::Running | ContainerState::Paused
            )
    });
    // The proxy goes first, because it would end a client's tasks together with that client.
    running.sort_by_key(|container| {
        labels::get(&container.labels, labels::ROLE) != Some(labels::PROXY)
    });
    let mut outcomes = Vec::new();
    for container in running {
        outcomes.push(docker.remove_container(&container.id).await);
    }
    let others: Vec<_> = others
        .iter()
        .map(|container| docker.remove_container(&container.id))
        .collect();
    outcomes.extend(
        stream::iter(others)
            .buffer_unordered(AT_ONCE)
            .collect::<Vec<_>>()
            .await,
    );
    first_error(outcomes)
}

fn first_error(outcomes: Vec<Result<(), DockerError>>) -> Result<(), DockerError> {
    for outcome in outcomes {
        // If two processes remove the same object, one gets an error. The next check shows whether the
        // object is gone.
        if let Err(error) = outcome
            && error.trouble != DockerErrorKind::Conflict
        {
            return Err(error);
        }
    }
    Ok(())
}

/// The containers, networks, volumes and folder of one run that were removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RemovedObjects {
    pub cluster: String,
    pub run: String,
    /// Number of containers.
    pub containers: usize,
    /// Number of networks.
    pub networks: usize,
    /// Number of volumes.
    pub volumes: usize,
    /// Whether a folder was removed.
    pub folder: bool,
}

impl fmt::Display for RemovedObjects {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = if self.cluster.is_empty() {
            "no cluster"
        } else {
            &self.cluster
        };
        write!(f, "removed what was left of `{name}` (run {}):", self.run)?;
        let mut parts = Vec::new();
        for (count, noun) in [
            (self.containers, "container"),
            (self.networks, "network"),
            (self.volumes, "volume"),
            (usize::from(self.folder), "folder"),
        ] {
            match count {
                0 => {}
                1 => parts.push(format!("1 {noun}")),
                _ => parts.push(format!("{count} {noun}s")),
            }
        }
        write!(f, " {}", parts.join(", "))
    }
}
