//! Restarts tasks of a job, or changes their templates, and waits until they run again.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use futures::future::try_join_all;
use rehearse_job::adapt::{NETWORK_TASK, PROXY_TASK, TemplateChange};
use rehearse_nomad::client::Api;
use rehearse_nomad::client::types::{AllocStub, TaskStatus};
use rehearse_nomad::lists::counted;
use rehearse_nomad::poll::{self, PollOutcome};
use serde::Serialize;
use serde_json::json;

use super::write::{Resend, write};
use super::{Action, StepContext, StepError, operator};
use crate::failure_kind::StepFailureKind;
use crate::probe::look::answer;

const INTERVAL: Duration = Duration::from_millis(500);
/// A program that cannot cope usually ends within this time.
const WATCHED: Duration = Duration::from_secs(3);
/// Besides the restart that was asked for, a task may crash until the others are back.
const RESTARTS_MAX: u64 = 3;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Disturbance {
    pub job: String,
    /// The groups whose tasks are restarted.
    pub groups: Vec<String>,
    pub templates: Vec<TemplateChange>,
    #[serde(with = "super::seconds")]
    pub within: Duration,
}

impl Action for Disturbance {
    const CHANGES_JOBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let (what, within) = (&self.to_string(), context.allowed(self.within));
        let before = write(context, what, Resend::Always, |api| async move {
            api.job_allocations(&self.job).await
        })
        .await?;
        let mut tasks = Vec::new();
        for alloc in before.iter().filter(|alloc| alloc.is_running()) {
            for (name, task) in &alloc.task_states {
                if task.state == TaskStatus::Running && self.hits(&alloc.task_group, name) {
                    tasks.push((alloc, name.as_str()));
                }
            }
        }
        let items = BTreeMap::from([("changed_by".to_owned(), "rehearse".to_owned())]);
        for template in &self.templates {
            operator::put_variable(context, &template.variable, &items).await?;
        }
        let mut restarts = Vec::new();
        for &(alloc, task) in tasks.iter().filter(|_| self.templates.is_empty()) {
            let restart = move |api: Api| async move {
                let path = format!("client/allocation/{}/restart", alloc.id);
                let body = json!({ "TaskName": task });
                api.timeout(within).post_value(&path, &body).await
            };
            restarts.push(write(context, what, Resend::IfNotApplied, restart));
        }
        if let Err(error) = try_join_all(restarts).await {
            // The request is ours. It says something about the job only if a task has failed meanwhile.
            return Err(match self.look(context, &tasks).await {
                PollOutcome::Never(why) => StepFailureKind::GivenUp.error(format!("{what}: {why}")),
                _ => StepError::inconclusive(error),
            });
        }
        let run_again = || context.wait(within, INTERVAL, what, || self.look(context, &tasks));
        run_again().await?;
        poll::hold(WATCHED).await;
        Ok(run_again().await?)
    }

    fn jobs(&self) -> Vec<String> {
        vec![self.job.clone()]
    }
}

impl Disturbance {
    fn hits(&self, group: &String, task: &str) -> bool {
        self.groups.contains(group) && ![NETWORK_TASK, PROXY_TASK].contains(&task)
            || self
                .templates
                .iter()
                .any(|change| change.group == *group && change.task == task)
    }

    /// Checks that something has happened to each of these tasks, and that it runs.
    async fn look(
        &self,
        context: &StepContext<'_>,
        tasks: &[(&AllocStub, &str)],
    ) -> PollOutcome<String> {
        let all = answer!(context.agents.job_allocations(&self.job).await);
        for &(old, name) in tasks {
            let before = &old.task_states[name];
            let title = format!("task `{name}` of `{}`", old.name);
            let now = all
                .iter()
                .find(|alloc| alloc.id == old.id)
                .and_then(|alloc| alloc.task_states.get(name));
            let Some(now) =
                now.filter(|now| !now.failed && now.restarts <= before.restarts + RESTARTS_MAX)
            else {
                return PollOutcome::Never(format!("{title} has failed"));
            };
            let last = now.events.last();
            if last == before.events.last() {
                return PollOutcome::NotYet(format!("nothing has happened to {title}"));
            }
            let is_restarting = last.is_some_and(|event| {
                ["Restart Signaled", "Terminated"].contains(&event.event_type.as_str())
            });
            if is_restarting || now.state == TaskStatus::Pending {
                return PollOutcome::NotYet(format!("{title} does not run yet"));
            }
        }
        PollOutcome::Done(format!("{} still running", counted(tasks.len(), "task")))
    }
}

impl fmt::Display for Disturbance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = if self.templates.is_empty() {
            "restart the tasks"
        } else {
            "change the templates"
        };
        write!(f, "{what} of `{}`", self.job)
    }
}
