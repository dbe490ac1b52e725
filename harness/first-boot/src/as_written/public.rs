//! Finds agents that use a public address where only the private one works. A container has one address for both, so
//! starting it would not show this.

use std::net::Ipv4Addr;

use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::spec::{RPC_PORT, Role, SERF_PORT};
use rehearse_plan::aws::{AgentConfigEntry, AwsCluster, PlannedMachine};

use super::ConfigurationBoot;
use super::agent::BootedAgent;
use crate::verdict::{BootFinding as _, problem};

const ONLY_PRIVATE: &str =
    "a rule for a security group or a private network matches only private addresses";

/// Returns the machine whose public address this is. A port may follow.
fn owner<'a>(aws: &'a AwsCluster, address: &str) -> Option<&'a PlannedMachine> {
    let address: Ipv4Addr = address.split(':').next()?.parse().ok()?;
    aws.machine_with_public_address(address)
}

impl ConfigurationBoot {
    /// Returns why security groups keep the agents from reaching the servers' public addresses.
    pub(crate) fn closed_public_address(&self, aws: &AwsCluster) -> Option<RunFinding> {
        let has_several_servers = self.servers().count() > 1;
        for (name, agent) in &self.agents {
            let is_server = agent.is_server();
            if is_server && !has_several_servers || !is_server && agent.machine.agent.has_consul {
                continue;
            }
            let port = if is_server { SERF_PORT } else { RPC_PORT };
            // One server that reaches the others is enough for them.
            let is_contacted = is_server && self.servers().any(|server| server.may_join(aws, port));
            if !is_contacted && !agent.joins().is_empty() && !agent.may_join(aws, port) {
                return agent.joining_problem(format!(
                    "`{name}` joins a public address, where port {port} is closed: {ONLY_PRIVATE}"
                ));
            }
            // Servers use the address of `serf` for both ports. Clients change to that of `rpc` once they have registered.
            let key = if is_server {
                "advertise.serf"
            } else {
                "advertise.rpc"
            };
            for port in [port, RPC_PORT] {
                let is_closed = self.servers().all(|server| {
                    server.public_setting(aws, key).is_some()
                        && !aws.may_reach_public_address(&agent.machine, &server.machine, port)
                });
                if is_closed {
                    let server = self.servers().next()?;
                    let site = server.public_setting(aws, key)?.site;
                    let text = format!(
                        "`{key}` is a public address, where port {port} is closed for `{name}`: {ONLY_PRIVATE}"
                    );
                    return Some(problem(&server.machine, text, &site));
                }
            }
        }
        None
    }
}

impl BootedAgent {
    pub(super) fn binds_public_address(&self, aws: &AwsCluster) -> Option<RunFinding> {
        let listeners: &[&str] = match self.machine.role {
            Some(Role::Server) => &["addresses.http", "addresses.rpc", "addresses.serf"],
            _ => &["addresses.http"],
        };
        let setting = listeners.iter().find_map(|key| {
            self.public_setting(aws, self.text(key).map_or("bind_addr", |_| key))
        })?;
        let (name, place) = (&self.machine.name, setting.site.clone());
        let text = format!("`{name}` listens on its public address, which no interface has");
        Some(problem(&self.machine, text, &place))
    }

    fn public_setting(&self, aws: &AwsCluster, key: &str) -> Option<AgentConfigEntry> {
        owner(aws, &self.text(key)?)?;
        self.machine.agent.get(key)
    }

    /// Returns whether it joins anything but closed public addresses.
    fn may_join(&self, aws: &AwsCluster, port: u16) -> bool {
        let is_open = |server| aws.may_reach_public_address(&self.machine, server, port);
        self.machine.agent.has_consul
            || self.joins().iter().any(|text| {
                if text.contains("addr_type=public_v4") {
                    aws.of_role(Role::Server).any(is_open)
                } else {
                    owner(aws, text).is_none_or(is_open)
                }
            })
    }

    fn joining_problem(&self, text: String) -> Option<RunFinding> {
        let setting = self.join_settings().next()?;
        let mut finding = problem(&self.machine, text, &setting.site);
        let mut causes = self.machine.user_data.unknown.iter();
        if let Some(cause) = causes.find(|cause| cause.what.ends_with(".public_ip")) {
            finding = finding.with_line(format!("look at `{}`", cause.what), &cause.site);
        }
        Some(finding)
    }
}
