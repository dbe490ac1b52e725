//! Requests to the kernel with netlink (`man 7 netlink`), because a container from scratch has no programs for them.
//! Numbers are in the machine's byte order.

use std::os::fd::{AsRawFd as _, OwnedFd};

use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, recv, send, setsockopt, sockopt};
use nix::sys::time::{TimeVal, TimeValLike as _};

// From linux/netlink.h.
const NLMSG_ERROR: u16 = 2;
const NLMSG_DONE: u16 = 3;
pub(crate) const REQUEST: u16 = 0x1;
pub(crate) const ACK: u16 = 0x4;
pub(crate) const DUMP: u16 = 0x300;
pub(crate) const REPLACE: u16 = 0x100;
pub(crate) const EXCLUSIVE: u16 = 0x200;
pub(crate) const CREATE: u16 = 0x400;

/// The length of a message's header.
const HEADER: usize = 16;

#[derive(Clone, Copy)]
pub(crate) enum Subsystem {
    Routing,
    Filters,
}

/// A connection to a subsystem of the kernel.
pub(crate) struct Socket(OwnedFd);

impl Socket {
    #[cfg(target_os = "linux")]
    pub(crate) fn open(subsystem: Subsystem) -> Result<Self, Errno> {
        use nix::sys::socket::{
            AddressFamily, NetlinkAddr, SockFlag, SockProtocol, SockType, bind, socket,
        };
        let protocol = match subsystem {
            Subsystem::Routing => SockProtocol::NetlinkRoute,
            Subsystem::Filters => SockProtocol::NetlinkNetFilter,
        };
        let socket = socket(
            AddressFamily::Netlink,
            SockType::Raw,
            SockFlag::SOCK_CLOEXEC,
            protocol,
        )?;
        bind(socket.as_raw_fd(), &NetlinkAddr::new(0, 0))?;
        Ok(Self(socket))
    }

    #[cfg(not(target_os = "linux"))]
    pub(crate) fn open(_: Subsystem) -> Result<Self, Errno> {
        Err(Errno::EAFNOSUPPORT)
    }

    /// Limits how long [`Socket::ask`] waits for each reply.
    pub(crate) fn set_timeout(&self, seconds: i64) -> Result<(), Errno> {
        setsockopt(&self.0, sockopt::ReceiveTimeout, &TimeVal::seconds(seconds))
    }

    /// Sends a request with the flag [`ACK`] or [`DUMP`], and returns the bodies of all replies. An incomplete reply
    /// gives `EBADMSG`.
    pub(crate) fn ask(&self, request: &[u8]) -> Result<Vec<Vec<u8>>, Errno> {
        let fd = self.0.as_raw_fd();
        send(fd, request, MsgFlags::empty())?;
        let mut bodies = Vec::new();
        let mut buffer = vec![0; 64 * 1024];
        loop {
            let length = recv(fd, &mut buffer, MsgFlags::empty())?;
            if parse_replies(&buffer[..length], &mut bodies)? {
                return Ok(bodies);
            }
        }
    }
}

/// Adds the bodies of the replies in a packet to `bodies`. Returns whether the packet contains the last reply.
fn parse_replies(mut packet: &[u8], bodies: &mut Vec<Vec<u8>>) -> Result<bool, Errno> {
    while !packet.is_empty() {
        let length = u32_at(packet, 0).ok_or(Errno::EBADMSG)? as usize;
        let body = packet.get(HEADER..length).ok_or(Errno::EBADMSG)?;
        match u16_at(packet, 4).ok_or(Errno::EBADMSG)? {
            NLMSG_DONE => return Ok(true),
            NLMSG_ERROR => {
                let code = body.first_chunk().ok_or(Errno::EBADMSG)?;
                return match i32::from_ne_bytes(*code) {
                    0 => Ok(true),
                    code => Err(Errno::from_raw(-code)),
                };
            }
            _ => bodies.push(body.to_vec()),
        }
        packet = packet.get(aligned(length)..).unwrap_or_default();
    }
    Ok(false)
}

/// Adds the header to a message's body.
pub(crate) fn message(kind: u16, flags: u16, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(HEADER + body.len()).expect("a few dozen bytes");
    let mut message = Vec::with_capacity(HEADER + body.len());
    message.extend(length.to_ne_bytes());
    message.extend(kind.to_ne_bytes());
    message.extend(flags.to_ne_bytes());
    // Sequence and port are not needed, because there is only one request at a time.
    message.extend([0; 8]);
    message.extend(body);
    message
}

/// Adds an attribute to a body.
pub(crate) fn attribute(body: &mut Vec<u8>, kind: u16, value: &[u8]) {
    let length = 4 + value.len();
    body.extend(u16::try_from(length).expect("a few bytes").to_ne_bytes());
    body.extend(kind.to_ne_bytes());
    body.extend(value);
    body.resize(body.len() + aligned(length) - length, 0);
}

/// Parses the attributes of a body after its fixed part of `fixed` bytes. If the end is incomplete, it
/// is ignored.
pub(crate) fn attributes(body: &[u8], fixed: usize) -> Vec<(u16, &[u8])> {
    let mut found = Vec::new();
    let mut rest = body.get(fixed..).unwrap_or_default();
    while let (Some(length), Some(kind)) = (u16_at(rest, 0), u16_at(rest, 2)) {
        let length = usize::from(length);
        let Some(value) = rest.get(4..length) else {
            break;
        };
        found.push((kind, value));
        rest = rest.get(aligned(length)..).unwrap_or_default();
    }
    found
}

fn aligned(length: usize) -> usize {
    length.max(1).next_multiple_of(4)
}

pub(crate) fn u16_at(bytes: &[u8], at: usize) -> Option<u16> {
    let pair = bytes.get(at..at + 2)?.try_into().ok()?;
    Some(u16::from_ne_bytes(pair))
}

pub(crate) fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    let four = bytes.get(at..at + 4)?.try_into().ok()?;
    Some(u32::from_ne_bytes(four))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attributes_are_padded_and_contain_their_length() {
        let mut body = Vec::new();
        attribute(&mut body, 1, b"netem\0");
        assert_eq!(body.len(), 12);
        assert_eq!(&body[..2], 10_u16.to_ne_bytes());
        assert_eq!(&body[4..], b"netem\0\0\0");
    }

    #[test]
    fn errors_are_parsed_and_incomplete_replies_are_errors() {
        let error = |code: i32| message(NLMSG_ERROR, 0, &code.to_ne_bytes());
        let mut bodies = Vec::new();
        let mut parse = |packet: &[u8]| parse_replies(packet, &mut bodies);
        assert_eq!(parse(&message(24, 0, b"body")), Ok(false));
        assert_eq!(parse(&error(0)), Ok(true));
        assert_eq!(parse(&error(-1)), Err(Errno::EPERM));
        assert_eq!(parse(&[0; 7]), Err(Errno::EBADMSG));
        assert_eq!(bodies, [b"body"]);
    }
}
