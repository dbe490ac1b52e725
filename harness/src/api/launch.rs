//! Starts a job, its next version or one of its children in a test, and waits for the result.

use std::time::Instant;

use futures::future::BoxFuture;
use rehearse_nomad::exit::Exit;

use super::deployment::{INTERVAL, failed};
use super::job::{Job, read_all};
use super::test_host::{for_test, noting_load, print};
use crate::adapt::json::text_or;
use crate::cluster::disclose;
use crate::directory::Directory;
use crate::jobs::launch::JobCluster;
use crate::jobs::{Jobs, allocations, exit_code, has_canaries};
use crate::nomad::types::AllocStub;
use crate::nomad::{Api, ApiError, DEFAULT_NAMESPACE, cause};
use crate::poll::{self, Look, eventually};
use crate::runs::secrets;
use crate::{Cluster, Deployment, Failure};

/// With a box, this large future is compiled here, and not in each of the user's test programs.
pub(super) fn deploy<'c>(
    cluster: &'c Cluster,
    job: Job,
    replaces: Option<&'c str>,
) -> BoxFuture<'c, Result<Deployment<'static>, Failure>> {
    Box::pin(async move {
        noting_load(run(cluster, job, replaces))
            .await
            .map_err(for_test)
    })
}

async fn run(
    cluster: &Cluster,
    job: Job,
    replaces: Option<&str>,
) -> Result<Deployment<'static>, Failure> {
    let mut jobs = Jobs {
        files: read_all(std::slice::from_ref(&job))?,
        within: job.timeout,
    };
    jobs.files
        .given
        .set_deployed(cluster.changes().jobs.clone());
    Box::pin(jobs.files.check_for(&cluster.setup().request, &[])).await?;
    let [file] = &jobs.files.jobs[..] else {
        return Err(Failure::input(format!(
            "`{}` has several jobs, and `deploy` takes one",
            job.path.display()
        )));
    };
    let mut secrets = secrets::of_cluster(&cluster.setup().request);
    secrets.add_all(&secrets::of_jobs(&jobs.files));
    cluster
        .add_secrets(&secrets)
        .map_err(Failure::environment)?;
    let hidden = |mut text: String| {
        secrets.hide(&mut text);
        text
    };
    let progress = |line: &str| print(&hidden(line.to_owned()));
    if let Some(warning) = cluster.inner().open_network_warning().await {
        print(warning);
    }
    cluster.leader().await?;
    let site = JobCluster::look(cluster.inner(), job.timeout, &progress).await?;
    let adapted = Box::pin(jobs.files.fitted(&site, &[])).await?.remove(0)?;
    let deployment = Deployment::new(cluster, &adapted.fitted, job.timeout);
    let id = adapted.fitted.id();
    if let Some(old) = replaces.filter(|old| *old != id) {
        return Err(Failure::input(format!(
            "job `{id}` is not a new version of `{old}`"
        )));
    }
    let written = &adapted.fitted.written;
    let namespace = text_or(written, "Namespace", DEFAULT_NAMESPACE);
    let origin = [file.name(), namespace, text_or(written, "ID", id)].map(str::to_owned);
    cluster.changes().jobs.insert(id.to_owned(), origin);
    let earlier = allocations_of(&site.servers, id).await?;
    let start = Instant::now();
    let outcome = tokio::select! {
        outcome = Box::pin(jobs.run_file(&site, file, Ok(adapted.clone()))) => outcome,
        why = first_failure(&site.servers, id, &earlier), if !file.programs.is_empty() => {
            let explained = adapted.explain(&site, &jobs.files.given, start.elapsed()).await;
            let (why, details) = match explained {
                Some((cause, details)) => (cause, [details, vec![format!("  observed: {why}")]].concat()),
                None => (why, Vec::new()),
            };
            return Err(deployment.failure(format!("job `{id}`: failed: {why}\n{}", details.join("\n"))));
        }
    };
    let text = hidden(outcome.text(false));
    match exit_code(std::slice::from_ref(&outcome)) {
        Exit::Passed => print(&text),
        exit => return Err(Failure::not_passed(exit, text)),
    }
    for assumption in outcome.assumptions {
        disclose(&hidden(format!("assumed: job `{id}`: {assumption}")));
    }
    Ok(deployment)
}

async fn allocations_of(servers: &Directory, job: &str) -> Result<Vec<AllocStub>, ApiError> {
    let read = |api: Api| async move { api.job_allocations(job).await };
    servers.ask_leader(read).await
}

/// Ends when a new allocation has failed. Nomad would go on trying for minutes.
async fn first_failure(servers: &Directory, job: &str, earlier: &[AllocStub]) -> String {
    loop {
        poll::rest(2 * INTERVAL).await;
        let mut new = allocations_of(servers, job).await.unwrap_or_default();
        new.retain(|alloc| earlier.iter().all(|old| old.id != alloc.id));
        if let Some(why) = new.iter().find_map(failure_of) {
            return why;
        }
    }
}

/// Returns why a test need not wait for Nomad's next attempt. With other exit codes than those of a panic, a task may
/// only be waiting for another one.
fn failure_of(alloc: &AllocStub) -> Option<String> {
    const PANIC_AND_ABORT: [&str; 2] = ["101", "134"];
    let mut events = alloc.task_states.values().flat_map(|task| &task.events);
    let panic = events.find(|event| {
        event
            .details
            .get("exit_code")
            .is_some_and(|code| PANIC_AND_ABORT.contains(&code.as_str()))
    });
    let is_unhealthy = alloc
        .deployment_status
        .as_ref()
        .is_some_and(|status| status.healthy == Some(false));
    let why = match panic {
        Some(event) => event.display_message.clone(),
        None if is_unhealthy || alloc.client_status == "failed" => {
            cause::of(alloc).unwrap_or_default()
        }
        None => return None,
    };
    Some(format!("`{}` has failed: {why}", alloc.name))
}

/// Is done when a dispatched job has finished its work.
async fn look_at_dispatched(servers: &Directory, id: &str) -> Result<Look<()>, ApiError> {
    let read =
        |api: Api| async move { Ok((api.job_whole(id).await?, api.job_allocations(id).await?)) };
    let (job, allocs) = servers.ask_leader(read).await?;
    if let Some(why) = allocs.iter().find_map(failure_of) {
        return Ok(Look::Never(why));
    }

    let status = text_or(&job, "Status", "unknown");
    if status != "dead" {
        return Ok(Look::NotYet(format!("it is {status}")));
    }
    if allocs.is_empty() {
        return Ok(Look::Never("it is dead, and had no allocation".to_owned()));
    }
    allocations::look(servers, &job, &allocs, false).await
}

impl Deployment<'_> {
    /// Deploys the next version of the job, promotes its healthy canaries, and waits until the old instances have
    /// ended. This value keeps working; the returned one has the [changes](Deployment::changes) of the new version.
    ///
    /// # Errors
    /// As for [`deploy`](crate::ClusterExt::deploy). Also if the job is another one, or has not changed.
    pub async fn roll_out(&self, job: impl Into<Job>) -> Result<Deployment<'static>, Failure> {
        let id = self.id();
        let old = self.api().await?.job(id).await?.version;
        let next = deploy(self.cluster()?, job.into(), Some(id)).await?;
        let new = self.api().await?.job(id).await?.version;
        if new == old {
            return Err(Failure::input(format!(
                "job `{id}` has not changed, so nothing was rolled out"
            )));
        }
        let what = format!("the rollout of `{id}`");
        let ended = eventually(next.timeout, INTERVAL, &what, || async {
            self.finish_rollout(new)
                .await
                .unwrap_or_else(|error| Look::failed(&error))
        });
        noting_load(async { ended.await.map_err(failed) }).await?;
        Ok(next)
    }

    async fn finish_rollout(&self, version: u64) -> Result<Look<()>, ApiError> {
        let api = self.cluster.api().await?;
        let all = api.job_deployments(self.id()).await?;
        if let Some(rollout) = all.iter().find(|rollout| rollout.job_version == version) {
            match rollout.status.as_str() {
                "successful" => {}
                "failed" | "cancelled" => {
                    return Ok(Look::Never(rollout.status_description.clone()));
                }
                _ => {
                    if has_canaries(rollout) {
                        api.promote_deployment(&rollout.id).await?;
                    }
                    return Ok(Look::NotYet(rollout.status_description.clone()));
                }
            }
        }
        for alloc in api.job_allocations(self.id()).await? {
            if alloc.client_status == "pending"
                || alloc.client_status == "running"
                    && (alloc.job_version < version || alloc.is_told_to_stop())
            {
                return Ok(Look::NotYet(format!(
                    "`{}` of version {} is {}",
                    alloc.name, alloc.job_version, alloc.client_status
                )));
            }
        }
        Ok(Look::Done(()))
    }

    /// Starts this parameterized job, waits until it has finished, and returns the [logs](Deployment::logs) of its tasks.
    ///
    /// # Errors
    /// If Nomad refuses the values, or it does not succeed within [`Job::timeout`]. A task that Nomad has killed has not
    /// succeeded. The error has the reason and the output.
    pub async fn dispatch(
        &self,
        meta: &[(&str, &str)],
        payload: Option<&str>,
    ) -> Result<String, Failure> {
        let meta = &meta
            .iter()
            .map(|(key, value)| (key.to_string(), value.to_string()))
            .collect();
        let cluster = self.cluster()?;
        cluster.leader().await?;
        let servers = Directory::of(cluster.inner()).of_region(None);

        // With the same token, a repeated call starts no second job.
        let token = &uuid::Uuid::new_v4().to_string();
        let dispatch =
            |api: Api| async move { api.dispatch_job(self.id(), meta, payload, token).await };
        let id = servers.ask_leader(dispatch).await.map_err(Failure::input)?;
        let ended = eventually(self.timeout, INTERVAL, &id, || async {
            let look = look_at_dispatched(&servers, &id).await;
            look.unwrap_or_else(|error| Look::failed(&error))
        })
        .await;

        let output = self.of_job(&id).all_logs().await;
        let Err(error) = ended else {
            return output;
        };
        let mut message = error.to_string();
        if let Some(reasons) = allocations::reasons(&servers, &id).await {
            message.push_str(&format!("; {reasons}"));
        }
        Err(self.failure(format!("{message}\n{}", output.unwrap_or_default())))
    }
}
