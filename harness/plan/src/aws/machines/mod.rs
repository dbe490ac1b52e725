//! Machines: instances, and groups of instances with a launch template.

pub(super) mod ansible;
pub(super) mod definition;
pub(super) mod disks;
pub(super) mod image_search;
pub(super) mod named_images;
pub(super) mod packer;
pub(super) mod packer_hcl;
pub(super) mod processors;
pub(super) mod profile;
pub(super) mod provisioner_files;
pub(super) mod provisioning;
mod resources;
pub(super) mod stock_images;
pub(super) mod tags;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use rehearse_hcl::source::Site;
use rehearse_hcl::value::Cause;
use rehearse_nomad::spec::{Arch, PLACEHOLDER, PLACEHOLDER_INSTANCE, Role, Subnet};
use serde::{Serialize, Serializer};

use self::image_search::ImageSearch;
use self::named_images::NamedImages;
use self::packer::PackerImage;
use self::profile::MachineProfile;
use self::resources::name_from_address;
use super::ProvisioningStep;
use super::fact::TerraformFact;
use super::network::subnets::PossibleSubnet;
use super::roles::enabled_role;
use super::roles::source::RoleSource;
use super::user_data::agent_files::MergedAgentConfig;
use super::user_data::script::WrittenFile;
use super::user_data::unread::UnreadPart;

pub(crate) use self::resources::{
    creates_machines, is_module_or_machine, machines, region, region_of_provider,
    unsupported_resources, whole_number,
};

/// A machine that runs an agent, or a group of such machines.
#[derive(Clone, Debug, Serialize)]
pub struct PlannedMachine {
    /// Address in the configuration.
    pub address: String,
    /// Its name: from the agent's configuration, or the tag `Name`.
    pub name: TerraformFact<String>,
    /// How many there are.
    pub count: TerraformFact<usize>,
    /// The role of its agent.
    pub role: Option<Role>,
    /// How the role was determined.
    pub role_from: String,
    /// AWS region.
    pub region: TerraformFact<String>,
    /// Instance type. If a group may use several, the first.
    pub instance_type: TerraformFact<String>,
    /// Other types that its group may use.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other_types: Vec<String>,
    /// Architecture, if it is the same for all types.
    pub arch: Option<Arch>,
    pub image: TerraformFact<String>,
    /// Whether the image certainly contains only an operating system.
    #[serde(skip)]
    pub is_stock: bool,
    /// The Packer template that the configuration or the user ties to its image.
    #[serde(skip)]
    pub template: Option<Arc<PackerImage>>,
    /// Availability zone, or the subnet that decides it.
    pub place: TerraformFact<String>,
    /// Subnets of the configuration that it may be in; empty if any of them is unknown.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub spots: Vec<PossibleSubnet>,
    /// Networks of its possible subnets; empty if any of them is unknown.
    #[serde(skip)]
    pub networks: Vec<Subnet>,
    /// Tags, including the provider's default tags. Unknown values are written as `<expression>`. Known ones
    /// may look the same: [`PlannedMachine::known_tag`] distinguishes them.
    #[serde(skip)]
    pub tags: BTreeMap<String, String>,
    /// The same tags for output, without the values of sensitive variables.
    #[serde(rename = "tags")]
    pub shown_tags: BTreeMap<String, String>,
    /// Whether all tags are known.
    #[serde(skip)]
    pub tags_whole: bool,
    /// Where the tags are set.
    pub tags_site: Site,
    /// The name of its autoscaling group, if it has one. AWS completes a name that is only partly known.
    #[serde(skip)]
    pub scaling_group: Option<String>,
    /// Security groups, by address.
    pub groups: Vec<String>,
    /// Options of the instance metadata service.
    pub metadata: InstanceMetadataOptions,
    pub disks: Vec<MachineVolume>,
    /// Address of its launch template or launch configuration, if known.
    #[serde(skip)]
    pub launch_template: Option<String>,
    /// Instance profile.
    pub profile: TerraformFact<String>,
    pub user_data: UserData,
    /// Other changes to the machine, e.g. by provisioners.
    #[serde(skip)]
    pub setup: Vec<ProvisioningStep>,
    /// The agent's configuration in the user data.
    pub agent: MergedAgentConfig,
    /// What happens to running machines when the user data changes.
    pub rollout: UserDataRollout,
    /// Where its block begins.
    pub site: Site,
    /// The tags whose values are unknown.
    #[serde(skip)]
    pub(crate) unknown_tags: BTreeSet<String>,
    #[serde(skip)]
    pub(crate) role_source: RoleSource,
    /// How an image of the user's own is searched.
    #[serde(skip)]
    pub(crate) image_search: Option<ImageSearch>,
    #[serde(skip)]
    pub(crate) named_images: NamedImages,
    /// The folder of its configuration.
    #[serde(skip)]
    pub(crate) folder: PathBuf,
    /// Its VPC, if no other one can be reached from there.
    #[serde(skip)]
    pub(crate) vpc: Option<String>,
    #[serde(skip)]
    pub(crate) equipment: Option<MachineProfile>,
}

/// The tag in which AWS stores the name of a machine's group.
pub const GROUP_TAG: &str = "aws:autoscaling:groupName";

/// Maximum length of the name of an agent's container, without the name of the cluster.
const NAME_MAX: usize = 32;

/// Options of the instance metadata service.
#[derive(Clone, Debug, Serialize)]
pub struct InstanceMetadataOptions {
    /// `required` or `optional`.
    pub tokens: TerraformFact<String>,
    /// How many network hops an answer may travel.
    pub hops: TerraformFact<usize>,
    /// `enabled` or `disabled`.
    pub endpoint: TerraformFact<String>,
    /// Whether the service provides the machine's tags: `enabled` or `disabled`.
    #[serde(skip)]
    pub tags: TerraformFact<String>,
}

/// A machine's root volume, or another EBS volume of it.
#[derive(Clone, Debug, Serialize)]
pub struct MachineVolume {
    /// `root` or its device name.
    pub device: String,
    pub size_gib: TerraformFact<usize>,
    /// Whether it is encrypted.
    pub encrypted: TerraformFact<bool>,
    /// Address of the volume, if it is a separate resource that is attached.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volume: Option<String>,
    /// Where it is defined.
    pub site: Site,
}

#[derive(Clone, Debug, Serialize)]
pub struct UserData {
    /// The text, with `<expression>` for unknown parts; `None` if there is none. JSON has only its size.
    #[serde(rename = "bytes", serialize_with = "as_size")]
    pub text: Option<String>,
    /// The text with `${var.NAME}` in place of the value of each variable.
    #[serde(skip)]
    pub written: Option<String>,
    /// The text without the comments of scripts, and without what certainly does not run, e.g. after `if false`. All
    /// lines keep their numbers.
    #[serde(skip)]
    pub run: Option<String>,
    /// How many bytes are sent, before base64. If the text is compressed, its compressed size.
    #[serde(skip)]
    pub sent: Option<usize>,
    /// SHA-1 of the text, which plans of older providers contain instead of it. `None` if parts are
    /// unknown, or if the text is compressed: the result differs between programs.
    pub sha1: Option<String>,
    /// Why some or all of it is unknown.
    pub unknown: Vec<Cause>,
    /// The text to execute if parts are unknown. See [`AwsCluster::fill_in_placeholders`](super::AwsCluster).
    #[serde(skip)]
    pub stood_in: Option<String>,
    /// Whether it is plain text, but AWS accepts only base64.
    #[serde(skip)]
    pub is_refused: bool,
    /// Files that it writes, as far as that can be determined.
    pub files: Vec<WrittenFile>,
    /// Parts that are not supported.
    pub unread: Vec<UnreadPart>,
    /// Where it is set.
    pub site: Site,
}

fn as_size<S: Serializer>(text: &Option<String>, to: S) -> Result<S::Ok, S::Error> {
    text.as_ref().map(String::len).serialize(to)
}

impl PlannedMachine {
    /// Returns whether its agent is a client. A server may be one, too.
    pub(crate) fn runs_tasks(&self) -> bool {
        self.role == Some(Role::Client) || self.agent.is_on("client.enabled")
    }

    pub fn is_server(&self) -> bool {
        self.role == Some(Role::Server)
    }

    /// Returns its name, or its address if that is unknown.
    pub fn label(&self) -> &String {
        self.name.known().unwrap_or(&self.address)
    }

    /// Returns how many instances it stands for, or 1 if that is unknown.
    pub fn assumed_count(&self) -> usize {
        self.count.known().copied().unwrap_or(1)
    }

    /// Returns a port of its agent; `None` if the configuration sets it to an unknown value.
    pub(crate) fn port(&self, key: &str, default: u16) -> Option<u16> {
        let Some(setting) = self.agent.get(key) else {
            return Some(default);
        };
        u16::try_from(setting.value.as_number()?.as_usize()?).ok()
    }

    /// Returns the value of a tag; `None` if the machine does not have it, or if any part of it is unknown.
    pub(crate) fn known_tag(&self, name: &str) -> Option<&String> {
        let value = self.tags.get(name)?;
        (!self.unknown_tags.contains(name)).then_some(value)
    }

    /// Returns the tags whose values are known.
    pub(crate) fn known_tags(&self) -> BTreeMap<String, String> {
        let mut tags = self.tags.clone();
        tags.retain(|name, _| self.known_tag(name).is_some());
        tags
    }

    /// Returns the tags that scripts and agents get from EC2: the known ones, and the name of its group.
    pub fn tags_in_ec2(&self) -> BTreeMap<String, String> {
        let mut tags = self.known_tags();
        if self.is_group() {
            let name = self.scaling_group.as_ref().unwrap_or(self.label());
            tags.insert(GROUP_TAG.to_owned(), name.clone());
        }
        tags
    }

    /// Returns whether [`tags_in_ec2`](Self::tags_in_ec2) has a tag with the same value as on AWS, or lacks it as there.
    pub(crate) fn is_tag_known(&self, name: &str) -> bool {
        if name == GROUP_TAG && self.is_group() {
            let group = self.scaling_group.as_ref();
            group.is_some_and(|group| !group.contains(PLACEHOLDER))
        } else if name.starts_with("aws:") {
            // Only AWS sets such tags: for groups, launch templates and fleets.
            name == GROUP_TAG || !self.is_group() && self.launch_template.is_none()
        } else if self.tags.contains_key(name) {
            self.known_tag(name).is_some()
        } else {
            self.tags_whole
        }
    }

    fn is_group(&self) -> bool {
        self.address.contains("aws_autoscaling_group.")
    }

    /// Returns each machine of a group separately, with a number in its name. Without a known name, a
    /// machine is named after its resource.
    pub(crate) fn each(&self) -> Vec<Self> {
        let name = self.name.known_or(&name_from_address(&self.address));
        let with_name = |name, count| Self {
            name: TerraformFact::new(name, &self.site),
            count,
            ..self.clone()
        };
        match &self.count {
            TerraformFact::Known { value, site } if *value != 1 => (1..=*value)
                .map(|number| with_name(format!("{name}-{number}"), TerraformFact::new(1, site)))
                .collect(),
            count => vec![with_name(name, count.clone())],
        }
    }

    /// Returns a name for its container that is also valid as a host name, and not in `taken`.
    pub(super) fn container_name(&self, taken: &[String]) -> String {
        let mut own = resources::host_name(&self.name.known_or(""));
        if own.is_empty() {
            own = name_from_address(&self.address);
        }
        let mut numbered = own.clone();
        let mut number: usize = 1;
        loop {
            // Cut long names at the beginning, because a number at the end distinguishes the machines.
            let start = numbered.len().saturating_sub(NAME_MAX);
            let candidate = numbered[start..].trim_matches('-').to_owned();
            if !taken.contains(&candidate) {
                return candidate;
            }
            number += 1;
            numbered = format!("{own}-{number}");
        }
    }

    /// Returns its availability zone, or the region's first one if it is unknown.
    pub fn zone(&self, region: &str) -> String {
        let place = self
            .place
            .known()
            .and_then(|place| place.split(", ").next())
            .map(str::to_owned);
        let zone = place.or_else(|| self.spots.first()?.zone.clone());
        zone.filter(|zone| zone.starts_with(region))
            .unwrap_or_else(|| format!("{region}a"))
    }

    /// Replaces the agent's configuration, which was parsed from the user data, with the files that
    /// executing the user data created, given as path and text.
    pub fn booted(&mut self, files: &[(String, String)]) {
        self.agent = MergedAgentConfig::left(files, &self.agent);
        let text = self.user_data.text.as_deref().unwrap_or_default();
        let downloads = self
            .agent
            .unreadable
            .iter_mut()
            .filter_map(|file| file.downloaded.as_mut());
        downloads.for_each(|end| *end = complete_address(text, end).unwrap_or_else(|| end.clone()));
        if let Some((role, why)) = enabled_role(&self.agent) {
            self.set_role(Some(role), why);
        }
        // A name that AWS chooses is still unknown.
        if let Some((value, site)) = self.agent.text_at("name")
            && !value.contains(PLACEHOLDER_INSTANCE)
        {
            self.name = TerraformFact::Known { value, site };
        }
    }
}

/// Returns the complete address in a text that has this end.
fn complete_address(text: &str, end: &str) -> Option<String> {
    let mut words = text.split(|c: char| c.is_whitespace() || "\"'`|;()".contains(c));
    let address = words.find(|word| word.contains("://") && word.ends_with(end))?;
    (!address.contains('$')).then(|| address.to_owned())
}

impl UserData {
    /// Returns whether a part of the text may contain an unknown value. If the whole text is known, `<` is just a
    /// character.
    pub(crate) fn may_be_unknown(&self, part: &str) -> bool {
        !self.unknown.is_empty() && part.contains('<')
    }

    /// Returns whether the machine has no user data, not even unknown one.
    pub fn is_absent(&self) -> bool {
        self.text.is_none() && self.sha1.is_none() && self.unknown.is_empty()
    }

    /// Returns what is unknown, and how to set it.
    pub fn describe_unknown(&self) -> String {
        Cause::all(&self.unknown)
    }
}

/// What happens to running machines when the user data changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum UserDataRollout {
    /// Nothing: the change is ignored until a machine is replaced on purpose.
    Ignored,
    /// All machines are stopped, changed and started again, but do not run the new user data.
    InPlace,
    ReplacedAtOnce,
    /// The group replaces them a few at a time.
    Refreshed,
    /// The group uses it for new machines only.
    NewOnly,
    /// Unknown: plans and states do not contain `ignore_changes`.
    Untold,
}

#[cfg(test)]
mod tests;
