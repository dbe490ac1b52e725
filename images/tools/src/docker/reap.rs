//! `docker reap RUN CONTAINER` waits until its input ends. Then it removes all objects of the run, and last its own
//! container. What it cannot remove keeps its labels for a sweep.

use std::io;
use std::path::Path;
use std::time::Duration;

use axum::http::Method;
use rehearse_jobspec::clock;
use serde_json::{Value, json};

use super::{ENGINE_SOCKET, Engine, EngineError, RUN};
use crate::cloud::sign::escaped;

/// Docker completes the requests of a killed process, so objects may appear late.
const ROUNDS: usize = 3;
const BETWEEN_ROUNDS: Duration = Duration::from_secs(2);

pub(super) async fn run(run: &str, own_container: &str) -> io::Result<()> {
    io::copy(&mut io::stdin(), &mut io::sink())?;
    let reaped = reap(&Engine::at(Path::new(ENGINE_SOCKET)), run, own_container).await;
    reaped.map_err(io::Error::other)
}

async fn reap(engine: &Engine, run: &str, own_container: &str) -> Result<(), EngineError> {
    let own = format!("/containers/{own_container}/json");
    let own = engine.ask(Method::GET, &own, None).await?;
    let filters = escaped(&json!({ "label": [format!("{RUN}={run}")] }).to_string());
    for round in 0..ROUNDS {
        if round > 0 {
            clock::sleep(BETWEEN_ROUNDS).await;
        }
        let containers = format!("/containers/json?all=1&filters={filters}");
        let containers = engine.ask(Method::GET, &containers, None).await?;
        // One by one, because Docker may miscount containers that leave a network at the same time.
        for id in values_of(&containers, "Id") {
            if id != own["Id"] {
                remove(engine, "containers", id).await;
            }
        }
        let networks = format!("/networks?filters={filters}");
        for id in values_of(&engine.ask(Method::GET, &networks, None).await?, "Id") {
            remove(engine, "networks", id).await;
        }
        let volumes = format!("/volumes?filters={filters}");
        let volumes = engine.ask(Method::GET, &volumes, None).await?;
        for name in values_of(&volumes["Volumes"], "Name") {
            remove(engine, "volumes", name).await;
        }
    }
    remove(engine, "containers", own_container).await;
    Ok(())
}

fn values_of<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    let items = list.as_array().into_iter().flatten();
    items.filter_map(|item| item[field].as_str()).collect()
}

async fn remove(engine: &Engine, kind: &str, id: &str) {
    let path = format!("/{kind}/{id}?force=1&v=1");
    // The next round tries again.
    drop(engine.ask(Method::DELETE, &path, None).await);
}
