//! Work that goes on while a test blocks its own runtime.

use std::net::SocketAddr;
use std::sync::LazyLock;

use rehearse_cluster::Cluster;
use rehearse_cluster::cluster::{ClusterInternals as _, Listener};
use rehearse_cluster::local::{LocalCluster, StateRoot};
use rehearse_nomad::remedy::as_methods;
use tokio::runtime::{Builder, Runtime};

use crate::Failure;

pub(super) async fn in_background<T: Send + 'static>(
    work: impl Future<Output = Result<T, Failure>> + Send + 'static,
) -> Result<T, Failure> {
    static RUNTIME: LazyLock<std::io::Result<Runtime>> = LazyLock::new(|| {
        Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()
    });
    let runtime = RUNTIME.as_ref().map_err(Failure::environment)?;
    runtime
        .spawn(as_methods(work))
        .await
        .map_err(Failure::environment)?
}

/// Opens the cluster again, because its own connections belong to the test's runtime.
pub(super) async fn reopen(cluster: &Cluster) -> Result<LocalCluster, Failure> {
    let root = StateRoot::new(&cluster.setup().environment.state_root);
    let docker = cluster.setup().connect().await?;
    Ok(LocalCluster::open(cluster.name(), &root, docker).await?)
}

/// Returns the address of a listener. Unless the cluster has it already, `open` returns that and what keeps it running.
pub(super) async fn listen<Running: Send + 'static>(
    cluster: &Cluster,
    listener: Listener,
    open: impl Future<Output = Result<(SocketAddr, Running), Failure>> + Send + 'static,
) -> Result<SocketAddr, Failure> {
    if let Some((address, _)) = cluster.changes().listeners.get(&listener) {
        return Ok(*address);
    }
    let (address, running) = in_background(open).await?;
    let mut changes = cluster.changes();
    let entry = changes.listeners.entry(listener);
    Ok(entry.or_insert((address, Box::new(running))).0)
}
