//! The state of the process engine, as files. Each run has a folder with a network, volumes and agents.
//!
//! ```text
//! RUN/network.json         name, addresses, labels
//!     bin                  the built-in program, for jobs
//!     volumes/NAME         an agent's data
//!     volumes/NAME.json    its labels
//!     tmp                  temporary files of all agents
//!     namespaces           the process that keeps their networks and disks open, if they have their own
//!     NAME/plan.json       an agent: what it runs, labels
//!          config, home, bin
//! ```
//! `rehearse_tools::processes` explains the other files.

use std::net::Ipv4Addr;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use rehearse_nomad::spec::Subnet;
use rehearse_tools::processes::{AgentProcess, remove_groups, remove_short_alloc_dirs};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{ProcessRuntime, io_error, namespaces};
use crate::docker::{
    ContainerPlan, DockerError, DockerErrorKind, Labels, NetworkAttachment, NetworkPlan, labels,
};

/// An agent, or a tool that runs beside one.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct StoredProcess {
    pub(super) name: String,
    /// The program's path, in place of an image.
    pub(super) image: String,
    pub(super) command: Vec<String>,
    pub(super) env: Vec<String>,
    pub(super) labels: Labels,
    /// Names of volumes, and their paths in a container.
    pub(super) volumes: Vec<(String, String)>,
    /// The size of its volumes' disks, if it is fixed.
    #[serde(default)]
    pub(super) disk: Option<u64>,
    /// Its address in its own network; `None` if it uses this machine's network.
    #[serde(default)]
    pub(super) address: Option<Ipv4Addr>,
    /// The agent whose network it shares.
    #[serde(default)]
    pub(super) beside: Option<String>,
}

impl From<&ContainerPlan> for StoredProcess {
    fn from(plan: &ContainerPlan) -> Self {
        let volumes = plan.volumes.iter();
        let (address, beside) = match &plan.network {
            NetworkAttachment::Network { address, .. } => (Some(*address), None),
            NetworkAttachment::Shared { container } => (None, Some(container.clone())),
            NetworkAttachment::None => (None, None),
        };
        Self {
            name: plan.name.clone(),
            image: plan.image.clone(),
            command: plan.command.clone(),
            env: plan.env.clone(),
            labels: plan.labels.clone(),
            volumes: volumes
                .map(|volume| (volume.name.clone(), volume.path.clone()))
                .collect(),
            disk: plan.volumes.iter().find_map(|volume| volume.size),
            address: address.filter(|address| !address.is_loopback()),
            beside,
        }
    }
}

/// A cluster's addresses.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Network {
    pub(super) name: String,
    pub(super) subnet: Subnet,
    pub(super) labels: Labels,
}

impl From<&NetworkPlan> for Network {
    fn from(plan: &NetworkPlan) -> Self {
        Self {
            name: plan.name.clone(),
            subnet: plan.subnet,
            labels: plan.labels.clone(),
        }
    }
}

pub(super) const NETWORK: &str = "network.json";
const PLAN: &str = "plan.json";
const VOLUMES: &str = "volumes";
/// Ending of the names of folders that are being removed.
const GONE: &str = ".gone";

impl ProcessRuntime {
    /// Returns the folder of a run, which may not exist.
    pub(super) fn run_folder(&self, tags: &Labels) -> PathBuf {
        let run = labels::get(tags, labels::RUN).unwrap_or("other");
        self.root.join(run)
    }

    /// Returns the folders of all runs.
    pub(super) fn runs(&self) -> Vec<PathBuf> {
        folders(&self.root)
    }

    /// Returns the folders of all agents and tools.
    pub(super) fn agents(&self) -> impl Iterator<Item = (PathBuf, StoredProcess)> {
        let all = self.runs().into_iter().flat_map(|run| folders(&run));
        all.filter_map(|folder| Some((folder.clone(), read(&folder.join(PLAN))?)))
    }

    /// Returns the folder of an agent or tool, and its plan.
    pub(super) fn agent(
        &self,
        action: &'static str,
        name: &str,
    ) -> Result<(PathBuf, StoredProcess), DockerError> {
        let folders = self.runs().into_iter();
        // An earlier removal may have been interrupted.
        let mut folders =
            folders.flat_map(|run| [run.join(name), run.join(format!("{name}{GONE}"))]);
        let found = folders.find_map(|folder| {
            let plan = read(&folder.join(PLAN))?;
            Some((folder, plan))
        });
        found.ok_or_else(|| DockerErrorKind::NotFound.error(action, name, "no such process"))
    }

    /// Creates an agent's folders.
    pub(super) fn add_agent(&self, plan: &StoredProcess) -> Result<PathBuf, DockerError> {
        const ACTION: &str = "create the directory of";
        let folder = self.run_folder(&plan.labels).join(&plan.name);
        fill_agent_folder(&folder, plan).map_err(io_error(ACTION, &plan.name))?;
        Ok(folder)
    }

    /// Creates a volume if it does not exist. Returns its folder if it is new.
    pub(super) fn add_volume(
        &self,
        run: &Path,
        name: &str,
        tags: &Labels,
    ) -> Result<Option<PathBuf>, DockerError> {
        let folder = run.join(VOLUMES).join(name);
        let note = folder.with_extension("json");
        if note.exists() {
            return Ok(None);
        }
        let made = private_folder(&folder).and_then(|()| write(&note, tags));
        made.map_err(io_error("create volume", name))?;
        Ok(Some(folder))
    }

    /// Returns the names of all volumes, with their folders and labels.
    pub(super) fn list_volumes(&self) -> Vec<(String, PathBuf, Labels)> {
        let all = self.runs().into_iter();
        let all = all.flat_map(|run| folders(&run.join(VOLUMES)));
        all.filter_map(|folder| {
            let name = folder.file_name()?.to_string_lossy().into_owned();
            let tags = read(&folder.with_extension("json"))?;
            Some((name, folder, tags))
        })
        .collect()
    }

    /// Removes a run's folder if it contains no network, agent or volume any more.
    pub(super) fn remove_if_empty(&self, run: &Path) -> io::Result<()> {
        let has_agents = folders(run).iter().any(|folder| folder.join(PLAN).exists());
        let has_volumes = !folders(&run.join(VOLUMES)).is_empty();
        if has_agents || has_volumes || run.join(NETWORK).exists() {
            return Ok(());
        }
        AgentProcess::new(namespaces::holder_folder(run)).end()?;
        remove_groups(run)?;
        remove_short_alloc_dirs(run)?;
        remove(run)?;
        super::run::release(run);
        // Fails if there are other runs.
        drop(fs::remove_dir(&self.root));
        Ok(())
    }
}

/// Renames an agent's folder, so that a supervisor that starts at this moment does not find it. Returns
/// the new path.
pub(super) fn rename_for_removal(folder: &Path) -> io::Result<PathBuf> {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    if name.ends_with(GONE) {
        return Ok(folder.to_owned());
    }
    let gone = folder.with_file_name(format!("{name}{GONE}"));
    fs::rename(folder, &gone)?;
    Ok(gone)
}

fn folders(of: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(of).into_iter().flatten().flatten();
    entries
        .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()))
        .map(|entry| entry.path())
        .collect()
}

fn fill_agent_folder(folder: &Path, plan: &StoredProcess) -> io::Result<()> {
    for name in ["config", "home", "bin"] {
        private_folder(&folder.join(name))?;
    }
    private_folder(&super::run::temporary(folder))?;
    write(&folder.join(PLAN), plan)
}

pub(super) fn read<T: DeserializeOwned>(path: &Path) -> Option<T> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

/// Writes a file completely or not at all.
pub(super) fn write(path: &Path, value: &impl Serialize) -> io::Result<()> {
    let text = serde_json::to_vec(value).expect("it is plain data");
    let new_file = path.with_extension("new");
    fs::write(&new_file, text)?;
    fs::rename(&new_file, path)
}

/// Creates a folder that only its owner can enter.
pub(crate) fn private_folder(path: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true).mode(0o700).create(path)
}

/// Removes a folder. It is not an error if it does not exist.
pub(crate) fn remove(folder: &Path) -> io::Result<()> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
