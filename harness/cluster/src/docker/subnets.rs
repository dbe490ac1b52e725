//! Finds free addresses for a cluster's network, which no other Docker network and no route of this
//! machine uses. Otherwise a cluster could cut the user off from a virtual private network.

use std::net::Ipv4Addr;

use rehearse_nomad::spec::Subnet;

use super::{DockerError, DockerErrorKind, NetworkFacts};

/// Prefix length of a cluster's network: 254 addresses.
pub(crate) const PREFIX: u8 = 24;
/// The pools, in the order in which they are tried. The first ones are large, and Docker does not use
/// them by default (it uses 172.17.0.0/12 and 192.168.0.0/16).
const POOLS: [(Ipv4Addr, u8); 4] = [
    (Ipv4Addr::new(10, 208, 0, 0), 12),
    (Ipv4Addr::new(10, 96, 0, 0), 11),
    (Ipv4Addr::new(172, 16, 0, 0), 16),
    (Ipv4Addr::new(192, 168, 128, 0), 17),
];
const POOL_NAMES: &str = "10.208.0.0/12, 10.96.0.0/11, 172.16.0.0/16, 192.168.128.0/17";
/// A route to a larger network is a part of the default route, as a virtual private network sets it with 0.0.0.0/1 and
/// 128.0.0.0/1. The largest private network has this prefix.
const ROUTE_PREFIX_MIN: u8 = 8;
/// How many networks are returned at most: more than a machine usually has.
const OFFERS_MAX: usize = 64;
/// Distance between two returned networks. If a network is in use without being listed (e.g. by a route
/// in the engine's virtual machine), its neighbours may be, too. It is odd, so that all networks are
/// reached.
const STRIDE: u32 = 379;

/// The subnets that networks and routes already use.
#[derive(Clone, Debug, Default)]
pub struct UsedAddresses {
    networks: Vec<Subnet>,
    routes: Vec<Subnet>,
}

impl UsedAddresses {
    /// Collects the addresses that are used by Docker networks and by the routes of this machine (the
    /// text of `/proc/net/route`, if it exists).
    pub(crate) fn new(networks: &[NetworkFacts], routes: Option<&str>) -> Self {
        Self {
            networks: networks
                .iter()
                .flat_map(|network| network.subnets.clone())
                .collect(),
            routes: routes.map(read_routes).unwrap_or_default(),
        }
    }

    pub(crate) fn is_free(&self, subnet: Subnet) -> bool {
        let mut taken = self.networks.iter().chain(&self.routes);
        !taken.any(|taken| taken.overlaps(subnet))
    }

    fn without_routes(&self) -> Self {
        Self {
            networks: self.networks.clone(),
            routes: Vec::new(),
        }
    }

    /// Returns an error that names the routes into the pools, if they are the reason why no network is free.
    pub(crate) fn blocking_routes(&self) -> Option<DockerError> {
        free_subnets(&self.without_routes(), "").ok()?;
        let mut names = Vec::new();
        for route in self
            .routes
            .iter()
            .filter(|route| !self.networks.contains(route))
        {
            let mut pools = POOLS
                .iter()
                .filter_map(|(base, bits)| Subnet::new(*base, *bits));
            if pools.any(|pool| pool.overlaps(*route)) {
                names.push(route.to_string());
            }
        }
        Some(no_network(
            POOL_NAMES,
            format!("this machine has routes to {}", names.join(", ")),
        ))
    }
}

fn no_network(range: &str, why: String) -> DockerError {
    DockerErrorKind::SubnetTaken.error("find a free network in", range, why)
}

/// Returns the destinations of a routing table, without the default route.
fn read_routes(table: &str) -> Vec<Subnet> {
    table.lines().skip(1).filter_map(read_route).collect()
}

fn read_route(line: &str) -> Option<Subnet> {
    let mut columns = line.split_whitespace().skip(1);
    let destination = read_address(columns.next()?)?;
    let mask = read_address(columns.nth(5)?)?;
    let prefix = u32::from(mask).leading_ones();
    Subnet::new(destination, u8::try_from(prefix).ok()?)
        .filter(|route| route.prefix() >= ROUTE_PREFIX_MIN)
}

/// The kernel prints an address in network byte order as a number of the host.
fn read_address(text: &str) -> Option<Ipv4Addr> {
    let number = u32::from_str_radix(text, 16).ok()?;
    Some(Ipv4Addr::from(number.to_ne_bytes()))
}

/// No network is free.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("no free network of {PREFIX} bits in {POOL_NAMES}")]
pub struct SubnetTaken;

impl SubnetTaken {
    /// Returns the command that fixes it.
    pub(crate) fn hint(&self) -> Option<String> {
        Some("docker network prune    # or: rehearse sweep".to_owned())
    }
}

/// Addresses for agents that share this machine's network. They belong to the loopback interface. The
/// usual ones (127.0.0.1, 127.0.1.1, 127.0.0.53) are not in this range.
const LOOPBACK: [(Ipv4Addr, u8); 1] = [(Ipv4Addr::new(127, 64, 0, 0), 10)];

/// Returns free networks, to be tried in this order: another process may take one before it is created.
/// The first one depends on `seed`, so that clusters that start at the same time rarely collide.
///
/// Fails if all are in use.
pub(crate) fn free_subnets(around: &UsedAddresses, seed: &str) -> Result<Vec<Subnet>, SubnetTaken> {
    free_in(&POOLS, around, seed)
}

/// Like [`free_subnets`], but with loopback addresses, which no route takes away.
pub(crate) fn free_loopback(
    around: &UsedAddresses,
    seed: &str,
) -> Result<Vec<Subnet>, SubnetTaken> {
    free_in(&LOOPBACK, &around.without_routes(), seed)
}

/// Like [`free_subnets`], in a range that the user has chosen. It wins over this machine's routes.
pub(crate) fn free_in_range(
    range: Subnet,
    around: &UsedAddresses,
    seed: &str,
) -> Result<Vec<Subnet>, DockerError> {
    let name = range.to_string();
    if !(ROUTE_PREFIX_MIN..=PREFIX).contains(&range.prefix()) {
        return Err(no_network(
            &name,
            format!("its prefix must be between /{ROUTE_PREFIX_MIN} and /{PREFIX}"),
        ));
    }
    free_in(
        &[(range.host(0), range.prefix())],
        &around.without_routes(),
        seed,
    )
    .map_err(|SubnetTaken| no_network(&name, "other networks use all of it".to_owned()))
}

fn free_in(
    pools: &[(Ipv4Addr, u8)],
    around: &UsedAddresses,
    seed: &str,
) -> Result<Vec<Subnet>, SubnetTaken> {
    let start = seed.bytes().fold(2_166_136_261_u32, |hash, byte| {
        (hash ^ u32::from(byte)).wrapping_mul(16_777_619)
    });
    let free: Vec<Subnet> = pools
        .iter()
        .flat_map(|(base, bits)| {
            let count = 1_u32 << (PREFIX - bits);
            (0..count).map(move |step| {
                let number = start.wrapping_add(step.wrapping_mul(STRIDE)) % count;
                let address = u32::from(*base) + (number << (32 - PREFIX));
                Subnet::new(Ipv4Addr::from(address), PREFIX).expect("24 bits are at most 32")
            })
        })
        .filter(|subnet| around.is_free(*subnet))
        .take(OFFERS_MAX)
        .collect();
    if free.is_empty() {
        Err(SubnetTaken)
    } else {
        Ok(free)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn network(subnet: &str) -> NetworkFacts {
        NetworkFacts {
            id: subnet.to_owned(),
            name: subnet.to_owned(),
            subnets: vec![subnet.parse().unwrap()],
            labels: super::super::Labels::new(),
        }
    }

    fn little_endian(address: [u8; 4]) -> String {
        format!("{:08X}", u32::from_ne_bytes(address))
    }

    #[test]
    fn no_offered_network_overlaps_one_in_use() {
        let table = format!(
            "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n\
             eth0\t00000000\t0101A8C0\t0003\t0\t0\t0\t00000000\t0\t0\t0\n\
             tun0\t{}\t00000000\t0001\t0\t0\t0\t{}\t0\t0\t0\n",
            little_endian([10, 208, 0, 0]),
            little_endian([255, 240, 0, 0]),
        );
        let networks = [network("10.96.0.0/12"), network("172.17.0.0/16")];
        let around = UsedAddresses::new(&networks, Some(&table));
        assert_eq!(around.routes.len(), 1, "the default route takes nothing");
        let offers = free_subnets(&around, "demo").unwrap();
        assert_eq!(offers.len(), OFFERS_MAX);
        let rest: Subnet = "10.112.0.0/12".parse().unwrap();
        assert!(
            offers.iter().all(|offer| rest.overlaps(*offer)),
            "{offers:?}"
        );
    }

    fn with_routes(routes: &[([u8; 4], [u8; 4])]) -> UsedAddresses {
        let mut table = "Iface\n".to_owned();
        for (address, mask) in routes {
            table += &format!(
                "tun0 {} 0 1 0 0 0 {}\n",
                little_endian(*address),
                little_endian(*mask)
            );
        }
        UsedAddresses::new(&[], Some(&table))
    }

    #[test]
    fn the_routes_of_a_virtual_private_network_leave_room_or_are_named() {
        let routes = [
            ([0, 0, 0, 0], [128, 0, 0, 0]),
            ([128, 0, 0, 0], [128, 0, 0, 0]),
            ([127, 0, 0, 0], [255, 0, 0, 0]),
            ([10, 0, 0, 0], [255, 0, 0, 0]),
            ([172, 16, 0, 0], [255, 240, 0, 0]),
            ([192, 168, 0, 0], [255, 255, 0, 0]),
        ];
        for (count, start) in [(2, "10.2"), (5, "192.168.")] {
            let first = free_subnets(&with_routes(&routes[..count]), "demo").unwrap()[0];
            assert!(first.to_string().starts_with(start), "{first}");
        }
        let around = with_routes(&routes);
        assert_eq!(free_subnets(&around, "demo"), Err(SubnetTaken));
        assert!(free_loopback(&around, "demo").is_ok());
        let why = around.blocking_routes().unwrap().source.0;
        assert_eq!(
            why,
            "this machine has routes to 10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16"
        );
        let chosen = "10.9.8.0/24".parse().unwrap();
        assert_eq!(free_in_range(chosen, &around, "demo").unwrap(), [chosen]);
        assert!(free_in_range("10.9.8.0/25".parse().unwrap(), &around, "demo").is_err());
    }

    #[test]
    fn different_names_get_different_first_networks() {
        let around = UsedAddresses::default();
        let first = |seed| free_subnets(&around, seed).unwrap()[0];
        assert_ne!(first("demo"), first("other"));
        assert_eq!(first("demo"), first("demo"));
    }

    #[test]
    fn it_is_an_error_if_no_network_is_free() {
        let around = UsedAddresses::new(&[network("0.0.0.0/0")], None);
        assert_eq!(free_subnets(&around, "demo"), Err(SubnetTaken));
    }
}
