//! Lists clusters with their states.

use std::fmt;
use std::path::PathBuf;

use serde::Serialize;

use super::{SweepError, collect};
use crate::docker::{AgentRuntime, labels};
use crate::local::folder::StateRoot;

/// The state of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "state")]
pub enum LocalClusterState {
    /// All agents are running.
    Running,
    /// Some agents are running.
    Partly {
        /// The number of running agents.
        running: usize,
        /// The number of all agents.
        total: usize,
    },
    /// No agent is running. `rehearse start` starts them again.
    Stopped,
    /// A `rehearse up` is working on it.
    ComingUp,
    /// Its `rehearse up` was killed. `rehearse sweep` removes it.
    Garbage,
    /// Its folder exists, but its containers do not.
    Gone,
    /// Parts of it were removed without `rehearse`. Only a new cluster has them again.
    Broken {
        /// What is missing, e.g. `its network is gone`.
        missing: String,
    },
}

impl fmt::Display for LocalClusterState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Running => f.write_str("running"),
            Self::Partly { running, total } => write!(f, "{running} of {total} agents running"),
            Self::Stopped => f.write_str("stopped"),
            Self::ComingUp => f.write_str("coming up"),
            Self::Garbage => f.write_str("incomplete"),
            Self::Gone => f.write_str("gone, only its directory is left"),
            Self::Broken { missing } => write!(f, "broken: {missing}"),
        }
    }
}

/// A cluster in a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ClusterSummary {
    pub name: String,
    /// Its state.
    #[serde(flatten)]
    pub health: LocalClusterState,
    /// Its agents' program, e.g. `simulator 1.8.3`.
    pub engine: Option<String>,
    /// Number of agents.
    pub agents: usize,
    pub folder: Option<PathBuf>,
}

/// Returns all clusters of this engine, and those of which only a folder is left.
pub async fn list(
    docker: &dyn AgentRuntime,
    root: &StateRoot,
) -> Result<Vec<ClusterSummary>, SweepError> {
    let (runs, engine) =
        futures::try_join!(collect(docker, &[(labels::CLUSTER, None)]), docker.facts())?;
    let mut clusters: Vec<ClusterSummary> = runs
        .iter()
        .map(|run| {
            let folder = root.cluster(&run.cluster);
            ClusterSummary {
                name: run.cluster.clone(),
                health: run.health(&folder),
                engine: run.engine.clone(),
                agents: run.agent_count(&folder),
                folder: run.folder.clone(),
            }
        })
        .collect();
    for folder in root.clusters()? {
        let Ok(record) = folder.read() else { continue };
        if record.docker == engine.id && !runs.iter().any(|run| run.run == record.run) {
            clusters.push(ClusterSummary {
                name: folder.name().to_owned(),
                health: LocalClusterState::Gone,
                engine: Some(format!("{} {}", record.engine.kind, record.engine.version)),
                agents: 0,
                folder: Some(folder.path().to_owned()),
            });
        }
    }
    clusters.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(clusters)
}
