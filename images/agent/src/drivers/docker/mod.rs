//! The driver `docker`: runs each task in a container. See `crate::docker` for the engine that it uses.

mod request;

use std::path::{Path, PathBuf};
use std::time::Duration;

use axum::http::{Method, StatusCode};
use base64::Engine as _;
use http_body_util::BodyExt as _;
use nix::sys::signal::Signal;
use rehearse_jobspec::clock;
use rehearse_tools::cloud::sign::escaped;
use rehearse_tools::docker::{Engine, EngineError, Frames, Stream};
use rehearse_tools::task;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::task::{JoinHandle, JoinSet};

use super::logs::{RotatedFile, Rotation};
use super::raw_exec::Exit;

pub(crate) use request::{ContainerContext, config_problem, login};

/// Pause between requests for the state of a task.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How often the driver checks whether the engine answers: for half a minute.
const READY_TRIES: usize = 150;
/// How long the output of an ended task is still read.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// How often it tries to create a container while an old one with the same name is being removed.
const CREATE_TRIES: usize = 20;

/// The container engine of a client.
#[derive(Clone, Debug)]
pub(crate) struct Docker {
    engine: Engine,
    /// Its version, e.g. `28.5.2`.
    pub version: String,
}

/// Data to find a task's container again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ContainerHandle {
    /// The container's ID.
    pub container: String,
}

/// The task to start. All variables are already replaced.
#[derive(Clone, Debug)]
pub(crate) struct TaskConfig {
    /// The container's name.
    pub name: String,
    pub request: Value,
    /// Credentials for the image's registry, if the job contains any.
    pub login: Option<Value>,
    /// The task's name, used for the names of its log files.
    pub task: String,
    /// The directory for its output.
    pub log_dir: PathBuf,
    /// How its output is stored.
    pub rotation: Rotation,
}

impl Docker {
    /// Returns the engine that listens on a socket, or will do so soon.
    pub(crate) fn at(socket: &Path, version: String) -> Self {
        let engine = Engine::at(socket);
        Self { engine, version }
    }

    /// Waits until the engine answers. In a new cluster, it is started last.
    ///
    /// Fails if it does not answer in time.
    pub(crate) async fn wait_until_ready(&self) -> Result<(), String> {
        let mut last = String::new();
        for _ in 0..READY_TRIES {
            match self.engine.ask(Method::GET, "/version", None).await {
                Ok(_) => return Ok(()),
                Err(error) => last = error.to_string(),
            }
            clock::sleep(POLL_INTERVAL).await;
        }
        Err(last)
    }

    /// Returns whether the image must be downloaded first.
    pub(crate) async fn must_pull(&self, config: &TaskConfig) -> Result<bool, String> {
        let path = format!("/images/{}/json", config.image());
        match self.engine.ask(Method::GET, &path, None).await {
            Ok(_) => Ok(false),
            Err(error) if error.is_missing() => Ok(true),
            Err(error) => Err(error.to_string()),
        }
    }

    /// Downloads a task's image.
    ///
    /// Fails if the registry or the engine returns an error.
    pub(crate) async fn pull(&self, config: &TaskConfig) -> Result<(), String> {
        let image = config.image();
        let failed = |why: String| format!("Failed to pull `{image}`: {why}");
        let path = format!("/images/create?fromImage={}", escaped(&with_tag(image)));
        let login = config
            .login
            .as_ref()
            .map(|login| base64::engine::general_purpose::URL_SAFE.encode(login.to_string()));
        let pulling = self.engine.pull(&path, login.as_deref()).await;
        let mut body = pulling.map_err(|error| failed(error.to_string()))?;
        let mut last = Vec::new();
        while let Some(frame) = body.frame().await {
            let frame = frame.map_err(|error| failed(error.to_string()))?;
            last.extend_from_slice(frame.data_ref().map_or(&[], |data| data));
            // An error is in the last line.
            let begin = last
                .trim_ascii_end()
                .iter()
                .rposition(|byte| *byte == b'\n');
            last.drain(..begin.map_or(0, |at| at + 1));
        }
        let last_line: Value = serde_json::from_slice(&last).unwrap_or_default();
        last_line["error"]
            .as_str()
            .map_or(Ok(()), |why| Err(failed(why.to_owned())))
    }

    /// Starts a task.
    ///
    /// Fails if the engine returns an error. The message begins like Nomad's, e.g. `Failed to start container`.
    pub(crate) async fn start(&self, config: &TaskConfig) -> Result<Container, String> {
        let created = self.create(config).await;
        let id = created.map_err(|error| format!("Failed to create container: {error}"))?;
        let path = format!("/containers/{id}/start");
        if let Err(error) = self.engine.ask(Method::POST, &path, None).await {
            self.remove(&id).await;
            return Err(format!("Failed to start container {id}: {error}"));
        }
        Ok(self.follow_container(id, config, 0))
    }

    /// Takes over a container that the agent started before a restart; `None` if it no longer exists.
    pub(crate) async fn attach(
        &self,
        config: &TaskConfig,
        handle: &ContainerHandle,
    ) -> Option<Container> {
        let path = format!("/containers/{}/json", handle.container);
        match self.engine.ask(Method::GET, &path, None).await {
            Err(error) if error.is_missing() => None,
            // If the engine does not answer, `follow_container` repeats the request.
            _ => Some(self.follow_container(
                handle.container.clone(),
                config,
                clock::now() / rehearse_jobspec::types::SECOND,
            )),
        }
    }

    async fn create(&self, config: &TaskConfig) -> Result<String, EngineError> {
        let path = format!("/containers/create?name={}", config.name);
        for tries_left in (0..CREATE_TRIES).rev() {
            match self
                .engine
                .ask(Method::POST, &path, Some(&config.request))
                .await
            {
                Ok(created) => return Ok(created["Id"].as_str().unwrap_or_default().to_owned()),
                Err(EngineError::Refused {
                    status: StatusCode::CONFLICT,
                    ..
                }) if tries_left > 0 => {
                    // This is the previous container of the task, whose end was not noticed.
                    self.remove(&config.name).await;
                    clock::sleep(POLL_INTERVAL).await;
                }
                Err(error) => return Err(error),
            }
        }
        unreachable!("the last try returns")
    }

    async fn remove(&self, id: &str) {
        let path = format!("/containers/{id}?force=1&v=1");
        if let Err(error) = self.engine.ask(Method::DELETE, &path, None).await {
            tracing::debug!(target: "client.driver_mgr.docker", %error, container = id, "container not removed");
        }
    }

    /// Follows a container until it ends, and reads its output since a time, in seconds since the epoch.
    fn follow_container(&self, id: String, config: &TaskConfig, since: i64) -> Container {
        let (docker, container, config) = (self.clone(), id.clone(), config.clone());
        let follower = task::spawn(async move {
            let tty = config.request["Tty"] == true;
            let path =
                format!("/containers/{container}/logs?follow=1&stdout=1&stderr=1&since={since}");
            let engine = docker.engine.clone();
            let mut logs = JoinSet::new();
            logs.spawn(task::boxed(async move {
                copy_logs(&engine, &path, tty, &config).await
            }));
            let exit = docker.wait_for_exit(&container).await;
            // Any remaining output is lost.
            drop(tokio::time::timeout(DRAIN_TIMEOUT, logs.join_next()).await);
            docker.remove(&container).await;
            exit
        });
        Container {
            docker: self.clone(),
            id,
            follower,
        }
    }

    /// Waits until a container has ended. If the engine does not answer, it may still run.
    async fn wait_for_exit(&self, id: &str) -> Exit {
        loop {
            let wait = format!("/containers/{id}/wait");
            let waited = self.engine.ask(Method::POST, &wait, None).await;
            let inspected = match waited {
                Ok(_) => {
                    self.engine
                        .ask(Method::GET, &format!("/containers/{id}/json"), None)
                        .await
                }
                Err(error) => Err(error),
            };
            match inspected {
                Ok(inspected) if inspected["State"]["Running"] != true => {
                    return parse_exit(&inspected["State"]);
                }
                Err(error) if error.is_missing() => return Exit::of(1, 0),
                _ => clock::sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// Returns the engine's data about a container's usage, with the time of its start.
    pub(crate) async fn usage(&self, id: &str) -> Option<Value> {
        let inspected = format!("/containers/{id}/json");
        let mut inspected = self.engine.ask(Method::GET, &inspected, None).await.ok()?;
        let path = format!("/containers/{id}/stats?stream=false&one-shot=true");
        let mut stats = self.engine.ask(Method::GET, &path, None).await.ok()?;
        stats["started"] = inspected["State"]["StartedAt"].take();
        Some(stats)
    }
}

impl TaskConfig {
    fn image(&self) -> &str {
        self.request["Image"].as_str().unwrap_or_default()
    }
}

/// Adds the default tag to an image. Without one, Docker downloads all tags.
fn with_tag(image: &str) -> String {
    if image
        .rsplit('/')
        .next()
        .is_some_and(|last| last.contains([':', '@']))
    {
        image.to_owned()
    } else {
        format!("{image}:latest")
    }
}

fn parse_exit(state: &Value) -> Exit {
    let code = state["ExitCode"]
        .as_i64()
        .and_then(|code| i32::try_from(code).ok());
    let code = code.unwrap_or(1);
    Exit {
        code,
        signal: 0,
        oom_killed: state["OOMKilled"] == true,
    }
}

/// Writes a container's output to the task's log files.
async fn copy_logs(engine: &Engine, path: &str, tty: bool, config: &TaskConfig) {
    let open = |stream: &str| {
        let prefix = format!("{}.{stream}", config.task);
        RotatedFile::open(&config.log_dir, &prefix, config.rotation.clone())
    };
    let (Ok(mut out), Ok(mut err)) = (open("stdout"), open("stderr")) else {
        tracing::warn!(target: "client.logmon", task = config.task, "cannot write task log");
        return;
    };
    let Ok(response) = engine.stream(Method::GET, path, None).await else {
        return;
    };
    let (mut body, mut frames) = (response.into_body(), Frames::default());
    while let Some(Ok(frame)) = body.frame().await {
        let bytes = frame.data_ref().map_or(&[][..], |data| data);
        let written = if tty {
            out.write(bytes)
        } else {
            frames.push(bytes);
            let mut pieces = std::iter::from_fn(|| frames.take());
            pieces.try_for_each(|(stream, piece)| match stream {
                Stream::Out => out.write(&piece),
                Stream::Err => err.write(&piece),
            })
        };
        if let Err(error) = written {
            tracing::warn!(target: "client.logmon", %error, "cannot write task log");
        }
    }
}

/// A running container.
pub(crate) struct Container {
    docker: Docker,
    id: String,
    follower: JoinHandle<Exit>,
}

impl Drop for Container {
    /// Stops reading the output. The agent continues to read it after its restart.
    fn drop(&mut self) {
        self.follower.abort();
    }
}

impl Container {
    /// Returns the data to find it again.
    pub(crate) fn handle(&self) -> ContainerHandle {
        ContainerHandle {
            container: self.id.clone(),
        }
    }

    /// Waits for its end and its output. May be cancelled and called again.
    pub(crate) async fn wait(&mut self) -> Exit {
        let failed = |_| Exit::of(1, 0);
        (&mut self.follower).await.unwrap_or_else(failed)
    }

    /// Sends a signal to its first process.
    pub(crate) fn signal(&self, signal: Signal) {
        let path = format!("/containers/{}/kill?signal={}", self.id, signal.as_str());
        let engine = self.docker.engine.clone();
        task::spawn(async move {
            if let Err(error) = engine.ask(Method::POST, &path, None).await {
                tracing::debug!(target: "client.driver_mgr.docker", %error, "signal not delivered");
            }
        });
    }
}
