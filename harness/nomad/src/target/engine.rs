//! The program that the agents run, for all outputs and reports.

use serde::{Deserialize, Serialize};

use crate::slowness::EmulationSlowdown;
use crate::time_scale::TimeScale;

/// The program that the agents run, for all outputs and reports.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EngineInfo {
    /// `simulator`, `binary`, `release` or `image`.
    pub kind: String,
    /// Version of Nomad. For the simulator, this is the version that it simulates.
    pub version: String,
    /// Whether it is the simulator and not real Nomad.
    pub simulated: bool,
    /// How many times faster than Nomad's its timers run. Only for the simulator.
    #[serde(default, skip_serializing_if = "TimeScale::is_one")]
    pub time_scale: TimeScale,
    /// How many times slower emulated agents are, as measured at the start of the cluster. All time
    /// limits are multiplied by it.
    #[serde(default, skip_serializing_if = "EmulationSlowdown::is_one")]
    pub slowness: EmulationSlowdown,
    /// The planted defect, to check that a test finds it. Only for the simulator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub planted: Option<String>,
}

impl EngineInfo {
    /// Returns the text for outputs. It always says if the agents are simulated.
    pub fn label(&self) -> String {
        let label = if self.simulated {
            format!("SIMULATED agent (follows Nomad {})", self.version)
        } else {
            format!("Nomad {} ({})", self.version, self.kind)
        };
        let slower = self.emulated(&format!("timeouts x{}", self.slowness));
        label + &self.deviations() + &slower
    }

    /// Returns a short text, e.g. `SIMULATED 1.8.3` or `nomad 1.8.3`.
    pub fn tag(&self) -> String {
        let word = if self.simulated { "SIMULATED" } else { "nomad" };
        format!(
            "{word} {}{}{}",
            self.version,
            self.deviations(),
            self.emulated("")
        )
    }

    /// Returns the text for Docker's labels, e.g. `simulator 1.8.3`.
    pub fn record(&self) -> String {
        format!("{} {}{}", self.kind, self.version, self.deviations())
    }

    /// Returns a text if some agents are emulated, with the details in `more`; otherwise an empty one.
    fn emulated(&self, more: &str) -> String {
        match (self.slowness.is_one(), more) {
            (true, _) => String::new(),
            (false, "") => ", EMULATED".to_owned(),
            (false, more) => format!(", EMULATED: {more}"),
        }
    }

    /// Returns the differences from real Nomad; an empty text if there are none.
    fn deviations(&self) -> String {
        let mut words = String::new();
        if !self.time_scale.is_one() {
            words.push_str(&format!(", at time scale {}", self.time_scale));
        }
        if let Some(defect) = &self.planted {
            words.push_str(&format!(", PLANTED DEFECT `{defect}`"));
        }
        words
    }
}
