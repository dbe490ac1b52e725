//! Finds the machines of a configuration that certainly run no Nomad agent.

use std::path::Path;

use rehearse_plan::aws::{AwsCluster, PackerImage, PlannedMachine};

/// Removes the machines that certainly run no agent, and returns a note for each. A machine without user data may still
/// get Nomad from its image: it stays if there is a Packer template with Nomad in or near `dir`, and its name or its
/// image mentions Nomad.
pub fn take_out_others(cluster: &mut AwsCluster, dir: &Path) -> Vec<String> {
    let images = PackerImage::find_near(dir);
    cluster.take_out_others(|machine| !images.is_empty() && may_be_made(machine))
}

/// Returns whether a machine has no user data, and mentions Nomad elsewhere.
fn may_be_made(machine: &PlannedMachine) -> bool {
    let names = format!("{} {} {}", machine.address, machine.name, machine.image);
    machine.user_data.is_absent() && names.to_lowercase().contains("nomad")
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    #[test]
    fn a_machine_whose_image_brings_nomad_stays() {
        let scratch = tempfile::tempdir().unwrap();
        let text = "resource \"aws_instance\" \"nomad\" {}\nresource \"aws_instance\" \"web\" {}\n";
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
        let left = || {
            let mut cluster = AwsCluster::of(&configuration, scratch.path());
            take_out_others(&mut cluster, scratch.path());
            let machines = cluster.machines.into_iter();
            machines.map(|machine| machine.address).collect::<Vec<_>>()
        };
        assert_eq!(left(), [""; 0]);
        let template = r#"{"builders": [], "provisioners": [{"type": "shell", "inline": ["apt-get install nomad"]}]}"#;
        std::fs::write(scratch.path().join("image.json"), template).unwrap();
        assert_eq!(left(), ["aws_instance.nomad"]);
    }
}
