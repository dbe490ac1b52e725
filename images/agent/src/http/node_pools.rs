//! `node/pools`, `node/pool/:name`, and the nodes and jobs of a pool. Pools cannot be created here.
//! There are the built-in ones, and those of registered nodes.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use rehearse_jobspec::types::{Job, Node};
use serde_json::{Value, json};

use super::call::Call;
use super::context::Context;
use super::listing::{Listing, PageToken};
use super::reply::Reply;
use super::shape;
use super::unsupported_objects::not_simulated;
use crate::acl::Level;
use crate::state::{State, Table};

pub(crate) fn routes() -> Router<Context> {
    Router::new()
        .route("/v1/node/pools", get(list).fallback(not_simulated))
        .route("/v1/node/pool/{name}", get(read).fallback(not_simulated))
        .route("/v1/node/pool/{name}/nodes", get(nodes))
        .route("/v1/node/pool/{name}/jobs", get(jobs))
}

fn names(state: &State) -> BTreeSet<&str> {
    let mut names: BTreeSet<&str> = ["all", "default"].into();
    let used = state.nodes.values().map(|node| node.node_pool.as_str());
    names.extend(used.filter(|name| !name.is_empty()));
    names
}

fn pool(name: &str) -> Value {
    let description = match name {
        "all" => "Node pool with all nodes in the cluster.",
        "default" => "Default node pool.",
        _ => "",
    };
    json!({
        "Name": name,
        "Description": description,
        "Meta": null,
        "SchedulerConfiguration": null,
        "CreateIndex": 1,
        "ModifyIndex": 1,
    })
}

async fn list(call: Call) -> Reply {
    call.demand_node(Level::Read)?;
    let (state, index) = call.block(|state| state.index_of(Table::Nodes)).await;
    let names = names(&state).into_iter();
    let listing = Listing {
        place: |name: &&str| PageToken::Named((*name).to_owned()),
        fields: |name: &&str| pool(name),
        stub: |name: &&str| pool(name),
    };
    let listed = names.filter(|name| name.starts_with(&call.prefix));
    listing.reply(&call, index, listed.collect())
}

async fn read(call: Call, Path(name): Path<String>) -> Reply {
    call.demand_node(Level::Read)?;
    let (state, index) = call.block(|state| state.index_of(Table::Nodes)).await;
    if names(&state).contains(name.as_str()) {
        return call.query(index, &pool(&name));
    }
    call.not_found(index, "node pool not found")
}

async fn nodes(call: Call, Path(name): Path<String>) -> Reply {
    call.demand_node(Level::Read)?;
    let (state, index) = call.block(|state| state.index_of(Table::Nodes)).await;
    let resources = call.flag("resources");
    let nodes = state.nodes.values();
    let found = nodes.filter(|node| name == "all" || node.node_pool == name);
    let listing = Listing {
        place: |node: &Arc<Node>| PageToken::Named(node.id.clone()),
        fields: |node: &Arc<Node>| shape::node(node),
        stub: |node: &Arc<Node>| shape::node_stub(node, resources),
    };
    listing.reply(&call, index, found.cloned().collect())
}

async fn jobs(call: Call, Path(name): Path<String>) -> Reply {
    call.demand_node(Level::Read)?;
    call.demand_listing("list-jobs")?;
    let (state, index) = call.block(|state| state.index_of(Table::Jobs)).await;
    let jobs = state.jobs.values();
    let found = jobs
        .filter(|job| call.lists(&job.namespace, "list-jobs"))
        .filter(|job| job.node_pool == name);
    let listing = Listing {
        place: |job: &Arc<Job>| PageToken::Named(format!("{}.{}", job.namespace, job.id)),
        fields: |job: &Arc<Job>| shape::job(job),
        stub: |job: &Arc<Job>| shape::job_stub(&state, job, call.flag("meta")),
    };
    listing.reply(&call, index, found.cloned().collect())
}
