//! `rehearse ls`.

use std::process::ExitCode;

use nomad_harness::failure::Failure;
use rehearse_cluster::docker::AgentRuntime;
use rehearse_cluster::local::{
    ClusterSummary, LifecycleError, LocalClusterState, StateRoot, SweepError, SweepResult, list,
    recreate_hint, sweep,
};

use crate::context::Context;
use crate::leftovers;
use crate::print::output::{self, OutputFormat};

/// List your clusters.
#[derive(clap::Args)]
pub struct LsArgs {}

/// Removes what killed processes left behind, then lists the clusters.
pub async fn run(_: LsArgs, context: &Context) -> Result<ExitCode, Failure> {
    let root = context.root();
    let mut clusters = Vec::new();
    for engine in context.engines().await? {
        sweep_quietly(engine.as_ref(), &root).await?;
        clusters.extend(list(engine.as_ref(), &root).await?);
    }
    clusters.sort_by(|a, b| a.name.cmp(&b.name));
    for cluster in &clusters {
        leftovers::warn(&root.cluster(&cluster.name));
    }
    if context.format == OutputFormat::Json {
        output::json(&clusters);
        return Ok(ExitCode::SUCCESS);
    }
    let mut rows = Vec::new();
    for cluster in &clusters {
        rows.push(vec![
            cluster.name.clone(),
            cluster.health.to_string(),
            cluster.agents.to_string(),
            cluster.engine.clone().unwrap_or_default(),
        ]);
    }
    if rows.is_empty() {
        output::text("no clusters");
    } else {
        output::text(&output::table(
            &["Name", "State", "Agents", "Engine"],
            &rows,
        ));
    }
    for other in clusters
        .iter()
        .filter_map(|listed| in_other_state_folder(listed, &root))
    {
        output::message(&format!("note: {other}"));
        if let Some(hint) = other.hint() {
            output::message(&format!("  hint: {hint}"));
        }
    }
    for cluster in &clusters {
        if matches!(cluster.health, LocalClusterState::Broken { .. }) {
            output::message(&format!("hint: {}", recreate_hint(&cluster.name)));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the problem of a cluster whose keys are in another state folder: other commands cannot open it.
fn in_other_state_folder(cluster: &ClusterSummary, root: &StateRoot) -> Option<LifecycleError> {
    let folder = cluster.folder.clone()?;
    (folder != root.cluster(&cluster.name).path()).then(|| LifecycleError::Elsewhere {
        name: cluster.name.clone(),
        folder,
    })
}

/// Sweeps before the list is made. Prints what was removed on standard error.
async fn sweep_quietly(docker: &dyn AgentRuntime, root: &StateRoot) -> Result<(), SweepError> {
    let SweepResult { swept, stays } = sweep(docker, root).await?;
    swept
        .iter()
        .for_each(|removed| output::message(&format!("note: {removed}")));
    for error in stays {
        match error {
            // Networks alone do no harm here. `rehearse sweep` shows how to remove them.
            SweepError::Stays {
                networks_only: true,
                ..
            } => output::message(&format!("note: {error}")),
            error => return Err(error),
        }
    }
    Ok(())
}
