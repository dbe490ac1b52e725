//! Makes an agent's connections slow or unreliable: packets are delayed, lost, or limited in their
//! rate. This uses one of the kernel's queues on each interface except the loopback interface. It
//! affects everything that the agent sends, including its replies, so a round trip takes longer by one
//! delay.

use std::ffi::CStr;
use std::fmt::Write as _;

use nix::errno::Errno;

use super::kernel::Kernel;
use super::routes::loopback;
use super::{NetError, interface_name, sorted};
use crate::netlink::{
    ACK, CREATE, DUMP, EXCLUSIVE, REQUEST, attribute, attributes, message, u32_at,
};

// From linux/rtnetlink.h and linux/pkt_sched.h.
const RTM_NEWQDISC: u16 = 36;
const RTM_DELQDISC: u16 = 37;
const RTM_GETQDISC: u16 = 38;
const TCA_KIND: u16 = 1;
const TCA_OPTIONS: u16 = 2;
const TCA_TBF_PARMS: u16 = 1;
const TCA_TBF_BURST: u16 = 6;
const ROOT: u32 = u32::MAX;
const LINKLAYER_ETHERNET: u8 = 1;

/// The length of the fixed part of a queue's message.
const QUEUE: usize = 20;
/// The number of queues from this program. Other programs do not choose it by default.
const HANDLE: u32 = 82 << 16;
/// The length of the kernel's time unit for queues, in nanoseconds.
const TICK_NS: u32 = 64;
/// The maximum number of packets in a delayed queue.
const QUEUE_PACKETS: u32 = 1000;
/// How many bytes can be sent at once before the rate applies. This is two packets of the usual size.
const BURST_BYTES: u32 = 3200;
/// The maximum size of a queue with a limited rate. Further packets are lost.
const QUEUE_BYTES: u32 = 64 * 1024;

/// How packets are changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Line {
    /// The delay in milliseconds, at most 4 s.
    Late(u32),
    /// The share of lost packets in percent.
    Lossy(u32),
    /// The rate in kilobits per second.
    Slow(u32),
}

impl Line {
    /// Parses `delay MS`, `loss PERCENT` or `rate KBIT`.
    pub(super) fn read(kind: &str, number: &str) -> Option<Self> {
        let number: u32 = number.parse().ok().filter(|number| *number > 0)?;
        match kind {
            "delay" => (number <= 4000).then_some(Self::Late(number)),
            "loss" => (number <= 100).then_some(Self::Lossy(number)),
            "rate" => (number <= 1_000_000).then_some(Self::Slow(number)),
            _ => None,
        }
    }

    fn kind(self) -> &'static CStr {
        match self {
            Self::Late(_) | Self::Lossy(_) => c"netem",
            Self::Slow(_) => c"tbf",
        }
    }

    fn options(self) -> Vec<u8> {
        match self {
            Self::Late(ms) => netem(ms * (1_000_000 / TICK_NS), 0),
            Self::Lossy(percent) => {
                let share = (u64::from(u32::MAX) * u64::from(percent) + 50) / 100;
                netem(0, u32::try_from(share).unwrap_or(u32::MAX))
            }
            Self::Slow(kbit) => tbf(kbit * 125),
        }
    }

    fn body(self, interface: u32) -> Vec<u8> {
        let mut body = queue(interface, HANDLE, ROOT);
        attribute(&mut body, TCA_KIND, self.kind().to_bytes_with_nul());
        attribute(&mut body, TCA_OPTIONS, &self.options());
        body
    }
}

/// Returns `struct tc_netem_qopt`: latency in ticks, queue length, loss, gap, duplicates, jitter.
fn netem(latency: u32, loss: u32) -> Vec<u8> {
    let fields = [latency, QUEUE_PACKETS, loss, 0, 0, 0];
    fields.map(u32::to_ne_bytes).concat()
}

/// Returns `struct tc_tbf_qopt`: rate, peak rate (each a `struct tc_ratespec`), queue size, burst in
/// ticks, MTU; and the burst in bytes.
fn tbf(bytes_per_s: u32) -> Vec<u8> {
    let mut parms = vec![0, LINKLAYER_ETHERNET, 0, 0, 0, 0, 0, 0];
    parms.extend(bytes_per_s.to_ne_bytes());
    parms.extend([0; 12]);
    let burst_ns = u64::from(BURST_BYTES) * 1_000_000_000 / u64::from(bytes_per_s);
    let burst = u32::try_from(burst_ns / u64::from(TICK_NS)).unwrap_or(u32::MAX);
    parms.extend([QUEUE_BYTES, burst, 0].map(u32::to_ne_bytes).concat());
    let mut options = Vec::new();
    attribute(&mut options, TCA_TBF_PARMS, &parms);
    attribute(&mut options, TCA_TBF_BURST, &BURST_BYTES.to_ne_bytes());
    options
}

/// Returns `struct tcmsg`.
fn queue(interface: u32, handle: u32, parent: u32) -> Vec<u8> {
    [0, interface, handle, parent, 0]
        .map(u32::to_ne_bytes)
        .concat()
}

/// Applies this to all interfaces except the loopback interface.
pub(super) fn shape(kernel: &Kernel, line: Line) -> Result<String, NetError> {
    let (all, loopback) = (interfaces()?, loopback()?);
    let mut text = String::new();
    for index in all.into_iter().filter(|index| *index != loopback) {
        put(kernel, line, index)?;
        writeln!(text, "shaped {}", interface_name(index)).expect("a string takes any text");
    }
    Ok(text)
}

/// Returns the numbers of these interfaces.
fn interfaces() -> Result<Vec<u32>, NetError> {
    let found = nix::net::if_::if_nameindex().map_err(|reason| NetError::Kernel {
        action: "list interfaces".to_owned(),
        reason,
    })?;
    Ok(found.iter().map(nix::net::if_::Interface::index).collect())
}

fn put(kernel: &Kernel, line: Line, interface: u32) -> Result<(), NetError> {
    let flags = REQUEST | ACK | CREATE | EXCLUSIVE;
    let request = message(RTM_NEWQDISC, flags, &line.body(interface));
    kernel.ask(&request, "shape the line").map(drop)
}

/// Returns whether this kernel supports it: applies it to the loopback interface, and removes it again.
pub(super) fn try_shape(kernel: &Kernel, line: Line) -> Result<String, NetError> {
    let loopback = loopback()?;
    put(kernel, line, loopback).map_err(|error| match error {
        NetError::Kernel {
            reason: Errno::ENOENT,
            ..
        } => NetError::NoQueue(line.kind().to_string_lossy().into_owned()),
        other => other,
    })?;
    remove(kernel, loopback)?;
    Ok("this kernel can shape a line\n".to_owned())
}

fn remove(kernel: &Kernel, interface: u32) -> Result<(), NetError> {
    let request = queue(interface, HANDLE, ROOT);
    let request = message(RTM_DELQDISC, REQUEST | ACK, &request);
    kernel.ask(&request, "undo the line's shape").map(drop)
}

/// Removes the queues of this program.
pub(super) fn heal(kernel: &Kernel) -> Result<String, NetError> {
    let mut text = String::new();
    for body in all(kernel)?.iter().filter(|body| is_ours(body)) {
        remove(kernel, u32_at(body, 4).unwrap_or_default())?;
        write!(text, "removed {}", line(body)).expect("a string takes any text");
    }
    Ok(text)
}

/// Lists the queues of this program, one per line. The default queues of interfaces are not included.
pub(super) fn state(kernel: &Kernel) -> Result<String, NetError> {
    let all = all(kernel)?;
    let ours = all.iter().filter(|body| is_ours(body));
    Ok(sorted(ours.map(|body| line(body)).collect()))
}

fn all(kernel: &Kernel) -> Result<Vec<Vec<u8>>, NetError> {
    let request = message(RTM_GETQDISC, REQUEST | DUMP, &queue(0, 0, 0));
    match kernel.ask(&request, "list queues") {
        // The kernel does not support queues.
        Err(NetError::Kernel {
            reason: Errno::EOPNOTSUPP,
            ..
        }) => Ok(Vec::new()),
        outcome => outcome,
    }
}

fn is_ours(body: &[u8]) -> bool {
    u32_at(body, 8) == Some(HANDLE)
}

fn line(body: &[u8]) -> String {
    let attributes = attributes(body, QUEUE);
    let kind = attributes.iter().find(|(kind, _)| *kind == TCA_KIND);
    let kind = kind.and_then(|(_, value)| CStr::from_bytes_until_nul(value).ok());
    let kind = kind.map(CStr::to_string_lossy).unwrap_or_default();
    let index = u32_at(body, 4).unwrap_or_default();
    format!("queue {kind} interface {}\n", interface_name(index))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_are_parsed() {
        assert_eq!(Line::read("delay", "100"), Some(Line::Late(100)));
        assert_eq!(Line::read("loss", "10"), Some(Line::Lossy(10)));
        assert_eq!(Line::read("rate", "256"), Some(Line::Slow(256)));
        for (kind, number) in [
            ("delay", "0"),
            ("delay", "4001"),
            ("loss", "101"),
            ("rate", "-1"),
            ("jitter", "1"),
        ] {
            assert_eq!(Line::read(kind, number), None, "{kind} {number}");
        }
    }

    /// The same bytes as those of the command `tc` (iproute2 6.1) for `delay 100ms` and `loss 10%`.
    #[cfg(target_endian = "little")]
    #[test]
    fn the_options_are_the_same_as_those_of_tc() {
        assert_eq!(
            hex::encode(Line::Late(100).options()),
            "84d71700e803000000000000000000000000000000000000"
        );
        assert_eq!(
            hex::encode(Line::Lossy(10).options()),
            "00000000e80300009a999919000000000000000000000000"
        );
    }

    #[test]
    fn other_queues_are_not_changed() {
        assert!(is_ours(&Line::Slow(256).body(7)));
        assert!(!is_ours(&queue(7, 1 << 16, ROOT)));
        let body = Line::Slow(256).body(4_000_000);
        assert_eq!(line(&body), "queue tbf interface 4000000\n");
    }
}
