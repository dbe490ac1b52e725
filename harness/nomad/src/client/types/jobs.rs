//! Jobs, their versions and plans.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::status::JobStatus;

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Job {
    #[serde(rename = "ID")]
    pub id: String,
    pub name: String,
    pub namespace: String,
    #[serde(rename = "Type")]
    pub job_type: String,
    pub priority: i64,
    pub datacenters: Vec<String>,
    pub status: JobStatus,
    pub stop: bool,
    pub stable: bool,
    pub version: u64,
    pub meta: BTreeMap<String, String>,
    pub update: Option<UpdateStrategy>,
    pub task_groups: Vec<TaskGroup>,
    pub submit_time: i64,
    pub create_index: u64,
    pub modify_index: u64,
    pub job_modify_index: u64,
}

/// A group of a job.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskGroup {
    pub name: String,
    pub count: u32,
    pub update: Option<UpdateStrategy>,
    pub meta: BTreeMap<String, String>,
}

/// How new versions of a group are rolled out.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct UpdateStrategy {
    pub max_parallel: u32,
    pub min_healthy_time: i64,
    pub healthy_deadline: i64,
    pub progress_deadline: i64,
    pub canary: u32,
    pub health_check: String,
    pub auto_revert: bool,
    pub auto_promote: bool,
}

/// `GET job/:id/versions`.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct JobVersions {
    pub versions: Vec<Job>,
}

/// Reply to registering or stopping a job.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct JobRegistered {
    /// Empty for periodic and parameterized jobs.
    #[serde(rename = "EvalID")]
    pub eval_id: String,
    pub eval_create_index: u64,
    pub job_modify_index: u64,
    pub warnings: String,
    pub index: u64,
}

/// `PUT job/:id/plan`.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct JobPlan {
    pub annotations: PlanAnnotations,
    #[serde(rename = "FailedTGAllocs")]
    pub failed_tg_allocs: BTreeMap<String, serde_json::Value>,
    pub job_modify_index: u64,
    pub diff: serde_json::Value,
    pub warnings: String,
}

/// What registering a job would change.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PlanAnnotations {
    #[serde(rename = "DesiredTGUpdates")]
    pub desired_tg_updates: BTreeMap<String, DesiredUpdates>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub preempted_allocs: Vec<PreemptedAlloc>,
}

/// An allocation that would make room for a job.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PreemptedAlloc {
    pub namespace: String,
    #[serde(rename = "JobID")]
    pub job_id: String,
}

/// What registering a job would change in one group.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DesiredUpdates {
    pub ignore: u64,
    pub place: u64,
    pub migrate: u64,
    pub stop: u64,
    pub in_place_update: u64,
    pub destructive_update: u64,
    pub canary: u64,
}
