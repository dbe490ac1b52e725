//! Checks `restart`, `reschedule`, `update` and `migrate`.

use rehearse_hcl::duration::{Nanos, format as format_duration};

use super::{Rules, Violations};
use crate::types::{
    JobType, MigrateStrategy, ReschedulePolicy, RestartPolicy, SECOND, TaskGroup, UpdateStrategy,
};

pub(super) fn restart(policy: &RestartPolicy) -> Violations {
    let RestartPolicy { mode, attempts, .. } = policy;
    let [interval, delay] = [policy.interval, policy.delay].map(format_duration);
    let mut found = Violations::default();
    if !matches!(policy.mode.as_str(), "fail" | "delay") {
        found.push_at("mode", format!("Unsupported restart mode: {mode:?}"));
    }
    // Without attempts, the mode `delay` would wait forever.
    if policy.attempts == 0 && policy.mode != "fail" {
        let text = format!("Restart policy {mode:?} with {attempts} attempts is ambiguous");
        found.push_at("attempts", text);
    }
    if policy.interval < 5 * SECOND {
        let text = format!("Interval can not be less than 5s (got {interval})");
        found.push_at("interval", text);
    }
    // In Go, this overflows too, and Nomad then accepts the policy.
    if policy.attempts.wrapping_mul(policy.delay) > policy.interval {
        let text = format!(
            "Nomad can't restart the TaskGroup {attempts} times in an interval of {interval} with a delay of {delay}"
        );
        found.push_at("attempts", text);
    }
    found
}

pub(super) fn reschedule(policy: &ReschedulePolicy, rules: Rules<'_>) -> Violations {
    let mut found = Violations::default();
    if !policy.unlimited && policy.attempts <= 0 {
        return found;
    }
    let attempts = policy.attempts;
    let [interval, delay, max_delay] =
        [policy.interval, policy.delay, policy.max_delay].map(format_duration);
    if policy.attempts > 0 && policy.interval <= 0 {
        let text = "Interval must be a non zero value if Attempts > 0";
        found.push_at("interval", text);
    }
    if policy.unlimited && policy.attempts > 0 {
        found.push(format!("Reschedule Policy with Attempts = {attempts}, Interval = {interval}, and Unlimited = true is ambiguous"));
        found.push("If Attempts >0, Unlimited cannot also be set to true");
    }
    let before = found.count();
    let least = if rules.since(&[(2, 0, 6)]) { 1 } else { 5 };
    if policy.delay < least * SECOND {
        let text = format!("Delay cannot be less than {least}s (got {delay})");
        found.push_at("delay", text);
    }
    let function = policy.delay_function.as_str();
    if !matches!(function, "constant" | "exponential" | "fibonacci") {
        let text = format!(
            "Invalid delay function {function:?}, must be one of [\"constant\" \"exponential\" \"fibonacci\"]"
        );
        found.push_at("delay_function", text);
    }
    // Nomad's message contains the other delay.
    if function != "constant" && policy.max_delay < least * SECOND {
        let text = format!("Max Delay cannot be less than {least}s (got {delay})");
        found.push_at("max_delay", text);
    }
    if function != "constant" && policy.max_delay < policy.delay {
        let text = format!("Max Delay cannot be less than Delay {delay} (got {max_delay})");
        found.push_at("max_delay", text);
    }
    if policy.unlimited {
        return found;
    }
    if policy.interval < 15 * SECOND {
        let text = format!("Interval cannot be less than 15s (got {interval})");
        found.push_at("interval", text);
    }
    if found.count() == before {
        check_attempts(policy, &mut found);
    }
    found
}

/// Checks that the attempts fit into the interval with their delays.
fn check_attempts(policy: &ReschedulePolicy, found: &mut Violations) {
    let viable = viable_attempts(policy);
    if viable.all {
        return;
    }
    let ceiling = match policy.delay_function.as_str() {
        "constant" => String::new(),
        _ => format!(", and delay ceiling {}", format_duration(policy.max_delay)),
    };
    let and = if ceiling.is_empty() { " and" } else { "," };
    let text = format!(
        "Nomad can only make {} attempts in {} with initial delay {}{and} delay function {:?}{ceiling}",
        viable.possible,
        format_duration(policy.interval),
        format_duration(policy.delay),
        policy.delay_function
    );
    found.push_at("attempts", text);
    let text = format!(
        "Set the interval to at least {} to accommodate {} attempts",
        format_duration(to_seconds(viable.interval)),
        policy.attempts
    );
    found.push_at("interval", text);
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

pub(super) fn migrate(strategy: &MigrateStrategy) -> Violations {
    let mut found = Violations::default();
    let parallel = strategy.max_parallel;
    let min = format_duration(strategy.min_healthy_time);
    let deadline = format_duration(strategy.healthy_deadline);
    if parallel < 0 {
        let text = format!("MaxParallel must be >= 0 but found {parallel}");
        found.push_at("max_parallel", text);
    }
    match strategy.health_check.as_str() {
        "checks" | "task_states" => {}
        "" => found.push_if(parallel > 0, "Missing HealthCheck"),
        other => found.push_at("health_check", format!("Invalid HealthCheck: {other:?}")),
    }
    if strategy.min_healthy_time < 0 {
        let text = format!("MinHealthyTime is {min} and must be >= 0");
        found.push_at("min_healthy_time", text);
    }
    if strategy.healthy_deadline < 0 {
        let text = format!("HealthyDeadline is {deadline} and must be >= 0");
        found.push_at("healthy_deadline", text);
    }
    if strategy.min_healthy_time > strategy.healthy_deadline {
        let text = "MinHealthyTime must be less than HealthyDeadline";
        found.push_at("min_healthy_time", text);
    }
    found
}

pub(super) fn update(strategy: &UpdateStrategy) -> Violations {
    let mut found = Violations::default();
    let min = format_duration(strategy.min_healthy_time);
    let healthy = format_duration(strategy.healthy_deadline);
    let progress = format_duration(strategy.progress_deadline);
    let stagger = format_duration(strategy.stagger);
    let (parallel, canary) = (strategy.max_parallel, strategy.canary);
    let check = strategy.health_check.as_str();
    if !matches!(check, "checks" | "task_states" | "manual") {
        let text = format!("Invalid health check given: {check:?}");
        found.push_at("health_check", text);
    }
    if parallel < 0 {
        let text = format!("Max parallel can not be less than zero: {parallel} < 0");
        found.push_at("max_parallel", text);
    }
    if canary < 0 {
        let text = format!("Canary count can not be less than zero: {canary} < 0");
        found.push_at("canary", text);
    }
    if canary == 0 && strategy.auto_promote {
        let text = "Auto Promote requires a Canary count greater than zero";
        found.push_at("auto_promote", text);
    }
    if strategy.min_healthy_time < 0 {
        let text = format!("Minimum healthy time may not be less than zero: {min}");
        found.push_at("min_healthy_time", text);
    }
    if strategy.healthy_deadline <= 0 {
        let text = format!("Healthy deadline must be greater than zero: {healthy}");
        found.push_at("healthy_deadline", text);
    }
    if strategy.progress_deadline < 0 {
        let text = format!("Progress deadline must be zero or greater: {progress}");
        found.push_at("progress_deadline", text);
    }
    if strategy.min_healthy_time >= strategy.healthy_deadline {
        let text =
            format!("Minimum healthy time must be less than healthy deadline: {min} > {healthy}");
        found.push_at("min_healthy_time", text);
    }
    if strategy.progress_deadline != 0 && strategy.healthy_deadline >= strategy.progress_deadline {
        let text =
            format!("Healthy deadline must be less than progress deadline: {healthy} > {progress}");
        found.push_at("healthy_deadline", text);
    }
    if strategy.stagger <= 0 {
        let text = format!("Stagger must be greater than zero: {stagger}");
        found.push_at("stagger", text);
    }
    found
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
pub(super) fn disconnect(group: &TaskGroup, kind: JobType, rules: Rules<'_>) -> Violations {
    let mut found = Violations::default();
    let lost = group.max_client_disconnect;
    let stop = group.stop_after_client_disconnect;
    let ignored = rules.since(&[(1, 10, 0)]);
    if !ignored {
        found.push_if(
            lost.is_some() && stop.is_some(),
            "Task group cannot be configured with both max_client_disconnect and stop_after_client_disconnect",
        );
        if lost.is_some_and(|after| after < 0) {
            let text = "max_client_disconnect cannot be negative";
            found.push_at("max_client_disconnect", text);
        }
    }
    let Some(new) = &group.disconnect else {
        return found;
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
        found.push(format!(
            "`{old}` cannot be used with `{new}` in `disconnect`"
        ));
    }
    if let Some(after) = new.stop_on_client_after {
        if after < 0 {
            let text = "`stop_on_client_after` cannot be negative";
            found.push_at("disconnect.stop_on_client_after", text);
        }
        if !matches!(kind, JobType::Service | JobType::Batch) {
            let text = "`stop_on_client_after` is for service and batch jobs";
            found.push_at("disconnect.stop_on_client_after", text);
        }
        if new_lost != 0 {
            let text = "`stop_on_client_after` cannot be used with `lost_after`";
            found.push_at("disconnect.stop_on_client_after", text);
        }
    }
    if new_lost < 0 {
        found.push_at("disconnect.lost_after", "`lost_after` cannot be negative");
    }
    let rule = new.reconcile.as_str();
    let known = [
        "",
        "best_score",
        "keep_original",
        "keep_replacement",
        "longest_running",
    ];
    if !known.contains(&rule) {
        let text = format!("invalid `reconcile` {rule:?}");
        found.push_at("disconnect.reconcile", text);
    }
    found
}
