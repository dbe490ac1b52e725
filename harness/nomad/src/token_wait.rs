//! Tells a server that does not know the token yet from a wrong token.
//!
//! A server checks tokens against its own state. After a start, it refuses all of them until there is a leader, and it
//! has applied its log again. That takes 1.5 s on Nomad 1.11.3.

use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::time::Instant;

use crate::client::{Api, ApiError};
use crate::poll;
use crate::slowness::EmulationSlowdown;

/// How long a server that knows a leader may refuse a valid token.
const WITHIN: Duration = Duration::from_secs(10);
const INTERVAL: Duration = Duration::from_millis(100);

/// Repeats calls whose token is refused. Clones share what they have found out.
#[derive(Clone, Debug, Default)]
pub struct TokenWait {
    slowness: EmulationSlowdown,
    /// Whether the whole time has passed since a call last succeeded. Later calls then fail at once.
    is_wrong: Arc<AtomicBool>,
}

impl TokenWait {
    pub fn new(slowness: EmulationSlowdown) -> Self {
        Self {
            slowness,
            is_wrong: Arc::default(),
        }
    }

    /// Makes a call to `agent`, or to its cluster. A refusal in the result is final. While there is no leader, that is
    /// the error instead.
    pub async fn call<T, Answer>(
        &self,
        agent: &Api,
        call: impl Fn() -> Answer,
    ) -> Result<T, ApiError>
    where
        Answer: Future<Output = Result<T, ApiError>>,
    {
        self.repeat(call, || agent.leader()).await
    }

    async fn repeat<T, Answer, Leader>(
        &self,
        call: impl Fn() -> Answer,
        leader: impl Fn() -> Leader,
    ) -> Result<T, ApiError>
    where
        Answer: Future<Output = Result<T, ApiError>>,
        Leader: Future<Output = Result<Option<String>, ApiError>>,
    {
        let mut refused_since = None;
        loop {
            let refusal = match call().await {
                Ok(answer) => {
                    self.is_wrong.store(false, Ordering::Relaxed);
                    return Ok(answer);
                }
                Err(error) if error.is_unknown_token() => error,
                Err(error) => return Err(error),
            };
            match leader().await {
                Ok(None) => return Err(refusal.into_no_leader()),
                Err(error) if error.is_retryable() => return Err(refusal.into_no_leader()),
                // E.g. a proxy that refuses this call, too.
                Ok(Some(_)) | Err(_) => {}
            }
            let waited = refused_since.get_or_insert_with(Instant::now).elapsed();
            if waited >= self.slowness.allowed(WITHIN) || self.is_wrong.load(Ordering::Relaxed) {
                self.is_wrong.store(true, Ordering::Relaxed);
                return Err(refusal);
            }
            poll::rest(INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::Call;
    use crate::poll::PollOutcome;

    /// Calls a server that refuses the token for some seconds. Returns the result, and the seconds that it took.
    async fn call(
        wait: &TokenWait,
        refuses_for: u64,
        leader: Option<&str>,
    ) -> (Result<(), ApiError>, u64) {
        let start = Instant::now();
        let answer = || async {
            if start.elapsed().as_secs() >= refuses_for {
                return Ok(());
            }
            let call = Call {
                method: "GET",
                path: "/v1/jobs".to_owned(),
                addr: String::new(),
            };
            Err(ApiError::Status {
                call,
                status: 403,
                body: "Permission denied".to_owned(),
            })
        };
        let result = wait
            .repeat(answer, || async { Ok(leader.map(str::to_owned)) })
            .await;
        (result, start.elapsed().as_secs())
    }

    #[tokio::test(start_paused = true)]
    async fn a_wrong_token_is_waited_for_once_and_ends_every_wait() {
        let wait = TokenWait::default();
        for expected in [10, 0] {
            let (result, seconds) = call(&wait, u64::MAX, Some("a")).await;
            assert_eq!(seconds, expected);
            assert!(matches!(
                PollOutcome::<()>::failed(&result.unwrap_err()),
                PollOutcome::Never(_)
            ));
        }
        // E.g. after a snapshot has brought the token back, and then a server restarts.
        assert!(matches!(call(&wait, 0, Some("a")).await, (Ok(()), 0)));
        assert!(matches!(call(&wait, 3, Some("a")).await, (Ok(()), 3)));
    }

    #[tokio::test(start_paused = true)]
    async fn without_a_leader_a_refusal_says_nothing_about_the_token() {
        let error = call(&TokenWait::default(), u64::MAX, None)
            .await
            .0
            .unwrap_err();
        assert!(
            error.is_retryable() && error.surely_not_applied(),
            "{error}"
        );
    }
}
