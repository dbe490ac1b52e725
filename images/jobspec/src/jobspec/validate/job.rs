//! Checks a job, without its groups.

use super::{Findings, Rules, conditions};
use crate::types::{Job, JobType, Parameterized};

pub(super) fn errors(job: &Job, rules: Rules<'_>) -> Vec<String> {
    let mut found = Findings::default();
    found.push_if(job.region.is_empty(), "Missing job region");
    found.push_if(job.id.is_empty(), "Missing job ID");
    found.push_if(job.id.contains(' '), "Job ID contains a space");
    found.push_if(job.id.contains('\0'), "Job ID contains a null character");
    found.push_if(job.name.is_empty(), "Missing job name");
    found.push_if(
        job.name.contains('\0'),
        "Job Name contains a null character",
    );
    found.push_if(job.namespace.is_empty(), "Job must be in a namespace");
    let datacenters = job.datacenters.as_deref().unwrap_or_default();
    found.push_if(datacenters.is_empty(), "Missing job datacenters");
    found.push_if(
        datacenters.iter().any(String::is_empty),
        "Job datacenter must be non-empty string",
    );
    found.push_if(job.task_groups.is_empty(), "Missing job task groups");
    conditions::constraints(job.constraints.as_deref(), rules, &mut found);
    if job.job_type == JobType::System {
        found.push_if(
            job.affinities.is_some(),
            "System jobs may not have an affinity block",
        );
        found.push_if(
            job.spreads.is_some(),
            "System jobs may not have a spread block",
        );
    } else {
        conditions::affinities(job.affinities.as_deref(), &mut found);
        conditions::spreads(job.spreads.as_deref(), &mut found);
    }
    found.0
}

pub(super) fn priority_error(job: &Job) -> Option<String> {
    let text = "job priority must be between [1, 100]";
    (!(1..=100).contains(&job.priority)).then(|| text.to_owned())
}

/// Checks `periodic` and `parameterized`.
pub(super) fn launch_errors(job: &Job) -> Vec<String> {
    let mut found = Findings::default();
    let is_batch = matches!(job.job_type, JobType::Batch | JobType::Sysbatch);
    if let Some(periodic) = job.periodic.as_ref().filter(|periodic| periodic.enabled) {
        found.push_if(
            !is_batch,
            "Periodic can only be used with \"batch\" or \"sysbatch\" scheduler",
        );
        found.push_combined(crate::periodic::problems(periodic));
    }
    if let Some(parameterized) = &job.parameterized_job {
        found.push_if(
            !is_batch,
            "Parameterized job can only be used with \"batch\" or \"sysbatch\" scheduler",
        );
        found.push_combined(parameterized_errors(parameterized));
    }
    found.0
}

fn parameterized_errors(parameterized: &Parameterized) -> Vec<String> {
    let mut found = Findings::default();
    let payload = parameterized.payload.as_str();
    found.push_if(
        !matches!(payload, "optional" | "required" | "forbidden"),
        format!("Unknown payload requirement: {payload:?}"),
    );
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
    found.0
}
