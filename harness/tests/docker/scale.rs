//! How fast a simulated cluster starts jobs, and how much memory a large one needs. The scenario
//! `thousand-dispatches` measures a thousand dispatched jobs.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use bollard::query_parameters::StatsOptionsBuilder;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use rehearse_cluster::docker::labels;
use rehearse_nomad::client::types::ClientStatus;
use rehearse_nomad::client::{Api, Query};
use rehearse_nomad::poll::{PollOutcome, eventually, throughout};
use serde_json::{Value, json};

use super::Sandbox;

crate::tests! {
    a_registered_job_runs_within_300_ms: [Nightly, Docker], // measures speed
    a_hundred_clients_keep_their_heartbeats: [Nightly, Docker], // 103 agents need an optimised build, or more than two cores
}

/// Maximum time from a registration to a running allocation.
const RUNNING_MAX: Duration = Duration::from_millis(300);
const ROUNDS: usize = 9;

/// A service with one task.
fn small(id: &str) -> Value {
    json!({
        "ID": id, "Name": id, "Type": "service", "Datacenters": ["dc1"],
        "TaskGroups": [{ "Name": "web", "Count": 1, "Tasks": [{
            "Name": "main", "Driver": "raw_exec",
            "Config": {
                "command": "/usr/local/bin/rehearse-agent",
                "args": ["workload", "-start-delay", "10m"],
            },
            "Resources": { "CPU": 20, "MemoryMB": 16 },
        }] }],
    })
}

async fn a_registered_job_runs_within_300_ms() {
    let sandbox = Sandbox::new().await;
    let cluster = sandbox.builder().start().await.unwrap();
    let leader = cluster.leader().await.unwrap();
    let api = leader.api();
    let mut took = Vec::new();
    for round in 0..ROUNDS {
        let id = format!("soon-{round}");
        let began = Instant::now();
        api.register(&small(&id)).await.unwrap();
        let running = || async {
            match api.job_allocations(&id).await {
                Ok(allocs)
                    if allocs
                        .iter()
                        .any(|a| a.client_status == ClientStatus::Running) =>
                {
                    PollOutcome::Done(())
                }
                Ok(allocs) => PollOutcome::NotYet(format!("{} allocations", allocs.len())),
                Err(error) => PollOutcome::failed(&error),
            }
        };
        let (soon, tick) = (Duration::from_secs(20), Duration::from_millis(10));
        eventually(soon, tick, "a running allocation", running)
            .await
            .unwrap();
        took.push(began.elapsed());
    }
    cluster.tear_down().await.unwrap();
    took.sort_unstable();
    let median = took[ROUNDS / 2];
    eprintln!("from registration to running: {took:.0?}");
    assert!(
        median <= RUNNING_MAX,
        "the median is {median:?}: {took:.0?}"
    );
}

const CLIENTS: u16 = 100;
/// With this many nodes, Nomad expects a heartbeat every 10 to 20 s, and waits as long again. So a missed heartbeat
/// is noticed within this time.
const WATCHED: Duration = Duration::from_secs(120);
/// Maximum memory of all agents, for a release build.
const MEMORY_MAX: u64 = 2560 << 20;

/// Returns the status of every node, and the index of its last change.
async fn nodes(api: &Api) -> Result<BTreeMap<String, (String, u64)>, String> {
    let nodes = api.get_value("nodes", &Query::default()).await;
    let nodes = nodes.map_err(|error| error.to_string())?.value;
    let nodes = nodes.as_array().into_iter().flatten();
    let one = |node: &Value| {
        let text = |key: &str| node[key].as_str().unwrap_or_default().to_owned();
        let index = node["ModifyIndex"].as_u64().unwrap_or(0);
        (text("Name"), (text("Status"), index))
    };
    Ok(nodes.map(one).collect())
}

/// Returns the memory of the cluster's containers, without caches.
async fn memory(sandbox: &Sandbox, cluster: &str) -> u64 {
    let filter = [(labels::CLUSTER, Some(cluster))];
    let containers = sandbox.docker.containers(&filter).await.unwrap();
    let engine = bollard::Docker::connect_with_defaults().unwrap();
    let once = StatsOptionsBuilder::new().stream(false).one_shot(true);
    let once = once.build();
    let held = stream::iter(containers)
        .map(|container| {
            let mut stats = Box::pin(engine.stats(&container.id, Some(once.clone())));
            async move { stats.try_next().await }
        })
        .buffer_unordered(8)
        .map(|found| {
            let found = found.unwrap().and_then(|stats| stats.memory_stats);
            let parts = found.and_then(|memory| memory.stats).unwrap_or_default();
            // cgroup v1 and v2 have different names for it.
            let own = parts.get("total_rss").or_else(|| parts.get("anon"));
            *own.expect("the engine counts memory")
        });
    held.fold(0, async |sum, one| sum + one).await
}

async fn a_hundred_clients_keep_their_heartbeats() {
    let sandbox = Sandbox::new().await;
    let builder = sandbox.builder().clients(CLIENTS);
    let began = Instant::now();
    let cluster = builder
        .timeout(Duration::from_mins(5))
        .start()
        .await
        .unwrap();
    let up = began.elapsed();
    let api = cluster.leader().await.unwrap().api();
    let first = nodes(&api).await.unwrap();
    assert_eq!(first.len(), usize::from(CLIENTS));
    let unready = first.values().filter(|(status, _)| status != "ready");
    assert_eq!(unready.count(), 0, "{first:?}");
    let same = || async {
        let now = nodes(&api).await?;
        let other = now
            .iter()
            .filter(|(name, node)| first.get(*name) != Some(node));
        let other: Vec<_> = other.collect();
        if other.is_empty() && now.len() == first.len() {
            Ok(())
        } else {
            Err(format!("{} nodes, changed: {other:?}", now.len()))
        }
    };
    let held = throughout(WATCHED, Duration::from_secs(1), "no heartbeat missed", same).await;
    let memory = memory(&sandbox, cluster.name()).await;
    cluster.tear_down().await.unwrap();
    held.unwrap();
    eprintln!(
        "{CLIENTS} clients: up after {up:.1?}, agents hold {} MiB",
        memory >> 20
    );
    assert!(memory <= MEMORY_MAX, "{} MiB", memory >> 20);
}
