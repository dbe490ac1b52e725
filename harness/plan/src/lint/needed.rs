//! Which variables the rules need. Without the value of such a variable, a rule says nothing, so `lint` cannot pass. Others
//! need none, such as the name of a key pair, or the network of a rule for SSH.

use std::collections::BTreeSet;

use rehearse_hcl::value::{Cause, Value, Why};
use rehearse_terraform::{Resource, without_keys};

use super::subject::{Subject, names_nomads_version};
use super::{exposure, firewall, network};
use crate::aws::{PlannedMachine, all_provisioners, causes, causes_in_rules};

/// Types of resources, each with the arguments that rules read. They also need the number of instances.
type Arguments = &'static [(&'static str, &'static [&'static str])];

/// These are always needed. Where a list is empty, it depends on the instance which arguments are.
const OF_CLUSTER: Arguments = &[
    ("aws_ami", &["filter", "name_regex"]),
    ("aws_autoscaling_group", &[]),
    ("aws_default_security_group", &[]),
    ("aws_iam_role_policy_attachment", &["policy_arn"]),
    ("aws_instance", &["user_data", "user_data_base64"]),
    (
        "aws_launch_configuration",
        &["user_data", "user_data_base64"],
    ),
    ("aws_launch_template", &["user_data"]),
    ("aws_security_group", &[]),
    ("aws_security_group_rule", &[]),
    (
        "aws_spot_instance_request",
        &["user_data", "user_data_base64"],
    ),
    ("aws_subnet", &[]),
    ("aws_vpc_security_group_egress_rule", &[]),
    ("aws_vpc_security_group_ingress_rule", &[]),
    ("nomad_job", &["jobspec"]),
];
/// These are needed if a machine's way to the internet is unknown.
const OF_ROUTES: Arguments = &[
    ("aws_default_route_table", &["route"]),
    ("aws_nat_gateway", &["subnet_id"]),
    (
        "aws_route",
        &[
            "destination_cidr_block",
            "gateway_id",
            "nat_gateway_id",
            "route_table_id",
        ],
    ),
    ("aws_route_table", &["route"]),
    (
        "aws_route_table_association",
        &["route_table_id", "subnet_id"],
    ),
];
/// These are needed if an API has no ACLs. `aws_alb` is another name of `aws_lb`.
const OF_BALANCERS: Arguments = &[
    ("aws_autoscaling_attachment", &[]),
    ("aws_elb", &["listener"]),
    ("aws_lb", &[]),
    ("aws_lb_listener", &["default_action", "port"]),
    ("aws_lb_listener_rule", &["action", "condition"]),
    ("aws_lb_target_group", &["port"]),
    ("aws_lb_target_group_attachment", &["port"]),
];
/// What rules read of the blocks that define an agent's machine.
const OF_AGENT: &[&str] = &[
    "associate_public_ip_address",
    "availability_zone",
    "availability_zones",
    "desired_capacity",
    "instance_type",
    "launch_configuration",
    "metadata_options",
    "min_size",
    "mixed_instances_policy",
    "network_interfaces",
    "private_ip",
    "security_groups",
    "subnet_id",
    "user_data_replace_on_change",
    "vpc_security_group_ids",
    "vpc_zone_identifier",
];
const OF_ITS_SUBNET: &[&str] = &["availability_zone", "cidr_block", "map_public_ip_on_launch"];
const OF_ITS_TAGS: &[&str] = &["tag", "tag_specifications", "tags"];

/// Returns the names of the variables that have no value, and that a rule needs.
pub(super) fn missing_variables(subject: &Subject<'_>) -> BTreeSet<String> {
    let mut missing = BTreeSet::new();
    for (name, variable) in &subject.configuration.variables {
        if causes([&variable.value]).any(|cause| is_missing(&cause, name)) {
            missing.insert(name.clone());
        }
    }
    if !missing.is_empty() {
        let needed = unknown_to_rules(subject);
        missing.retain(|name| {
            names_nomads_version(name) || needed.iter().any(|cause| is_missing(cause, name))
        });
    }
    missing
}

/// Returns whether the cause is that this variable has no value.
pub(super) fn is_missing(cause: &Cause, name: &str) -> bool {
    cause.why == Why::NoValue && cause.what.strip_prefix("var.") == Some(name)
}

/// Returns why values that rules read are unknown.
fn unknown_to_rules(subject: &Subject<'_>) -> BTreeSet<Cause> {
    let configuration = subject.configuration;
    let agents = firewall::agents_with_groups(subject);
    let lack_of_protection = exposure::lack_of_protection(subject);

    let mut needed = OF_CLUSTER.to_vec();
    if network::has_unknown_route(subject) {
        needed.extend(OF_ROUTES);
    }
    if agents
        .iter()
        .any(|(machine, _)| lack_of_protection(machine).is_some())
    {
        needed.extend(OF_BALANCERS);
    }
    let arguments_of = |kind: &str| {
        let kind = kind.replacen("aws_alb", "aws_lb", 1);
        needed
            .iter()
            .find(|(known, _)| *known == kind)
            .map(|(_, arguments)| *arguments)
    };

    let mut values =
        Vec::from_iter(all_provisioners(configuration).flat_map(|(_, all)| all.values()));
    for resource in &configuration.resources {
        values.extend(fields(
            resource,
            arguments_of(&resource.id.kind).unwrap_or_default(),
        ));
        if agents
            .iter()
            .any(|(_, groups)| groups.contains(&resource.address))
        {
            let lists = fields(resource, &["egress", "ingress"]);
            values.extend(lists.filter(|list| list.elements().is_none()));
        }
    }
    let searches = cloud_searches(subject);
    for (machine, _) in &agents {
        values.extend(values_of_agent(subject, machine, &searches));
    }

    let mut unknown = BTreeSet::from_iter(causes(values));
    unknown.extend(causes_in_rules(configuration, |rule| {
        firewall::is_about_agents(rule, &agents)
    }));
    for part in configuration
        .unevaluated
        .iter()
        .filter(|part| part.address.ends_with("[*]"))
    {
        let address = without_keys(&part.address);
        let kind = address.rsplit('.').nth(1).unwrap_or_default();
        if kind == "module" || arguments_of(kind).is_some() {
            unknown.insert(part.cause.clone());
        }
    }
    unknown
}

/// Returns the `NAME=VALUE` words with which agents search for their servers on AWS.
fn cloud_searches(subject: &Subject<'_>) -> BTreeSet<String> {
    let mut words = BTreeSet::new();
    for machine in subject.machines() {
        for line in machine
            .user_data
            .words()
            .lines()
            .filter(|line| line.contains("provider=aws"))
        {
            words.extend(line.split([' ', '"', '\'']).map(str::to_owned));
        }
    }
    words
}

fn values_of_agent<'a>(
    subject: &Subject<'a>,
    machine: &PlannedMachine,
    searches: &BTreeSet<String>,
) -> Vec<&'a Value> {
    let configuration = subject.configuration;
    let mut searched_tags = searches
        .iter()
        .filter_map(|word| word.strip_prefix("tag_key="));
    let needs_tags = searched_tags.any(|key| {
        machine.known_tag(key).is_none() && (machine.tags.contains_key(key) || !machine.tags_whole)
    });

    let mut values = Vec::new();
    let blocks = machine.launch_template.iter().chain([&machine.address]);
    for block in blocks.filter_map(|address| configuration.resource(address)) {
        values.extend(fields(block, OF_AGENT));
        if needs_tags {
            values.extend(fields(block, OF_ITS_TAGS));
        }
    }
    for subnet in machine
        .spots
        .iter()
        .filter_map(|spot| configuration.resource(&spot.subnet))
    {
        values.extend(fields(subnet, OF_ITS_SUBNET));
    }
    for provider in configuration
        .providers
        .iter()
        .filter(|provider| provider.name == "aws")
    {
        if needs_tags {
            values.extend(provider.attributes.get("default_tags"));
        }
        if searches.iter().any(|word| word.starts_with("region=")) {
            values.extend(provider.attributes.get("region"));
        }
    }
    values
}

fn fields<'r>(resource: &'r Resource, names: &[&str]) -> impl Iterator<Item = &'r Value> {
    names.iter().filter_map(|name| resource.field(name))
}
