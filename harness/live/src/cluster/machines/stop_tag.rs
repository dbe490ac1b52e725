//! The tag of a machine that a run has stopped. By it, other computers heal the machine, and this one tells its own stop
//! from a later one: whoever heals the machine removes the tag.

use std::path::PathBuf;

use rehearse_nomad::spec::AgentName;

use super::{LiveMachines, MachineError};
use crate::aws::{AwsError, Ec2Instance, InstanceState, STOPPED_TAG};
use crate::cluster::discovery::MachineDiscovery;
use crate::cluster::journal::MachineChange;

impl LiveMachines {
    /// This file has the tag's value while the machine should have it.
    fn tag_file(&self, id: &str) -> PathBuf {
        self.journal()
            .path()
            .with_file_name(format!("stopped-{id}"))
    }

    /// Without the permission for this, only the journal knows of the stop.
    pub(super) async fn tag_as_stopped(&self, id: &str) {
        let value = format!("{:016x}", rand::random::<u64>());
        self.forget_tag(id);
        match self.aws().tag_as_stopped(id, &value).await {
            // Without the file, any stop counts as this one.
            Ok(()) => drop(std::fs::write(self.tag_file(id), value)),
            Err(error) => warn(id, &error),
        }
    }

    pub(super) async fn untag_as_stopped(&self, machine: &Ec2Instance) {
        self.forget_tag(&machine.id);
        if let Some(value) = machine.tags.get(STOPPED_TAG)
            && let Err(error) = self.aws().untag_as_stopped(&machine.id, value).await
        {
            warn(&machine.id, &error);
        }
    }

    fn forget_tag(&self, id: &str) {
        drop(std::fs::remove_file(self.tag_file(id)));
    }

    /// Removes the journal's entry of a stop if somebody else has healed that, and the machine is stopped again. Returns
    /// whether it did.
    pub(super) fn forget_healed_stop(
        &self,
        agent: &AgentName,
        machine: &Ec2Instance,
    ) -> Result<bool, MachineError> {
        let Ok(own) = std::fs::read_to_string(self.tag_file(&machine.id)) else {
            return Ok(false);
        };
        // Right after the stop, EC2 may not show the tag yet.
        let is_of_another = matches!(
            machine.state,
            InstanceState::Stopping | InstanceState::Stopped
        ) && machine.tags.get(STOPPED_TAG) != Some(&own)
            && self.stop_may_show_within(agent).is_none();
        if is_of_another {
            self.record_undone(agent, |done| *done == MachineChange::Stop)?;
            self.forget_tag(&machine.id);
        }
        Ok(is_of_another)
    }

    /// Does [`LiveMachines::forget_healed_stop`] for all machines.
    pub fn forget_healed_stops(&self, discovery: &MachineDiscovery) -> Result<(), MachineError> {
        for agent in &self.attachment.agents {
            if let Some(machine) = discovery.instance(&agent.name) {
                self.forget_healed_stop(&agent.name, machine)?;
            }
        }
        Ok(())
    }
}

fn warn(id: &str, error: &AwsError) {
    tracing::warn!(
        "cannot change the tag `{STOPPED_TAG}`, by which other computers heal `{id}`: {error}"
    );
}
