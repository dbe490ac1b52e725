//! Finds the machines among the resources of a configuration.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rehearse_hcl::Number;
use rehearse_hcl::source::Site;
use rehearse_hcl::value::{Cause, Value, Why};
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::{Arch, PLACEHOLDER};
use rehearse_terraform::resource::Resource;
use rehearse_terraform::{
    ConfigurationInput, TerraformConfiguration, UnevaluatedPart, without_keys,
};

use super::definition::MachineDefinition;
use super::disks::all_disks;
use super::named_images::NamedImages;
use super::stock_images::is_stock;
use super::tags::Tags;
use super::{InstanceMetadataOptions, PlannedMachine, UserDataRollout};
use crate::aws::adopt::needs_shell;
use crate::aws::arch_of;
use crate::aws::fact::TerraformFact;
use crate::aws::network::subnets::MachineLocation;
use crate::aws::roles::{self, determine_role};
use crate::aws::secrets::shown_tags;
use crate::aws::user_data::agent_files::MergedAgentConfig;
use crate::aws::user_data::places::TextOrigins;
use crate::aws::user_data::{USER_DATA, user_data};
use crate::lists::joined;

/// Resources that create machines, but are not supported here.
const UNSUPPORTED_RESOURCES: &[&str] = &[
    "aws_ec2_fleet",
    "aws_lightsail_instance",
    "aws_spot_fleet_request",
];

const SUPPORTED_RESOURCES: &[&str] = &[
    "aws_instance",
    "aws_spot_instance_request",
    "aws_autoscaling_group",
];

/// Returns whether a resource creates machines. `address` has no keys.
pub(crate) fn creates_machines(address: &str) -> bool {
    let address = without_keys(address);
    let mut parts = address.rsplit('.').skip(1);
    let kind = parts.next().unwrap_or_default();
    parts.next() != Some("data")
        && (SUPPORTED_RESOURCES.contains(&kind) || UNSUPPORTED_RESOURCES.contains(&kind))
}

/// Returns whether an address is that of a module, or of a resource that creates machines.
pub(crate) fn is_module_or_machine(address: &str) -> bool {
    without_keys(address).rsplit('.').nth(1) == Some("module") || creates_machines(address)
}

/// Returns the resources that create machines, but are not supported here.
pub(crate) fn unsupported_resources(
    configuration: &TerraformConfiguration,
) -> Vec<UnevaluatedPart> {
    configuration
        .managed()
        .filter(|resource| UNSUPPORTED_RESOURCES.contains(&resource.id.kind.as_str()))
        .map(|resource| UnevaluatedPart {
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
pub(crate) fn machines(
    configuration: &TerraformConfiguration,
    dir: &Path,
    places: &TextOrigins,
    secrets: &RunSecrets,
) -> Vec<PlannedMachine> {
    let mut machines = Vec::new();
    for resource in configuration.managed() {
        if SUPPORTED_RESOURCES.contains(&resource.id.kind.as_str()) {
            machines.push(machine((configuration, places, secrets), resource));
        }
    }
    if configuration.basis != ConfigurationInput::Files {
        for machine in &mut machines {
            machine.rollout = UserDataRollout::Untold;
        }
    }
    let is_about_nomad = roles::is_about_nomad(configuration, dir);
    let is_silent = configuration.basis == ConfigurationInput::Files && !is_about_nomad;
    roles::remove_doubtful_roles(&mut machines, is_silent);
    roles::add_roles_by_context(&mut machines, is_about_nomad);
    machines
}

/// Returns the machine, or the group of machines, that a resource creates.
fn machine(
    (configuration, places, secrets): (&TerraformConfiguration, &TextOrigins, &RunSecrets),
    resource: &Resource,
) -> PlannedMachine {
    let grouped = resource.id.kind == "aws_autoscaling_group";
    let definition = MachineDefinition::of(resource, grouped, configuration);
    let forms = &configuration.provenance().written;
    let user_data = user_data(&definition, &resource.site, forms);
    let agent = user_data
        .text
        .as_deref()
        .map(|text| MergedAgentConfig::read(&user_data.files, text, &user_data.site, places))
        .unwrap_or_default();
    let tags = Tags::of(configuration, resource, &definition);
    let has_blocks = grouped && resource.field("tag").is_some();
    let tags_site = resource.site_of(if has_blocks { "tag" } else { "tags" });
    let shown_hints = shown_tags(secrets, &tags.role_hints);
    let hints = (&tags.role_hints, &shown_hints);
    let (role, source) = determine_role(&agent, hints, resource, &user_data);
    let (instance_type, other_types) = instance_types(resource, &definition);
    let location = MachineLocation::of(configuration, resource, &definition);
    let image = definition.text(&["ami", "image_id"]);
    let (role, role_source) = match role {
        None => roles::role_of_image(&image, &resource.id.name).unwrap_or((None, source)),
        role => (role, source),
    };
    let role_from = role_source.to_string();
    PlannedMachine {
        address: resource.address.clone(),
        name: name(&tags.role_hints, &agent, &tags_site, secrets),
        count: count(resource, grouped),
        role,
        role_from,
        role_source,
        unknown_tags: tags.unknown,
        template: None,
        image_search: None,
        named_images: NamedImages::default(),
        folder: PathBuf::new(),
        vpc: None,
        equipment: None,
        region: region(configuration, resource),
        arch: arch(&instance_type, &other_types),
        is_stock: is_stock(configuration, &image),
        image,
        place: location.place,
        spots: location.possible_subnets,
        networks: location.networks,
        instance_type,
        other_types,
        shown_tags: shown_tags(secrets, &tags.own),
        tags: tags.own,
        tags_whole: tags.is_complete,
        tags_site,
        scaling_group: grouped.then(|| scaling_group(resource)).flatten(),
        groups: definition.groups(),
        metadata: metadata(resource, &definition),
        disks: all_disks(configuration, resource, &definition),
        // Launch templates use a block where instances use an attribute.
        profile: definition.text(&[
            "iam_instance_profile[0].name",
            "iam_instance_profile[0].arn",
            "iam_instance_profile",
        ]),
        launch_template: definition
            .blocks
            .last()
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
pub(super) fn scaling_group(resource: &Resource) -> Option<String> {
    let text = |name: &str| resource.text(name).filter(|text| !text.is_empty());
    text("name").or_else(|| Some(text("name_prefix")? + PLACEHOLDER))
}

/// Returns the region of a resource, which version 6 of the provider supports, or that of its provider.
pub(crate) fn region(
    configuration: &TerraformConfiguration,
    resource: &Resource,
) -> TerraformFact<String> {
    TerraformFact::of(resource, "region", Value::to_text)
        .or_else(|| region_of_provider(configuration, &resource.provider))
}

pub(crate) fn region_of_provider(
    configuration: &TerraformConfiguration,
    address: &str,
) -> TerraformFact<String> {
    let mut providers = configuration.providers.iter();
    let Some(provider) = providers.find(|provider| provider.address == address) else {
        return TerraformFact::Absent;
    };
    let site = provider.sites.get("region").unwrap_or(&provider.site);
    TerraformFact::text(provider.attributes.get("region"), site)
}

/// Returns the instance type, and others that the group may use. Overrides replace the type in the
/// template.
fn instance_types(
    resource: &Resource,
    definition: &MachineDefinition<'_>,
) -> (TerraformFact<String>, Vec<String>) {
    let path = "mixed_instances_policy[0].launch_template[0].override";
    let mut all = (0..resource.list(path).len())
        .map(|index| override_type(resource, &format!("{path}[{index}]")))
        .filter(|fact| *fact != TerraformFact::Absent);
    match all.next() {
        Some(first) => (first, all.map(|fact| fact.to_string()).collect()),
        None => (definition.text(&["instance_type"]), Vec::new()),
    }
}

fn override_type(resource: &Resource, block: &str) -> TerraformFact<String> {
    // Without a type, AWS chooses one that meets the requirements.
    let field = |name| TerraformFact::of(resource, &format!("{block}.{name}"), Value::to_text);
    field("instance_type").or_else(|| field("instance_requirements"))
}

pub(super) fn arch(first: &TerraformFact<String>, others: &[String]) -> Option<Arch> {
    let arch = arch_of(first.known()?)?;
    others
        .iter()
        .all(|other| arch_of(other) == Some(arch))
        .then_some(arch)
}

pub(super) fn metadata(
    resource: &Resource,
    definition: &MachineDefinition<'_>,
) -> InstanceMetadataOptions {
    // A spot request ignores `metadata_options`.
    if resource.id.kind == "aws_spot_instance_request" {
        return InstanceMetadataOptions {
            tokens: TerraformFact::Absent,
            hops: TerraformFact::Absent,
            endpoint: TerraformFact::Absent,
            tags: TerraformFact::Absent,
        };
    }
    let hops = "metadata_options[0].http_put_response_hop_limit";
    InstanceMetadataOptions {
        tokens: definition.text(&["metadata_options[0].http_tokens"]),
        hops: definition.fact(&[hops], to_usize),
        endpoint: definition.text(&["metadata_options[0].http_endpoint"]),
        tags: definition.text(&["metadata_options[0].instance_metadata_tags"]),
    }
}

fn to_usize(value: &Value) -> Option<usize> {
    value.as_number().and_then(Number::as_usize)
}

pub(crate) fn whole_number(resource: &Resource, path: &str) -> TerraformFact<usize> {
    TerraformFact::of(resource, path, to_usize)
}

pub(super) fn count(group: &Resource, grouped: bool) -> TerraformFact<usize> {
    if !grouped {
        return TerraformFact::new(1, &group.site);
    }
    whole_number(group, "desired_capacity").or_else(|| whole_number(group, "min_size"))
}

/// Returns the agent's own name, or the tag `Name`. A name that contains a secret is unknown.
pub(super) fn name(
    tags: &BTreeMap<String, String>,
    agent: &MergedAgentConfig,
    site: &Site,
    secrets: &RunSecrets,
) -> TerraformFact<String> {
    let (name, site) = match (agent.text_at("name"), tags.get("Name")) {
        (Some(own), _) if !needs_shell(&own.0) => own,
        (_, Some(tag)) => (tag.clone(), site.clone()),
        // The machine's shell inserts the name.
        (Some((expression, site)), None) => return TerraformFact::Unknown { expression, site },
        (None, None) => return TerraformFact::Absent,
    };
    if secrets.are_in(&name) {
        return TerraformFact::unknown("sensitive value", &site);
    }
    TerraformFact::new(name, &site)
}

fn rollout(
    resource: &Resource,
    definition: &MachineDefinition<'_>,
    grouped: bool,
) -> UserDataRollout {
    if grouped {
        return if resource.field("instance_refresh").is_some() {
            UserDataRollout::Refreshed
        } else {
            UserDataRollout::NewOnly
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
        let follows_template = resource.is_unknown("launch_template[0].version");
        return if follows_template && !ignored(&["launch_template"]) {
            UserDataRollout::ReplacedAtOnce
        } else {
            UserDataRollout::Ignored
        };
    }
    let replaced = resource
        .field("user_data_replace_on_change")
        .and_then(Value::as_bool)
        == Some(true);
    match (ignored(USER_DATA), replaced) {
        (true, _) => UserDataRollout::Ignored,
        (false, true) => UserDataRollout::ReplacedAtOnce,
        (false, false) => UserDataRollout::InPlace,
    }
}

/// Returns a name made from an address: `server-0` for `module.a.aws_instance.server[0]`.
pub(super) fn name_from_address(address: &str) -> String {
    let index = address.strip_suffix(']').and_then(|rest| rest.rfind('['));
    let resource = &address[..index.unwrap_or(address.len())];
    let own = resource.rfind('.').map_or(0, |dot| dot + 1);
    host_name(&address[own..])
}

pub(super) fn host_name(text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric());
    joined(words.filter(|word| !word.is_empty()), "-").to_ascii_lowercase()
}
