//! Determines the availability zones of machines, and their subnets.

use rehearse_hcl::source::Site;
use rehearse_hcl::value::Value;
use rehearse_nomad::spec::Subnet;
use rehearse_terraform::TerraformConfiguration;
use rehearse_terraform::resource::Resource;
use serde::Serialize;

use crate::aws::machines::definition::MachineDefinition;
use crate::aws::{TerraformFact, addresses};
use crate::lists::joined;

/// A subnet of the configuration that may contain a machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PossibleSubnet {
    /// Its address.
    pub subnet: String,
    /// Its availability zone, if known.
    pub zone: Option<String>,
}

impl std::fmt::Display for PossibleSubnet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.zone {
            Some(zone) => write!(f, "{} ({zone})", self.subnet),
            None => f.write_str(&self.subnet),
        }
    }
}

/// Where a machine is in the network: its possible subnets and their address ranges.
pub(crate) struct MachineLocation {
    pub place: TerraformFact<String>,
    /// Its possible subnets; empty if any of them is not in the configuration.
    pub possible_subnets: Vec<PossibleSubnet>,
    /// The networks of these subnets; empty if any of them is unknown.
    pub networks: Vec<Subnet>,
}

impl MachineLocation {
    pub(crate) fn of(
        configuration: &TerraformConfiguration,
        resource: &Resource,
        definition: &MachineDefinition<'_>,
    ) -> Self {
        let paths = [
            "availability_zone",
            "subnet_id",
            "vpc_zone_identifier",
            "availability_zones",
        ];
        let own = paths
            .iter()
            .find_map(|path| Some((resource.given(path)?, resource.site_of(path))));
        let place = match own {
            Some((value, site)) => place_fact(value, &site),
            None => definition.text(&[
                "placement[0].availability_zone",
                "network_interfaces[0].subnet_id",
            ]),
        };
        let named = ["subnet_id", "vpc_zone_identifier"];
        let named = named.iter().find_map(|path| resource.field(path));
        let subnets: Option<Vec<&Resource>> = addresses(named)
            .into_iter()
            .map(|address| subnet(configuration, &address))
            .collect();
        let subnets = subnets.unwrap_or_default();
        let possible_subnets = subnets
            .iter()
            .map(|subnet| PossibleSubnet {
                subnet: subnet.address.clone(),
                zone: subnet.text("availability_zone"),
            })
            .collect();
        let networks: Option<Vec<Subnet>> = subnets
            .iter()
            .map(|subnet| subnet.text("cidr_block")?.parse().ok())
            .collect();
        Self {
            place,
            possible_subnets,
            networks: networks.unwrap_or_default(),
        }
    }
}

fn subnet<'c>(configuration: &'c TerraformConfiguration, address: &str) -> Option<&'c Resource> {
    let named = configuration.resource(address);
    named.filter(|resource| resource.id.kind == "aws_subnet")
}

/// Converts a value, or all elements of a list.
fn place_fact(value: &Value, site: &Site) -> TerraformFact<String> {
    let Some(elements) = value.elements() else {
        return TerraformFact::text(Some(value), site);
    };
    let facts = Vec::from_iter(
        elements
            .iter()
            .map(|part| TerraformFact::text(Some(part), site)),
    );
    let texts = facts.iter().map(|fact| match fact {
        TerraformFact::Unknown { expression, .. } => expression.clone(),
        other => other.to_string(),
    });
    match &facts[..] {
        [] => TerraformFact::Absent,
        all if all.iter().all(|fact| fact.known().is_some()) => {
            TerraformFact::new(joined(texts, ", "), site)
        }
        _ => TerraformFact::unknown(&joined(texts, ", "), site),
    }
}
