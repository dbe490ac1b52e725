//! Starts, restarts and stops the tasks of an allocation, in their order.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rehearse_jobspec::clock;
use rehearse_jobspec::types::{Task, TaskEvent, TaskStateKind};
use tokio::sync::mpsc;

use super::{AllocRunner, group_of, tasks_of};
use crate::client::events;
use crate::client::lifecycle::{self, Phase};
use crate::client::task::{TaskCommand, TaskReport, TaskRunner, kill_timeout};
use crate::drivers::TaskHandle;

/// The task because of which the others are killed, and the event that says so.
type KillCause<'a> = (&'a str, fn(&str) -> TaskEvent);

impl AllocRunner {
    /// Starts all tasks that have not ended. After a restart of the client, existing processes are
    /// taken over. If a process died with its container, it is started again.
    pub(super) fn start_all(&mut self) {
        let mut survivors = Vec::new();
        for (name, state) in &mut self.states {
            let handle = self
                .processes
                .get(name)
                .filter(|handle| handle.is_recoverable());
            match (state.state, handle) {
                (TaskStateKind::Dead, _) => {
                    self.ran.insert(name.clone());
                }
                (TaskStateKind::Running, Some(handle)) => {
                    survivors.push((name.clone(), handle.clone()))
                }
                _ => {
                    events::push(state, events::received());
                    self.waiting.insert(name.clone());
                }
            }
        }
        self.processes.clear();
        self.update_checks();
        for (name, handle) in survivors {
            self.ran.insert(name.clone());
            self.start_task(&name, Some(handle));
        }
        self.advance_tasks();
    }

    /// Starts the tasks that no longer have to wait, and stops sidecars that are no longer needed.
    fn advance_tasks(&mut self) {
        let tasks = tasks_of(&self.alloc.borrow());
        let ran = |name: &str| self.ran.contains(name);
        let ready: Vec<&Task> = tasks
            .iter()
            .filter(|task| self.waiting.contains(&task.name))
            .filter(|task| Phase::of(task).may_start(&tasks, &self.states, &ran))
            .collect();
        for task in ready {
            self.waiting.remove(&task.name);
            self.start_task(&task.name, None);
        }
        let stops_sidecars = if self.killing {
            lifecycle::only_sidecars_left(&tasks, &self.states)
        } else {
            lifecycle::main_tasks_ended(&tasks, &self.states)
        };
        for task in tasks
            .iter()
            .filter(|task| stops_sidecars && Phase::of(task).is_sidecar())
        {
            if !self.killing || self.states[&task.name].state != TaskStateKind::Dead {
                let reason = (!self.killing).then(events::main_dead);
                self.kill_task(task, reason, Duration::ZERO);
            }
        }
    }

    fn start_task(&mut self, name: &str, handle: Option<TaskHandle>) {
        let (commands, receiver) = mpsc::unbounded_channel();
        let runner = TaskRunner {
            name: name.to_owned(),
            context: Arc::clone(&self.setup.context),
            alloc: self.alloc.subscribe(),
            commands: receiver,
            reports: self.report_sender.clone(),
            existing: handle,
            answers: BTreeMap::new(),
        };
        self.commands.insert(name.to_owned(), commands);
        rehearse_tools::task::spawn(runner.run());
    }

    /// Restarts ended tasks because a user requested it.
    pub(super) fn restart_ended_tasks(&mut self, reason: &'static str) {
        if self.killing {
            return;
        }
        for (name, state) in &mut self.states {
            if state.state == TaskStateKind::Dead {
                events::push(state, events::restart_signaled(reason));
                events::push(state, events::restarting(0, Some("")));
                state.state = TaskStateKind::Pending;
                state.failed = false;
                state.restarts += 1;
                state.last_restart = clock::rfc3339(clock::now());
                self.ran.remove(name);
                self.waiting.insert(name.clone());
            }
        }
        self.advance_tasks();
        self.publish();
    }

    /// Marks all tasks as failed, because the services of the allocation cannot be registered.
    pub(super) fn fail_setup(&mut self, why: &str) {
        let why = format!("failed to setup alloc: pre-run hook \"group_services\" failed: {why}");
        for state in self.states.values_mut() {
            events::push(state, events::setup_failure(&why));
            state.state = TaskStateKind::Dead;
            state.failed = true;
            state.finished_at = clock::rfc3339(clock::now());
        }
        self.evaluate_health();
        self.killing = true;
    }

    /// Marks all tasks as ended. The allocation was stopped before it started, or while the client was not running.
    pub(super) fn mark_all_dead(&mut self) {
        self.killing = true;
        self.health = None;
        self.waiting.clear();
        for state in self.states.values_mut() {
            if state.state != TaskStateKind::Dead {
                state.state = TaskStateKind::Dead;
                state.finished_at = clock::rfc3339(clock::now());
            }
        }
    }

    /// Stops all tasks. `cause` is the task because of which this happens, if any.
    pub(super) fn kill(&mut self, cause: Option<KillCause<'_>>) {
        if self.killing {
            return;
        }
        self.killing = true;
        self.checks.stop();
        let alloc = Arc::clone(&self.alloc.borrow());
        // The group's delay gives others time to stop using its services. After a failure, there is no delay.
        let delay = group_of(&alloc).and_then(|group| group.shutdown_delay);
        let delay = delay.filter(|_| cause.is_none()).unwrap_or(0);
        // Stop sidecars last, because the others may need them until they end.
        for task in tasks_of(&alloc)
            .iter()
            .filter(|task| !Phase::of(task).is_sidecar())
        {
            let reason = cause.map(|(name, event)| event(name));
            self.kill_task(task, reason, clock::scaled_nanos(delay));
        }
        self.advance_tasks();
    }

    /// Stops one task. Poststop tasks run after the others have ended.
    fn kill_task(&mut self, task: &Task, reason: Option<TaskEvent>, delay: Duration) {
        let Some(state) = self.states.get_mut(&task.name) else {
            return;
        };
        let cleans_up = Phase::of(task) == Phase::Poststop;
        if self.waiting.contains(&task.name) && !cleans_up {
            self.waiting.remove(&task.name);
            if let Some(reason) = reason {
                events::push(state, reason);
            }
            state.state = TaskStateKind::Dead;
            state.finished_at = clock::rfc3339(clock::now());
        } else if state.state == TaskStateKind::Dead {
            // Nomad also adds this event to tasks that have ended.
            events::push(state, events::killing(kill_timeout(task)));
        } else if let Some(commands) = self.commands.get(&task.name).filter(|_| !cleans_up) {
            // The task may have ended in the meantime.
            let _ended = commands.send(TaskCommand::Kill { reason, delay });
        }
    }

    /// Processes a report from a task.
    pub(super) fn handle_report(&mut self, task: &str, report: TaskReport) {
        let now = clock::now();
        let shown = clock::rfc3339(now);
        let Some(state) = self.states.get_mut(task) else {
            return;
        };
        match report {
            TaskReport::Event(event) => events::push(state, event),
            TaskReport::Running { process } => {
                self.processes.insert(task.to_owned(), process);
                self.ran.insert(task.to_owned());
                // As in Nomad, the start time does not change when the client restarts.
                if state.state != TaskStateKind::Running {
                    state.started_at = shown;
                }
                state.state = TaskStateKind::Running;
                self.started.insert(task.to_owned(), now);
            }
            TaskReport::Restarting => {
                state.state = TaskStateKind::Pending;
                state.restarts += 1;
                state.last_restart = shown;
                self.started.remove(task);
                self.processes.remove(task);
            }
            TaskReport::Dead { failed } => {
                state.state = TaskStateKind::Dead;
                state.failed = failed;
                state.finished_at = shown;
                self.started.remove(task);
                self.processes.remove(task);
                self.after_task_end(task, failed);
            }
        }
        self.advance_tasks();
    }

    /// Stops the other tasks if a task failed, or if the leader task ended for any reason.
    fn after_task_end(&mut self, task: &str, failed: bool) {
        if self.is_done() {
            return;
        }
        let tasks = tasks_of(&self.alloc.borrow());
        let leads = tasks.iter().any(|t| t.leader && t.name == task);
        if failed {
            self.kill(Some((task, events::sibling_failed)));
        } else if leads {
            self.kill(Some((task, |_| events::leader_dead())));
        }
    }
}
