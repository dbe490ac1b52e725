//! Compares the jobs, nodes and variables of each server with the leader's, after a server has started again.
//!
//! A server applies its log again at each start, and skips an entry that its version refuses. It then looks healthy, but
//! has another state for good.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use futures::future::join_all;
use rehearse_nomad::client::{Api, ApiError, Query, segment};
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;
use serde_json::Value;

use super::{StepContext, StepError};
use crate::failure_kind::StepFailureKind;

pub(super) const INTERVAL: Duration = Duration::from_millis(50);
/// How long a comparison between two steps may take. The one at the end of the run waits longer.
const QUICK: Duration = Duration::from_secs(6);
const ANSWER_WITHIN: Duration = Duration::from_secs(5);
/// How long one look waits for a server that is behind the leader.
const CATCHES_UP_WITHIN: Duration = Duration::from_secs(1);
/// Raft counts entries as applied while Nomad still works on them. So a difference must stay for this long.
const STAYS_FOR: Duration = Duration::from_secs(2);
const LOG_LINES: usize = 2_000;
const QUOTED_MAX: usize = 300;

/// A kind of object, and how Nomad lists it.
struct Table {
    noun: &'static str,
    path: &'static str,
    id: &'static str,
    index: &'static str,
}

/// Versions of Nomad work out the status of a job differently, which changes its `ModifyIndex`.
const JOBS: Table = Table {
    noun: "job",
    path: "jobs",
    id: "ID",
    index: "JobModifyIndex",
};

const TABLES: [Table; 3] = [
    JOBS,
    Table {
        noun: "node",
        path: "nodes",
        id: "ID",
        index: "ModifyIndex",
    },
    Table {
        noun: "variable",
        path: "vars",
        id: "Path",
        index: "ModifyIndex",
    },
];

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Object {
    noun: &'static str,
    namespace: String,
    id: String,
}

impl fmt::Display for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} `{}`", self.noun, self.id)?;
        match self.namespace.as_str() {
            "" | "default" => Ok(()),
            namespace => write!(f, " of the namespace `{namespace}`"),
        }
    }
}

/// The index of the last change of each object.
type Indexes = BTreeMap<Object, u64>;

/// An object that a server has in another state than it should.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Difference {
    server: AgentName,
    text: String,
}

/// A comparison of the servers of one region.
pub(super) struct Comparison<'a, 't> {
    context: &'a StepContext<'t>,
    servers: Vec<&'a AgentWithApi>,
    /// The difference of the last look, and since when it is known.
    suspected: Mutex<Option<(Difference, Instant)>>,
}

impl<'a, 't> Comparison<'a, 't> {
    /// Returns `None` unless one of these servers has started during the run.
    pub(super) fn of(context: &'a StepContext<'t>, agents: &'a AgentDirectory) -> Option<Self> {
        let started = context.ledger.started();
        let servers = Vec::from_iter(agents.servers().filter(|server| !server.api.is_shared()));
        let is_needed = servers
            .iter()
            .any(|server| started.contains(&server.info.name));
        is_needed.then(|| Self {
            context,
            servers,
            suspected: Mutex::default(),
        })
    }

    /// Is done when all servers have caught up, and agree or differ for good.
    pub(super) async fn look(&self) -> PollOutcome<Option<Difference>> {
        let difference = match self.find_difference().await {
            Ok(Some(difference)) => difference,
            Ok(None) => return PollOutcome::Done(None),
            Err(why) => return PollOutcome::NotYet(why),
        };
        let mut suspected = lock(&self.suspected);
        suspected.take_if(|(known, _)| *known != difference);
        let (_, since) = suspected.get_or_insert((difference.clone(), Instant::now()));
        if since.elapsed() < self.context.allowed(STAYS_FOR) {
            return PollOutcome::NotYet(difference.text);
        }
        PollOutcome::Done(Some(difference))
    }

    /// Returns the failure for a difference, with what the server has logged about it.
    pub(super) async fn failure(&self, difference: Difference) -> StepError {
        let Difference { server, mut text } = difference;
        let log = self.context.target.logs(&server, LOG_LINES).await;
        if let Some(error) = log.ok().as_deref().and_then(last_error_of_fsm) {
            text.push_str(&format!("; `{server}` has logged: {error}"));
        }
        StepFailureKind::BrokenPromise.error(text)
    }

    async fn find_difference(&self) -> Result<Option<Difference>, String> {
        let leader = self.leader().await?;
        // A leader answers a consistent read only when it has applied its whole log.
        let wanted = self.read(leader, self.api(leader)).await?;
        let committed = self.raft_of(leader).await?.committed;
        let followers = self.servers.iter().copied();
        let followers = followers.filter(|server| server.info.name != leader.info.name);
        let states = followers.map(|server| self.state_at(server, committed));
        for state in join_all(states).await {
            let (server, own) = state?;
            if own == wanted {
                continue;
            }
            let later = self.read(leader, self.api(leader)).await?;
            if let Some(difference) = difference(server, &own, [&wanted, &later]) {
                return Ok(Some(difference));
            }
        }
        Ok(None)
    }

    fn api(&self, server: &AgentWithApi) -> Api {
        server.api.timeout(self.context.allowed(ANSWER_WITHIN))
    }

    async fn raft_of(&self, server: &AgentWithApi) -> Result<RaftState, String> {
        let state = RaftState::read(&self.api(server)).await;
        state.map_err(|error| format!("`{}` does not report its log: {error}", server.info.name))
    }

    async fn leader(&self) -> Result<&'a AgentWithApi, String> {
        let states = join_all(self.servers.iter().map(|server| self.raft_of(server))).await;
        let mut leader = None;
        for (server, state) in self.servers.iter().zip(states) {
            if state?.is_leader {
                leader = Some(*server);
            }
        }
        leader.ok_or_else(|| "there is no leader".to_owned())
    }

    /// Returns a server's own state, once it has applied the log up to this index.
    async fn state_at(
        &self,
        server: &'a AgentWithApi,
        index: u64,
    ) -> Result<(&'a AgentName, Indexes), String> {
        let name = &server.info.name;
        let within = self.context.allowed(CATCHES_UP_WITHIN);
        let caught_up = poll::eventually(within, INTERVAL, "its log", || async {
            match self.raft_of(server).await {
                Ok(raft) if raft.has_applied(index) => PollOutcome::Done(()),
                Ok(raft) => {
                    PollOutcome::NotYet(format!("it is at index {} of {index}", raft.applied))
                }
                Err(why) => PollOutcome::Silent(why),
            }
        });
        if let Err(error) = caught_up.await {
            return Err(format!("`{name}` is behind: {}", error.last_seen()));
        }
        Ok((name, self.read(server, self.api(server).stale()).await?))
    }

    async fn read(&self, server: &AgentWithApi, api: Api) -> Result<Indexes, String> {
        let indexes = if self.context.target.is_live() {
            self.read_own_jobs(&api).await
        } else {
            read_everything(&api).await
        };
        indexes.map_err(|error| format!("`{}` does not show its state: {error}", server.info.name))
    }

    /// Other people's objects are none of our business.
    async fn read_own_jobs(&self, api: &Api) -> Result<Indexes, ApiError> {
        let mut indexes = Indexes::new();
        for job in self.context.run_jobs() {
            let found = get(api, &format!("job/{}", segment(&job.id)), Query::default()).await?;
            indexes.extend(JOBS.entry(&found));
        }
        Ok(indexes)
    }
}

/// Compares the servers if one of them has started during the run. It leaves those that need long to catch up to the end of
/// the run.
pub(super) async fn compare_now(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
) -> Result<(), StepError> {
    let Some(comparison) = Comparison::of(context, agents) else {
        return Ok(());
    };
    let what = "the servers agree";
    match poll::eventually(context.allowed(QUICK), INTERVAL, what, || comparison.look()).await {
        Ok(Some(difference)) => Err(comparison.failure(difference).await),
        Ok(None) | Err(_) => Ok(()),
    }
}

/// How far a server is with Raft's log.
pub(super) struct RaftState {
    is_leader: bool,
    pub(super) committed: u64,
    pub(super) applied: u64,
    /// How many batches of applied entries Nomad has yet to work on.
    waiting: u64,
}

impl RaftState {
    pub(super) async fn read(api: &Api) -> Result<Self, ApiError> {
        let own = api.stale().agent_self().await?;
        let number = |name| own.stat("raft", name).and_then(|text| text.parse().ok());
        Ok(Self {
            is_leader: own.stat("raft", "state") == Some("Leader"),
            committed: number("commit_index").unwrap_or(0),
            applied: number("applied_index").unwrap_or(0),
            waiting: number("fsm_pending").unwrap_or(0),
        })
    }

    pub(super) fn has_applied(&self, index: u64) -> bool {
        self.applied >= index && self.waiting == 0
    }
}

impl Table {
    fn entry(&self, item: &Value) -> Option<(Object, u64)> {
        let object = Object {
            noun: self.noun,
            namespace: item["Namespace"].as_str().unwrap_or_default().to_owned(),
            id: item[self.id].as_str()?.to_owned(),
        };
        Some((object, item[self.index].as_u64().unwrap_or(0)))
    }
}

/// Returns `null` for what does not exist. Nomad has variables only since 1.4.
async fn get(api: &Api, path: &str, query: Query) -> Result<Value, ApiError> {
    match api.get_value(path, &query).await {
        Err(error) if error.status() == Some(404) => Ok(Value::Null),
        reply => Ok(reply?.value),
    }
}

async fn read_everything(api: &Api) -> Result<Indexes, ApiError> {
    let mut indexes = Indexes::new();
    for table in &TABLES {
        let listed = get(api, table.path, Query::default().param("namespace", "*")).await?;
        let items = listed.as_array().into_iter().flatten();
        indexes.extend(items.filter_map(|item| table.entry(item)));
    }
    Ok(indexes)
}

/// Returns the first object that a server has in another state than the leader. The leader's states are from before and
/// after the server's, so that objects which were written meanwhile can be left out.
fn difference(
    server: &AgentName,
    own: &Indexes,
    [before, after]: [&Indexes; 2],
) -> Option<Difference> {
    let object = before.keys().chain(own.keys()).find(|object| {
        before.get(object) == after.get(object) && before.get(object) != own.get(object)
    })?;
    let state = |indexes: &Indexes| match indexes.get(object) {
        Some(index) => format!("has it from index {index}"),
        None => "does not have it".to_owned(),
    };
    Some(Difference {
        server: server.clone(),
        text: format!(
            "the servers disagree about {object}: `{server}` {}, and the leader {}",
            state(own),
            state(before)
        ),
    })
}

/// Returns the last error of the part of Nomad that applies the log. The log may be JSON.
fn last_error_of_fsm(log: &str) -> Option<String> {
    log.lines().rev().find_map(|line| {
        let error = match line.split_once("[ERROR] ") {
            Some((_, error)) => error,
            None => line.contains(r#""@level":"error""#).then_some(line)?,
        };
        let words = error.split("[]byte{").next().unwrap_or_default();
        let short: String = words.chars().take(QUOTED_MAX).collect();
        error
            .contains("nomad.fsm")
            .then(|| rehearse_nomad::escape::words(&short).to_string())
    })
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::Role;
    use serde_json::json;

    use super::*;

    fn jobs(all: &[(&str, u64)]) -> Indexes {
        let entry = |(id, index): &(&str, u64)| {
            JOBS.entry(&json!({ "ID": id, "JobModifyIndex": index }))
                .unwrap()
        };
        all.iter().map(entry).collect()
    }

    #[test]
    fn only_an_object_that_was_not_written_meanwhile_can_differ() {
        let server = AgentName::new(Role::Server, 2);
        let before = jobs(&[("kept", 5), ("changed", 6), ("deleted", 7)]);
        let after = jobs(&[("kept", 5), ("changed", 9), ("new", 10)]);
        for (own, differs) in [
            (jobs(&[("kept", 5), ("changed", 8), ("new", 10)]), false),
            (before.clone(), false),
            (jobs(&[("kept", 4)]), true),
            (jobs(&[("changed", 9)]), true),
            (jobs(&[("kept", 5), ("unknown", 3)]), true),
        ] {
            let found = difference(&server, &own, [&before, &after]);
            assert_eq!(found.is_some(), differs, "{own:?}");
        }
    }
}
