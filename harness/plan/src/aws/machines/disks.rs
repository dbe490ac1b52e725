//! The disks of machines: those created with them, and attached volumes.

use rehearse_hcl::source::Site;
use rehearse_hcl::value::Value;
use rehearse_terraform::TerraformConfiguration;
use rehearse_terraform::resource::Resource;

use super::definition::MachineDefinition;
use crate::aws::machines::{MachineVolume, whole_number};
use crate::aws::{TerraformFact, addresses, reference};

pub(crate) fn disks(template: &Resource) -> Vec<MachineVolume> {
    let mut disks = Vec::new();
    for (block, inner) in [
        ("root_block_device", ""),
        ("ebs_block_device", ""),
        ("block_device_mappings", ".ebs[0]"),
    ] {
        for index in 0..template.list(block).len() {
            let path = format!("{block}[{index}]{inner}");
            // A mapping may also name an instance store, or remove a disk of the image.
            if template.field(&path).is_none() {
                continue;
            }
            let device = template.text(&format!("{block}[{index}].device_name"));
            disks.push(MachineVolume {
                device: device.unwrap_or_else(|| "root".to_owned()),
                size_gib: whole_number(template, &format!("{path}.volume_size")),
                encrypted: TerraformFact::of(
                    template,
                    &format!("{path}.encrypted"),
                    Value::as_bool,
                ),
                volume: None,
                site: template.site_of(&path),
            });
        }
    }
    disks
}

/// Returns the disks created with a machine, and the volumes attached to it.
pub(crate) fn all_disks(
    configuration: &TerraformConfiguration,
    machine: &Resource,
    definition: &MachineDefinition<'_>,
) -> Vec<MachineVolume> {
    let mut all = definition.disks();
    let attachments = configuration
        .resources_of_type("aws_volume_attachment")
        .filter(|attachment| {
            addresses(attachment.field("instance_id")) == [machine.address.as_str()]
        });
    for attachment in attachments {
        let disk = attached_disk(configuration, attachment);
        // In a state, an attached volume is also listed among the machine's own disks.
        if !all.iter().any(|known| known.device == disk.device) {
            all.push(disk);
        }
    }
    all
}

fn attached_disk(configuration: &TerraformConfiguration, attachment: &Resource) -> MachineVolume {
    let device = attachment
        .field("device_name")
        .map_or_else(String::new, super::tags::text_or_expression);
    let volume_address = reference(attachment, "volume_id").unwrap_or_default();
    let volume = configuration.resource(&volume_address);
    let Some(volume) = volume.filter(|volume| !volume.id.data) else {
        let site = attachment.site_of("volume_id");
        return unknown(&device, Some(volume_address), &site);
    };
    MachineVolume {
        device,
        size_gib: whole_number(volume, "size"),
        encrypted: TerraformFact::of(volume, "encrypted", Value::as_bool),
        volume: Some(volume_address),
        site: volume.site.clone(),
    }
}

/// Returns a disk that is defined outside of the configuration.
pub(super) fn unknown(device: &str, volume: Option<String>, site: &Site) -> MachineVolume {
    let expression = volume.as_deref().unwrap_or(device);
    MachineVolume {
        device: device.to_owned(),
        size_gib: TerraformFact::unknown(expression, site),
        encrypted: TerraformFact::unknown(expression, site),
        volume,
        site: site.clone(),
    }
}
