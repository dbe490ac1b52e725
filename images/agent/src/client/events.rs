//! Creates task events with the same texts as Nomad.

use std::collections::BTreeMap;

use rehearse_hcl::duration::{self, Nanos};
use rehearse_jobspec::clock;
use rehearse_jobspec::types::{TaskEvent, TaskState};

use crate::drivers::raw_exec::Exit;

/// The number of events that are kept for each task (Nomad's `maxTaskEvents`).
const MAX_EVENTS: usize = 10;

/// Adds an event and removes the oldest ones.
pub(super) fn push(state: &mut TaskState, event: TaskEvent) {
    state.events.push(event);
    let extra = state.events.len().saturating_sub(MAX_EVENTS);
    state.events.drain(..extra);
}

fn event(kind: &str, message: String, details: &[(&str, String)]) -> TaskEvent {
    TaskEvent {
        event_type: kind.to_owned(),
        time: clock::now(),
        display_message: message,
        details: details
            .iter()
            .map(|(k, v)| ((*k).to_owned(), v.clone()))
            .collect::<BTreeMap<_, _>>(),
    }
}

/// Returns the event after the client received the task.
pub(super) fn received() -> TaskEvent {
    event("Received", "Task received by client".to_owned(), &[])
}

/// Returns the event when the task's directories are being created.
pub(super) fn setup() -> TaskEvent {
    let message = "Building Task Directory";
    event(
        "Task Setup",
        message.to_owned(),
        &[("message", message.to_owned())],
    )
}

/// Returns the event for directories that could not be created.
pub(super) fn setup_failure(why: &str) -> TaskEvent {
    event(
        "Setup Failure",
        why.to_owned(),
        &[("setup_error", why.to_owned())],
    )
}

/// Returns the event after the task's process was started.
pub(super) fn started() -> TaskEvent {
    event("Started", "Task started by client".to_owned(), &[])
}

/// Returns the event for a progress report of the driver.
pub(super) fn driver(what: &str) -> TaskEvent {
    event(
        "Driver",
        what.to_owned(),
        &[("driver_message", what.to_owned())],
    )
}

/// Returns the event for templates that cannot be rendered yet.
pub(super) fn template(what: &str) -> TaskEvent {
    event("Template", what.to_owned(), &[])
}

/// Returns the event for a process that could not be started.
pub(super) fn driver_failure(why: &str) -> TaskEvent {
    event(
        "Driver Failure",
        why.to_owned(),
        &[("driver_error", why.to_owned())],
    )
}

/// Returns the event for an invalid `config` block.
pub(super) fn failed_validation(why: &str) -> TaskEvent {
    event(
        "Failed Validation",
        why.to_owned(),
        &[("validation_error", why.to_owned())],
    )
}

/// Returns the event after the task's process ended.
pub(super) fn terminated(exit: Exit) -> TaskEvent {
    let mut message = format!("Exit Code: {}", exit.code);
    if exit.signal != 0 {
        message.push_str(&format!(", Signal: {}", exit.signal));
    }
    if exit.oom_killed {
        message.push_str(", Exit Message: \"OOM Killed\"");
    }
    event(
        "Terminated",
        message,
        &[
            ("exit_code", exit.code.to_string()),
            ("signal", exit.signal.to_string()),
            ("oom_killed", exit.oom_killed.to_string()),
        ],
    )
}

/// Returns the event for a task that will be started again. The default for `reason` is that the restart
/// policy allows it.
pub(super) fn restarting(delay: Nanos, reason: Option<&str>) -> TaskEvent {
    let wait = format!("Task restarting in {}", duration::format(delay));
    let message = match reason {
        Some(reason) if !reason.is_empty() => format!("{reason} - {wait}"),
        _ => wait,
    };
    let reason = reason.unwrap_or("Restart within policy").to_owned();
    event(
        "Restarting",
        message,
        &[
            ("restart_reason", reason),
            ("start_delay", delay.to_string()),
        ],
    )
}

/// Returns the event for a task that will not be started again.
pub(super) fn not_restarting(reason: &str) -> TaskEvent {
    event(
        "Not Restarting",
        reason.to_owned(),
        &[
            ("restart_reason", reason.to_owned()),
            ("fails_task", "true".to_owned()),
        ],
    )
}

/// Returns the event when the task is being stopped.
pub(super) fn killing(timeout: Nanos) -> TaskEvent {
    let shown = duration::format(timeout);
    event(
        "Killing",
        format!("Sent interrupt. Waiting {shown} before force killing"),
        &[("kill_timeout", shown)],
    )
}

/// Returns the event after the task was stopped.
pub(super) fn killed() -> TaskEvent {
    event("Killed", "Task successfully killed".to_owned(), &[])
}

/// Returns the event for a signal from a user.
pub(super) fn signaling(signal: &str) -> TaskEvent {
    event(
        "Signaling",
        "Task being sent a signal".to_owned(),
        &[("signal", signal.to_owned())],
    )
}

/// Returns the event for a restart that a user requested.
pub(super) fn restart_signaled(reason: &str) -> TaskEvent {
    event(
        "Restart Signaled",
        reason.to_owned(),
        &[("restart_reason", reason.to_owned())],
    )
}

/// Returns the event for a task that is stopped because another task of its group failed.
pub(super) fn sibling_failed(task: &str) -> TaskEvent {
    event(
        "Sibling Task Failed",
        format!("Task's sibling \"{task}\" failed"),
        &[("failed_sibling", task.to_owned())],
    )
}

/// Returns the event for a task that is stopped because the leader task of its group ended.
pub(super) fn leader_dead() -> TaskEvent {
    event(
        "Leader Task Dead",
        "Leader Task in Group dead".to_owned(),
        &[],
    )
}

/// Returns the event for a sidecar that is stopped because the main tasks of its group ended.
pub(super) fn main_dead() -> TaskEvent {
    event(
        "Main Tasks Dead",
        "Main tasks in the group died".to_owned(),
        &[],
    )
}

/// Returns the event after the client reached the servers again.
pub(super) fn reconnected() -> TaskEvent {
    event("Reconnected", "Client reconnected".to_owned(), &[])
}

/// Returns the event for an allocation that the deployment considers unhealthy.
pub(super) fn unhealthy(why: &str) -> TaskEvent {
    event(
        "Alloc Unhealthy",
        why.to_owned(),
        &[("message", why.to_owned())],
    )
}
