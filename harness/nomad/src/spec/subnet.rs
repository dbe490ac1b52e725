//! IPv4 networks.

use std::fmt;
use std::net::Ipv4Addr;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

/// Host part of the address of the container that answers in place of AWS.
const RESPONDER_HOST: u32 = 5;
/// The same for the relay.
const RELAY_HOST: u32 = 4;

/// An IPv4 network, e.g. `10.84.3.0/24`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Subnet {
    address: Ipv4Addr,
    prefix: u8,
}

impl Subnet {
    /// Returns the network with this prefix length that contains `address`; `None` if `prefix` is more
    /// than 32.
    pub fn new(address: Ipv4Addr, prefix: u8) -> Option<Self> {
        if prefix > 32 {
            return None;
        }
        Some(Self {
            address: Ipv4Addr::from(u32::from(address) & Self::mask(prefix)),
            prefix,
        })
    }

    fn mask(prefix: u8) -> u32 {
        u32::MAX
            .checked_shl(32 - u32::from(prefix))
            .unwrap_or_default()
    }

    /// Returns the address with this host part.
    pub fn host(self, number: u32) -> Ipv4Addr {
        debug_assert_eq!(
            number & Self::mask(self.prefix),
            0,
            "the host is in the network"
        );
        Ipv4Addr::from(u32::from(self.address) | number)
    }

    /// Returns the first address, which belongs to the bridge.
    pub fn gateway(self) -> Ipv4Addr {
        self.host(1)
    }

    /// Returns the address of the container that answers in place of AWS.
    pub fn responder(self) -> Ipv4Addr {
        self.host(RESPONDER_HOST)
    }

    /// Returns the address of the relay for requests to tasks.
    pub fn relay(self) -> Ipv4Addr {
        self.host(RELAY_HOST)
    }

    pub fn contains(self, address: Ipv4Addr) -> bool {
        self.overlaps(Self {
            address,
            prefix: 32,
        })
    }

    /// Returns whether the networks have common addresses.
    pub fn overlaps(self, other: Self) -> bool {
        let mask = Self::mask(self.prefix.min(other.prefix));
        u32::from(self.address) & mask == u32::from(other.address) & mask
    }

    /// Returns the prefix length.
    pub fn prefix(self) -> u8 {
        self.prefix
    }
}

impl fmt::Display for Subnet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address, self.prefix)
    }
}

impl From<Subnet> for String {
    fn from(subnet: Subnet) -> Self {
        subnet.to_string()
    }
}

/// Parses a network in CIDR notation as Go does, which refuses leading zeros in an IPv4 address.
pub fn parse_network(text: &str) -> Option<IpNet> {
    let network: IpNet = text.parse().ok()?;
    let address = network.addr();
    (address.is_ipv6() || text.starts_with(&format!("{address}/"))).then_some(network)
}

impl std::str::FromStr for Subnet {
    type Err = SubnetError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let subnet = match parse_network(text) {
            Some(IpNet::V4(network)) => Self::new(network.addr(), network.prefix_len()),
            Some(IpNet::V6(_)) | None => None,
        };
        subnet.ok_or_else(|| SubnetError {
            text: text.to_owned(),
        })
    }
}

impl TryFrom<String> for Subnet {
    type Error = SubnetError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

/// The text is not an IPv4 network.
#[derive(Debug, thiserror::Error)]
#[error("`{text}` is not an IPv4 network (expected ADDRESS/BITS, e.g. 10.84.3.0/24)")]
pub struct SubnetError {
    text: String,
}
