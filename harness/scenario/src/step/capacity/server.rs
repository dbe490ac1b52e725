//! The sealed server that has the snapshot's state. It has a scheduler only while it is told to place work.
//!
//! To pause the evaluation broker instead can crash the server: a scheduler that waits for the end of the pause closes
//! a channel to which the broker may still send (`helper/broker/notify.go`).

use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use rehearse_job::JobName;
use rehearse_nomad::client::types::Evaluation;
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::poll::{PollOutcome, eventually};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::step::StepError;

/// For the lists and snapshots of the largest cluster, on a busy machine.
const ANSWERS_WITHIN: Duration = Duration::from_mins(5);
const SCHEDULES_WITHIN: Duration = Duration::from_mins(15);
/// How long a blocking query waits for one evaluation.
const BLOCKS_FOR: Duration = Duration::from_secs(1);
/// How many requests are sent at the same time.
pub(super) const AT_ONCE: usize = 8;

/// No answer of the server says anything about the user's cluster.
impl From<ApiError> for StepError {
    fn from(error: ApiError) -> Self {
        match error {
            // Its message quotes the response, which may be a job with its secrets.
            ApiError::Decode { call, .. } => {
                Self::inconclusive(format!("cannot read the response to {call}"))
            }
            error => Self::inconclusive(error),
        }
    }
}

pub(super) struct SealedServer {
    api: Api,
}

impl SealedServer {
    pub async fn take(api: &Api) -> Result<Self, ApiError> {
        const PATH: &str = "operator/scheduler/configuration";
        let server = Self {
            api: api.timeout(ANSWERS_WITHIN),
        };

        // The snapshot may be from a time at which the operator had paused the broker.
        let mut reply = server.api.get_value(PATH, &Query::default()).await?;
        let mut configuration = reply.value["SchedulerConfig"].take();
        configuration["PauseEvalBroker"] = false.into();
        server.put(PATH, &configuration).await?;
        Ok(server)
    }

    pub fn api(&self) -> &Api {
        &self.api
    }

    pub fn api_for(&self, job: &JobName) -> Api {
        self.api.in_namespace(&job.namespace)
    }

    async fn put(&self, path: &str, body: &Value) -> Result<(), ApiError> {
        let query = Query::default();
        self.api.put::<Value>(path, &query, body).await.map(drop)
    }

    async fn set_schedulers(&self, count: u8) -> Result<(), ApiError> {
        let workers = json!({
            "num_schedulers": count,
            "enabled_schedulers": ["service", "batch", "system", "sysbatch", "_core"],
        });
        self.put("agent/schedulers/config", &workers).await
    }

    /// Reads a list of all namespaces.
    pub async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query,
    ) -> Result<Vec<T>, ApiError> {
        self.api
            .get_list(path, &query.param("namespace", "*"))
            .await
    }

    /// Removes nodes. The scheduler takes their instances as lost.
    pub async fn purge_nodes(&self, ids: Vec<String>) -> Result<(), ApiError> {
        stream::iter(ids)
            .map(|id| async move { self.put(&format!("node/{id}/purge"), &json!({})).await })
            .buffer_unordered(AT_ONCE)
            .try_collect()
            .await
    }

    /// Works until only evaluations for a later time are left. With one scheduler, they run in a known order.
    pub async fn schedule(&self) -> Result<(), StepError> {
        self.set_schedulers(1).await?;
        let look = || async {
            match self.wait_for_last_evaluation().await {
                Ok(true) => PollOutcome::NotYet("evaluations are pending".to_owned()),
                answer => PollOutcome::Done(answer),
            }
        };
        let what = "the scheduler has processed all evaluations";
        let answer = eventually(SCHEDULES_WITHIN, Duration::ZERO, what, look).await;
        answer.map_err(StepError::inconclusive)??;
        Ok(self.set_schedulers(0).await?)
    }

    /// Returns whether one was pending.
    async fn wait_for_last_evaluation(&self) -> Result<bool, ApiError> {
        let pending = Query::default()
            .param("status", "pending")
            .param("reverse", "true");
        let newest = pending
            .clone()
            .param("namespace", "*")
            .param("per_page", "1");
        let newest = self.api.get("evaluations", &newest).await?;
        let mut all: Vec<Evaluation> = Option::unwrap_or_default(newest.value);
        if all.first().is_some_and(Evaluation::is_delayed) {
            all = self.list("evaluations", pending).await?;
        }

        let Some(last) = all.iter().find(|evaluation| !evaluation.is_delayed()) else {
            return Ok(false);
        };
        let changed = Query::default().blocking(last.modify_index, BLOCKS_FOR);
        let path = format!("evaluation/{}", last.id);
        self.api.get_value(&path, &changed).await?;
        Ok(true)
    }
}
