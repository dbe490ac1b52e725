//! `services`, `service/:name`, and the services of a job and of an allocation. They are registered by
//! allocations with `provider = "nomad"`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::Router;
use axum::extract::Path;
use axum::routing::{delete, get};
use rehearse_jobspec::types::ServiceInstance;
use serde_json::json;

use super::call::Call;
use super::context::Context;
use super::listing::{Listing, PageToken};
use super::reply::{ApiError, Reply};
use crate::state::{Command, Table};

pub(crate) fn routes() -> Router<Context> {
    Router::new()
        .route("/v1/job/{id}/services", get(job_services))
        .route("/v1/allocation/{id}/services", get(alloc_services))
        .route("/v1/services", get(list))
        .route("/v1/service/{name}", get(read))
        .route("/v1/service/{name}/{id}", delete(remove))
}

async fn list(call: Call) -> Reply {
    call.demand_listing("read-job")?;
    let (state, index) = call.block(|state| state.index_of(Table::Services)).await;
    let mut namespaces = BTreeMap::<&str, BTreeMap<&str, BTreeSet<&str>>>::new();
    let seen = state.services.values();
    for service in seen.filter(|service| call.lists(&service.namespace, "read-job")) {
        let named = namespaces.entry(&service.namespace).or_default();
        let tags = named.entry(&service.service_name).or_default();
        tags.extend(service.tags.iter().flatten().map(String::as_str));
    }
    let shown: Vec<_> = namespaces
        .into_iter()
        .map(|(namespace, services)| {
            let services: Vec<_> = services
                .into_iter()
                .map(|(name, tags)| json!({ "ServiceName": name, "Tags": tags }))
                .collect();
            json!({ "Namespace": namespace, "Services": services })
        })
        .collect();
    call.query(index, &json!(shown))
}

async fn read(call: Call, Path(name): Path<String>) -> Reply {
    call.demand(&call.namespace, "read-job")?;
    call.refuse_parameters(&["choose"])?;
    let (state, index) = call.block(|state| state.index_of(Table::Services)).await;
    let services = state.services.values();
    let found = services.filter(|s| s.service_name == name && s.namespace == call.namespace);
    let listing = Listing {
        place: |s: &Arc<ServiceInstance>| PageToken::Named(s.id.clone()),
        fields: |s: &Arc<ServiceInstance>| json!(s),
        stub: |s: &Arc<ServiceInstance>| json!(s),
    };
    listing.reply(&call, index, found.cloned().collect())
}

async fn job_services(call: Call, Path(id): Path<String>) -> Reply {
    call.demand(&call.namespace, "read-job")?;
    let (state, index) = call.block(|state| state.index_of(Table::Services)).await;
    if state.job(&call.namespace, &id).is_none() {
        return call.not_found(index, "job not found");
    }
    let services = state.services.values();
    let found: Vec<_> = services
        .filter(|s| s.job_id == id && s.namespace == call.namespace)
        .collect();
    call.query(index, &json!(found))
}

async fn alloc_services(call: Call, Path(id): Path<String>) -> Reply {
    let (state, index) = call.block(|state| state.index_of(Table::Services)).await;
    let alloc = state.allocs.get(&id);
    let namespace = alloc.map_or(&call.namespace, |alloc| &alloc.namespace);
    call.demand(namespace, "read-job")?;
    if alloc.is_none() {
        return call.not_found(index, "alloc not found");
    }
    let services = state.services.values();
    let found: Vec<_> = services.filter(|s| s.alloc_id == id).collect();
    call.query(index, &json!(found))
}

async fn remove(call: Call, Path((name, id)): Path<(String, String)>) -> Reply {
    call.demand(&call.namespace, "submit-job")?;
    let state = call.state();
    let known = state.services.get(&id);
    if known.is_none_or(|s| s.service_name != name || s.namespace != call.namespace) {
        return Err(ApiError::missing("service registration not found"));
    }
    let ids = vec![id];
    let applied = call.propose(Command::ServiceDelete { ids }).await?;
    Ok(call.nothing_written(applied.index))
}
