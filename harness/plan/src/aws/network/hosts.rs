//! Gives each machine an address for use in user data: the one in the configuration, or a placeholder
//! for the one that AWS chooses. So an address in an agent's configuration identifies the machine.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use rehearse_hcl::value::Value;
use rehearse_nomad::spec::{PLACEHOLDER_ADDRESS, Role, member_address, public_address};
use rehearse_terraform::{Resource, TerraformConfiguration};

use crate::aws::machines::definition::MachineDefinition;
use crate::aws::{AwsCluster, PlannedMachine, TerraformFact, addresses, causes, reference};
use crate::lists::joined;

/// Whether a machine has a public address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PublicAddress {
    Absent,
    /// AWS chooses a new one, so no rule can name it in advance.
    New,
    #[default]
    Possible,
}

impl PublicAddress {
    pub(crate) fn of(configuration: &TerraformConfiguration, machine: &PlannedMachine) -> Self {
        if may_get_elastic_address(configuration, machine) {
            return Self::Possible;
        }
        let Some(resource) = configuration.resource(&machine.address) else {
            return Self::Possible;
        };
        let definition = MachineDefinition::of(resource, false, configuration);
        let paths = [
            "associate_public_ip_address",
            "network_interfaces[0].associate_public_ip_address",
        ];
        let mut flags = Vec::new();
        match definition.fact(&paths, Value::as_bool) {
            TerraformFact::Absent => {
                for spot in &machine.spots {
                    let subnet = configuration
                        .resource(&spot.subnet)
                        .filter(|subnet| !subnet.id.data);
                    let flag = subnet.map(|subnet| subnet.field("map_public_ip_on_launch"));
                    flags.push(flag.and_then(|flag| flag.map_or(Some(false), Value::as_bool)));
                }
            }
            flag => flags.push(flag.known().copied()),
        }
        flags.dedup();
        match flags[..] {
            [Some(true)] => Self::New,
            [Some(false)] => Self::Absent,
            _ => Self::Possible,
        }
    }
}

fn may_get_elastic_address(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
) -> bool {
    for (kind, field) in [
        ("aws_eip", "instance"),
        ("aws_eip", "network_interface"),
        ("aws_eip_association", "instance_id"),
        ("aws_eip_association", "network_interface_id"),
    ] {
        for owner in configuration
            .resources_of_type(kind)
            .flat_map(|eip| addresses(eip.field(field)))
        {
            let is_instance = configuration
                .resource(&owner)
                .is_some_and(|owner| owner.id.kind == "aws_instance");
            if owner == machine.address || !is_instance {
                return true;
            }
        }
    }
    machine.user_data.words().mention(&["associate-address"]) || configuration.may_lack("aws_eip")
}

/// Returns the address of each machine. The keys are addresses in the configuration.
pub(crate) fn hosts(
    configuration: &TerraformConfiguration,
    machines: &[PlannedMachine],
) -> BTreeMap<String, String> {
    let mut hosts = BTreeMap::new();
    for (number, machine) in (0..).zip(machines) {
        let resource = configuration.resource(&machine.address);
        let configured = resource.and_then(|resource| configured_address(configuration, resource));
        let host = configured.unwrap_or_else(|| placeholder_address(number).to_string());
        hosts.insert(machine.address.clone(), host);
    }
    hosts
}

/// Returns an address from the range for documentation, or from the larger one for benchmarks if there
/// are many machines.
fn placeholder_address(number: u32) -> Ipv4Addr {
    let first: Ipv4Addr = PLACEHOLDER_ADDRESS.parse().expect("it is an address");
    match number {
        0..240 => Ipv4Addr::from_bits(first.to_bits() + number),
        _ => Ipv4Addr::from_bits(Ipv4Addr::new(198, 18, 0, 0).to_bits() + number),
    }
}

/// Returns the address that the configuration sets for a machine or its network interface.
fn configured_address(
    configuration: &TerraformConfiguration,
    machine: &Resource,
) -> Option<String> {
    machine
        .text("private_ip")
        .or_else(|| interface_address(configuration, machine))
        .filter(|address| address.parse::<Ipv4Addr>().is_ok())
}

/// Returns the private address of the network interface that is attached to a machine.
fn interface_address(configuration: &TerraformConfiguration, machine: &Resource) -> Option<String> {
    let address = reference(machine, "network_interface[0].network_interface_id").or(reference(
        machine,
        "primary_network_interface[0].network_interface_id",
    ));
    let interface = configuration.resource(&address?)?;
    interface
        .text("private_ips[0]")
        .or(interface.text("private_ip"))
}

impl AwsCluster {
    /// Returns the machine that has this made-up public address, or a member of its group.
    pub fn machine_with_public_address(&self, address: Ipv4Addr) -> Option<&PlannedMachine> {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for machine in &self.machines {
            let host = self.hosts.get(&machine.address)?.parse().ok()?;
            let number = counts.entry(&machine.address).or_default();
            if public_address(member_address(host, *number)) == address {
                return Some(machine);
            }
            *number += 1;
        }
        None
    }

    /// Gives the servers the addresses that are named in the agents' configurations and that no machine has. This is
    /// only done if the configuration sets the servers' addresses in a network that only AWS knows, or if commands
    /// write the addresses into files of the configuration. Returns a note about it.
    pub fn match_addresses(&mut self, configuration: &TerraformConfiguration) -> Option<String> {
        let mut open = Vec::new();
        for server in self.of_role(Role::Server) {
            if let Some(resource) = configuration.resource(&server.address)
                && (resource.is_unknown("private_ip") || stores_address(resource))
            {
                open.push(server.address.clone());
            }
        }
        let mut named: Vec<String> = Vec::new();
        for (text, _) in self
            .machines
            .iter()
            .flat_map(|machine| machine.agent.joins())
        {
            let address = text.split(':').next().unwrap_or_default().to_owned();
            if self.is_free_address(&address) && !named.contains(&address) {
                named.push(address);
            }
        }
        let pairs: Vec<(String, String)> = open.into_iter().zip(named).collect();
        if pairs.is_empty() {
            return None;
        }
        let texts = joined(
            pairs
                .iter()
                .map(|(machine, host)| format!("`{host}` for `{machine}`")),
            ", ",
        );
        self.hosts.extend(pairs);
        Some(format!(
            "the servers' addresses are only known after `terraform apply`: assuming the addresses that the agents try to join: {texts}"
        ))
    }

    /// Whether a machine could have this address, and none has it yet.
    fn is_free_address(&self, address: &str) -> bool {
        let Ok(ip) = address.parse::<Ipv4Addr>() else {
            return false;
        };
        !ip.is_loopback()
            && !ip.is_unspecified()
            && self.machine_with_public_address(ip).is_none()
            && !self.hosts.values().any(|host| host == address)
    }
}

/// Returns whether a command on the machine that runs Terraform gets the machine's address, e.g. to write it into a
/// script that is copied later.
fn stores_address(machine: &Resource) -> bool {
    let commands = machine.provisioners.iter().zip(&machine.provisioned);
    let mut commands = commands.filter(|((kind, _), _)| kind == "local-exec");
    commands.any(|(_, arguments)| {
        causes(arguments.values())
            .any(|cause| cause.what == format!("{}.private_ip", machine.address))
    })
}

/// Returns values for the attributes that AWS fills in, so that user data contains the machine's
/// address. This includes elastic addresses.
pub(crate) fn assumptions(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
) -> Vec<(String, String)> {
    let mut all = Vec::new();
    for resource in configuration.managed() {
        let owner = match resource.id.kind.as_str() {
            "aws_eip" => machine_of_elastic_address(configuration, resource).unwrap_or_default(),
            _ => resource.address.clone(),
        };
        let Some(Ok(host)) = cluster
            .hosts
            .get(&owner)
            .map(|host| host.parse::<Ipv4Addr>())
        else {
            continue;
        };
        let is_public = cluster.machine(&owner).is_none_or(|machine| {
            PublicAddress::of(configuration, machine) != PublicAddress::Absent
        });
        for (name, address, exists) in [
            ("private_ip", host, true),
            ("private_dns", host, true),
            ("public_ip", public_address(host), is_public),
            // Inside a VPC, the public name leads to the private address.
            ("public_dns", host, is_public),
        ] {
            if resource.text(name).is_none() {
                let value = format!("\"{}\"", joined(exists.then_some(address), ""));
                all.push((format!("{}.{name}", resource.address), value));
            }
        }
    }
    all
}

/// Returns the machine that an elastic address belongs to.
fn machine_of_elastic_address(
    configuration: &TerraformConfiguration,
    eip: &Resource,
) -> Option<String> {
    let mut all = configuration.resources_of_type("aws_eip_association");
    let own = all.find(|other| reference(other, "allocation_id").as_ref() == Some(&eip.address));
    reference(eip, "instance").or_else(|| reference(own?, "instance_id"))
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use crate::aws::AwsCluster;

    #[test]
    fn machines_have_the_addresses_that_agents_look_for() {
        let text = r##"
data "aws_subnet" "a" {}
resource "aws_instance" "server" {
  count      = 2
  private_ip = cidrhost(data.aws_subnet.a.cidr_block, 10 + count.index)
  user_data  = <<-X
    #!/bin/sh
    cat > /etc/nomad.d/a.hcl <<Y
    server {
      enabled = true
      retry_join = ["10.0.0.10", "10.0.0.11:4648", "127.0.0.1"]
    }
    Y
  X
}
"##;
        let dir = tempfile::tempdir().unwrap();
        let note_for = |text: &str| {
            std::fs::write(dir.path().join("main.tf"), text).unwrap();
            let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
            let mut cluster = AwsCluster::of(&configuration, dir.path());
            let note = cluster.match_addresses(&configuration);
            (
                note.is_some(),
                cluster.hosts.into_values().collect::<Vec<_>>(),
            )
        };
        let expected = ["10.0.0.10", "10.0.0.11"].map(str::to_owned).to_vec();
        assert_eq!(note_for(text), (true, expected));
        let command = "provisioner \"local-exec\" {\n    command = \"echo ${self.private_ip} >> list\"\n  }\n  ami";
        assert!(note_for(&text.replace("private_ip", command)).0);
        // Without `private_ip`, no machine has these addresses.
        let (noted, hosts) = note_for(&text.replace("private_ip", "ami"));
        assert!(
            !noted && !hosts.contains(&"10.0.0.10".to_owned()),
            "{hosts:?}"
        );
    }

    #[test]
    fn user_data_contains_the_addresses_of_machines() {
        let text = r##"
resource "aws_instance" "server" {
  count = 2
}
resource "aws_instance" "fixed" {
  private_ip = "10.0.0.9"
}
resource "aws_network_interface" "own" {
  private_ips = ["10.0.0.8"]
}
resource "aws_instance" "by_interface" {
  network_interface {
    network_interface_id = aws_network_interface.own.id
    device_index         = 0
  }
}
resource "aws_eip" "a" {
  instance = aws_instance.fixed.id
}
resource "aws_instance" "reader" {
  user_data = <<-X
    #!/bin/sh
    echo ${join(" ", aws_instance.server[*].private_ip)} ${aws_instance.server.1.private_ip}
    echo ${aws_instance.fixed.private_ip} ${aws_eip.a.public_ip}
  X
}
"##;
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let inputs = VariableInputs::default();
        let configuration = read(dir.path(), &inputs).unwrap();
        let mut cluster = AwsCluster::of(&configuration, dir.path());
        cluster.fill_in_placeholders(dir.path(), &inputs);
        let host = |name: &str| cluster.hosts[&format!("aws_instance.{name}")].as_str();
        assert_eq!(
            [host("fixed"), host("by_interface")],
            ["10.0.0.9", "10.0.0.8"]
        );
        let (first, second) = (host("server[0]"), host("server[1]"));
        assert_ne!(first, second);
        let mut machines = cluster.machines.iter();
        let reader = machines
            .find(|machine| machine.address.ends_with("reader"))
            .unwrap();
        let expected =
            format!("#!/bin/sh\necho {first} {second} {second}\necho 10.0.0.9 198.19.10.9\n");
        assert_eq!(
            reader.user_data.stood_in.as_deref(),
            Some(expected.as_str())
        );
    }
}
