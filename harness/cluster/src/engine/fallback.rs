//! The base image for a machine that cannot supply a C library or a shell for Linux containers: macOS, and for
//! HashiCorp's releases also Alpine and NixOS.

use std::path::Path;

use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{Arch, Pull};

use super::assembly::{self, BUILT_IN};
use super::gateway::PackageGateway;
use super::{EngineContext, EngineError, ProgramProvider, image};
use crate::docker::ImageFacts;
use crate::docker::archive::ImageRecipe;

/// About 30 MB. Debian does not change a tag with a date.
const IMAGE: &str = "debian:trixie-20251117-slim";

/// Returns the image, if the engine has it or may pull it. `missing` is what this machine lacks.
pub(super) async fn base(
    context: &EngineContext<'_>,
    missing: &str,
) -> Result<Option<ImageFacts>, EngineError> {
    let found = match context.pull {
        Pull::Never => context.docker.image(IMAGE).await?,
        _ => match image::get_image(context, IMAGE).await {
            Err(EngineError::Pull { .. } | EngineError::ImageArch { .. }) => None,
            found => Some(found?),
        },
    };
    let found = found.filter(|image| image.arch == context.arch.to_string());
    context.progress.note(match found {
        Some(_) => format!("this machine has no {missing} for the containers, so they are based on `{IMAGE}`"),
        None => format!(
            "this machine has no {missing} for the containers, and `{IMAGE}` was not pulled: {} names another image",
            UserOption::BaseImage
        ),
    });
    // Under emulation, apt would take many minutes.
    if found.is_some() && context.pull != Pull::Never && Arch::host() == Some(context.arch) {
        return Ok(Box::pin(with_usual_programs(context)).await.or(found));
    }
    Ok(found)
}

/// Returns the image with the programs that scripts and jobs expect, if they can be downloaded.
async fn with_usual_programs(context: &EngineContext<'_>) -> Option<ImageFacts> {
    let script =
        "apt-get update; apt-get install -y --no-install-recommends curl jq openssl procps unzip";
    let gateway = PackageGateway::new(&[], None, &context.environment.cache_root).ok()?;
    let supply = ProgramProvider::new(context.environment, context.docker, context.progress);
    let run = uuid::Uuid::new_v4().simple().to_string();
    match supply
        .with_packages(IMAGE, context.arch, script, &gateway, &run)
        .await
    {
        Ok(name) => context.docker.image(&name).await.ok()?,
        Err(error) => {
            context.progress.note(error);
            None
        }
    }
}

/// Adds the built-in program. It brings its libraries, unless they would mix with those of the image.
pub(super) fn add_built_in(
    recipe: &mut ImageRecipe,
    context: &EngineContext<'_>,
    program: &Path,
) -> Result<(), EngineError> {
    let elf = assembly::check_program(context, program)?;
    assembly::add_built_in_without_libraries(recipe, program);
    if elf.interpreter.as_deref().is_none_or(is_loader_of_image) {
        Ok(())
    } else {
        assembly::add_program(recipe, BUILT_IN, program, &elf)
    }
}

fn is_loader_of_image(loader: &Path) -> bool {
    let is_musl = loader.to_string_lossy().contains("ld-musl");
    !is_musl && (loader.starts_with("/lib") || loader.starts_with("/lib64"))
}
