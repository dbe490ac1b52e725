//! Writes the templates of a task, with data from the servers.

use rehearse_jobspec::clock;
use rehearse_jobspec::template::Question;
use rehearse_jobspec::types::Task;

use super::{TEMPLATE_POLL_INTERVAL, TaskCommand, TaskRunner};
use crate::client::identity::Identity;
use crate::client::taskenv::TaskEnv;
use crate::client::templates::{self, Written};
use crate::client::{ServersError, events};
use crate::drivers::RunningTask;
use crate::drivers::raw_exec::signal_named;

impl TaskRunner {
    /// Writes the task's templates as soon as the servers have returned the necessary data. Returns the
    /// environment, including variables from templates; `None` if the task was killed meanwhile.
    pub(super) async fn write_templates(&mut self, task: &Task) -> Result<Option<TaskEnv>, String> {
        let mut is_reported = false;
        loop {
            let written = templates::write(task, &self.dirs(), self.env(task), &self.answers)?;
            let wanted = match written {
                Written::All(env) => return Ok(Some(env)),
                Written::NeedsData(wanted) => wanted,
            };
            // Data that was requested, but is still needed, does not exist.
            let missing = wanted
                .iter()
                .filter(|query| self.answers.contains_key(*query));
            let missing: Vec<String> = missing.map(ToString::to_string).collect();
            if !missing.is_empty() {
                if !std::mem::replace(&mut is_reported, true) {
                    self.event(events::template(&format!(
                        "Missing: {}",
                        missing.join(", ")
                    )));
                }
                if self
                    .killed_while_waiting(clock::scaled(TEMPLATE_POLL_INTERVAL))
                    .await
                {
                    return Ok(None);
                }
            }
            if let Err(error) = self.request_data(wanted).await {
                tracing::warn!(target: "client.template", %error, "servers do not answer");
                if self
                    .killed_while_waiting(clock::scaled(TEMPLATE_POLL_INTERVAL))
                    .await
                {
                    return Ok(None);
                }
            }
        }
    }

    /// Requests data from the servers.
    async fn request_data(
        &mut self,
        questions: impl IntoIterator<Item = Question>,
    ) -> Result<(), ServersError> {
        let namespace = self.alloc.borrow().namespace.clone();
        let Identity { node_id, secret_id } = self.context.identity.clone();
        for question in questions {
            let servers = &self.context.servers;
            let answer = servers.template_data(&node_id, &secret_id, &namespace, &question);
            let answer = answer.await?;
            self.answers.insert(question, answer);
        }
        Ok(())
    }

    /// Writes templates whose data changed. Returns the action that their `change_mode` requires.
    pub(super) async fn update_templates(&mut self, process: &RunningTask) -> Option<TaskCommand> {
        let task = self.task()?;
        let env = self.env(&task);
        let before = templates::texts(&task, &self.dirs(), &env, &self.answers);
        let questions: Vec<Question> = self.answers.keys().cloned().collect();
        let known = self.answers.clone();
        // If the servers do not answer, nothing has changed.
        self.request_data(questions).await.ok()?;
        if self.answers == known {
            return None;
        }
        let after = templates::texts(&task, &self.dirs(), &env, &self.answers);
        let changed = before.into_iter().zip(after);
        let changed = changed.filter(|(old, new)| new.1.is_some() && old.1 != new.1);
        let changed: Vec<_> = changed.map(|(_, (template, _))| template).collect();
        if let Err(why) = templates::write(&task, &self.dirs(), env, &self.answers) {
            tracing::warn!(target: "client.template", why, "template not written");
            return None;
        }
        if changed
            .iter()
            .any(|template| template.change_mode == "restart")
        {
            return Some(TaskCommand::Restart(
                "Template with change_mode restart re-rendered",
            ));
        }
        for template in changed
            .iter()
            .filter(|template| template.change_mode == "signal")
        {
            if let Some(signal) = signal_named(&template.change_signal) {
                self.event(events::signaling(signal.as_str()));
                process.signal(signal);
            }
        }
        None
    }
}
