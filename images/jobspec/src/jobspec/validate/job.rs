//! Checks a job, without its groups.

use super::{Rules, Violations, conditions};
use crate::periodic::problems;
use crate::types::{Job, JobType, Parameterized};

pub(super) fn errors(job: &Job, rules: Rules<'_>) -> Violations {
    let mut found = Violations::default();
    found.push_if(job.region.is_empty(), "Missing job region");
    found.push_if(job.id.is_empty(), "Missing job ID");
    if job.id.contains(' ') {
        found.push_at("id", "Job ID contains a space");
    }
    if job.id.contains('\0') {
        found.push_at("id", "Job ID contains a null character");
    }
    found.push_if(job.name.is_empty(), "Missing job name");
    if job.name.contains('\0') {
        found.push_at("name", "Job Name contains a null character");
    }
    found.push_if(job.namespace.is_empty(), "Job must be in a namespace");
    let datacenters = job.datacenters.as_deref().unwrap_or_default();
    found.push_if(datacenters.is_empty(), "Missing job datacenters");
    if datacenters.iter().any(String::is_empty) {
        found.push_at("datacenters", "Job datacenter must be non-empty string");
    }
    found.push_if(job.task_groups.is_empty(), "Missing job task groups");
    conditions::constraints(job.constraints.as_deref(), rules, &mut found);
    conditions::affinities(job.affinities.as_deref(), job.job_type, &mut found);
    conditions::spreads(job.spreads.as_deref(), job.job_type, &mut found);
    found
}

/// Checks `periodic`, `parameterized` and `priority`, which Nomad reports after the groups.
pub(super) fn launch_errors(job: &Job) -> Violations {
    let mut found = Violations::default();
    let is_batch = matches!(job.job_type, JobType::Batch | JobType::Sysbatch);
    if let Some(periodic) = job.periodic.as_ref().filter(|periodic| periodic.enabled) {
        if !is_batch {
            let text = "Periodic can only be used with \"batch\" or \"sysbatch\" scheduler";
            found.push_at("periodic", text);
        }
        found.push_combined(Some("periodic"), problems(periodic).into_iter().collect());
    }
    if let Some(parameterized) = &job.parameterized_job {
        if !is_batch {
            let text =
                "Parameterized job can only be used with \"batch\" or \"sysbatch\" scheduler";
            found.push_at("parameterized", text);
        }
        found.push_combined(Some("parameterized"), parameterized_errors(parameterized));
    }
    if !(1..=100).contains(&job.priority) {
        found.push_at("priority", "job priority must be between [1, 100]");
    }
    found
}

fn parameterized_errors(parameterized: &Parameterized) -> Violations {
    let mut found = Violations::default();
    let payload = parameterized.payload.as_str();
    if !matches!(payload, "optional" | "required" | "forbidden") {
        let text = format!("Unknown payload requirement: {payload:?}");
        found.push_at("payload", text);
    }
    let optional: Vec<_> = parameterized.meta_optional.iter().flatten().collect();
    let required = parameterized.meta_required.iter().flatten();
    let both: Vec<_> = required
        .filter(|key| optional.contains(key))
        .cloned()
        .collect();
    found.push_if(
        !both.is_empty(),
        format!(
            "Required and optional meta keys should be disjoint. Following keys exist in both: [{}]",
            both.join(" ")
        ),
    );
    found
}
