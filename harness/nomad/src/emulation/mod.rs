//! Turns the probe's log and exit code into a verdict. It does no input or output, so every known
//! failure can be tested on any machine.

use std::fmt;
use std::time::Duration;

use serde::Serialize;

use crate::spec::Arch;

/// How the probe's process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EmulationProbeEnd {
    /// It ended with this exit code; 128 + signal if it was killed.
    Exited(i64),
    /// It did not end within this time.
    StillRunning(Duration),
}

/// An architecture whose programs work here, and their speed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct WorkingEmulation {
    /// The architecture.
    pub arch: Arch,
    /// Their speed.
    pub rates: EmulationSpeed,
}

/// The speed of the probe: how many times per second it did each part of its work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct EmulationSpeed {
    /// Starting itself, as each task begins.
    pub starts: u32,
    /// Parsing a JSON text twenty times.
    pub json: u32,
    /// Fifty multiplications as in a TLS handshake.
    pub multiplications: u32,
}

impl EmulationSpeed {
    /// Returns how many times faster `other` is in each part of the work.
    pub fn times_slower_than(&self, other: &Self) -> [(&'static str, f64); 3] {
        let ratio = |own: u32, others: u32| f64::from(others) / f64::from(own.max(1));
        [
            ("starting a program", ratio(self.starts, other.starts)),
            ("reading JSON", ratio(self.json, other.json)),
            (
                "a handshake's arithmetic",
                ratio(self.multiplications, other.multiplications),
            ),
        ]
    }

    /// Returns the geometric mean of these factors, so that no single part dominates.
    pub fn slowness_beside(&self, other: &Self) -> f64 {
        let product: f64 = self
            .times_slower_than(other)
            .iter()
            .map(|(_, times)| times)
            .product();
        product.cbrt()
    }
}

/// An architecture whose programs do not work here, and the reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, thiserror::Error)]
#[error(
    "{arch} programs do not work in containers here: {fault}{}",
    last_seen_text(last_seen)
)]
pub struct BrokenEmulation {
    /// The architecture.
    pub arch: Arch,
    /// The problem.
    pub fault: EmulationFailure,
    /// The line of the probe's log that shows it.
    pub last_seen: Option<String>,
}

fn last_seen_text(line: &Option<String>) -> String {
    line.as_ref()
        .map(|line| format!("; last seen: `{line}`"))
        .unwrap_or_default()
}

/// The ways in which the emulation of another architecture fails. If it is known which emulators fail in a way, that is
/// noted (tested on kernel 6.18).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum EmulationFailure {
    /// The kernel does not know the format of the program.
    NotRegistered,
    /// The emulator's program is looked for inside the container, where it does not exist.
    WithoutF,
    /// Replies of netlink are damaged (QEMU 5.2, 7.2, 10.0.2).
    Netlink,
    /// A program cannot start another program.
    Processes,
    /// Signals do not work.
    Signals,
    /// Timers do not work.
    Timers,
    /// It ran as a program for another architecture.
    OtherArch {
        /// The reported architecture, e.g. `amd64 little-endian`.
        seen: String,
    },
    /// The emulator crashed (QEMU 5.2).
    Crash {
        /// The signal's number.
        signal: i64,
    },
    /// It did not end (QEMU 7.2, after a fork with several threads).
    Hang {
        /// How long it ran.
        after: Duration,
    },
    /// It ended without the line that reports success.
    Unproved {
        /// Its exit code.
        code: i64,
    },
}

impl fmt::Display for EmulationFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotRegistered => f.write_str("no emulator is registered"),
            Self::WithoutF => f.write_str(
                "their emulator is registered without the F flag, so it does not exist in containers",
            ),
            Self::Netlink => f.write_str(
                "their emulator damages lists of network interfaces, so that Go programs do not start \
                (QEMU before 10.0.10 does this on new kernels)",
            ),
            Self::Processes => f.write_str("their emulator cannot start a program from a program"),
            Self::Signals => f.write_str("their emulator loses signals"),
            Self::Timers => f.write_str("their emulator loses timers"),
            Self::OtherArch { seen } => write!(
                f,
                "the probe ran as `{seen}`: a program for another architecture runs instead"
            ),
            Self::Crash { signal } => write!(f, "their emulator crashes (signal {signal})"),
            Self::Hang { after } => write!(f, "their emulator hangs (the probe did not finish within {after:?})"),
            Self::Unproved { code } => write!(
                f,
                "the probe ended (exit code {code}) without reporting success"
            ),
        }
    }
}

/// Judges a run of the probe for `arch`. It succeeded only if the first line contains the architecture,
/// the last line is `probe ok`, and the exit code is 0.
///
/// Fails with [`BrokenEmulation`] with the most useful cause.
pub fn judge(
    arch: Arch,
    log: &str,
    end: EmulationProbeEnd,
) -> Result<WorkingEmulation, BrokenEmulation> {
    let failed = |fault, line: Option<&str>| {
        Err(BrokenEmulation {
            arch,
            fault,
            last_seen: line.map(str::to_owned),
        })
    };
    if let Some((fault, line)) = refused_start(log) {
        return failed(fault, Some(line));
    }
    let first = log.lines().next();
    if let Some(seen) = first.and_then(|line| line.strip_prefix("arch "))
        && seen != reported_arch(arch)
    {
        let seen = seen.to_owned();
        return failed(EmulationFailure::OtherArch { seen }, None);
    }
    // A failed check explains more than the errors after it.
    if let Some((fault, line)) = failed_check(log) {
        return failed(fault, Some(line));
    }
    let last = log.lines().rfind(|line| !line.trim().is_empty());
    match end {
        EmulationProbeEnd::StillRunning(after) => failed(EmulationFailure::Hang { after }, last),
        EmulationProbeEnd::Exited(code) if (129..=192).contains(&code) => {
            failed(EmulationFailure::Crash { signal: code - 128 }, last)
        }
        EmulationProbeEnd::Exited(code) => match rates(log) {
            Some(rates) if code == 0 && first_is(log, arch) && last == Some("probe ok") => {
                Ok(WorkingEmulation { arch, rates })
            }
            _ => failed(EmulationFailure::Unproved { code }, last),
        },
    }
}

/// Finds out from a program's log why its container did not start. Emulation may have worked when the
/// cluster was created, and be gone when an agent starts again.
pub fn fault_in_log(log: &str) -> Option<EmulationFailure> {
    refused_start(log).map(|(fault, _)| fault)
}

/// Finds the message of the process that should have started the program:
/// `exec /probe: exec format error`.
fn refused_start(log: &str) -> Option<(EmulationFailure, &str)> {
    log.lines().find_map(|line| {
        let lower = line.to_lowercase();
        if !lower.contains("exec") {
            None
        } else if lower.contains("exec format error") {
            Some((EmulationFailure::NotRegistered, line))
        } else if lower.contains("no such file or directory") {
            Some((EmulationFailure::WithoutF, line))
        } else {
            None
        }
    })
}

fn failed_check(log: &str) -> Option<(EmulationFailure, &str)> {
    log.lines().find_map(|line| {
        let check = line.strip_prefix("FAIL ")?.split(' ').next()?;
        let fault = match check {
            "netlink_link" | "netlink_addr" | "netlink_route" => EmulationFailure::Netlink,
            "fork_exec" => EmulationFailure::Processes,
            "signal" => EmulationFailure::Signals,
            _ => EmulationFailure::Timers,
        };
        Some((fault, line))
    })
}

/// Returns what the probe reports on a machine with this architecture.
fn reported_arch(arch: Arch) -> &'static str {
    match arch {
        Arch::Amd64 => "amd64 little-endian",
        Arch::Arm64 => "arm64 little-endian",
        Arch::S390x => "s390x big-endian",
    }
}

fn first_is(log: &str, arch: Arch) -> bool {
    log.lines().next() == Some(&format!("arch {}", reported_arch(arch)))
}

fn rates(log: &str) -> Option<EmulationSpeed> {
    Some(EmulationSpeed {
        starts: rate(log, "starts ")?,
        json: rate(log, "json ")?,
        multiplications: rate(log, "multiplications ")?,
    })
}

fn rate(log: &str, name: &str) -> Option<u32> {
    log.lines().find_map(|line| {
        let number = line.strip_prefix("measured ")?.strip_prefix(name)?;
        number.trim().parse().ok()
    })
}

#[cfg(test)]
mod tests;
