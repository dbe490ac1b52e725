//! `system/*`: garbage collection and job summaries.

use axum::Router;

use super::call::Call;
use super::context::Context;
use super::reply::{self, Reply};
use super::write;
use crate::leader::{Age, garbage};

pub(crate) fn routes() -> Router<Context> {
    Router::new()
        .route("/v1/system/gc", write(collect))
        .route("/v1/system/reconcile/summaries", write(reconcile))
}

/// Removes everything that has ended, no matter how old it is.
async fn collect(call: Call) -> Reply {
    call.demand_management()?;
    if let Some(command) = garbage(&call.state(), Age::Any) {
        call.propose(command).await?;
    }
    Ok(reply::empty())
}

/// Summaries are computed for each request, so there is nothing to correct.
async fn reconcile(call: Call) -> Reply {
    call.demand_management()?;
    Ok(reply::empty())
}
