//! Finds network ACLs that keep a subnet from downloading. They have no state, so replies need a rule of their own.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use rehearse_hcl::value::Value;
use rehearse_terraform::{Resource, TerraformConfiguration};

use crate::aws::addresses;

/// The first, a middle and the last of the ports from which Linux connects.
const REPLY_PORTS: [u16; 3] = [32768, 45000, 60999];
const WEB_PORTS: [u16; 2] = [80, 443];

type Fields = BTreeMap<String, Value>;

/// Returns why the network ACL of a subnet certainly stops all downloads from the internet.
pub(crate) fn blocks_internet(
    configuration: &TerraformConfiguration,
    subnet: &str,
) -> Option<String> {
    let acl = acl_of(configuration, subnet)?;
    let (address, place) = (&acl.address, &acl.site);
    if !lets_through(&rules(configuration, acl, "egress")?, &WEB_PORTS)? {
        return Some(format!(
            "`{address}` ({place}) lets nothing out to ports 80 and 443"
        ));
    }
    if !lets_through(&rules(configuration, acl, "ingress")?, &REPLY_PORTS)? {
        return Some(format!(
            "`{address}` ({place}) lets no replies in, which arrive at ports 32768 to 60999"
        ));
    }
    None
}

fn acl_of<'c>(configuration: &'c TerraformConfiguration, subnet: &str) -> Option<&'c Resource> {
    for association in configuration.resources_of_type("aws_network_acl_association") {
        if addresses(association.field("subnet_id")) == [subnet] {
            return configuration.resource(addresses(association.field("network_acl_id")).first()?);
        }
    }
    let mut acls = configuration.resources_of_type("aws_network_acl");
    acls.find(|acl| addresses(acl.field("subnet_ids")).contains(&subnet.to_owned()))
}

/// Returns the rules of one direction; `None` if some are unknown.
fn rules<'c>(
    configuration: &'c TerraformConfiguration,
    acl: &'c Resource,
    direction: &str,
) -> Option<Vec<&'c Fields>> {
    if acl.id.kind != "aws_network_acl" || configuration.may_lack("aws_network_acl_rule") {
        return None;
    }
    let mut rules = Vec::new();
    if let Some(blocks) = acl.given(direction) {
        for block in blocks.elements()? {
            rules.push(block.attributes()?);
        }
    }
    for rule in configuration.resources_of_type("aws_network_acl_rule") {
        let owner = configuration.resource(addresses(rule.field("network_acl_id")).first()?)?;
        let is_egress = rule.given("egress").map_or(Some(false), Value::as_bool)?;
        if owner.address == acl.address && is_egress == (direction == "egress") {
            rules.push(&rule.value.attributes);
        }
    }
    Some(rules)
}

/// Returns whether some address of the internet may use one of these ports with TCP; `None` if that is unknown.
fn lets_through(rules: &[&Fields], ports: &[u16]) -> Option<bool> {
    let mut numbered = BTreeMap::new();
    for rule in rules {
        let number: u32 = text(rule, &["rule_no", "rule_number"])?.parse().ok()?;
        numbered.insert(number, *rule);
    }
    for port in ports {
        for rule in numbered.values() {
            let network = text(rule, &["cidr_block"])?;
            if !has_port(rule, *port)? || is_private(&network)? {
                continue;
            }
            if text(rule, &["action", "rule_action"])? != "deny" {
                return Some(true);
            }
            if network == "0.0.0.0/0" {
                break;
            }
        }
    }
    Some(false)
}

fn text(rule: &Fields, names: &[&str]) -> Option<String> {
    let value = names.iter().find_map(|name| rule.get(*name))?;
    Some(value.to_text()?.to_lowercase())
}

fn has_port(rule: &Fields, port: u16) -> Option<bool> {
    match text(rule, &["protocol"])?.as_str() {
        "-1" | "all" => Some(true),
        "6" | "tcp" => {
            let first = text(rule, &["from_port"])?.parse().ok()?;
            let last = text(rule, &["to_port"])?.parse().ok()?;
            Some((first..=last).contains(&port))
        }
        _ => Some(false),
    }
}

fn is_private(network: &str) -> Option<bool> {
    let (address, _) = network.split_once('/')?;
    Some(address.parse::<Ipv4Addr>().ok()?.is_private())
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::blocks_internet;

    const ACL: &str = r#"
resource "aws_subnet" "a" {}
data "aws_vpc" "a" {}
resource "aws_network_acl" "a" {
  subnet_ids = [aws_subnet.a.id]
  egress = [{ rule_no = 1, action = "allow", protocol = "-1", cidr_block = "0.0.0.0/0" }]
}
resource "aws_network_acl_rule" "replies" {
  network_acl_id = aws_network_acl.a.id
  rule_number    = 100
  rule_action    = "allow"
  protocol       = "tcp"
  cidr_block     = "0.0.0.0/0"
  from_port      = 1024
  to_port        = 65535
}
"#;

    #[test]
    fn downloads_need_a_rule_for_requests_and_one_for_replies() {
        let everywhere = "    = \"0.0.0.0/0\"";
        let denied_first = "ingress = [{ rule_no = 9, action = \"deny\", protocol = \"-1\", cidr_block = \"0.0.0.0/0\" }]\negress";
        for (old, new, expected) in [
            ("", "", None),
            ("65535", "8080", Some("no replies")),
            (everywhere, "= \"10.0.0.0/16\"", Some("no replies")),
            (everywhere, "= data.aws_vpc.a.cidr_block", None),
            ("egress", denied_first, Some("no replies")),
            ("egress", &denied_first.replace('9', "101"), None),
            ("\"-1\"", "\"udp\"", Some("nothing out")),
        ] {
            let dir = tempfile::tempdir().unwrap();
            std::fs::write(dir.path().join("main.tf"), ACL.replacen(old, new, 1)).unwrap();
            let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
            let why = blocks_internet(&configuration, "aws_subnet.a");
            assert_eq!(why.is_some(), expected.is_some(), "{new}: {why:?}");
            assert!(
                why.unwrap_or_default()
                    .contains(expected.unwrap_or_default())
            );
        }
    }
}
