//! Deployments and evaluations.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

use super::status::{DeploymentStatus, EvalStatus};

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Deployment {
    #[serde(rename = "ID")]
    pub id: String,
    pub namespace: String,
    #[serde(rename = "JobID")]
    pub job_id: String,
    pub job_version: u64,
    pub job_modify_index: u64,
    pub task_groups: BTreeMap<String, DeploymentState>,
    pub status: DeploymentStatus,
    pub status_description: String,
    pub create_index: u64,
    pub modify_index: u64,
}

/// One group of a deployment.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DeploymentState {
    pub promoted: bool,
    pub placed_canaries: Vec<String>,
    pub desired_canaries: u32,
    pub desired_total: u32,
    pub placed_allocs: u32,
    pub healthy_allocs: u32,
    pub unhealthy_allocs: u32,
}

/// Reply to a change of a deployment.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DeploymentUpdate {
    #[serde(rename = "EvalID")]
    pub eval_id: String,
    pub deployment_modify_index: u64,
    pub reverted_job_version: Option<u64>,
    pub index: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Evaluation {
    #[serde(rename = "ID")]
    pub id: String,
    #[serde(rename = "Type")]
    pub eval_type: String,
    pub triggered_by: String,
    #[serde(rename = "JobID")]
    pub job_id: String,
    #[serde(rename = "DeploymentID")]
    pub deployment_id: String,
    pub status: EvalStatus,
    pub status_description: String,
    pub blocked_eval: String,
    #[serde(rename = "FailedTGAllocs")]
    pub failed_tg_allocs: BTreeMap<String, serde_json::Value>,
    pub queued_allocations: BTreeMap<String, i64>,
    pub create_index: u64,
    pub modify_index: u64,
    // A report stores evaluations without the fields below.
    #[serde(skip_serializing)]
    pub namespace: String,
    #[serde(skip_serializing)]
    pub create_time: u64,
    #[serde(skip_serializing)]
    pub wait: u64,
    #[serde(skip_serializing)]
    pub wait_until: String,
}

impl Evaluation {
    pub fn created(&self) -> SystemTime {
        UNIX_EPOCH + Duration::from_nanos(self.create_time)
    }

    /// Returns whether it waits for a retry, a reschedule delay, or for the end of `disconnect.lost_after`.
    pub fn is_delayed(&self) -> bool {
        self.wait > 0 || self.has_timer()
    }

    /// Returns whether the scheduler has created it for a later time.
    pub(crate) fn has_timer(&self) -> bool {
        // Go writes the year 1 for a time that is not set.
        !self.wait_until.is_empty() && !self.wait_until.starts_with("0001-")
    }
}
