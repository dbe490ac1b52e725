//! The options of `run` that describe the cluster which is to be upgraded.

use std::path::{Path, PathBuf};

use nomad_harness::failure::Failure;
use rehearse_cluster::local::ClusterRequest;
use rehearse_cluster::local::snapshot::Snapshot;
use rehearse_hcl::encoding::read_text;
use rehearse_scenario::runner::UserAgentConfig;

use crate::context::Context;

#[derive(clap::Args)]
pub struct UpgradeArgs {
    /// Give the state in this file of `nomad operator snapshot save` to scenarios without clients: `capacity` and `cluster-upgrade`.
    #[arg(long, value_name = "FILE", conflicts_with = "on")]
    pub snapshot: Option<PathBuf>,
    /// For `cluster-upgrade`: the file or directory that one of your agents gets as `-config`. May be repeated.
    #[arg(long, value_name = "PATH")]
    agent_config: Vec<PathBuf>,
}

/// Refuses a typed `--region` that the snapshot would replace with its own.
pub fn check_region(
    request: &ClusterRequest,
    snapshot: &Snapshot,
    context: &Context,
) -> Result<(), Failure> {
    let mut spec = request.spec.clone();
    snapshot.shape(&mut spec);
    if spec.region != request.spec.region && context.invocation.is_typed("region") {
        let problem = format!(
            "`--region` is not true of this snapshot: its region is `{}`",
            spec.region
        );
        return Err(Failure::input_line(&problem));
    }
    Ok(())
}

impl UpgradeArgs {
    pub fn agent_files(&self) -> Result<Vec<UserAgentConfig>, Failure> {
        let mut all = Vec::new();
        for path in &self.agent_config {
            let name = path.display().to_string();
            let files = read_files(path)
                .map_err(|error| Failure::input(format!("cannot read `{name}`: {error}")))?;
            all.push(UserAgentConfig { name, files });
        }
        Ok(all)
    }
}

fn read_files(path: &Path) -> std::io::Result<Vec<(String, String)>> {
    let mut paths = vec![path.to_owned()];
    if path.is_dir() {
        paths = path
            .read_dir()?
            .map(|entry| entry.map(|entry| entry.path()))
            .collect::<Result<_, _>>()?;
        paths.retain(|file| {
            file.extension()
                .is_some_and(|end| end == "hcl" || end == "json")
        });
        paths.sort();
    }
    if paths.is_empty() {
        return Err(std::io::Error::other("it has no `.hcl` or `.json` file"));
    }
    paths
        .iter()
        .map(|file| Ok((file.display().to_string(), read_text(file)?)))
        .collect()
}
