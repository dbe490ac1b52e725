//! Tests on a small cluster what only real packets can show: that faults block them, and how tasks are reached.

use std::sync::Arc;

use futures::future::BoxFuture;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::spec::{Arch, ClusterSpec, HTTP_PORT};
use rehearse_nomad::target::{LocalTarget as _, Target as _, Traffic, Way};

use super::DoctorFinding;
use crate::docker::AgentRuntime;
use crate::engine::{BUILT_IN, EngineRequest};
use crate::local::{ClusterRequest, LocalCluster, UpError};
use crate::progress::ProgressReporter;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// Starts a cluster with two simulated agents, tests its network, and removes it. Returns `None` if it was interrupted.
pub async fn test_network(
    environment: &Environment,
    docker: Arc<dyn AgentRuntime>,
    interrupt: BoxFuture<'_, ()>,
) -> Option<Vec<DoctorFinding>> {
    let arch = docker
        .facts()
        .await
        .ok()
        .and_then(|facts| facts.arch.parse().ok());
    let mut spec = ClusterSpec::new(
        format!("doctor-{}", std::process::id()),
        arch.unwrap_or(Arch::Amd64),
    );
    (spec.servers, spec.clients) = (1, 1);
    let mut request = ClusterRequest::new(spec, EngineRequest::simulator());
    request.ephemeral = true;
    let silent = ProgressReporter::silent();
    let cluster = match request.start(environment, docker, &silent, interrupt).await {
        Ok(cluster) => cluster,
        Err(UpError::Interrupted { .. }) => return None,
        Err(error) => {
            let found = format!("not tried: {}", with_causes(&error));
            return Some(vec![
                DoctorFinding::warn("faults", found)
                    .cost("it is unknown whether network faults work"),
            ]);
        }
    };
    let faults = match test_faults(&cluster).await {
        Ok(()) => DoctorFinding::ok("faults", "packets are rejected in both directions"),
        Err(error) => DoctorFinding::warn("faults", with_causes(error.as_ref()))
            .cost("scenarios with network faults are skipped or inconclusive"),
    };
    let tasks = match test_way_to_tasks(&cluster).await {
        Ok(way) => DoctorFinding::ok("tasks", way),
        Err(error) => {
            DoctorFinding::warn("tasks", format!("containers cannot be reached: {error}"))
                .cost("scenarios that send requests to tasks do not pass")
        }
    };
    let proxy = match (cluster.own_failure().await, &cluster.record().no_containers) {
        (Some(end), _) => {
            DoctorFinding::fail("docker-proxy", end).cost("jobs with containers cannot run")
        }
        (None, Some(why)) => DoctorFinding::warn("docker-proxy", why.to_string())
            .cost("jobs with containers cannot run"),
        (None, None) => DoctorFinding::ok(
            "docker-proxy",
            "it runs, and reaches the engine for the driver `docker`",
        ),
    };
    // The next sweep removes what is left.
    drop(cluster.tear_down(&silent).await);
    Some(vec![faults, tasks, proxy])
}

/// A connection needs both directions, so it must fail if either one is blocked.
async fn test_faults(cluster: &LocalCluster) -> Result<(), Error> {
    let [server, client] = cluster.agents() else {
        unreachable!("the cluster has two agents");
    };
    let reach = [
        BUILT_IN,
        "net",
        "reach",
        &format!("{}:{HTTP_PORT}", server.address),
    ]
    .map(str::to_owned);
    let connects = async || {
        let output = cluster.exec(&client.name, &reach).await?;
        Ok::<_, Error>(output.text.trim().ends_with(" open"))
    };
    for (way, packets) in [(Way::In, "incoming"), (Way::Out, "outgoing")] {
        if !connects().await? {
            return Err("containers do not reach each other".into());
        }
        cluster
            .block(
                &server.name,
                std::slice::from_ref(&client.name),
                way,
                Traffic::All,
            )
            .await?;
        if connects().await? {
            return Err(format!("{packets} packets pass, although they are blocked").into());
        }
        cluster.heal(&server.name).await?;
    }
    Ok(())
}

async fn test_way_to_tasks(cluster: &LocalCluster) -> Result<&'static str, Error> {
    let agents = rehearse_nomad::directory::AgentDirectory::of(cluster);
    let address = (agents.all()[0].info.address, HTTP_PORT).into();
    let connect = async {
        match agents.relay() {
            Some(relay) => relay
                .connect(address)
                .await
                .map(|_| "reached through a relay: there is no route to containers"),
            None => tokio::net::TcpStream::connect(address)
                .await
                .map(|_| "reached directly"),
        }
    };
    Ok(tokio::time::timeout(std::time::Duration::from_secs(5), connect).await??)
}
