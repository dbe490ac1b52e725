//! Everything that a boot has seen in containers, as a value that can be stored. Together with the configuration, it
//! decides the verdict of `rehearse up --from`.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_cluster::local::NotReadyError;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::EngineInfo;
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::BootedMachine;
use crate::container::BootedWithDisk;
use crate::disk::MachineDisk;

/// What a boot has seen. It contains the machines' files with their secrets.
#[derive(Default, Serialize, Deserialize)]
pub struct BootRecording {
    /// By the machines' addresses.
    pub(crate) machines: BTreeMap<String, UserDataRun>,
    /// `None` if the agents came up, or were not started.
    pub failed_start: Option<FailedStart>,
}

/// What the user data of one machine did.
#[derive(Serialize, Deserialize)]
pub(crate) struct UserDataRun {
    pub ran: BootedWithDisk,
    /// Says what the machine's image was assumed to contain.
    pub guess: Option<String>,
    /// Whether a file of the agent's configuration is made up.
    pub has_usual_files: bool,
}

/// Agents that were started with their machines' files, and formed no cluster.
#[derive(Serialize, Deserialize)]
pub struct FailedStart {
    pub(crate) cluster: String,
    pub(crate) engine: EngineInfo,
    pub(crate) version: Version,
    /// The version that the configuration installs, if it is another one.
    pub(crate) wanted_version: Option<String>,
    pub(crate) region: String,
    pub(crate) symptom: BootSymptom,
}

impl FailedStart {
    pub fn is_end_of_consul(&self) -> bool {
        matches!(self.symptom, BootSymptom::ConsulEnded { .. })
    }
}

/// How a boot has failed: a Nomad or Consul agent ended, or the cluster did not become ready.
#[derive(Serialize, Deserialize)]
pub(crate) enum BootSymptom {
    NomadEnded { agent: AgentName, log: String },
    ConsulEnded { name: String, log: String },
    NotReady(UnformedCluster),
}

/// What was seen of agents that ran until the timeout without becoming a ready cluster.
#[derive(Serialize, Deserialize)]
pub(crate) struct UnformedCluster {
    pub unready: NotReadyError,
    /// The first agent that did not meet a condition.
    pub agent: Option<AgentName>,
    pub closed_ports: Vec<String>,
    pub ec2_answers: Vec<String>,
    pub logs: BTreeMap<AgentName, String>,
}

/// A [`BootedWithDisk`], with the fields that the JSON of `plan --run` leaves out.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredBootedWithDisk {
    booted: BootedMachine,
    lacking: BTreeSet<String>,
    texts: BTreeMap<String, String>,
    disk: MachineDisk,
}

impl From<BootedWithDisk> for StoredBootedWithDisk {
    fn from(BootedWithDisk { mut booted, disk }: BootedWithDisk) -> Self {
        let files = booted.files.iter_mut();
        Self {
            texts: files
                .filter_map(|file| Some((file.path.clone(), file.text.take()?)))
                .collect(),
            lacking: std::mem::take(&mut booted.first.lacking),
            booted,
            disk,
        }
    }
}

impl From<StoredBootedWithDisk> for BootedWithDisk {
    fn from(mut stored: StoredBootedWithDisk) -> Self {
        let mut booted = stored.booted;
        booted.first.lacking = stored.lacking;
        for file in &mut booted.files {
            file.text = stored.texts.remove(&file.path);
        }
        Self {
            booted,
            disk: stored.disk,
        }
    }
}
