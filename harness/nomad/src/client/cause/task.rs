//! Reads from the events of one task why it does not run. Every message about a failed task begins here.

use crate::client::types::TaskEvent;

/// The type of the event with which each attempt of a task begins.
pub const STARTED: &str = "Started";
/// The types of the events with which a client reports that it cannot start a task.
const START_ERRORS: [&str; 5] = [
    "Driver Failure",
    "Failed Artifact Download",
    "Failed Validation",
    "Setup Failure",
    "Task hook failed",
];

/// An event of a task: as Nomad sends it, or as a run has recorded it.
pub trait EventOfTask {
    /// Returns Nomad's type of the event.
    fn kind(&self) -> &str;

    /// Returns one of its details, or an empty text.
    fn detail(&self, name: &str) -> &str;

    /// Returns whether the task has exited like a Rust program that has panicked or aborted.
    fn is_panic(&self) -> bool {
        matches!(self.detail("exit_code"), "101" | "134")
    }
}

impl EventOfTask for TaskEvent {
    fn kind(&self) -> &str {
        &self.event_type
    }

    fn detail(&self, name: &str) -> &str {
        self.details.get(name).map_or("", String::as_str)
    }
}

/// The ways in which a task fails. If several tasks fail, the first of these explains the most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TaskCauseKind {
    /// Its client could not start it, or had to end it.
    CannotStart,
    /// It has ended by itself, and should not have.
    Crashed,
    /// A template waits for data.
    MissingData,
}

/// Why a task does not run, with the event that says so.
pub struct TaskCause<'t, E> {
    pub kind: TaskCauseKind,
    pub event: &'t E,
}

/// How one attempt of a task has ended.
pub struct TaskEnding<'t, E> {
    /// The event with which Nomad asked it to end.
    pub request: Option<&'t E>,
    pub end: Option<&'t E>,
    /// Whether it ended by itself, and should not have.
    pub has_crashed: bool,
}

/// Returns what has gone wrong since the last start of a task. `events` are all of its own, the oldest first.
pub fn of_task<E: EventOfTask>(events: &[E]) -> Option<TaskCause<'_, E>> {
    let recent = since_last_start(events);
    let has_started = recent.len() < events.len();
    let (kind, event) = if let Some(error) = recent.iter().find(|event| is_start_error(*event)) {
        (TaskCauseKind::CannotStart, error)
    } else if let Some(end) = crash(recent) {
        (TaskCauseKind::Crashed, end)
    } else if !has_started {
        (TaskCauseKind::MissingData, waiting_template(recent)?)
    } else {
        return None;
    };
    Some(TaskCause { kind, event })
}

/// Returns all events if there is no start among them. Nomad keeps only the last ten.
pub fn since_last_start<E: EventOfTask>(events: &[E]) -> &[E] {
    let mut attempts = events.rsplit(|event| event.kind() == STARTED);
    attempts.next().unwrap_or_default()
}

/// `attempt` has the events between one start and the next.
pub fn ending<E: EventOfTask>(attempt: &[E]) -> TaskEnding<'_, E> {
    let mut request = None;
    let mut end = None;
    let mut is_unwanted = false;
    for event in attempt {
        match (event.kind(), end) {
            ("Killing" | "Restart Signaled", None) => request = request.or(Some(event)),
            ("Terminated" | "Killed", None) => {
                end = Some(event);
                is_unwanted = !matches!(event.detail("exit_code"), "" | "0");
            }
            // Also after exit code 0, if the task should have kept running.
            ("Restarting" | "Not Restarting", Some(_)) => is_unwanted = true,
            _ => {}
        }
    }
    TaskEnding {
        request,
        end,
        has_crashed: is_unwanted && request.is_none(),
    }
}

/// Returns the end of an attempt, if it is a crash.
pub(super) fn crash<E: EventOfTask>(attempt: &[E]) -> Option<&E> {
    let ending = ending(attempt);
    ending.end.filter(|_| ending.has_crashed)
}

/// A template that fails is reported as the reason for killing its task.
fn is_start_error(event: &impl EventOfTask) -> bool {
    START_ERRORS.contains(&event.kind())
        || event.kind() == "Killing" && event.detail("fails_task") == "true"
}

/// No event says that a template has got its data. But only then does the driver begin, e.g. to pull an image.
fn waiting_template<E: EventOfTask>(events: &[E]) -> Option<&E> {
    let mut newest_first = events.iter().rev();
    let last = newest_first.find(|event| matches!(event.kind(), "Template" | "Driver"))?;
    (last.kind() == "Template").then_some(last)
}
