//! Notices a test that asks for a second shared cluster. It would wait for itself, or for a test that waits for it.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::{self, ThreadId};

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task;

use super::StartError;

/// The tests of this process that have a shared cluster, or wait for one.
static CLAIMANTS: Mutex<Vec<Test>> = Mutex::new(Vec::new());

#[derive(Clone, Copy, PartialEq, Eq)]
enum Test {
    Thread(ThreadId),
    /// A worker thread runs the tasks of all tests that use its runtime.
    Task(task::Id),
}

impl Test {
    fn current() -> Self {
        match (Handle::current().runtime_flavor(), task::try_id()) {
            (RuntimeFlavor::MultiThread, Some(task)) => Self::Task(task),
            _ => Self::Thread(thread::current().id()),
        }
    }
}

/// A test's one request for a shared cluster. It may make another when this is dropped.
pub(super) struct Claim(Test);

impl Claim {
    pub(super) fn of_this_test() -> Result<Self, StartError> {
        let test = Test::current();
        let mut claimants = claimants();
        if claimants.contains(&test) {
            return Err(StartError::SharedTwice);
        }
        claimants.push(test);
        Ok(Self(test))
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        claimants().retain(|test| *test != self.0);
    }
}

fn claimants() -> MutexGuard<'static, Vec<Test>> {
    CLAIMANTS.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_test_has_one_claim_also_in_its_tasks() {
        let first = Claim::of_this_test().unwrap();
        assert!(Claim::of_this_test().is_err());
        let in_task = tokio::spawn(async { Claim::of_this_test() });
        assert!(in_task.await.unwrap().is_err());
        drop(first);
        assert!(Claim::of_this_test().is_ok());
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn tests_on_one_runtime_have_a_claim_each() {
        let mut claims = vec![Claim::of_this_test().unwrap()];
        for _ in 0..2 {
            let in_task = tokio::spawn(async { Claim::of_this_test() });
            claims.push(in_task.await.unwrap().unwrap());
        }
        let runtime = Handle::current();
        let on_thread = thread::spawn(move || runtime.block_on(async { Claim::of_this_test() }));
        assert!(on_thread.join().unwrap().is_ok());
    }
}
