//! `evaluations`, `evaluation/:id/*`.

use std::sync::Arc;

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use rehearse_jobspec::types::Evaluation;
use serde_json::json;

use super::call::Call;
use super::context::Context;
use super::listing::{Listing, PageToken, filtered};
use super::nodes::check_prefix;
use super::reply::{ApiError, Reply};
use super::shape;
use crate::state::Table;

pub(crate) fn routes() -> Router<Context> {
    Router::new()
        .route("/v1/evaluations", get(list).delete(delete))
        .route("/v1/evaluations/count", get(count))
        .route("/v1/evaluation/{id}", get(read))
        .route("/v1/evaluation/{id}/allocations", get(allocations))
}

/// Returns the evaluations that match the query.
fn chosen(call: &Call, state: &crate::state::State) -> Vec<Arc<Evaluation>> {
    let status = call.parameter("status").unwrap_or_default();
    let job = call.parameter("job").unwrap_or_default();
    let evals = state
        .evals
        .values()
        .filter(|eval| call.lists(&eval.namespace, "read-job"))
        .filter(|eval| eval.id.starts_with(&call.prefix))
        .filter(|eval| job.is_empty() || eval.job_id == job)
        .filter(|eval| status.is_empty() || json!(eval.status) == json!(status));
    evals.cloned().collect()
}

async fn list(call: Call) -> Reply {
    call.demand_listing("read-job")?;
    check_prefix(&call.prefix)?;
    let (state, index) = call.block(|state| state.index_of(Table::Evals)).await;
    let listing = Listing {
        place: |eval: &Arc<Evaluation>| PageToken::by_age(&call, eval.create_index, &eval.id),
        fields: |eval: &Arc<Evaluation>| shape::eval_fields(eval),
        stub: |eval: &Arc<Evaluation>| shape::eval(eval),
    };
    listing.reply(&call, index, chosen(&call, &state))
}

async fn delete(call: Call) -> Result<(), ApiError> {
    call.demand_management()?;
    Err(ApiError::not_simulated("DELETE /v1/evaluations"))
}

async fn count(call: Call) -> Reply {
    call.demand_listing("read-job")?;
    let (state, index) = call.block(|state| state.index_of(Table::Evals)).await;
    let chosen = chosen(&call, &state);
    let count = filtered(&call, chosen, |eval| shape::eval_fields(eval))?.len();
    call.query(index, &json!({ "Count": count }))
}

async fn read(call: Call, Path(id): Path<String>) -> Reply {
    let (state, index) = call
        .block(|state| match state.evals.get(&id) {
            Some(eval) => eval.modify_index,
            None => state.index_of(Table::Evals),
        })
        .await;
    match state.evals.get(&id) {
        Some(eval) => {
            call.demand(&eval.namespace, "read-job")?;
            let mut shown = shape::eval(eval);
            if call.flag("related") {
                shown["RelatedEvals"] = json!(related(&state, eval));
            }
            call.query(index, &shown)
        }
        None => {
            call.demand(&call.namespace, "read-job")?;
            call.not_found(index, "eval not found")
        }
    }
}

/// Returns the evaluations that caused this one or were caused by it, directly or indirectly.
fn related(state: &crate::state::State, eval: &Evaluation) -> Vec<serde_json::Value> {
    let mut seen = std::collections::BTreeSet::from([eval.id.as_str()]);
    let (mut found, mut open) = (Vec::new(), vec![eval]);
    while let Some(current) = open.pop() {
        for id in [
            &current.next_eval,
            &current.previous_eval,
            &current.blocked_eval,
        ] {
            if let Some(other) = state.evals.get(id) {
                if seen.insert(other.id.as_str()) {
                    found.push(shape::eval(other));
                    open.push(other);
                }
            }
        }
    }
    found
}

async fn allocations(call: Call, Path(id): Path<String>) -> Reply {
    call.demand(&call.namespace, "read-job")?;
    let (state, index) = call.block(|state| state.index_of(Table::Allocs)).await;
    let allocs = state.allocs.values().filter(|alloc| alloc.eval_id == id);
    let seen = allocs.filter(|alloc| call.acl.allows(&alloc.namespace, "read-job"));
    let stubs: Vec<_> = seen
        .map(|alloc| shape::alloc_stub(alloc, false, true))
        .collect();
    call.query(index, &json!(stubs))
}
