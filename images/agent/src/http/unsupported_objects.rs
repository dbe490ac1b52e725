//! Objects that cannot be created here: volumes, plugins, and authentication methods. Reading them
//! works as on a Nomad without any, so that `nomad volume status` and similar commands work. Creating
//! them is not simulated.
//!
//! This also lists paths of Nomad that are not simulated, and that another route would take for an ID.

use axum::Router;
use axum::http::{Method, Uri};
use axum::routing::{MethodRouter, any, get};
use serde_json::json;

use super::acl;
use super::call::Call;
use super::context::Context;
use super::reply::{ApiError, Reply};
use crate::state::Table;

pub(crate) fn routes() -> Router<Context> {
    Router::new()
        .route("/v1/volumes", read_only(get(volumes)))
        .route("/v1/volume/csi/{id}", read_only(get(volume)))
        .route("/v1/plugins", read_only(get(plugins)))
        .route("/v1/plugin/csi/{id}", read_only(get(plugin)))
        .route("/v1/acl/auth-methods", read_only(get(auth_methods)))
        .route("/v1/acl/auth-method/{name}", read_only(get(auth_method)))
        .route("/v1/acl/binding-rules", read_only(get(binding_rules)))
        .route("/v1/acl/binding-rule/{id}", read_only(get(binding_rule)))
        .route("/v1/acl/policy/self", any(not_simulated))
        .route("/v1/acl/token/onetime", any(not_simulated))
        .route("/v1/allocation/{id}/checks", any(not_simulated))
}

/// All other methods exist in Nomad, but are not simulated.
fn read_only(reads: MethodRouter<Context>) -> MethodRouter<Context> {
    reads.fallback(not_simulated)
}

pub(super) async fn not_simulated(call: Call, method: Method, uri: Uri) -> Reply {
    // Which rights Nomad requires is not simulated either, so any token gets this answer.
    if call.acl.token().is_none() {
        call.demand(&call.namespace, "read-job")?;
    }
    let what = format!("{method} {}", uri.path());
    Err(ApiError::not_simulated(&what))
}

fn empty_list(call: &Call) -> Reply {
    call.query(call.state().index_of(Table::Jobs), &json!([]))
}

fn missing(call: &Call, text: &str) -> Reply {
    call.not_found(call.state().index_of(Table::Jobs), text)
}

async fn volumes(call: Call) -> Reply {
    call.demand_listing("list-jobs")?;
    empty_list(&call)
}

async fn volume(call: Call) -> Reply {
    call.demand(&call.namespace, "read-job")?;
    missing(&call, "volume not found")
}

async fn plugins(call: Call) -> Reply {
    call.demand_listing("list-jobs")?;
    empty_list(&call)
}

async fn plugin(call: Call) -> Reply {
    call.demand(&call.namespace, "read-job")?;
    missing(&call, "plugin not found")
}

/// This needs no token, because it is read before logging in.
async fn auth_methods(call: Call) -> Reply {
    acl::enabled(&call)?;
    empty_list(&call)
}

async fn auth_method(call: Call) -> Reply {
    acl::management(&call)?;
    missing(&call, "ACL auth-method not found")
}

async fn binding_rules(call: Call) -> Reply {
    acl::management(&call)?;
    empty_list(&call)
}

async fn binding_rule(call: Call) -> Reply {
    acl::management(&call)?;
    missing(&call, "ACL binding rule not found")
}
