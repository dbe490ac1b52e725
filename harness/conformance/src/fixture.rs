//! What every case gets: the cluster's agents, unique names, functions that wait, and a list of things to clean up.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rehearse_nomad::client::{Answer, Api, Exchange, Token};
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::Role;
use rehearse_nomad::time_scale::TimeScale;
use semver::Version;
use serde_json::{Value, json};

use super::answer::{Expect as _, items, truncated};
use super::case::{ConformanceFailure, ConformanceResult, ensure};
use super::run::ConformanceOptions;
use super::sample_jobs::{self, id};

/// How long to wait for a condition.
const WAIT_MAX: Duration = Duration::from_secs(40);
/// How often to check a condition.
const INTERVAL: Duration = Duration::from_millis(100);

/// The cluster, and helpers for one case.
pub struct Fixture {
    /// All agents.
    pub(super) directory: AgentDirectory,
    /// The version of Nomad that the cluster runs or simulates.
    pub(super) version: Version,
    /// The certificate of the cluster's authority, as PEM.
    pub(super) authority: String,
    /// The clients' datacenter.
    pub(super) datacenter: String,
    pub(super) region: String,
    name: String,
    patience: u32,
    time_scale: TimeScale,
    clean_up: Mutex<Vec<CleanUp>>,
}

/// Something to do when a case ends.
enum CleanUp {
    Send(Exchange),
    Purge { namespace: String, job: String },
}

impl Fixture {
    pub(super) fn new(
        directory: AgentDirectory,
        version: Version,
        options: &ConformanceOptions,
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
    pub(super) fn api(&self) -> Result<&Api, ConformanceFailure> {
        Ok(&self.first(Role::Server)?.api)
    }

    /// Returns the first agent of a role.
    pub(super) fn first(&self, role: Role) -> Result<&AgentWithApi, ConformanceFailure> {
        let mut found = self.directory.of_role(role);
        let missing = || ConformanceFailure::new(format!("the cluster has no {role}"));
        found.next().ok_or_else(missing)
    }

    /// Sends a request to the first server.
    pub(super) async fn ask(&self, request: Exchange) -> Result<Answer, ConformanceFailure> {
        Ok(self.api()?.exchange(&request).await?)
    }

    pub(super) async fn get(&self, path: &str) -> Result<Answer, ConformanceFailure> {
        self.ask(Exchange::new("GET", path)).await
    }

    pub(super) async fn put(&self, path: &str, body: &Value) -> Result<Answer, ConformanceFailure> {
        self.ask(Exchange::new("PUT", path).json(body)).await
    }

    pub(super) async fn post(
        &self,
        path: &str,
        body: &Value,
    ) -> Result<Answer, ConformanceFailure> {
        self.ask(Exchange::new("POST", path).json(body)).await
    }

    pub(super) async fn delete(&self, path: &str) -> Result<Answer, ConformanceFailure> {
        self.ask(Exchange::new("DELETE", path)).await
    }

    /// Sends a GET request, and returns the JSON.
    pub(super) async fn read(&self, path: &str) -> Result<Value, ConformanceFailure> {
        self.get(path).await?.value()
    }

    /// Sends a PUT request, and returns the JSON.
    pub(super) async fn write(
        &self,
        path: &str,
        body: &Value,
    ) -> Result<Value, ConformanceFailure> {
        self.put(path, body).await?.value()
    }

    /// Adds a request that is sent when the case ends. The last one is sent first.
    pub(super) fn at_end(&self, request: Exchange) {
        self.clean_ups().push(CleanUp::Send(request));
    }

    /// Purges a job of the default namespace when the case ends.
    pub(super) fn purge_at_end(&self, id: &str) {
        self.purge_at_end_in("default", id);
    }

    /// Purges a job when the case ends.
    pub(super) fn purge_at_end_in(&self, namespace: &str, id: &str) {
        let purge = CleanUp::Purge {
            namespace: namespace.to_owned(),
            job: id.to_owned(),
        };
        self.clean_ups().push(purge);
    }

    fn clean_ups(&self) -> MutexGuard<'_, Vec<CleanUp>> {
        self.clean_up.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Removes what the case created. Returns the errors.
    pub(super) async fn clean_up(&self) -> Vec<String> {
        let mut left = Vec::new();
        loop {
            let last = self.clean_ups().pop();
            let done = match last {
                Some(CleanUp::Send(request)) => self.undo(request).await,
                Some(CleanUp::Purge { namespace, job }) => self.purge(&namespace, &job).await,
                None => return left,
            };
            left.extend(done.err().map(|broken| broken.seen));
        }
    }

    async fn undo(&self, request: Exchange) -> ConformanceResult {
        let answer = self.ask(request).await?;
        // 404: it is already gone. 501: it is not simulated, so it was never created.
        let is_gone = matches!(answer.status, ..300 | 404 | 501)
            // Some endpoints of Nomad return 500 instead of 404.
            || answer.status == 500 && answer.text().contains("not found");
        ensure!(is_gone, "{}: {}", answer.call, truncated(&answer.text()))
    }

    /// Purges a job. Cases must not simply send `?purge=true`, which can crash the leader.
    pub(super) async fn purge(&self, namespace: &str, id: &str) -> ConformanceResult {
        let api = self.api()?.in_namespace(namespace);
        Ok(api.purge_job(id, WAIT_MAX * self.patience).await?)
    }

    /// Registers a job, which is purged when the case ends. Returns the reply.
    pub(super) async fn register(&self, job: &Value) -> Result<Value, ConformanceFailure> {
        self.purge_at_end(id(job));
        self.submit(job).await?.value()
    }

    /// Registers a job that no node can run. Returns the job.
    pub(super) async fn register_waiting(&self) -> Result<Value, ConformanceFailure> {
        let job = sample_jobs::waiting(self, "web");
        self.register(&job).await?;
        Ok(job)
    }

    /// Sends a job that may be refused. It is not purged when the case ends.
    pub(super) async fn submit(&self, job: &Value) -> Result<Answer, ConformanceFailure> {
        self.put("jobs", &json!({ "Job": job })).await
    }

    pub(super) async fn stop(&self, job: &Value) -> Result<Answer, ConformanceFailure> {
        self.delete(&format!("job/{}", id(job))).await
    }

    /// Stops a job once its deployment has succeeded. If both happen at the same moment, Nomad marks the deployed version
    /// as stable by making it the current one again, and the job keeps running.
    pub(super) async fn stop_when_deployed(&self, job: &Value) -> ConformanceResult {
        self.wait_deployed(job, "successful").await?;
        self.stop(job).await?.success()
    }

    /// Returns a job as the servers have stored it.
    pub(super) async fn read_job(&self, job: &Value) -> Result<Value, ConformanceFailure> {
        self.read(&format!("job/{}", id(job))).await
    }

    /// Returns the list of jobs whose ID begins with that of this job.
    pub(super) async fn list_job(&self, job: &Value) -> Result<Value, ConformanceFailure> {
        self.read(&format!("jobs?prefix={}", id(job))).await
    }

    /// Reads something that belongs to a job, e.g. its `allocations`.
    pub(super) async fn read_of(
        &self,
        job: &Value,
        what: &str,
    ) -> Result<Value, ConformanceFailure> {
        self.read(&format!("job/{}/{what}", id(job))).await
    }

    /// Sends a PUT request about a job, e.g. `plan`.
    pub(super) async fn put_to(
        &self,
        job: &Value,
        verb: &str,
        body: &Value,
    ) -> Result<Answer, ConformanceFailure> {
        self.put(&format!("job/{}/{verb}", id(job)), body).await
    }

    /// Returns the whole allocation of a stub.
    pub(super) async fn read_allocation(&self, stub: &Value) -> Result<Value, ConformanceFailure> {
        self.read(&format!("allocation/{}", id(stub))).await
    }

    /// Registers a job and waits until its deployment has this status. Returns the deployment.
    pub(super) async fn deploy(
        &self,
        job: &Value,
        status: &str,
    ) -> Result<Value, ConformanceFailure> {
        self.register(job).await?;
        self.wait_deployed(job, status).await
    }

    /// Waits until a job is dead. Returns the job.
    pub(super) async fn wait_dead(&self, job: &Value) -> Result<Value, ConformanceFailure> {
        let path = format!("job/{}", id(job));
        let dead = |job: &Value| job["Status"] == "dead";
        self.wait_for("a dead job", &path, dead).await
    }

    /// Registers a job and waits until it is evaluated. Returns the evaluation.
    pub(super) async fn evaluate(&self, job: &Value) -> Result<Value, ConformanceFailure> {
        let reply = self.register(job).await?;
        self.wait_evaluated(&reply).await
    }

    /// Registers a job and waits until `count` of its allocations are running. Returns their stubs.
    pub(super) async fn start(
        &self,
        job: &Value,
        count: usize,
    ) -> Result<Vec<Value>, ConformanceFailure> {
        self.register(job).await?;
        self.wait_running(job, count).await
    }

    /// Waits until a job has exactly `count` allocations that should run, and all of them are running. Returns their
    /// stubs.
    pub(super) async fn wait_running(
        &self,
        job: &Value,
        count: usize,
    ) -> Result<Vec<Value>, ConformanceFailure> {
        let what = format!("{count} running allocations");
        let should_run = |alloc: &&Value| alloc["DesiredStatus"] == "run";
        let all_running = |allocs: &Value| {
            let allocs: Vec<_> = items(allocs).iter().filter(should_run).collect();
            allocs.len() == count
                && allocs
                    .iter()
                    .all(|alloc| alloc["ClientStatus"] == "running")
        };
        let allocs = self.wait_allocs(job, &what, all_running).await?;
        Ok(items(&allocs).iter().filter(should_run).cloned().collect())
    }

    /// Like [`Fixture::wait_for`], for the list of a job's allocations.
    pub(super) async fn wait_allocs(
        &self,
        job: &Value,
        what: &str,
        condition: impl Fn(&Value) -> bool,
    ) -> Result<Value, ConformanceFailure> {
        let path = format!("job/{}/allocations", id(job));
        self.wait_for(what, &path, condition).await
    }

    /// Waits until the first output of an allocation's task is in its log. A task counts as running before its program
    /// has done anything, and as complete before its output is written.
    pub(super) async fn wait_output(&self, alloc: &str) -> ConformanceResult {
        let path = format!("client/fs/stat/{alloc}?path=alloc/logs/main.stdout.0");
        let has_output = |file: &Value| file["Size"].as_u64() > Some(0);
        self.wait_for("output", &path, has_output).await.map(drop)
    }

    /// Waits until the evaluation in the reply to a write is complete. Returns the evaluation.
    pub(super) async fn wait_evaluated(&self, reply: &Value) -> Result<Value, ConformanceFailure> {
        let id = reply["EvalID"].as_str().unwrap_or_default();
        ensure!(
            !id.is_empty(),
            "expected the ID of an evaluation in the reply, got {}",
            truncated(&reply.to_string())
        )?;
        let over = |eval: &Value| eval["Status"] != "pending";
        let (what, path) = ("the evaluation to be done", format!("evaluation/{id}"));
        self.wait_for(what, &path, over).await
    }

    /// Waits until a job's newest deployment has this status. Returns the deployment.
    pub(super) async fn wait_deployed(
        &self,
        job: &Value,
        status: &str,
    ) -> Result<Value, ConformanceFailure> {
        let what = format!("a deployment with the status {status}");
        let path = format!("job/{}/deployment", id(job));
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
    ) -> Result<Value, ConformanceFailure> {
        self.wait_at(self.api()?, what, path, condition).await
    }

    /// Like [`Fixture::wait_for`], at any agent.
    pub(super) async fn wait_at(
        &self,
        api: &Api,
        what: &str,
        path: &str,
        condition: impl Fn(&Value) -> bool,
    ) -> Result<Value, ConformanceFailure> {
        let (condition, request) = (&condition, Exchange::new("GET", path));
        let look = || async {
            match api.exchange(&request).await {
                // 429: autopilot does not consider the cluster healthy.
                Ok(answer) if matches!(answer.status, 404 | 429) => {
                    PollOutcome::NotYet(truncated(&answer.text()))
                }
                Ok(answer) => match answer.value() {
                    Ok(value) if condition(&value) => PollOutcome::Done(Ok(value)),
                    Ok(value) => PollOutcome::NotYet(truncated(&value.to_string())),
                    Err(broken) => PollOutcome::Done(Err(broken)),
                },
                Err(error) => PollOutcome::Done(Err(error.into())),
            }
        };
        self.until(what, look).await
    }

    /// Repeats a check until it has a result.
    pub(super) async fn until<T, F>(
        &self,
        what: &str,
        look: impl FnMut() -> F,
    ) -> Result<T, ConformanceFailure>
    where
        F: Future<Output = PollOutcome<Result<T, ConformanceFailure>>>,
    {
        eventually(WAIT_MAX * self.patience, INTERVAL, what, look).await?
    }

    /// Returns the stubs of the nodes that are ready and eligible. There is at least one.
    pub(super) async fn nodes(&self) -> Result<Vec<Value>, ConformanceFailure> {
        let nodes = self.read("nodes").await?;
        let usable = |node: &&Value| {
            node["Status"] == "ready" && node["SchedulingEligibility"] == "eligible"
        };
        let usable: Vec<Value> = items(&nodes).iter().filter(usable).cloned().collect();
        ensure!(!usable.is_empty(), "no node is ready and eligible")?;
        Ok(usable)
    }

    /// Returns the node ID of the first client.
    pub(super) async fn first_node(&self) -> Result<String, ConformanceFailure> {
        let name = self.first(Role::Client)?.info.name.clone();
        let nodes = self.nodes().await?;
        let found = nodes.iter().find(|node| node["Name"] == name.as_str());
        let id = found.and_then(|node| node["ID"].as_str());
        let missing =
            || ConformanceFailure::new(format!("the node `{name}` is not ready and eligible"));
        id.map(str::to_owned).ok_or_else(missing)
    }

    /// Creates a policy, which is deleted when the case ends. Returns its name.
    pub(super) async fn policy(
        &self,
        what: &str,
        rules: &str,
    ) -> Result<String, ConformanceFailure> {
        let name = self.named(what);
        let path = format!("acl/policy/{name}");
        self.at_end(Exchange::new("DELETE", &path));
        let body = json!({ "Name": name, "Rules": rules });
        self.put(&path, &body).await?.success()?;
        Ok(name)
    }

    /// Creates a policy with these rules and a token for it. Both are deleted when the case ends. Returns an API
    /// client with the token.
    pub(super) async fn with_rules(
        &self,
        what: &str,
        rules: &str,
    ) -> Result<Api, ConformanceFailure> {
        let policy = self.policy(what, rules).await?;
        let token = self
            .token(&json!({ "Name": policy, "Type": "client", "Policies": [policy] }))
            .await?;
        let secret = token["SecretID"].as_str().unwrap_or_default();
        Ok(self.api()?.with_token(Token::new(secret)))
    }

    /// Creates a token, and waits until every server knows it. It is deleted when the case ends.
    pub(super) async fn token(&self, body: &Value) -> Result<Value, ConformanceFailure> {
        let token = self.write("acl/token", body).await?;
        let accessor = token["AccessorID"].as_str().unwrap_or_default();
        self.at_end(Exchange::new("DELETE", &format!("acl/token/{accessor}")));
        let secret = Token::new(token["SecretID"].as_str().unwrap_or_default());
        for server in self.directory.servers() {
            self.wait_known(&server.api.with_token(secret.clone()))
                .await?;
        }
        Ok(token)
    }

    /// Waits until a server knows the token. Each server checks tokens with its own copy of the state, which may be
    /// slightly old.
    async fn wait_known(&self, api: &Api) -> ConformanceResult {
        let request = Exchange::new("GET", "acl/token/self?stale");
        let look = || async {
            match api.exchange(&request).await {
                Ok(answer) if matches!(answer.status, 403 | 404) => {
                    PollOutcome::NotYet(answer.text())
                }
                Ok(_) => PollOutcome::Done(Ok(())),
                Err(error) => PollOutcome::Done(Err(error.into())),
            }
        };
        self.until("a server that knows the token", look).await
    }
}
