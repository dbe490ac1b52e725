//! Finds the job that a user names, in any namespace of a cluster.

use std::collections::BTreeSet;

use rehearse_job::JobName;
use rehearse_job::json::text;
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::spelling::suggest;
use serde_json::Value;

use crate::failure::Failure;

/// Returns the jobs of all namespaces.
pub async fn all_jobs(servers: &AgentDirectory) -> Result<BTreeSet<JobName>, ApiError> {
    let list = |api: Api| async move {
        api.in_namespace("*")
            .get_list("jobs", &Query::default())
            .await
    };
    let jobs: Vec<Value> = servers.ask_leader(list).await?;
    Ok(jobs
        .iter()
        .map(|job| JobName::new(text(job, "Namespace"), text(job, "ID")))
        .collect())
}

/// Returns the one job that is written as `ID` or `ID@NAMESPACE`.
pub fn find_job(written: &str, jobs: &BTreeSet<JobName>) -> Result<JobName, Failure> {
    let problem = match JobName::find(written, jobs) {
        Ok(Some(job)) => return Ok(job),
        Ok(None) => format!("no job `{written}`{}", hint_for_unknown(written, jobs)),
        Err(ambiguous) => format!("job {ambiguous}"),
    };
    Err(Failure::input_line(&problem))
}

fn hint_for_unknown(written: &str, jobs: &BTreeSet<JobName>) -> String {
    let Some((id, _)) = written.rsplit_once('@') else {
        return suggest(written, jobs.iter().map(|job| job.id.as_str()));
    };
    match jobs.iter().find(|job| job.id == id) {
        Some(job) => format!(" (did you mean `{}`?)", job.qualified()),
        None => String::new(),
    }
}
