//! Reads the agents' own configuration in parallel with the steps, which do not wait for it. If an agent has
//! not answered shortly after the last step, the report says that its configuration was not read.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use tokio::task::JoinHandle;

use crate::agent_config;
use crate::causes::with_causes;
use crate::directory::{Directory, Entry};
use crate::nomad::ApiError;
use crate::report::{Answer, Configuration};
use crate::spec::AgentName;

/// How long to wait for answers after the run. A short run may end before a busy machine has answered.
const GRACE: Duration = Duration::from_secs(2);

/// A task that asks every agent once.
pub(super) struct ConfigurationReader {
    agents: Directory,
    answers: Arc<Mutex<Vec<(AgentName, Answer)>>>,
    task: JoinHandle<()>,
}

impl ConfigurationReader {
    pub(super) fn start(agents: &Directory) -> Self {
        let answers = Arc::<Mutex<Vec<(AgentName, Answer)>>>::default();
        let (all, collected) = (agents.clone(), Arc::clone(&answers));
        let task = tokio::spawn(async move {
            join_all(all.all().iter().map(|entry| async {
                let answer = read_configuration(entry).await;
                let mut collected = collected.lock().unwrap_or_else(PoisonError::into_inner);
                collected.push((entry.info.name.clone(), answer));
            }))
            .await;
        });
        Self {
            agents: agents.clone(),
            answers,
            task,
        }
    }

    /// Returns the answers that arrive within [`GRACE`].
    pub(super) async fn finish(mut self) -> Configuration {
        // Whether all agents have answered or the time is over, the existing answers are used.
        drop(tokio::time::timeout(GRACE, &mut self.task).await);
        let mut answers = self.answers.lock().unwrap_or_else(PoisonError::into_inner);
        let answers = self.agents.all().iter().map(|entry| {
            let name = &entry.info.name;
            let at = answers.iter().position(|(who, _)| who == name);
            let answer = match at {
                Some(at) => answers.swap_remove(at).1,
                None => Err("no answer before the run ended".to_owned()),
            };
            (name.clone(), entry.info.role, answer)
        });
        Configuration::of(answers.collect())
    }
}

impl Drop for ConfigurationReader {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn read_configuration(entry: &Entry) -> Answer {
    match entry.api.agent_self_whole().await {
        Ok(answer) => {
            let parsed = agent_config::parse_agent_self(&answer);
            let parsed =
                parsed.ok_or("its answer contains no configuration of servers or clients")?;
            Ok((parsed.settings, parsed.inert))
        }
        // The answer is not reported if it cannot be parsed, because it may contain secrets.
        Err(ApiError::Decode { reason, .. }) => Err(format!("its answer is not JSON: {reason}")),
        Err(error) => Err(with_causes(&error)),
    }
}
