//! Rules about access to the internet, which a boot script needs to install programs.

use std::collections::BTreeMap;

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
    let mut kinds = configuration.resources.iter().map(|all| &all.id.kind);
    // AWS endpoints may be sufficient. Missing modules may contain routes.
    if kinds.any(|kind| kind == "aws_vpc_endpoint") || configuration.may_lack("aws_route_table") {
        return Vec::new();
    }
    per_machine(subject.machines(), |machine| {
        let command = command_that_needs_internet(machine)?;
        let why = machine.spots.iter().find_map(|possible| {
            closed(configuration, machine, &possible.subnet)
                .or_else(|| blocks_internet(configuration, &possible.subnet))
        })?;
        let message = format!("{why}, but the boot script needs the internet: `{command}`");
        Some((machine.site.clone(), message))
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

/// Where a subnet sends packets for the internet.
enum Route {
    Missing,
    InternetGateway,
    /// With the address of its resource.
    NatGateway(String),
}

/// Returns why a subnet has no access to the internet; `None` if it has, or may have.
fn closed(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
    subnet: &str,
) -> Option<String> {
    match route_of(configuration, subnet)? {
        Route::Missing => Some(format!("`{subnet}` has no route to the internet")),
        Route::InternetGateway
            if has_address(configuration, machine, configuration.resource(subnet)?) =>
        {
            None
        }
        Route::InternetGateway => Some(format!(
            "the machine has no public address, which the internet gateway of `{subnet}` requires"
        )),
        Route::NatGateway(address) => {
            let gateway = configuration.resource(&address)?;
            let its_subnet = reference(gateway, "subnet_id")?;
            match route_of(configuration, &its_subnet)? {
                Route::NatGateway(next) if next != address => None,
                Route::InternetGateway => None,
                Route::Missing | Route::NatGateway(_) => Some(format!(
                    "`{address}` is in `{its_subnet}` ({}), which has no route to an internet gateway",
                    gateway.site_of("subnet_id")
                )),
            }
        }
    }
}

/// Returns `None` if the route is unknown, or of another kind.
fn route_of(configuration: &TerraformConfiguration, subnet: &str) -> Option<Route> {
    let managed = |kind| configuration.resources_of_type(kind);
    let own = managed("aws_subnet").find(|resource| resource.address == subnet)?;
    let vpc = reference(own, "vpc_id")?;
    managed("aws_vpc").find(|resource| resource.address == vpc)?;
    // An association with an unknown subnet or table may belong to this subnet.
    let associated = managed("aws_route_table_association")
        .find(|association| addresses(association.field("subnet_id")).contains(&own.address));
    let table = match associated {
        Some(association) => reference(association, "route_table_id")?,
        None if managed("aws_route_table_association")
            .any(|association| is_unknown(association, "subnet_id"))
            || configuration.has("aws_main_route_table_association")
            || configuration.has("aws_default_route_table") =>
        {
            return None;
        }
        None => format!("{vpc}.main_route_table_id"),
    };
    let of_table = managed("aws_route_table").find(|resource| resource.address == table);
    let inline = of_table.and_then(|table| table.field("route"));
    if matches!(inline, Some(Value::Unknown(_))) {
        return None;
    }
    let inline = inline.and_then(Value::elements).unwrap_or_default();
    let inline = inline.iter().filter_map(Value::attributes);
    let routes = managed("aws_route").filter(|route| {
        let named = addresses(route.field("route_table_id"));
        let main = named
            .iter()
            .any(|name| name.starts_with(&vpc) && name.contains("route_table_id"));
        named.contains(&table)
            || (main && table.starts_with(&vpc))
            || is_unknown(route, "route_table_id")
    });
    let routes: Vec<_> = inline
        .chain(routes.map(|route| &route.value.attributes))
        .collect();
    // With IPv6, the machine may reach what it needs.
    if routes.iter().any(|route| is_ipv6_route(route)) {
        return None;
    }
    let Some(internet_route) = routes.into_iter().find(|route| is_ipv4_route(route)) else {
        return Some(Route::Missing);
    };
    let gateways = addresses(internet_route.get("gateway_id"));
    if gateways
        .iter()
        .any(|target| target.contains("internet_gateway"))
    {
        return Some(Route::InternetGateway);
    }
    let nat = addresses(internet_route.get("nat_gateway_id"))
        .into_iter()
        .next()?;
    Some(Route::NatGateway(nat))
}

/// Returns whether a route is for all IPv6 addresses.
fn is_ipv6_route(route: &BTreeMap<String, Value>) -> bool {
    let fields = ["ipv6_cidr_block", "destination_ipv6_cidr_block"].into_iter();
    let mut to = fields.filter_map(|name| route.get(name)?.to_text());
    to.any(|cidr| cidr == "::/0")
}

/// Returns whether a route is, or may be, for all IPv4 addresses.
fn is_ipv4_route(route: &BTreeMap<String, Value>) -> bool {
    ["cidr_block", "destination_cidr_block"]
        .iter()
        .find_map(|name| route.get(*name).filter(|value| **value != Value::Null))
        .is_some_and(|cidr| cidr.to_text().is_none_or(|cidr| cidr == "0.0.0.0/0"))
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
