//! Measures during a run whether this machine works well.

use serde::{Deserialize, Serialize};

use super::disk::Disk;
use super::heartbeat::Heartbeat;
use super::strain::{self, Strain};
use crate::target::Target;
use crate::timeline::Recorder;

/// What was wrong with this machine during a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct MachineLoad {
    /// Describes a time in which the runner got no processor time.
    pub(super) stall: Option<String>,
    /// Describes slow processors, and a slow disk.
    pub(super) slow: Vec<String>,
}

impl MachineLoad {
    /// Returns a machine without any problem.
    #[must_use]
    pub fn calm() -> Self {
        Self::default()
    }

    /// Returns a machine that is just too busy.
    #[must_use]
    pub fn busy() -> Self {
        Self {
            stall: None,
            slow: vec![strain::busy_message(strain::LIMIT)],
        }
    }
}

/// Finds out the load of a run.
pub(super) enum LoadMeter {
    Given(MachineLoad),
    Measuring {
        heartbeat: Heartbeat,
        strain: Strain,
        disk: Option<Disk>,
    },
}

impl LoadMeter {
    pub(super) fn start(
        given: Option<MachineLoad>,
        target: &dyn Target,
        recorder: &Recorder,
    ) -> Self {
        match given {
            Some(load) => Self::Given(load),
            None => Self::Measuring {
                heartbeat: Heartbeat::start(recorder.clone()),
                strain: Strain::start(recorder.clone()),
                disk: target
                    .disk()
                    .and_then(|folder| Disk::start(folder, recorder.clone())),
            },
        }
    }

    pub(super) async fn stop(self) -> MachineLoad {
        match self {
            Self::Given(load) => load,
            Self::Measuring {
                heartbeat,
                strain,
                disk,
            } => {
                let stall = heartbeat.stop();
                let mut slow = Vec::from_iter(strain.stop().await);
                if let Some(disk) = disk {
                    slow.extend(disk.stop().await);
                }
                MachineLoad { stall, slow }
            }
        }
    }
}
