//! Runs commands inside a client's container. The proxy starts `docker inside` there when it is first
//! needed.

use axum::http::Method;
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use rehearse_jobspec::BUILT_IN;
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::Mutex;

use super::create::ResolvedPaths;
use crate::docker::inside::{Command, Reply};
use crate::docker::{Engine, EngineError, Frames, Stream};

/// A connection to the running helper program.
struct HelperConnection {
    stream: TokioIo<Upgraded>,
    output: Frames,
}

/// The helper program in one client's container.
pub(super) struct Helper {
    engine: Engine,
    client: String,
    connection: Mutex<Option<HelperConnection>>,
}

impl Helper {
    pub(super) fn new(engine: Engine, client: String) -> Self {
        Self {
            engine,
            client,
            connection: Mutex::new(None),
        }
    }

    /// Runs a command, and returns the response.
    pub(super) async fn run(&self, command: &Command) -> Result<Reply, EngineError> {
        let mut connection = self.connection.lock().await;
        // If the connection is broken, the client's container was restarted, which also closed all its
        // open ports.
        let existing = match connection.take() {
            Some(mut existing) => existing
                .send(command)
                .await
                .ok()
                .map(|reply| (existing, reply)),
            None => None,
        };
        let (open, reply) = match existing {
            Some(existing) => existing,
            None => {
                let mut new = self.start().await?;
                let reply = new.send(command).await;
                let reply = reply.map_err(|error| EngineError::Unreachable(error.to_string()))?;
                (new, reply)
            }
        };
        *connection = Some(open);
        Ok(reply)
    }

    /// Closes a container's ports, if any are open. This does not start the helper program.
    pub(super) async fn close(&self, id: String) {
        let mut connection = self.connection.lock().await;
        let Some(open) = connection.as_mut() else {
            return;
        };
        if open.send(&Command::Close { id }).await.is_err() {
            *connection = None;
        }
    }

    /// Resolves all links in the client's paths.
    pub(super) async fn resolve(&self, paths: Vec<String>) -> Result<ResolvedPaths, EngineError> {
        if paths.is_empty() {
            return Ok(ResolvedPaths::new());
        }
        Ok(self.run(&Command::Resolve(paths)).await?.resolved)
    }

    async fn start(&self) -> Result<HelperConnection, EngineError> {
        let body = json!({
            "Cmd": [BUILT_IN, "docker", "inside"],
            "AttachStdin": true,
            "AttachStdout": true,
        });
        let path = format!("/containers/{}/exec", self.client);
        let created = self.engine.ask(Method::POST, &path, Some(&body)).await?;
        let id = created["Id"].as_str().unwrap_or_default();
        Ok(HelperConnection {
            stream: self.engine.attach(id).await?,
            output: Frames::default(),
        })
    }
}

impl HelperConnection {
    async fn send(&mut self, command: &Command) -> std::io::Result<Reply> {
        let text = serde_json::to_string(command)? + "\n";
        self.stream.write_all(text.as_bytes()).await?;
        self.stream.flush().await?;
        let (mut line, mut buffer) = (Vec::new(), [0; 4096]);
        while !line.ends_with(b"\n") {
            let size = self.stream.read(&mut buffer).await?;
            if size == 0 {
                return Err(std::io::ErrorKind::UnexpectedEof.into());
            }
            self.output.push(&buffer[..size]);
            while let Some((stream, content)) = self.output.take() {
                if stream == Stream::Out {
                    line.extend(content);
                }
            }
        }
        Ok(serde_json::from_slice(&line)?)
    }
}
