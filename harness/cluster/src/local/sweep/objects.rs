//! All objects of one `rehearse up`, found by their labels.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rehearse_nomad::owner::{OwnerProcess, now_secs};

use super::LocalClusterState;
use crate::docker::{
    AgentRuntime, ContainerFacts, ContainerState, DockerError, Labels, NetworkFacts, VolumeFacts,
    labels,
};
use crate::local::folder::{self, ClusterFolder, StartPhase};
use crate::local::missing;

/// How long the owner of an ephemeral cluster may still use it, if this machine cannot see that process.
const IN_USE_MAX: Duration = Duration::from_hours(24);

/// All containers, networks and volumes of one `rehearse up`, and its folder.
#[derive(Debug, Default)]
pub(in crate::local) struct ClusterObjects {
    pub(in crate::local) run: String,
    pub(super) cluster: String,
    owner: Option<OwnerProcess>,
    expires: Option<u64>,
    pub(in crate::local) folder: Option<PathBuf>,
    pub(super) engine: Option<String>,
    ready: bool,
    ephemeral: bool,
    pub(in crate::local) containers: Vec<ContainerFacts>,
    pub(in crate::local) networks: Vec<NetworkFacts>,
    pub(super) volumes: Vec<VolumeFacts>,
}

impl ClusterObjects {
    /// Reads the facts about the run from an object's labels.
    fn read_labels(&mut self, tags: &Labels) {
        let text = |key| labels::get(tags, key);
        if labels::is_tool(tags) && self.owner.is_some() {
            return;
        }
        let cluster = text(labels::CLUSTER).unwrap_or_default();
        self.cluster = cluster.to_owned();
        self.owner = text(labels::OWNER).and_then(|owner| owner.parse().ok());
        let expires = text(labels::EXPIRES).and_then(|secs| secs.parse().ok());
        self.expires = self.expires.max(expires);
        if let Some(path) = text(labels::FOLDER) {
            self.folder = Some(PathBuf::from(path));
        }
        if let Some(engine) = text(labels::ENGINE) {
            self.engine = Some(engine.to_owned());
        }
        self.ready |= text(labels::READY).is_some();
        self.ephemeral |= text(labels::EPHEMERAL).is_some();
    }

    /// Returns the folder with its keys, if it is not this one.
    pub(in crate::local) fn folder_other_than(&self, this: &Path) -> Option<&Path> {
        let own = self.folder.as_deref()?;
        (own != this && !self.is_garbage()).then_some(own)
    }

    /// Returns whether it became ready and is not being removed. The cluster's folder records this. If
    /// the folder cannot be read, a marker in Docker is used: a volume that no container mounts.
    /// `docker volume prune` would remove it.
    fn came_up(&self) -> bool {
        if let Some(path) = &self.folder
            && let Some(record) = folder::read_record_of(path, &self.run)
        {
            return record.phase != StartPhase::ComingUp;
        }
        self.ready
    }

    /// Removes the marker in Docker that it is ready. If the removal is then interrupted, the rest is
    /// garbage.
    pub(in crate::local) async fn remove_ready_marker(&self, docker: &dyn AgentRuntime) {
        let is_marker =
            |volume: &&VolumeFacts| labels::get(&volume.labels, labels::READY).is_some();
        for volume in self.volumes.iter().filter(is_marker) {
            // If this fails, the volume is removed later with the others.
            drop(docker.remove_volume(&volume.name).await);
        }
    }

    /// Returns whether a sweep can remove it, although the user did not name it.
    pub(in crate::local) fn is_garbage(&self) -> bool {
        if !self.ephemeral && self.came_up() {
            return false;
        }
        match self.owner.as_ref().and_then(OwnerProcess::lives) {
            Some(lives) => !lives,
            None if self.came_up() => self.has_expired_for(IN_USE_MAX),
            None => self.has_expired_for(Duration::ZERO),
        }
    }

    fn has_expired_for(&self, time: Duration) -> bool {
        let since = self
            .expires
            .and_then(|expires| now_secs().checked_sub(expires));
        since.is_some_and(|since| since > time.as_secs())
    }

    pub(super) fn is_networks_only(&self) -> bool {
        self.containers.is_empty() && self.volumes.is_empty()
    }

    fn agents(&self) -> impl Iterator<Item = &ContainerFacts> {
        let all = self.containers.iter();
        all.filter(|container| labels::is_agent(&container.labels))
    }

    /// Returns the cluster's state. Only its folder shows whether containers were removed.
    pub(in crate::local) fn health(&self, folder: &ClusterFolder) -> LocalClusterState {
        let total = self.agent_count(folder);
        let running = self
            .agents()
            .filter(|c| matches!(c.state, ContainerState::Running | ContainerState::Paused))
            .count();
        if !self.came_up() {
            return if self.is_garbage() {
                LocalClusterState::Garbage
            } else {
                LocalClusterState::ComingUp
            };
        }
        if let Some(missing) = missing::find_missing(self, folder) {
            return LocalClusterState::Broken { missing };
        }
        match running {
            0 if total == 0 => LocalClusterState::Gone,
            0 => LocalClusterState::Stopped,
            _ if running == total => LocalClusterState::Running,
            _ => LocalClusterState::Partly { running, total },
        }
    }

    /// Returns how many agents the cluster should have.
    pub(super) fn agent_count(&self, folder: &ClusterFolder) -> usize {
        let record = folder.read().ok();
        let record = record.filter(|record| record.run == self.run);
        let seen = self.agents().count();
        record.map_or(seen, |record| record.agents.len().max(seen))
    }
}

/// Returns all runs with objects that have these labels.
pub(in crate::local) async fn collect(
    docker: &dyn AgentRuntime,
    filter: &[(&str, Option<&str>)],
) -> Result<Vec<ClusterObjects>, DockerError> {
    let (containers, networks, volumes) = futures::try_join!(
        docker.containers(filter),
        docker.networks(),
        docker.volumes(filter)
    )?;
    let mut runs: BTreeMap<String, ClusterObjects> = BTreeMap::new();
    for network in networks {
        if let Some(run) = run_of(&mut runs, &network.labels, filter) {
            run.networks.push(network);
        }
    }
    for container in containers {
        if let Some(run) = run_of(&mut runs, &container.labels, filter) {
            run.containers.push(container);
        }
    }
    for volume in volumes {
        if let Some(run) = run_of(&mut runs, &volume.labels, filter) {
            run.volumes.push(volume);
        }
    }
    Ok(runs.into_values().collect())
}

/// Returns the run to which an object belongs, updated from the object's labels; `None` if the object has no run or
/// does not match the filter. A new run is added to `runs`.
fn run_of<'r>(
    runs: &'r mut BTreeMap<String, ClusterObjects>,
    tags: &Labels,
    filter: &[(&str, Option<&str>)],
) -> Option<&'r mut ClusterObjects> {
    let id = labels::get(tags, labels::RUN)?;
    if !labels::matches(tags, filter) {
        return None;
    }
    let run = runs.entry(id.to_owned()).or_default();
    run.run = id.to_owned();
    run.read_labels(tags);
    Some(run)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(ready: bool, ephemeral: bool, owner: &str, expires: u64) -> ClusterObjects {
        let mut tags: Labels = [
            (labels::RUN, "r1".to_owned()),
            (labels::CLUSTER, "demo".to_owned()),
            (labels::OWNER, owner.to_owned()),
            (labels::EXPIRES, expires.to_string()),
        ]
        .map(|(key, value)| (key.to_owned(), value))
        .into();
        if ready {
            tags.insert(labels::READY.to_owned(), "true".to_owned());
        }
        if ephemeral {
            tags.insert(labels::EPHEMERAL.to_owned(), "true".to_owned());
        }
        let mut run = ClusterObjects::default();
        run.read_labels(&tags);
        run
    }

    #[test]
    fn a_run_is_garbage_if_its_process_is_gone_and_it_is_not_ready() {
        let (living, far) = (OwnerProcess::this().to_string(), now_secs() + 1000);
        let dead = living.rsplit_once('/').unwrap().0.to_owned() + "/1";
        let elsewhere = "elsewhere-1/2/3/4";
        for (ready, ephemeral, owner, expires, garbage) in [
            (true, false, dead.as_str(), 1, false),
            (true, false, elsewhere, 1, false),
            (false, false, living.as_str(), 1, false),
            (false, false, dead.as_str(), far, true),
            (false, false, elsewhere, far, false),
            (false, false, elsewhere, 1, true),
            (true, true, living.as_str(), 1, false),
            (true, true, dead.as_str(), far, true),
            (true, true, elsewhere, 1, true),
            (false, false, "nonsense", far, false),
            (false, false, "nonsense", 1, true),
        ] {
            assert_eq!(
                run(ready, ephemeral, owner, expires).is_garbage(),
                garbage,
                "ready {ready}, ephemeral {ephemeral}, owner {owner}, expires {expires}"
            );
        }
    }
}
