//! Determines whether an allocation is healthy according to its `update` or `migrate` block: all of its
//! tasks must run long enough before the deadline.

use std::collections::BTreeMap;

use rehearse_hcl::duration::{self, Nanos};
use rehearse_jobspec::clock;
use rehearse_jobspec::types::{Allocation, Hook, JobType, Task, TaskState, TaskStateKind};
use rehearse_tools::plant::{self, Plant};

/// The result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Unknown yet.
    Undecided,
    Healthy,
    /// Unhealthy. Contains the reason for each task, in Nomad's words.
    Unhealthy(BTreeMap<String, String>),
}

/// The health rule for one allocation.
#[derive(Clone, Debug)]
pub(super) struct HealthRule {
    min_healthy_time: Nanos,
    healthy_deadline: Nanos,
    /// When monitoring began ([`Nanos`] since the epoch).
    since: Nanos,
    /// Whether the health checks of its services must also pass.
    pub(super) requires_checks: bool,
}

impl HealthRule {
    /// Returns the rule for an allocation, starting at `now`; `None` if its health is already known, is
    /// set manually, or does not matter.
    pub(super) fn of(alloc: &Allocation, now: Nanos) -> Option<Self> {
        let job = alloc.job.as_ref()?;
        let group = job
            .task_groups
            .iter()
            .find(|g| g.name == alloc.task_group)?;
        let known = alloc.deployment_status.as_ref().and_then(|s| s.healthy);
        // Up to 1.10, system jobs have no deployments and no `migrate` block, so no rule is found below.
        let is_monitored = matches!(job.job_type, JobType::Service | JobType::System);
        if !is_monitored || known.is_some() {
            return None;
        }
        let (check, min, deadline) = if alloc.deployment_id.is_empty() {
            let m = group.migrate.as_ref()?;
            (&m.health_check, m.min_healthy_time, m.healthy_deadline)
        } else {
            let u = group.update.as_ref()?;
            (&u.health_check, u.min_healthy_time, u.healthy_deadline)
        };
        (check != "manual").then_some(Self {
            min_healthy_time: min,
            healthy_deadline: deadline,
            since: now,
            requires_checks: check == "checks",
        })
    }

    /// Returns whether a state that began at `since` has lasted long enough.
    pub(super) fn lasted_long_enough(&self, since: Nanos, now: Nanos) -> bool {
        let min = if plant::is(Plant::MinHealthyTimeIgnored) {
            0
        } else {
            clock::scaled_time(self.min_healthy_time)
        };
        now - since >= min
    }

    /// Evaluates the tasks. `started` contains their last start times. `checks` says whether the health
    /// checks have passed for long enough.
    ///
    /// As in Nomad, a failure only counts when all tasks have ended, because the others are killed after it.
    pub(super) fn evaluate(
        &self,
        group: &[Task],
        states: &BTreeMap<String, TaskState>,
        started: &BTreeMap<String, Nanos>,
        checks: bool,
        now: Nanos,
    ) -> Verdict {
        // Hooks may end, but must not fail, and poststop tasks have not started yet. As in Nomad, this does not apply to
        // sidecars, so an allocation with a poststop sidecar never becomes healthy.
        let counts = |(name, state): &(&String, &TaskState)| {
            let task = group.iter().find(|task| task.name == **name);
            match task.and_then(|task| task.lifecycle.as_ref()) {
                Some(lifecycle) if !lifecycle.sidecar && !state.failed => {
                    lifecycle.hook != Hook::Poststop && state.state != TaskStateKind::Dead
                }
                _ => true,
            }
        };
        let counted = states.iter().filter(counts);
        let tasks: BTreeMap<String, TaskState> = counted
            .map(|(name, state)| (name.clone(), state.clone()))
            .collect();
        let since = |name: &str, state: &TaskState| match state.state {
            TaskStateKind::Running => started.get(name).copied(),
            TaskStateKind::Pending | TaskStateKind::Dead => None,
        };
        let has_lasted = |(name, state): (&String, &TaskState)| {
            since(name, state).is_some_and(|at| self.lasted_long_enough(at, now))
        };
        if checks && tasks.iter().all(has_lasted) {
            return Verdict::Healthy;
        }
        let all_ended = tasks
            .values()
            .all(|state| state.state == TaskStateKind::Dead);
        if !all_ended && now - self.since < clock::scaled_time(self.healthy_deadline) {
            return Verdict::Undecided;
        }
        let unhealthy = tasks
            .iter()
            .filter(|(name, state)| !has_lasted((name, state)));
        let unhealthy = unhealthy.map(|(name, state)| (name.clone(), self.reason(state)));
        Verdict::Unhealthy(unhealthy.collect())
    }

    fn reason(&self, state: &TaskState) -> String {
        let deadline = duration::format(self.healthy_deadline);
        match state.state {
            TaskStateKind::Dead if state.failed => "Unhealthy because of failed task".to_owned(),
            TaskStateKind::Dead => "Unhealthy because of dead task".to_owned(),
            TaskStateKind::Pending => {
                format!("Task not running by healthy_deadline of {deadline}")
            }
            TaskStateKind::Running => format!(
                "Task not running for min_healthy_time of {} by healthy_deadline of {deadline}",
                duration::format(self.min_healthy_time)
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use rehearse_jobspec::types::{Lifecycle, SECOND};

    use super::*;

    const RULE: HealthRule = HealthRule {
        min_healthy_time: 10 * SECOND,
        healthy_deadline: 60 * SECOND,
        since: 100 * SECOND,
        requires_checks: true,
    };

    fn evaluate(state: TaskStateKind, failed: bool, started: Option<i64>, now: i64) -> Verdict {
        let task = TaskState {
            state,
            failed,
            ..TaskState::default()
        };
        let started = started.map(|s| ("t".to_owned(), s * SECOND));
        RULE.evaluate(
            &[],
            &BTreeMap::from([("t".to_owned(), task)]),
            &started.into_iter().collect(),
            true,
            now * SECOND,
        )
    }

    fn unhealthy(why: &str) -> Verdict {
        Verdict::Unhealthy(BTreeMap::from([("t".to_owned(), why.to_owned())]))
    }

    #[test]
    fn tasks_are_healthy_after_running_long_enough() {
        use TaskStateKind::{Pending, Running};
        assert_eq!(evaluate(Running, false, Some(105), 114), Verdict::Undecided);
        assert_eq!(evaluate(Running, false, Some(105), 115), Verdict::Healthy);
        // After a restart, the time begins again.
        assert_eq!(evaluate(Running, false, Some(112), 115), Verdict::Undecided);
        assert_eq!(evaluate(Pending, false, None, 159), Verdict::Undecided);
    }

    #[test]
    fn the_defect_min_healthy_time_ignored_reports_healthy_immediately() {
        use TaskStateKind::Running;
        let _planted = rehearse_tools::plant::trial::plant(Plant::MinHealthyTimeIgnored);
        assert_eq!(evaluate(Running, false, Some(105), 105), Verdict::Healthy);
    }

    #[test]
    fn an_unhealthy_result_contains_the_reason_for_each_task() {
        use TaskStateKind::{Dead, Pending, Running};
        for (verdict, why) in [
            (
                evaluate(Pending, false, None, 160),
                "Task not running by healthy_deadline of 1m0s",
            ),
            (
                evaluate(Running, false, Some(155), 160),
                "Task not running for min_healthy_time of 10s by healthy_deadline of 1m0s",
            ),
            (
                evaluate(Dead, true, None, 106),
                "Unhealthy because of failed task",
            ),
            (
                evaluate(Dead, false, None, 106),
                "Unhealthy because of dead task",
            ),
        ] {
            assert_eq!(verdict, unhealthy(why));
        }
    }

    #[test]
    fn a_failure_only_counts_when_all_tasks_have_ended() {
        let task = |state, failed| TaskState {
            state,
            failed,
            ..TaskState::default()
        };
        let mut tasks = BTreeMap::from([
            ("bad".to_owned(), task(TaskStateKind::Dead, true)),
            ("good".to_owned(), task(TaskStateKind::Running, false)),
        ]);
        let started = BTreeMap::from([("good".to_owned(), 101 * SECOND)]);
        let at = 105 * SECOND;
        assert_eq!(
            RULE.evaluate(&[], &tasks, &started, true, at),
            Verdict::Undecided
        );
        tasks.insert("good".to_owned(), task(TaskStateKind::Dead, false));
        let verdict = RULE.evaluate(&[], &tasks, &started, true, at);
        let Verdict::Unhealthy(why) = verdict else {
            panic!("{verdict:?}");
        };
        assert_eq!(why["bad"], "Unhealthy because of failed task");
        assert_eq!(why["good"], "Unhealthy because of dead task");
    }

    #[test]
    fn a_hook_counts_until_it_has_ended_and_a_sidecar_always() {
        use TaskStateKind::{Dead, Pending, Running};
        for (hook, sidecar, state, expected) in [
            (Hook::Prestart, false, Running, Verdict::Undecided),
            (Hook::Prestart, false, Dead, Verdict::Healthy),
            (Hook::Poststart, false, Dead, Verdict::Healthy),
            (Hook::Poststop, false, Pending, Verdict::Healthy),
            (Hook::Poststop, true, Pending, Verdict::Undecided),
        ] {
            let task = Task {
                name: "t".to_owned(),
                lifecycle: Some(Lifecycle { hook, sidecar }),
                ..Task::default()
            };
            let states = BTreeMap::from([(
                "t".to_owned(),
                TaskState {
                    state,
                    ..TaskState::default()
                },
            )]);
            let started = BTreeMap::from([("t".to_owned(), 101 * SECOND)]);
            let verdict = RULE.evaluate(&[task], &states, &started, true, 105 * SECOND);
            assert_eq!(verdict, expected, "{hook:?}, sidecar: {sidecar}");
        }
    }

    #[test]
    fn failing_checks_prevent_a_healthy_result() {
        let running = TaskState {
            state: TaskStateKind::Running,
            ..TaskState::default()
        };
        let states = BTreeMap::from([("t".to_owned(), running)]);
        let started = BTreeMap::from([("t".to_owned(), 101 * SECOND)]);
        let evaluate = |checks, at: i64| RULE.evaluate(&[], &states, &started, checks, at * SECOND);
        assert_eq!(evaluate(true, 111), Verdict::Healthy);
        assert_eq!(evaluate(false, 111), Verdict::Undecided);
        // No task caused this.
        assert_eq!(evaluate(false, 160), Verdict::Unhealthy(BTreeMap::new()));
    }
}
