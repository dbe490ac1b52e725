//! Determines the order in which the tasks of a group start and end, according to their `lifecycle` hooks.

use std::collections::BTreeMap;

use rehearse_jobspec::types::{Hook, Task, TaskState, TaskStateKind};

/// When a task runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// Before the main tasks. They wait until it has ended or, for a sidecar, has started.
    Prestart { sidecar: bool },
    /// A main task.
    Main,
    /// After all main tasks have started.
    Poststart { sidecar: bool },
    /// After everything else has ended.
    Poststop,
}

impl Phase {
    /// Returns the phase of a task.
    pub(super) fn of(task: &Task) -> Self {
        match &task.lifecycle {
            None => Self::Main,
            Some(lifecycle) => match lifecycle.hook {
                Hook::Prestart => Self::Prestart {
                    sidecar: lifecycle.sidecar,
                },
                Hook::Poststart => Self::Poststart {
                    sidecar: lifecycle.sidecar,
                },
                Hook::Poststop => Self::Poststop,
            },
        }
    }

    /// Returns whether it runs as long as the main tasks.
    pub(super) fn is_sidecar(self) -> bool {
        matches!(
            self,
            Self::Prestart { sidecar: true } | Self::Poststart { sidecar: true }
        )
    }

    /// Returns whether it runs only once, regardless of the job's type.
    pub(super) fn is_ephemeral(self) -> bool {
        !self.is_sidecar() && self != Self::Main
    }

    /// Returns whether a task may start now. `states` contains all tasks of the group.
    pub(super) fn may_start(
        self,
        tasks: &[Task],
        states: &BTreeMap<String, TaskState>,
        started: &dyn Fn(&str) -> bool,
    ) -> bool {
        let in_phase = |phase: fn(Phase) -> bool| tasks.iter().filter(move |t| phase(Phase::of(t)));
        let state = |task: &Task| states.get(&task.name).cloned().unwrap_or_default();
        let dead = |task: &Task| state(task).state == TaskStateKind::Dead;
        match self {
            Self::Prestart { .. } => true,
            Self::Main => in_phase(|p| matches!(p, Self::Prestart { .. })).all(|task| {
                if Self::of(task).is_sidecar() {
                    return started(&task.name);
                }
                dead(task) && !state(task).failed
            }),
            // A group may have no main task. Prestart tasks still come first.
            Self::Poststart { .. } => {
                Self::Main.may_start(tasks, states, started)
                    && in_phase(|p| p == Self::Main).all(|task| started(&task.name))
            }
            Self::Poststop => in_phase(|p| p != Self::Poststop).all(dead),
        }
    }
}

/// Returns whether all main tasks have ended, so that their sidecars can be stopped.
pub(super) fn main_tasks_ended(tasks: &[Task], states: &BTreeMap<String, TaskState>) -> bool {
    let mut main = tasks
        .iter()
        .filter(|t| Phase::of(t) == Phase::Main)
        .peekable();
    let dead = |task: &Task| {
        let state = states.get(&task.name);
        state.is_some_and(|state| state.state == TaskStateKind::Dead)
    };
    main.peek().is_some() && main.all(dead)
}

/// Returns whether only sidecars and poststop tasks are left.
pub(super) fn only_sidecars_left(tasks: &[Task], states: &BTreeMap<String, TaskState>) -> bool {
    let mut others = tasks.iter().filter(|task| {
        let phase = Phase::of(task);
        !phase.is_sidecar() && phase != Phase::Poststop
    });
    others.all(|task| {
        let state = states.get(&task.name);
        state.is_some_and(|state| state.state == TaskStateKind::Dead)
    })
}
