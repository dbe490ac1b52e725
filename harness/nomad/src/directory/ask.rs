//! Chooses the server for a call. The first choice is the last one that gave a consistent response.

use std::cmp::Reverse;
use std::future::Future;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::{FuturesOrdered, FuturesUnordered};

use super::AgentDirectory;
use crate::client::{Api, ApiError};

/// The response to a read that may be stale.
#[derive(Debug, PartialEq)]
pub enum MaybeStale<T> {
    /// From the leader.
    Consistent(T),
    /// From a server's own state, because none has reached a leader.
    Stale(T),
}

impl<T> MaybeStale<T> {
    pub fn into_value(self) -> T {
        let (Self::Consistent(value) | Self::Stale(value)) = self;
        value
    }
}

impl AgentDirectory {
    /// Returns the servers in the order in which they are asked.
    fn ranked(&self) -> Vec<&Api> {
        let mut servers = Vec::from_iter(self.servers().map(|server| &server.api));
        servers.sort_by_cached_key(|api| {
            let contact = api.contact();
            (contact.has_failed, Reverse(contact.last_consistent))
        });
        servers
    }

    /// Calls one server after the other until one gives a final answer: a success, or an error that all
    /// servers would return. If all refuse the token, they are asked again for up to 10 s, because they may have just
    /// started.
    ///
    /// Fails with the error of the last server; [`ApiError::NoServer`] if there is none.
    pub async fn ask<T, F, Fut>(&self, call: F) -> Result<T, ApiError>
    where
        F: Fn(Api) -> Fut,
        Fut: Future<Output = Result<T, ApiError>>,
    {
        self.ask_while(|_| true, call).await
    }

    /// Like [`AgentDirectory::ask`], for calls that must not be repeated after every error. If an error is
    /// not `harmless`, no other server is called.
    pub async fn ask_while<T, F, Fut>(
        &self,
        harmless: impl Fn(&ApiError) -> bool,
        call: F,
    ) -> Result<T, ApiError>
    where
        F: Fn(Api) -> Fut,
        Fut: Future<Output = Result<T, ApiError>>,
    {
        let first = *self.ranked().first().ok_or(ApiError::NoServer)?;
        self.token_wait
            .call(first, || self.ask_each(&harmless, &call))
            .await
    }

    async fn ask_each<T, F, Fut>(
        &self,
        harmless: &impl Fn(&ApiError) -> bool,
        call: &F,
    ) -> Result<T, ApiError>
    where
        F: Fn(Api) -> Fut,
        Fut: Future<Output = Result<T, ApiError>>,
    {
        let mut last = ApiError::NoServer;
        for api in self.ranked() {
            match api.note_contact(call(api.clone()).await) {
                Err(error) if error.is_of_this_server() && harmless(&error) => {
                    last = more_telling(last, error);
                }
                outcome => return outcome,
            }
        }
        Err(last)
    }

    /// Reads from the leader, or stale if no server reaches one in time. Each request gets `within`.
    /// `read` must change nothing, because several servers may get it at once.
    pub async fn read_or_stale<T, F, Fut>(
        &self,
        within: Duration,
        read: F,
    ) -> Result<MaybeStale<T>, ApiError>
    where
        F: Fn(Api) -> Fut,
        Fut: Future<Output = Result<T, ApiError>>,
    {
        let first = *self.ranked().first().ok_or(ApiError::NoServer)?;
        let attempt = || async {
            match self.read_consistent(within, &read).await {
                Some(outcome) => outcome.map(MaybeStale::Consistent),
                None => self.read_stale(within, &read).await.map(MaybeStale::Stale),
            }
        };
        Box::pin(self.token_wait.call(first, attempt)).await
    }

    /// Returns `None` if no server reaches a leader.
    async fn read_consistent<T, F, Fut>(
        &self,
        within: Duration,
        read: &F,
    ) -> Option<Result<T, ApiError>>
    where
        F: Fn(Api) -> Fut,
        Fut: Future<Output = Result<T, ApiError>>,
    {
        let mut servers = self.ranked();
        if servers.first()?.contact().is_good() {
            let api = servers.remove(0);
            let outcome = api.note_contact(read(api.timeout(within)).await);
            if is_final(&outcome) {
                return Some(outcome);
            }
        }
        let mut reads = FuturesUnordered::new();
        for api in servers {
            reads.push(async move {
                let api = api.timeout(within);
                // A server that knows no leader would hold the read for as long as it may take.
                if !api.knows_leader().await {
                    return None;
                }
                Some(api.note_contact(read(api.clone()).await))
            });
        }
        while let Some(outcome) = reads.next().await {
            if outcome.as_ref().is_some_and(is_final) {
                return outcome;
            }
        }
        None
    }

    /// Takes the response of the server that has reached a leader last, among those that respond.
    async fn read_stale<T, F, Fut>(&self, within: Duration, read: &F) -> Result<T, ApiError>
    where
        F: Fn(Api) -> Fut,
        Fut: Future<Output = Result<T, ApiError>>,
    {
        let mut servers = self.ranked();
        servers.sort_by_cached_key(|api| {
            let contact = api.contact();
            (contact.is_silent, Reverse(contact.last_consistent))
        });
        let mut reads = FuturesOrdered::new();
        for api in servers {
            reads.push_back(read(api.stale().timeout(within)));
        }
        let mut last = ApiError::NoServer;
        while let Some(outcome) = reads.next().await {
            match outcome {
                Err(error) if error.is_of_this_server() => last = more_telling(last, error),
                outcome => return outcome,
            }
        }
        Err(last)
    }
}

/// Returns whether all servers would give this response.
fn is_final<T>(outcome: &Result<T, ApiError>) -> bool {
    !outcome.as_ref().is_err_and(ApiError::is_of_this_server)
}

/// Prefers the errors of servers with problems to a refused token. They may know the token, so it may still be valid.
fn more_telling(earlier: ApiError, later: ApiError) -> ApiError {
    if later.is_retryable() || !earlier.is_retryable() {
        later
    } else {
        earlier
    }
}
