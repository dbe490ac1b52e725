//! Finds clusters that share a configuration and a region, but never meet, such as staging and production.

use std::collections::BTreeSet;

use rehearse_nomad::remedy::UserOption;
use rehearse_terraform::TerraformConfiguration;

use crate::aws::{AwsCluster, PlannedMachine, reference};

/// Returns a machine's VPC, unless that is unknown or may be connected to another one.
pub(crate) fn closed_vpc(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
) -> Option<String> {
    let group = configuration.resource(machine.groups.first()?)?;
    let vpc = configuration.resource(&reference(group, "vpc_id")?)?;
    let is_connected = configuration.has("aws_vpc_peering_connection")
        || configuration.has("aws_ec2_transit_gateway_vpc_attachment");
    (!vpc.id.data && !is_connected).then(|| vpc.address.clone())
}

impl AwsCluster {
    /// Returns each cluster, if there are several and each is complete. Otherwise, agents that do not
    /// meet are a mistake in one cluster.
    pub(crate) fn separate_clusters(&self) -> Vec<Self> {
        let servers = self.assumed_servers();
        if !self
            .of_role(rehearse_nomad::spec::Role::Server)
            .any(|server| expected_servers(server).is_some_and(|own| own < servers))
        {
            return Vec::new();
        }
        let agents = self.machines.iter().filter(|agent| agent.role.is_some());
        let searched = BTreeSet::from_iter(agents.clone().flat_map(searches));
        let knows_vpcs = agents.clone().all(|all| all.vpc.is_some());
        let mut groups: Vec<(BTreeSet<_>, Vec<&PlannedMachine>)> = Vec::new();
        for machine in agents {
            let vpc = machine.vpc.as_ref().filter(|_| knows_vpcs);
            let found_by = self
                .names_of(machine)
                .filter(|name| searched.contains(name));
            let mut links =
                BTreeSet::from_iter(found_by.chain(searches(machine)).map(|name| (vpc, name)));
            let mut members = Vec::new();
            let met =
                Vec::from_iter(groups.extract_if(.., |(other, _)| !other.is_disjoint(&links)));
            for (other_links, others) in met {
                links.extend(other_links);
                members.extend(others);
            }
            members.push(machine);
            groups.push((links, members));
        }
        if groups.len() < 2 || !groups.iter().all(|(_, members)| is_complete(members)) {
            return Vec::new();
        }
        let mut clusters = vec![self.clone(); groups.len()];
        for (cluster, (_, members)) in clusters.iter_mut().zip(groups) {
            let own = BTreeSet::from_iter(members.iter().map(|member| &member.address));
            cluster
                .machines
                .retain(|machine| machine.role.is_none() || own.contains(&machine.address));
        }
        clusters
    }

    /// Returns the tags and addresses by which others can find a machine.
    fn names_of(&self, machine: &PlannedMachine) -> impl Iterator<Item = String> {
        let tags = machine.tags.iter();
        tags.map(|(key, value)| format!("{key}={value}"))
            .chain(self.hosts.get(&machine.address).cloned())
            .chain([format!("<{}.private_ip>", machine.address)])
    }

    /// Keeps only the first of several separate clusters. Returns a message about it.
    pub(super) fn keep_first_cluster(&mut self) -> Option<String> {
        let clusters = self.separate_clusters();
        let count = clusters.len();
        *self = clusters.into_iter().next()?;
        Some(format!(
            "of {count} separate clusters, only that of `{}` is started and judged ({} its module or machines for the next one)",
            self.machines.first()?.address,
            UserOption::LeaveOut
        ))
    }
}

/// Returns the tags and addresses that a machine's Nomad and Consul look for.
fn searches(machine: &PlannedMachine) -> impl Iterator<Item = String> {
    let of_nomad = machine.agent.joins().into_iter().map(|(text, _)| text);
    let all = of_nomad.chain(machine.agent.consul_joins.clone());
    all.map(|text| {
        let arguments = rehearse_tools::cloud::arguments(&text).unwrap_or_default();
        match arguments.get("tag_key").zip(arguments.get("tag_value")) {
            Some((key, value)) => format!("{key}={value}"),
            None => text.split(':').next().unwrap_or_default().to_owned(),
        }
    })
}

fn expected_servers(server: &PlannedMachine) -> Option<usize> {
    server.agent.text("server.bootstrap_expect")?.parse().ok()
}

/// Returns whether the servers wait for just their own number. A server that is all alone has rather lost the others.
fn is_complete(members: &[&PlannedMachine]) -> bool {
    let mut servers = members.iter().filter(|member| member.is_server());
    let count: usize = servers.clone().map(|server| server.assumed_count()).sum();
    (count > 1 || count == 1 && members.len() > 1)
        && servers.all(|server| expected_servers(server) == Some(count))
}
