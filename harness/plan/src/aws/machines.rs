//! Machines: instances, and groups of instances with a launch template.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Serialize;

use super::adopt::SHELL_EXPANSION;
use super::agent_files::AgentFiles;
use super::disks::all_disks;
use super::fact::Fact;
use super::machine_definition::MachineDefinition;
use super::places::Places;
use super::roles::{self, determine_role, enabled_role};
use super::script::WrittenFile;
use super::stock_images::is_stock;
use super::subnets::{Location, PossibleSubnet};
use super::tags::Tags;
use super::user_data::{USER_DATA, user_data};
use super::{Secrets, Setup, arch_of};
use crate::spec::{Arch, Role, STAND_IN, STAND_IN_INSTANCE, Subnet};
use crate::terraform::resource::Resource;
use crate::terraform::source::Site;
use crate::terraform::value::{Cause, Value, Why};
use crate::terraform::{Basis, Configuration, Number, Unevaluated};

/// A machine that runs an agent, or a group of such machines.
#[derive(Clone, Debug, Serialize)]
pub struct Machine {
    /// Address in the configuration.
    pub address: String,
    /// Its name: from the agent's configuration, or the tag `Name`.
    pub name: Fact<String>,
    /// How many there are.
    pub count: Fact<usize>,
    /// The role of its agent.
    pub role: Option<Role>,
    /// How the role was determined.
    pub role_from: String,
    /// AWS region.
    pub region: Fact<String>,
    /// Instance type. If a group may use several, the first.
    pub instance_type: Fact<String>,
    /// Other types that its group may use.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other_types: Vec<String>,
    /// Architecture, if it is the same for all types.
    pub arch: Option<Arch>,
    /// Image.
    pub image: Fact<String>,
    /// Whether the image certainly contains only an operating system.
    #[serde(skip)]
    pub is_stock: bool,
    /// Availability zone, or the subnet that decides it.
    pub place: Fact<String>,
    /// Subnets of the configuration that it may be in; empty if any of them is unknown.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub spots: Vec<PossibleSubnet>,
    /// Networks of its possible subnets; empty if any of them is unknown.
    #[serde(skip)]
    pub networks: Vec<Subnet>,
    /// Tags, including the provider's default tags. Unknown values are written as `<expression>`.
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
    pub metadata: Metadata,
    /// Disks.
    pub disks: Vec<Disk>,
    /// Where its disks must be configured: in its own block, or in the launch template.
    #[serde(skip)]
    pub disks_site: Site,
    /// Address of its launch template or launch configuration, if known.
    #[serde(skip)]
    pub launch_template: Option<String>,
    /// Instance profile.
    pub profile: Fact<String>,
    /// User data.
    pub user_data: UserData,
    /// Other changes to the machine, e.g. by provisioners.
    #[serde(skip)]
    pub setup: Vec<Setup>,
    /// The agent's configuration in the user data.
    pub agent: AgentFiles,
    /// What happens to running machines when the user data changes.
    pub rollout: Rollout,
    /// Where its block begins.
    pub site: Site,
}

/// Maximum length of the name of an agent's container, without the name of the cluster.
const NAME_MAX: usize = 32;

/// Options of the instance metadata service.
#[derive(Clone, Debug, Serialize)]
pub struct Metadata {
    /// `required` or `optional`.
    pub tokens: Fact<String>,
    /// How many network hops an answer may travel.
    pub hops: Fact<usize>,
    /// `enabled` or `disabled`.
    pub endpoint: Fact<String>,
    /// Whether the configuration sets options that do not reach the machine, as for a spot request.
    #[serde(skip)]
    pub without_effect: bool,
    /// Whether the service provides the machine's tags: `enabled` or `disabled`.
    #[serde(skip)]
    pub tags: Fact<String>,
    /// Where these options are set, or must be set.
    #[serde(skip)]
    pub site: Site,
}

/// A disk.
#[derive(Clone, Debug, Serialize)]
pub struct Disk {
    /// `root` or its device name.
    pub device: String,
    /// Size.
    pub size_gib: Fact<usize>,
    /// Whether it is encrypted.
    pub encrypted: Fact<bool>,
    /// Address of the volume, if it is a separate resource that is attached.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volume: Option<String>,
    /// Where it is defined.
    pub site: Site,
}

/// User data.
#[derive(Clone, Debug, Serialize)]
pub struct UserData {
    /// The text, with `<expression>` for unknown parts; `None` if there is none.
    pub text: Option<String>,
    /// The text without lines that certainly do not run, e.g. after `if false`. They are replaced with
    /// empty lines.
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
    /// The text to execute if parts are unknown. See [`AwsCluster::stand_in`](super::AwsCluster).
    #[serde(skip)]
    pub stood_in: Option<String>,
    /// Whether it is plain text, but AWS accepts only base64.
    #[serde(skip)]
    pub is_refused: bool,
    /// Files that it writes, as far as that can be determined.
    pub files: Vec<WrittenFile>,
    /// Parts that are not supported, e.g. ``a key of `#cloud-config` ``.
    pub unread: Vec<String>,
    /// Where it is set.
    pub site: Site,
}

impl Machine {
    /// Returns each machine of a group separately, with a number in its name. Without a known name, a
    /// machine is named after its resource.
    #[must_use]
    pub fn each(&self) -> Vec<Self> {
        let name = match self.name.known() {
            Some(name) => name.clone(),
            None => name_from_address(&self.address),
        };
        let with_name = |name: String, count: &Fact<usize>| Self {
            name: Fact::Known {
                value: name,
                site: self.site.clone(),
            },
            count: count.clone(),
            ..self.clone()
        };
        match &self.count {
            Fact::Known { value, site } if *value != 1 => {
                let one = Fact::Known {
                    value: 1,
                    site: site.clone(),
                };
                let numbers = 1..=*value;
                numbers
                    .map(|number| with_name(format!("{name}-{number}"), &one))
                    .collect()
            }
            count => vec![with_name(name, count)],
        }
    }

    /// Returns a name for its container that is also valid as a host name, and not in `taken`.
    pub(super) fn container_name(&self, taken: &[String]) -> String {
        let to_host_name = |name: &str| {
            let words = name.split(|c: char| !c.is_ascii_alphanumeric());
            let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
            words.join("-").to_ascii_lowercase()
        };
        let own = to_host_name(self.name.known().map_or("", String::as_str));
        let own = if own.is_empty() {
            name_from_address(&self.address)
        } else {
            own
        };
        // Cut long names at the beginning, because a number at the end distinguishes the machines.
        let end = |name: &str| {
            let from = name.len().saturating_sub(NAME_MAX);
            name[from..].trim_matches('-').to_owned()
        };
        let numbered = |number: usize| match number {
            1 => end(&own),
            _ => end(&format!("{own}-{number}")),
        };
        let mut names = (1..).map(numbered);
        names.find(|name| !taken.contains(name)).unwrap_or_default()
    }

    /// Returns its availability zone, or the region's first one if it is unknown.
    #[must_use]
    pub fn zone(&self, region: &str) -> String {
        let first = |place: &String| place.split(", ").next().map(str::to_owned);
        let place = self.place.known().and_then(first);
        let zone = place.or_else(|| self.spots.first()?.zone.clone());
        zone.filter(|zone| zone.starts_with(region))
            .unwrap_or_else(|| format!("{region}a"))
    }

    /// Replaces the agent's configuration, which was parsed from the user data, with the files that
    /// executing the user data created, given as path and text.
    pub fn booted(&mut self, files: &[(String, String)]) {
        self.agent = AgentFiles::left(files, &self.agent);
        let text = self.user_data.text.as_deref().unwrap_or_default();
        let downloads = self
            .agent
            .unreadable
            .iter_mut()
            .filter_map(|file| file.downloaded.as_mut());
        downloads.for_each(|end| *end = complete_address(text, end).unwrap_or_else(|| end.clone()));
        if let Some((role, why)) = enabled_role(&self.agent) {
            (self.role, self.role_from) = (Some(role), why);
        }
        let configured_name = self.agent.get("name");
        let configured_name =
            configured_name.and_then(|setting| Some((setting.value.to_text()?, setting.site)));
        // A name that AWS chooses is still unknown.
        if let Some((value, site)) =
            configured_name.filter(|(name, _)| !name.contains(STAND_IN_INSTANCE))
        {
            self.name = Fact::Known { value, site };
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
    /// Returns what is unknown, and how to set it.
    #[must_use]
    pub fn describe_unknown(&self) -> String {
        Cause::all(&self.unknown)
    }
}

/// What happens to running machines when the user data changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rollout {
    /// Nothing: the change is ignored until a machine is replaced on purpose.
    Ignored,
    /// All machines are stopped, changed and started again, but do not run the new user data.
    InPlace,
    /// All are replaced at once.
    ReplacedAtOnce,
    /// The group replaces them a few at a time.
    Refreshed,
    /// The group uses it for new machines only.
    NewOnly,
    /// Unknown: plans and states do not contain `ignore_changes`.
    Untold,
}

/// Resources that create machines, but are not supported here.
const UNSUPPORTED_RESOURCES: &[&str] = &[
    "aws_ec2_fleet",
    "aws_lightsail_instance",
    "aws_spot_fleet_request",
];

/// Returns whether a resource creates machines. `address` has no keys.
pub(super) fn creates_machines(address: &str) -> bool {
    let mut parts = address.rsplit('.').skip(1);
    let kind = parts.next().unwrap_or_default();
    let kinds = [
        "aws_instance",
        "aws_spot_instance_request",
        "aws_autoscaling_group",
    ];
    parts.next() != Some("data") && (kinds.contains(&kind) || UNSUPPORTED_RESOURCES.contains(&kind))
}

/// Returns the resources that create machines, but are not supported here.
pub(super) fn unsupported_resources(configuration: &Configuration) -> Vec<Unevaluated> {
    let resources = configuration.resources.iter();
    let unread = resources.filter(|resource| {
        !resource.id.data && UNSUPPORTED_RESOURCES.contains(&resource.id.kind.as_str())
    });
    unread
        .map(|resource| Unevaluated {
            address: resource.address.clone(),
            cause: Cause {
                why: Why::Kind,
                what: resource.id.kind.clone(),
                site: resource.site.clone(),
            },
            site: resource.site.clone(),
        })
        .collect()
}

/// Returns all machines of the configuration.
pub(super) fn machines(
    configuration: &Configuration,
    dir: &Path,
    places: &Places,
    secrets: &Secrets,
) -> Vec<Machine> {
    let mut machines = Vec::new();
    let resources = configuration.resources.iter();
    for resource in resources.filter(|resource| !resource.id.data) {
        match resource.id.kind.as_str() {
            "aws_instance" | "aws_spot_instance_request" | "aws_autoscaling_group" => {
                let context = (configuration, places, secrets);
                machines.push(machine(context, resource));
            }
            _ => {}
        }
    }
    if configuration.basis != Basis::Files {
        for machine in &mut machines {
            machine.rollout = Rollout::Untold;
        }
    }
    let is_about_nomad = roles::is_about_nomad(configuration, dir);
    let is_silent = configuration.basis == Basis::Files && !is_about_nomad;
    roles::remove_doubtful_roles(&mut machines, is_silent);
    roles::add_roles_by_context(&mut machines, is_about_nomad);
    machines
}

/// Returns the machine, or the group of machines, that a resource creates.
fn machine(
    (configuration, places, secrets): (&Configuration, &Places, &Secrets),
    resource: &Resource,
) -> Machine {
    let grouped = resource.id.kind == "aws_autoscaling_group";
    let definition = MachineDefinition::of(resource, grouped, configuration);
    let user_data = user_data(&definition, &resource.site);
    let agent = user_data
        .text
        .as_deref()
        .map(|text| AgentFiles::read(&user_data.files, text, &user_data.site, places))
        .unwrap_or_default();
    let tags = Tags::of(configuration, resource, &definition);
    let tag = if resource.field("tag").is_some() {
        "tag"
    } else {
        "tags"
    };
    let tags_site = resource.site_of(if grouped { tag } else { "tags" });
    let shown_hints = secrets.shown(&tags.role_hints);
    let script = user_data.run.as_deref();
    let hints = (&tags.role_hints, &shown_hints);
    let (role, role_from) = determine_role(&agent, hints, resource, script);
    let (instance_type, other_types) = instance_types(resource, &definition);
    let location = Location::of(configuration, resource, &definition);
    let image = definition.text(&["ami", "image_id"]);
    let (role, role_from) = match role {
        None => roles::role_of_image(&image, &resource.id.name).unwrap_or((None, role_from)),
        role => (role, role_from),
    };
    Machine {
        address: resource.address.clone(),
        name: name(&tags.role_hints, &agent, &tags_site, secrets),
        count: count(resource, grouped),
        role,
        role_from,
        region: region(configuration, resource),
        arch: arch(&instance_type, &other_types),
        is_stock: is_stock(configuration, &image),
        image,
        place: location.place,
        spots: location.possible_subnets,
        networks: location.networks,
        instance_type,
        other_types,
        shown_tags: secrets.shown(&tags.own),
        tags: tags.own,
        tags_whole: tags.is_complete,
        tags_site,
        scaling_group: grouped.then(|| scaling_group(resource)).flatten(),
        groups: definition.groups(),
        metadata: metadata(resource, &definition),
        disks: all_disks(configuration, resource, &definition),
        disks_site: definition.site_of("root_block_device", &resource.site),
        // Launch templates use a block where instances use an attribute.
        profile: definition.text(&[
            "iam_instance_profile[0].name",
            "iam_instance_profile[0].arn",
            "iam_instance_profile",
        ]),
        launch_template: { definition.blocks.last() }
            .filter(|block| block.address != resource.address)
            .map(|block| block.address.clone()),
        rollout: rollout(resource, &definition, grouped),
        user_data,
        setup: Vec::new(),
        agent,
        site: resource.site.clone(),
    }
}

/// Returns the name of an autoscaling group, if the configuration decides how it begins.
fn scaling_group(resource: &Resource) -> Option<String> {
    let text = |name: &str| {
        resource
            .field(name)?
            .to_text()
            .filter(|text| !text.is_empty())
    };
    text("name").or_else(|| Some(text("name_prefix")? + STAND_IN))
}

/// Returns the region of a resource, which version 6 of the provider supports, or that of its provider.
fn region(configuration: &Configuration, resource: &Resource) -> Fact<String> {
    let own = Fact::text(resource.field("region"), &resource.site_of("region"));
    if own != Fact::Absent {
        return own;
    }
    let mut providers = configuration.providers.iter();
    let Some(provider) = providers.find(|one| one.address == resource.provider) else {
        return Fact::Absent;
    };
    let site = provider.sites.get("region").unwrap_or(&provider.site);
    Fact::text(provider.attributes.get("region"), site)
}

/// Returns the instance type, and others that the group may use. Overrides replace the type in the
/// template.
fn instance_types(
    resource: &Resource,
    definition: &MachineDefinition<'_>,
) -> (Fact<String>, Vec<String>) {
    let path = "mixed_instances_policy[0].launch_template[0].override";
    let overrides = resource.field(path).and_then(Value::elements);
    let override_type = |index: usize| {
        let field = |name: &str| {
            let path = format!("{path}[{index}].{name}");
            Fact::text(resource.field(&path), &resource.site_of(&path))
        };
        // Otherwise AWS chooses a type that meets the requirements.
        let by_requirements = || field("instance_requirements");
        Some(field("instance_type"))
            .filter(|one| *one != Fact::Absent)
            .unwrap_or_else(by_requirements)
    };
    let mut all = (0..overrides.map_or(0, <[Value]>::len))
        .map(override_type)
        .filter(|one| *one != Fact::Absent);
    match all.next() {
        Some(first) => (first, all.map(|one| one.to_string()).collect()),
        None => (definition.text(&["instance_type"]), Vec::new()),
    }
}

fn arch(first: &Fact<String>, others: &[String]) -> Option<Arch> {
    let arch = arch_of(first.known()?)?;
    let same = |other: &String| arch_of(other) == Some(arch);
    others.iter().all(same).then_some(arch)
}

fn metadata(resource: &Resource, definition: &MachineDefinition<'_>) -> Metadata {
    let site = definition.site_of("metadata_options", &resource.site);
    if resource.id.kind == "aws_spot_instance_request" {
        return Metadata {
            tokens: Fact::Absent,
            hops: Fact::Absent,
            endpoint: Fact::Absent,
            without_effect: resource.field("metadata_options").is_some(),
            tags: Fact::Absent,
            site,
        };
    }
    let hops = "metadata_options[0].http_put_response_hop_limit";
    Metadata {
        tokens: definition.text(&["metadata_options[0].http_tokens"]),
        hops: definition.fact(&[hops], to_usize),
        endpoint: definition.text(&["metadata_options[0].http_endpoint"]),
        without_effect: false,
        tags: definition.text(&["metadata_options[0].instance_metadata_tags"]),
        site,
    }
}

fn to_usize(value: &Value) -> Option<usize> {
    value.as_number().and_then(Number::as_usize)
}

pub(super) fn whole_number(resource: &Resource, path: &str) -> Fact<usize> {
    Fact::read(resource.field(path), &resource.site_of(path), to_usize)
}

fn count(group: &Resource, grouped: bool) -> Fact<usize> {
    if !grouped {
        return Fact::Known {
            value: 1,
            site: group.site.clone(),
        };
    }
    let desired = whole_number(group, "desired_capacity");
    if desired == Fact::Absent {
        whole_number(group, "min_size")
    } else {
        desired
    }
}

/// Returns the agent's own name, or the tag `Name`. A name that contains a secret is unknown.
fn name(
    tags: &BTreeMap<String, String>,
    agent: &AgentFiles,
    site: &Site,
    secrets: &Secrets,
) -> Fact<String> {
    let configured = agent.get("name").and_then(|setting| {
        let value = setting.value.to_text()?;
        Some((value, setting.site))
    });
    let has_expansion = |(value, _): &&(String, Site)| SHELL_EXPANSION.is_match(value);
    let own = configured
        .as_ref()
        .filter(|configured| !has_expansion(configured))
        .map(|(value, site)| Fact::Known {
            value: value.clone(),
            site: site.clone(),
        });
    // The machine's shell inserts the name.
    let unresolved = configured
        .as_ref()
        .filter(has_expansion)
        .map(|(value, site)| Fact::Unknown {
            expression: value.clone(),
            site: site.clone(),
        });
    let by_tag = || {
        tags.get("Name").map(|name| Fact::Known {
            value: name.clone(),
            site: site.clone(),
        })
    };
    match own.or_else(by_tag).or(unresolved).unwrap_or(Fact::Absent) {
        Fact::Known { value, site } if secrets.are_in(&value) => Fact::Unknown {
            expression: "sensitive value".to_owned(),
            site,
        },
        name => name,
    }
}

fn rollout(resource: &Resource, definition: &MachineDefinition<'_>, grouped: bool) -> Rollout {
    if grouped {
        return if resource.field("instance_refresh").is_some() {
            Rollout::Refreshed
        } else {
            Rollout::NewOnly
        };
    }
    let ignored = |names: &[&str]| {
        let mut all = resource.lifecycle.ignore_changes.iter();
        all.any(|name| name == "all" || names.contains(&name.as_str()))
    };
    let has_own_user_data = definition
        .first_that_sets(USER_DATA)
        .is_none_or(|(block, _)| std::ptr::eq(block, resource));
    if !has_own_user_data {
        // If the version refers to the template, each change of the template replaces the instance.
        let version = resource.field("launch_template[0].version");
        let follows_template = matches!(version, Some(Value::Unknown(_)));
        return match follows_template && !ignored(&["launch_template"]) {
            true => Rollout::ReplacedAtOnce,
            false => Rollout::Ignored,
        };
    }
    let replaced = resource
        .field("user_data_replace_on_change")
        .and_then(Value::as_bool)
        == Some(true);
    match (ignored(USER_DATA), replaced) {
        (true, _) => Rollout::Ignored,
        (false, true) => Rollout::ReplacedAtOnce,
        (false, false) => Rollout::InPlace,
    }
}

/// Returns a name made from an address: `server-0` for `module.a.aws_instance.server[0]`.
fn name_from_address(address: &str) -> String {
    let index = address.strip_suffix(']').and_then(|rest| rest.rfind('['));
    let resource = &address[..index.unwrap_or(address.len())];
    let own = resource.rfind('.').map_or(0, |dot| dot + 1);
    let words = address[own..].split(|c: char| !c.is_ascii_alphanumeric());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    words.join("-").to_ascii_lowercase()
}

#[cfg(test)]
mod tests;
