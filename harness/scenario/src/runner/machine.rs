//! Measures during a run whether this machine works well.

use rehearse_nomad::load::LoadHistory;
use rehearse_nomad::timeline::TimelineRecorder;
use serde::{Deserialize, Serialize};

use super::disk::Disk;
use super::heartbeat::Heartbeat;
use super::strain::{self, Strain};
use crate::step::StepContext;

/// What was wrong with this machine during a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct HostProblems {
    /// Describes a time in which the runner got no processor time.
    pub stall: Option<String>,
    /// Describes slow processors.
    pub(super) busy: Option<String>,
    /// Describes a slow or full disk.
    pub(super) disk: Option<String>,
}

impl HostProblems {
    /// Returns a machine without any problem.
    pub fn calm() -> Self {
        Self::default()
    }

    /// Returns a machine that is just too busy.
    pub fn busy() -> Self {
        Self {
            busy: Some(strain::busy_message(strain::LIMIT)),
            ..Self::default()
        }
    }

    /// Adds a slowdown that is too small to excuse other failures, but under which a step has missed its limit.
    pub(super) fn or_busy(mut self, slowdown: Option<f64>) -> Self {
        self.busy = self.busy.or(slowdown.map(strain::busy_message));
        self
    }
}

/// Finds out whether this machine is too busy, outside of a run.
pub struct BusyWatch(LoadMeter);

impl BusyWatch {
    /// Starts to measure.
    pub fn start(test: &super::TestInputs) -> Self {
        Self(match test.load.clone() {
            Some(load) => LoadMeter::Given(load, None),
            None => {
                let strain = Strain::start(TimelineRecorder::new(None), LoadHistory::default());
                LoadMeter::Processors(strain)
            }
        })
    }

    /// Returns how busy it was, if that was too much.
    pub async fn stop(self) -> Option<String> {
        self.0.stop().await.busy
    }
}

/// Finds out the load of a run.
pub(super) enum LoadMeter {
    /// A test has chosen the load. The real one may still be measured, to give steps more time.
    Given(HostProblems, Option<Strain>),
    /// A test may block its runtime, so a late task says nothing about the machine.
    Processors(Strain),
    Measuring {
        heartbeat: Heartbeat,
        strain: Strain,
        disk: Option<Disk>,
    },
}

impl LoadMeter {
    pub(super) fn start(context: &StepContext<'_>, test: &super::TestInputs) -> Self {
        let (target, recorder) = (context.target, &context.recorder);
        match test.load.clone() {
            Some(load) => {
                if load.busy.is_some() {
                    context.load.add(strain::LIMIT);
                }
                let measure = || Strain::start(TimelineRecorder::new(None), context.load.clone());
                Self::Given(load, test.is_patient.then(measure))
            }
            None => Self::Measuring {
                heartbeat: Heartbeat::start(recorder.clone()),
                strain: Strain::start(recorder.clone(), context.load.clone()),
                disk: target
                    .disk()
                    .and_then(|folder| Disk::start(folder, recorder.clone())),
            },
        }
    }

    pub(super) async fn stop(self) -> HostProblems {
        match self {
            Self::Given(load, strain) => {
                if let Some(strain) = strain {
                    strain.stop().await;
                }
                load
            }
            Self::Processors(strain) => HostProblems {
                busy: strain.stop().await,
                ..HostProblems::calm()
            },
            Self::Measuring {
                heartbeat,
                strain,
                disk,
            } => HostProblems {
                stall: heartbeat.stop(),
                busy: strain.stop().await,
                disk: match disk {
                    Some(disk) => disk.stop().await,
                    None => None,
                },
            },
        }
    }
}
