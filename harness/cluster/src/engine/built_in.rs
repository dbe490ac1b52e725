//! The built-in program, which has the tools for containers and, with the feature `simulator`, the simulated agent. For
//! this machine's own architecture nothing is built or downloaded: it is the running executable, or a copy of it.

use std::path::{Path, PathBuf};

use rehearse_nomad::environment::Environment;
use rehearse_nomad::spec::Arch;

use super::{EngineContext, EngineError, assembly, fallback, foreign, image, images, userland};
use crate::docker::archive::ImageRecipe;

/// Finds the program for the architecture of a context.
pub(super) async fn find(context: &EngineContext<'_>) -> Result<PathBuf, EngineError> {
    if !cfg!(target_os = "linux") || Arch::host() != Some(context.arch) {
        return foreign::find(context).await;
    }
    // In a cluster with several architectures, `$REHEARSE_AGENT` is only for one of them.
    match &context.environment.agent {
        Some(path) if !is_for_other_arch(context, path) => Ok(path.clone()),
        _ => find_native(context.environment),
    }
}

fn is_for_other_arch(context: &EngineContext<'_>, path: &Path) -> bool {
    let checked = assembly::check_program(context, path);
    matches!(checked, Err(EngineError::OtherArch { .. }))
}

/// Finds the program for this machine's own system and architecture.
pub(crate) fn find_native(environment: &Environment) -> Result<PathBuf, EngineError> {
    let this = std::env::current_exe().map_err(EngineError::Assembly)?;
    if !environment.is_program {
        return for_test(&this, environment);
    }
    if this.exists() {
        return Ok(this);
    }
    // The program was replaced while it runs.
    Ok(PathBuf::from("/proc/self/exe"))
}

/// Returns a copy of the test, which is sure to have this library's version.
#[cfg(target_os = "linux")]
fn for_test(test: &Path, _: &Environment) -> Result<PathBuf, EngineError> {
    super::embedded::program(test).map_err(EngineError::Assembly)
}

/// Returns the `rehearse` that Cargo has built with the test, or else the one on `PATH`.
#[cfg(not(target_os = "linux"))]
fn for_test(test: &Path, environment: &Environment) -> Result<PathBuf, EngineError> {
    // Cargo puts a test into `build/PACKAGE/HASH/out` of the folder with the programs.
    let folders = test.ancestors().skip(1).take(5);
    folders
        .map(|folder| folder.join("rehearse"))
        .find(|path| rehearse_nomad::environment::is_executable(path))
        .or_else(|| environment.find_program("rehearse"))
        .ok_or_else(|| EngineError::NoSimulator {
            arch: Arch::host().unwrap_or(Arch::Amd64),
            reason: "there is no `rehearse` on PATH".to_owned(),
        })
}

/// Returns the name of an image that has the program, and no Nomad. For agents that run as processes, that is the
/// program's path.
pub(super) async fn provide_image(
    context: &EngineContext<'_>,
    base_image: Option<&str>,
) -> Result<String, EngineError> {
    let program = find(context).await?;
    if context.docker.processes().is_some() {
        return Ok(program.display().to_string());
    }
    match base_image {
        Some(reference) => add_to_image(context, &program, reference).await,
        None => {
            let recipe = small_image(context, &program).await?;
            Ok(images::ensure_image(context, recipe).await?.name)
        }
    }
}

/// Returns an image with the program, a shell, and a few other programs.
async fn small_image(
    context: &EngineContext<'_>,
    program: &Path,
) -> Result<ImageRecipe, EngineError> {
    let elf = assembly::check_program(context, program)?;
    let mut recipe;
    if userland::is_missing(context)
        && let Some(base) = fallback::base(context, "shell").await?
    {
        recipe = assembly::on(&base, context.arch);
        fallback::add_built_in(&mut recipe, context, program)?;
    } else {
        recipe = assembly::base(context.arch);
        userland::add(&mut recipe, context);
        assembly::add_built_in(&mut recipe, program, &elf)?;
    }
    assembly::set_origin(&mut recipe, "simulator", &[program]);
    Ok(recipe)
}

/// Adds the program to an image of the user, and checks that it runs there. Returns the new image's name.
async fn add_to_image(
    context: &EngineContext<'_>,
    program: &Path,
    reference: &str,
) -> Result<String, EngineError> {
    assembly::check_program(context, program)?;
    let base = image::get_image(context, reference).await?;
    let mut recipe = assembly::on(&base, context.arch);
    assembly::add_built_in_without_libraries(&mut recipe, program);
    let origin = format!("simulator on {}", base.id);
    assembly::set_origin(&mut recipe, &origin, &[program]);

    let fingerprint = recipe.fingerprint().map_err(EngineError::Assembly)?;
    let known = images::ensure_image(context, recipe).await?;
    if !image::built_in_runs(context, &fingerprint, known.clone()).await? {
        return Err(EngineError::NoSimulator {
            arch: context.arch,
            reason: format!(
                "this program does not run in image `{reference}`, which has another C library; that of a release \
                archive runs in any image"
            ),
        });
    }
    Ok(known.name)
}
