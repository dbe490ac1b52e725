//! Converts the agents of a configuration so that they can run elsewhere: their names, roles and all
//! keys of their configuration, each with its place in the source.
//!
//! If the user data was executed, the agent's configuration is what that produced; values that only AWS
//! provides are unknown. Otherwise the configuration is parsed from the text of the user data; values
//! that the shell inserts are unknown. An unknown value is an error, except for secrets and addresses,
//! which are replaced anyway.

pub(super) mod regions;
pub(super) mod separate;

use std::collections::BTreeSet;
use std::path::Path;

use rehearse_hcl::source::Site;
use rehearse_hcl::value::Cause;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{
    Adopted, AdoptedSetting, Adoption, AgentName, Filter, HTTP_PORT, RPC_PORT, Role, SERF_PORT,
    Subnet,
};
use rehearse_terraform::{TerraformConfiguration, without_keys};

use super::machines::is_module_or_machine;
use super::network::cloud::cloud_join;
use super::network::joining::find_setting;
use super::user_data::parts;
use super::{AgentConfigEntry, AwsCluster, PlannedMachine};
use crate::lists::{grouped, machine_and_others, quoted};

/// Why agents cannot run elsewhere. Contains all problems.
#[derive(Debug, thiserror::Error)]
#[error("{}", .problems.join("\nerror: "))]
pub struct AdoptError {
    pub problems: Vec<String>,
}

/// Agents, and the settings that they share.
#[derive(Clone, Debug, PartialEq)]
pub struct Agents {
    /// The agents.
    pub adoption: Adoption,
    /// Nomad's region.
    pub region: String,
    /// Nomad's datacenter.
    pub datacenter: String,
}

/// Returns whether a text has a part that only the machine's shell can replace: `$NAME`, `${NAME}`, `$(command)`.
pub(super) fn needs_shell(text: &str) -> bool {
    regex::regex!(r"\$[A-Za-z_({]|`").is_match(text)
}

/// Keys whose values are always replaced.
const REPLACED: &[&str] = &[
    "server.encrypt",
    "tls.ca_file",
    "tls.cert_file",
    "tls.key_file",
    "data_dir",
];

/// Returns the agents of a configuration. Its groups must have been expanded with
/// [`AwsCluster::count_out`]. `source` is its name in reports.
///
/// Fails if an agent's configuration is not completely known, or the agents would not use the usual ports.
pub fn adopt(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
    source: &Path,
) -> Result<Agents, AdoptError> {
    let (mut found, mut agents) = (Vec::new(), Vec::new());
    for machine in &cluster.machines {
        let problems = problems_of(machine);
        if let Some(role) = machine.role.filter(|_| problems.is_empty()) {
            agents.push(adopted(cluster, machine, role));
        }
        for (site, what) in problems {
            found.push((what, (machine, site)));
        }
    }
    let mut problems = Vec::from_iter(grouped(found).into_iter().map(shared_problem));
    agents.sort_by_key(|agent| agent.role);
    let has_server = if problems.is_empty() {
        agents.iter().any(|agent| agent.role == Role::Server)
    } else {
        cluster
            .machines
            .iter()
            .any(|machine| machine.role != Some(Role::Client))
    };
    if !has_server {
        problems.insert(0, no_server_message(configuration, cluster, source));
    }
    let region = common_region(&agents, &mut problems);
    if !problems.is_empty() {
        return Err(AdoptError { problems });
    }
    let adoption = Adoption {
        source: source.display().to_string(),
        prefer: preferred_network(configuration),
        closed_there: cluster.closed(),
        filters: filters(cluster),
        cloud: cloud_join(configuration, cluster),
        agents,
        ..Adoption::default()
    };
    // If clients are in several datacenters, the first one is used for requests to the cluster.
    let all = adoption.agents.iter();
    let mut clients = all
        .clone()
        .filter(|agent| agent.role == Role::Client)
        .chain(all);
    let datacenter = clients.find_map(|agent| setting_text(agent, "datacenter"));
    Ok(Agents {
        adoption,
        region,
        datacenter: datacenter.unwrap_or_else(|| "dc1".to_owned()),
    })
}

/// Returns the message that there is no server, with the blocks that may create one but could not be
/// evaluated.
fn no_server_message(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
    source: &Path,
) -> String {
    if let Some(why) = super::text::not_downloaded(cluster) {
        return format!("found no server in `{}`: {why}", source.display());
    }
    let mut text = format!("`{}` has no server", source.display());
    if cluster.of_role(Role::Client).next().is_some() {
        text += ", only clients: another configuration must create their servers";
    }
    if let Some(provider) = other_cloud(configuration).filter(|_| cluster.machines.is_empty()) {
        text += &format!(": it creates machines with the provider `{provider}`, not on AWS");
    }
    if let Some(switch) = switched_off(configuration) {
        text += &format!(": variable `{switch}` switches it off (`--var {switch}=true`)");
    }
    let uncounted = super::text::uncounted(cluster);
    if !uncounted.is_empty() {
        text += &format!(
            "; cannot determine which machines are created by {uncounted} (`terraform init` downloads modules)"
        );
    }
    let errors = cluster
        .unevaluated
        .iter()
        .filter(|part| part.cause.why.is_error() && is_module_or_machine(&part.address));
    for part in errors.take(LISTED_ERRORS_MAX) {
        let cause = &part.cause;
        text += &format!(
            "\n  and: {}: `{}`: {}",
            cause.site.exact(),
            part.address,
            cause.what
        );
    }
    text
}

/// Resources that create machines on other clouds.
const OTHER_MACHINES: &[&str] = &[
    "azurerm_linux_virtual_machine",
    "azurerm_linux_virtual_machine_scale_set",
    "azurerm_virtual_machine",
    "digitalocean_droplet",
    "google_compute_instance",
    "google_compute_instance_template",
    "hcloud_server",
    "ibm_is_instance",
    "libvirt_domain",
    "linode_instance",
    "oci_core_instance",
    "openstack_compute_instance_v2",
    "proxmox_vm_qemu",
    "scaleway_instance_server",
    "vsphere_virtual_machine",
    "vultr_instance",
];

/// Returns the provider of another cloud with which the configuration creates machines, e.g. `google`.
fn other_cloud(configuration: &TerraformConfiguration) -> Option<&str> {
    let mut kinds = configuration
        .resources
        .iter()
        .map(|resource| &resource.id.kind);
    let machine = kinds.find(|kind| OTHER_MACHINES.contains(&kind.as_str()))?;
    machine.split('_').next()
}

/// Returns the variable that seems to switch off Nomad, e.g. `nomad_enabled`.
fn switched_off(configuration: &TerraformConfiguration) -> Option<&String> {
    let words = ["enable", "create", "deploy", "install", "use_"];
    for (name, variable) in &configuration.variables {
        let is_switch = name.contains("nomad") && words.iter().any(|word| name.contains(word));
        if is_switch && variable.value.as_bool() == Some(false) {
            return Some(name);
        }
    }
    None
}

/// How many errors are listed as possible reasons for a missing server.
const LISTED_ERRORS_MAX: usize = 3;

/// Returns one message for all machines that have a problem.
fn shared_problem((what, mut machines): (String, Vec<(&PlannedMachine, Site)>)) -> String {
    machines.dedup_by_key(|(machine, _)| machine.address.clone());
    let (first, site) = &machines[0];
    let names = machine_and_others(&first.address, machines.len());
    let mut line = format!("{site}: {names}: {what}");
    if first.agent.is_unseen() {
        let address = match machines.len() {
            1 => first.address.clone(),
            _ => without_keys(&first.address),
        };
        line += &format!(
            " ({} if it runs no agent)",
            UserOption::LeaveOut.with(address)
        );
    }
    line
}

/// Returns the ports that each machine closes to each other machine, if all rules are known.
fn filters(cluster: &AwsCluster) -> Vec<Filter> {
    let mut filters = Vec::new();
    for to in &cluster.machines {
        for from in &cluster.machines {
            if !std::ptr::eq(from, to)
                && let Some(closed) = cluster.closed_ports(from, to)
                && !closed.is_empty()
            {
                filters.push(Filter {
                    to: agent_name(to),
                    from: agent_name(from),
                    closed,
                });
            }
        }
    }
    filters
}

fn agent_name(machine: &PlannedMachine) -> AgentName {
    AgentName(machine.name.known().cloned().unwrap_or_default())
}

/// Returns why a machine's agent cannot run elsewhere.
fn problems_of(machine: &PlannedMachine) -> Vec<(Site, String)> {
    let (agent, mut problems) = (&machine.agent, Vec::new());
    if agent.is_unseen() {
        return vec![(machine.user_data.site.clone(), why_no_agent(machine))];
    }
    for file in &agent.unreadable {
        problems.push((file.site.clone(), file.message()));
    }
    problems.extend(agent.edits());
    if agent.is_empty() {
        return problems;
    }
    if machine.count.known() != Some(&1) {
        let what = format!("the number of its machines is unknown: {}", machine.count);
        problems.push((machine.site.clone(), what));
    }
    if machine.role.is_none() {
        let what = "neither `server` nor `client` is enabled";
        problems.push((machine.site.clone(), what.to_owned()));
        return problems;
    }
    for AgentConfigEntry { key, value, site } in agent.settings() {
        let text = value.to_json().to_string();
        // Secrets, names from AWS and downloads have placeholders, which count as known.
        let is_unknown = value.unknown("").is_some() || !agent.executed && needs_shell(&text);
        if is_unknown && !REPLACED.contains(&key.as_str()) && !key.ends_with("_join") {
            let what = format!("`{key}` is unknown before the machine starts: {text}");
            problems.push((site, what));
        }
    }
    // The usual ports are needed to watch it.
    for (name, port) in [("http", HTTP_PORT), ("rpc", RPC_PORT), ("serf", SERF_PORT)] {
        if let Some(AgentConfigEntry { key, value, site }) = agent.get(&format!("ports.{name}"))
            && let Some(own) = value.to_text().filter(|own| *own != port.to_string())
        {
            let what = format!("`{key}` is {own}, but agents are reached through {port} here");
            problems.push((site, what));
        }
    }
    problems
}

pub(crate) fn adopted(cluster: &AwsCluster, machine: &PlannedMachine, role: Role) -> Adopted {
    let host = cluster.hosts.get(&machine.address);
    let settings = machine.agent.settings().into_iter();
    let settings = settings.map(|setting| AdoptedSetting {
        value: setting.value.to_json(),
        place: setting.site.to_string(),
        key: setting.key,
    });
    Adopted {
        name: agent_name(machine),
        role,
        is_client: role == Role::Server && machine.runs_tasks(),
        host: host.cloned().unwrap_or_default(),
        by_consul: joins_by_consul(machine, role),
        settings: settings.collect(),
        substitutions: Vec::new(),
    }
}

/// Returns whether an agent finds the servers with Consul. This is Nomad's default.
pub(crate) fn joins_by_consul(machine: &PlannedMachine, role: Role) -> bool {
    let files = &machine.agent;
    let names_consul = files.iter().any(|own| own.key.starts_with("consul."));
    let allowed = files.flag(&format!("consul.{role}_auto_join")) != Some(false);
    allowed && (files.has_consul || names_consul)
}

/// Returns why no agent configuration was found.
fn why_no_agent(machine: &PlannedMachine) -> String {
    let data = &machine.user_data;
    let unknown = (!data.unknown.is_empty()).then(|| Cause::all(&data.unknown));
    let ignored = data.text.as_deref().map(parts::ignored);
    let ignored = ignored.unwrap_or_default();
    match (&data.text, unknown) {
        (Some(_), None) if !ignored.is_empty() => {
            format!("cloud-init does not run {}", ignored.join(", "))
        }
        _ if machine.agent.failed.is_some() => {
            let why = machine.agent.failed.as_deref().unwrap_or_default();
            format!("its user data contains no configuration of an agent: {why}")
        }
        (None, Some(unknown)) => format!("its user data is unknown: {unknown}"),
        (Some(_), Some(unknown)) => format!(
            "the known part of its user data contains no configuration of an agent; unknown: {unknown}"
        ),
        (None, None) if data.sha1.is_some() => "only the SHA-1 of its user data is known".to_owned(),
        (None, None) if machine.is_stock => {
            "it has no user data, and its image contains only an operating system".to_owned()
        }
        (None, None) => {
            "it has no user data, and there is no Packer template for its image beside the configuration"
                .to_owned()
        }
        (Some(_), None) => {
            "found no configuration of an agent in its user data".to_owned()
        }
    }
}

/// Returns the value of a key in an agent's configuration. The last file wins.
fn setting_text(agent: &Adopted, key: &str) -> Option<String> {
    Some(find_setting(agent, key)?.0.as_str()?.to_owned())
}

/// Returns the region. It must be the same for all agents: servers ignore those of other regions.
fn common_region(agents: &[Adopted], problems: &mut Vec<String>) -> String {
    let region_of =
        |agent: &Adopted| setting_text(agent, "region").unwrap_or_else(|| "global".to_owned());
    let values: BTreeSet<String> = agents.iter().map(region_of).collect();
    if values.len() > 1 {
        problems.push(format!(
            "the agents are in several Nomad regions, and do not find those in another one: `region` is {} (the default is `global`)",
            quoted(values)
        ));
    }
    agents
        .first()
        .map_or_else(|| "global".to_owned(), region_of)
}

/// Returns the first 256 addresses of the first known subnet, or of the VPC.
fn preferred_network(configuration: &TerraformConfiguration) -> Option<Subnet> {
    for kind in ["aws_subnet", "aws_vpc"] {
        for resource in configuration.resources_of_type(kind) {
            if let Some(cidr) = resource.text("cidr_block")
                && let Ok(subnet) = cidr.parse::<Subnet>()
                && let Some(network) = Subnet::new(subnet.host(0), 24)
                && subnet.prefix() <= 24
            {
                return Some(network);
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::CloudJoin;
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    fn agents(edit: impl Fn(&str, String) -> String) -> Result<Agents, AdoptError> {
        let scratch = tempfile::tempdir().unwrap();
        let our_configuration = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../terraform");
        for folder in ["", "templates"] {
            std::fs::create_dir_all(scratch.path().join(folder)).unwrap();
            for entry in std::fs::read_dir(our_configuration.join(folder)).unwrap() {
                let path = entry.unwrap().path();
                if path.is_file() {
                    let name = path.file_name().unwrap().to_string_lossy().into_owned();
                    let text = edit(&name, std::fs::read_to_string(&path).unwrap());
                    std::fs::write(scratch.path().join(folder).join(name), text).unwrap();
                }
            }
        }
        let vars = vec![(
            "operator_cidrs".to_owned(),
            "[\"198.51.100.7/32\"]".to_owned(),
        )];
        let inputs = VariableInputs {
            vars,
            ..VariableInputs::default()
        };
        let configuration = read(scratch.path(), &inputs).unwrap();
        let mut cluster = AwsCluster::of(&configuration, scratch.path());
        let left_out = cluster.take_out_others(|_| false);
        cluster.count_out();
        let mut agents = adopt(&configuration, &cluster, Path::new("terraform"))?;
        agents.adoption.reading = left_out;
        Ok(agents)
    }

    #[test]
    fn without_machines_on_aws_the_error_names_the_other_cloud() {
        let scratch = tempfile::tempdir().unwrap();
        for (kind, expected) in [
            (
                "google_compute_instance",
                "`a` has no server: it creates machines with the provider `google`, not on AWS",
            ),
            ("google_compute_network", "`a` has no server"),
        ] {
            let text = format!("resource \"{kind}\" \"server\" {{}}\n");
            std::fs::write(scratch.path().join("main.tf"), text).unwrap();
            let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
            let cluster = AwsCluster::of(&configuration, scratch.path());
            let error = adopt(&configuration, &cluster, Path::new("a")).unwrap_err();
            assert_eq!(error.to_string().lines().next(), Some(expected));
        }
    }

    #[test]
    fn the_instances_of_a_resource_without_nomad_are_reported_in_one_line() {
        for (instances, expected) in [
            (
                "count = 3",
                "3 instances of `aws_instance.bastion` do not run Nomad, so they are left out",
            ),
            (
                "for_each = toset([\"a\", \"b\"])",
                "2 instances of `aws_instance.bastion` do not run Nomad, so they are left out",
            ),
            (
                "count = 1",
                "`aws_instance.bastion[0]` does not run Nomad, so it is left out",
            ),
        ] {
            let bastion = format!(
                "resource \"aws_instance\" \"bastion\" {{\n  {instances}\n  ami = \"ami-1\"\n  instance_type = \"t3.micro\"\n}}\n"
            );
            let adopted = agents(|name, text| match name {
                "machines.tf" => format!("{text}\n{bastion}"),
                _ => text,
            });
            assert_eq!(adopted.unwrap().adoption.reading, [expected]);
        }
    }

    #[test]
    fn machines_without_nomad_are_left_out_and_reported() {
        let with = |more: &str| {
            agents(|name, text| match name {
                "machines.tf" => format!("{text}\n{more}"),
                _ => text,
            })
        };
        let machine = |name: &str, more: &str| {
            format!(
                "resource \"aws_instance\" \"{name}\" {{\n  ami = \"ami-1\"\n  instance_type = \"t3.micro\"\n{more}}}\n"
            )
        };
        for (name, more) in [
            ("bastion", ""),
            (
                "jump",
                "  user_data = \"#!/bin/sh\\napt-get install -y jq\\n\"\n",
            ),
            (
                "consul_server",
                "  user_data = aws_instance.bastion.private_ip\n",
            ),
        ] {
            let bastion = match name {
                "consul_server" => machine("bastion", ""),
                _ => String::new(),
            };
            let adopted = with(&(machine(name, more) + &bastion)).unwrap();
            assert_eq!(adopted.adoption.agents.len(), 6, "{name}");
            let message = format!("`aws_instance.{name}` does not run Nomad, so it is left out");
            assert!(
                adopted.adoption.reading.contains(&message),
                "{:?}",
                adopted.adoption.reading
            );
        }
        // The user can also leave out machines by name.
        let text = "resource \"aws_instance\" \"jump\" {\n  count = 2\n  tags = { Name = \"jump\" }\n}\nresource \"aws_instance\" \"server\" {}\n";
        let scratch = tempfile::tempdir().unwrap();
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
        for (wanted, left) in [
            ("jump", 1),
            ("aws_instance.jump", 1),
            ("aws_instance.jump[0]", 2),
        ] {
            let mut cluster = AwsCluster::of(&configuration, scratch.path());
            cluster.take_out(wanted).unwrap();
            assert_eq!(cluster.machines.len(), left, "{wanted}");
            assert!(cluster.take_out("bastion").is_err());
        }
        // A machine that starts Nomad, or with unknown user data, may be an agent.
        for more in [
            "  user_data = \"#!/bin/sh\\nsystemctl start nomad\\n\"\n",
            "  user_data = data.aws_ami.x.id\n",
        ] {
            let refused = with(&machine("node", more)).unwrap_err();
            assert!(
                refused.problems[0].contains("aws_instance.node"),
                "{refused}"
            );
        }
    }

    #[test]
    fn each_machine_of_a_group_is_an_agent() {
        let text = r##"
resource "aws_launch_template" "server" {
  user_data = base64encode(<<-SCRIPT
    #!/bin/sh
    cat > /etc/nomad.d/server.hcl <<'X'
    server {
      enabled          = true
      bootstrap_expect = 3
    }
    acl {
      enabled = true
    }
    tls {
      http = true
      rpc  = true
    }
    X
    systemctl start nomad
  SCRIPT
  )
}
resource "aws_autoscaling_group" "nomad_server" {
  desired_capacity = 3
  launch_template {
    id = aws_launch_template.server.id
  }
}
"##;
        let scratch = tempfile::tempdir().unwrap();
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
        let mut cluster = AwsCluster::of(&configuration, scratch.path());
        cluster.count_out();
        let agents = adopt(&configuration, &cluster, Path::new("aws")).unwrap();
        let names = agents
            .adoption
            .agents
            .iter()
            .map(|agent| agent.name.as_str());
        assert_eq!(
            names.collect::<Vec<_>>(),
            ["nomad-server-1", "nomad-server-2", "nomad-server-3"]
        );
    }

    #[test]
    fn our_configuration_closes_the_ports_that_agents_do_not_need() {
        let agents = agents(|_, text| text).unwrap();
        assert_eq!(
            agents.adoption.closed_there,
            [
                "servers to servers: 4646/tcp",
                "servers to clients: 4646/tcp, 4647/tcp, 4648/tcp, 4648/udp",
                "clients to servers: 4646/tcp, 4648/tcp, 4648/udp",
                "clients to clients: 4647/tcp, 4648/tcp, 4648/udp",
            ]
        );
        let closed_ports = |from: &str, to: &str| -> Vec<(&str, u16, u16)> {
            let mut all = agents.adoption.filters.iter();
            let found = all.find(|filter| filter.from.as_str() == from && filter.to.as_str() == to);
            let closed = found.map(|filter| filter.closed.as_slice());
            let plain = |ports: &rehearse_nomad::spec::Ports| {
                (ports.transport.name(), ports.first, ports.last)
            };
            closed.unwrap_or_default().iter().map(plain).collect()
        };
        assert_eq!(
            closed_ports("server-1", "server-3"),
            [
                ("tcp", 1, 4646),
                ("tcp", 4649, 65535),
                ("udp", 1, 4647),
                ("udp", 4649, 65535)
            ]
        );
        assert_eq!(
            closed_ports("client-2", "server-1"),
            [("tcp", 1, 4646), ("tcp", 4648, 65535), ("udp", 1, 65535)]
        );
        assert_eq!(
            closed_ports("server-1", "client-2"),
            [("tcp", 1, 65535), ("udp", 1, 65535)]
        );
        assert!(closed_ports("server-1", "server-1").is_empty());
    }

    #[test]
    fn the_agents_of_our_configuration_keep_every_key_with_its_place() {
        let agents = agents(|_, text| text).unwrap();
        let names: Vec<&str> = agents
            .adoption
            .agents
            .iter()
            .map(|agent| agent.name.as_str())
            .collect();
        assert_eq!(
            names,
            [
                "server-1", "server-2", "server-3", "client-1", "client-2", "client-3"
            ]
        );
        assert_eq!(
            (agents.region.as_str(), agents.datacenter.as_str()),
            ("global", "dc1")
        );
        assert_eq!(agents.adoption.prefer.unwrap().to_string(), "10.20.0.0/24");
        let server = &agents.adoption.agents[0];
        let setting = |key: &str| {
            server
                .settings
                .iter()
                .find(|setting| setting.key == key)
                .unwrap()
        };
        assert_eq!(setting("server.raft_protocol").value, serde_json::json!(3));
        assert!(
            setting("server.raft_protocol")
                .place
                .contains("server.hcl.tpl:")
        );
        let client = &agents.adoption.agents[3];
        assert!(
            client
                .settings
                .iter()
                .any(|setting| setting.key == "plugin.raw_exec.config.enabled")
        );
    }

    fn simulated_cloud(
        edit: impl Fn(&str, String) -> String,
    ) -> Result<rehearse_nomad::spec::Cloud, String> {
        match agents(edit).unwrap().adoption.cloud.unwrap() {
            CloudJoin::Answered(cloud) => Ok(cloud),
            CloudJoin::Replaced(why) => Err(why),
        }
    }

    #[test]
    fn the_answers_of_the_aws_api_are_determined() {
        let cloud = simulated_cloud(|_, text| text).unwrap();
        let region = cloud.region.clone();
        assert_eq!(
            cloud.hosts().collect::<Vec<_>>(),
            [
                format!("ec2.{region}.amazonaws.com"),
                format!("ec2.{region}.api.aws")
            ]
        );
        assert_eq!(cloud.unsure, [""; 0]);
        let tagged = |machine: &&rehearse_nomad::spec::CloudMachine| {
            machine.tags.contains_key("rehearse-join")
        };
        let found: Vec<&str> = cloud
            .machines
            .iter()
            .filter(tagged)
            .map(|machine| machine.agent.as_str())
            .collect();
        assert_eq!(found, ["server-1", "server-2", "server-3"]);
        for machine in &cloud.machines {
            assert!(
                machine.may_describe && machine.tokens && machine.metadata,
                "{machine:?}"
            );
            assert!(
                machine.role.is_some() && machine.zone.starts_with(&region),
                "{machine:?}"
            );
        }
        // Faults: no permission, no role, another tag.
        let denied = simulated_cloud(|name, text| match name {
            "iam.tf" => text.replace("ec2:DescribeInstances", "ec2:DescribeTags"),
            _ => text,
        });
        assert!(
            denied
                .unwrap()
                .machines
                .iter()
                .all(|machine| !machine.may_describe)
        );
        let bare = simulated_cloud(|name, text| match name {
            "machines.tf" => {
                let kept = text
                    .lines()
                    .filter(|line| !line.contains("iam_instance_profile"));
                kept.collect::<Vec<_>>().join("\n")
            }
            _ => text,
        });
        assert!(
            bare.unwrap()
                .machines
                .iter()
                .all(|machine| machine.role.is_none())
        );
    }

    #[test]
    fn unsupported_join_texts_are_replaced_with_a_reason() {
        for (more, why) in [
            ("addr_type=public_v4", "public addresses"),
            ("access_key_id=AKIDEXAMPLE", "they contain AWS keys"),
            ("service=ecs", "they ask ECS"),
            ("tag_value=x", "`tag_value` is there twice"),
        ] {
            let reason = simulated_cloud(|name, text| match name {
                "locals.tf" => text.replace("\"provider=aws ", &format!("\"provider=aws {more} ")),
                _ => text,
            });
            let reason = reason.unwrap_err();
            assert!(reason.contains(why), "{more}: {reason}");
        }
        let other = simulated_cloud(|name, text| match name {
            "locals.tf" => text.replace("provider=aws", "provider=gce"),
            _ => text,
        });
        assert!(other.unwrap_err().contains("they ask `gce`"));
    }

    #[test]
    fn all_problems_are_reported_with_their_places() {
        let error = agents(|name, text| match name {
            "server.hcl.tpl" => {
                text.replace("server {\n", "client {\n  enabled = true\n}\nserver {\n")
            }
            "client.hcl.tpl" => text.replace(
                "disable_update_check = true",
                "log_level = \"$LEVEL\"\nports {\n  http = 5646\n}",
            ),
            _ => text,
        })
        .unwrap_err();
        assert_eq!(error.problems.len(), 2, "{:#?}", error.problems);
        let message = error.to_string();
        for part in [
            "client.hcl.tpl:",
            "and 2 other machines",
            "`log_level` is unknown",
            "`ports.http` is 5646",
        ] {
            assert!(message.contains(part), "{part}: {message}");
        }
    }
}
