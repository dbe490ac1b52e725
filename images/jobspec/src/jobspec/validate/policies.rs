//! Checks `restart`, `reschedule`, `update` and `migrate`.

use super::{Findings, Rules};
use crate::jobspec::duration::format as format_duration;
use crate::types::{
    JobType, MigrateStrategy, Nanos, ReschedulePolicy, RestartPolicy, SECOND, TaskGroup,
    UpdateStrategy,
};

pub(super) fn restart(policy: &RestartPolicy) -> Vec<String> {
    let mut found = Findings::default();
    found.push_if(
        !matches!(policy.mode.as_str(), "fail" | "delay"),
        format!("Unsupported restart mode: {:?}", policy.mode),
    );
    // Without attempts, the mode `delay` would wait forever.
    if policy.attempts == 0 && policy.mode != "fail" {
        found.0.push(format!(
            "Restart policy {:?} with {} attempts is ambiguous",
            policy.mode, policy.attempts
        ));
    }
    found.push_if(
        policy.interval < 5 * SECOND,
        format!(
            "Interval can not be less than 5s (got {})",
            format_duration(policy.interval)
        ),
    );
    found.push_if(
        // In Go, this overflows too, and Nomad then accepts the policy.
        policy.attempts.wrapping_mul(policy.delay) > policy.interval,
        format!(
            "Nomad can't restart the TaskGroup {} times in an interval of {} with a delay of {}",
            policy.attempts,
            format_duration(policy.interval),
            format_duration(policy.delay)
        ),
    );
    found.0
}

pub(super) fn reschedule(policy: &ReschedulePolicy, rules: Rules<'_>) -> Vec<String> {
    let mut found = Findings::default();
    if !policy.unlimited && policy.attempts <= 0 {
        return found.0;
    }
    found.push_if(
        policy.attempts > 0 && policy.interval <= 0,
        "Interval must be a non zero value if Attempts > 0",
    );
    if policy.unlimited && policy.attempts > 0 {
        found.0.push(format!(
            "Reschedule Policy with Attempts = {}, Interval = {}, and Unlimited = true is ambiguous",
            policy.attempts,
            format_duration(policy.interval)
        ));
        found
            .0
            .push("If Attempts >0, Unlimited cannot also be set to true".to_owned());
    }
    let before = found.0.len();
    let least = if rules.since(&[(2, 0, 6)]) { 1 } else { 5 };
    found.push_if(
        policy.delay < least * SECOND,
        format!(
            "Delay cannot be less than {least}s (got {})",
            format_duration(policy.delay)
        ),
    );
    let function = policy.delay_function.as_str();
    found.push_if(
        !matches!(function, "constant" | "exponential" | "fibonacci"),
        format!(
            "Invalid delay function {function:?}, must be one of [\"constant\" \"exponential\" \"fibonacci\"]"
        ),
    );
    found.push_if(
        function != "constant" && policy.max_delay < least * SECOND,
        // Nomad's message contains the other delay.
        format!(
            "Max Delay cannot be less than {least}s (got {})",
            format_duration(policy.delay)
        ),
    );
    found.push_if(
        function != "constant" && policy.max_delay < policy.delay,
        format!(
            "Max Delay cannot be less than Delay {} (got {})",
            format_duration(policy.delay),
            format_duration(policy.max_delay)
        ),
    );
    if policy.unlimited {
        return found.0;
    }
    found.push_if(
        policy.interval < 15 * SECOND,
        format!(
            "Interval cannot be less than 15s (got {})",
            format_duration(policy.interval)
        ),
    );
    if found.0.len() == before {
        check_attempts(policy, &mut found);
    }
    found.0
}

/// Checks that the attempts fit into the interval with their delays.
fn check_attempts(policy: &ReschedulePolicy, found: &mut Findings) {
    let viable = viable_attempts(policy);
    if viable.all {
        return;
    }
    let ceiling = match policy.delay_function.as_str() {
        "constant" => String::new(),
        _ => format!(", and delay ceiling {}", format_duration(policy.max_delay)),
    };
    let and = if ceiling.is_empty() { " and" } else { "," };
    found.0.push(format!(
        "Nomad can only make {} attempts in {} with initial delay {}{and} delay function {:?}{ceiling}",
        viable.possible,
        format_duration(policy.interval),
        format_duration(policy.delay),
        policy.delay_function
    ));
    found.0.push(format!(
        "Set the interval to at least {} to accommodate {} attempts",
        format_duration(to_seconds(viable.interval)),
        policy.attempts
    ));
}

/// How many attempts fit into an interval.
struct ViableAttempts {
    all: bool,
    possible: i64,
    /// The shortest interval that is sufficient for all attempts.
    interval: Nanos,
}

/// Calculates like Nomad. This must also overflow in the same cases, because the result depends on it.
fn viable_attempts(policy: &ReschedulePolicy) -> ViableAttempts {
    match policy.delay_function.as_str() {
        "constant" => {
            let interval = policy.attempts.wrapping_mul(policy.delay);
            let all = policy.interval >= interval;
            let possible = policy.interval.checked_div(policy.delay).unwrap_or(0);
            ViableAttempts {
                all,
                possible: possible.max(0),
                interval,
            }
        }
        "exponential" => exponential(policy),
        _ => fibonacci(policy),
    }
}

fn exponential(policy: &ReschedulePolicy) -> ViableAttempts {
    // From here on, the factor is the same for each attempt: in Go, it becomes the lowest number.
    const OVERFLOWN: i64 = 63;
    let (mut interval, mut possible) = (0_i64, 0_i64);
    let mut add = |factor: i64, times: i64| {
        let next = factor.wrapping_mul(policy.delay);
        interval = if next > policy.max_delay {
            interval.wrapping_add(policy.max_delay)
        } else {
            next
        };
        if interval < policy.interval {
            possible += times;
        }
    };
    for i in 0..policy.attempts.min(OVERFLOWN) {
        add(1 << i, 1);
    }
    if policy.attempts > OVERFLOWN {
        add(i64::MIN, policy.attempts - OVERFLOWN);
    }
    ViableAttempts {
        all: possible >= policy.attempts,
        possible,
        interval,
    }
}

fn fibonacci(policy: &ReschedulePolicy) -> ViableAttempts {
    // The time of each attempt, up to the first one with the maximum delay.
    let mut attempt_times = vec![policy.delay, policy.delay];
    let mut remaining = policy.attempts.saturating_sub(2).max(0);
    while remaining > 0 {
        let next = attempt_times[attempt_times.len() - 1]
            .saturating_add(attempt_times[attempt_times.len() - 2]);
        remaining -= 1;
        attempt_times.push(next.min(policy.max_delay));
        if next > policy.max_delay || next == Nanos::MAX {
            break;
        }
    }
    // After that, the time between attempts is constant.
    let last = attempt_times[attempt_times.len() - 1];
    let interval = last.saturating_add(remaining.saturating_mul(policy.max_delay));
    let in_time = |time: &Nanos| *time <= policy.interval;
    let possible = match attempt_times.iter().position(|time| !in_time(time)) {
        Some(first) => i64::try_from(first).unwrap_or(i64::MAX),
        None => {
            let more = policy.interval.saturating_sub(last);
            let more = more.checked_div(policy.max_delay).unwrap_or(0);
            i64::try_from(attempt_times.len())
                .unwrap_or(i64::MAX)
                .saturating_add(more)
        }
    };
    ViableAttempts {
        all: in_time(&interval),
        possible,
        interval,
    }
}

/// Rounds to seconds.
fn to_seconds(nanos: Nanos) -> Nanos {
    let half = nanos.signum() * (SECOND / 2);
    nanos.checked_add(half).unwrap_or(nanos) / SECOND * SECOND
}

pub(super) fn migrate(strategy: &MigrateStrategy) -> Vec<String> {
    let mut found = Findings::default();
    let (min, deadline): (Nanos, Nanos) = (strategy.min_healthy_time, strategy.healthy_deadline);
    found.push_if(
        strategy.max_parallel < 0,
        format!(
            "MaxParallel must be >= 0 but found {}",
            strategy.max_parallel
        ),
    );
    match strategy.health_check.as_str() {
        "checks" | "task_states" => {}
        "" => found.push_if(strategy.max_parallel > 0, "Missing HealthCheck"),
        other => found.0.push(format!("Invalid HealthCheck: {other:?}")),
    }
    found.push_if(
        min < 0,
        format!(
            "MinHealthyTime is {} and must be >= 0",
            format_duration(min)
        ),
    );
    found.push_if(
        deadline < 0,
        format!(
            "HealthyDeadline is {} and must be >= 0",
            format_duration(deadline)
        ),
    );
    found.push_if(
        min > deadline,
        "MinHealthyTime must be less than HealthyDeadline",
    );
    found.0
}

pub(super) fn update(strategy: &UpdateStrategy) -> Vec<String> {
    let mut found = Findings::default();
    let (min, healthy, progress) = (
        strategy.min_healthy_time,
        strategy.healthy_deadline,
        strategy.progress_deadline,
    );
    let (parallel, canary) = (strategy.max_parallel, strategy.canary);
    let check = strategy.health_check.as_str();
    found.push_if(
        !matches!(check, "checks" | "task_states" | "manual"),
        format!("Invalid health check given: {check:?}"),
    );
    found.push_if(
        parallel < 0,
        format!("Max parallel can not be less than zero: {parallel} < 0"),
    );
    found.push_if(
        canary < 0,
        format!("Canary count can not be less than zero: {canary} < 0"),
    );
    found.push_if(
        canary == 0 && strategy.auto_promote,
        "Auto Promote requires a Canary count greater than zero",
    );
    found.push_if(
        min < 0,
        format!(
            "Minimum healthy time may not be less than zero: {}",
            format_duration(min)
        ),
    );
    found.push_if(
        healthy <= 0,
        format!(
            "Healthy deadline must be greater than zero: {}",
            format_duration(healthy)
        ),
    );
    found.push_if(
        progress < 0,
        format!(
            "Progress deadline must be zero or greater: {}",
            format_duration(progress)
        ),
    );
    let comparison = |a, b| format!("{} > {}", format_duration(a), format_duration(b));
    found.push_if(
        min >= healthy,
        format!(
            "Minimum healthy time must be less than healthy deadline: {}",
            comparison(min, healthy)
        ),
    );
    found.push_if(
        progress != 0 && healthy >= progress,
        format!(
            "Healthy deadline must be less than progress deadline: {}",
            comparison(healthy, progress)
        ),
    );
    found.push_if(
        strategy.stagger <= 0,
        format!(
            "Stagger must be greater than zero: {}",
            format_duration(strategy.stagger)
        ),
    );
    found.0
}

/// Checks `stop_after_client_disconnect`, which is ignored since 1.10.0.
pub(super) fn stop_after_disconnect(
    group: &TaskGroup,
    kind: JobType,
    rules: Rules<'_>,
) -> Option<&'static str> {
    let after = group.stop_after_client_disconnect?;
    if rules.since(&[(1, 10, 0)]) {
        return None;
    }
    let is_allowed = matches!(kind, JobType::Service | JobType::Batch);
    if after < 0 {
        return Some("stop_after_client_disconnect must be a positive value");
    }
    (after > 0 && !is_allowed)
        .then_some("stop_after_client_disconnect can only be set in batch and service jobs")
}

/// Checks old fields that could not be combined from 1.7.2 to 1.9.
pub(super) fn disconnect_with_reschedule(
    group: &TaskGroup,
    rules: Rules<'_>,
) -> Option<&'static str> {
    let attempts = group.reschedule_policy.as_ref().map_or(0, |p| p.attempts);
    let both = group.max_client_disconnect.is_some() && group.prevent_reschedule_on_lost;
    let applies = rules.since(&[(1, 7, 2)]) && !rules.since(&[(1, 10, 0)]);
    (applies && both && attempts > 0).then_some(
        "`max_client_disconnect` and `prevent_reschedule_on_lost` cannot be used with `attempts` in `reschedule`",
    )
}

/// Checks `disconnect` and the older fields that it replaces. They are ignored since 1.10.0, and could
/// not be combined with it before.
pub(super) fn disconnect(group: &TaskGroup, kind: JobType, rules: Rules<'_>) -> Vec<String> {
    let mut found = Findings::default();
    let lost = group.max_client_disconnect;
    let stop = group.stop_after_client_disconnect;
    let ignored = rules.since(&[(1, 10, 0)]);
    if !ignored {
        found.push_if(
            lost.is_some() && stop.is_some(),
            "Task group cannot be configured with both max_client_disconnect and stop_after_client_disconnect",
        );
        found.push_if(
            lost.is_some_and(|after| after < 0),
            "max_client_disconnect cannot be negative",
        );
    }
    let Some(new) = &group.disconnect else {
        return found.0;
    };
    let new_lost = new.lost_after.unwrap_or(0);
    let both = [
        (
            lost.is_some() && new_lost > 0,
            ("max_client_disconnect", "lost_after"),
        ),
        (
            stop.is_some() && new.stop_on_client_after.is_some(),
            ("stop_after_client_disconnect", "stop_on_client_after"),
        ),
        // `replace` always has a value, because Nomad's default is true.
        (
            group.prevent_reschedule_on_lost,
            ("prevent_reschedule_on_lost", "replace"),
        ),
    ];
    for (_, (old, new)) in both.iter().filter(|(both, _)| *both && !ignored) {
        found.0.push(format!(
            "`{old}` cannot be used with `{new}` in `disconnect`"
        ));
    }
    if let Some(after) = new.stop_on_client_after {
        found.push_if(after < 0, "`stop_on_client_after` cannot be negative");
        found.push_if(
            !matches!(kind, JobType::Service | JobType::Batch),
            "`stop_on_client_after` is for service and batch jobs",
        );
        found.push_if(
            new_lost != 0,
            "`stop_on_client_after` cannot be used with `lost_after`",
        );
    }
    found.push_if(new_lost < 0, "`lost_after` cannot be negative");
    let rule = new.reconcile.as_str();
    let known = [
        "",
        "best_score",
        "keep_original",
        "keep_replacement",
        "longest_running",
    ];
    found.push_if(
        !known.contains(&rule),
        format!("invalid `reconcile` {rule:?}"),
    );
    found.0
}
