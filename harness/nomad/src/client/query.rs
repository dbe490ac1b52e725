//! The options of a read in addition to its path, and the metadata of its reply.

use std::time::Duration;

/// The options of a read. `Query::default()` is Nomad's default: the leader answers immediately.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    pub(super) stale: bool,
    pub(super) blocking: Option<(u64, Duration)>,
    pub(super) timeout: Option<Duration>,
    pub(super) region: Option<String>,
    pub(super) params: Vec<(String, String)>,
}

impl Query {
    /// Lets any server answer from its own state.
    pub fn stale(mut self) -> Self {
        self.stale = true;
        self
    }

    /// Waits until the resource's index is greater than `index`, at most for `wait` (at most 300 s;
    /// Nomad adds up to a sixteenth). With index 0 there is no wait.
    pub fn blocking(mut self, index: u64, wait: Duration) -> Self {
        self.blocking = Some((index, wait));
        self
    }

    /// Sets the timeout, including the time to connect.
    pub fn timeout(mut self, after: Duration) -> Self {
        self.timeout = Some(after);
        self
    }

    /// Adds a parameter, e.g. `purge=true`.
    pub fn param(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.params.push((key.into(), value.into()));
        self
    }

    /// Returns the parameters for the URL.
    pub(super) fn pairs(&self) -> Vec<(String, String)> {
        let mut pairs = self.params.clone();
        if let Some(region) = &self.region {
            pairs.push(("region".to_owned(), region.clone()));
        }
        if self.stale {
            // The parameter alone enables it. Only servers from 1.8.0 on read its value.
            pairs.push(("stale".to_owned(), "true".to_owned()));
        }
        if let Some((index, wait)) = self.blocking {
            pairs.push(("index".to_owned(), index.to_string()));
            pairs.push(("wait".to_owned(), format!("{}ms", wait.as_millis())));
        }
        pairs
    }
}

/// A value with the information from the headers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply<T> {
    /// The body.
    pub value: T,
    /// `X-Nomad-Index`: the index for the next blocking query. Missing for `status/*` and `agent/*`.
    pub index: Option<u64>,
    /// `X-Nomad-KnownLeader`: whether the server that answered knew a leader.
    pub known_leader: Option<bool>,
    /// `X-Nomad-LastContact`: how long ago that server heard from the leader. Zero if it is the leader.
    pub last_contact: Option<Duration>,
    /// HTTP status.
    pub status: u16,
}

impl<T> Reply<T> {
    /// Returns the reply with another value.
    pub(super) fn map<U>(self, change: impl FnOnce(T) -> U) -> Reply<U> {
        Reply {
            value: change(self.value),
            index: self.index,
            known_leader: self.known_leader,
            last_contact: self.last_contact,
            status: self.status,
        }
    }
}
