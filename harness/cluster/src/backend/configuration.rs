//! Reads files of an agent from its container.

use super::DockerCluster;
use crate::agent_config::{CONFIG_DIR, CONFIG_FILE};
use crate::docker::{DockerError, DockerErrorKind, EngineSaid, archive};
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
        match archive::downloaded_text(&tar) {
            Some(text) if !text.is_empty() => Ok(text),
            _ => Err(DockerError {
                action: "read a file in",
                object: container.to_owned(),
                trouble: DockerErrorKind::Other,
                source: EngineSaid(format!("`{path}` is empty or not text")),
            }),
        }
    }
}
