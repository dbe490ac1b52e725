//! A reaper inside a container is killed with that container, e.g. at the end of a CI job. So it has a deputy on the
//! engine's machine, which removes the cluster when the reaper's connection ends.

use super::ClusterRecord;
use super::relay::{self, Error};
use crate::docker::{AgentRuntime, ContainerPlan, ExecStream, labels};
use crate::engine::BUILT_IN;

/// Starts the deputy for a cluster that has a relay. It removes the cluster when the result is dropped.
pub(crate) async fn start(
    docker: &dyn AgentRuntime,
    record: &ClusterRecord,
) -> Result<ExecStream, Error> {
    let tools = record.tools.as_ref().ok_or("no image has the tools")?;
    let socket = docker.socket().ok_or("the engine's socket is unknown")?;
    let of_cluster = docker.container(&relay::name(record)).await?.labels;
    let name = format!("rehearse-{}.deputy", record.spec.name);
    let plan = ContainerPlan {
        // The socket belongs to root.
        user: "0".to_owned(),
        engine_socket: Some(socket),
        // The container only idles. A command of `exec` learns when its caller is gone.
        ..tools.helper(name, labels::DEPUTY, &of_cluster, &["data", "keep"])
    };
    let id = docker.create_container(&plan).await?;
    docker.start_container(&id).await?;
    let command = [BUILT_IN, "docker", "reap", &record.run, &id].map(str::to_owned);
    Ok(docker.exec_stream(&id, &command).await?)
}
