//! Starts a job, its next version or one of its children in a test, and waits for the result.

use futures::future::BoxFuture;
use rehearse_cluster::Cluster;
use rehearse_cluster::cluster::{ClusterInternals as _, disclose};
use rehearse_job::JobName;
use rehearse_job::adapt::FittedJob;
use rehearse_job::json::text_or;
use rehearse_nomad::client::cause::{self, EventOfTask as _};
use rehearse_nomad::client::types::{AllocStub, ClientStatus, DeploymentStatus, TaskState};
use rehearse_nomad::client::{Api, ApiError, DEFAULT_NAMESPACE};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::{PollError, PollOutcome, eventually};
use rehearse_nomad::secrets::RunSecrets;
use rehearse_scenario::report::Verdict;

use super::deployment::{INTERVAL, JobVersion, failed, servers};
use super::job::{Job, read_all};
use super::test_host::{for_test, noting_load, print};
use crate::deploy::launch::JobCluster;
use crate::deploy::{
    JobsToStart, UserJobFiles, allocations, has_canaries, note_on_unused, read_for_cluster,
};
use crate::{ClusterExt as _, Deployment, Failure, TaskOutput, secrets};

/// With a box, this large future is compiled here, and not in each of the user's test programs.
pub(super) fn deploy<'c>(
    cluster: &'c Cluster,
    job: Job,
    replaces: Option<&'c JobName>,
) -> BoxFuture<'c, Result<Deployment, Failure>> {
    Box::pin(async move { for_test(noting_load(run(cluster, job, replaces))).await })
}

/// Lets the cluster's Nomad read a job, and refuses it if that does.
async fn read_for(cluster: &Cluster, job: &Job) -> Result<JobsToStart, Failure> {
    let mut files = read_all(std::slice::from_ref(job))?;
    files.given.production.deployed = cluster.changes().jobs.clone();
    let setup = cluster.setup();
    let (all, engine) = (files.all(), &setup.request.engine);
    Box::pin(read_for_cluster(
        &all,
        cluster.inner(),
        engine,
        &setup.environment,
    ))
    .await?;
    files.check_for(&setup.request, &[])?;
    Ok(JobsToStart {
        files,
        within: job.timeout,
    })
}

async fn run(
    cluster: &Cluster,
    job: Job,
    replaces: Option<&JobName>,
) -> Result<Deployment, Failure> {
    let jobs = read_for(cluster, &job).await?;
    let [file] = &jobs.files.jobs[..] else {
        return Err(Failure::input(format!(
            "`{}` has several jobs, and `deploy` takes one",
            job.path.display()
        )));
    };
    let secrets = add_secrets(cluster, &jobs.files)?;
    let hidden = |mut text: String| {
        secrets.hide(&mut text);
        text
    };
    let progress = |line: &str| print(&hidden(line.to_owned()));
    cluster.leader().await?;
    let site = JobCluster::look(cluster.inner(), job.timeout, &progress).await?;
    let adapted = Box::pin(jobs.files.fitted(&site, &[])).await?.remove(0)?;
    let name = JobName::new(adapted.fitted.namespace(), adapted.fitted.id());
    let id = name.label();
    if let Some(old) = replaces.filter(|old| **old != name) {
        return Err(Failure::input(format!(
            "job `{id}` is not a new version of `{}`",
            old.label()
        )));
    }
    record_origin(cluster, &adapted.fitted, file.name());
    let of_job = jobs.files.secrets().with_tokens_of(site.target);
    let outcome = Box::pin(jobs.run_file(&site, file, Ok(adapted.clone()), &of_job)).await;
    let text = hidden(outcome.text(false));
    if outcome.verdict() != Verdict::Passed {
        let failure = Failure::not_passed(outcome.verdict().into(), text);
        if outcome.stand_ins.is_empty() {
            return Err(failure);
        }
        return Err(failure.hint("`Job::program` lets a task run a program that you have built"));
    }
    print(&text);
    if let Some(note) = note_on_unused(&jobs.files.given.criteria, &outcome.findings) {
        print(&note);
    }
    for finding in outcome.findings {
        disclose(&hidden(finding.of_job(&id).to_string()));
    }
    let mut deployment = cluster.job(&name.qualified()).await?;
    let differences = adapted.fitted.changes.differences();
    deployment.changes = differences.iter().map(ToString::to_string).collect();
    deployment.newest.send_replace(JobVersion {
        job: adapted.fitted.job,
        lines: adapted.lines,
    });
    Ok(deployment.with_timeout(job.timeout))
}

/// Hides the secrets of the cluster and of the jobs in errors and logs, and returns them.
fn add_secrets(cluster: &Cluster, files: &UserJobFiles) -> Result<RunSecrets, Failure> {
    let mut secrets = secrets::of_cluster(&cluster.setup().request);
    secrets.add_all(&files.secrets());
    cluster
        .add_secrets(&secrets)
        .map_err(Failure::environment)?;
    Ok(secrets)
}

/// Keeps a later job of another namespace from replacing this one, if both must run in `default`.
fn record_origin(cluster: &Cluster, job: &FittedJob, file: &str) {
    let here = [job.namespace(), job.id()].map(str::to_owned);
    let namespace = text_or(&job.written, "Namespace", DEFAULT_NAMESPACE);
    let origin = [file, namespace, text_or(&job.written, "ID", job.id())].map(str::to_owned);
    cluster.changes().jobs.insert(here, origin);
}

async fn allocations_of(servers: &AgentDirectory, job: &str) -> Result<Vec<AllocStub>, ApiError> {
    let read = |api: Api| async move { api.job_allocations(job).await };
    servers.ask_leader(read).await
}

/// Returns why a test need not wait for Nomad's next attempt at a dispatched job.
fn failure_of(alloc: &AllocStub) -> Option<String> {
    let mut events = alloc.task_states.values().flat_map(|task| &task.events);
    let has_panicked = events.any(|event| event.is_panic());
    let is_unhealthy = alloc
        .deployment_status
        .as_ref()
        .is_some_and(|status| status.healthy == Some(false));
    if !has_panicked && !is_unhealthy && alloc.client_status != ClientStatus::Failed {
        return None;
    }
    let why = cause::of_failed(alloc).unwrap_or_default();
    Some(format!("`{}` has failed: {why}", alloc.name))
}

/// Is done when a dispatched job has finished its work.
async fn look_at_dispatched(
    servers: &AgentDirectory,
    id: &str,
) -> Result<PollOutcome<()>, ApiError> {
    let read =
        |api: Api| async move { Ok((api.job_whole(id).await?, api.job_allocations(id).await?)) };
    let (job, allocs) = servers.ask_leader(read).await?;
    if let Some(why) = allocs.iter().find_map(failure_of) {
        return Ok(PollOutcome::Never(why));
    }

    let status = text_or(&job, "Status", "unknown");
    if status != "dead" {
        return Ok(PollOutcome::NotYet(format!("it is {status}")));
    }
    if allocs.is_empty() {
        return Ok(PollOutcome::Never(
            "it is dead, and had no allocation".to_owned(),
        ));
    }
    allocations::look(servers, &job, &allocs, false).await
}

/// Returns the code with which a task has failed. Nomad kills the other tasks then, so their codes do not count.
fn failing_exit_code(allocs: &[AllocStub]) -> Option<i64> {
    let mut tasks: Vec<&TaskState> = allocs
        .iter()
        .flat_map(|alloc| alloc.task_states.values())
        .collect();
    if tasks.iter().any(|task| task.failed) {
        tasks.retain(|task| task.failed);
    }
    tasks
        .into_iter()
        .filter_map(last_exit_code)
        .find(|code| *code != 0)
}

fn last_exit_code(task: &TaskState) -> Option<i64> {
    let end = task
        .events
        .iter()
        .rfind(|event| event.event_type == "Terminated")?;
    end.details.get("exit_code")?.parse().ok()
}

impl Deployment {
    /// Deploys the next version of the job, promotes its healthy canaries, and waits until the old instances have
    /// ended. This value keeps working; the returned one has the [changes](Deployment::changes) of the new version.
    ///
    /// # Errors
    /// As for [`deploy`](crate::ClusterExt::deploy). Also if the job is another one, or has not changed.
    pub async fn roll_out(&self, job: impl Into<Job>) -> Result<Deployment, Failure> {
        let id = self.id();
        let old = self.api().await?.job(id).await?.version;
        let mut next = deploy(self.cluster()?, job.into(), Some(&self.name)).await?;
        self.newest.send_replace(next.newest.borrow().clone());
        next.newest = self.newest.clone();
        let new = self.api().await?.job(id).await?.version;
        if new == old {
            return Err(Failure::input(format!(
                "job `{id}` has not changed, so nothing was rolled out"
            )));
        }
        let what = format!("the rollout of `{id}`");
        next.wait_for(&what, || self.finish_rollout(new)).await?;
        Ok(next)
    }

    async fn finish_rollout(&self, version: u64) -> Result<PollOutcome<()>, ApiError> {
        let api = self.cluster.api().await?.in_namespace(self.namespace());
        let all = api.job_deployments(self.id()).await?;
        if let Some(rollout) = all.iter().find(|rollout| rollout.job_version == version) {
            match rollout.status {
                DeploymentStatus::Successful => {}
                DeploymentStatus::Failed | DeploymentStatus::Cancelled => {
                    return Ok(PollOutcome::Never(rollout.status_description.clone()));
                }
                _ => {
                    if has_canaries(rollout) {
                        api.promote_deployment(&rollout.id).await?;
                    }
                    return Ok(PollOutcome::NotYet(rollout.status_description.clone()));
                }
            }
        }
        for alloc in api.job_allocations(self.id()).await? {
            if alloc.client_status == ClientStatus::Pending
                || alloc.client_status == ClientStatus::Running
                    && (alloc.job_version < version || alloc.is_told_to_stop())
            {
                return Ok(PollOutcome::NotYet(format!(
                    "`{}` of version {} is {}",
                    alloc.name, alloc.job_version, alloc.client_status
                )));
            }
        }
        Ok(PollOutcome::Done(()))
    }

    /// Starts this parameterized job, waits until it has finished, and returns the [logs](Deployment::logs) of its tasks.
    ///
    /// # Errors
    /// If Nomad refuses the values, or it does not succeed within the [timeout](Deployment::with_timeout). A task that
    /// Nomad has killed has not succeeded. The error has the reason and the output.
    pub async fn dispatch(
        &self,
        meta: &[(&str, &str)],
        payload: Option<&str>,
    ) -> Result<String, Failure> {
        self.dispatch_output(meta, payload).await?.into_text()
    }

    /// Like [`Deployment::dispatch`], but returns both streams of all tasks and attempts, and the exit code: 0, or that
    /// of the task that has failed. Nomad first repeats such a task as its `restart` block says.
    ///
    /// # Errors
    /// If Nomad refuses the values, the job does not end within the [timeout](Deployment::with_timeout), or it fails
    /// without such a code, e.g. because a task cannot start.
    pub async fn dispatch_output(
        &self,
        meta: &[(&str, &str)],
        payload: Option<&str>,
    ) -> Result<TaskOutput, Failure> {
        let meta = &meta
            .iter()
            .map(|(key, value)| (key.to_string(), value.to_string()))
            .collect();
        let servers = servers(self.cluster()?)
            .await?
            .in_namespace(self.namespace());

        // With the same token, a repeated call starts no second job.
        let token = &uuid::Uuid::new_v4().to_string();
        let dispatch =
            |api: Api| async move { api.dispatch_job(self.id(), meta, payload, token).await };
        let id = servers.ask_leader(dispatch).await.map_err(Failure::input)?;
        let ended = eventually(self.timeout, INTERVAL, &id, || async {
            let look = look_at_dispatched(&servers, &id).await;
            look.unwrap_or_else(|error| PollOutcome::failed(&error))
        })
        .await;

        let mut child = self.clone();
        child.name.id.clone_from(&id);
        let output = child.all_logs().await;
        let Err(error) = ended else {
            return output;
        };
        let allocs = match error {
            PollError::Hopeless { .. } => allocations_of(&servers, &id).await.unwrap_or_default(),
            _ => Vec::new(),
        };
        let mut message = error.to_string();
        let has_cause = allocs.iter().any(|alloc| failure_of(alloc).is_some());
        if !has_cause && let Some(reasons) = allocations::reasons(&servers, &id).await {
            message.push_str(&format!("; {reasons}"));
        }
        let logs = output.as_ref().map_or("", |output| &output.merged);
        let problem = self.redacted(format!("{message}\n{logs}"));

        match (output, failing_exit_code(&allocs)) {
            (Ok(output), Some(code)) => Ok(TaskOutput {
                code,
                problem: Some(problem),
                ..output
            }),
            _ => Err(failed(problem)),
        }
    }
}
