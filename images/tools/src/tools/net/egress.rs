//! Reports what the programs of a closed network have tried to reach in vain: the kernel counts the connections that it
//! refuses, and a raw socket gets a copy of each DNS message.

use std::collections::{BTreeMap, BTreeSet};
use std::net::UdpSocket;
use std::time::{Duration, Instant};
use std::{fmt, io};

use nix::sys::socket::{AddressFamily, SockFlag, SockProtocol, SockType, socket};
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
    #[must_use]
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

/// Prints each observation once. After SIGTERM, it looks a last time and returns.
async fn watch(network: &str) -> io::Result<()> {
    let refused_before = refused()?;
    let raw = socket(
        AddressFamily::Inet,
        SockType::Raw,
        SockFlag::empty(),
        SockProtocol::Udp,
    )?;
    let raw = UdpSocket::from(raw);
    raw.set_nonblocking(true)?;
    setuid(NOBODY)?;
    let mut terminate = signal(SignalKind::terminate())?;
    say("watching");
    let (mut names, mut has_refused, mut is_ending) = (BTreeSet::new(), false, false);
    let mut packet = [0; 512];
    // When each name that is being looked up counts as unresolved.
    let mut deadlines = BTreeMap::new();
    while !is_ending {
        tokio::select! {
            _ = terminate.recv() => is_ending = true,
            () = clock::sleep(INTERVAL) => {}
        }
        let now = Instant::now();
        while let Ok(length) = raw.recv(&mut packet) {
            match lookup(&packet[..length]) {
                Some((name, Lookup::Asked)) => {
                    deadlines.entry(name).or_insert(now + RESOLVES_WITHIN);
                }
                Some((name, Lookup::Failed)) => {
                    deadlines.insert(name, now);
                }
                Some((name, Lookup::Resolved)) => {
                    deadlines.remove(&name);
                }
                None => {}
            }
        }
        for (name, _) in deadlines
            .iter()
            .filter(|(_, deadline)| is_ending || **deadline <= now)
        {
            if names.len() < NAMES_MAX && names.insert(name.clone()) {
                let name = Some(name.as_str());
                say(&BlockedEgress { network, name }.to_string());
            }
        }
        deadlines.retain(|_, deadline| *deadline > now);
        if !has_refused && refused()? > refused_before {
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
    let udp = packet.get(usize::from(packet.first()? & 0x0F) * 4..)?;
    let (header, mut question) = udp.get(8..)?.split_at_checked(12)?;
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
