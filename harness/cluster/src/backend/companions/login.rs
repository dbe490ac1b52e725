//! Tries whether a task can use Consul and Vault with the user's settings. A client reports both as found even if they
//! refuse all of its tasks.

use serde_json::{Value, json};

use super::{CompanionError, LOOK_AGAIN};
use crate::backend::DockerCluster;
use crate::companion::Product;
use crate::engine::BUILT_IN;
use crate::nomad::Api;
use crate::poll::{Look, eventually};

const JOB: &str = "rehearse-login";

impl DockerCluster {
    /// Runs one task, if `--set` has changed how Nomad uses this program.
    pub(super) async fn try_login(&self, product: Product) -> Result<(), CompanionError> {
        let spec = &self.record.spec;
        let prefix = format!("{}.", product.command());
        let keys: Vec<String> = spec
            .set
            .keys()
            .filter(|key| key.starts_with(&prefix))
            .cloned()
            .collect();
        if keys.is_empty() || self.first(product).is_none() {
            return Ok(());
        }
        let ran = self.run_task(&self.first_api(), product).await;
        ran.map_err(|source| CompanionError::Login {
            product,
            keys,
            source,
        })
    }

    async fn run_task(
        &self,
        api: &Api,
        product: Product,
    ) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        let Some(node) = api.nodes().await?.pop() else {
            return Ok(());
        };
        let group = json!({
            "Name": "login",
            "RestartPolicy": { "Attempts": 0, "Mode": "fail" },
            "ReschedulePolicy": { "Attempts": 0 },
            "Consul": (product == Product::Consul).then(|| json!({})),
            "Tasks": [task(product)],
        });
        let job = json!({ "ID": JOB, "Type": "batch", "Datacenters": [node.datacenter], "NodePool": node.node_pool, "TaskGroups": [group] });
        api.register(&job).await?;
        let within = self.stored.within;
        eventually(within, LOOK_AGAIN, "the end of a test task", || {
            outcome(api)
        })
        .await??;
        Ok(api.purge_job(JOB, within).await?)
    }
}

fn task(product: Product) -> Value {
    let mut task = json!({
        "Name": "login",
        "Driver": "raw_exec",
        "Config": { "command": BUILT_IN, "args": ["workload", "-exit", "0"] },
        "Resources": { "CPU": 20, "MemoryMB": 32 },
    });
    if product == Product::Vault {
        task["Vault"] = json!({});
    } else {
        task["Services"] = json!([{ "Name": JOB }]);
        task["Templates"] =
            json!([{ "DestPath": "local/key", "EmbeddedTmpl": "{{ keyExists \"login\" }}" }]);
    }
    task
}

async fn outcome(api: &Api) -> Look<Result<(), String>> {
    let allocation = match api.job_allocations(JOB).await.map(|mut all| all.pop()) {
        Ok(Some(alloc)) => alloc,
        Ok(None) => return Look::NotYet("no client takes it".to_owned()),
        Err(error) => return Look::NotYet(error.to_string()),
    };
    let events = allocation
        .task_states
        .values()
        .flat_map(|task| &task.events);
    let events =
        events.filter(|event| !["Received", "Task Setup"].contains(&event.event_type.as_str()));
    let events: Vec<String> = events
        .map(|event| Vec::from_iter(event.display_message.split_whitespace()).join(" "))
        .collect();
    match allocation.client_status.as_str() {
        "complete" => Look::Done(Ok(())),
        "failed" => Look::Done(Err(events.join("; "))),
        status => Look::NotYet(events.last().map_or(status, String::as_str).to_owned()),
    }
}
