//! The addresses of all agents in the network of their cluster.

use std::net::Ipv4Addr;

use super::{AgentName, AgentPlan, CLIENTS_MAX, ClusterSpec, Role, Subnet};

/// Host part of the address of `server-1`. `.1` is the bridge.
pub const SERVER_HOST_FIRST: u32 = 11;
/// Host part of `client-1`'s address.
const CLIENT_HOST_FIRST: u32 = 21;
/// Host part of the address of the first server outside of the first region. These addresses are after
/// those of all clients.
const FURTHER_SERVER_HOST_FIRST: u32 = 221;
/// The distance between the two addresses of a server. The second addresses are after those of all other agents.
const OTHER_SERVER_HOST: u8 = 235;
/// Maximum number of servers in a region.
const SERVERS_MAX: u16 = 5;

/// Returns the second address of a server of the first region, or the first one if the second is given; `None` for
/// other agents.
pub fn other_address(address: Ipv4Addr) -> Option<Ipv4Addr> {
    let [first, second, third, host] = address.octets();
    let hosts = 11..=19;
    let other = match host.checked_sub(OTHER_SERVER_HOST) {
        Some(before) if hosts.contains(&before) => before,
        _ if hosts.contains(&host) => host + OTHER_SERVER_HOST,
        _ => return None,
    };
    Some(Ipv4Addr::new(first, second, third, other))
}

impl ClusterSpec {
    /// Returns all agents with their addresses in `subnet`, servers first.
    ///
    /// # Panics
    /// If the specification was not [validated](Self::validate), or the subnet is smaller than a /24.
    pub fn plan(&self, subnet: Subnet) -> Vec<AgentPlan> {
        assert!(
            self.clients <= CLIENTS_MAX && subnet.prefix() <= 24,
            "a plan needs a valid specification and a /24"
        );
        let mut plan = Vec::new();
        for (role, count) in [(Role::Server, self.servers), (Role::Client, self.clients)] {
            for (index, further) in (0..).zip(self.regions_of_agents()) {
                for number in 1..=count {
                    let name = match further {
                        Some(region) => AgentName::in_region(region, role, number),
                        None => self.name_of(role, number),
                    };
                    plan.push(AgentPlan {
                        arch: self.arch_of(&name),
                        name,
                        role,
                        region: further.map(str::to_owned),
                        address: subnet.host(self.first_host(role, index) + u32::from(number) - 1),
                    });
                }
            }
        }
        plan
    }

    /// Returns the host number of the first agent with this role in a region.
    fn first_host(&self, role: Role, region_index: u32) -> u32 {
        match (role, region_index) {
            (Role::Server, 0) => SERVER_HOST_FIRST,
            (Role::Server, _) => {
                FURTHER_SERVER_HOST_FIRST + (region_index - 1) * u32::from(SERVERS_MAX)
            }
            (Role::Client, _) => CLIENT_HOST_FIRST + region_index * u32::from(self.clients),
        }
    }
}
