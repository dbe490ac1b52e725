//! What is expected to differ between two clusters that are set up alike. Everything else is compared.
//!
//! A pattern also covers everything below its key, and `*` stands for any text.

use rehearse_jobspec::wildcard::Wildcards;

/// These are not even stored.
const ALWAYS: [&str; 6] = [
    // Identities and history.
    "*.ID *.Name *.CreateIndex *.ModifyIndex *.Hash *.UpdateTime *.AllocID agent.NodeName node.*Index node.SecretID \
     node.IdentitySigningKeyID node.ComputedClass node.Events node.LastDrain node.Links node.Attributes.unique \
     node.CSI*.AccessibleTopology agent.Version.BuildDate agent.Version.Revision node.Attributes.nomad.revision",
    // The state of the moment.
    "node.Status* node.Drain* node.SchedulingEligibility node.*.HealthDescription",
    // Addresses.
    "agent.*Addr agent.Addresses agent.AdvertiseAddrs agent.*.RetryJoin agent.*.StartJoin agent.Client.Servers \
     agent.Client.NetworkInterface node.HTTPAddr node.Attributes.*.address node.Attributes.*.bridge_ip \
     node.Attributes.consul.dns.addr node.HostNetworks.*.CIDR",
    // Paths, and the content of certificates.
    "agent.*Dir agent.*File agent.Files agent.TLSConfig.Checksum node.HostVolumes.*.Path",
    // Hardware. Nomad lists the signals in a random order.
    "node.NodeResources node.Resources node.Attributes.cpu node.Attributes.memory node.Attributes.numa \
     node.Attributes.platform node.Attributes.os.signals",
    // Copies of what is compared under another key.
    "agent.*HCL agent.Version.Version agent.Client.Meta agent.Client.HostVolumes agent.Client.HostNetworks \
     node.Attributes.nomad.version node.Attributes.driver node.Datacenter node.NodeClass node.NodePool node.Reserved* \
     node.TLSEnabled",
];

/// A local cluster has these from this machine, or from `rehearse`.
const UNLESS_BOTH_LIVE: &str = "node.Attributes node.CgroupParent node.Drivers.*.Attributes node.Drivers.mock_driver \
     agent.DisableUpdateCheck agent.EnableSyslog agent.Consul*.AutoAdvertise agent.Consul*.*AutoJoin \
     agent.Plugins.docker.Config.volumes agent.*.ServerJoin agent.KEKProviders";

pub(crate) fn matches_any(patterns: &str, key: &str) -> bool {
    let ends = key.match_indices('.').map(|(at, _)| at).chain([key.len()]);
    ends.into_iter().any(|end| is_one_of(patterns, &key[..end]))
}

fn is_one_of(patterns: &str, key: &str) -> bool {
    patterns
        .split(' ')
        .any(|pattern| Wildcards::Star.matches(pattern, key))
}

/// Nothing below such a key is visited, so its prefixes matter only for attributes, whose names have dots.
pub(crate) fn always_differs(key: &str) -> bool {
    let matches = if key.starts_with("node.Attributes.") {
        matches_any
    } else {
        is_one_of
    };
    ALWAYS.iter().any(|patterns| matches(patterns, key))
}

pub(crate) fn is_of_local_machine(key: &str) -> bool {
    matches_any(UNLESS_BOTH_LIVE, key)
}
