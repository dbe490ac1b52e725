//! Waits until a cluster is ready. There is a list of named conditions, which are checked independently
//! and at the same time. Each unmet condition is reported with its agent, while waiting and at the end.

mod tracker;

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::future::{BoxFuture, join_all, try_join, try_join_all};
use rehearse_nomad::client::types::{Eligibility, NodeStatus};
use rehearse_nomad::client::{Api, Query, Token};
use rehearse_nomad::load::StartDeadline;
use rehearse_nomad::poll::PollError;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentInfo, Target};
use semver::Version;
use serde::{Deserialize, Serialize};

use self::tracker::{Condition, Tracker, Unmet, all_for};
use super::LocalCluster;
use crate::progress::ProgressReporter;

/// Longest blocking query. It is short, so that a server that stops responding is noticed.
const BLOCK_MAX: Duration = Duration::from_secs(5);
/// The first version in which the caller can choose the secret of the bootstrap token. Then the call
/// can safely be repeated.
const CHOSEN_SECRET_SINCE: Version = Version::new(1, 3, 2);
/// The first version whose servers list their scheduler workers.
const WORKERS_LISTED_SINCE: Version = Version::new(1, 2, 4);

/// A condition that is not met.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Missing {
    /// Its name.
    pub condition: String,
    /// The agent that does not meet it, if it is one.
    pub agent: Option<AgentName>,
    /// The current state.
    pub seen: String,
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.condition, self.seen)
    }
}

/// Why a cluster did not become ready.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotReadyError {
    /// How long it was waited for.
    pub after: Duration,
    /// The conditions that were not met at the end, in the order of the list; or only the one that cannot be met.
    pub missing: Vec<Missing>,
    /// Whether waiting longer would not have helped.
    pub hopeless: bool,
}

impl NotReadyError {
    /// Returns the first agent that does not meet a condition.
    pub(super) fn blamed(&self) -> Option<&AgentName> {
        self.missing.iter().find_map(|unmet| unmet.agent.as_ref())
    }

    /// Returns a line of a message for each condition.
    pub(super) fn lines(&self) -> String {
        let all = self.missing.iter();
        all.map(|unmet| format!("\n  missing: {unmet}")).collect()
    }
}

/// The agents of a region, and the conditions that they must meet.
pub(super) struct RegionConditions<'a> {
    cluster: &'a LocalCluster,
    tracker: Tracker<'a>,
    servers: Vec<(&'a AgentInfo, Api)>,
    clients: Vec<&'a AgentInfo>,
}

impl<'a> RegionConditions<'a> {
    pub(super) fn of(
        cluster: &'a LocalCluster,
        region: Option<&'a str>,
        deadline: &'a StartDeadline,
        progress: &'a ProgressReporter,
    ) -> Self {
        let mut conditions = all_for(&cluster.record.version);
        if cluster.as_written().is_some_and(|access| !access.has_acls) {
            conditions.retain(|condition| *condition != Condition::Acl);
        }
        let (mut servers, mut clients) = (Vec::new(), Vec::new());
        for agent in cluster.agents() {
            if agent.region.as_deref() != region {
                continue;
            }
            if agent.role == Role::Server {
                servers.push((agent, cluster.api(&agent.name)));
            }
            if cluster.runs_tasks(&agent.name) {
                clients.push(agent);
            }
        }
        Self {
            cluster,
            tracker: Tracker::new(region, deadline, progress, &conditions),
            servers,
            clients,
        }
    }

    fn with_token(&self, token: &Token) -> Vec<(&'a AgentInfo, Api)> {
        self.servers
            .iter()
            .map(|(agent, api)| (*agent, api.with_token(token.clone())))
            .collect()
    }

    /// Waits until the first region of a new cluster is ready, and returns its management token.
    pub(super) async fn first_time(
        &self,
        secret: Option<Token>,
        on_token: &(dyn Fn(&Token) + Sync),
    ) -> Result<Token, NotReadyError> {
        let others = Box::pin(async {
            let token = self.bootstrap(secret).await?;
            on_token(&token);
            try_join(self.wait_with_token(&token), self.scheduling(&token)).await?;
            Ok(token)
        });
        self.with_leader(others).await
    }

    /// Waits until another region of a new cluster is ready. It receives the token from the first region.
    pub(super) async fn first_time_further(&self, token: &Token) -> Result<(), NotReadyError> {
        let others = Box::pin(async {
            self.access_control(token).await?;
            try_join(self.wait_with_token(token), self.scheduling(token)).await
        });
        self.with_leader(others).await.map(drop)
    }

    async fn again(self, token: &Token) -> Result<(), NotReadyError> {
        // The servers still have the old state of the nodes, so each client must register again first.
        let after_registration = async {
            try_join_all(self.clients.iter().map(|agent| self.registered(agent))).await?;
            self.wait_with_token(token).await
        };
        let others = try_join(self.access_control(token), after_registration);
        self.with_leader(Box::pin(others)).await.map(drop)
    }

    /// Waits for one leader and for the other conditions, at the same time.
    async fn with_leader<T>(
        &self,
        others: BoxFuture<'_, Result<T, PollError>>,
    ) -> Result<T, NotReadyError> {
        let tracker = &self.tracker;
        let leader = tracker.wait_for(Condition::Leader, || check_leader(self));
        match try_join(leader, others).await {
            Ok(((), value)) => Ok(value),
            Err(error) => Err(unready(tracker, &error)),
        }
    }

    /// Waits for the conditions that need the management token.
    async fn wait_with_token(&self, token: &Token) -> Result<(), PollError> {
        let (tracker, servers) = (&self.tracker, self.with_token(token));
        let index = AtomicU64::new(0);
        let mut all: Vec<BoxFuture<'_, Result<(), PollError>>> = vec![
            Box::pin(tracker.wait_for(Condition::Voters, || check_voters(&servers))),
            Box::pin(tracker.wait_for(Condition::Autopilot, || check_autopilot(&servers))),
            Box::pin(tracker.wait_for(Condition::Nodes, || check_nodes(&servers, self, &index))),
        ];
        if tracker.lock().contains_key(&Condition::RootKey) {
            let (agent, api) = &servers[0];
            let root_key = tracker.wait_for(Condition::RootKey, || check_root_key(agent, api));
            all.push(Box::pin(root_key));
        }
        try_join_all(all).await.map(drop)
    }

    /// Waits until a new cluster can schedule a service job. Later, that is up to its owner, who may pause the broker.
    async fn scheduling(&self, token: &Token) -> Result<(), PollError> {
        // Servers without clients run no jobs. Those of a snapshot have their schedulers turned off.
        if self.clients.is_empty() || self.cluster.record.version < WORKERS_LISTED_SINCE {
            return Ok(());
        }
        let servers = self.with_token(token);
        let check = || async {
            check_workers(&servers).await?;
            check_broker(&servers).await
        };
        self.tracker.wait_for(Condition::Scheduler, check).await
    }

    /// Creates the first management token. Any server forwards the call to the leader, and waits for one if
    /// necessary.
    async fn bootstrap(&self, secret: Option<Token>) -> Result<Token, PollError> {
        if !self.tracker.lock().contains_key(&Condition::Acl) {
            // Without ACLs, Nomad ignores tokens.
            return Ok(random_token());
        }
        let mut servers = self.servers.iter().cycle();
        let waiting = self.tracker.wait_for_step(Condition::Acl, || {
            let (agent, api) = servers.next().expect("a region has a server");
            try_bootstrap(agent, api, secret.as_ref())
        });
        let token = waiting.await?;
        self.access_control(&token).await?;
        Ok(token)
    }

    /// Waits until every server accepts the token and refuses calls without one. Each server is asked for
    /// its own state (a stale read), because one that forwards the question to the leader may still refuse
    /// the token later.
    async fn access_control(&self, token: &Token) -> Result<(), PollError> {
        if !self.tracker.lock().contains_key(&Condition::Acl) {
            return Ok(());
        }
        let servers = self.with_token(token);
        let waiting = self.tracker.wait_for(Condition::Acl, || async {
            let checks = servers.iter().map(|(agent, api)| check_access(agent, api));
            try_join_all(checks).await.map(drop)
        });
        waiting.await
    }

    /// Waits until a client's process has registered: then a server has granted it a time to live.
    async fn registered(&self, agent: &AgentInfo) -> Result<(), PollError> {
        let api = self.cluster.api(&agent.name);
        self.tracker
            .wait_for_step(Condition::Nodes, || check_registered(agent, &api))
            .await
    }
}

/// Returns a new secret for the management token, if the version lets the caller choose it.
pub(super) fn chosen_secret(version: &Version) -> Option<Token> {
    (*version >= CHOSEN_SECRET_SINCE).then(random_token)
}

pub(super) fn random_token() -> Token {
    Token::new(uuid::Uuid::new_v4().to_string())
}

/// Waits until a restarted cluster is ready again, in all its regions.
pub(super) async fn again(
    cluster: &LocalCluster,
    token: &Token,
    deadline: &StartDeadline,
    progress: &ProgressReporter,
) -> Result<(), NotReadyError> {
    let regions = cluster.record.spec.regions_of_agents();
    let waits = regions
        .map(|region| RegionConditions::of(cluster, region, deadline, progress).again(token));
    try_join_all(waits).await.map(drop)
}

fn unready(tracker: &Tracker<'_>, error: &PollError) -> NotReadyError {
    let unmet = tracker.lock();
    let mut missing = Vec::from_iter(unmet.iter().map(|(condition, (agent, seen))| Missing {
        condition: tracker.text_of(*condition),
        agent: agent.clone(),
        seen: seen.clone(),
    }));
    // The other conditions have not had their time.
    if let PollError::Hopeless { what, .. } = error {
        missing.retain(|missing| missing.condition == *what);
    }
    NotReadyError {
        after: tracker.start.elapsed(),
        missing,
        hopeless: matches!(error, PollError::Hopeless { .. }),
    }
}

async fn check_leader(region: &RegionConditions<'_>) -> Result<(), Unmet> {
    let answers = region
        .servers
        .iter()
        .map(|(agent, api)| async move { (*agent, api.stale().leader().await) });
    let mut leader: Option<String> = None;
    for (agent, answer) in join_all(answers).await {
        match answer {
            Ok(Some(seen)) if leader.as_ref().is_none_or(|known| *known == seen) => {
                leader = Some(seen);
            }
            Ok(Some(seen)) => {
                let other = leader.unwrap_or_default();
                let what =
                    format!("reports {seen} as the leader, but other servers report {other}");
                return Err(Unmet::by(agent, &what));
            }
            Ok(None) => return Err(Unmet::by(agent, "reports no leader")),
            Err(error) => return Err(Unmet::from_error(agent, &error)),
        }
    }
    Ok(())
}

async fn try_bootstrap(
    agent: &AgentInfo,
    api: &Api,
    secret: Option<&Token>,
) -> Result<Token, Unmet> {
    let error = match api.acl_bootstrap(secret.map(Token::secret)).await {
        Ok(made) => return Ok(made.secret_id),
        Err(error) => error,
    };
    let done_before = error
        .body()
        .is_some_and(|body| body.contains("already done"));
    let mut unmet = Unmet::from_error(agent, &error);
    if done_before {
        // An earlier call succeeded, but its reply was lost.
        if let Some(secret) = secret
            && api.with_token(secret.clone()).token_self().await.is_ok()
        {
            return Ok(secret.clone());
        }
        unmet.hopeless = true;
    }
    Err(unmet)
}

/// Checks the access control of one server.
async fn check_access(agent: &AgentInfo, api: &Api) -> Result<(), Unmet> {
    let api = api.stale();
    let refused = api.without_token().nodes().await;
    match refused {
        Err(error) if error.status() == Some(403) => {}
        Err(error) => return Err(Unmet::from_error(agent, &error)),
        Ok(_) => return Err(Unmet::by(agent, "lists nodes without a token")),
    }
    match api.token_self().await {
        Ok(token) if token.token_type == "management" => Ok(()),
        Ok(token) => {
            let what = format!("reports the token's type as `{}`", token.token_type);
            Err(Unmet::by(agent, &what))
        }
        Err(error) => Err(Unmet::from_error(agent, &error)),
    }
}

async fn check_voters(servers: &[(&AgentInfo, Api)]) -> Result<(), Unmet> {
    let (agent, api) = &servers[0];
    let raft = api.raft_configuration().await;
    let raft = raft.map_err(|error| Unmet::from_error(agent, &error))?;
    for (server, _) in servers {
        let address = format!("{}:{}", server.address, rehearse_nomad::spec::RPC_PORT);
        let votes = raft
            .servers
            .iter()
            .any(|peer| peer.voter && peer.address == address);
        if !votes {
            return Err(Unmet::by(server, "does not vote"));
        }
    }
    if raft.servers.len() != servers.len() {
        let seen = format!(
            "there are {} peers, expected {}",
            raft.servers.len(),
            servers.len()
        );
        return Err(Unmet::not_yet(None, seen));
    }
    Ok(())
}

async fn check_autopilot(servers: &[(&AgentInfo, Api)]) -> Result<(), Unmet> {
    let (agent, api) = &servers[0];
    let health = api.autopilot_health().await;
    let health = health.map_err(|error| Unmet::from_error(agent, &error))?;
    if health.healthy && health.servers.len() == servers.len() {
        return Ok(());
    }
    let Some(unhealthy) = health.servers.iter().find(|server| !server.healthy) else {
        let seen = format!(
            "autopilot lists {} of {} servers",
            health.servers.len(),
            servers.len()
        );
        return Err(Unmet::not_yet(None, seen));
    };
    let host = unhealthy
        .address
        .split(':')
        .next()
        .unwrap_or(&unhealthy.address);
    let agent = servers
        .iter()
        .map(|(server, _)| *server)
        .find(|server| server.address.to_string() == host);
    let called = match agent {
        Some(agent) => agent.called(),
        None => format!("`{}`", unhealthy.name),
    };
    let seen = format!(
        "{called} is not healthy (gossip: {})",
        unhealthy.serf_status
    );
    Err(Unmet::not_yet(agent, seen))
}

/// Checks the first root key. The leader creates it in the background after its election, and refuses to store
/// variables until then.
async fn check_root_key(agent: &AgentInfo, api: &Api) -> Result<(), Unmet> {
    let keys = api
        .get_value("operator/keyring/keys", &Query::default())
        .await
        .map_err(|error| Unmet::from_error(agent, &error))?
        .value;
    let mut keys = keys.as_array().into_iter().flatten();
    if keys.any(|key| key["State"] == "active") {
        Ok(())
    } else {
        Err(Unmet::not_yet(None, "the leader has not created one yet"))
    }
}

/// Checks that a server runs a worker that takes the evaluations of service jobs. A server starts its workers before its
/// API. To register a job instead would leave evaluations and events behind, and only a timeout could show a failure.
async fn check_workers(servers: &[(&AgentInfo, Api)]) -> Result<(), Unmet> {
    #[derive(Deserialize)]
    struct Workers {
        schedulers: Vec<Worker>,
    }
    #[derive(Deserialize)]
    struct Worker {
        enabled_schedulers: Vec<String>,
    }

    for (agent, api) in servers {
        let listed = api
            .get::<Workers>("agent/schedulers", &Query::default())
            .await;
        let workers = listed
            .map_err(|error| Unmet::from_error(agent, &error))?
            .value
            .schedulers;
        let mut job_types = workers.iter().flat_map(|worker| &worker.enabled_schedulers);
        if job_types.any(|job_type| job_type == "service") {
            return Ok(());
        }
    }
    Err(Unmet::for_good(
        "no server runs a scheduler for them (see `num_schedulers` and `enabled_schedulers`)",
    ))
}

/// Checks that the leader hands evaluations to the workers.
async fn check_broker(servers: &[(&AgentInfo, Api)]) -> Result<(), Unmet> {
    let (agent, api) = &servers[0];
    let reply = api
        .get_value("operator/scheduler/configuration", &Query::default())
        .await;
    let reply = reply.map_err(|error| Unmet::from_error(agent, &error))?;
    if reply.value["SchedulerConfig"]["PauseEvalBroker"] == true {
        return Err(Unmet::for_good(
            "the evaluation broker is paused (see `pause_eval_broker`)",
        ));
    }
    Ok(())
}

/// Checks the nodes once their list has changed since `index`, and updates `index`.
async fn check_nodes(
    servers: &[(&AgentInfo, Api)],
    region: &RegionConditions<'_>,
    index: &AtomicU64,
) -> Result<(), Unmet> {
    let (agent, api) = &servers[0];
    let query = Query::default().blocking(index.load(Ordering::Relaxed), BLOCK_MAX);
    let listed = api
        .get::<Vec<rehearse_nomad::client::types::NodeStub>>("nodes", &query)
        .await;
    let listed = listed.map_err(|error| {
        index.store(0, Ordering::Relaxed);
        Unmet::from_error(agent, &error)
    })?;
    index.store(listed.index.unwrap_or(0), Ordering::Relaxed);
    // If agents run with their own files, these decide about drivers and eligibility.
    let are_as_written = region.cluster.as_written().is_some();
    for client in &region.clients {
        let node = listed
            .value
            .iter()
            .find(|node| node.name == client.name.as_str());
        let is_enough = are_as_written && node.is_some_and(|node| node.status == NodeStatus::Ready);
        if !is_enough && let Some(seen) = unready_node(node) {
            return Err(Unmet::by(client, &seen));
        }
    }
    Ok(())
}

async fn check_registered(agent: &AgentInfo, api: &Api) -> Result<(), Unmet> {
    let itself = api.agent_self().await;
    let itself = itself.map_err(|error| Unmet::from_error(agent, &error))?;
    match itself.stat("client", "heartbeat_ttl") {
        None | Some("" | "0s") => Err(Unmet::by(agent, "has not registered again")),
        Some(_) => Ok(()),
    }
}

/// Returns why a node is not ready; `None` if it is.
fn unready_node(node: Option<&rehearse_nomad::client::types::NodeStub>) -> Option<String> {
    let Some(node) = node else {
        return Some("is not registered".to_owned());
    };
    if node.status != NodeStatus::Ready {
        return Some(format!("is {}", node.status));
    }
    if node.scheduling_eligibility != Eligibility::Eligible {
        return Some(format!("is {}", node.scheduling_eligibility));
    }
    match node.drivers.get("raw_exec") {
        Some(driver) if driver.detected && driver.healthy => None,
        Some(driver) => Some(format!(
            "has an unhealthy driver `raw_exec`: {}",
            driver.health_description
        )),
        None => Some("has no driver `raw_exec`".to_owned()),
    }
}

#[cfg(test)]
mod tests;
