//! `rehearse sweep`.

use std::collections::BTreeSet;
use std::process::ExitCode;

use nomad_harness::failure::Failure;
use rehearse_cluster::docker::{AgentRuntime, DockerErrorKind, labels};
use rehearse_cluster::local::{StateRoot, sweep};

use crate::context::Context;
use crate::print::output::{self, OutputFormat};

/// Remove what killed runs left behind: containers, networks, volumes, directories.
#[derive(clap::Args)]
pub struct SweepArgs {
    /// Also remove images of agents that no container uses.
    #[arg(long)]
    images: bool,
}

/// Runs the command.
pub async fn run(args: SweepArgs, context: &Context) -> Result<ExitCode, Failure> {
    let (mut swept, mut stays, mut images) = (Vec::new(), Vec::new(), Vec::new());
    for engine in context.engines().await? {
        let found = sweep(engine.as_ref(), &context.root()).await?;
        swept.extend(found.swept);
        stays.extend(found.stays);
        if args.images {
            images.extend(sweep_images(engine.as_ref(), &context.root()).await?);
        }
    }
    context.root().remove_stale_locks();
    if context.format == OutputFormat::Json {
        output::json(&serde_json::json!({ "swept": swept, "images": images }));
    } else {
        for removed in &swept {
            output::line(&removed.to_string());
        }
        for image in &images {
            output::line(&format!("removed image {image}"));
        }
        if swept.is_empty() && images.is_empty() && stays.is_empty() {
            output::text("nothing to sweep");
        }
    }
    // All errors are printed. The last one is returned, so it decides the exit code.
    let mut stays = stays.into_iter().map(Failure::from);
    let Some(last) = stays.next_back() else {
        return Ok(ExitCode::SUCCESS);
    };
    for failure in stays {
        output::failure(&failure);
    }
    Err(last)
}

async fn sweep_images(docker: &dyn AgentRuntime, root: &StateRoot) -> Result<Vec<String>, Failure> {
    // Keeps the images of all clusters: the one for an upgrade has no container yet.
    let folders = root.clusters()?.into_iter();
    let needed: BTreeSet<String> = folders
        .filter_map(|folder| folder.read().ok())
        .flat_map(|record| record.images())
        .collect();
    let mut removed = Vec::new();
    for image in docker.images(&[(labels::ORIGIN, None)]).await? {
        for tag in image
            .tags
            .into_iter()
            .filter(|tag| labels::is_own_tag(tag) && !needed.contains(tag))
        {
            match docker.remove_image(&tag).await {
                Ok(()) => removed.push(tag),
                // A container uses it.
                Err(error) if error.trouble == DockerErrorKind::Conflict => {}
                Err(error) => return Err(error.into()),
            }
        }
    }
    Ok(removed)
}
