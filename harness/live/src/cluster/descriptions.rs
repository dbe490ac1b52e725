//! Shares EC2's description of the machines among those who ask at about the same time.
//!
//! The request runs in a task of its own, and no caller holds a lock while it waits. The runner's watch for dead agents
//! is not polled while a fault is injected or healed, so a lock in its hands would block that step forever.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};

use crate::aws::{AwsError, Ec2Instance};

/// How long an answer is reused. One request returns all machines.
const CACHE_TIME: Duration = Duration::from_secs(2);

type ById = BTreeMap<String, Ec2Instance>;
/// EC2's description of the machines by their IDs, or its error. Callers that ask at about the same time share one
/// result.
type DescribeInstancesResult = Result<Arc<ById>, Arc<AwsError>>;

#[derive(Default)]
pub(super) struct Descriptions(Mutex<Cache>);

#[derive(Default)]
struct Cache {
    /// How often a machine was changed.
    changes: u64,
    newest: Option<(Instant, Shared<BoxFuture<'static, DescribeInstancesResult>>)>,
}

impl Descriptions {
    /// Returns an answer to a request that was sent after the last [`Self::clear`].
    pub(super) async fn get<F>(&self, request: impl Fn() -> F) -> DescribeInstancesResult
    where
        F: Future<Output = Result<ById, AwsError>> + Send + 'static,
    {
        loop {
            let (changes, answer) = {
                let mut cache = self.lock();
                cache.newest.take_if(|(sent, answer)| {
                    sent.elapsed() > CACHE_TIME && answer.peek().is_some()
                });
                let changes = cache.changes;
                let (_, answer) = cache.newest.get_or_insert_with(|| {
                    let answer = request()
                        .map(|answer| answer.map(Arc::new).map_err(Arc::new))
                        .boxed()
                        .shared();
                    tokio::spawn(answer.clone());
                    (Instant::now(), answer)
                });
                (changes, answer.clone())
            };
            let answer = answer.await;
            if self.lock().changes == changes {
                return answer;
            }
        }
    }

    pub(super) fn clear(&self) {
        let mut cache = self.lock();
        cache.changes += 1;
        cache.newest = None;
    }

    fn lock(&self) -> MutexGuard<'_, Cache> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    #[tokio::test]
    async fn a_caller_that_is_not_polled_blocks_nobody_and_gets_no_old_answer() {
        let (descriptions, requests) = (Descriptions::default(), AtomicUsize::new(0));
        let request = || {
            requests.fetch_add(1, Ordering::Relaxed);
            tokio::task::yield_now().map(|()| Ok(ById::new()))
        };
        let mut watch = Box::pin(descriptions.get(request));
        assert!(futures::poll!(&mut watch).is_pending());
        let step = tokio::time::timeout(Duration::from_secs(30), descriptions.get(request));
        step.await.unwrap().unwrap();

        descriptions.clear();
        let before = requests.load(Ordering::Relaxed);
        watch.await.unwrap();
        assert_eq!(requests.load(Ordering::Relaxed), before + 1);
    }
}
