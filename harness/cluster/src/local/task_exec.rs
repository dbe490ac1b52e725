//! Runs a command beside a task. It asks Docker, because simulated agents have no `nomad alloc exec`.

use futures::TryStreamExt as _;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::ExecOutput;

use super::LocalCluster;
use crate::docker::{DockerError, ExecChunk};

/// Takes over the folder and the variables of a task without a container.
const LIKE_TASK: &str = r#"for process in /proc/[0-9]*; do
  if grep -qsxzF "NOMAD_ALLOC_ID=$1" $process/environ && grep -qsxzF "NOMAD_TASK_NAME=$2" $process/environ; then
    mapfile -td '' variables <$process/environ && cd -P $process/cwd && exec env -i "${variables[@]}" "${@:3}"
  fi
done
echo "found no process of the task"; exit 125"#;

impl LocalCluster {
    /// Returns the exit code, and the pieces of both streams in the order in which they arrived.
    pub async fn exec_in_task(
        &self,
        client: &AgentName,
        [alloc, task]: [&str; 2],
        command: &[&str],
    ) -> Result<(i64, Vec<ExecChunk>), DockerError> {
        let own = self
            .task_container(client, &format!("{task}-{alloc}"))
            .await;
        let (container, start) = match &own {
            Some(container) => (container.as_str(), Vec::new()),
            None => (
                self.container(client),
                vec!["bash", "-c", LIKE_TASK, "bash", alloc, task],
            ),
        };
        let command = Vec::from_iter(start.iter().chain(command).map(ToString::to_string));
        self.run_to_end(container, &command).await
    }

    pub(super) async fn exec_in_container(
        &self,
        container: &str,
        command: &[String],
    ) -> Result<ExecOutput, DockerError> {
        let (code, pieces) = self.run_to_end(container, command).await?;
        let text = ExecChunk::text_of(&pieces);
        Ok(ExecOutput { code, text })
    }

    async fn run_to_end(
        &self,
        container: &str,
        command: &[String],
    ) -> Result<(i64, Vec<ExecChunk>), DockerError> {
        let running = self.docker.exec(container, command).await?;
        let pieces = running.output.try_collect().await?;
        Ok((self.docker.exec_code(&running.id).await?, pieces))
    }
}
