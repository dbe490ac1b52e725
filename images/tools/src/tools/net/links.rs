//! Connects networks of this machine with a bridge and virtual cables (`veth`). With them, agents that
//! run as processes have the same networks as agents in containers.

use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd as _, BorrowedFd};

use nix::errno::Errno;

use super::NetError;
use super::kernel::Kernel;
use crate::netlink::{ACK, CREATE, EXCLUSIVE, REQUEST, attribute, message};

// From linux/rtnetlink.h, linux/if_link.h, linux/if_addr.h, linux/if.h and linux/veth.h.
const RTM_NEWLINK: u16 = 16;
const RTM_DELLINK: u16 = 17;
const RTM_NEWADDR: u16 = 20;
const IFLA_ADDRESS: u16 = 1;
const IFLA_IFNAME: u16 = 3;
const IFLA_MASTER: u16 = 10;
const IFLA_LINKINFO: u16 = 18;
const IFLA_AF_SPEC: u16 = 26;
const IFLA_INET_CONF: u16 = 1;
const IPV4_DEVCONF_RP_FILTER: u16 = 8;
const IFLA_NET_NS_FD: u16 = 28;
const IFLA_INFO_KIND: u16 = 1;
const IFLA_INFO_DATA: u16 = 2;
const VETH_INFO_PEER: u16 = 1;
const IFA_ADDRESS: u16 = 1;
const IFA_LOCAL: u16 = 2;
const IFF_UP: u32 = 1;
const AF_INET: u8 = 2;

/// The bridge's name.
const BRIDGE: &str = "agents";

/// The bridge of a network namespace. It can also be used from other namespaces.
pub(crate) struct Bridge {
    kernel: Kernel,
    index: u32,
}

impl Bridge {
    /// Creates the bridge of this network namespace.
    pub(crate) fn make() -> Result<(), NetError> {
        let mut kind = Vec::new();
        attribute(&mut kind, IFLA_INFO_KIND, b"bridge\0");
        let mut body = link(0);
        attribute(&mut body, IFLA_IFNAME, &text(BRIDGE));
        attribute(&mut body, IFLA_LINKINFO, &kind);
        make(&Kernel::open()?, &body, "create a bridge")
    }

    /// Finds the bridge of this network namespace.
    pub(crate) fn here() -> Result<Self, NetError> {
        Ok(Self {
            kernel: Kernel::open()?,
            index: index(BRIDGE)?,
        })
    }

    /// Connects another network namespace. `name` is the name of the interface there, which will get `address`.
    pub(crate) fn plug(
        &self,
        network: BorrowedFd<'_>,
        name: &str,
        address: Ipv4Addr,
    ) -> Result<(), NetError> {
        let port = format!("veth{:08x}", address.to_bits());
        self.unplug(&port)?;
        // It can be enabled as soon as its other end exists.
        let mut peer = vec![0; link(0).len()];
        attribute(&mut peer, IFLA_IFNAME, &text(name));
        // As in Docker, the hardware address follows from the IP address. With a random one, others would send to the
        // old one for up to a minute after an agent's restart.
        let hardware = [&[0x02, 0x42], &address.octets()[..]].concat();
        attribute(&mut peer, IFLA_ADDRESS, &hardware);
        let network = network.as_raw_fd().to_ne_bytes();
        attribute(&mut peer, IFLA_NET_NS_FD, &network);
        let mut data = Vec::new();
        attribute(&mut data, VETH_INFO_PEER, &peer);
        let mut kind = Vec::new();
        attribute(&mut kind, IFLA_INFO_KIND, b"veth\0");
        attribute(&mut kind, IFLA_INFO_DATA, &data);
        let mut body = link(0);
        attribute(&mut body, IFLA_IFNAME, &text(&port));
        attribute(&mut body, IFLA_MASTER, &self.index.to_ne_bytes());
        attribute(&mut body, IFLA_LINKINFO, &kind);
        make(&self.kernel, &body, "connect a network")
    }

    /// Removes a cable, if it exists. The kernel keeps the network of a killed agent until its connections have timed
    /// out, and that network would answer for the agent's address.
    fn unplug(&self, port: &str) -> Result<(), NetError> {
        let mut body = link(0);
        attribute(&mut body, IFLA_IFNAME, &text(port));
        let request = message(RTM_DELLINK, REQUEST | ACK, &body);
        match self.kernel.ask(&request, "disconnect a network") {
            Ok(_)
            | Err(NetError::Kernel {
                reason: Errno::ENODEV,
                ..
            }) => Ok(()),
            Err(error) => Err(error),
        }
    }
}

/// Sets the address of an interface, and enables it.
pub(crate) fn give_address(name: &str, address: Ipv4Addr, prefix: u8) -> Result<(), NetError> {
    // `struct ifaddrmsg`: family, prefix, flags, scope, interface.
    let mut body = vec![AF_INET, prefix, 0, 0];
    body.extend(index(name)?.to_ne_bytes());
    attribute(&mut body, IFA_LOCAL, &address.octets());
    attribute(&mut body, IFA_ADDRESS, &address.octets());
    let request = message(RTM_NEWADDR, REQUEST | ACK | CREATE | EXCLUSIVE, &body);
    let action = format!("set the address {address}");
    Kernel::open()?.ask(&request, &action)?;
    switch_on(name)
}

/// Enables an interface.
pub(crate) fn switch_on(name: &str) -> Result<(), NetError> {
    let request = message(RTM_NEWLINK, REQUEST | ACK, &link(index(name)?));
    let action = format!("enable `{name}`");
    Kernel::open()?.ask(&request, &action).map(drop)
}

/// Renames an interface. Before Linux 6.2, it must be disabled meanwhile.
pub(super) fn rename(kernel: &Kernel, interface: u32, name: &str) -> Result<(), NetError> {
    if super::interface_name(interface) == name {
        return Ok(());
    }
    let disabled = [0, interface, 0, IFF_UP].map(u32::to_ne_bytes).concat();
    let mut renamed = link(interface);
    attribute(&mut renamed, IFLA_IFNAME, &text(name));
    for body in [disabled, renamed] {
        kernel.ask(
            &message(RTM_NEWLINK, REQUEST | ACK, &body),
            "rename the interface",
        )?;
    }
    Ok(())
}

/// Sets `rp_filter` of an interface to 1. In a container, `/proc/sys` cannot be written.
pub(super) fn filter_strictly(kernel: &Kernel, interface: u32) -> Result<(), NetError> {
    let mut value = 1_u32.to_ne_bytes().to_vec();
    for kind in [
        IPV4_DEVCONF_RP_FILTER,
        IFLA_INET_CONF,
        AF_INET.into(),
        IFLA_AF_SPEC,
    ] {
        let mut around = Vec::new();
        attribute(&mut around, kind, &value);
        value = around;
    }
    let request = message(
        RTM_NEWLINK,
        REQUEST | ACK,
        &[link(interface), value].concat(),
    );
    kernel.ask(&request, "filter incoming packets").map(drop)
}

fn make(kernel: &Kernel, body: &[u8], action: &str) -> Result<(), NetError> {
    let request = message(RTM_NEWLINK, REQUEST | ACK | CREATE | EXCLUSIVE, body);
    kernel.ask(&request, action).map(drop)
}

/// Returns `struct ifinfomsg`: family and padding, type, index, flags, and which of them change. The
/// interface is enabled.
fn link(index: u32) -> Vec<u8> {
    [0, index, IFF_UP, IFF_UP].map(u32::to_ne_bytes).concat()
}

fn text(name: &str) -> Vec<u8> {
    [name.as_bytes(), b"\0"].concat()
}

pub(super) fn index(name: &str) -> Result<u32, NetError> {
    let found = nix::net::if_::if_nametoindex(name);
    found.map_err(|reason| NetError::Kernel {
        action: format!("find the interface `{name}`"),
        reason: match reason {
            Errno::UnknownErrno => Errno::ENODEV,
            reason => reason,
        },
    })
}
