//! The health and the status of an allocation: what is stored, and reported to the servers.

use std::collections::BTreeMap;
use std::sync::Arc;

use rehearse_jobspec::clock;
use rehearse_jobspec::types::{
    AllocClientStatus, AllocDeploymentStatus, Allocation, TaskState, TaskStateKind,
};

use super::{AllocRunner, tasks_of};
use crate::client::events;
use crate::client::health::Verdict;
use crate::client::store::Record;
use crate::drivers::TaskHandle;

impl AllocRunner {
    /// Evaluates the health. Returns whether it was determined now.
    pub(super) fn evaluate_health(&mut self) -> bool {
        let Some(rule) = &self.health else {
            return false;
        };
        let tasks = tasks_of(&self.alloc.borrow());
        let now = clock::now();
        let passing = self.checks.passing_since(now);
        let checks =
            !rule.requires_checks || passing.is_some_and(|at| rule.lasted_long_enough(at, now));
        let healthy = match rule.evaluate(&tasks, &self.states, &self.started, checks, now) {
            Verdict::Undecided => return false,
            Verdict::Healthy => true,
            Verdict::Unhealthy(reasons) => {
                for (task, why) in reasons {
                    if let Some(state) = self.states.get_mut(&task) {
                        events::push(state, events::unhealthy(&why));
                    }
                }
                false
            }
        };
        self.health = None;
        let old = self.alloc.borrow().deployment_status.clone();
        self.deployment_status = Some(AllocDeploymentStatus {
            healthy: Some(healthy),
            timestamp: clock::rfc3339(clock::now()),
            ..old.unwrap_or_default()
        });
        true
    }

    /// Stores the state and reports it to the servers.
    pub(super) fn publish(&mut self) {
        self.save();
        self.view.send_modify(|view| {
            view.tasks.clone_from(&self.states);
            (view.processes, view.containers) = (BTreeMap::new(), BTreeMap::new());
            for (task, handle) in &self.processes {
                match handle {
                    TaskHandle::Process(handle) => {
                        view.processes.insert(task.clone(), handle.pid);
                    }
                    TaskHandle::Container(handle) => {
                        view.containers
                            .insert(task.clone(), handle.container.clone());
                    }
                }
            }
        });
        let alloc = Arc::clone(&self.alloc.borrow());
        let (client_status, description) = status_of(self.states.values());
        self.setup.updates.push(Allocation {
            id: alloc.id.clone(),
            node_id: alloc.node_id.clone(),
            job_id: alloc.job_id.clone(),
            namespace: alloc.namespace.clone(),
            task_group: alloc.task_group.clone(),
            client_status,
            client_description: description.to_owned(),
            task_states: self.states.clone(),
            deployment_status: self.deployment_status.clone(),
            ..Allocation::default()
        });
        self.setup.done.send_replace(self.is_done());
    }

    pub(super) fn save(&self) {
        let record = Record {
            alloc: Allocation::clone(&self.alloc.borrow()),
            task_states: self.states.clone(),
            deployment_status: self.deployment_status.clone(),
            processes: self.processes.clone(),
        };
        if let Err(error) = self.setup.store.save(&record) {
            tracing::error!(target: "client.alloc_runner", alloc_id = record.alloc.id, %error, "failed to store state");
        }
    }
}

/// Returns the common status of the tasks, in Nomad's words.
fn status_of<'a>(states: impl Iterator<Item = &'a TaskState>) -> (AllocClientStatus, &'static str) {
    let (mut pending, mut running, mut failed) = (false, false, false);
    for state in states {
        match state.state {
            TaskStateKind::Pending => pending = true,
            TaskStateKind::Running => running = true,
            TaskStateKind::Dead => failed |= state.failed,
        }
    }
    if failed {
        (AllocClientStatus::Failed, "Failed tasks")
    } else if running {
        (AllocClientStatus::Running, "Tasks are running")
    } else if pending {
        (AllocClientStatus::Pending, "No tasks have started")
    } else {
        (AllocClientStatus::Complete, "All tasks have completed")
    }
}
