//! Reads files of an agent from its container.

use std::io::Read as _;

use super::DockerCluster;
use crate::agent_config::{CONFIG_DIR, CONFIG_FILE};
use crate::docker::{DockerError, DockerErrorKind, EngineSaid};
use crate::spec::AgentName;

impl DockerCluster {
    /// Returns the text of the agent's configuration file, which contains the gossip key. The agent
    /// does not have to run.
    ///
    /// # Errors
    /// If the engine refuses, or the file does not exist.
    pub async fn configuration(&self, agent: &AgentName) -> Result<String, DockerError> {
        let path = format!("{CONFIG_DIR}/{CONFIG_FILE}");
        self.read_file(agent, &path).await
    }

    /// Returns the text of a file. The agent does not have to run.
    pub(super) async fn read_file(
        &self,
        agent: &AgentName,
        path: &str,
    ) -> Result<String, DockerError> {
        let container = self.container(agent);
        let tar = self.docker.download(container, path).await?;
        let mut text = String::new();
        let mut archive = tar::Archive::new(tar.as_ref());
        let read = archive
            .entries()
            .and_then(|mut entries| match entries.next() {
                Some(entry) => entry?.read_to_string(&mut text),
                None => Ok(0),
            });
        match read {
            Ok(bytes) if bytes > 0 => Ok(text),
            _ => Err(DockerError {
                action: "read a file in",
                object: container.to_owned(),
                trouble: DockerErrorKind::Other,
                source: EngineSaid(format!("`{path}` is empty or not text")),
            }),
        }
    }
}
