//! Health checks of services that are registered with Nomad.

use std::collections::BTreeMap;
use std::fmt;

use serde::Deserialize;

use super::api::{Api, ApiError};
use super::calls::segment;
use super::types::AllocStub;

/// The last result of a health check.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct CheckResult {
    /// `success`, `failure` or `pending`.
    pub status: String,
    /// `readiness` if deployments ignore it.
    pub mode: String,
    /// Empty for a service of the group.
    pub task: String,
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
        let allocations = self.job_allocations(job).await?;
        Ok(self.failing_checks_of(&allocations, usize::MAX).await)
    }

    /// Asks no further client once it has `most` lines.
    pub(super) async fn failing_checks_of(
        &self,
        allocations: &[AllocStub],
        most: usize,
    ) -> Vec<String> {
        let mut lines = Vec::new();
        for alloc in allocations {
            if !alloc.is_running() || alloc.is_healthy() || lines.len() >= most {
                continue;
            }
            for result in self.check_results(&alloc.id).await.unwrap_or_default() {
                if result.status == "failure" {
                    lines.push(format!("`{}` is not healthy: {result}", alloc.name));
                }
            }
        }
        lines
    }

    /// Returns the last result of each check of an allocation. Nomad has this call since 1.4.
    pub async fn check_results(&self, alloc: &str) -> Result<Vec<CheckResult>, ApiError> {
        let path = format!("client/allocation/{}/checks", segment(alloc));
        let all: BTreeMap<String, CheckResult> = self.list(&path).await?;
        Ok(all.into_values().collect())
    }
}

impl fmt::Display for CheckResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "check `{}`", self.check)?;
        // By default, the name of a check contains the name of its service.
        if !self.check.contains(&self.service) {
            write!(f, " of `{}`", self.service)?;
        }
        write!(f, ": {}", self.output.trim())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_names_the_check_and_its_output() {
        let answer = r#"{"Status":"failure","Output":"nomad: Get \"http://x\": refused\n","Service":"shop","Check":"ready"}"#;
        let result: CheckResult = serde_json::from_str(answer).unwrap();
        assert_eq!(
            result.to_string(),
            r#"check `ready` of `shop`: nomad: Get "http://x": refused"#
        );
    }
}
