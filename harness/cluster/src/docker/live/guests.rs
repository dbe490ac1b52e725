//! Containers of the user in a cluster's network.

use std::net::Ipv4Addr;

use bollard::models::{ContainerInspectResponse, NetworkDisconnectRequest};

use super::Docker;
use crate::docker::labels;

pub(super) fn address(container: ContainerInspectResponse, network: &str) -> Option<Ipv4Addr> {
    container
        .network_settings?
        .networks?
        .remove(network)?
        .ip_address?
        .parse()
        .ok()
}

impl Docker {
    /// Takes the remaining containers out of a test's network. They keep running. Returns whether there were any.
    pub(super) async fn disconnect_guests(&self, id: &str) -> bool {
        let Ok(network) = self.client.inspect_network(id, None).await else {
            return false;
        };
        if !network
            .labels
            .unwrap_or_default()
            .contains_key(labels::EPHEMERAL)
        {
            return false;
        }
        let mut has_disconnected = false;
        for container in network.containers.unwrap_or_default().into_keys() {
            let request = NetworkDisconnectRequest {
                container,
                force: Some(true),
            };
            has_disconnected |= self.client.disconnect_network(id, request).await.is_ok();
        }
        has_disconnected
    }
}
