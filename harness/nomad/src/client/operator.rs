//! Calls for operators: leadership, snapshots, gossip keys, signals, all allocations.

use serde_json::{Value, json};

use super::api::{Api, ApiError};
use super::calls::segment;
use super::exchange::{Answer, Exchange};
use super::query::Query;
use super::types::{AclToken, AllocStub, GossipKeys};

impl Api {
    /// Makes another server the leader, by its Raft ID. Available from 1.7 on.
    pub async fn transfer_leadership(&self, peer: &str) -> Result<(), ApiError> {
        let query = Query::default().param("id", peer);
        let path = "operator/raft/transfer-leadership";
        self.put::<Value>(path, &query, &json!({})).await.map(drop)
    }

    /// Returns a snapshot of the servers' state: a gzipped tar archive. Requires a management token.
    pub async fn snapshot(&self) -> Result<Vec<u8>, ApiError> {
        let request = Exchange::new("GET", "operator/snapshot");
        Ok(check_status(self.exchange(&request).await?)?.body)
    }

    /// Creates a new active root key. Requires a management token and Nomad 1.4.
    ///
    /// # Errors
    /// [`ApiError`]; 404 from an older version.
    pub async fn rotate_root_key(&self) -> Result<(), ApiError> {
        let request = Exchange::new("PUT", "operator/keyring/rotate");
        check_status(self.exchange(&request).await?).map(drop)
    }

    /// Restores a snapshot. Requires a management token.
    pub async fn restore(&self, snapshot: &[u8]) -> Result<(), ApiError> {
        let request = Exchange::new("PUT", "operator/snapshot").raw(snapshot);
        check_status(self.exchange(&request).await?).map(drop)
    }

    /// Returns the keys for the servers' gossip, and how many servers have each.
    pub async fn gossip_keys(&self) -> Result<GossipKeys, ApiError> {
        self.read("agent/keyring/list").await
    }

    /// Changes the gossip keys of all servers: `verb` is `install`, `use` or `remove`.
    pub async fn change_gossip_keys(&self, verb: &str, key: &str) -> Result<GossipKeys, ApiError> {
        let path = format!("agent/keyring/{verb}");
        self.write(&path, &json!({ "Key": key })).await
    }

    /// Proves that the leader has a majority: it commits a change of autopilot's configuration, on a condition that is
    /// never met.
    pub async fn commit_nothing(&self) -> Result<(), ApiError> {
        const PATH: &str = "operator/autopilot/configuration";
        let current = self.get_value(PATH, &Query::default()).await?.value;
        // Index 1 is Raft's own first entry.
        let never = Query::default().param("cas", "1");
        self.note_contact(self.put::<bool>(PATH, &never, &current).await.map(drop))
    }

    /// Creates a management token.
    pub async fn make_management_token(
        &self,
        name: &str,
        global: bool,
    ) -> Result<AclToken, ApiError> {
        let body = json!({ "Name": name, "Type": "management", "Global": global });
        self.write("acl/token", &body).await
    }

    /// Deletes the token with this accessor ID.
    pub async fn delete_token(&self, accessor: &str) -> Result<(), ApiError> {
        let path = format!("acl/token/{}", segment(accessor));
        let gone = self.delete::<Value>(&path, &Query::default()).await;
        gone.map(drop)
    }

    /// Sends a signal to all tasks of an allocation, e.g. `SIGKILL`.
    pub async fn signal_allocation(&self, id: &str, signal: &str) -> Result<(), ApiError> {
        let path = format!("client/allocation/{}/signal", segment(id));
        let body = json!({ "Task": "", "Signal": signal });
        self.write::<Value>(&path, &body).await.map(drop)
    }

    /// Returns the allocations of all jobs in the default namespace.
    pub async fn all_allocations(&self) -> Result<Vec<AllocStub>, ApiError> {
        self.list("allocations").await
    }
}

/// Converts replies without a successful status to errors.
fn check_status(answer: Answer) -> Result<Answer, ApiError> {
    if (200..300).contains(&answer.status) {
        return Ok(answer);
    }
    Err(ApiError::Status {
        status: answer.status,
        body: answer.text().trim().to_owned(),
        call: answer.call,
    })
}
