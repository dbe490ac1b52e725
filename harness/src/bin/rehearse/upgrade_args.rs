//! The options of `run` that describe the cluster which is to be upgraded.

use std::path::{Path, PathBuf};

use nomad_harness::boot::from_terraform::{Draft, FromOptions};
use nomad_harness::causes::with_causes;
use nomad_harness::failure::Failure;
use nomad_harness::runner::AgentFiles;
use nomad_harness::target::docker::snapshot::Snapshot;

use crate::context::Context;
use crate::values::ValueArgs;

#[derive(clap::Args)]
pub struct UpgradeArgs {
    /// Give the state in this file of `nomad operator snapshot save` to scenarios without clients, e.g. `cluster-upgrade`.
    #[arg(long, value_name = "FILE", conflicts_with = "on")]
    pub snapshot: Option<PathBuf>,
    /// For `cluster-upgrade`: the file or folder that one of your agents gets as `-config`. May be repeated.
    #[arg(long, value_name = "PATH")]
    agent_config: Vec<PathBuf>,
    /// For `cluster-upgrade`: take the agents' files from this Terraform configuration.
    #[arg(long, value_name = "DIR", hide_short_help = true)]
    from: Option<PathBuf>,
}

pub fn read_snapshot(path: &Path) -> Result<Snapshot, Failure> {
    Snapshot::read(path).map_err(|error| {
        Failure::input(with_causes(&error)).hint("nomad operator snapshot save FILE")
    })
}

impl UpgradeArgs {
    pub async fn agent_files(&self, context: &Context) -> Result<Vec<AgentFiles>, Failure> {
        let mut all = Vec::new();
        for path in &self.agent_config {
            let name = path.display().to_string();
            let files = read_files(path)
                .map_err(|error| Failure::input(format!("cannot read `{name}`: {error}")))?;
            all.push(AgentFiles { name, files });
        }
        if let Some(dir) = &self.from {
            all.extend(of_machines(dir, context).await?);
        }
        Ok(all)
    }
}

fn read_files(path: &Path) -> std::io::Result<Vec<(String, String)>> {
    let mut paths = vec![path.to_owned()];
    if path.is_dir() {
        paths = path
            .read_dir()?
            .map(|entry| entry.map(|one| one.path()))
            .collect::<Result<_, _>>()?;
        paths.retain(|one| {
            one.extension()
                .is_some_and(|end| end == "hcl" || end == "json")
        });
        paths.sort();
    }
    if paths.is_empty() {
        return Err(std::io::Error::other("it has no `.hcl` or `.json` file"));
    }
    paths
        .iter()
        .map(|one| {
            Ok((
                one.display().to_string(),
                nomad_harness::terraform::source::read_text(one)?,
            ))
        })
        .collect()
}

async fn of_machines(dir: &Path, context: &Context) -> Result<Vec<AgentFiles>, Failure> {
    let values = ValueArgs::default();
    // Here, `--var` is for scenarios.
    let (configuration, aws, notes) = values
        .read_counted(dir, false)
        .map_err(|failure| failure.hint("export TF_VAR_NAME=VALUE    # if a value is missing"))?;
    let options = FromOptions {
        dir,
        inputs: values.inputs_for_placeholders(dir)?,
        leave_out: &[],
        only_region: None,
        open_ports: true,
        static_join: true,
        allow_failed_boot: true,
        has_consul: false,
    };
    let mut draft = Draft::new(configuration, aws, notes, options)?;
    let (mut results, docker) = (draft.results(None), context.docker().await?);
    let booted = crate::user_data::read_agent_files(
        draft.machines(),
        dir,
        &mut results,
        docker.as_ref(),
        context,
    )
    .await?;
    let all: Vec<_> = booted
        .agent_files()
        .map(|(name, files)| AgentFiles { name, files })
        .collect();
    match all.is_empty() {
        true => Err(Failure::input(format!(
            "the user data of `{}` writes no files for an agent here",
            dir.display()
        ))
        .hint("--agent-config PATH")),
        false => Ok(all),
    }
}
