//! A client that can send only GET.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde::de::DeserializeOwned;

use super::{Api, ApiError, Call};

/// After this many calls in a row without a response, the others fail at once. Thousands could be waiting.
const UNANSWERED_MAX: usize = 32;

/// A client that can send only GET. It never gives its [`Api`] back.
#[derive(Clone, Debug)]
pub struct ReadOnlyApi {
    api: Api,
    unanswered: Arc<AtomicUsize>,
}

impl Api {
    #[doc(hidden)]
    #[must_use]
    pub fn read_only(&self) -> ReadOnlyApi {
        ReadOnlyApi {
            api: self.clone(),
            unanswered: Arc::default(),
        }
    }
}

impl ReadOnlyApi {
    /// How many calls one agent should get at a time. By default, Nomad accepts 100 connections from one address.
    pub const AT_ONCE: usize = 16;

    /// Reads `/v1/PATH`. Null counts as missing.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiError> {
        if self.unanswered.load(Ordering::Relaxed) >= UNANSWERED_MAX {
            return Err(ApiError::Unreachable {
                call: Call {
                    method: "GET",
                    path: format!("/v1/{path}"),
                    addr: self.api.addr().to_owned(),
                },
                reason: "the agent has stopped responding".to_owned(),
            });
        }
        let mut response = self.api.read(path).await;
        match &mut response {
            Ok(_) => self.unanswered.store(0, Ordering::Relaxed),
            Err(ApiError::TimedOut { .. } | ApiError::Unreachable { .. }) => {
                self.unanswered.fetch_add(1, Ordering::Relaxed);
            }
            // An agent's configuration may contain secrets.
            Err(ApiError::Decode { body, .. }) => "(not shown)".clone_into(body),
            Err(_) => {}
        }
        response
    }
}
