//! Whether security groups let somebody in at a port: yes, no, or unknown. The answer is "no" only if each group, rule
//! and peer was read.

use std::collections::{BTreeSet, HashMap};

use rehearse_hcl::source::Site;
use rehearse_terraform::{Resource, TerraformConfiguration};

use super::firewall::{GROUP_TYPES, all_groups, is_internet};
use crate::aws::{
    AwsCluster, PlannedMachine, RuleDirection, RulePeer, SecurityGroupRule, addresses, reference,
};

/// The attribute of a VPC with the group that AWS creates for it. At first, that lets in only its own members.
const DEFAULT_GROUP: &str = ".default_security_group_id";

/// A way through a security group.
pub(crate) struct Opening<'a> {
    pub group: String,
    /// The place of the rule and its other side, if the rule was read.
    pub rule: Option<(&'a Site, &'a RulePeer)>,
    /// What is unknown, unless the way is certainly open.
    pub doubt: Option<String>,
}

/// The positions of a cluster's rules, so that no machine has to go through those of all others.
#[derive(Clone, Debug, Default)]
pub(crate) struct RuleIndex {
    of_group: HashMap<String, Vec<usize>>,
    of_any_group: Vec<usize>,
}

impl RuleIndex {
    fn of(cluster: &AwsCluster) -> Self {
        let mut index = Self::default();
        for (at, rule) in cluster.rules.iter().enumerate() {
            let of_group = index.of_group.entry(rule.group.clone());
            of_group.or_default().push(at);
            if may_be_any_group(cluster, &rule.group) {
                index.of_any_group.push(at);
            }
        }
        index
    }
}

/// The security groups of a machine or a load balancer, by their addresses. One that is not in the configuration has its
/// ID or its expression.
pub(crate) struct AttachedGroups(Vec<String>);

impl AttachedGroups {
    pub(crate) fn of_machine(
        configuration: &TerraformConfiguration,
        machine: &PlannedMachine,
    ) -> Self {
        let mut named = machine.groups.clone();
        for address in machine.launch_template.iter().chain([&machine.address]) {
            if let Some(block) = configuration.resource(address) {
                named.extend(groups_of_interfaces(configuration, block));
            }
        }
        let subnets = Vec::from_iter(machine.spots.iter().map(|spot| spot.subnet.clone()));
        let mut groups = Self::named_or_default(configuration, named, &subnets);

        let own_interface = format!("{}.primary_network_interface_id", machine.address);
        for attachment in configuration.resources_of_type("aws_network_interface_sg_attachment") {
            if reference(attachment, "network_interface_id").as_ref() == Some(&own_interface) {
                groups.0.extend(reference(attachment, "security_group_id"));
            }
        }
        groups
    }

    /// What names no group gets the default one of the VPC of its subnets.
    pub(super) fn named_or_default(
        configuration: &TerraformConfiguration,
        mut named: Vec<String>,
        subnets: &[String],
    ) -> Self {
        if named.is_empty() {
            let vpc = subnets
                .first()
                .and_then(|subnet| reference(configuration.resource(subnet)?, "vpc_id"));
            named.push(format!(
                "{}{DEFAULT_GROUP}",
                vpc.as_deref().unwrap_or("<its VPC>")
            ));
        }
        let mut groups = Vec::new();
        for name in named {
            let block = configuration
                .resource(&name)
                .filter(|block| !block.id.data && GROUP_TYPES.contains(&block.id.kind.as_str()))
                .or_else(|| all_groups(configuration).find(|group| is_called(group, &name)));
            // Rules of their own may refer to a default group in either way.
            if block.is_none() || is_default_of_new_vpc(configuration, &name) {
                groups.push(name);
            }
            groups.extend(block.map(|group| group.address.clone()));
        }
        Self(groups)
    }

    pub(crate) fn contains(&self, group: &str) -> bool {
        self.0.iter().any(|own| own == group)
    }

    /// Returns the rules that belong or may belong to these groups, in their order.
    fn possible_rules<'a>(&self, cluster: &'a AwsCluster) -> Vec<&'a SecurityGroupRule> {
        let index = cluster.rule_index.get_or_init(|| RuleIndex::of(cluster));
        let own = self.0.iter().filter_map(|group| index.of_group.get(group));
        let places = BTreeSet::from_iter(own.flatten().chain(&index.of_any_group));
        places.into_iter().map(|at| &cluster.rules[*at]).collect()
    }

    /// Returns the ways that are or may be open for TCP to a port. `is_caller` returns whether the other side of a rule
    /// includes the caller, or `None` if that is unknown.
    pub(crate) fn openings<'a>(
        &self,
        configuration: &TerraformConfiguration,
        cluster: &'a AwsCluster,
        port: u16,
        is_caller: impl Fn(&RulePeer) -> Option<bool>,
    ) -> Vec<Opening<'a>> {
        let mut openings = Vec::new();
        for rule in self.possible_rules(cluster) {
            if rule.direction != RuleDirection::Ingress || !rule.covers("tcp", port.into()) {
                continue;
            }
            let is_own = self.contains(&rule.group);
            let doubt = match is_caller(&rule.peer) {
                Some(false) => continue,
                None => Some(format!(
                    "it is not known which addresses `{}` has",
                    rule.peer.name()
                )),
                Some(true) if !is_own => Some("it is not known which group that is".to_owned()),
                Some(true) if rule.is_unclear => {
                    Some("the ports of this rule are not known".to_owned())
                }
                Some(true) => None,
            };
            openings.push(Opening {
                group: rule.group.clone(),
                rule: Some((&rule.site, &rule.peer)),
                doubt,
            });
        }

        for group in &self.0 {
            if let Some(doubt) = why_unread(configuration, cluster, group) {
                openings.push(Opening {
                    group: group.clone(),
                    rule: None,
                    doubt: Some(doubt.to_owned()),
                });
            }
        }
        openings
    }
}

/// Returns whether the other side of a rule is the internet, or `None` if that is unknown.
pub(crate) fn includes_internet(peer: &RulePeer) -> Option<bool> {
    match peer {
        RulePeer::Cidr(cidr) => Some(is_internet(cidr)),
        RulePeer::Group(_) => Some(false),
        RulePeer::Unknown(text) => {
            // One address, or the network of a VPC or a subnet.
            let ends = ["/32", "/128", ".cidr_block", ".ipv6_cidr_block"];
            ends.iter().any(|end| text.ends_with(end)).then_some(false)
        }
    }
}

/// Returns the groups of the network interfaces that a machine's block attaches, or the name of one that is not read.
fn groups_of_interfaces(configuration: &TerraformConfiguration, block: &Resource) -> Vec<String> {
    let mut groups = Vec::new();
    for kind in [
        "network_interface",
        "network_interfaces",
        "primary_network_interface",
    ] {
        for interface in block.list(kind) {
            groups.extend(addresses(interface.attribute("security_groups")));
            for address in addresses(interface.attribute("network_interface_id")) {
                let named = configuration
                    .resource(&address)
                    .map(|own| addresses(own.field("security_groups")));
                groups.extend(
                    named
                        .filter(|named| !named.is_empty())
                        .unwrap_or(vec![address]),
                );
            }
        }
    }
    groups
}

fn is_called(group: &Resource, name: &str) -> bool {
    match name.strip_suffix(DEFAULT_GROUP) {
        Some(vpc) => {
            group.id.kind == "aws_default_security_group"
                && reference(group, "vpc_id").is_some_and(|own| own == vpc)
        }
        None => group.text("name").is_some_and(|own| own == name),
    }
}

fn is_default_of_new_vpc(configuration: &TerraformConfiguration, group: &str) -> bool {
    let vpc = group
        .strip_suffix(DEFAULT_GROUP)
        .and_then(|vpc| configuration.resource(vpc));
    vpc.is_some_and(|vpc| !vpc.id.data && vpc.id.kind == "aws_vpc")
}

/// Returns whether the group of a rule is an expression that may choose any group, such as a condition.
fn may_be_any_group(cluster: &AwsCluster, group: &str) -> bool {
    !cluster.groups.contains_key(group) && group.contains(['(', '?'])
}

/// Returns why a group may have more rules than those that were read.
fn why_unread(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
    group: &str,
) -> Option<&'static str> {
    if !cluster.groups.contains_key(group) && !is_default_of_new_vpc(configuration, group) {
        return Some("its rules are not in the configuration");
    }
    let is_unknown = |group: &Resource| {
        group.is_unknown("ingress")
            || group
                .list("ingress")
                .iter()
                .any(|rule| rule.attributes().is_none())
    };
    let kinds = [
        "aws_security_group_rule",
        "aws_vpc_security_group_ingress_rule",
        "aws_default_security_group",
    ];
    (configuration.resource(group).is_some_and(is_unknown)
        || kinds.iter().any(|kind| configuration.may_lack(kind)))
    .then_some("not all its rules are known")
}
