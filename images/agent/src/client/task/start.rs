//! Starts the process or the container of a task.

use std::sync::Arc;

use rehearse_jobspec::types::Task;

use super::{DOCKER, TaskRunner};
use crate::client::events;
use crate::client::taskenv::{EnvSource, TaskDirs, TaskEnv};
use crate::drivers::raw_exec::{Process, Rotation, StartError, TaskConfig};
use crate::drivers::{RunningTask, TaskHandle, docker};

impl TaskRunner {
    /// Starts the task, or takes over its existing process or container.
    pub(super) async fn start(
        &self,
        task: &Task,
        existing: Option<TaskHandle>,
        env: &TaskEnv,
    ) -> Result<RunningTask, String> {
        if task.driver == DOCKER {
            return self.start_container(task, existing, env).await;
        }
        let existing = match existing {
            Some(TaskHandle::Process(existing)) => Some(existing),
            _ => None,
        };
        let process = self.start_process(task, existing, env);
        process
            .map(RunningTask::Process)
            .map_err(|error| error.to_string())
    }

    /// Returns the task's environment. Containers have other paths.
    pub(super) fn env(&self, task: &Task) -> TaskEnv {
        let alloc = Arc::clone(&self.alloc.borrow());
        let job = alloc.job.clone().unwrap_or_default();
        let group = job.task_groups.iter().find(|g| g.name == alloc.task_group);
        let in_container = task.driver == DOCKER;
        let source = EnvSource {
            node: &self.context.node,
            region: &self.context.region,
            alloc: &alloc,
            job: &job,
            group: group.expect("the task was found in it"),
            task,
            dirs: &if in_container {
                TaskDirs::in_container()
            } else {
                self.dirs()
            },
        };
        // The environment of a container is based on its image, not on the client's.
        let host = std::env::vars().filter(|_| !in_container);
        TaskEnv::new(&source, host)
    }

    fn rotation(task: &Task) -> Rotation {
        let logs = task.log_config.clone();
        let (max_files, size) = logs.map_or((10, 10), |l| (l.max_files, l.max_file_size_mb));
        Rotation {
            max_files: usize::try_from(max_files).unwrap_or(1).max(1),
            max_bytes: u64::try_from(size).unwrap_or(1).max(1) * 1024 * 1024,
        }
    }

    fn start_process(
        &self,
        task: &Task,
        existing: Option<rehearse_tools::proc::ProcessHandle>,
        env: &TaskEnv,
    ) -> Result<Process, StartError> {
        let dirs = self.dirs();
        let config = task.config.clone().unwrap_or_default();
        let text = |value: &serde_json::Value| match value {
            serde_json::Value::String(text) => env.replace(text),
            other => other.to_string(),
        };
        let args = config.get("args").and_then(serde_json::Value::as_array);
        let config = TaskConfig {
            name: self.name.clone(),
            command: config.get("command").map(text).unwrap_or_default(),
            args: args.into_iter().flatten().map(text).collect(),
            env: env.vars().clone(),
            log_dir: dirs.logs(),
            dir: dirs.task,
            rotation: Self::rotation(task),
        };
        let attached = existing.and_then(|existing| Process::attach(&config, existing));
        attached.map_or_else(|| Process::start(&config), Ok)
    }

    async fn start_container(
        &self,
        task: &Task,
        existing: Option<TaskHandle>,
        env: &TaskEnv,
    ) -> Result<RunningTask, String> {
        let docker = self.context.docker.as_ref();
        let docker = docker.ok_or("the client has no Docker engine")?;
        docker.wait_until_ready().await?;
        let config = self.container_config(task, env);
        if let Some(TaskHandle::Container(existing)) = &existing {
            if let Some(container) = docker.attach(&config, existing).await {
                return Ok(RunningTask::Container(container));
            }
        }
        if docker.must_pull(&config).await? {
            self.event(events::driver("Downloading image"));
            docker.pull(&config).await?;
        }
        docker.start(&config).await.map(RunningTask::Container)
    }

    fn container_config(&self, task: &Task, env: &TaskEnv) -> docker::TaskConfig {
        let mut config = serde_json::json!(task.config);
        interpolate(&mut config, env);
        let config = config.as_object().cloned().unwrap_or_default();
        let dirs = self.dirs();
        let alloc = Arc::clone(&self.alloc.borrow());
        let resources = task.resources.clone().unwrap_or_default();
        let context = docker::ContainerContext {
            env: env.vars(),
            user: &task.user,
            alloc: &alloc.id,
            ports: &alloc.ports,
            cpu: resources.cpu,
            memory: resources.memory_mb,
            shared: &dirs.shared,
            dir: &dirs.task,
        };
        docker::TaskConfig {
            name: format!("{}-{}", self.name, alloc.id),
            request: context.request(&config),
            login: docker::login(&config),
            task: self.name.clone(),
            log_dir: dirs.logs(),
            rotation: Self::rotation(task),
        }
    }
}

/// Replaces each `${...}` in the texts of a `config` block.
fn interpolate(value: &mut serde_json::Value, env: &TaskEnv) {
    match value {
        serde_json::Value::String(text) => *text = env.replace(text),
        serde_json::Value::Array(items) => items.iter_mut().for_each(|item| interpolate(item, env)),
        serde_json::Value::Object(fields) => {
            fields
                .values_mut()
                .for_each(|field| interpolate(field, env));
        }
        _ => {}
    }
}
