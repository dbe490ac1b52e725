//! Submits the jobs of `--job`, and brings the copy to the state after their deployments.

use std::collections::BTreeMap;

use rehearse_job::JobName;
use rehearse_job::json::{list_mut, text};
use rehearse_nomad::client::ApiError;
use rehearse_nomad::client::types::JobPlan;
use serde_json::{Value, json};

use super::attempt::{Attempt, Shortfall};
use super::census::Census;
use super::effects::Effects;
use super::refusal::Refusal;
use super::result::{CapacityCase, CapacityEvent, EffectKind, GroupName};
use super::server::SealedServer;
use crate::step::StepError;

/// Returns what the jobs have done to the cluster, and the census with them.
pub(super) async fn submit_all(
    server: &SealedServer,
    before: &Census,
    jobs: &[Value],
) -> Result<(CapacityCase, Census), StepError> {
    let mut labels = Vec::new();
    let mut refusals = BTreeMap::new();
    for job in jobs {
        let name = JobName::new(text(job, "Namespace"), text(job, "ID"));
        let plan = submit(server, &name, job.clone()).await;
        let plan = plan.map_err(|error| rejection(&name, error))?;
        server.schedule().await?;

        for (group, metrics) in plan.failed_tg_allocs {
            let job = name.label();
            refusals.insert(GroupName { job, group }, Refusal::of(&metrics));
        }
        labels.push(name.label());
    }

    let mut attempt = Attempt::read(server, before, &[]).await?;
    attempt.down.retain(|group, _| !labels.contains(&group.job));
    let mut census = Census::take(server).await?;
    let is_new = |group: &GroupName, _: &mut Refusal| {
        labels.contains(&group.job) || !before.unplaced.contains_key(group)
    };
    refusals.extend(census.unplaced.extract_if(.., is_new));
    for (group, refusal) in refusals {
        let shortfall = Shortfall {
            instances: refusal.instances,
            refusal: Some(refusal),
        };
        attempt.down.entry(group).or_insert(shortfall);
    }

    let effects = Effects {
        census: &census,
        holds_room: false,
        may_end_batch: false,
    };
    let mut case = effects.case(CapacityEvent::Submit(labels), &[], &[attempt]);
    // A job without any node is pinned to none.
    for effect in &mut case.effects {
        if effect.kind == EffectKind::Pinned {
            effect.kind = EffectKind::Unplaced;
        }
    }
    Ok((case, census))
}

/// The copy lacks some settings of the user's servers, so a rejection may not be the job's fault.
fn rejection(job: &JobName, error: ApiError) -> StepError {
    match &error {
        ApiError::Status { body, .. } if !error.is_of_this_server() => {
            let words = Vec::from_iter(body.split_whitespace()).join(" ");
            StepError::inconclusive(format!(
                "the server with your snapshot rejects job `{}`: {words}",
                job.label()
            ))
        }
        _ => error.into(),
    }
}

/// Returns the plan for the first step of the job's deployment, which has its canaries.
async fn submit(
    server: &SealedServer,
    name: &JobName,
    mut job: Value,
) -> Result<JobPlan, ApiError> {
    let api = server.api_for(name);
    // The snapshot is of the job's region.
    job["Region"] = Value::Null;

    // One launch stands for a job that starts no instance itself.
    let launchers = ["Periodic", "ParameterizedJob"].map(|block| job[block].take());
    if launchers.iter().any(Value::is_object) {
        api.stop_job(&name.id, true).await?;
    }

    // No client could stop an old instance, or report a new one as healthy. So the old ones are purged, which is safe
    // while no evaluation is pending, and all new ones start at once.
    let plan = api.plan(&job).await?;
    let mut updates = plan.annotations.desired_tg_updates.values();
    if updates.any(|group| group.destructive_update + group.canary + group.stop > 0) {
        api.stop_job(&name.id, true).await?;
    }
    job["Update"] = Value::Null;
    if job["Type"] == "service" {
        for group in list_mut(&mut job, "TaskGroups") {
            group["Update"] = json!({ "MaxParallel": 0 });
        }
    }
    api.register(&job).await?;
    Ok(plan)
}
