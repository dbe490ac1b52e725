//! Requests to Vault.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};
use tokio::sync::Mutex;

use super::{Companion, encoded};
use crate::client::{ApiError, segment};

/// Where tasks log in, by Nomad's default.
pub const AUTH_PATH: &str = "jwt-nomad";
/// The role of tasks that name none, and the policy of all roles.
pub const ROLE: &str = "nomad-workloads";
/// For whom the identities of tasks are made.
pub const AUDIENCE: &str = "vault.io";

/// Jobs are prepared at the same time, and may need the same secret or role.
static WRITING: Mutex<()> = Mutex::const_new(());

/// The version of a key/value store in Vault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Store {
    /// Templates read `.Data.KEY`.
    V1 = 1,
    /// Templates read `.Data.data.KEY`, and paths have `data` as their second part.
    V2 = 2,
}

/// Why a secret cannot be written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SecretError {
    /// Its path has only one part.
    #[error(
        "invalid path of a secret `{0}`: expected `STORE/NAME`, or `STORE/data/NAME` for version 2"
    )]
    Path(String),
    #[error("secret `{0}` needs a store of version {version}, but that store has the other version: write `STORE/data/NAME` for version 2, and `STORE/NAME` for version 1", version = *.1 as u8)]
    OtherStore(String, Store),
    /// Vault refused it, or did not answer.
    #[error(transparent)]
    Api(#[from] ApiError),
}

impl Companion {
    /// Sets keys of a secret in Vault, and keeps its other keys. A missing store is created: in version 2 if the path
    /// is `STORE/data/NAME`.
    pub async fn set_secret(
        &self,
        path: &str,
        values: impl IntoIterator<Item = (&String, &String)>,
    ) -> Result<(), SecretError> {
        let values: Map<_, _> = values
            .into_iter()
            .map(|(key, value)| (key.clone(), json!(value)))
            .collect();
        self.change_secret(path, None, |all| all.extend(values))
            .await
    }

    /// Changes a secret, or creates it. `needed` is the version that a template expects.
    pub async fn change_secret<T>(
        &self,
        path: &str,
        needed: Option<Store>,
        change: impl FnOnce(&mut Map<String, Value>) -> T,
    ) -> Result<T, SecretError> {
        let _alone = WRITING.lock().await;
        let whole = encoded(path);
        let (mount, name) = whole
            .split_once('/')
            .ok_or_else(|| SecretError::Path(path.to_owned()))?;
        let (name, needed) = name
            .strip_prefix("data/")
            .map_or((name, needed), |name| (name, Some(Store::V2)));
        let store = self.store(mount, needed.unwrap_or(Store::V1)).await?;
        if let Some(needed) = needed.filter(|needed| *needed != store) {
            return Err(SecretError::OtherStore(path.to_owned(), needed));
        }
        let (place, part) = match store {
            Store::V1 => (whole.clone(), "/data"),
            Store::V2 => (format!("{mount}/data/{name}"), "/data/data"),
        };
        let before = self
            .get(&place)
            .await?
            .pointer(part)
            .and_then(Value::as_object)
            .cloned()
            .unwrap_or_default();
        let mut values = before.clone();
        let result = change(&mut values);
        match store {
            _ if values == before => {}
            Store::V1 => drop(self.put(&place, &json!(values)).await?),
            Store::V2 => drop(self.put(&place, &json!({ "data": values })).await?),
        }
        Ok(result)
    }

    /// Returns the version of a store. A missing one is created in version `new`.
    async fn store(&self, mount: &str, new: Store) -> Result<Store, ApiError> {
        let all = self.get("sys/mounts").await?;
        Ok(match &all["data"][format!("{mount}/")] {
            Value::Null => {
                let store =
                    json!({ "type": "kv", "options": { "version": (new as u8).to_string() } });
                self.put(&format!("sys/mounts/{mount}"), &store).await?;
                new
            }
            found if found["options"]["version"] == "2" => Store::V2,
            _ => Store::V1,
        })
    }

    /// Lets tasks log in with a role if their identity has one of these audiences. A missing role is created.
    pub async fn accept_audiences(&self, name: &str, audiences: &[&str]) -> Result<(), ApiError> {
        let _alone = WRITING.lock().await;
        let path = format!("auth/{AUTH_PATH}/role/{}", segment(name));
        let role = json!({
            "role_type": "jwt",
            "bound_audiences": [AUDIENCE],
            "user_claim": "nomad_job_id",
            "token_policies": [ROLE],
            "token_period": "30m",
        });
        if self.get(&path).await?.is_null() {
            self.put(&path, &role).await?;
        }

        let role = self.get(&path).await?;
        let bound = role["data"]["bound_audiences"].as_array();
        let bound = BTreeSet::from_iter(bound.into_iter().flatten().filter_map(Value::as_str));
        let mut wanted = bound.clone();
        wanted.extend(audiences);
        if wanted != bound {
            // Vault keeps the other fields, but resets a type that is left out.
            let change = json!({ "role_type": "jwt", "bound_audiences": wanted });
            self.put(&path, &change).await?;
        }
        Ok(())
    }
}
