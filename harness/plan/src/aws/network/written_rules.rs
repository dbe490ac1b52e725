//! Reads the rules of security groups, in the three forms that the provider supports.

use std::collections::BTreeMap;

use rehearse_hcl::source::Site;
use rehearse_hcl::value::{Cause, Value};
use rehearse_terraform::TerraformConfiguration;

use super::firewall::{RuleDirection, RulePeer, SecurityGroupRule, all_groups};
use crate::aws::{addresses, causes, flattened, reference};

/// Returns all rules of all security groups.
pub(crate) fn rules(configuration: &TerraformConfiguration) -> Vec<SecurityGroupRule> {
    let written = written_rules(configuration);
    written
        .iter()
        .flat_map(WrittenRule::for_each_peer)
        .collect()
}

/// Returns why the ports or peers of the rules that matter are unknown.
pub(crate) fn causes_in_rules(
    configuration: &TerraformConfiguration,
    matters: impl Fn(&SecurityGroupRule) -> bool,
) -> Vec<Cause> {
    let mut values = Vec::new();
    for rule in written_rules(configuration) {
        if rule.for_each_peer().iter().any(&matters) {
            let all = rule.attributes.iter();
            let read = all.filter(|(name, _)| !["description", "tags"].contains(&name.as_str()));
            values.extend(read.map(|(_, value)| value));
        }
    }
    causes(values).collect()
}

/// A block or a resource with a rule, which may have several other sides.
struct WrittenRule<'c> {
    attributes: &'c BTreeMap<String, Value>,
    group: String,
    direction: RuleDirection,
    site: Site,
}

fn written_rules(configuration: &TerraformConfiguration) -> Vec<WrittenRule<'_>> {
    let mut rules = Vec::new();
    for group in all_groups(configuration) {
        for (name, direction) in [
            ("ingress", RuleDirection::Ingress),
            ("egress", RuleDirection::Egress),
        ] {
            for (index, block) in group.list(name).iter().enumerate() {
                if let Some(attributes) = block.attributes() {
                    rules.push(WrittenRule {
                        attributes,
                        group: group.address.clone(),
                        direction,
                        site: group.site_of(&format!("{name}[{index}]")),
                    });
                }
            }
        }
    }
    for (kind, direction) in [
        ("aws_security_group_rule", RuleDirection::Ingress),
        (
            "aws_vpc_security_group_ingress_rule",
            RuleDirection::Ingress,
        ),
        ("aws_vpc_security_group_egress_rule", RuleDirection::Egress),
    ] {
        for rule in configuration.resources_of_type(kind) {
            let direction = match rule.field("type").and_then(Value::as_str) {
                Some("egress") => RuleDirection::Egress,
                _ => direction,
            };
            rules.push(WrittenRule {
                attributes: &rule.value.attributes,
                group: reference(rule, "security_group_id").unwrap_or_default(),
                direction,
                site: rule.site.clone(),
            });
        }
    }
    rules
}

impl WrittenRule<'_> {
    fn for_each_peer(&self) -> Vec<SecurityGroupRule> {
        let attributes = self.attributes;
        let port = |name: &str| attributes.get(name)?.as_number()?.as_i64();
        let protocol = attributes
            .get("protocol")
            .or(attributes.get("ip_protocol"))
            .and_then(Value::to_text);
        let port_fields = ["from_port", "to_port", "protocol", "ip_protocol"];
        let is_unclear = port_fields
            .iter()
            .any(|name| matches!(attributes.get(*name), Some(Value::Unknown(_))));
        let mut peers = Vec::new();
        for name in ["cidr_blocks", "ipv6_cidr_blocks", "cidr_ipv4", "cidr_ipv6"] {
            let values = attributes.get(name).into_iter().flat_map(flattened);
            peers.extend(values.filter_map(network));
        }
        for name in [
            "security_groups",
            "source_security_group_id",
            "referenced_security_group_id",
        ] {
            peers.extend(
                addresses(attributes.get(name))
                    .into_iter()
                    .map(RulePeer::Group),
            );
        }
        if attributes.get("self").and_then(Value::as_bool) == Some(true) {
            peers.push(RulePeer::Group(self.group.clone()));
        }
        for list in ["prefix_list_ids", "prefix_list_id"] {
            peers.extend(
                addresses(attributes.get(list))
                    .into_iter()
                    .map(RulePeer::Unknown),
            );
        }
        let protocol = match protocol {
            Some(protocol) if protocol != "all" => protocol,
            _ => "-1".to_owned(),
        };
        Vec::from_iter(peers.into_iter().map(|peer| SecurityGroupRule {
            group: self.group.clone(),
            direction: self.direction,
            protocol: protocol.clone(),
            from_port: port("from_port"),
            to_port: port("to_port"),
            is_unclear,
            peer,
            site: self.site.clone(),
        }))
    }
}

fn network(value: &Value) -> Option<RulePeer> {
    match value {
        Value::String(cidr) => Some(RulePeer::Cidr(cidr.clone())),
        Value::Unknown(unknown) => {
            let text = unknown.partial.as_ref().unwrap_or(&unknown.expression);
            Some(RulePeer::Unknown(text.clone()))
        }
        _ => None,
    }
}
