//! Typed calls of Nomad's API. Reads are answered by the leader, unless [`Api::stale`] is used.
//! [`Api::timeout`] sets how long a call may take.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD as BASE64;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::api::{Api, ApiError};
use super::query::{Query, Reply};
use super::types::{
    AclToken, AgentSelf, AllocStub, Allocation, AutopilotHealth, Deployment, DeploymentUpdate,
    DrainSpec, Evaluation, Job, JobPlan, JobRegistered, JobVersions, Members, Node, NodeStub,
    NodeUpdate, RaftConfiguration,
};

/// How long a server holds a call while there is no leader (`nomad/config.go`, `RPCHoldTimeout`).
pub const SERVER_HOLD: Duration = Duration::from_secs(5);

/// Percent-encodes a part of a path. Names of jobs may contain slashes.
pub fn segment(text: &str) -> String {
    rehearse_hcl::percent_encode(text, &[])
}

impl Api {
    pub(super) async fn read<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiError> {
        Ok(self.get(path, &Query::default()).await?.value)
    }

    /// Reads a list or a map. Go encodes an empty one as `null`.
    pub(super) async fn list<T: DeserializeOwned + Default>(
        &self,
        path: &str,
    ) -> Result<T, ApiError> {
        Ok(self.read::<Option<T>>(path).await?.unwrap_or_default())
    }

    pub(super) async fn write<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &Value,
    ) -> Result<T, ApiError> {
        Ok(self.put(path, &Query::default(), body).await?.value)
    }

    /// Returns the leader's RPC address, e.g. `10.0.0.2:4647`; `None` if a stale reply contains no
    /// leader. Without `stale`, a missing leader is an error after [`SERVER_HOLD`].
    pub async fn leader(&self) -> Result<Option<String>, ApiError> {
        let leader: Option<String> = self.read("status/leader").await?;
        Ok(leader.filter(|address| !address.is_empty()))
    }

    /// Returns the Raft peers' RPC addresses.
    pub async fn peers(&self) -> Result<Vec<String>, ApiError> {
        self.list("status/peers").await
    }

    /// Returns the servers in the gossip pool, as this agent sees them.
    pub async fn members(&self) -> Result<Members, ApiError> {
        self.read("agent/members").await
    }

    /// Returns what the agent reports about itself.
    pub async fn agent_self(&self) -> Result<AgentSelf, ApiError> {
        self.read("agent/self").await
    }

    /// Returns the complete reply, because the format of the configuration depends on the version.
    pub async fn agent_self_whole(&self) -> Result<serde_json::Value, ApiError> {
        self.read("agent/self").await
    }

    /// Returns the Raft peers. Requires a management token.
    pub async fn raft_configuration(&self) -> Result<RaftConfiguration, ApiError> {
        self.read("operator/raft/configuration").await
    }

    /// Returns autopilot's report. An unhealthy cluster (HTTP 429) is not an error.
    pub async fn autopilot_health(&self) -> Result<AutopilotHealth, ApiError> {
        Ok(self.get_or("operator/autopilot/health", 429).await?.value)
    }

    /// Creates the first management token. Servers from 1.3.2 on use the given secret; older ones
    /// ignore it and return their own.
    ///
    /// # Errors
    /// [`ApiError`]; 400 if there is already a token.
    pub async fn acl_bootstrap(&self, secret: Option<&str>) -> Result<AclToken, ApiError> {
        let body = secret.map_or(json!({}), |secret| json!({ "BootstrapSecret": secret }));
        self.write("acl/bootstrap", &body).await
    }

    /// Returns the token of this client.
    pub async fn token_self(&self) -> Result<AclToken, ApiError> {
        self.read("acl/token/self").await
    }

    /// Returns the nodes (clients).
    pub async fn nodes(&self) -> Result<Vec<NodeStub>, ApiError> {
        self.list("nodes").await
    }

    /// Returns one node by its complete ID.
    pub async fn node(&self, id: &str) -> Result<Node, ApiError> {
        self.read(&format!("node/{}", segment(id))).await
    }

    /// Parses a job file in HCL, and returns the job as JSON for [`Api::register`].
    ///
    /// # Errors
    /// [`ApiError`]; 400 with line and column if the text is invalid.
    pub async fn parse_job(&self, hcl: &str) -> Result<Value, ApiError> {
        let body = json!({ "JobHCL": hcl, "Canonicalize": true });
        self.post_value("jobs/parse", &body).await
    }

    /// Registers a job.
    ///
    /// # Errors
    /// [`ApiError`]; 500 with a list of problems if the job is invalid.
    pub async fn register(&self, job: &Value) -> Result<JobRegistered, ApiError> {
        self.register_at(json!({ "Job": job }), None).await
    }

    /// Sends a registration. With an index, Nomad refuses it unless that is still the job's `JobModifyIndex`; 0 stands
    /// for a job that does not exist.
    pub async fn register_at(
        &self,
        mut body: Value,
        index: Option<u64>,
    ) -> Result<JobRegistered, ApiError> {
        if let Some(index) = index {
            body["EnforceIndex"] = true.into();
            body["JobModifyIndex"] = index.into();
        }
        if let Some(program) = &self.program {
            replace_program_path(&mut body, program);
        }
        self.write("jobs", &body).await
    }

    /// Returns what would happen if the job was registered. Nothing is stored.
    pub async fn plan(&self, job: &Value) -> Result<JobPlan, ApiError> {
        let id = job.get("ID").and_then(Value::as_str).unwrap_or_default();
        let body = json!({ "Job": job, "Diff": true });
        self.write(&format!("job/{}/plan", segment(id)), &body)
            .await
    }

    /// Returns a job.
    ///
    /// # Errors
    /// [`ApiError`]; 404 if there is none.
    pub async fn job(&self, id: &str) -> Result<Job, ApiError> {
        self.read(&format!("job/{}", segment(id))).await
    }

    /// Returns a job with all its fields. The result can be used with [`Api::register`].
    ///
    /// # Errors
    /// [`ApiError`]; 404 if there is none.
    pub async fn job_whole(&self, id: &str) -> Result<Value, ApiError> {
        self.read(&format!("job/{}", segment(id))).await
    }

    /// Returns the stored versions of a job (by default the newest 6), newest first.
    pub async fn job_versions(&self, id: &str) -> Result<Vec<Job>, ApiError> {
        let reply: JobVersions = self.read(&format!("job/{}/versions", segment(id))).await?;
        Ok(reply.versions)
    }

    /// Returns a job's allocations, including stopped ones that still exist.
    pub async fn job_allocations(&self, id: &str) -> Result<Vec<AllocStub>, ApiError> {
        self.list(&format!("job/{}/allocations", segment(id))).await
    }

    /// Like [`Api::job_allocations`], but waits until something has changed since `index`, at most for
    /// `wait`. The reply contains the index for the next call.
    pub async fn job_allocations_since(
        &self,
        id: &str,
        index: u64,
        wait: Duration,
    ) -> Result<Reply<Vec<AllocStub>>, ApiError> {
        let path = format!("job/{}/allocations", segment(id));
        let query = Query::default().blocking(index, wait);
        let reply = self.get::<Option<Vec<AllocStub>>>(&path, &query).await?;
        Ok(reply.map(Option::unwrap_or_default))
    }

    /// Returns the IDs of the jobs that begin with this prefix.
    pub async fn jobs_with_prefix(&self, prefix: &str) -> Result<Vec<String>, ApiError> {
        let query = Query::default().param("prefix", prefix);
        let jobs = self.get::<Option<Vec<Job>>>("jobs", &query).await?.value;
        let jobs = jobs.unwrap_or_default().into_iter();
        Ok(jobs
            .map(|job| job.id)
            .filter(|id| id.starts_with(prefix))
            .collect())
    }

    /// Returns a job's evaluations.
    pub async fn job_evaluations(&self, id: &str) -> Result<Vec<Evaluation>, ApiError> {
        self.list(&format!("job/{}/evaluations", segment(id))).await
    }

    /// Returns all deployments.
    pub async fn deployments(&self) -> Result<Vec<Deployment>, ApiError> {
        self.list("deployments").await
    }

    /// Returns a job's deployments.
    pub async fn job_deployments(&self, id: &str) -> Result<Vec<Deployment>, ApiError> {
        self.list(&format!("job/{}/deployments", segment(id))).await
    }

    /// Returns a job's newest deployment; `None` if there is none.
    pub async fn latest_deployment(&self, id: &str) -> Result<Option<Deployment>, ApiError> {
        self.read(&format!("job/{}/deployment", segment(id))).await
    }

    /// Returns an evaluation.
    pub async fn evaluation(&self, id: &str) -> Result<Evaluation, ApiError> {
        self.read(&format!("evaluation/{}", segment(id))).await
    }

    /// Returns a deployment.
    pub async fn deployment(&self, id: &str) -> Result<Deployment, ApiError> {
        self.read(&format!("deployment/{}", segment(id))).await
    }

    /// Promotes all canaries of a deployment.
    pub async fn promote_deployment(&self, id: &str) -> Result<DeploymentUpdate, ApiError> {
        let body = json!({ "DeploymentID": id, "All": true });
        self.write(&format!("deployment/promote/{}", segment(id)), &body)
            .await
    }

    /// Marks a deployment as failed.
    pub async fn fail_deployment(&self, id: &str) -> Result<DeploymentUpdate, ApiError> {
        self.write(&format!("deployment/fail/{}", segment(id)), &json!({}))
            .await
    }

    /// Stops a job. With `purge`, it is also deleted, which can crash the leader of some versions:
    /// use [`Api::purge_job`]. Stopping a job that does not exist is not an error.
    pub async fn stop_job(&self, id: &str, purge: bool) -> Result<JobRegistered, ApiError> {
        let query = Query::default().param("purge", purge.to_string());
        Ok(self
            .delete(&format!("job/{}", segment(id)), &query)
            .await?
            .value)
    }

    /// Changes the count of one group.
    pub async fn scale(
        &self,
        id: &str,
        group: &str,
        count: u32,
    ) -> Result<JobRegistered, ApiError> {
        let body = json!({ "Target": { "Group": group }, "Count": count });
        self.write(&format!("job/{}/scale", segment(id)), &body)
            .await
    }

    /// Registers an older version of a job again, as a new version.
    ///
    /// # Errors
    /// [`ApiError`]; 500 if it is the current version, or is no longer stored.
    pub async fn revert_job(&self, id: &str, version: u64) -> Result<JobRegistered, ApiError> {
        let body = json!({ "JobID": id, "JobVersion": version });
        self.write(&format!("job/{}/revert", segment(id)), &body)
            .await
    }

    /// Starts a child of a parameterized job, and returns its ID. `token` identifies the call: if it is
    /// repeated with the same token, Nomad returns the same child (from 1.1.3 on).
    ///
    /// # Errors
    /// [`ApiError`]; 500 if a required meta key is missing.
    pub async fn dispatch_job(
        &self,
        id: &str,
        meta: &BTreeMap<String, String>,
        payload: Option<&str>,
        token: &str,
    ) -> Result<String, ApiError> {
        let payload = payload.map(|payload| BASE64.encode(payload));
        let body = json!({ "Meta": meta, "Payload": payload });
        let path = format!("job/{}/dispatch", segment(id));
        let query = Query::default().param("idempotency_token", token);
        let reply: Value = self.put(&path, &query, &body).await?.value;
        let child = reply.get("DispatchedJobID").and_then(Value::as_str);
        Ok(child.unwrap_or_default().to_owned())
    }

    /// Evaluates a job again, so that missing allocations are placed.
    ///
    /// # Errors
    /// [`ApiError`]; 500 for periodic and parameterized jobs.
    pub async fn evaluate_job(&self, id: &str) -> Result<JobRegistered, ApiError> {
        let path = format!("job/{}/evaluate", segment(id));
        self.write(&path, &json!({ "JobID": id })).await
    }

    /// Returns an allocation with all its fields.
    pub async fn allocation(&self, id: &str) -> Result<Allocation, ApiError> {
        self.read(&format!("allocation/{}", segment(id))).await
    }

    /// Sets whether a node accepts new work.
    pub async fn set_eligibility(
        &self,
        node_id: &str,
        eligible: bool,
    ) -> Result<NodeUpdate, ApiError> {
        let word = if eligible { "eligible" } else { "ineligible" };
        let body = json!({ "Eligibility": word });
        self.write(&format!("node/{}/eligibility", segment(node_id)), &body)
            .await
    }

    /// Drains a node; `None` ends the drain. `mark_eligible` is only used when a drain ends.
    pub async fn drain(
        &self,
        node_id: &str,
        spec: Option<&DrainSpec>,
        mark_eligible: bool,
    ) -> Result<NodeUpdate, ApiError> {
        let spec = spec.map(|spec| {
            json!({ "Deadline": spec.deadline, "IgnoreSystemJobs": spec.ignore_system_jobs })
        });
        let body = json!({ "DrainSpec": spec, "MarkEligible": mark_eligible });
        self.write(&format!("node/{}/drain", segment(node_id)), &body)
            .await
    }
}

/// Replaces the path of the built-in program in containers with this one.
fn replace_program_path(value: &mut Value, program: &str) {
    match value {
        Value::String(text) if text == rehearse_jobspec::BUILT_IN => program.clone_into(text),
        Value::Array(all) => all
            .iter_mut()
            .for_each(|item| replace_program_path(item, program)),
        Value::Object(all) => all
            .values_mut()
            .for_each(|field| replace_program_path(field, program)),
        _ => {}
    }
}
