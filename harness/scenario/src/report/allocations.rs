//! What happened to the allocations of a run: the content of `allocations.json`.

use std::collections::BTreeMap;

use rehearse_job::adapt::Assumption;
use rehearse_nomad::client::cause::{self, EventOfTask, STARTED, TaskCause, TaskCauseKind};
use rehearse_nomad::client::types::ClientStatus;
use rehearse_nomad::secrets::RunSecrets;
use serde::{Deserialize, Serialize};

/// An allocation in a run's report. Times are milliseconds since the start of the run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReportedAllocation {
    pub id: String,
    /// `job.group[0]`.
    pub name: String,
    /// For a job that a periodic one has started, the periodic one.
    pub job: String,
    pub group: String,
    pub node: String,
    /// The version of the job when the allocation was first seen.
    pub version: u64,
    /// The last status that its client has reported.
    pub status: ClientStatus,
    pub created_ms: f64,
    pub healthy_ms: Option<f64>,
    /// Whether Nomad has called it unhealthy, or one of its ports did not answer after a failed run.
    #[serde(default)]
    pub is_unhealthy: bool,
    /// When Nomad decided to stop it.
    pub stop_ms: Option<f64>,
    pub tasks: BTreeMap<String, ReportedTask>,
    /// Files that its tasks have written into its own folder.
    pub files: Vec<String>,
}

/// A task in a run's report, with its events and its last output.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReportedTask {
    /// The oldest first.
    pub events: Vec<ReportedTaskEvent>,
    /// Its last lines when it first failed, or else at the end of a failed run.
    pub output: Option<Vec<String>>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReportedTaskEvent {
    pub at_ms: f64,
    /// Nomad's type of the event.
    pub kind: String,
    pub message: String,
    /// On its client's clock.
    #[serde(skip)]
    pub nanos: i64,
    /// Those of [`DETAILS`] that the event has.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub details: BTreeMap<String, String>,
}

/// Nomad's details on how a task has ended.
pub const DETAILS: [&str; 4] = ["exit_code", "fails_task", "oom_killed", "signal"];

/// What has made Nomad restart a task that was running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartReason {
    User,
    Template,
    CheckRestart,
    Other,
}

/// One start of a task's program.
#[derive(Clone, Copy)]
pub struct TaskAttempt<'t> {
    pub start: &'t ReportedTaskEvent,
    /// The event with which Nomad asked it to end.
    pub request: Option<&'t ReportedTaskEvent>,
    pub end: Option<&'t ReportedTaskEvent>,
    /// Whether it ended by itself, and should not have.
    pub has_crashed: bool,
}

impl TaskAttempt<'_> {
    pub fn length_ms(&self, now_ms: f64) -> f64 {
        self.end.map_or(now_ms, |end| end.at_ms) - self.start.at_ms
    }
}

impl EventOfTask for ReportedTaskEvent {
    fn kind(&self) -> &str {
        &self.kind
    }

    fn detail(&self, name: &str) -> &str {
        self.details.get(name).map_or("", String::as_str)
    }
}

impl ReportedTaskEvent {
    pub fn is_sigkill(&self) -> bool {
        self.detail("signal") == "9" || self.detail("exit_code") == "137"
    }

    pub fn is_out_of_memory(&self) -> bool {
        self.detail("oom_killed") == "true"
    }

    pub fn is_restart(&self) -> bool {
        self.kind == "Restart Signaled"
    }

    /// Returns the first key, variable or secret that a template waits for: the function that reads it, its path, and
    /// what production must have. Nomad tells that only as a text, such as `Missing: kv.block(app/port@dc1)`.
    pub fn missing(&self) -> Option<(&'static str, &str, Assumption)> {
        let pattern = regex::regex!(r"(kv\.block|nomad\.var\.block|vault\.read)\(([^@)]+)");
        let (_, [source, path]) = pattern.captures(&self.message)?.extract();
        Some(match source {
            "kv.block" => ("key", path, Assumption::Key(path.to_owned())),
            "vault.read" => ("secret", path, Assumption::Secret(path.to_owned())),
            _ => ("nomadVar", path, Assumption::Variable(path.to_owned())),
        })
    }

    pub fn restart_reason(&self) -> Option<RestartReason> {
        if !self.is_restart() {
            return None;
        }

        // Nomad tells the reason only as a text.
        Some(match self.message.split([' ', ':']).next() {
            Some("User") => RestartReason::User,
            Some("Template") => RestartReason::Template,
            Some("healthcheck") => RestartReason::CheckRestart,
            _ => RestartReason::Other,
        })
    }
}

impl ReportedTask {
    pub fn is_running(&self) -> bool {
        self.last_life().is_some_and(|life| life.end.is_none())
    }

    pub fn last_life(&self) -> Option<TaskAttempt<'_>> {
        self.lives().pop()
    }

    pub fn has_crashed(&self) -> bool {
        self.lives().iter().any(|life| life.has_crashed)
    }

    /// Returns its newest event, unless that is its start.
    pub fn recent_event(&self) -> Option<&ReportedTaskEvent> {
        cause::since_last_start(&self.events).last()
    }

    /// Returns the line with which its program has said why it ends.
    pub fn last_line(&self) -> Option<&str> {
        cause::last_line(self.output.as_ref()?)
    }

    pub fn cause(&self) -> Option<TaskCause<'_, ReportedTaskEvent>> {
        cause::of_task(&self.events)
    }

    fn event_of(&self, kind: TaskCauseKind) -> Option<&ReportedTaskEvent> {
        let cause = self.cause()?;
        (cause.kind == kind).then_some(cause.event)
    }

    /// Returns why its client could not start it, or had to end it.
    pub fn start_error(&self) -> Option<&ReportedTaskEvent> {
        self.event_of(TaskCauseKind::CannotStart)
    }

    /// Returns the event that says what its templates still wait for.
    pub fn missing_data(&self) -> Option<&ReportedTaskEvent> {
        self.event_of(TaskCauseKind::MissingData)
    }

    pub fn lives(&self) -> Vec<TaskAttempt<'_>> {
        let mut lives = Vec::new();
        for attempt in self.events.chunk_by(|_, next| next.kind != STARTED) {
            if attempt[0].kind == STARTED {
                let ending = cause::ending(attempt);
                lives.push(TaskAttempt {
                    start: &attempt[0],
                    request: ending.request,
                    end: ending.end,
                    has_crashed: ending.has_crashed,
                });
            }
        }
        lives
    }
}

impl ReportedAllocation {
    /// Returns the events of all its tasks.
    pub fn events(&self) -> impl Iterator<Item = &ReportedTaskEvent> {
        self.tasks.values().flat_map(|task| &task.events)
    }

    pub fn has_crashed(&self) -> bool {
        self.tasks.values().any(ReportedTask::has_crashed)
    }

    /// Returns the way in which its tasks fail, if Nomad reports one.
    pub fn cause_kind(&self) -> Option<TaskCauseKind> {
        let causes = self.tasks.values().filter_map(ReportedTask::cause);
        causes.map(|cause| cause.kind).min()
    }

    pub fn has_event(&self, kind: &str) -> bool {
        self.events().any(|event| event.kind == kind)
    }

    /// Returns the starts of all its tasks.
    pub fn lives(&self) -> impl Iterator<Item = TaskAttempt<'_>> {
        self.tasks.values().flat_map(ReportedTask::lives)
    }

    /// Returns the last start of each of its tasks.
    pub fn last_lives(&self) -> impl Iterator<Item = TaskAttempt<'_>> {
        self.tasks.values().filter_map(ReportedTask::last_life)
    }

    pub fn start_errors(&self) -> impl Iterator<Item = &ReportedTaskEvent> {
        self.tasks.values().filter_map(ReportedTask::start_error)
    }

    pub fn missing_data(&self) -> impl Iterator<Item = &ReportedTaskEvent> {
        self.tasks.values().filter_map(ReportedTask::missing_data)
    }

    pub fn runs(&self, task: &str) -> bool {
        self.tasks.get(task).is_some_and(ReportedTask::is_running)
    }

    /// Returns whether it was created later than another one, in its place.
    pub fn follows(&self, other: &Self) -> bool {
        self.name == other.name && self.created_ms > other.created_ms
    }

    /// Returns when the last of its tasks first started.
    pub fn started_ms(&self) -> Option<f64> {
        let starts = self
            .tasks
            .values()
            .filter_map(|task| Some(task.lives().first()?.start.at_ms));
        starts.reduce(f64::max)
    }

    /// Returns when it stopped running, if it did.
    pub fn ended_ms(&self) -> Option<f64> {
        let ends = self.last_lives().filter_map(|life| Some(life.end?.at_ms));
        match self.status {
            ClientStatus::Pending | ClientStatus::Running => None,
            ClientStatus::Lost | ClientStatus::Unknown => self.stop_ms,
            _ => ends.reduce(f64::max).or(self.stop_ms),
        }
    }
}

pub fn hide_secrets(secrets: &RunSecrets, allocations: &mut [ReportedAllocation]) {
    for task in allocations
        .iter_mut()
        .flat_map(|alloc| alloc.tasks.values_mut())
    {
        let messages = task.events.iter_mut().map(|event| &mut event.message);
        for text in messages.chain(task.output.iter_mut().flatten()) {
            secrets.hide(text);
        }
    }
}
