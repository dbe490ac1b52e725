//! Applies to tasks what happens to their client's container, because this container represents a
//! machine: tasks are killed and paused together with it. The events of the engine show when.

use std::sync::Arc;
use std::time::Duration;

use axum::http::Method;
use futures::future::join_all;
use http_body_util::BodyExt as _;
use rehearse_jobspec::clock;
use serde_json::{Value, json};

use super::Proxy;
use super::serve::ports;
use crate::cloud::sign::escaped;
use crate::docker::inside::Command;
use crate::docker::{CLIENT, EngineError, ROLE, RUN, TASK};
use crate::workload::say;

/// Pause before connecting to the engine's events again.
const RETRY: Duration = Duration::from_millis(200);

impl Proxy {
    /// Follows the engine's events until it is dropped.
    pub(super) async fn follow_events(self: Arc<Self>) {
        loop {
            if let Err(error) = self.handle_events().await {
                say(&format!("events: {error}"));
            }
            clock::sleep(RETRY).await;
        }
    }

    async fn handle_events(&self) -> Result<(), EngineError> {
        let filters =
            json!({ "type": ["container"], "label": [format!("{RUN}={}", self.options.run)] });
        let path = format!("/events?filters={}", escaped(&filters.to_string()));
        let mut events = self
            .engine
            .stream(Method::GET, &path, None)
            .await?
            .into_body();
        // Events from before this connection are missing.
        self.synchronize().await?;
        let mut buffer = Vec::new();
        while let Some(frame) = events.frame().await {
            let frame = frame.map_err(|error| EngineError::Unreachable(error.to_string()))?;
            buffer.extend_from_slice(frame.data_ref().map_or(&[], |data| data));
            while let Some(end) = buffer.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = buffer.drain(..=end).collect();
                if let Ok(event) = serde_json::from_slice(&line) {
                    self.handle_event(&event).await;
                }
            }
        }
        Ok(())
    }

    async fn handle_event(&self, event: &Value) {
        let attributes = &event["Actor"]["Attributes"];
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let action = text(&event["Action"]);
        match text(&attributes[ROLE]).as_str() {
            "client" => {
                self.apply_to_tasks(&text(&attributes["name"]), &action)
                    .await
            }
            TASK if action == "die" => {
                if let Ok(helper) = self.helper(&text(&attributes[CLIENT])) {
                    helper.close(text(&event["Actor"]["ID"])).await;
                }
            }
            _ => {}
        }
    }

    /// Applies an event of a client to its tasks.
    async fn apply_to_tasks(&self, client: &str, action: &str) {
        let verb = match action {
            "die" => "kill",
            "pause" | "unpause" => action,
            _ => return,
        };
        let done = async {
            let tasks = self.tasks(client).await?;
            let paths = tasks
                .iter()
                .filter_map(|task| Some(format!("/containers/{}/{verb}", task["Id"].as_str()?)));
            let paths: Vec<String> = paths.collect();
            let done = paths
                .iter()
                .map(|path| self.engine.ask(Method::POST, path, None));
            join_all(done).await;
            Ok::<_, EngineError>(())
        };
        if let Err(error) = done.await {
            say(&format!("{client}: {action}: {error}"));
        }
    }

    /// Returns a client's tasks that are running or paused.
    async fn tasks(&self, client: &str) -> Result<Vec<Value>, EngineError> {
        self.list(
            &json!({ "label": [format!("{CLIENT}={client}")], "status": ["running", "paused"] }),
        )
        .await
    }

    async fn list(&self, filters: &Value) -> Result<Vec<Value>, EngineError> {
        let filters = escaped(&filters.to_string());
        let listed = self
            .ask(&format!("/containers/json?all=1&filters={filters}"))
            .await?;
        Ok(listed.as_array().cloned().unwrap_or_default())
    }

    /// Kills the tasks of clients that have ended, and opens the ports of running tasks.
    async fn synchronize(&self) -> Result<(), EngineError> {
        for client in self.helpers.keys() {
            let inspected = match self.ask(&format!("/containers/{client}/json")).await {
                Ok(inspected) => inspected,
                // The container does not exist yet.
                Err(error) if error.is_missing() => continue,
                Err(error) => return Err(error),
            };
            match inspected["State"]["Status"].as_str() {
                Some("exited" | "dead") => self.apply_to_tasks(client, "die").await,
                Some("running") => self.reopen_ports(client).await?,
                _ => {}
            }
        }
        Ok(())
    }

    async fn reopen_ports(&self, client: &str) -> Result<(), EngineError> {
        for task in self.tasks(client).await? {
            let id = task["Id"].as_str().unwrap_or_default().to_owned();
            let ports = ports(&self.ask(&format!("/containers/{id}/json")).await?);
            let Some(helper) = self.helpers.get(client).filter(|_| !ports.is_empty()) else {
                continue;
            };
            helper
                .run(&Command::Open {
                    id: id.clone(),
                    ports,
                })
                .await?;
            if let Err(refusal) = self.forward_ports(client, &id).await {
                say(&format!("{client}: {id}: {}", refusal.message));
            }
        }
        Ok(())
    }
}
