//! Assumes roles for machines if nothing shows them, e.g. because Ansible or an image configures their agents.

use rehearse_nomad::spec::Role;

use super::other_programs::names_another_program;
use super::source::RoleSource;
use crate::aws::{AwsCluster, PlannedMachine};

/// How many servers a cluster of equal machines usually has.
const SERVERS: usize = 3;

impl AwsCluster {
    /// Divides the machines without a role that `is_agent` accepts into servers and clients. If there is a server, only
    /// those whose user data configures an agent get a role: they are clients.
    pub fn assume_roles(&mut self, is_agent: impl Fn(&PlannedMachine) -> bool) {
        let has_server = self.of_role(Role::Server).next().is_some();
        let mut servers = 0;
        for machine in &mut self.machines {
            if !needs_role(machine, has_server) || !is_agent(machine) {
                continue;
            }
            let role = if !has_server && servers < SERVERS {
                servers += machine.assumed_count();
                Role::Server
            } else {
                Role::Client
            };
            machine.set_role(Some(role), RoleSource::Assumed);
        }
        self.machines
            .sort_by_key(|machine| (machine.role.is_none(), machine.role));
    }
}

/// Whether nothing decides the role of a machine that may run an agent.
fn needs_role(machine: &PlannedMachine, has_server: bool) -> bool {
    let agent = &machine.agent;
    machine.role.is_none()
        && agent.role().is_none()
        && agent.edited.is_empty()
        && (!has_server || !agent.is_empty())
        && !names_another_program(&machine.address)
        && !names_another_program(&machine.name.to_string())
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    fn roles(text: &str) -> String {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
        let mut cluster = AwsCluster::of(&configuration, dir.path());
        cluster.assume_roles(|_| true);
        let letter = |machine: &PlannedMachine| match machine.role {
            Some(Role::Server) => 's',
            Some(Role::Client) => 'c',
            None => '-',
        };
        cluster.machines.iter().map(letter).collect()
    }

    #[test]
    fn equal_machines_become_three_servers_and_clients() {
        let nodes = |count: usize| {
            format!("resource \"aws_instance\" \"node\" {{\n  count = {count}\n}}\n")
        };
        assert_eq!(roles(&nodes(5)), "ssscc");
        let three = roles(&(nodes(3) + "resource \"aws_instance\" \"bastion\" {}\n"));
        assert_eq!(three, "sss-");
        let known = roles(&(nodes(1) + "resource \"aws_instance\" \"nomad_server\" {}\n"));
        assert_eq!(known, "s-");
    }
}
