//! Which parts of a configuration a local cluster tests.

use std::net::Ipv4Addr;

use rehearse_nomad::spec::{Adoption, CloudJoin, Role};
use rehearse_plan::aws::{AwsCluster, Machine};

/// What a cluster that has come up shows about its configuration.
#[non_exhaustive]
pub struct Coverage {
    /// How many agents have the user's configuration.
    pub own_agents: usize,
    pub tested: Vec<String>,
    pub not_tested: Vec<String>,
}

impl Coverage {
    /// `usual` has the addresses of the machines that got the usual configuration of their role.
    pub(super) fn of(aws: &AwsCluster, adoption: &Adoption, usual: &[String]) -> Self {
        let all = aws.machines.len();
        let own: Vec<&Machine> = aws
            .machines
            .iter()
            .filter(|one| !usual.contains(&one.address))
            .collect();
        let mut coverage = Self {
            own_agents: own.len(),
            tested: Vec::new(),
            not_tested: Vec::new(),
        };
        let executed = own.iter().filter(|one| one.agent.executed).count();
        for (what, count, how) in [
            ("user data", executed, ", with imitated programs"),
            ("settings", own.len(), ", except those above"),
        ] {
            let part = |count: usize, how| {
                (count > 0).then(|| format!("the {what} of {count} of {all} agents{how}"))
            };
            coverage.tested.extend(part(count, how));
            coverage.not_tested.extend(part(all - count, ""));
        }
        let is_alone = |one: &Machine| {
            one.role == Some(Role::Server) && aws.of_role(Role::Server).count() == 1
        };
        let joins = adoption.joined.is_none()
            && !matches!(adoption.cloud, Some(CloudJoin::Replaced(_)))
            && aws
                .machines
                .iter()
                .all(|one| is_alone(one) || joins_as_written(one));
        coverage.add(joins, "joining");
        coverage.add(
            aws.rules_are_whole && !adoption.filters.is_empty(),
            "security groups",
        );
        coverage.add(
            false,
            "whether the machines start Nomad; your TLS, ACLs and gossip key",
        );
        coverage
    }

    fn add(&mut self, is_tested: bool, what: &str) {
        let list = if is_tested {
            &mut self.tested
        } else {
            &mut self.not_tested
        };
        list.push(what.to_owned());
    }
}

/// Names and Consul are replaced by the servers' addresses.
fn joins_as_written(machine: &Machine) -> bool {
    let is_kept = |text: &str| {
        text.contains("provider=") || text.split(':').any(|host| host.parse::<Ipv4Addr>().is_ok())
    };
    let joins = machine.agent.joins();
    !joins.is_empty() && joins.iter().all(|(text, _)| is_kept(text))
}
