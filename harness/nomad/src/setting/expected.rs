//! What is expected to differ between two clusters that are set up alike. Everything else is compared.

use ExpectedDifferenceScope::{
    Always, Applied, Chosen, Device, Host, Installed, Measured, Preset, Target, Unique,
};

/// When a difference is expected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExpectedDifferenceScope {
    /// Between any two clusters. It is not even stored.
    Always,
    /// If a side is local. Live agents must still agree with their peers.
    Host,
    /// Like [`Host`], but a live cluster must have what the local one has, and it must be healthy.
    Installed,
    /// If a copy from `--from` lacks the whole object, and the other side is live.
    Applied,
    /// If both sides are local.
    Chosen,
    /// If a side is local, and does not come from `--from`.
    Preset,
    /// Like [`Preset`], but only if the other side does not set it.
    Measured,
    /// If all agents have the value that `rehearse` chooses for their `--target`.
    Target,
    /// If no two of at least three machines have the same value, and no machine's own value has changed.
    Unique,
    /// Like [`Unique`], from two machines on. Also like [`Preset`], and if the user's files do not set it.
    Device,
}

/// A setting that is expected to differ between clusters that are set up alike, with when and why.
#[derive(Debug)]
pub struct ExpectedDifference {
    /// See [`super::SettingPath::is_in`].
    pub pattern: &'static str,
    pub scope: ExpectedDifferenceScope,
    pub why: &'static str,
}

const fn entry(
    pattern: &'static str,
    scope: ExpectedDifferenceScope,
    why: &'static str,
) -> ExpectedDifference {
    ExpectedDifference {
        pattern,
        scope,
        why,
    }
}

const ADDRESS: &str = "each machine has its own addresses";
const APPLIED: &str = "`--from` does not create what is applied through Nomad's API";
const BUILD: &str = "builds of one version behave alike";
const COPY: &str = "it is compared under another key";
const HARDWARE: &str = "it describes the hardware";
const HOST: &str = "a local cluster has this from the machine that it runs on";
const IDENTITY: &str = "it identifies one object";
const MEASURED: &str = "rehearse sets this on a local cluster, and Nomad finds it out otherwise";
const NOT_IN_API: &str = "Nomad's API does not show it";
const PATH: &str = "it only says where a machine keeps its files";
const PRESET: &str = "rehearse sets this on a local cluster, unless `--from` has your value";
const STATE: &str = "it is history, or the state of the moment";
const TARGET: &str = "rehearse sets this differently for agents that are plain processes";

/// The first entry that matches counts.
#[rustfmt::skip]
pub const TABLE: &[ExpectedDifference] = &[
    entry("name", Always, IDENTITY),
    entry("*.name", Always, IDENTITY),
    entry("*.Name", Always, IDENTITY),
    entry("*.ID", Always, IDENTITY),
    entry("*.AllocID", Always, IDENTITY),
    entry("*.Hash", Always, IDENTITY),
    entry("node.SecretID", Always, IDENTITY),
    entry("node.IdentitySigningKeyID", Always, IDENTITY),
    entry("node.ComputedClass", Always, IDENTITY),
    entry("node.Links", Always, IDENTITY),
    entry("node.Attributes.unique", Always, IDENTITY),
    entry("*.AccessibleTopology", Always, IDENTITY),
    entry("tls.checksum", Always, IDENTITY),

    entry("version.build_date", Always, BUILD),
    entry("version.revision", Always, BUILD),
    entry("node.Attributes.nomad.revision", Always, BUILD),

    entry("*Index", Always, STATE),
    entry("*.UpdateTime", Always, STATE),
    entry("*.HealthDescription", Always, STATE),
    entry("node.Events", Always, STATE),
    entry("node.Drain*", Always, STATE),
    entry("node.LastDrain", Always, STATE),
    entry("node.SchedulingEligibility", Always, STATE),
    entry("node.Status*", Always, STATE),

    entry("bind_addr", Always, ADDRESS),
    entry("addresses", Always, ADDRESS),
    entry("advertise", Always, ADDRESS),
    entry("*_address", Always, ADDRESS),
    entry("*.retry_join", Always, ADDRESS),
    entry("*.start_join", Always, ADDRESS),
    entry("client.servers", Always, ADDRESS),
    entry("client.host_network.*.cidr", Always, ADDRESS),
    entry("consul*.address", Always, ADDRESS),
    entry("node.HTTPAddr", Always, ADDRESS),
    entry("node.Attributes.consul.dns.addr", Always, ADDRESS),
    entry("node.Attributes.nomad.advertise.address", Always, ADDRESS),
    entry("node.Drivers.docker.Attributes.driver.docker.bridge_ip", Always, ADDRESS),

    entry("*_dir", Always, PATH),
    entry("*_file", Always, PATH),
    entry("config_paths", Always, PATH),
    entry("files", Always, PATH),
    entry("client.host_volume.*.path", Always, PATH),
    entry("node.HostVolumes.*.Path", Always, PATH),

    entry("node.NodeResources", Always, HARDWARE),
    entry("node.Resources", Always, HARDWARE),
    entry("node.Attributes.cpu", Always, HARDWARE),
    entry("node.Attributes.memory", Always, HARDWARE),
    entry("node.Attributes.numa", Always, HARDWARE),
    entry("node.Attributes.platform", Always, HARDWARE),

    entry("node.Attributes.os.signals", Always, "Nomad lists them in a random order"),

    entry("*_hcl", Always, COPY),
    entry("version.version", Always, COPY),
    entry("client.host_networks", Always, COPY),
    entry("client.host_volumes", Always, COPY),
    entry("node.Attributes.driver", Always, COPY),
    entry("node.Attributes.nomad.version", Always, COPY),
    entry("node.GCVolumesOnNodeGC", Always, COPY),
    entry("node.NodeMaxAllocs", Always, COPY),
    entry("node.Reserved*", Always, COPY),
    entry("node.TLSEnabled", Always, COPY),

    entry("client.bind_wildcard_default_host_network", Always, "Nomad ignores `false` in a file"),
    entry("client.stats", Always, NOT_IN_API),
    entry("server.protocol_version", Always, NOT_IN_API),

    entry("node.Attributes.plugins.cni", Host, HOST),
    entry("node.Attributes.consul", Host, HOST),
    entry("node.Attributes.vault", Host, HOST),
    entry("node.Attributes", Host, HOST),
    entry("node.CgroupParent", Host, HOST),
    entry("node.Drivers.*.Attributes", Host, HOST),
    entry("node.Drivers.mock_driver", Host, HOST),

    entry("keyring", Host, "a local cluster has no key management service"),

    entry("node.Drivers", Installed, "a local cluster has only the drivers that work on this machine"),

    entry("namespace", Applied, APPLIED),
    entry("node_pool", Applied, APPLIED),

    entry("version", Chosen, "local clusters are there to compare versions"),

    entry("disable_update_check", Preset, PRESET),
    entry("enable_syslog", Preset, PRESET),
    entry("*.server_join", Preset, PRESET),
    entry("client.gc_disk_usage_threshold", Preset, PRESET),
    entry("client.gc_inode_usage_threshold", Preset, PRESET),
    entry("client.template.use_client_consul_token", Preset, PRESET),
    entry("consul.auto_advertise", Preset, PRESET),
    entry("consul.client_auto_join", Preset, PRESET),
    entry("consul.server_auto_join", Preset, PRESET),
    entry("limits.http_max_conns_per_client", Preset, PRESET),
    entry("plugin.docker.config.allowed_modes", Preset, PRESET),
    entry("plugin.docker.config.volumes", Preset, PRESET),
    entry("vault.address", Preset, PRESET),

    entry("client.cpu_total_compute", Measured, MEASURED),
    entry("client.disk_free_mb", Measured, MEASURED),
    entry("client.disk_total_mb", Measured, MEASURED),
    entry("client.memory_total_mb", Measured, MEASURED),
    entry("client.options.fingerprint.denylist", Measured, MEASURED),

    entry("client.max_dynamic_port", Target, TARGET),
    entry("client.min_dynamic_port", Target, TARGET),
    entry("client.options.driver.allowlist", Target, TARGET),

    entry("client.network_interface", Device, "each machine may have its own name for it"),
    entry("client.meta", Unique, "each machine has its own value"),
];
