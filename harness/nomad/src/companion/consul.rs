//! Requests to Consul.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::{Companion, Product, encoded};
use crate::client::{ApiError, Exchange};
use crate::poll::PollOutcome;

impl Companion {
    /// Sets a key of Consul.
    pub async fn set_key(&self, key: &str, value: &str) -> Result<(), ApiError> {
        self.send(Exchange::new("PUT", &format!("kv/{}", encoded(key))).raw(value))
            .await
            .map(drop)
    }

    /// Returns the value of a key of Consul, unless it is missing or empty.
    pub async fn key(&self, key: &str) -> Result<Option<String>, ApiError> {
        let found = self.get(&format!("kv/{}", encoded(key))).await?;
        let value = found[0]["Value"]
            .as_str()
            .and_then(|text| STANDARD.decode(text).ok());
        Ok(value.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
    }

    /// Sets a key of Consul unless it exists. Returns whether it has this value then.
    pub async fn fill_key(&self, key: &str, value: &str) -> Result<bool, ApiError> {
        let path = format!("kv/{}", encoded(key));
        self.send(Exchange::new("PUT", &format!("{path}?cas=0")).raw(value))
            .await?;
        Ok(self.get(&path).await?[0]["Value"] == STANDARD.encode(value))
    }
}

/// Checks that all Consul servers among these name the same leader, that it is one of them, and that it has a quorum.
pub async fn consul_leader(all: &[Companion]) -> PollOutcome<&Companion> {
    let servers: Vec<&Companion> = all
        .iter()
        .filter(|companion| companion.product == Product::Consul && companion.is_server)
        .collect();
    let mut leader: Option<&Companion> = None;
    for server in &servers {
        let named = match server.get("status/leader").await {
            Ok(named) => named.as_str().unwrap_or_default().to_owned(),
            Err(error) => return PollOutcome::Silent(format!("`{}`: {error}", server.name)),
        };
        match servers
            .iter()
            .find(|server| named.starts_with(&format!("{}:", server.address)))
        {
            Some(found) if leader.is_none_or(|other| other.name == found.name) => {
                leader = Some(found)
            }
            _ if named.is_empty() => {
                return PollOutcome::NotYet(format!("`{}` knows no leader", server.name));
            }
            _ => return PollOutcome::NotYet(format!("`{}` still names {named}", server.name)),
        }
    }
    let Some(leader) = leader else {
        return PollOutcome::NotYet("no Consul server runs".to_owned());
    };
    match leader.get("catalog/services?consistent").await {
        Ok(_) => PollOutcome::Done(leader),
        Err(error) => PollOutcome::NotYet(format!("`{}`: {error}", leader.name)),
    }
}
