//! Decides whether an allocation works: its main tasks run and its checks pass, or its batch work is complete.

use rehearse_nomad::client::types::{AllocStub, ClientStatus, TaskState, TaskStatus};

pub use super::settled::read_health as read;

/// What is known about the health checks of an allocation.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum AllocationCheckStatus {
    /// Also if it has none.
    #[default]
    Pass,
    /// One fails, or has no result yet.
    Fail(String),
    /// They should be readable, but were not, for this reason.
    Unknown(String),
    /// They are in a Consul that this run cannot ask.
    OutOfReach,
}

impl AllocationCheckStatus {
    /// Returns what a deployment has found. It checks each of its allocations once.
    pub(crate) fn of_deployment(alloc: &AllocStub) -> Self {
        if alloc.is_healthy() {
            Self::Pass
        } else {
            Self::Fail("is not healthy yet".to_owned())
        }
    }
}

/// Whether an allocation works: its main tasks run and its checks pass, or its batch work is complete.
#[derive(Clone, Debug, PartialEq)]
pub enum AllocationHealth {
    Works,
    /// The reason follows the allocation's name in a sentence.
    Fails(String),
    /// The same, for the reason why nobody can tell.
    Unknown(String),
}

/// `is_main` says which tasks have no `lifecycle` block. Only batch work may end.
pub fn judge(
    alloc: &AllocStub,
    is_main: impl Fn(&str) -> bool,
    is_batch: bool,
    checks: &AllocationCheckStatus,
) -> AllocationHealth {
    let is_complete = is_batch && alloc.client_status == ClientStatus::Complete;
    if !alloc.is_running() && !is_complete || is_complete && alloc.task_states.is_empty() {
        let (client, desired) = (&alloc.client_status, &alloc.desired_status);
        return AllocationHealth::Fails(format!("is {client}, with desired status {desired}"));
    }
    for (name, task) in alloc.task_states.iter().filter(|(name, _)| is_main(name)) {
        if is_complete && !has_finished(task) {
            return AllocationHealth::Fails("was killed before it had finished".to_owned());
        }
        let has_done_its_work = is_batch && has_finished(task);
        if task.state != TaskStatus::Running && !has_done_its_work {
            return AllocationHealth::Fails(format!(
                "does not run its task `{name}`, which is {}",
                task.state
            ));
        }
    }
    match checks {
        AllocationCheckStatus::Pass | AllocationCheckStatus::OutOfReach => AllocationHealth::Works,
        AllocationCheckStatus::Fail(why) => AllocationHealth::Fails(why.clone()),
        AllocationCheckStatus::Unknown(why) => {
            AllocationHealth::Unknown(format!("has checks that cannot be read: {why}"))
        }
    }
}

/// Returns whether a task has exited by itself with code 0, or was only there for other tasks, which have ended. Nomad also
/// calls an allocation complete if it has killed the tasks.
fn has_finished(task: &TaskState) -> bool {
    let last_start = task
        .events
        .iter()
        .rposition(|event| event.event_type == "Started");
    let mut since_start = task.events[last_start.unwrap_or(0)..].iter();
    // Some versions also record `Killing` for a task that has already ended, so the first of these events decides.
    let finished = since_start.find_map(|event| match event.event_type.as_str() {
        "Terminated" => Some(
            event
                .details
                .get("exit_code")
                .is_some_and(|code| code == "0"),
        ),
        "Main Tasks Dead" | "Leader Task Dead" => Some(true),
        "Killing" | "Killed" => Some(false),
        _ => None,
    });
    finished == Some(true)
}
