//! Reports what the programs of a closed network have tried to reach in vain: the kernel counts the connections that it
//! refuses, and a raw socket gets a copy of each DNS message. It also ends the lookups that Docker leaves unanswered,
//! so that a program fails before Nomad takes it for healthy.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::os::fd::AsRawFd as _;
use std::time::{Duration, Instant};
use std::{fmt, io};

use nix::sys::socket::{AddressFamily, SockFlag, SockProtocol, SockType, SockaddrIn, bind, socket};
use nix::unistd::{Uid, setuid};
use rehearse_jobspec::clock;
use tokio::signal::unix::{SignalKind, signal};

use super::dropped::counter;
use crate::workload::say;

const INTERVAL: Duration = Duration::from_millis(250);
/// Further names are not reported.
const NAMES_MAX: usize = 16;
/// Docker's name server sends no response if it reaches no other one. Resolvers give up after 5 s.
const RESOLVES_WITHIN: Duration = Duration::from_secs(4);
const DOCKER_DNS: [u8; 4] = [127, 0, 0, 11];
const UDP_HEADER: usize = 8;
/// The flags of a DNS response that says that the name does not exist.
const NO_SUCH_NAME: [u8; 2] = [0x81, 0x83];
const NOBODY: Uid = Uid::from_raw(65534);

/// A line in the log of `net egress`.
#[derive(Debug, PartialEq, Eq)]
pub struct BlockedEgress<'l> {
    /// The name of the task's container, or of the client, that the network belongs to.
    pub network: &'l str,
    /// The name that did not resolve; `None` for a refused connection.
    pub name: Option<&'l str>,
}

impl<'l> BlockedEgress<'l> {
    /// Returns `None` for any other line.
    pub fn parse(line: &'l str) -> Option<Self> {
        let mut words = line.strip_prefix("blocked: ")?.split_whitespace();
        Some(Self {
            network: words.next()?,
            name: words.next(),
        })
    }
}

impl fmt::Display for BlockedEgress<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "blocked: {} {}",
            self.network,
            self.name.unwrap_or_default()
        )
    }
}

pub(super) fn run(network: &str) -> io::Result<String> {
    crate::task::runtime()?.block_on(watch(network))?;
    Ok(String::new())
}

/// A name that is being looked up.
struct OpenLookup {
    /// When it counts as unresolved.
    deadline: Instant,
    /// How many connections the kernel had refused before the first query.
    refused_before: u64,
    /// The packets that have no response yet.
    queries: Vec<Vec<u8>>,
}

fn raw_socket() -> io::Result<UdpSocket> {
    let raw = socket(
        AddressFamily::Inet,
        SockType::Raw,
        SockFlag::empty(),
        SockProtocol::Udp,
    )?;
    let raw = UdpSocket::from(raw);
    raw.set_nonblocking(true)?;
    Ok(raw)
}

/// Prints each observation once. After SIGTERM, it looks a last time and returns.
async fn watch(network: &str) -> io::Result<()> {
    let refused_at_start = refused()?;
    let raw = raw_socket()?;
    let responder = raw_socket()?;
    let docker_dns = SocketAddrV4::new(DOCKER_DNS.into(), 0);
    bind(responder.as_raw_fd(), &SockaddrIn::from(docker_dns))?;
    setuid(NOBODY)?;
    let mut terminate = signal(SignalKind::terminate())?;
    say("watching");
    let (mut names, mut has_refused, mut is_ending) = (BTreeSet::new(), false, false);
    let mut lookups = BTreeMap::new();
    let mut refused_before = refused_at_start;
    // Docker's attempts to forward a query are refused, too. The name says more about those.
    let mut explained = refused_at_start;
    while !is_ending {
        tokio::select! {
            _ = terminate.recv() => is_ending = true,
            () = clock::sleep(INTERVAL) => {}
        }
        let refused_now = refused()?;
        // These are from earlier rounds, so Docker has had the time to respond.
        let earlier = Vec::from_iter(lookups.keys().cloned());
        read_lookups(&raw, &mut lookups, refused_before);
        refused_before = refused_now;

        let now = Instant::now();
        let has_failed = |(name, lookup): &(String, OpenLookup)| {
            let was_not_forwarded = earlier.contains(name) && refused_now > lookup.refused_before;
            is_ending || lookup.deadline <= now || was_not_forwarded
        };
        let (failed, open): (BTreeMap<_, _>, _) = lookups.into_iter().partition(has_failed);
        lookups = open;
        if !failed.is_empty() {
            explained = refused_now;
        }
        for (name, lookup) in failed {
            if names.len() < NAMES_MAX && names.insert(name.clone()) {
                let name = Some(name.as_str());
                say(&BlockedEgress { network, name }.to_string());
            }
            for (asker, response) in lookup.queries.iter().filter_map(|query| rejection(query)) {
                // The resolver then waits for its own timeout.
                let _unsent = responder.send_to(&response, (asker, 0));
            }
        }
        if !has_refused && lookups.is_empty() && refused_now > explained {
            has_refused = true;
            say(&BlockedEgress {
                network,
                name: None,
            }
            .to_string());
        }
    }
    Ok(())
}

/// Applies the DNS messages that have arrived since the last call, when the kernel had refused so many connections.
fn read_lookups(raw: &UdpSocket, lookups: &mut BTreeMap<String, OpenLookup>, refused_before: u64) {
    let mut packet = [0; 512];
    while let Ok(length) = raw.recv(&mut packet) {
        let Some((name, state)) = lookup(&packet[..length]) else {
            continue;
        };
        if state == Lookup::Resolved {
            lookups.remove(&name);
            continue;
        }
        let open = lookups.entry(name).or_insert_with(|| OpenLookup {
            deadline: Instant::now() + RESOLVES_WITHIN,
            refused_before,
            queries: Vec::new(),
        });
        if state == Lookup::Asked {
            open.queries.push(packet[..length].to_vec());
        } else {
            open.deadline = Instant::now();
        }
    }
}

/// Returns the sender of a query, and the UDP datagram which tells it that the name does not exist.
fn rejection(packet: &[u8]) -> Option<(Ipv4Addr, Vec<u8>)> {
    let asker: [u8; 4] = packet.get(12..16)?.try_into().ok()?;
    let mut datagram = udp_of(packet)?.to_vec();
    let head = datagram.get_mut(..UDP_HEADER + 4)?;
    // The ports change places, and the checksum is optional.
    head[..4].rotate_left(2);
    head[6..UDP_HEADER].fill(0);
    head[UDP_HEADER + 2..].copy_from_slice(&NO_SUCH_NAME);
    Some((asker.into(), datagram))
}

fn udp_of(packet: &[u8]) -> Option<&[u8]> {
    packet.get(usize::from(packet.first()? & 0x0F) * 4..)
}

fn refused() -> io::Result<u64> {
    Ok(counter(
        &std::fs::read_to_string("/proc/net/snmp")?,
        "OutNoRoutes",
    ))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Lookup {
    Asked,
    Resolved,
    Failed,
}

/// Reads an IPv4 packet, if it is a DNS message about a host outside of the cluster (RFC 1035, 4.1).
fn lookup(packet: &[u8]) -> Option<(String, Lookup)> {
    let udp = udp_of(packet)?;
    let (header, mut question) = udp.get(UDP_HEADER..)?.split_at_checked(12)?;
    let is_response = header[2] & 0x80 != 0;
    let is_from_server = udp[..2] == 53_u16.to_be_bytes();
    let state = match (is_response, header[3] & 0x0F) {
        // Docker has already translated the port.
        (false, _) if packet.get(16..20)? == DOCKER_DNS => Lookup::Asked,
        (true, 0) if is_from_server => Lookup::Resolved,
        (true, _) if is_from_server => Lookup::Failed,
        _ => return None,
    };
    let mut labels = Vec::new();
    while let length @ 1.. = *question.first()? {
        let (label, rest) = question[1..].split_at_checked(usize::from(length))?;
        if !label
            .iter()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(byte))
        {
            return None;
        }
        labels.push(std::str::from_utf8(label).ok()?);
        question = rest;
    }
    // A resolver may have appended its search domain.
    let is_inside = labels.get(1..)?.contains(&"consul")
        || labels.ends_with(&["arpa"]) && !labels.contains(&"home");
    (!is_inside).then(|| (labels.join("."), state))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response(name: &str, code: u8) -> Vec<u8> {
        let mut packet = vec![0; 40];
        (packet[0], packet[21], packet[30], packet[31]) = (0x45, 53, 0x81, 0x80 | code);
        for label in name.split('.') {
            packet.push(u8::try_from(label.len()).unwrap());
            packet.extend(label.bytes());
        }
        packet.push(0);
        packet
    }

    #[test]
    fn only_an_error_about_an_outside_name_counts() {
        for (name, code, counts) in [
            ("db.shop.test", 3, true),
            ("db", 2, true),
            ("consul.shop.test", 3, true),
            ("nas.home.arpa", 3, true),
            ("db.shop.test", 0, false),
            ("db.service.consul", 3, false),
            ("db.service.consul.shop.test", 3, false),
            ("1.0.0.10.in-addr.arpa", 3, false),
            ("a\nblocked: b", 3, false),
        ] {
            let packet = response(name, code);
            assert_eq!(
                lookup(&packet) == Some((name.to_owned(), Lookup::Failed)),
                counts,
                "{name}"
            );
            for length in 0..packet.len() {
                assert_eq!(lookup(&packet[..length]), None);
            }
        }
    }
}
