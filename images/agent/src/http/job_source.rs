//! `job/:id/submission`: the job file from which a version of a job was created.

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use rehearse_jobspec::types::JobSubmission;
use serde_json::json;

use super::call::Call;
use super::context::Context;
use super::reply::{ApiError, Reply};

/// The maximum size of a stored source in bytes, including flags and variables. In Nomad, it is
/// `server.job_max_source_size` with a default of 1 MB; here it is fixed.
const SOURCE_MAX: usize = 1_000_000;

pub(crate) fn routes() -> Router<Context> {
    Router::new().route("/v1/job/{id}/submission", get(read))
}

async fn read(call: Call, Path(id): Path<String>) -> Reply {
    let version: Option<u64> = call.parameter("version").and_then(|text| text.parse().ok());
    let unreadable = || ApiError::bad("Unable to parse job submission version parameter");
    let version = version.ok_or_else(unreadable)?;
    call.demand(&call.namespace, "read-job")?;
    let index = |found: Option<&std::sync::Arc<JobSubmission>>| {
        found.map_or(0, |found| found.job_modify_index)
    };
    let (state, index) = call
        .block(|state| index(state.submission_of(&call.namespace, &id, version)))
        .await;
    match state.submission_of(&call.namespace, &id, version) {
        Some(found) => call.query(index, &json!(**found)),
        None => call.not_found(index, "job source not found"),
    }
}

/// Returns the part of a submitted source that is stored, and Nomad's warning if it is too large. The
/// job is registered anyway.
pub(super) fn stored(given: Option<JobSubmission>) -> (Option<JobSubmission>, Option<String>) {
    let Some(mut given) = given else {
        return (None, None);
    };
    let size = given.size();
    if size > SOURCE_MAX {
        let text = format!(
            "job source size of {} exceeds maximum of 1.0 MB and will be discarded",
            megabytes(size)
        );
        return (None, Some(text));
    }
    let flags = given.variable_flags.filter(|flags| !flags.is_empty());
    given.variable_flags = flags.map(|flags| {
        let lines = |(key, value): (String, String)| (key, value.replace('\n', "\\n"));
        flags.into_iter().map(lines).collect()
    });
    (Some(given), None)
}

/// Formats a size as Nomad does: with one decimal below ten.
fn megabytes(bytes: usize) -> String {
    let tenths = (bytes + 50_000) / 100_000;
    if tenths < 100 {
        format!("{}.{} MB", tenths / 10, tenths % 10)
    } else {
        format!("{} MB", (tenths + 5) / 10)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_source_is_not_stored_and_causes_a_warning() {
        let of = |size: usize| JobSubmission {
            source: "x".repeat(size),
            ..JobSubmission::default()
        };
        assert_eq!(stored(Some(of(SOURCE_MAX))), (Some(of(SOURCE_MAX)), None));
        let (none, warning) = stored(Some(of(1_240_000)));
        assert_eq!(none, None);
        let warning = warning.unwrap_or_default();
        assert!(
            warning.contains("size of 1.2 MB exceeds maximum of 1.0 MB"),
            "{warning}"
        );
        assert_eq!(megabytes(12_400_000), "12 MB");
    }
}
