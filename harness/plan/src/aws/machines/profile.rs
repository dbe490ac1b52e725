//! What a machine has on AWS because of its role, its subnet, its instance type and its image.

use regex::regex;
use rehearse_hcl::source::Site;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::spec::Arch;
use rehearse_terraform::TerraformConfiguration;

use crate::aws::network::grants::grants;
use crate::aws::network::hosts::PublicAddress;
use crate::aws::user_data::made_up;
use crate::aws::{PlannedMachine, TerraformFact, addresses, place_of_policy};

/// The services whose calls the shims check.
const SERVICES: [&str; 8] = [
    "autoscaling",
    "ec2",
    "ecr",
    "kms",
    "route53",
    "s3",
    "secretsmanager",
    "ssm",
];
/// The families that run on Xen. All others have disks with NVMe.
const XEN: &[&str] = &[
    "c1", "c3", "c4", "d2", "f1", "g2", "g3", "g3s", "h1", "i2", "i3", "m1", "m2", "m3", "m4",
    "p2", "p3", "r3", "r4", "t1", "t2", "x1", "x1e",
];

/// What a machine has on AWS because of its IAM role, subnet, instance type and image. The default is for a machine of
/// which nothing is known.
#[derive(Clone, Debug, Default)]
pub struct MachineProfile {
    /// Its permissions in the format of the shims, or why it gets no keys.
    pub grants: Option<Result<String, String>>,
    /// For services of AWS, the place of the role's policy to look at if a call is refused.
    pub policies: Vec<(&'static str, Site)>,
    /// The texts with which the configuration looks for its image.
    pub image_search: String,
    pub public_address: PublicAddress,
    /// Its disks, without the one with the system.
    pub devices: Vec<Device>,
    /// Whether it certainly has no other disk.
    pub knows_all_devices: bool,
}

#[derive(Clone, Debug)]
pub struct Device {
    /// Its name in the configuration. All names are without `/dev/`.
    pub attached_as: String,
    /// The name that the kernel gives it.
    pub name: String,
    /// Names that the image may add.
    pub links: Vec<String>,
    /// The made-up ID of an attached volume.
    pub volume_id: Option<String>,
}

impl Device {
    /// With NVMe, udev adds a link that is named after the volume.
    fn add_volume_id(&mut self, configuration: &TerraformConfiguration, machine: &PlannedMachine) {
        let mut disks = machine.disks.iter();
        let disk = disks.find(|disk| disk.device.trim_start_matches("/dev/") == self.attached_as);
        let Some(volume) = disk.and_then(|disk| disk.volume.as_deref()) else {
            return;
        };
        let id = match configuration.resource(volume) {
            Some(resource) => made_up::attribute(configuration, resource, "id"),
            None => volume.starts_with("vol-").then(|| volume.to_owned()),
        };
        if let Some(id) = &id
            && self.name.starts_with("nvme")
        {
            let serial = id.replace('-', "");
            self.links.push(format!(
                "disk/by-id/nvme-Amazon_Elastic_Block_Store_{serial}"
            ));
        }
        self.volume_id = id;
    }
}

impl MachineProfile {
    pub(crate) fn of(configuration: &TerraformConfiguration, machine: &PlannedMachine) -> Self {
        // Families that certainly have no instance store: a `d` after the generation stands for one.
        let only_ebs = regex!(r"^(?:[at]\d|[cmr][4-9])[^d]*$");
        let search = image_search(configuration, machine);
        let words = machine.user_data.words();
        let is_ubuntu = machine.is_stock && search.contains("ubuntu");
        let may_link = !is_ubuntu || words.mention(&["udev/", "ec2-utils"]);
        let root = match (machine.is_stock, is_ubuntu) {
            (false, _) => "",
            (true, true) => "sda1",
            (true, false) => "xvda",
        };
        let mut devices = devices(machine, root, may_link);
        for device in &mut devices {
            device.add_volume_id(configuration, machine);
        }
        let policies = SERVICES
            .into_iter()
            .filter(|_| words.mention(&["aws"]) || !machine.setup.is_empty())
            .filter_map(|service| {
                Some((service, place_of_policy(configuration, machine, service)?))
            });
        Self {
            policies: policies.collect(),
            image_search: search,
            grants: Some(grants(configuration, machine)),
            public_address: PublicAddress::of(configuration, machine),
            devices,
            knows_all_devices: machine.is_stock
                && family(machine).is_some_and(|family| only_ebs.is_match(family))
                && !words
                    .as_str()
                    .replace("Content-Disposition: attachment", "")
                    .contains("attach")
                && knows_all_volumes(configuration, machine),
        }
    }
}

impl PlannedMachine {
    /// Most of it is unknown before [`fill_in_placeholders`](crate::aws::AwsCluster::fill_in_placeholders).
    pub fn equipment(&self) -> MachineProfile {
        self.equipment.clone().unwrap_or_else(|| MachineProfile {
            devices: devices(self, "", true),
            ..MachineProfile::default()
        })
    }

    /// Returns why AWS does not start it, or does not run its user data.
    pub fn cannot_start(&self, configuration: &TerraformConfiguration) -> Option<RunFinding> {
        if self.count.known() == Some(&0) {
            return None;
        }
        if let (Some(own), Some(other)) =
            (self.arch, image_arch(&image_search(configuration, self)))
            && own != other
        {
            let (of_type, of_image) = (self.instance_type.site()?, self.image.site()?);
            let text = format!(
                "`{}` has the type `{}`, which is {own}  {of_type}\n  but its image is for {other}  {of_image}",
                self.address, self.instance_type
            );
            return Some(
                RunFindingKind::Problem
                    .with(text)
                    .at_all([of_type, of_image]),
            );
        }
        let needs_user_data = self.is_stock || !self.agent.paths().is_empty();
        if let TerraformFact::Known { value, site } = &self.metadata.endpoint
            && value == "disabled"
            && needs_user_data
            && self.user_data.text.is_some()
            && self.setup.is_empty()
        {
            let text = format!(
                "`{}` has no metadata service, so cloud-init gets no user data  {site}",
                self.address
            );
            return Some(RunFindingKind::Problem.with(text).at(site));
        }
        None
    }
}

/// Returns the texts with which the configuration looks for the machine's image.
fn image_search(configuration: &TerraformConfiguration, machine: &PlannedMachine) -> String {
    if let Some(search) = machine.named_system(machine.image_id()) {
        return search.to_owned();
    }
    let TerraformFact::Unknown { expression, .. } = &machine.image else {
        return machine.image.to_string();
    };
    let address = expression
        .trim_start_matches("nonsensitive(")
        .rsplit_once('.');
    let Some(source) = address.and_then(|(address, _)| configuration.resource(address)) else {
        return String::new();
    };
    let fields = ["filter", "name", "name_regex"]
        .into_iter()
        .filter_map(|name| source.field(name));
    let known = fields.filter(|value| value.unknown("").is_none());
    known.map(|value| value.to_json().to_string()).collect()
}

fn image_arch(search: &str) -> Option<Arch> {
    let is_amd = search.contains("amd64") || search.contains("x86_64");
    let is_arm = search.contains("arm64") || search.contains("aarch64");
    match (is_amd, is_arm) {
        (true, false) => Some(Arch::Amd64),
        (false, true) => Some(Arch::Arm64),
        _ => None,
    }
}

fn family(machine: &PlannedMachine) -> Option<&str> {
    let (family, _) = machine.instance_type.known()?.split_once('.')?;
    machine.other_types.is_empty().then_some(family)
}

fn devices(machine: &PlannedMachine, root: &str, may_link: bool) -> Vec<Device> {
    let is_xen = family(machine).map(|family| XEN.contains(&family));
    let mut devices = Vec::new();
    for disk in &machine.disks {
        let attached_as = disk.device.trim_start_matches("/dev/");
        let letters = attached_as
            .strip_prefix("sd")
            .or(attached_as.strip_prefix("xvd"));
        let Some(letters) = letters
            .filter(|letters| attached_as != root && letters.chars().all(char::is_alphanumeric))
        else {
            continue;
        };
        let name = match is_xen {
            Some(true) => format!("xvd{letters}"),
            _ => format!("nvme{}n1", devices.len() + 1),
        };
        let mut links = Vec::new();
        if may_link || is_xen.is_none() {
            links = vec![format!("sd{letters}"), format!("xvd{letters}")];
        }
        devices.push(Device {
            attached_as: attached_as.to_owned(),
            name,
            links,
            volume_id: None,
        });
    }
    devices
}

fn knows_all_volumes(configuration: &TerraformConfiguration, machine: &PlannedMachine) -> bool {
    for attachment in configuration.resources_of_type("aws_volume_attachment") {
        let owners = addresses(attachment.field("instance_id"));
        if owners
            .iter()
            .any(|owner| configuration.resource(owner).is_none())
        {
            return false;
        }
    }
    for address in machine.launch_template.iter().chain([&machine.address]) {
        for name in ["ebs_block_device", "block_device_mappings"] {
            let blocks = configuration
                .resource(address)
                .and_then(|resource| resource.field(name));
            if blocks.is_some_and(|blocks| blocks.unknown("").is_some()) {
                return false;
            }
        }
    }
    // A hook may run a function that attaches a volume.
    !configuration.has("aws_autoscaling_lifecycle_hook")
        && !configuration.may_lack("aws_volume_attachment")
        && machine.disks.iter().all(|disk| !disk.device.contains('<'))
}
