//! `rehearse-agent grants`: tests what a container can really do, from the inside.
//!
//! The harness runs it in containers with different capabilities, and reads the line of JSON that it
//! prints. Hosts differ in which requested capabilities a container really gets, and in their kernel
//! modules.

mod netlink;

use std::collections::BTreeSet;
use std::fs;
use std::process::ExitCode;

use serde::{Deserialize, Serialize};

/// Capabilities by their number in the kernel (`linux/capability.h`).
const CAPABILITIES: &[&str] = &[
    "CHOWN",
    "DAC_OVERRIDE",
    "DAC_READ_SEARCH",
    "FOWNER",
    "FSETID",
    "KILL",
    "SETGID",
    "SETUID",
    "SETPCAP",
    "LINUX_IMMUTABLE",
    "NET_BIND_SERVICE",
    "NET_BROADCAST",
    "NET_ADMIN",
    "NET_RAW",
    "IPC_LOCK",
    "IPC_OWNER",
    "SYS_MODULE",
    "SYS_RAWIO",
    "SYS_CHROOT",
    "SYS_PTRACE",
    "SYS_PACCT",
    "SYS_ADMIN",
    "SYS_BOOT",
    "SYS_NICE",
    "SYS_RESOURCE",
    "SYS_TIME",
    "SYS_TTY_CONFIG",
    "MKNOD",
    "LEASE",
    "AUDIT_WRITE",
    "AUDIT_CONTROL",
    "SETFCAP",
    "MAC_OVERRIDE",
    "MAC_ADMIN",
    "SYSLOG",
    "WAKE_ALARM",
    "BLOCK_SUSPEND",
    "AUDIT_READ",
    "PERFMON",
    "BPF",
    "CHECKPOINT_RESTORE",
];

/// The result of an attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "outcome", content = "why")]
pub enum Attempt {
    /// It worked.
    Works,
    /// The kernel does not support it, or cannot load the module.
    Missing,
    /// The container has no permission.
    Refused,
    /// Another error, with the kernel's message.
    Failed(String),
}

/// What a container can do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grants {
    /// The architecture of this program, with Rust's name.
    pub architecture: String,
    /// The release of the kernel. If containers run in a virtual machine, it is that of the virtual
    /// machine.
    pub kernel: String,
    /// The effective capabilities, e.g. `NET_ADMIN`.
    pub capabilities: BTreeSet<String>,
    /// The cgroup version in the container, `1` or `2`; `None` if neither is mounted.
    pub cgroup: Option<u8>,
    /// `fs.inotify.max_user_watches`.
    pub inotify_watches: Option<u64>,
    /// `fs.inotify.max_user_instances`.
    pub inotify_instances: Option<u64>,
    /// The available memory in bytes, including memory that can be freed.
    pub memory_available: Option<u64>,
    /// Adding a queue that delays and loses packets (`sch_netem`) to the loopback interface.
    pub netem: Attempt,
    /// A request to nf_tables.
    pub nftables: Attempt,
    /// Whether the older iptables is available for this container.
    pub iptables: Attempt,
}

impl Grants {
    /// Tries everything. If it is allowed, a netem queue without effect stays on the loopback
    /// interface.
    pub(crate) fn perform() -> Self {
        Self {
            architecture: std::env::consts::ARCH.to_owned(),
            kernel: text("/proc/sys/kernel/osrelease").unwrap_or_default(),
            capabilities: text("/proc/self/status")
                .map(|status| effective_capabilities(&status))
                .unwrap_or_default(),
            cgroup: text("/proc/self/mounts").and_then(|mounts| cgroup_version(&mounts)),
            inotify_watches: number("/proc/sys/fs/inotify/max_user_watches"),
            inotify_instances: number("/proc/sys/fs/inotify/max_user_instances"),
            memory_available: text("/proc/meminfo").and_then(|info| memory_available(&info)),
            netem: netlink::try_netem(),
            nftables: netlink::try_nftables(),
            iptables: iptables(),
        }
    }
}

/// Prints the result as a line of JSON.
pub(crate) fn main() -> ExitCode {
    use std::io::Write as _;
    let line = serde_json::to_string(&Grants::perform()).expect("plain data becomes JSON");
    match writeln!(std::io::stdout(), "{line}") {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

fn text(path: &str) -> Option<String> {
    Some(fs::read_to_string(path).ok()?.trim_end().to_owned())
}

fn number(path: &str) -> Option<u64> {
    text(path)?.parse().ok()
}

/// Parses the line `CapEff: 00000000a80425fb`.
fn effective_capabilities(status: &str) -> BTreeSet<String> {
    let bits = status
        .lines()
        .find_map(|line| line.strip_prefix("CapEff:"))
        .and_then(|bits| u64::from_str_radix(bits.trim(), 16).ok())
        .unwrap_or(0);
    let held = |(number, _): &(usize, &&str)| bits & (1 << number) != 0;
    let named = CAPABILITIES.iter().enumerate().filter(held);
    named.map(|(_, name)| (*name).to_owned()).collect()
}

/// Checks the mounts at `/sys/fs/cgroup`: one `cgroup2`, or a folder with several `cgroup`s.
fn cgroup_version(mounts: &str) -> Option<u8> {
    let kind_at = |wanted: &str| {
        mounts.lines().find_map(|line| {
            let mut words = line.split(' ').skip(1);
            let (at, kind) = (words.next()?, words.next()?);
            (at == wanted).then_some(kind)
        })
    };
    if kind_at("/sys/fs/cgroup") == Some("cgroup2") {
        return Some(2);
    }
    let first = |line: &str| line.split(' ').nth(2) == Some("cgroup");
    mounts.lines().any(first).then_some(1)
}

fn memory_available(info: &str) -> Option<u64> {
    let line = info
        .lines()
        .find_map(|line| line.strip_prefix("MemAvailable:"))?;
    let kibibytes: u64 = line.trim().strip_suffix(" kB")?.parse().ok()?;
    Some(kibibytes * 1024)
}

/// Tests the older iptables. This needs a raw socket, whose list of tables shows whether it is
/// available.
fn iptables() -> Attempt {
    match fs::read_to_string("/proc/net/ip_tables_names") {
        Ok(_) => Attempt::Works,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Attempt::Missing,
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => Attempt::Refused,
        Err(error) => Attempt::Failed(error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_capabilities_of_a_container_are_found() {
        let held = effective_capabilities("Name:\tx\nCapEff:\t00000000a80425fb\nCapBnd:\t0\n");
        assert_eq!(held.len(), 14);
        assert!(held.contains("CHOWN") && held.contains("SETFCAP") && held.contains("NET_RAW"));
        assert!(!held.contains("SYS_ADMIN") && !held.contains("NET_ADMIN"));
        assert_eq!(
            effective_capabilities("CapEff:\t000001ffffffffff").len(),
            CAPABILITIES.len()
        );
    }

    #[test]
    fn the_cgroup_version_is_found_in_the_mounts() {
        let two = "cgroup /sys/fs/cgroup cgroup2 ro,nosuid 0 0\n";
        let version_one =
            "tmpfs /sys/fs/cgroup tmpfs rw 0 0\ncpu /sys/fs/cgroup/cpu cgroup ro,cpu 0 0\n";
        assert_eq!(cgroup_version(two), Some(2));
        assert_eq!(cgroup_version(version_one), Some(1));
        assert_eq!(cgroup_version("proc /proc proc rw 0 0\n"), None);
    }

    #[test]
    fn the_result_can_be_serialized_and_deserialized() {
        let test = Grants::perform();
        let line = serde_json::to_string(&test).unwrap();
        assert_eq!(serde_json::from_str::<Grants>(&line).unwrap(), test);
        assert!(!test.kernel.is_empty());
        assert!(test.memory_available.is_some());
    }
}
