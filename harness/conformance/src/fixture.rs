//! What every case gets: the cluster's agents, unique names, functions that wait, and a list of things to clean up.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use semver::Version;
use serde_json::{Value, json};

use super::answer::{Expect as _, items, truncated};
use super::case::Broken;
use super::run::Options;
use crate::directory::{Directory, Entry};
use crate::nomad::{Answer, Api, Exchange, Token};
use crate::poll::{Look, eventually};
use crate::spec::Role;
use crate::time_scale::TimeScale;

/// How long to wait for a condition.
const WAIT_MAX: Duration = Duration::from_secs(40);
/// How often to check a condition.
const INTERVAL: Duration = Duration::from_millis(100);

/// The cluster, and helpers for one case.
pub struct Fixture {
    /// All agents.
    pub(super) directory: Directory,
    /// The version of Nomad that the cluster runs or simulates.
    pub(super) version: Version,
    /// The certificate of the cluster's authority, as PEM.
    pub(super) authority: String,
    /// The clients' datacenter.
    pub(super) datacenter: String,
    /// The region.
    pub(super) region: String,
    name: String,
    patience: u32,
    time_scale: TimeScale,
    clean_up: Mutex<Vec<Exchange>>,
}

impl Fixture {
    pub(super) fn new(
        directory: Directory,
        version: Version,
        options: &Options,
        time_scale: TimeScale,
        name: String,
    ) -> Self {
        Self {
            directory,
            version,
            authority: options.authority.clone(),
            datacenter: options.datacenter.clone(),
            region: options.region.clone(),
            name,
            patience: options.patience.max(1),
            time_scale,
            clean_up: Mutex::new(Vec::new()),
        }
    }

    /// Returns whether the cluster has at least this version.
    pub(super) fn at_least(&self, major: u64, minor: u64, patch: u64) -> bool {
        self.version >= Version::new(major, minor, patch)
    }

    /// Converts a duration of Nomad, in seconds, to the real duration on this cluster, whose timers may run faster.
    pub(super) fn seconds(&self, nomad_seconds: u64) -> Duration {
        self.time_scale.exact(Duration::from_secs(nomad_seconds))
    }

    /// Converts a real duration, in seconds, to the duration to write into a job, in nanoseconds.
    pub(super) fn lasting(&self, seconds: u64) -> u64 {
        let nomad_time = self.time_scale.stretched(Duration::from_secs(seconds));
        u64::try_from(nomad_time.as_nanos()).unwrap_or(u64::MAX)
    }

    /// Returns a name that no other case uses.
    pub(super) fn named(&self, what: &str) -> String {
        format!("{}-{what}", self.name)
    }

    /// Returns the first server's API.
    pub(super) fn api(&self) -> Result<&Api, Broken> {
        Ok(&self.first(Role::Server)?.api)
    }

    /// Returns the first agent of a role.
    pub(super) fn first(&self, role: Role) -> Result<&Entry, Broken> {
        let mut found = self.directory.of_role(role);
        let missing = || Broken::new(format!("the cluster has no {role}"));
        found.next().ok_or_else(missing)
    }

    /// Sends a request to the first server.
    pub(super) async fn ask(&self, request: Exchange) -> Result<Answer, Broken> {
        Ok(self.api()?.exchange(&request).await?)
    }

    pub(super) async fn get(&self, path: &str) -> Result<Answer, Broken> {
        self.ask(Exchange::new("GET", path)).await
    }

    pub(super) async fn put(&self, path: &str, body: &Value) -> Result<Answer, Broken> {
        self.ask(Exchange::new("PUT", path).json(body)).await
    }

    pub(super) async fn post(&self, path: &str, body: &Value) -> Result<Answer, Broken> {
        self.ask(Exchange::new("POST", path).json(body)).await
    }

    pub(super) async fn delete(&self, path: &str) -> Result<Answer, Broken> {
        self.ask(Exchange::new("DELETE", path)).await
    }

    /// Sends a GET request, and returns the JSON.
    pub(super) async fn read(&self, path: &str) -> Result<Value, Broken> {
        self.get(path).await?.value()
    }

    /// Sends a PUT request, and returns the JSON.
    pub(super) async fn write(&self, path: &str, body: &Value) -> Result<Value, Broken> {
        self.put(path, body).await?.value()
    }

    /// Adds a request that is sent when the case ends. The last one is sent first.
    pub(super) fn at_end(&self, request: Exchange) {
        let mut clean_up = self.clean_up.lock().unwrap_or_else(PoisonError::into_inner);
        clean_up.push(request);
    }

    /// Sends the requests that clean up. Returns the errors.
    pub(super) async fn clean_up(&self) -> Vec<String> {
        let mut left = Vec::new();
        loop {
            let last = {
                let mut clean_up = self.clean_up.lock().unwrap_or_else(PoisonError::into_inner);
                clean_up.pop()
            };
            let Some(request) = last else { return left };
            // 404: it is already gone. 501: it is not simulated, so it was never created.
            match self.ask(request).await {
                Ok(answer) if answer.status < 300 || matches!(answer.status, 404 | 501) => {}
                // Some endpoints of Nomad return 500 instead of 404.
                Ok(answer) if answer.status == 500 && answer.text().contains("not found") => {}
                Ok(answer) => left.push(format!("{}: {}", answer.call, truncated(&answer.text()))),
                Err(broken) => left.push(broken.seen),
            }
        }
    }

    /// Purges a job when the case ends.
    pub(super) fn purge_at_end(&self, id: &str) {
        let id = id.replace('/', "%2F");
        self.at_end(Exchange::new("DELETE", &format!("job/{id}?purge=true")));
    }

    /// Registers a job, which is purged when the case ends. Returns the reply.
    pub(super) async fn register(&self, job: &Value) -> Result<Value, Broken> {
        let id = job["ID"].as_str().unwrap_or_default();
        self.purge_at_end(id);
        self.write("jobs", &json!({ "Job": job })).await
    }

    /// Registers a job and waits until it is evaluated. Returns the evaluation.
    pub(super) async fn evaluate(&self, job: &Value) -> Result<Value, Broken> {
        let reply = self.register(job).await?;
        self.wait_evaluated(&reply).await
    }

    /// Registers a job and waits until `count` of its allocations are running. Returns their stubs.
    pub(super) async fn start(&self, job: &Value, count: usize) -> Result<Vec<Value>, Broken> {
        self.register(job).await?;
        let id = job["ID"].as_str().unwrap_or_default();
        self.wait_running(id, count).await
    }

    /// Waits until a job has exactly `count` allocations that should run, and all of them are running. Returns their
    /// stubs.
    pub(super) async fn wait_running(&self, id: &str, count: usize) -> Result<Vec<Value>, Broken> {
        let path = format!("job/{id}/allocations");
        let what = format!("{count} running allocations");
        let should_run = |alloc: &&Value| alloc["DesiredStatus"] == "run";
        let all_running = |allocs: &Value| {
            let allocs: Vec<_> = items(allocs).iter().filter(should_run).collect();
            allocs.len() == count
                && allocs
                    .iter()
                    .all(|alloc| alloc["ClientStatus"] == "running")
        };
        let allocs = self.wait_for(&what, &path, all_running).await?;
        Ok(items(&allocs).iter().filter(should_run).cloned().collect())
    }

    /// Waits until the evaluation in the reply to a write is complete. Returns the evaluation.
    pub(super) async fn wait_evaluated(&self, reply: &Value) -> Result<Value, Broken> {
        let id = reply["EvalID"].as_str().unwrap_or_default();
        if id.is_empty() {
            return Err(Broken::new(format!(
                "expected the ID of an evaluation in the reply, got {}",
                truncated(&reply.to_string())
            )));
        }
        let over = |eval: &Value| eval["Status"] != "pending";
        self.wait_for(
            "the evaluation to be done",
            &format!("evaluation/{id}"),
            over,
        )
        .await
    }

    /// Waits until a job's newest deployment has this status. Returns the deployment.
    pub(super) async fn wait_deployed(&self, id: &str, status: &str) -> Result<Value, Broken> {
        let what = format!("a deployment with the status {status}");
        let path = format!("job/{id}/deployment");
        self.wait_for(&what, &path, |found| found["Status"] == status)
            .await
    }

    /// Sends GET requests until the JSON fulfils a condition. Returns the JSON. `what` names the condition in the
    /// message after a timeout.
    pub(super) async fn wait_for(
        &self,
        what: &str,
        path: &str,
        condition: impl Fn(&Value) -> bool,
    ) -> Result<Value, Broken> {
        let condition = &condition;
        let look = || async {
            match self.get(path).await {
                Ok(answer) if answer.status == 404 => Look::NotYet(answer.text()),
                Ok(answer) => match answer.value() {
                    Ok(value) if condition(&value) => Look::Done(Ok(value)),
                    Ok(value) => Look::NotYet(truncated(&value.to_string())),
                    Err(broken) => Look::Done(Err(broken)),
                },
                Err(broken) => Look::Done(Err(broken)),
            }
        };
        eventually(WAIT_MAX * self.patience, INTERVAL, what, look).await?
    }

    /// Returns the stubs of the nodes that are ready and eligible.
    pub(super) async fn nodes(&self) -> Result<Vec<Value>, Broken> {
        let nodes = self.read("nodes").await?;
        let usable = |node: &&Value| {
            node["Status"] == "ready" && node["SchedulingEligibility"] == "eligible"
        };
        Ok(items(&nodes).iter().filter(usable).cloned().collect())
    }

    /// Returns the node ID of the first client.
    pub(super) async fn first_node(&self) -> Result<String, Broken> {
        let name = self.first(Role::Client)?.info.name.clone();
        let nodes = self.nodes().await?;
        let found = nodes.iter().find(|node| node["Name"] == name.as_str());
        let id = found.and_then(|node| node["ID"].as_str());
        let missing = || Broken::new(format!("the node `{name}` is not ready and eligible"));
        id.map(str::to_owned).ok_or_else(missing)
    }

    /// Creates a policy with these rules and a token for it. Both are deleted when the case ends. Returns an API
    /// client with the token.
    pub(super) async fn with_rules(&self, what: &str, rules: &str) -> Result<Api, Broken> {
        let policy = self.named(what);
        self.at_end(Exchange::new("DELETE", &format!("acl/policy/{policy}")));
        let body = json!({ "Name": policy, "Rules": rules });
        self.put(&format!("acl/policy/{policy}"), &body)
            .await?
            .success()?;
        let token = self
            .token(&json!({ "Name": policy, "Type": "client", "Policies": [policy] }))
            .await?;
        let secret = token["SecretID"].as_str().unwrap_or_default();
        Ok(self.api()?.with_token(Token::new(secret)))
    }

    /// Creates a token, and waits until every server knows it. It is deleted when the case ends.
    pub(super) async fn token(&self, body: &Value) -> Result<Value, Broken> {
        let token = self.write("acl/token", body).await?;
        let accessor = token["AccessorID"].as_str().unwrap_or_default();
        self.at_end(Exchange::new("DELETE", &format!("acl/token/{accessor}")));
        let secret = Token::new(token["SecretID"].as_str().unwrap_or_default());
        for server in self.directory.servers() {
            wait_known(&server.api.with_token(secret.clone()), self.patience).await?;
        }
        Ok(token)
    }
}

/// Waits until a server knows the token. Each server checks tokens with its own copy of the state, which may be
/// slightly old.
async fn wait_known(api: &Api, patience: u32) -> Result<(), Broken> {
    let look = || async {
        match api
            .exchange(&Exchange::new("GET", "acl/token/self?stale"))
            .await
        {
            Ok(answer) if matches!(answer.status, 403 | 404) => Look::NotYet(answer.text()),
            Ok(_) => Look::Done(Ok(())),
            Err(error) => Look::Done(Err(error.into())),
        }
    };
    eventually(
        WAIT_MAX * patience,
        INTERVAL,
        "a server that knows the token",
        look,
    )
    .await?
}
