//! Uses the user's own Nomad: a file that was given, or `nomad` on `PATH`. Its image contains only what
//! it needs, so no registry and no base image are necessary.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use rehearse_nomad::spec::Arch;
use semver::Version;

use super::assembly::{self, NOMAD};
use super::elf::Elf;
use super::images::{self, ImageCache};
use super::{
    AgentProgram, ElfError, EngineContext, EngineError, EngineRequest, built_in, fallback, image,
    shim, userland,
};
use crate::docker::archive::ImageRecipe;

/// Returns a program on `PATH`, if programs of this machine can run in the containers.
pub(super) fn on_path(context: &EngineContext<'_>, name: &str) -> Option<PathBuf> {
    is_native(context).then(|| context.environment.find_program(name))?
}

/// Returns the file of the binary that was given, or of the one on `PATH`.
pub(super) async fn find(
    context: &EngineContext<'_>,
    request: &EngineRequest,
) -> Result<PathBuf, EngineError> {
    let path = request
        .binaries
        .get(&context.arch)
        .cloned()
        .or_else(|| on_path(context, "nomad"))
        .ok_or(EngineError::NoBinary { arch: context.arch })?;
    let path = shim::resolve(context.environment, context.time_limit(), path).await;
    Ok(path.canonicalize().unwrap_or(path))
}

/// Provides the binary that was given, or the one on `PATH`.
pub(super) async fn provide(
    context: &EngineContext<'_>,
    request: &EngineRequest,
    reason: &str,
) -> Result<AgentProgram, EngineError> {
    let path = find(context, request).await?;
    let from = Origin {
        kind: "binary",
        reason,
        expected: request.version.as_ref(),
        base: request.base_image.as_deref(),
    };
    provide_file(context, &path, &from).await
}

/// Where a Nomad binary comes from, and what is expected of it.
pub(super) struct Origin<'a> {
    /// The engine.
    pub(super) kind: &'a str,
    pub(super) reason: &'a str,
    /// The version that it should have.
    pub(super) expected: Option<&'a Version>,
    /// The base image; `None` for an image from scratch.
    pub(super) base: Option<&'a str>,
}

/// Returns the image for a binary, and whether it contains the built-in program.
async fn recipe(
    context: &EngineContext<'_>,
    path: &Path,
    from: &Origin<'_>,
) -> Result<(ImageRecipe, bool), EngineError> {
    let elf = assembly::check_program(context, path)?;
    let found = built_in::find(context).await;
    let built_in = found.as_ref().ok().cloned();
    let mut parts = vec![path];
    parts.extend(built_in.as_deref());
    let mut recipe = if let Some(reference) = from.base {
        let base = image::get_image(context, reference).await?;
        let mut recipe = assembly::on(&base, context.arch);
        assembly::add_without_libraries(&mut recipe, NOMAD, path);
        if let Some(program) = &built_in {
            assembly::check_program(context, program)?;
            assembly::add_built_in_without_libraries(&mut recipe, program);
        }
        recipe
    } else {
        from_this_machine(context, path, &elf, built_in.as_deref()).await?
    };
    image::add_user(context, &mut recipe).await?;
    let has_base = recipe.base.is_some();
    match found {
        Ok(_) => {}
        // A client does not start without `df` (client/fingerprint/storage_unix.go), which the built-in program provides.
        Err(error) if context.is_for_clients && !has_base => return Err(error),
        Err(error) => {
            let hint = error.hint().unwrap_or_default();
            context.progress.note(format!(
                "{error}: the sample jobs cannot run (hint: {hint})"
            ));
        }
    }
    assembly::add_time_zones(&mut recipe, has_base);
    assembly::set_origin(&mut recipe, from.kind, &parts);
    Ok((recipe, built_in.is_some()))
}

/// Returns an image made of this machine's files. What it cannot supply comes from a base image.
async fn from_this_machine(
    context: &EngineContext<'_>,
    path: &Path,
    elf: &Elf,
    built_in: Option<&Path>,
) -> Result<ImageRecipe, EngineError> {
    let mut recipe = assembly::base(context.arch);
    userland::add(&mut recipe, context);
    let added = assembly::add_program(&mut recipe, NOMAD, path, elf);
    let base = match &added {
        Err(EngineError::Elf {
            source: ElfError::Missing { .. },
            ..
        }) => fallback::base(context, "C library").await?,
        Ok(()) if userland::is_missing(context) => fallback::base(context, "shell").await?,
        _ => None,
    };
    if let Some(base) = base {
        recipe = assembly::on(&base, context.arch);
        assembly::add_without_libraries(&mut recipe, NOMAD, path);
        built_in.map_or(Ok(()), |program| {
            fallback::add_built_in(&mut recipe, context, program)
        })?;
        return Ok(recipe);
    }
    added?;
    if let Some(program) = built_in {
        let elf = assembly::check_program(context, program)?;
        assembly::add_built_in(&mut recipe, program, &elf)?;
    }
    Ok(recipe)
}

/// Provides a Nomad from a file.
pub(super) async fn provide_file(
    context: &EngineContext<'_>,
    path: &Path,
    from: &Origin<'_>,
) -> Result<AgentProgram, EngineError> {
    if context.docker.processes().is_some() {
        return as_process(context, path, from).await;
    }
    let (recipe, mut tools) = recipe(context, path, from).await?;
    let has_base = recipe.base.is_some();
    // Ask for the version before making an image, so that a wrong file is rejected quickly.
    let fingerprint = recipe.fingerprint().map_err(EngineError::Assembly)?;
    let remembered = ImageCache::of(context).get(&fingerprint);
    let mut version = remembered.and_then(|known| known.version);
    // With a base image, the program may need its libraries, so its version is read in a container.
    if version.is_none() && !has_base && is_native(context) {
        version = Some(native_version(path, context.time_limit()).await?);
    }
    let mut known = images::ensure_image(context, recipe).await?;
    let version = match version {
        Some(version) => version,
        None => image::ask_version(context, &known.name, NOMAD).await?,
    };
    if known.version.as_ref() != Some(&version) {
        known.version = Some(version.clone());
        ImageCache::of(context).put(&fingerprint, &known);
    }
    check_version(path.display(), from.expected, &version)?;
    if tools && has_base {
        tools = image::built_in_runs(context, &fingerprint, known.clone()).await?;
    }
    let program = AgentProgram::new(from.kind, version, known.name, NOMAD, from.reason);
    Ok(AgentProgram { tools, ..program })
}

/// Provides a Nomad that runs as a process on this machine.
async fn as_process(
    context: &EngineContext<'_>,
    path: &Path,
    from: &Origin<'_>,
) -> Result<AgentProgram, EngineError> {
    let elf = assembly::check_program(context, path)?;
    // Without its loader, starting it fails with "no such file".
    if elf
        .interpreter
        .as_ref()
        .is_some_and(|loader| !loader.exists())
    {
        assembly::needs(NOMAD, path, &elf)?;
    }
    let version = native_version(path, context.time_limit()).await?;
    check_version(path.display(), from.expected, &version)?;
    let file = path.display().to_string();
    Ok(AgentProgram::new(
        from.kind,
        version,
        file,
        NOMAD,
        from.reason,
    ))
}

pub(super) fn check_version(
    subject: impl ToString,
    expected: Option<&Version>,
    found: &Version,
) -> Result<(), EngineError> {
    match expected {
        Some(expected) if expected != found => Err(EngineError::OtherVersion {
            subject: subject.to_string(),
            found: found.clone(),
            expected: expected.clone(),
        }),
        _ => Ok(()),
    }
}

/// Returns whether programs for the containers also run on this machine.
pub(super) fn is_native(context: &EngineContext<'_>) -> bool {
    cfg!(target_os = "linux") && Arch::host() == Some(context.arch)
}

/// Runs `nomad version` on this machine.
pub(super) async fn native_version(
    path: &Path,
    limit: std::time::Duration,
) -> Result<Version, EngineError> {
    let running = tokio::process::Command::new(path)
        .arg("version")
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output();

    let output = match tokio::time::timeout(limit, running).await {
        Ok(Ok(output)) => [output.stdout, output.stderr].concat(),
        Ok(Err(error)) => error.to_string().into_bytes(),
        Err(_) => {
            let why = format!("`{} version` did not end within {limit:?}", path.display());
            return Err(EngineError::Assembly(std::io::Error::new(
                std::io::ErrorKind::TimedOut,
                why,
            )));
        }
    };
    read_version(
        &path.display().to_string(),
        &String::from_utf8_lossy(&output),
    )
}

/// Parses the output of `nomad version`: `Nomad v1.8.3`, followed by `(revision)` in older versions.
pub(super) fn read_version(subject: &str, output: &str) -> Result<Version, EngineError> {
    version_in("Nomad", output).map_err(|said| EngineError::NotNomad {
        subject: subject.to_owned(),
        said,
    })
}

/// Returns the version that one of HashiCorp's programs has printed, or else the beginning of its output.
pub(super) fn version_in(product: &str, output: &str) -> Result<Version, String> {
    let Some(line) = output.lines().find(|line| !line.trim().is_empty()) else {
        return Err("nothing".to_owned());
    };
    if let Some(rest) = line.strip_prefix(product)
        && let Some(rest) = rest.strip_prefix(" v")
        && let Some(word) = rest.split([' ', ',']).next()
        && let Ok(version) = Version::parse(word)
    {
        return Ok(version);
    }
    Err(line.chars().take(120).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_output_of_all_nomad_versions_is_parsed() {
        for (output, version) in [
            (
                "Nomad v1.1.2 (60638a086ef9630e2a9ba1e237e8426192a44244)\n",
                "1.1.2",
            ),
            (
                "Nomad v1.8.3\nBuildDate 2024-08-13T07:37:30Z\nRevision abc\n",
                "1.8.3",
            ),
            ("Nomad v1.2.0-dev (abc+CHANGES)\n", "1.2.0-dev"),
            ("Nomad v1.7.0+ent\n", "1.7.0+ent"),
        ] {
            let read = read_version("nomad", output).unwrap();
            assert_eq!(read.to_string(), version);
        }
        let error = read_version("/bin/true", "").unwrap_err().to_string();
        assert!(error.contains("`/bin/true` is not Nomad"), "{error}");
        assert!(read_version("consul", "Consul v1.2.3").is_err());
    }
}
