//! Reads the agents' own configuration in parallel with the steps, which do not wait for it. If an agent has
//! not answered shortly after the last step, the report says that its configuration was not read.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::future::join_all;
use tokio::task::JoinSet;

use crate::agent_config;
use crate::causes::with_causes;
use crate::directory::{Directory, Entry};
use crate::mutex::lock;
use crate::nomad::ApiError;
use crate::report::{Answer, Configuration};
use crate::spec::AgentName;
use crate::token_wait::TokenWait;

/// How long to wait for answers after the run. A short run may end before a busy machine has answered.
const GRACE: Duration = Duration::from_secs(2);

/// The last answer of each agent.
type Answers = Mutex<BTreeMap<AgentName, Answer>>;

/// A task that asks every agent.
pub(super) struct ConfigurationReader {
    agents: Directory,
    answers: Arc<Answers>,
    task: JoinSet<()>,
}

impl ConfigurationReader {
    pub(super) fn start(agents: &Directory) -> Self {
        let answers = Arc::<Answers>::default();
        let (all, collected) = (agents.clone(), Arc::clone(&answers));
        let mut task = JoinSet::new();
        task.spawn(async move {
            join_all(all.all().iter().map(|entry| ask(entry, &collected))).await;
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
        drop(tokio::time::timeout(GRACE, self.task.join_next()).await);
        let mut answers = lock(&self.answers);
        let answers = self.agents.all().iter().map(|entry| {
            let name = &entry.info.name;
            let answer = answers.remove(name);
            let answer = answer.unwrap_or_else(|| Err("no answer before the run ended".to_owned()));
            (name.clone(), entry.info.role, answer)
        });
        Configuration::of(answers.collect())
    }
}

/// Asks an agent until it accepts the token. Each answer is stored at once, because the run may end.
async fn ask(entry: &Entry, answers: &Answers) {
    if entry.api.is_shared() {
        let why = Err("its own API cannot be reached from here".to_owned());
        lock(answers).insert(entry.info.name.clone(), why);
        return;
    }
    let read = || async {
        let reply = entry.api.agent_self_whole().await;
        lock(answers).insert(entry.info.name.clone(), to_answer(&reply));
        reply
    };
    // The last answer is the reason in the report.
    drop(TokenWait::default().call(&entry.api, read).await);
}

fn to_answer(reply: &Result<serde_json::Value, ApiError>) -> Answer {
    match reply {
        Ok(answer) => {
            let parsed = agent_config::parse_agent_self(answer);
            let parsed =
                parsed.ok_or("its answer contains no configuration of servers or clients")?;
            Ok((parsed.settings, parsed.inert))
        }
        // The answer is not reported if it cannot be parsed, because it may contain secrets.
        Err(ApiError::Decode { reason, .. }) => Err(format!("its answer is not JSON: {reason}")),
        Err(error) => Err(with_causes(error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake::{Defects, FakeTarget, lock};
    use crate::poll::{self, Look};
    use crate::spec::Role;

    const WITHIN: Duration = Duration::from_secs(30);
    const INTERVAL: Duration = Duration::from_millis(20);

    #[tokio::test(flavor = "multi_thread")]
    async fn a_server_that_does_not_know_the_token_yet_is_asked_again() {
        let target = FakeTarget::start(Duration::ZERO, Defects::default()).await;
        let agents = Directory::of(&target);
        let server = AgentName::new(Role::Server, 2);
        lock(&target.cluster).just_started = Some((server.clone(), "agent/self"));
        // If it never accepts the token, the report says so.
        let refused = ConfigurationReader::start(&agents).finish().await.not_read;
        assert_eq!((refused.len(), &refused[0].agent), (1, &server));
        assert!(refused[0].why.contains("HTTP 403"), "{refused:?}");

        let reader = ConfigurationReader::start(&agents);
        let has_answered = || async {
            if reader.answers.lock().unwrap().contains_key(&server) {
                Look::Done(())
            } else {
                Look::NotYet("no answer".to_owned())
            }
        };
        let first_answer = poll::eventually(WITHIN, INTERVAL, "an answer", has_answered);
        first_answer.await.unwrap();
        lock(&target.cluster).just_started = None;
        assert_eq!(reader.finish().await.not_read, []);
    }
}
