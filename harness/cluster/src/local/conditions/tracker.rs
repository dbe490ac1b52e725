//! Waits for each condition, and keeps what was seen last of those that are not met.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use rehearse_nomad::client::ApiError;
use rehearse_nomad::load::StartDeadline;
use rehearse_nomad::poll::{PollError, PollOutcome};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::AgentInfo;
use semver::Version;

use crate::progress::{ProgressEvent, ProgressReporter};

/// How often a state is checked for which Nomad has no blocking query.
const INTERVAL: Duration = Duration::from_millis(25);

/// The conditions, in the order in which they are reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Condition {
    Leader,
    Acl,
    Voters,
    Autopilot,
    RootKey,
    Scheduler,
    Nodes,
}

impl Condition {
    fn name(self) -> &'static str {
        match self {
            Self::Leader => "every server agrees on one leader",
            Self::Acl => {
                "every server accepts the management token, and rejects calls without a token"
            }
            Self::Voters => "every server votes",
            Self::Autopilot => "autopilot is healthy",
            Self::RootKey => "the servers have a root key",
            Self::Scheduler => "the servers schedule service jobs",
            Self::Nodes => "every node is ready and eligible, with healthy drivers",
        }
    }
}

/// The first version with root keys, which encrypt variables and sign identities.
const ROOT_KEY_SINCE: Version = Version::new(1, 4, 0);

/// Returns all conditions for a version of Nomad.
pub(super) fn all_for(version: &Version) -> Vec<Condition> {
    use Condition::{Acl, Autopilot, Leader, Nodes, RootKey, Voters};
    let mut all = vec![Leader, Acl, Voters, Autopilot, Nodes];
    if *version >= ROOT_KEY_SINCE {
        all.push(RootKey);
    }
    all
}

/// The current state, and the agent that it concerns.
type Seen = (Option<AgentName>, String);

fn not_checked() -> Seen {
    (None, "not checked yet".to_owned())
}

/// Keeps the state of all conditions in one region, and reports changes.
pub(super) struct Tracker<'a> {
    /// The name of the region; `None` for the first region of the cluster.
    region: Option<&'a str>,
    pub(super) start: Instant,
    deadline: &'a StartDeadline,
    progress: &'a ProgressReporter,
    unmet: Mutex<BTreeMap<Condition, Seen>>,
}

impl<'a> Tracker<'a> {
    pub(super) fn new(
        region: Option<&'a str>,
        deadline: &'a StartDeadline,
        progress: &'a ProgressReporter,
        conditions: &[Condition],
    ) -> Self {
        let unmet = conditions
            .iter()
            .map(|condition| (*condition, not_checked()))
            .collect();
        Self {
            region,
            start: Instant::now(),
            deadline,
            progress,
            unmet: Mutex::new(unmet),
        }
    }

    /// Returns the text of a condition for reports.
    pub(super) fn text_of(&self, condition: Condition) -> String {
        match (self.region, condition) {
            (None, _) => condition.name().to_owned(),
            (Some(region), Condition::Acl) => {
                format!(
                    "region `{region}`: every server has received the management token from the first region"
                )
            }
            (Some(region), _) => format!("region `{region}`: {}", condition.name()),
        }
    }

    pub(super) fn lock(&self) -> std::sync::MutexGuard<'_, BTreeMap<Condition, Seen>> {
        self.unmet
            .lock()
            .expect("no thread panics while holding it")
    }

    fn report_unmet(&self, condition: Condition, agent: Option<&AgentName>, seen: &str) {
        let state = (agent.cloned(), seen.to_owned());
        let before = self.lock().insert(condition, state.clone());
        if before.as_ref() != Some(&state) {
            self.progress.report(ProgressEvent::Waiting {
                condition: self.text_of(condition),
                seen: state.1,
            });
        }
    }

    /// Checks the condition until it is met or the time for all of them is over.
    pub(super) async fn wait_for<T, F: Future<Output = Result<T, Unmet>>>(
        &self,
        condition: Condition,
        look: impl FnMut() -> F,
    ) -> Result<T, PollError> {
        self.lock().entry(condition).or_insert_with(not_checked);
        let found = self.wait_for_step(condition, look).await?;
        drop(self.lock().remove(&condition));
        self.progress.report(ProgressEvent::Met {
            condition: self.text_of(condition),
            after: self.start.elapsed(),
        });
        Ok(found)
    }

    /// Like [`Tracker::wait_for`], but for a step that alone does not meet the condition.
    pub(super) async fn wait_for_step<T, F: Future<Output = Result<T, Unmet>>>(
        &self,
        condition: Condition,
        mut look: impl FnMut() -> F,
    ) -> Result<T, PollError> {
        let what = self.text_of(condition);
        let waiting = self.deadline.wait(INTERVAL, &what, || {
            let looking = look();
            async {
                match looking.await {
                    Ok(value) => PollOutcome::Done(value),
                    Err(unmet) => {
                        self.report_unmet(condition, unmet.agent.as_ref(), &unmet.seen);
                        if unmet.hopeless {
                            PollOutcome::Never(unmet.seen)
                        } else {
                            PollOutcome::NotYet(unmet.seen)
                        }
                    }
                }
            }
        });
        waiting.await
    }
}

/// Describes why a check failed.
pub(super) struct Unmet {
    agent: Option<AgentName>,
    seen: String,
    pub(super) hopeless: bool,
}

impl Unmet {
    pub(super) fn not_yet(agent: Option<&AgentInfo>, seen: impl Into<String>) -> Self {
        Self {
            agent: agent.map(|agent| agent.name.clone()),
            seen: seen.into(),
            hopeless: false,
        }
    }

    /// Waiting longer would not help.
    pub(super) fn for_good(seen: &str) -> Self {
        Self {
            hopeless: true,
            ..Self::not_yet(None, seen)
        }
    }

    /// `what` continues a sentence that begins with the agent's name.
    pub(super) fn by(agent: &AgentInfo, what: &str) -> Self {
        Self::not_yet(Some(agent), format!("{} {what}", agent.called()))
    }

    /// Converts an error of the API. While agents start, most errors are only temporary.
    pub(super) fn from_error(agent: &AgentInfo, error: &ApiError) -> Self {
        let reason = match error {
            ApiError::Unreachable { reason, .. } => format!("no connection ({reason})"),
            ApiError::Broken { .. } => "not listening yet".to_owned(),
            ApiError::TimedOut { after, .. } => format!("no response within {after:?}"),
            ApiError::Status { status, body, .. } => {
                format!("HTTP {status}: {}", body.trim())
            }
            other => other.to_string(),
        };
        Self {
            agent: Some(agent.name.clone()),
            seen: format!("{}: {reason}", agent.called()),
            hopeless: matches!(error, ApiError::BadAddress { .. } | ApiError::BadPem { .. }),
        }
    }
}
