//! Rules of security groups, and which machines they let reach each other.

use std::collections::BTreeMap;
use std::net::IpAddr;

use rehearse_hcl::source::Site;
use rehearse_hcl::value::Why;
use rehearse_nomad::spec::{
    HTTP_PORT, Ports, RPC_PORT, Role, SERF_PORT, Subnet, Transport, closed_line,
};
use rehearse_terraform::resource::Resource;
use rehearse_terraform::{TerraformConfiguration, UnevaluatedPart};
use serde::Serialize;

use crate::aws::{AwsCluster, PlannedMachine, PublicAddress};

/// The direction of the traffic that a security group rule allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum RuleDirection {
    /// To the group's members.
    Ingress,
    /// From the group's members.
    Egress,
}

/// The source or destination in a security group rule.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum RulePeer {
    /// A network, e.g. `10.0.0.0/8`.
    Cidr(String),
    /// Members of a security group, by its address in the configuration.
    Group(String),
    Unknown(String),
}

impl RulePeer {
    pub(super) fn name(&self) -> &str {
        let (Self::Cidr(name) | Self::Group(name) | Self::Unknown(name)) = self;
        name
    }
}

/// A rule of a security group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct SecurityGroupRule {
    /// Address of the security group.
    pub group: String,
    pub direction: RuleDirection,
    /// `tcp`, `udp`, `icmp`, or `-1` for all.
    pub protocol: String,
    /// First port, `None` for all. For ICMP the type, -1 for all.
    pub from_port: Option<i64>,
    /// Last port, `None` for all. For ICMP the code, -1 for all.
    pub to_port: Option<i64>,
    /// Whether its ports or its protocol are unknown. Such a rule counts as open for all of them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_unclear: bool,
    /// The other side.
    pub peer: RulePeer,
    /// Where it is defined.
    pub site: Site,
}

impl SecurityGroupRule {
    fn matches_protocol(&self, protocol: &str) -> bool {
        matches!(
            (self.protocol.as_str(), protocol),
            ("-1", _) | ("6", "tcp") | ("17", "udp")
        ) || self.protocol.eq_ignore_ascii_case(protocol)
    }

    /// Returns whether it is a rule for ICMP, by name or number. Its two numbers are then a type and a
    /// code.
    pub(crate) fn is_icmp(&self) -> bool {
        let names = ["icmp", "icmpv6", "ipv6-icmp", "1", "58"];
        names
            .iter()
            .any(|name| self.protocol.eq_ignore_ascii_case(name))
    }

    /// Returns the ports that it opens; `None` if it does not apply to this transport.
    fn port_range(&self, transport: Transport) -> Option<(u16, u16)> {
        if !self.matches_protocol(transport.name()) {
            return None;
        }
        let Some((first, last)) = self.ports() else {
            return Some((0, u16::MAX));
        };
        let clamped = |port: i64| u16::try_from(port.clamp(0, u16::MAX.into())).unwrap_or_default();
        Some((clamped(first), clamped(last)))
    }

    /// Returns whether it allows a port.
    pub(crate) fn covers(&self, protocol: &str, port: i64) -> bool {
        self.matches_protocol(protocol)
            && self
                .ports()
                .is_none_or(|(first, last)| (first..=last).contains(&port))
    }

    /// Returns the first and last port; `None` for all.
    pub(crate) fn ports(&self) -> Option<(i64, i64)> {
        // For protocol -1 and the ports 0-0, AWS allows all ports.
        if self.protocol == "-1" {
            None
        } else {
            self.from_port.zip(self.to_port)
        }
    }

    /// Returns whether the other side is certainly the internet.
    pub(crate) fn is_world(&self) -> bool {
        matches!(&self.peer, RulePeer::Cidr(cidr) if is_internet(cidr))
    }

    /// Returns whether the other side is a network that overlaps a machine's subnets, if they are
    /// known.
    pub(crate) fn is_network_of(&self, machine: &PlannedMachine) -> bool {
        let known = !machine.networks.is_empty();
        matches!(&self.peer, RulePeer::Cidr(cidr) if known && may_contain_machine(cidr, machine))
    }
}

impl AwsCluster {
    /// Returns whether all security groups of a machine and all their rules are known. Then each port
    /// without a rule is closed.
    pub fn knows_rules_of(&self, machine: &PlannedMachine) -> bool {
        self.rules_are_whole
            && !machine.groups.is_empty()
            && machine
                .groups
                .iter()
                .all(|group| self.groups.contains_key(group))
    }

    /// Returns the rules that let TCP in at a port of a machine.
    pub(crate) fn rules_to(
        &self,
        to: &PlannedMachine,
        port: i64,
    ) -> impl Iterator<Item = &SecurityGroupRule> {
        self.rules.iter().filter(move |rule| {
            rule.direction == RuleDirection::Ingress
                && to.groups.contains(&rule.group)
                && rule.covers("tcp", port)
        })
    }

    /// Returns whether a rule allows one machine to reach a port of another one. Every rule for a
    /// network counts, because AWS chooses the addresses.
    pub(crate) fn opens(
        &self,
        from: &PlannedMachine,
        to: &PlannedMachine,
        protocol: &str,
        port: u16,
    ) -> bool {
        self.rules_between(RuleDirection::Ingress, to, from, |_, _| true)
            .any(|rule| rule.covers(protocol, port.into()))
    }

    /// Returns whether a rule allows one machine to send to a port of another one. A rule for a network
    /// counts if the network may contain the other machine.
    pub(crate) fn lets_out(
        &self,
        from: &PlannedMachine,
        to: &PlannedMachine,
        protocol: &str,
        port: u16,
    ) -> bool {
        self.rules_between(RuleDirection::Egress, from, to, may_contain_machine)
            .any(|rule| rule.covers(protocol, port.into()))
    }

    /// Returns whether one machine may reach a TCP port at the public address of another one. Such traffic leaves the VPC,
    /// so it also comes from a public address.
    pub fn may_reach_public_address(
        &self,
        from: &PlannedMachine,
        to: &PlannedMachine,
        port: u16,
    ) -> bool {
        for (direction, own, other) in [
            (RuleDirection::Egress, from, to),
            (RuleDirection::Ingress, to, from),
        ] {
            let address = other.equipment().public_address;
            let mut rules = self.rules_between(direction, own, other, |_, _| true);
            let is_open = rules.any(|rule| {
                rule.covers("tcp", port.into()) && may_match_public_address(&rule.peer, address)
            });
            if !is_open && self.knows_rules_of(own) {
                return false;
            }
        }
        to.equipment().public_address != PublicAddress::Absent
    }

    /// Returns a machine's rules for another machine, in one direction. `may_contain` returns whether a
    /// network may contain the other machine.
    fn rules_between<'a>(
        &'a self,
        direction: RuleDirection,
        own: &'a PlannedMachine,
        other: &'a PlannedMachine,
        may_contain: fn(&str, &PlannedMachine) -> bool,
    ) -> impl Iterator<Item = &'a SecurityGroupRule> {
        self.rules.iter().filter(move |rule| {
            let for_other = match &rule.peer {
                RulePeer::Group(group) => other.groups.contains(group),
                RulePeer::Cidr(cidr) => may_contain(cidr, other),
                RulePeer::Unknown(_) => true,
            };
            rule.direction == direction && own.groups.contains(&rule.group) && for_other
        })
    }

    /// Returns the ports of `to` that `from` cannot reach, because a rule is missing at either side.
    /// Returns `None` if not all rules are known.
    pub(crate) fn closed_ports(
        &self,
        from: &PlannedMachine,
        to: &PlannedMachine,
    ) -> Option<Vec<Ports>> {
        if !self.knows_rules_of(from) || !self.knows_rules_of(to) {
            return None;
        }
        let mut ports = Vec::new();
        for transport in Transport::ALL {
            let mut closed = Vec::new();
            for (direction, own, other) in [
                (RuleDirection::Ingress, to, from),
                (RuleDirection::Egress, from, to),
            ] {
                let open = self
                    .rules_between(direction, own, other, may_contain_machine)
                    .filter_map(|rule| rule.port_range(transport));
                closed.extend(gaps(open.collect()));
            }
            for (first, last) in merge_ranges(closed) {
                ports.push(Ports {
                    transport,
                    first,
                    last,
                });
            }
        }
        Some(ports)
    }

    /// Returns which ports of the agents are closed between which roles, e.g. `servers to clients:
    /// 4646/tcp, 4647/tcp`. Pairs with unknown rules are omitted.
    pub(crate) fn closed(&self) -> Vec<String> {
        let ports = [
            (Transport::Tcp, HTTP_PORT),
            (Transport::Tcp, RPC_PORT),
            (Transport::Tcp, SERF_PORT),
            (Transport::Udp, SERF_PORT),
        ];
        let roles = [Role::Server, Role::Client];
        let firsts = roles.map(|role| Some((role, self.of_role(role).next()?)));
        let mut closed = Vec::new();
        for &(from, sender) in firsts.iter().flatten() {
            for &(to, receiver) in firsts.iter().flatten() {
                let ranges = self.closed_ports(sender, receiver).unwrap_or_default();
                let mut ports = ports.to_vec();
                ports.retain(|(transport, port)| {
                    ranges.iter().any(|range| range.has(*transport, *port))
                });
                if !ports.is_empty() {
                    closed.push(closed_line(from, to, &ports));
                }
            }
        }
        closed
    }
}

/// Returns whether a network is the internet or a part of it, such as a half, and not the network of one owner. The
/// largest blocks that are assigned have 8 bits in IPv4, and 12 in IPv6.
pub(super) fn is_internet(cidr: &str) -> bool {
    let Some((address, bits)) = cidr.split_once('/') else {
        return false;
    };
    match (address.parse::<IpAddr>(), bits.parse::<u8>()) {
        (Ok(IpAddr::V4(_)), Ok(bits)) => bits < 8,
        // Public addresses are in `2000::/3`.
        (Ok(IpAddr::V6(address)), Ok(bits)) => match address.segments()[0] {
            0 => bits < 3,
            0x2000..0x4000 => bits < 12,
            _ => false,
        },
        _ => false,
    }
}

fn may_match_public_address(peer: &RulePeer, address: PublicAddress) -> bool {
    match peer {
        RulePeer::Group(_) => false,
        RulePeer::Unknown(expression) => !expression.ends_with(".cidr_block"),
        RulePeer::Cidr(cidr) if cidr.contains(':') => false,
        RulePeer::Cidr(cidr) if cidr.ends_with("/32") && address == PublicAddress::New => false,
        RulePeer::Cidr(cidr) => cidr.ends_with("/0") || !may_contain_private_addresses(cidr),
    }
}

/// Sorts ranges and merges those that overlap or touch.
fn merge_ranges(mut ranges: Vec<(u16, u16)>) -> Vec<(u16, u16)> {
    ranges.sort_unstable();
    let mut merged: Vec<(u16, u16)> = Vec::new();
    for (first, last) in ranges {
        match merged.last_mut() {
            Some(before) if first <= before.1.saturating_add(1) => before.1 = before.1.max(last),
            _ => merged.push((first, last)),
        }
    }
    merged
}

/// Returns the ports that are in no range. Port 0 is ignored.
fn gaps(ranges: Vec<(u16, u16)>) -> Vec<(u16, u16)> {
    let mut gaps = Vec::new();
    let mut next = Some(1);
    for (first, last) in merge_ranges(ranges) {
        if let Some(begin) = next.filter(|begin| *begin < first) {
            gaps.push((begin, first - 1));
        }
        next = next.and_then(|begin| last.checked_add(1).map(|after| after.max(begin)));
    }
    gaps.extend(next.map(|begin| (begin, u16::MAX)));
    gaps
}

/// Returns whether a network may contain a machine's address. If the machine's subnets are unknown,
/// each private address is possible.
fn may_contain_machine(cidr: &str, machine: &PlannedMachine) -> bool {
    match cidr.parse::<Subnet>() {
        Ok(cidr) if !machine.networks.is_empty() => {
            machine.networks.iter().any(|own| own.overlaps(cidr))
        }
        _ => may_contain_private_addresses(cidr),
    }
}

/// Returns whether a network may contain private addresses, which machines use among each other.
pub(super) fn may_contain_private_addresses(cidr: &str) -> bool {
    let Some((address, bits)) = cidr.split_once('/') else {
        return true;
    };
    match (address.parse::<IpAddr>(), bits) {
        (_, "0") | (Err(_), _) => true,
        (Ok(IpAddr::V4(ip)), _) => {
            ip.is_private() || (ip.octets()[0] == 100 && ip.octets()[1] & 0xc0 == 64)
        }
        (Ok(IpAddr::V6(_)), _) => false,
    }
}

/// Returns the security groups with their places.
pub(crate) fn groups(configuration: &TerraformConfiguration) -> BTreeMap<String, Site> {
    all_groups(configuration)
        .map(|group| (group.address.clone(), group.site.clone()))
        .collect()
}

/// Returns whether all rules are known.
pub(crate) fn are_all_rules_known(configuration: &TerraformConfiguration) -> bool {
    let mut groups = configuration.resources_of_type("aws_security_group");
    !groups.any(|group| group.is_unknown("ingress") || group.is_unknown("egress"))
        && !configuration.unevaluated.iter().any(may_hide_rules)
}

fn may_hide_rules(part: &UnevaluatedPart) -> bool {
    let several = part.address.ends_with("[*]")
        && (part.address.contains("security_group") || part.address.contains("module."));
    several || part.cause.why == Why::RemoteModule
}

pub(super) const GROUP_TYPES: [&str; 2] = ["aws_security_group", "aws_default_security_group"];

pub(super) fn all_groups(
    configuration: &TerraformConfiguration,
) -> impl Iterator<Item = &Resource> {
    let types = GROUP_TYPES.into_iter();
    types.flat_map(|kind| configuration.resources_of_type(kind))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_between_open_ranges_are_closed() {
        assert_eq!(gaps(vec![]), [(1, 65535)]);
        assert_eq!(gaps(vec![(0, 65535)]), []);
        assert_eq!(gaps(vec![(1, 65535), (22, 22)]), []);
        assert_eq!(
            gaps(vec![(4648, 4648), (4646, 4646), (4647, 4647)]),
            [(1, 4645), (4649, 65535)]
        );
        assert_eq!(
            gaps(vec![(20000, 32000), (22, 22), (21000, 21001)]),
            [(1, 21), (23, 19999), (32001, 65535)]
        );
        assert_eq!(
            merge_ranges(vec![(5, 9), (1, 4), (8, 20), (30, 30)]),
            [(1, 20), (30, 30)]
        );
    }

    #[test]
    fn a_network_that_is_too_large_for_one_owner_is_the_internet() {
        for cidr in [
            "0.0.0.0/0",
            "0.0.0.0/1",
            "128.0.0.0/1",
            "::/0",
            "::/1",
            "2000::/3",
        ] {
            assert!(is_internet(cidr), "{cidr}");
        }
        for cidr in ["10.0.0.0/8", "198.51.100.0/24", "fc00::/7", "2001:db8::/32"] {
            assert!(!is_internet(cidr), "{cidr}");
        }
    }

    #[test]
    fn public_networks_cannot_contain_private_addresses() {
        assert!(
            may_contain_private_addresses("0.0.0.0/0")
                && may_contain_private_addresses("10.0.0.0/8")
        );
        assert!(
            !may_contain_private_addresses("198.51.100.7/32")
                && !may_contain_private_addresses("2001:db8::/32")
        );
    }
}
