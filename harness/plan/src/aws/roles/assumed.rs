//! Assumes roles for machines if nothing shows them, e.g. because Ansible or an image configures their agents.

use rehearse_nomad::spec::Role;

use super::other_programs::names_another_program;
use super::source::RoleSource;
use crate::aws::{AwsCluster, PlannedMachine};
use crate::lists::counted;

/// How many servers a cluster of equal machines usually has.
const SERVERS: usize = 3;

impl AwsCluster {
    /// Divides the machines without a role that `is_agent` accepts into servers and clients. If there is a server, only
    /// those whose user data configures an agent get a role: they are clients. Returns a note about it.
    pub fn assume_roles(&mut self, is_agent: impl Fn(&PlannedMachine) -> bool) -> Option<String> {
        let has_server = self.of_role(Role::Server).next().is_some();
        let (mut servers, mut clients) = (0, 0);
        for machine in &mut self.machines {
            if !needs_role(machine, has_server) || !is_agent(machine) {
                continue;
            }
            let (role, count) = if !has_server && servers < SERVERS {
                (Role::Server, &mut servers)
            } else {
                (Role::Client, &mut clients)
            };
            *count += machine.assumed_count();
            machine.set_role(Some(role), RoleSource::Assumed);
        }
        self.machines
            .sort_by_key(|machine| (machine.role.is_none(), machine.role));
        let has_clients = self.of_role(Role::Client).next().is_some();
        let assumed = match (servers, clients) {
            (0, 0) => return None,
            (0, _) => counted(clients, "client"),
            (_, 0) if has_clients => counted(servers, "server"),
            (_, 0) => format!("{}, also clients", counted(servers, "server")),
            _ => counted(servers, "server") + " and " + &counted(clients, "client"),
        };
        Some(format!(
            "cannot determine which machines are servers or clients: assumed {assumed}"
        ))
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

impl PlannedMachine {
    /// Returns whether its role was assumed.
    #[must_use]
    pub fn has_assumed_role(&self) -> bool {
        *self.role_source() == RoleSource::Assumed
    }
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    fn roles(text: &str) -> (String, Option<String>) {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
        let mut cluster = AwsCluster::of(&configuration, dir.path());
        let note = cluster.assume_roles(|_| true);
        let letter = |machine: &PlannedMachine| match machine.role {
            Some(Role::Server) => 's',
            Some(Role::Client) => 'c',
            None => '-',
        };
        (cluster.machines.iter().map(letter).collect(), note)
    }

    #[test]
    fn equal_machines_become_three_servers_and_clients() {
        let nodes = |count: usize| {
            format!("resource \"aws_instance\" \"node\" {{\n  count = {count}\n}}\n")
        };
        let (five, note) = roles(&nodes(5));
        assert_eq!(five, "ssscc");
        assert!(note.unwrap().ends_with("assumed 3 servers and 2 clients"));
        let (three, note) = roles(&(nodes(3) + "resource \"aws_instance\" \"bastion\" {}\n"));
        assert_eq!(three, "sss-");
        assert!(note.unwrap().ends_with("assumed 3 servers, also clients"));
        let (known, note) = roles(&(nodes(1) + "resource \"aws_instance\" \"nomad_server\" {}\n"));
        assert_eq!((known.as_str(), note), ("s-", None));
    }
}
