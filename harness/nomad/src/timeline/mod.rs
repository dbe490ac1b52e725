//! The events of a run in order. The live log, the reports and the run folder are made from them.

mod series;
mod stretch;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::secrets::RunSecrets;
use crate::spec::AgentName;

pub use series::{RequestBucket, RequestSample, RequestSeries};
pub use stretch::{AgentStatePeriod, AgentStatePeriods, ReportedAgentState};

/// The kind of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TimelineEventKind {
    /// The run began.
    RunStarted,
    /// The run ended, and all faults are healed.
    RunEnded,
    /// A step began.
    StepStarted,
    StepPassed,
    /// A step failed: a condition was not met.
    StepFailed,
    /// A step could not be completed because of a problem of the harness or the machine.
    StepCut,
    /// A fault is about to be injected.
    Injecting,
    /// A fault was injected.
    Injected,
    /// A fault is about to be healed.
    Healing,
    /// A fault was healed.
    Healed,
    /// A server reports another leader.
    LeaderSeen,
    /// An agent stopped or started to answer.
    Reachability,
    /// An allocation was added or removed, or changed its state.
    Allocation,
    /// A deployment changed.
    Deployment,
    /// A workload began, ended, or had its first error in a row.
    Workload,
    /// A number was measured.
    Measured,
    /// An agent's process ended unexpectedly.
    AgentDied,
    /// This program did not get processor time for a while.
    Stalled,
    /// Any other information.
    Note,
    /// How far a long step is. It is stored as a note.
    #[serde(rename = "note", skip_deserializing)]
    Progress,
}

/// An event on the timeline of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TimelineEvent {
    /// Milliseconds since the start of the run.
    pub at_ms: f64,
    /// The same moment as a time of day, RFC 3339.
    pub wall: String,
    /// The agent that it concerns, if any.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agent: Option<AgentName>,
    pub kind: TimelineEventKind,
    /// Its description.
    pub detail: String,
}

/// All events of a run, in order.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Timeline {
    /// The events, oldest first.
    pub events: Vec<TimelineEvent>,
    /// The states of each agent over time.
    #[serde(default)]
    pub stretches: Vec<AgentStatePeriod>,
    /// The requests of the workloads over time.
    #[serde(default)]
    pub series: Vec<RequestSeries>,
}

impl Timeline {
    /// Returns the events of one kind.
    pub fn of(&self, kind: TimelineEventKind) -> impl Iterator<Item = &TimelineEvent> {
        self.events.iter().filter(move |event| event.kind == kind)
    }
}

/// A callback that receives the events of a timeline as they happen.
pub type TimelineListener = Arc<dyn Fn(&TimelineEvent) + Send + Sync>;

/// Records events. All clones write to the same timeline, from any task.
#[derive(Clone)]
pub struct TimelineRecorder {
    inner: Arc<Inner>,
}

struct Inner {
    start: Instant,
    started_at: OffsetDateTime,
    timeline: Mutex<Timeline>,
    listener: Option<TimelineListener>,
    secrets: RunSecrets,
}

impl TimelineRecorder {
    /// Starts a timeline now.
    pub fn new(listener: Option<TimelineListener>) -> Self {
        Self::hiding(RunSecrets::default(), listener)
    }

    /// Starts a timeline whose events contain none of these secrets.
    pub fn hiding(secrets: RunSecrets, listener: Option<TimelineListener>) -> Self {
        Self {
            inner: Arc::new(Inner {
                start: Instant::now(),
                started_at: OffsetDateTime::now_utc(),
                timeline: Mutex::new(Timeline::default()),
                listener,
                secrets,
            }),
        }
    }

    /// Returns the secrets of the run.
    pub fn secrets(&self) -> &RunSecrets {
        &self.inner.secrets
    }

    /// Returns the time since the start of the timeline.
    pub fn elapsed(&self) -> Duration {
        self.inner.start.elapsed()
    }

    /// Returns when the timeline started, RFC 3339.
    pub fn started_at(&self) -> String {
        rfc3339(self.inner.started_at)
    }

    /// Records an event that happened now.
    pub fn record(
        &self,
        kind: TimelineEventKind,
        agent: Option<&AgentName>,
        detail: impl Into<String>,
    ) {
        self.record_at(Instant::now(), kind, agent, detail);
    }

    /// Records an event that happened at a known moment.
    pub fn record_at(
        &self,
        at: Instant,
        kind: TimelineEventKind,
        agent: Option<&AgentName>,
        detail: impl Into<String>,
    ) {
        let offset = at.saturating_duration_since(self.inner.start);
        let mut event = TimelineEvent {
            at_ms: millis(offset),
            wall: rfc3339(self.inner.started_at + offset),
            agent: agent.cloned(),
            kind,
            detail: detail.into(),
        };
        self.inner.secrets.hide(&mut event.detail);
        if let Some(listener) = &self.inner.listener {
            listener(&event);
        }
        let mut timeline = self.lock();
        let place = timeline
            .events
            .partition_point(|earlier| earlier.at_ms <= event.at_ms);
        timeline.events.insert(place, event);
    }

    /// Returns the time between the start and a moment in milliseconds.
    pub fn at_ms(&self, moment: Instant) -> f64 {
        millis(moment.saturating_duration_since(self.inner.start))
    }

    /// Stores the states of the agents.
    pub fn keep_stretches(&self, stretches: Vec<AgentStatePeriod>) {
        self.lock().stretches = stretches;
    }

    /// Stores the requests of a workload, unless there were none.
    pub fn keep_series(&self, series: RequestSeries) {
        if !series.slices.is_empty() {
            self.lock().series.push(series);
        }
    }

    /// Returns everything that was recorded so far.
    pub fn timeline(&self) -> Timeline {
        self.lock().clone()
    }

    fn lock(&self) -> MutexGuard<'_, Timeline> {
        let timeline = self.inner.timeline.lock();
        timeline.unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns a duration in milliseconds, rounded to microseconds.
pub fn millis(duration: Duration) -> f64 {
    // This is only inexact for runs of several years.
    (duration.as_secs_f64() * 1_000_000.0).round() / 1_000.0
}

/// Returns the time of day, written as in a timeline.
pub fn now() -> String {
    rfc3339(OffsetDateTime::now_utc())
}

fn rfc3339(moment: OffsetDateTime) -> String {
    let whole = moment
        .replace_nanosecond(moment.microsecond() * 1_000)
        .unwrap_or(moment);
    whole
        .format(&Rfc3339)
        .expect("the current date can be formatted")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_are_sorted_by_time() {
        let recorder = TimelineRecorder::new(None);
        let later = Instant::now() + Duration::from_millis(500);
        recorder.record_at(later, TimelineEventKind::Note, None, "second");
        recorder.record(TimelineEventKind::Note, None, "first");
        let details: Vec<_> = recorder
            .timeline()
            .events
            .into_iter()
            .map(|event| event.detail)
            .collect();
        assert_eq!(details, ["first", "second"]);
    }

    #[test]
    fn progress_is_stored_as_a_note() {
        let stored = serde_json::to_value(TimelineEventKind::Progress).expect("a word");
        assert_eq!(stored, "note");
        let back: TimelineEventKind = serde_json::from_value(stored).expect("our own word");
        assert_eq!(back, TimelineEventKind::Note);
    }

    #[test]
    fn a_timeline_can_be_written_and_read_as_json() {
        let recorder = TimelineRecorder::new(None);
        recorder.record(
            TimelineEventKind::Injected,
            Some(&AgentName("server-1".into())),
            "killed",
        );
        let timeline = recorder.timeline();
        let text = serde_json::to_string(&timeline).expect("plain data");
        assert!(text.contains(r#""kind":"injected""#), "{text}");
        let back: Timeline = serde_json::from_str(&text).expect("our own words");
        assert_eq!(back, timeline);
    }
}
