//! Determines whether and when a task is started again after it ended.

use std::time::Duration;

use rand::RngExt as _;
use rehearse_hcl::duration::{self, Nanos};
use rehearse_jobspec::clock;
use rehearse_jobspec::types::RestartPolicy;
use rehearse_tools::plant::{self, Plant};

use crate::drivers::raw_exec::Exit;

/// The random part of the delay (Nomad's `jitter`).
const JITTER: f64 = 0.25;

/// Counts the restarts of a task.
#[derive(Debug)]
pub(super) struct RestartTracker {
    count: i64,
    /// When the current interval of the policy began.
    since: Nanos,
    /// Whether a task is restarted after exit code 0. This is so for services and system jobs.
    on_success: bool,
}

/// What happens after the end of a task.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum RestartDecision {
    /// Start it again after a delay, which is scaled.
    Restart {
        delay: Duration,
        /// The delay in the event, which is not scaled.
        reported_delay: Nanos,
        /// The reason in the event, if it is not the usual one.
        reason: Option<&'static str>,
    },
    /// It has failed permanently.
    Fail(String),
    /// It has completed its work.
    Done,
}

impl RestartTracker {
    /// Starts counting at `now`.
    pub(super) fn new(on_success: bool, now: Nanos) -> Self {
        Self {
            count: 0,
            since: now,
            on_success,
        }
    }

    /// Decides what happens after an exit.
    pub(super) fn after_exit(
        &mut self,
        policy: &RestartPolicy,
        exit: Exit,
        now: Nanos,
    ) -> RestartDecision {
        if exit.is_success() && !self.on_success {
            return RestartDecision::Done;
        }
        if policy.attempts == 0 || plant::is(Plant::RestartsIgnored) {
            return RestartDecision::Fail("Policy allows no restarts".to_owned());
        }
        let interval = Nanos::try_from(clock::scaled_nanos(policy.interval).as_nanos());
        let end = self.since + interval.unwrap_or(Nanos::MAX);
        if now > end {
            self.count = 0;
            self.since = now;
        }
        self.count += 1;
        if self.count <= policy.attempts {
            let reported_delay = with_jitter(policy.delay);
            return RestartDecision::Restart {
                delay: clock::scaled_nanos(reported_delay),
                reported_delay,
                reason: None,
            };
        }
        if policy.mode == "delay" {
            let left = u64::try_from(end - now).unwrap_or(0);
            return RestartDecision::Restart {
                delay: Duration::from_nanos(left),
                reported_delay: end - now,
                reason: Some("Exceeded allowed attempts, applying a delay"),
            };
        }
        RestartDecision::Fail(format!(
            "Exceeded allowed attempts {} in interval {} and mode is \"fail\"",
            policy.attempts,
            duration::format(policy.interval)
        ))
    }
}

fn with_jitter(delay: Nanos) -> Nanos {
    #[allow(
        clippy::cast_possible_truncation,
        clippy::cast_precision_loss,
        reason = "a quarter of a delay in a job file"
    )]
    let max_jitter = (delay as f64 * JITTER) as Nanos;
    if max_jitter <= 0 {
        return delay;
    }
    delay + rand::rng().random_range(0..=max_jitter)
}

#[cfg(test)]
mod tests {
    use rehearse_jobspec::types::SECOND;

    use super::*;

    const FAILED: Exit = Exit::of(1, 0);
    const SUCCEEDED: Exit = Exit::of(0, 0);

    fn policy(mode: &str) -> RestartPolicy {
        RestartPolicy {
            attempts: 2,
            interval: 60 * SECOND,
            delay: 10 * SECOND,
            mode: mode.to_owned(),
        }
    }

    fn is_restart(next: &RestartDecision) -> bool {
        matches!(next, RestartDecision::Restart { .. })
    }

    #[test]
    fn a_task_is_restarted_as_often_as_its_policy_allows() {
        let mut restarts = RestartTracker::new(true, 0);
        for _ in 0..2 {
            let next = restarts.after_exit(&policy("fail"), FAILED, SECOND);
            let RestartDecision::Restart { reported_delay, .. } = next else {
                panic!("{next:?}");
            };
            assert!(
                (10 * SECOND..=12 * SECOND + SECOND / 2).contains(&reported_delay),
                "{reported_delay}"
            );
        }
        assert_eq!(
            restarts.after_exit(&policy("fail"), FAILED, SECOND),
            RestartDecision::Fail(
                "Exceeded allowed attempts 2 in interval 1m0s and mode is \"fail\"".to_owned()
            )
        );
    }

    #[test]
    fn a_new_interval_counts_from_zero() {
        let mut restarts = RestartTracker::new(true, 0);
        for at in [1, 2, 70, 71] {
            let next = restarts.after_exit(&policy("fail"), FAILED, at * SECOND);
            assert!(is_restart(&next), "{at}: {next:?}");
        }
    }

    #[test]
    fn mode_delay_waits_for_the_next_interval() {
        let mut restarts = RestartTracker::new(true, 0);
        restarts.count = 2;
        let next = restarts.after_exit(&policy("delay"), FAILED, 20 * SECOND);
        assert!(
            matches!(next, RestartDecision::Restart { reported_delay, .. } if reported_delay == 40 * SECOND),
            "{next:?}"
        );
    }

    #[test]
    fn success_ends_a_batch_task_and_restarts_a_service() {
        let next = RestartTracker::new(false, 0).after_exit(&policy("fail"), SUCCEEDED, 1);
        assert_eq!(next, RestartDecision::Done);
        assert!(is_restart(&RestartTracker::new(true, 0).after_exit(
            &policy("fail"),
            SUCCEEDED,
            1
        )));
    }
}
