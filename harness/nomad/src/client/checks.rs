//! Health checks of services that are registered with Nomad.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::api::{Api, ApiError};
use super::calls::segment;

/// The last result of a health check.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct CheckResult {
    /// `success`, `failure` or `pending`.
    status: String,
    /// The answer, or why there was none.
    output: String,
    service: String,
    check: String,
}

impl Api {
    /// Returns a line for each health check that keeps an instance of a job unhealthy.
    ///
    /// # Errors
    /// If the job's allocations cannot be read. A client that does not answer is left out.
    pub async fn failing_checks(&self, job: &str) -> Result<Vec<String>, ApiError> {
        let mut lines = Vec::new();
        for alloc in self.job_allocations(job).await? {
            if !alloc.is_running() || alloc.is_healthy() {
                continue;
            }
            for result in self.check_results(&alloc.id).await.unwrap_or_default() {
                lines.push(describe(&alloc.name, &result));
            }
        }
        Ok(lines)
    }

    /// Returns the checks of an allocation that do not pass. Nomad has this call since 1.4.
    async fn check_results(&self, alloc: &str) -> Result<Vec<CheckResult>, ApiError> {
        let path = format!("client/allocation/{}/checks", segment(alloc));
        let all: BTreeMap<String, CheckResult> = self.list(&path).await?;
        let all = all.into_values();
        Ok(all.filter(|result| result.status == "failure").collect())
    }
}

fn describe(alloc: &str, result: &CheckResult) -> String {
    let CheckResult {
        output,
        service,
        check,
        ..
    } = result;
    // By default, the name of a check contains the name of its service.
    let of_service = if check.contains(service.as_str()) {
        String::new()
    } else {
        format!(" of `{service}`")
    };
    format!(
        "`{alloc}` is not healthy: check `{check}`{of_service}: {}",
        output.trim()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_names_the_check_and_its_output() {
        let answer = r#"{"Status":"failure","Output":"nomad: Get \"http://x\": refused\n","Service":"shop","Check":"ready"}"#;
        let result: CheckResult = serde_json::from_str(answer).unwrap();
        assert_eq!(
            describe("shop.web[0]", &result),
            r#"`shop.web[0]` is not healthy: check `ready` of `shop`: nomad: Get "http://x": refused"#
        );
    }
}
