//! Brings back a job that a run has replaced.

use std::time::Duration;

use rehearse_nomad::client::types::{ClientStatus, DeploymentStatus};
use rehearse_nomad::client::{Api, ApiError, Query, segment};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::{self, PollError, PollOutcome};
use serde_json::{Value, json};

use crate::probe::deployment::{lacks_healthy_canaries, needs_promotion};
use crate::probe::look::{answered, or_error};

/// How long a server may take to accept the job, and a local cluster to start it.
const WITHIN: Duration = Duration::from_secs(15);
/// How long its rollout may take on a live cluster. Nomad fails it earlier if it makes no progress.
const ROLLED_OUT_WITHIN: Duration = Duration::from_mins(15);
const INTERVAL: Duration = Duration::from_millis(200);

/// Registers a job as it was before, and waits until it runs. On a live cluster, its whole rollout must succeed. With
/// an `index`, Nomad refuses if the job has changed since.
pub(super) async fn restore_job(
    agents: &AgentDirectory,
    id: &str,
    job: &Value,
    index: Option<u64>,
    is_live: bool,
) -> Result<(), PollError> {
    let what = format!("registering `{id}`");
    let version = poll::eventually(WITHIN, INTERVAL, &what, || async {
        let registered = agents.ask(|api| async move {
            register(&api, id, job, index).await?;
            Ok(api.job(id).await?.version)
        });
        answered(registered.await)
    })
    .await?;
    let creates_other_jobs = !job["Periodic"].is_null() || !job["ParameterizedJob"].is_null();
    if creates_other_jobs || (is_live && (job["Status"] != "running" || job["Version"] == version))
    {
        return Ok(());
    }
    let within = if is_live { ROLLED_OUT_WITHIN } else { WITHIN };
    poll::eventually(within, INTERVAL, &format!("`{id}` runs"), || async {
        let look = agents.ask(|api| async move {
            if is_live {
                follow_rollout(&api, id, version).await
            } else {
                look_for_allocation(&api, id).await
            }
        });
        or_error(look.await)
    })
    .await
}

/// Registers a job together with the text of its file, if Nomad still has that.
async fn register(api: &Api, id: &str, job: &Value, index: Option<u64>) -> Result<(), ApiError> {
    let path = format!("job/{}/submission", segment(id));
    let version = Query::default().param("version", job["Version"].to_string());
    let mut body = json!({ "Job": job });
    if let Ok(submission) = api.get_value(&path, &version).await {
        body["Submission"] = submission.value;
    }
    api.register_at(body, index).await.map(drop)
}

async fn look_for_allocation(api: &Api, id: &str) -> Result<PollOutcome<()>, ApiError> {
    let allocations = api.job_allocations(id).await?;
    if allocations
        .iter()
        .any(|alloc| alloc.client_status == ClientStatus::Running)
    {
        return Ok(PollOutcome::Done(()));
    }
    Ok(PollOutcome::NotYet("no allocation is running".to_owned()))
}

/// Checks that only this version of a job runs. Promotes its canaries, which would otherwise wait forever.
async fn follow_rollout(api: &Api, id: &str, version: u64) -> Result<PollOutcome<()>, ApiError> {
    if api.job(id).await?.version != version {
        return Ok(PollOutcome::Never(
            "it was reverted or changed again".to_owned(),
        ));
    }
    // These are read first, because the scheduler creates a deployment together with its first allocations.
    let mut allocations = api.job_allocations(id).await?;
    let deployment = api.latest_deployment(id).await?;
    if let Some(deployment) = deployment.filter(|deployment| deployment.job_version == version) {
        let seen = format!("its deployment is {}", deployment.status);
        match deployment.status {
            DeploymentStatus::Successful => return Ok(PollOutcome::Done(())),
            DeploymentStatus::Failed | DeploymentStatus::Cancelled => {
                return Ok(PollOutcome::Never(seen));
            }
            _ => {}
        }
        if needs_promotion(&deployment) && !lacks_healthy_canaries(&deployment) {
            api.promote_deployment(&deployment.id).await?;
        }
        return Ok(PollOutcome::NotYet(seen));
    }
    allocations.retain(|alloc| alloc.client_status.is_active());
    if !allocations.is_empty()
        && allocations
            .iter()
            .all(|alloc| alloc.is_running() && alloc.job_version == version)
    {
        return Ok(PollOutcome::Done(()));
    }
    Ok(PollOutcome::NotYet(format!(
        "not all allocations run version {version}"
    )))
}
