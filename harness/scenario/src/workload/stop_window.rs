//! The time in which an instance that is being stopped still gets requests, if its `shutdown_delay` does not cover it.
//!
//! It begins when the client begins the stop, which a busy client does long after the servers have decided it. Only
//! the events of the tasks tell that time, and they arrive later still. So the instance gets requests until they have
//! arrived, and those that it should not have got are left out afterwards.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use rehearse_job::json::list;
use rehearse_nomad::client::cause::STARTED;
use rehearse_nomad::client::types::{AllocStub, ClientStatus, TaskState, TaskStatus};
use rehearse_nomad::time_scale::TimeScale;
use serde_json::Value;

/// For how long a service of the user still gets requests after Nomad has begun to stop it. No proxy learns of that at
/// once, and most need longer.
pub(crate) const PROXY_DELAY: Duration = Duration::from_secs(1);

/// When the list of allocations was read, and the earliest time at which their stops can have begun.
#[derive(Clone, Copy)]
pub(super) struct ListingTime {
    pub earliest_stop: Instant,
    pub now: Instant,
    pub wall_clock: SystemTime,
}

impl ListingTime {
    /// Converts the time of an event. The clock of its client may be wrong.
    fn instant_of(self, nanos: i64) -> Instant {
        let time = UNIX_EPOCH + Duration::from_nanos(nanos.max(0).unsigned_abs());
        let age = self.wall_clock.duration_since(time).unwrap_or_default();
        let instant = self.now.checked_sub(age).unwrap_or(self.earliest_stop);
        instant.max(self.earliest_stop)
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct StopWindow {
    /// The time from the event `Killing` to the signal. The group's own delay is over before that event.
    until_signal: Duration,
    /// How long the program must answer after its signal. A time scale does not make programs faster.
    after_signal: Duration,
    /// Whether the servers have stopped it, and its client has not reported any reaction.
    awaits_client: bool,
    signalled: Option<Instant>,
    /// When the last of its tasks ended.
    ended: Option<Instant>,
    last_request: Option<Instant>,
}

/// What the requests to an instance show about its stop.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum StopVerdict {
    Answered,
    /// The failed requests count that were sent up to this time.
    LostUntil(Instant),
    Untested,
}

fn shutdown_delay(group_or_task: &Value) -> Duration {
    Duration::from_nanos(group_or_task["ShutdownDelay"].as_u64().unwrap_or(0))
}

/// Returns when a task was told to end. Nomad also adds `Killing` to tasks that have ended before.
fn killing_time(task: &TaskState) -> Option<i64> {
    let attempt = task.events.rsplit(|event| event.event_type == STARTED);
    let alive = attempt
        .take(1)
        .flatten()
        .take_while(|event| event.event_type != "Terminated");
    let killings = alive.filter(|event| event.event_type == "Killing");
    killings.map(|event| event.time).min()
}

/// Returns when the last task ended, if all have.
fn end_time(alloc: &AllocStub) -> Option<i64> {
    let tasks = alloc.task_states.values();
    if tasks.clone().any(|task| task.state != TaskStatus::Dead) {
        return None;
    }
    let events = tasks.flat_map(|task| &task.events);
    let ends = events.filter(|event| event.event_type == "Terminated");
    ends.map(|event| event.time).max()
}

impl StopWindow {
    /// Returns `None` if a group's programs get their signal only after the last request.
    pub fn of(group: &Value, time_scale: TimeScale) -> Option<Self> {
        let tasks = list(group, "Tasks").iter();
        let with_services = tasks
            .clone()
            .filter(|task| !list(task, "Services").is_empty());
        let of_task = with_services.map(shutdown_delay).min();
        let of_task = of_task.or(tasks.map(shutdown_delay).max())?;

        let after_signal = PROXY_DELAY.saturating_sub(shutdown_delay(group) + of_task);
        (!after_signal.is_zero()).then(|| Self {
            until_signal: time_scale.exact(of_task),
            after_signal,
            awaits_client: false,
            signalled: None,
            ended: None,
            last_request: None,
        })
    }

    /// Takes the state of an allocation that was told to stop.
    pub fn update(&mut self, alloc: &AllocStub, time: ListingTime) {
        if self.signalled.is_none() {
            let killing = alloc.task_states.values().filter_map(killing_time).min();
            self.signalled = killing.map(|nanos| time.instant_of(nanos) + self.until_signal);
        }
        if self.ended.is_none() {
            self.ended = end_time(alloc).map(|nanos| time.instant_of(nanos));
        }
        self.awaits_client =
            self.signalled.is_none() && alloc.client_status == ClientStatus::Running;
    }

    pub fn record_request(&mut self, sent: Instant) {
        self.last_request = Some(sent);
    }

    fn end(&self) -> Option<Instant> {
        Some(self.signalled? + self.after_signal)
    }

    /// Returns whether another request is due. The last one comes after the end, so that even a slow sender has one.
    pub fn needs_request(&self) -> bool {
        let is_open = |end| self.last_request.is_none_or(|sent| sent < end);
        self.awaits_client || self.end().is_some_and(is_open)
    }

    /// Takes the times at which the answered and the failed requests were sent. Returns `None` if no signal was seen.
    pub fn judge(&self, answered: &[Instant], failed: &[Instant]) -> Option<StopVerdict> {
        let end = self.end()?;
        let has_ended_early = self.ended.is_some_and(|ended| ended < end);
        let second_half = self.signalled? + self.after_signal / 2;
        Some(match failed.iter().min() {
            // A late request stands for the one that should have been sent when the tasks had ended.
            Some(first) if *first < end || has_ended_early => {
                StopVerdict::LostUntil(end.max(*first))
            }
            _ if answered.iter().any(|sent| *sent >= second_half) => StopVerdict::Answered,
            _ => StopVerdict::Untested,
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const MILLISECOND: u64 = 1_000_000;

    fn window(group_ms: u64, task_ms: u64) -> Option<StopWindow> {
        let task = json!({ "ShutdownDelay": task_ms * MILLISECOND });
        let group = json!({ "ShutdownDelay": group_ms * MILLISECOND, "Tasks": [task] });
        StopWindow::of(&group, TimeScale::new(5).unwrap())
    }

    /// Plays a stop that the servers decide at 0 ms. The client signals at 3000 ms, which is known 2000 ms later. The
    /// program accepts requests and runs for some more time. Returns the verdict, and when the last request was sent.
    fn play(
        accepts_ms: u64,
        runs_ms: u64,
        ticks: impl IntoIterator<Item = u64>,
    ) -> (&'static str, u64) {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let events = [
            (0, "Started"),
            (3000, "Killing"),
            (3000 + runs_ms, "Terminated"),
        ];
        let mut window = window(0, 0).unwrap();
        let mut answered = Vec::new();
        let mut failed = Vec::new();
        let mut last_ms = 0;
        for ms in ticks {
            let known = events.iter().filter(|(event_ms, _)| event_ms + 2000 <= ms);
            let known = Vec::from_iter(
                known.map(|(ms, kind)| json!({ "Type": kind, "Time": ms * MILLISECOND })),
            );
            let (task, status) = if known.len() == events.len() {
                ("dead", "complete")
            } else {
                ("running", "running")
            };
            let tasks = json!({ "t": { "State": task, "Events": known } });
            let alloc = json!({ "ClientStatus": status, "TaskStates": tasks });
            let time = ListingTime {
                earliest_stop: start,
                now: at(ms),
                wall_clock: UNIX_EPOCH + Duration::from_millis(ms),
            };
            window.update(&serde_json::from_value(alloc).unwrap(), time);

            if window.needs_request() {
                window.record_request(at(ms));
                last_ms = ms;
                if ms < 3000 + accepts_ms {
                    answered.push(at(ms));
                } else {
                    failed.push(at(ms));
                }
            }
        }
        let verdict = match window.judge(&answered, &failed).unwrap() {
            StopVerdict::Answered => "answered",
            StopVerdict::LostUntil(_) => "lost",
            StopVerdict::Untested => "untested",
        };
        (verdict, last_ms)
    }

    fn steady() -> impl Iterator<Item = u64> {
        (0..20_000).step_by(200)
    }

    #[test]
    fn a_program_that_stops_answering_at_its_signal_loses_requests_on_a_slow_client() {
        assert_eq!(play(10, 10, steady()), ("lost", 4800));
        assert_eq!(play(10, 9000, steady()), ("lost", 4800));
    }

    #[test]
    fn a_program_that_answers_for_long_enough_passes_although_its_signal_is_reported_late() {
        assert_eq!(play(1100, 1100, steady()), ("answered", 4800));
    }

    #[test]
    fn a_sender_that_misses_the_window_passes_only_a_program_that_still_answers() {
        let stalled = [0, 2900, 8000, 8200];
        assert_eq!(play(10, 10, stalled), ("lost", 8000));
        assert_eq!(play(10, 9000, stalled), ("untested", 8000));
        assert_eq!(play(9000, 9000, stalled), ("answered", 8000));
    }

    #[test]
    fn delays_of_the_group_and_its_task_count_together() {
        assert!(window(1000, 0).is_none());
        assert!(window(500, 500).is_none());
        let short = window(300, 500).unwrap();
        assert_eq!(short.until_signal, Duration::from_millis(100));
        assert_eq!(short.after_signal, Duration::from_millis(200));
    }
}
