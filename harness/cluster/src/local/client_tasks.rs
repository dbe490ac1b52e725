//! Finds out on a client which of its tasks run. Its API cannot tell that without servers: it lists no allocations, and
//! cannot check a token after a restart. Its stored state names each task's process or container, but may call a task
//! running that has ended, so the kernel and Docker are asked about those.

use std::collections::BTreeMap;

use rehearse_nomad::agent_config::DATA_DIR;
use rehearse_nomad::client::types::TaskEvent;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::ClientTask;
use serde::Deserialize;

use super::LocalCluster;
use crate::docker::{ContainerState, DockerError, DockerErrorKind};
use crate::engine::{BUILT_IN, NOMAD};

type Error = Box<dyn std::error::Error + Send + Sync>;

/// The output of the tool `client-state`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ClientStateOutput {
    state: State,
    /// In seconds since 1970, by process ID.
    process_starts: BTreeMap<u32, i64>,
}

/// The output of `nomad operator client-state`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct State {
    allocations: BTreeMap<String, StoredAlloc>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct StoredAlloc {
    alloc: Alloc,
    /// It may lack tasks that have never started.
    tasks: BTreeMap<String, StoredTask>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Alloc {
    name: String,
    namespace: String,
    task_group: String,
    create_time: i64,
    job: JobInClientState,
}

/// The fields of a job that are read from a client's stored state.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct JobInClientState {
    #[serde(rename = "ID")]
    id: String,
    #[serde(rename = "ParentID")]
    parent_id: String,
    create_index: u64,
    task_groups: Vec<Group>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Group {
    name: String,
    tasks: Vec<Task>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Task {
    name: String,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct StoredTask {
    remote_state: Option<TaskStateOnClient>,
    driver_state: Option<DriverState>,
}

/// A task's events, as read from a client's stored state.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct TaskStateOnClient {
    events: Option<Vec<TaskEvent>>,
}

/// What the driver has stored at the task's last start.
#[derive(Deserialize)]
struct DriverState {
    #[serde(rename = "Pid")]
    pid: Option<u32>,
    #[serde(rename = "ContainerID")]
    container_id: Option<String>,
}

impl LocalCluster {
    /// See [`LocalTarget::client_tasks`](rehearse_nomad::target::LocalTarget::client_tasks).
    pub(super) async fn read_client_tasks(
        &self,
        client: &AgentName,
    ) -> Result<Option<Vec<ClientTask>>, Error> {
        match self.docker.container(self.container(client)).await?.state {
            ContainerState::Running => {}
            ContainerState::Paused => return Err("it is paused".into()),
            _ => return Ok(None),
        }
        let report = self.read_client_state(client).await?;

        let mut tasks = Vec::new();
        for (alloc_id, mut stored) in report.state.allocations {
            let (alloc, job) = (&stored.alloc, &stored.alloc.job);
            let mut groups = job.task_groups.iter();
            let group = groups.find(|group| group.name == alloc.task_group);
            for Task { name } in group.into_iter().flat_map(|group| &group.tasks) {
                let task = stored.tasks.remove(name).unwrap_or_default();
                let events = task.remote_state.and_then(|state| state.events);
                let events = events.unwrap_or_default();
                let is_running = match task.driver_state {
                    None => Some(false),
                    Some(DriverState {
                        container_id: Some(id),
                        ..
                    }) => Some(self.has_running_container(&id).await?),
                    Some(DriverState { pid, .. }) => pid.map(|pid| {
                        let start = report.process_starts.get(&pid);
                        start.is_some_and(|start| is_start_of_task(*start, &events))
                    }),
                };
                tasks.push(ClientTask {
                    name: name.clone(),
                    alloc_id: alloc_id.clone(),
                    alloc_name: alloc.name.clone(),
                    alloc_create_time: alloc.create_time,
                    namespace: alloc.namespace.clone(),
                    job_id: job.id.clone(),
                    parent_job_id: job.parent_id.clone(),
                    job_create_index: job.create_index,
                    is_running,
                    events,
                });
            }
        }
        Ok(Some(tasks))
    }

    async fn read_client_state(&self, client: &AgentName) -> Result<ClientStateOutput, Error> {
        const KEY: &str = "client.state_dir";
        let changes = self.changes().get(client).cloned().unwrap_or_default();
        let directory = match changes.get(KEY).or(self.record.spec.set.get(KEY)) {
            Some(directory) => directory.trim_matches('"').to_owned(),
            None => format!("{DATA_DIR}/client"),
        };

        let command = [BUILT_IN, "client-state", NOMAD, &directory].map(str::to_owned);
        let container = self.container(client);
        let output = self.exec_in_container(container, &command).await?;
        if output.code != 0 {
            let first_line = output.text.lines().next().unwrap_or_default();
            // A report that was cut off has secrets.
            let reason = first_line.strip_prefix("error: ");
            return Err(reason.unwrap_or("the tool has failed").into());
        }
        Ok(serde_json::from_str(&output.text)?)
    }

    async fn has_running_container(&self, id: &str) -> Result<bool, DockerError> {
        match self.docker.container(id).await {
            Ok(container) => Ok(container.state == ContainerState::Running),
            Err(error) if error.trouble == DockerErrorKind::NotFound => Ok(false),
            Err(error) => Err(error),
        }
    }
}

/// Returns whether a process that has a task's process ID is that task. A later one has only got its ID.
fn is_start_of_task(process_start: i64, events: &[TaskEvent]) -> bool {
    const NANOS_PER_SECOND: i64 = 1_000_000_000;
    let started = events.iter().rfind(|event| event.event_type == "Started");
    // If Nomad has dropped that event, the task has started before all the others.
    let event = started.or(events.first());
    event.is_some_and(|event| process_start <= event.time / NANOS_PER_SECOND + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(event_type: &str, seconds: i64) -> TaskEvent {
        TaskEvent {
            event_type: event_type.to_owned(),
            time: seconds * 1_000_000_000,
            ..TaskEvent::default()
        }
    }

    #[test]
    fn a_later_process_with_the_same_id_is_not_the_task() {
        let events = [
            event("Started", 10),
            event("Started", 20),
            event("Signaling", 40),
        ];
        assert!(is_start_of_task(20, &events));
        assert!(!is_start_of_task(30, &events));
        assert!(is_start_of_task(20, &events[2..]));
        assert!(!is_start_of_task(50, &events[2..]));
    }
}
