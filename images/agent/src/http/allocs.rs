//! `allocations`, `allocation/:id/*`.

use std::sync::Arc;

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use rehearse_jobspec::clock;
use rehearse_jobspec::types::{Allocation, DesiredTransition, EvalTrigger};
use serde_json::json;

use super::call::Call;
use super::context::Context;
use super::listing::{Listing, PageToken};
use super::nodes::check_prefix;
use super::reply::{ApiError, Reply};
use super::{job_writes, shape, write};
use crate::leader::new_eval;
use crate::state::{Command, Table};

pub(crate) fn routes() -> Router<Context> {
    Router::new()
        .route("/v1/allocations", get(list))
        .route("/v1/allocation/{id}", get(read))
        .route("/v1/allocation/{id}/stop", write(stop))
}

async fn list(call: Call) -> Reply {
    call.demand_listing("read-job")?;
    check_prefix(&call.prefix)?;
    let (state, index) = call.block(|state| state.index_of(Table::Allocs)).await;
    let resources = call.flag("resources");
    let task_states = call.parameter("task_states") != Some("false");
    let allocs = state.allocs.values();
    let listed = allocs
        .filter(|alloc| call.lists(&alloc.namespace, "read-job"))
        .filter(|alloc| alloc.id.starts_with(&call.prefix));
    let listing = Listing {
        place: |alloc: &Arc<Allocation>| PageToken::by_age(&call, alloc.create_index, &alloc.id),
        fields: |alloc: &Arc<Allocation>| shape::alloc_fields(alloc),
        stub: |alloc: &Arc<Allocation>| shape::alloc_stub(alloc, resources, task_states),
    };
    listing.reply(&call, index, listed.cloned().collect())
}

async fn read(call: Call, Path(id): Path<String>) -> Reply {
    let (state, index) = call
        .block(|state| match state.allocs.get(&id) {
            Some(alloc) => alloc.modify_index,
            None => state.index_of(Table::Allocs),
        })
        .await;
    match state.allocs.get(&id) {
        Some(alloc) => {
            call.demand(&alloc.namespace, "read-job")?;
            call.query(index, &shape::alloc(alloc))
        }
        None => {
            call.demand(&call.namespace, "read-job")?;
            call.not_found(index, "alloc not found")
        }
    }
}

/// Asks the scheduler to move the allocation to another node.
async fn stop(call: Call, Path(id): Path<String>) -> Reply {
    let state = call.state();
    let Some(alloc) = state.allocs.get(&id) else {
        call.demand(&call.namespace, "alloc-lifecycle")?;
        return Err(ApiError::missing("allocation not found"));
    };
    call.demand(&alloc.namespace, "alloc-lifecycle")?;
    let now = clock::now();
    let Some(job) = state.job(&alloc.namespace, &alloc.job_id) else {
        return Err(ApiError::missing("job not found"));
    };
    job_writes::refuse_to_skip_delays(&call, job)?;
    let eval = new_eval(job, EvalTrigger::AllocStop, now);
    let transition = DesiredTransition {
        migrate: Some(true),
        ..DesiredTransition::default()
    };
    let eval_id = eval.id.clone();
    let command = Command::AllocTransition {
        ids: vec![id],
        transition,
        evals: vec![eval],
        now,
    };
    let applied = call.propose(command).await?;
    let value = json!({ "EvalID": eval_id, "Index": applied.index });
    call.written(applied.index, &value)
}
