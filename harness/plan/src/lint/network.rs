//! Rules about access to the internet, which a boot script needs to install programs.

use std::collections::BTreeMap;
use std::net::IpAddr;

use regex::regex;
use rehearse_hcl::value::Value;
use rehearse_terraform::TerraformConfiguration;
use rehearse_terraform::resource::Resource;

use super::subject::{Subject, per_machine};
use super::{Hit, LintImpact, LintSeverity, Rule, commands};
use crate::aws::{PlannedMachine, addresses, blocks_internet, reference};

pub(super) const RULES: &[Rule] = &[Rule {
    id: "no-way-out",
    severity: LintSeverity::Error,
    effect: LintImpact::Start,
    why: "the boot script downloads from the internet. Without access, it fails or hangs, and no agent starts",
    mend: "route `0.0.0.0/0` of the subnet to a NAT gateway, or to an internet gateway with a public address for the machine. A network ACL must also let the replies in. Or use an image that contains everything",
    check: machines_without_internet,
}];

fn machines_without_internet(subject: &Subject<'_>) -> Vec<Hit> {
    let configuration = subject.configuration;
    // AWS endpoints may be sufficient.
    if configuration.has("aws_vpc_endpoint") || configuration.may_lack("aws_vpc_endpoint") {
        return Vec::new();
    }
    per_machine(subject.machines(), |machine| {
        let command = command_that_needs_internet(machine)?;
        let why = machine.spots.iter().find_map(|possible| {
            match way_out(configuration, machine, &possible.subnet) {
                WayOut::Closed(why) => Some(why),
                WayOut::Open | WayOut::Unknown => blocks_internet(configuration, &possible.subnet),
            }
        })?;
        let message = format!("{why}, but the boot script needs the internet: `{command}`");
        Some((machine.site.clone(), message))
    })
}

/// Returns whether a machine needs the internet, and it is not known whether its subnet leads there.
pub(super) fn has_unknown_route(subject: &Subject<'_>) -> bool {
    subject.machines().iter().any(|machine| {
        let mut ways = machine
            .spots
            .iter()
            .map(|possible| way_out(subject.configuration, machine, &possible.subnet));
        ways.any(|way| way == WayOut::Unknown) && command_that_needs_internet(machine).is_some()
    })
}

/// Returns the first command of a machine that needs the internet.
fn command_that_needs_internet(machine: &PlannedMachine) -> Option<String> {
    // Commands that need the internet: package managers, and downloads from other machines.
    let needs_internet = regex!(
        r"\b(?:apt|apt-get|yum|dnf|snap|pip3?)\b.*\b(?:install|update)\b|\b(?:curl|wget|git clone)\b.*\bhttps?://(?<host>[\w.-]+)"
    );
    let of_local_files =
        regex!(r"--no-index|\binstall(?: -\S+)*(?: \.?/\S+\.(?:deb|rpm|whl))+(?: -\S+)*$");
    let all = commands::all_commands(machine);
    if all.to_lowercase().contains("_proxy") {
        return None;
    }
    let inside = ["169.254.169.254", "127.0.0.1", "localhost"];
    let programs = [
        &commands::PACKAGE_MANAGERS[..],
        &commands::DOWNLOADERS,
        &["snap", "pip", "pip3", "git"],
    ]
    .concat();
    for line in &commands::running(machine, &programs) {
        if let Some(captures) = needs_internet.captures(line)
            && !of_local_files.is_match(line)
            && captures
                .name("host")
                .is_none_or(|host| !inside.contains(&host.as_str()))
        {
            return Some(line.trim().chars().take(80).collect());
        }
    }
    None
}

/// Whether a machine reaches the internet.
#[derive(PartialEq)]
enum WayOut {
    Open,
    /// Each table and route on the way was read. The text says what is missing.
    Closed(String),
    Unknown,
}

/// The arguments of a route.
type Route = BTreeMap<String, Value>;

fn way_out(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
    subnet: &str,
) -> WayOut {
    let missing = format!("`{subnet}` has no route to the internet");
    best_way(configuration, subnet, missing, |route| {
        if let Some(gateway) = addresses(route.get("nat_gateway_id")).first() {
            return way_of_nat_gateway(configuration, gateway);
        }
        match configuration.resource(subnet) {
            _ if !leads_to_internet_gateway(route) => WayOut::Unknown,
            Some(own) if !has_address(configuration, machine, own) => WayOut::Closed(format!(
                "the machine has no public address, which the internet gateway of `{subnet}` requires"
            )),
            _ => WayOut::Open,
        }
    })
}

fn way_of_nat_gateway(configuration: &TerraformConfiguration, address: &str) -> WayOut {
    let Some(gateway) = configuration.resource(address) else {
        return WayOut::Unknown;
    };
    let Some(subnet) = reference(gateway, "subnet_id") else {
        return WayOut::Unknown;
    };
    let missing = format!(
        "`{address}` is in `{subnet}` ({}), which has no route to an internet gateway",
        gateway.site_of("subnet_id")
    );
    best_way(configuration, &subnet, missing.clone(), |route| {
        if leads_to_internet_gateway(route) {
            WayOut::Open
        } else if addresses(route.get("nat_gateway_id")) == [address] {
            WayOut::Closed(missing.clone())
        } else {
            WayOut::Unknown
        }
    })
}

/// Returns the best of the ways that `follow` finds for a subnet's routes to public addresses. `missing` says that it has
/// no such route.
fn best_way(
    configuration: &TerraformConfiguration,
    subnet: &str,
    missing: String,
    follow: impl Fn(&Route) -> WayOut,
) -> WayOut {
    let Some(routes) = routes_of(configuration, subnet) else {
        return WayOut::Unknown;
    };
    let mut best = WayOut::Closed(missing);
    for route in routes {
        let way = match destination(route) {
            Destination::Private => continue,
            Destination::Ipv6 => WayOut::Unknown,
            Destination::Everywhere => follow(route),
            // The machine may need other addresses than these.
            Destination::Other => match follow(route) {
                WayOut::Open => WayOut::Unknown,
                way => way,
            },
        };
        match way {
            WayOut::Open => return way,
            _ if best == WayOut::Unknown => {}
            _ => best = way,
        }
    }
    best
}

fn leads_to_internet_gateway(route: &Route) -> bool {
    let gateways = addresses(route.get("gateway_id"));
    gateways
        .iter()
        .any(|target| target.contains("internet_gateway"))
}

/// The addresses that a route is for.
enum Destination {
    /// `0.0.0.0/0`.
    Everywhere,
    Private,
    /// Public IPv6 addresses, with which a machine needs no public IPv4 address.
    Ipv6,
    /// Some public addresses, a prefix list, or an unknown value.
    Other,
}

fn destination(route: &Route) -> Destination {
    let given = |names: [&str; 2]| {
        let mut values = names.into_iter().filter_map(|name| route.get(name));
        values.find(|value| **value != Value::Null && value.as_str() != Some(""))
    };
    let ipv6 = given(["ipv6_cidr_block", "destination_ipv6_cidr_block"]);
    let cidr = given(["cidr_block", "destination_cidr_block"])
        .or(ipv6)
        .and_then(Value::as_str);
    let address = cidr.and_then(|cidr| cidr.split_once('/')?.0.parse().ok());
    match address {
        _ if cidr == Some("0.0.0.0/0") => Destination::Everywhere,
        Some(IpAddr::V4(address)) if address.is_private() => Destination::Private,
        Some(IpAddr::V6(address)) if address.is_unique_local() => Destination::Private,
        _ if ipv6.is_some() => Destination::Ipv6,
        _ => Destination::Other,
    }
}

/// Returns the routes of a subnet, or `None` if it may have more.
fn routes_of<'c>(
    configuration: &'c TerraformConfiguration,
    subnet: &str,
) -> Option<Vec<&'c Route>> {
    // A missing module or an unknown `count` may hide routes, tables and associations.
    if configuration.may_lack("_route") || configuration.has("aws_vpn_gateway_route_propagation") {
        return None;
    }
    let table = table_of(configuration, subnet)?;
    let mut routes = Vec::new();
    if let Some(block) = configuration.resource(&table) {
        if block.given("propagating_vgws").is_some() {
            return None;
        }
        if let Some(inline) = block.given("route") {
            for route in inline.elements()? {
                routes.push(route.attributes()?);
            }
        }
    }
    for route in configuration.resources_of_type("aws_route") {
        let owner =
            reference(route, "route_table_id").and_then(|name| known_table(configuration, &name));
        // A route of an unknown table may belong to this one.
        if owner.is_none_or(|owner| owner == table) {
            routes.push(&route.value.attributes);
        }
    }
    Some(routes)
}

/// Returns the route table of a subnet, if the configuration creates both.
fn table_of(configuration: &TerraformConfiguration, subnet: &str) -> Option<String> {
    let managed = |kind| configuration.resources_of_type(kind);
    let own = managed("aws_subnet").find(|resource| resource.address == subnet)?;
    let vpc = reference(own, "vpc_id")?;
    managed("aws_vpc").find(|resource| resource.address == vpc)?;

    let associated = managed("aws_route_table_association")
        .find(|association| addresses(association.field("subnet_id")).contains(&own.address));
    let table = match associated {
        Some(association) => reference(association, "route_table_id")?,
        // An association with an unknown subnet may belong to this one.
        None if managed("aws_route_table_association")
            .any(|association| is_unknown(association, "subnet_id"))
            || configuration.has("aws_main_route_table_association") =>
        {
            return None;
        }
        None => format!("{vpc}.main_route_table_id"),
    };
    known_table(configuration, &table)
}

/// Returns the address of a table's block, or the name of a VPC's default table if that has no block. Returns `None` if the
/// configuration does not create the table.
fn known_table(configuration: &TerraformConfiguration, name: &str) -> Option<String> {
    let Some(vpc) = vpc_of_default_table(name) else {
        let table = configuration
            .resource(name)
            .filter(|table| !table.id.data)?;
        return Some(table.address.clone());
    };
    for table in configuration.resources_of_type("aws_default_route_table") {
        if vpc_of_default_table(&reference(table, "default_route_table_id")?)? == vpc {
            return Some(table.address.clone());
        }
    }
    Some(format!("{vpc}.default_route_table_id"))
}

fn vpc_of_default_table(name: &str) -> Option<&str> {
    name.strip_suffix(".main_route_table_id")
        .or_else(|| name.strip_suffix(".default_route_table_id"))
}

/// Returns whether a field has no known value.
fn is_unknown(resource: &Resource, field: &str) -> bool {
    let named = addresses(resource.field(field));
    named.is_empty()
        || named
            .iter()
            .any(|name| name.contains(['(', '?', ' ']) || !name.contains('.'))
}

/// Returns whether a machine has, or may have, a public address.
fn has_address(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
    subnet: &Resource,
) -> bool {
    let mut resources = configuration.resources.iter();
    if resources.any(|resource| !resource.id.data && resource.id.kind.starts_with("aws_eip")) {
        return true;
    }
    let fields = [
        "associate_public_ip_address",
        "network_interfaces[0].associate_public_ip_address",
    ];
    let blocks = machine.launch_template.iter().chain([&machine.address]);
    let mut flags = Vec::new();
    for block in blocks.filter_map(|address| configuration.resource(address)) {
        flags.extend(fields.iter().filter_map(|field| flag(block, field)));
    }
    if flags.is_empty() {
        return flag(subnet, "map_public_ip_on_launch") == Some(true);
    }
    flags.contains(&true)
}

/// Returns whether a field may be true, or `None` if it is not set.
fn flag(resource: &Resource, field: &str) -> Option<bool> {
    // An unknown value may be true.
    Some(resource.given(field)?.as_bool().unwrap_or(true))
}
