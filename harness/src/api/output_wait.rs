//! Waits for the output of a task.

use rehearse_job::json::{field_texts, list};
use rehearse_nomad::client::ApiError;
use rehearse_nomad::escape;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spelling::suggest;
use rehearse_scenario::probe::output_in;

use super::deployment::servers;
use crate::{Deployment, Failure};

/// How much of the output an error shows.
const LAST_LINES: usize = 10;

impl Deployment {
    /// Waits until the [logs](Deployment::logs) of a task contain a text, in any instance. It may have been written
    /// before this call.
    ///
    /// # Errors
    /// If the job has no such task, or after the [timeout](Deployment::with_timeout), with the task's last lines.
    pub async fn wait_for_output(&self, task: &str, text: &str) -> Result<(), Failure> {
        self.check_task(task).await?;
        let what = self.redacted(format!("`{text}` in the output of task `{task}`"));
        let Err(failure) = self
            .wait_for(&what, || self.look_at_output(task, text))
            .await
        else {
            return Ok(());
        };
        let seen = match self.end_of_logs(task).await {
            Ok(logs) => last_lines(&self.redacted(logs)),
            Err(error) => error.to_string(),
        };
        let wording = format!("{failure}\n  {}", escape::lines(&seen));
        Err(failure.reworded(wording))
    }

    async fn check_task(&self, task: &str) -> Result<(), Failure> {
        let job = self.api().await?.job_whole(self.id()).await?;
        let groups = list(&job, "TaskGroups").iter();
        let tasks = Vec::from_iter(groups.flat_map(|group| field_texts(group, "Tasks", "Name")));
        if tasks.contains(&task) {
            return Ok(());
        }
        let hint = suggest(task, tasks);
        Err(Failure::input(format!(
            "job `{}` has no task `{task}`{hint}",
            self.name.label()
        )))
    }

    async fn look_at_output(
        &self,
        task: &str,
        text: &str,
    ) -> Result<PollOutcome<String>, ApiError> {
        let agents = servers(&self.cluster).await?.in_namespace(self.namespace());
        let mut allocations = agents.job_allocations(self.id()).await?;
        allocations.retain(|alloc| !alloc.is_told_to_stop());
        for alloc in &mut allocations {
            alloc.task_states.retain(|name, _| name == task);
        }
        Ok(output_in(&agents, &allocations, text).await)
    }
}

fn last_lines(logs: &str) -> String {
    let lines = Vec::from_iter(logs.lines());
    if lines.is_empty() {
        return "it has written nothing".to_owned();
    }
    let last = &lines[lines.len().saturating_sub(LAST_LINES)..];
    format!("its last lines:\n    {}", last.join("\n    "))
}
