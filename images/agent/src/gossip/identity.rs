//! The information about a server in gossip.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use rehearse_jobspec::clock;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::GossipSettings;
use crate::consensus::Member;

/// A server's identity. If several have the same address, the newest one is used, so that a restarted
/// server replaces its old identity. The keys are short, because a datagram contains several
/// identities.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    /// Gossip address.
    #[serde(rename = "a")]
    pub address: SocketAddr,
    /// Its start time in milliseconds since 1970. It increases each time that the server comes back
    /// after it was considered dead.
    #[serde(rename = "s")]
    since: u64,
    /// `server-1.global`.
    #[serde(rename = "n", default, skip_serializing_if = "String::is_empty")]
    name: String,
    #[serde(rename = "r", default, skip_serializing_if = "String::is_empty")]
    region: String,
    #[serde(rename = "d", default, skip_serializing_if = "String::is_empty")]
    datacenter: String,
    #[serde(rename = "v", default, skip_serializing_if = "String::is_empty")]
    build: String,
    #[serde(rename = "i", default, skip_serializing_if = "Uuid::is_nil")]
    id: Uuid,
    #[serde(rename = "p", default, skip_serializing_if = "Option::is_none")]
    rpc: Option<SocketAddr>,
    #[serde(rename = "e", default)]
    expect: u64,
}

impl Identity {
    /// Returns the identity of this server.
    pub(super) fn of(settings: &GossipSettings) -> Self {
        // Use the machine's clock, so that a server that starts later is always newer, even if the clocks of the agents
        // differ.
        let millis = clock::machines() / 1_000_000;
        Self {
            address: settings.advertise,
            since: u64::try_from(millis).unwrap_or(0),
            name: settings.name.clone(),
            region: settings.region.clone(),
            datacenter: settings.datacenter.clone(),
            build: rehearse_jobspec::version::announced(),
            id: settings.id,
            rpc: Some(settings.rpc),
            expect: settings.expect,
        }
    }

    /// Returns the identity of an unknown server at an address.
    pub(super) fn unknown(address: SocketAddr) -> Self {
        Self {
            address,
            since: 0,
            name: String::new(),
            region: String::new(),
            datacenter: String::new(),
            build: String::new(),
            id: Uuid::nil(),
            rpc: None,
            expect: 0,
        }
    }

    /// Returns the member as in the API, with Nomad's tags.
    pub(super) fn member(&self, status: &str) -> Member {
        let mut tags: BTreeMap<String, String> = BTreeMap::new();
        let mut tag = |key: &str, value: String| tags.insert(key.to_owned(), value);
        tag("role", "nomad".to_owned());
        tag("region", self.region.clone());
        tag("dc", self.datacenter.clone());
        tag("build", self.build.clone());
        tag("vsn", "1".to_owned());
        tag("raft_vsn", "3".to_owned());
        tag("id", self.id.to_string());
        tag("simulated", "true".to_owned());
        if let Some(rpc) = self.rpc {
            tag("rpc_addr", rpc.ip().to_string());
            tag("port", rpc.port().to_string());
        }
        if self.expect > 0 {
            tag("expect", self.expect.to_string());
        }
        Member {
            name: self.name.clone(),
            address: self.address,
            status: status.to_owned(),
            tags,
        }
    }
}

impl foca::Identity for Identity {
    type Addr = SocketAddr;

    fn renew(&self) -> Option<Self> {
        let mut renewed = self.clone();
        renewed.since += 1;
        Some(renewed)
    }

    fn addr(&self) -> SocketAddr {
        self.address
    }

    fn win_addr_conflict(&self, adversary: &Self) -> bool {
        self.since > adversary.since
    }
}
