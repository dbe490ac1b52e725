//! Which settings of a container are allowed, changed and refused.

/// Settings that only affect the container itself.
pub(super) const CONTAINER_ONLY: &[&str] = &[
    "AutoRemove",
    "BlkioWeight",
    "CapDrop",
    "ConsoleSize",
    "CpuPeriod",
    "CpuQuota",
    "CpuShares",
    "CpusetCpus",
    "CpusetMems",
    "Dns",
    "DnsOptions",
    "DnsSearch",
    "ExtraHosts",
    "GroupAdd",
    "Init",
    "Memory",
    "MemoryReservation",
    "MemorySwap",
    "MemorySwappiness",
    "NanoCpus",
    "PidsLimit",
    "ReadonlyRootfs",
    "ShmSize",
    "StorageOpt",
    "Sysctls",
    "Tmpfs",
    "Ulimits",
];
/// Settings that are removed, so that the engine's defaults are used. The client's cgroups do not exist
/// for the engine, and a container that is restarted by the engine would outlive its client.
pub(super) const REMOVED: &[&str] = &[
    "CgroupParent",
    "MaskedPaths",
    "ReadonlyPaths",
    "RestartPolicy",
];
/// Settings that are not allowed for a container that uses the client's network.
pub(super) const NETWORK_SETTINGS: &[&str] = &[
    "Dns",
    "DnsOptions",
    "DnsSearch",
    "ExtraHosts",
    "PortBindings",
];
/// Docker's default capabilities (`oci/caps/defaults.go` of Moby).
const CAPABILITIES: &[&str] = &[
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "NET_RAW",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];
/// Log drivers that store the logs in the engine.
pub(super) const LOG_DRIVERS: &[&str] = &["json-file", "local", "none"];

/// Returns whether containers of clients can have a capability, e.g. `NET_RAW`: only Docker's defaults.
pub fn allows_capability(name: &str) -> bool {
    let name = name.to_ascii_uppercase();
    CAPABILITIES.contains(&name.trim_start_matches("CAP_"))
}

/// Returns whether containers of clients can have a security option, e.g. `no-new-privileges`.
pub fn allows_security_option(option: &str) -> bool {
    option.starts_with("no-new-privileges") || option.starts_with("label")
}
