//! Stops and starts only the agent of a client, through the tool `unit`. Its container and its tasks keep running.

use std::time::Duration;

use rehearse_nomad::agent_config::CONFIG_DIR;
use rehearse_nomad::poll::{PollError, PollOutcome, eventually};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Killed, STOP_WITHIN};
use rehearse_tools::tools::unit::STOPPED;

use super::LocalCluster;
use super::tool::ToolError;

const LOOK_AGAIN: Duration = Duration::from_millis(50);

impl LocalCluster {
    /// Returns the exit code of an agent that has ended in a running container.
    pub(super) async fn code_of_stopped(&self, agent: &AgentName) -> Option<i64> {
        // This is asked every second, and reading a container's file is slow.
        self.folder.is_agent_stopped(agent).then_some(())?;
        self.read_file(agent, &format!("{CONFIG_DIR}/{STOPPED}"))
            .await
            .ok()?
            .parse()
            .ok()
    }

    pub(super) async fn stop_agent_alone(
        &self,
        agent: &AgentName,
        limit: Duration,
    ) -> Result<Option<Killed>, ToolError> {
        self.folder.set_agent_stopped(agent, true)?;
        self.signal(agent, "USR1").await?;
        if self.wait_until_stopped_is(true, agent, limit).await.is_ok() {
            return Ok(None);
        }
        self.signal(agent, "USR1").await?;
        self.wait_until_stopped_is(true, agent, STOP_WITHIN).await?;
        Ok(Some(Killed(limit)))
    }

    /// Does nothing to other agents.
    pub(super) async fn start_if_stopped_alone(&self, agent: &AgentName) -> Result<(), ToolError> {
        if !self.folder.is_agent_stopped(agent) {
            return Ok(());
        }
        if self.runs(self.container(agent)).await {
            self.signal(agent, "USR2").await?;
            self.wait_until_stopped_is(false, agent, STOP_WITHIN)
                .await?;
        }
        Ok(self.folder.set_agent_stopped(agent, false)?)
    }

    async fn wait_until_stopped_is(
        &self,
        wanted: bool,
        agent: &AgentName,
        within: Duration,
    ) -> Result<(), PollError> {
        let what = if wanted { "its end" } else { "its start" };
        eventually(within, LOOK_AGAIN, what, || async {
            if self.code_of_stopped(agent).await.is_some() == wanted {
                PollOutcome::Done(())
            } else {
                PollOutcome::NotYet("no change".to_owned())
            }
        })
        .await
    }
}
