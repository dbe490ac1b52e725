//! Notices when an agent no longer runs. From then on, a failed check says nothing about its law.

use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::client::Exchange;
use rehearse_nomad::poll::{PollOutcome, eventually, rest};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentState, Target};
use tokio::sync::watch;

/// How often the agents are asked while no law fails.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long an agent may take to answer before its state is read.
const ANSWER_MAX: Duration = Duration::from_secs(2);
/// How long an agent may neither answer nor be reported as ended. Docker reports an end a moment after the port closes.
const UNCLEAR_MAX: Duration = Duration::from_secs(15);
/// How often such an agent is asked.
const UNCLEAR_INTERVAL: Duration = Duration::from_millis(100);

/// Watches the agents of a cluster.
pub(super) struct Watch<'t> {
    target: &'t dyn Target,
    /// The first agent that was found not to run.
    lost: watch::Sender<Option<(AgentName, AgentState)>>,
}

impl<'t> Watch<'t> {
    pub(super) fn new(target: &'t dyn Target) -> Self {
        Self {
            target,
            lost: watch::Sender::new(None),
        }
    }

    /// Looks at the agents before, during and after some work.
    pub(super) async fn during(&self, work: impl Future<Output = ()>) {
        self.all_run().await;
        let looking = async {
            loop {
                rest(INTERVAL).await;
                self.all_run().await;
            }
        };
        tokio::select! {
            () = work => {}
            () = looking => {}
        }
        self.all_run().await;
    }

    /// Returns the first agent that was found not to run.
    pub(super) fn lost(&self) -> Option<(AgentName, AgentState)> {
        self.lost.borrow().clone()
    }

    /// Waits until an agent is found not to run.
    pub(super) async fn loses_one(&self) {
        let mut lost = self.lost.subscribe();
        drop(lost.wait_for(Option::is_some).await);
    }

    /// Looks at all agents now. Returns false if one does not run, or did not at an earlier time.
    pub(super) async fn all_run(&self) -> bool {
        let agents = self.target.agents().iter();
        tokio::select! {
            biased;
            () = self.loses_one() => {}
            _ = join_all(agents.map(|agent| self.look_at(&agent.name))) => {}
        }
        self.lost().is_none()
    }

    async fn look_at(&self, agent: &AgentName) {
        let api = self.target.api(agent).timeout(ANSWER_MAX);
        // Every agent answers this by itself, even without a leader.
        let request = Exchange::at_root("GET", "/");
        let look = || async {
            let Err(error) = api.exchange(&request).await else {
                return PollOutcome::Done(None);
            };
            match self.target.state(agent).await {
                Ok(AgentState::Running) | Err(_) => PollOutcome::Silent(error.to_string()),
                Ok(state) => PollOutcome::Done(Some(state)),
            }
        };
        // If an agent runs but does not answer, the laws that need it are broken.
        let found = eventually(UNCLEAR_MAX, UNCLEAR_INTERVAL, "a response", look).await;
        if let Ok(Some(state)) = found {
            self.lost.send_modify(|first| {
                first.get_or_insert((agent.clone(), state));
            });
        }
    }
}
