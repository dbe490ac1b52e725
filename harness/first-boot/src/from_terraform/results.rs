//! Where the machines' user data runs, and what it has done.

use std::collections::BTreeMap;

use rehearse_plan::aws::{AwsCluster, words_of};

use crate::as_written::MachineSystem;
use crate::recording::BootRecording;
use crate::user_data::asks_nomad;

/// The images for the boots of all machines, and what these have shown.
#[derive(Default)]
pub struct BootResults {
    /// The image in which the user data runs, if the user named one.
    pub image: Option<String>,
    /// The systems of the machines with a public image, by their addresses.
    pub(crate) systems: BTreeMap<String, MachineSystem>,
    pub(crate) real: Option<crate::real::RealPackages>,
    /// The image for scripts that ask their agent.
    pub image_with_nomad: Option<String>,
    pub recording: BootRecording,
}

impl BootResults {
    /// Returns whether the quick boot of one of these machines has a use for the real Nomad.
    pub fn wants_nomad(&self, cluster: &AwsCluster) -> bool {
        cluster.machines.iter().any(|machine| {
            let data = &machine.user_data;
            let text = data.stood_in.as_deref().or(data.text.as_deref());
            self.systems.contains_key(&machine.address)
                && asks_nomad(&words_of(text.unwrap_or_default()))
        })
    }
}
