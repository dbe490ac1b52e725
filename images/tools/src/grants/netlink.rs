//! Tests whether the kernel offers netem and nftables to this process.

use nix::errno::Errno;

use super::Attempt;
use crate::netlink::{ACK, CREATE, EXCLUSIVE, REQUEST, Socket, Subsystem, attribute, message};

// From linux/rtnetlink.h, linux/pkt_sched.h and linux/netfilter/nf_tables.h.
const RTM_NEWQDISC: u16 = 36;
const TC_H_ROOT: u32 = 0xFFFF_FFFF;
const TCA_KIND: u16 = 1;
const TCA_OPTIONS: u16 = 2;
const NFNL_SUBSYS_NFTABLES: u16 = 10;
const NFT_MSG_GETGEN: u16 = 16;

/// The number of the loopback interface in all network namespaces.
const LOOPBACK: i32 = 1;

/// The timeout for the kernel's reply in seconds.
const ANSWER_MAX_SECS: i64 = 5;

/// Adds a netem queue without delay to the loopback interface.
pub(super) fn try_netem() -> Attempt {
    // struct tcmsg: family and padding, interface, handle, parent, info.
    let mut body = vec![0; 4];
    body.extend(LOOPBACK.to_ne_bytes());
    body.extend(0x0001_0000_u32.to_ne_bytes());
    body.extend(TC_H_ROOT.to_ne_bytes());
    body.extend(0_u32.to_ne_bytes());
    attribute(&mut body, TCA_KIND, b"netem\0");
    // struct tc_netem_qopt: latency, limit (packets), loss, gap, duplicate, jitter.
    let options: Vec<u8> = [0, 1000, 0, 0, 0, 0]
        .into_iter()
        .flat_map(u32::to_ne_bytes)
        .collect();
    attribute(&mut body, TCA_OPTIONS, &options);
    let flags = CREATE | EXCLUSIVE;
    to_attempt(send(Subsystem::Routing, RTM_NEWQDISC, flags, &body))
}

/// Gets the generation of the rules in nf_tables.
pub(super) fn try_nftables() -> Attempt {
    let question = (NFNL_SUBSYS_NFTABLES << 8) | NFT_MSG_GETGEN;
    // struct nfgenmsg: family, version, resource.
    to_attempt(send(Subsystem::Filters, question, 0, &[0; 4]))
}

fn to_attempt(outcome: Result<(), Errno>) -> Attempt {
    match outcome {
        // There is one already, from an earlier attempt.
        Ok(()) | Err(Errno::EEXIST) => Attempt::Works,
        Err(Errno::EPERM | Errno::EACCES) => Attempt::Refused,
        // The queue, the subsystem or the protocol family does not exist.
        Err(
            Errno::ENOENT
            | Errno::EINVAL
            | Errno::EPROTONOSUPPORT
            | Errno::EAFNOSUPPORT
            | Errno::EOPNOTSUPP,
        ) => Attempt::Missing,
        Err(other) => Attempt::Failed(other.desc().to_owned()),
    }
}

/// Sends a request, and returns the kernel's error, if there is one.
fn send(subsystem: Subsystem, kind: u16, flags: u16, body: &[u8]) -> Result<(), Errno> {
    let socket = Socket::open(subsystem)?;
    socket.set_timeout(ANSWER_MAX_SECS)?;
    socket.ask(&message(kind, REQUEST | ACK | flags, body))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_feature_differs_from_a_missing_permission() {
        assert_eq!(to_attempt(Err(Errno::ENOENT)), Attempt::Missing);
        assert_eq!(to_attempt(Err(Errno::EPERM)), Attempt::Refused);
    }
}
