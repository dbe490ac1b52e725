//! Provides the simulated agent, which is a part of this program. For this machine's own architecture
//! nothing has to be built or downloaded: the image contains the running executable and its libraries.

use std::path::{Path, PathBuf};

use rehearse_jobspec::version;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::spec::Arch;
use semver::Version;

use super::assembly::{self, BUILT_IN};
use super::{
    AgentProgram, EngineContext, EngineError, EngineRequest, fallback, foreign, image, images,
    release, userland,
};
use crate::docker::archive::ImageRecipe;

/// Provides the simulated agent.
pub(super) async fn provide(
    context: &EngineContext<'_>,
    request: &EngineRequest,
    reason: &str,
) -> Result<AgentProgram, EngineError> {
    let (version, notes) = simulated_version(request);
    for note in notes {
        context.progress.note(note);
    }
    let env = environment(request, &version)?;
    let program = find(context).await?;
    let image = match context.docker.processes() {
        Some(_) => program.display().to_string(),
        None => make_image(context, &program, request).await?,
    };
    let mut program = AgentProgram::new("simulator", version, image, BUILT_IN, reason);
    program.info.simulated = true;
    program.info.time_scale = request.time_scale;
    program.info.planted = request.plant.clone();
    Ok(AgentProgram { env, ..program })
}

/// Makes the agents' image and returns its name.
async fn make_image(
    context: &EngineContext<'_>,
    program: &Path,
    request: &EngineRequest,
) -> Result<String, EngineError> {
    let recipe = recipe(context, program, request).await?;
    let fingerprint = recipe.fingerprint().map_err(EngineError::Assembly)?;
    let known = images::ensure_image(context, recipe).await?;
    if let Some(reference) = &request.base_image
        && !image::built_in_runs(context, &fingerprint, known.clone()).await?
    {
        let reason = format!(
            "this program does not run in image `{reference}`, which has another C library; that of a release archive \
            runs in any image"
        );
        let arch = context.arch;
        return Err(EngineError::NoSimulator { arch, reason });
    }
    Ok(known.name)
}

/// Returns the content of the agents' image: a small set of programs, or the user's image with the
/// agent added.
async fn recipe(
    context: &EngineContext<'_>,
    program: &Path,
    request: &EngineRequest,
) -> Result<ImageRecipe, EngineError> {
    let elf = assembly::check_program(context, program)?;
    let Some(reference) = &request.base_image else {
        let base = if userland::is_missing(context) {
            fallback::base(context, "shell").await?
        } else {
            None
        };
        let mut recipe = assembly::base(context.arch);
        if let Some(base) = base {
            recipe = assembly::on(&base, context.arch);
            fallback::add_built_in(&mut recipe, context, program)?;
        } else {
            userland::add(&mut recipe, context);
            assembly::add_built_in(&mut recipe, program, &elf)?;
        }
        assembly::set_origin(&mut recipe, "simulator", &[program]);
        return Ok(recipe);
    };
    let base = image::get_image(context, reference).await?;
    let mut recipe = assembly::on(&base, context.arch);
    assembly::add_built_in_without_libraries(&mut recipe, program);
    assembly::set_origin(
        &mut recipe,
        &format!("simulator on {}", base.id),
        &[program],
    );
    Ok(recipe)
}

/// Returns the version of Nomad to simulate, and notes about options that have no effect on simulated
/// agents. These options are not errors, because `rehearse.hcl` may set them for other commands.
fn simulated_version(request: &EngineRequest) -> (Version, Vec<String>) {
    let mut notes = Vec::new();
    let version = match request.version.as_ref().map(to_simulated_version) {
        Some(Ok(version)) => version,
        Some(Err(why)) => {
            let newest = version::NEWEST;
            notes.push(format!(
                "the simulated agents behave like Nomad {newest}: {why}"
            ));
            newest
        }
        None => version::NEWEST,
    };
    let given = [
        (!request.binaries.is_empty(), "--nomad-binary"),
        (request.image.is_some(), "--image"),
    ];
    let given = given.iter().filter(|(is_given, _)| *is_given);
    let names: Vec<_> = given.map(|(_, name)| format!("`{name}`")).collect();
    if !names.is_empty() {
        notes.push(format!(
            "the agents are simulated, so these options have no effect: {}",
            names.join(", ")
        ));
    }
    (version, notes)
}

/// Returns the version to simulate for a requested one, or why it cannot be simulated.
fn to_simulated_version(requested: &Version) -> Result<Version, String> {
    let numbers = Version::new(requested.major, requested.minor, requested.patch);
    let version = version::parse(&numbers.to_string()).map_err(|error| error.to_string())?;
    release::available(requested, Arch::Amd64).map_err(|error| error.to_string())?;
    Ok(version)
}

/// Returns whether a file is a program for another architecture.
fn is_for_other_arch(context: &EngineContext<'_>, path: &Path) -> bool {
    let checked = assembly::check_program(context, path);
    matches!(checked, Err(EngineError::OtherArch { .. }))
}

/// Returns the agents' environment: the version to simulate, and options that make them differ from
/// Nomad.
fn environment(request: &EngineRequest, version: &Version) -> Result<Vec<String>, EngineError> {
    let mut env = vec![format!("{}={version}", version::FOLLOWED)];
    if !request.time_scale.is_one() {
        env.push(format!(
            "{}={}",
            rehearse_jobspec::TIME_SCALE,
            request.time_scale
        ));
    }
    if let Some(name) = &request.plant {
        let plant = rehearse_tools::plant::Plant::named(name)?;
        env.push(format!(
            "{}={}",
            rehearse_tools::plant::VARIABLE,
            plant.name()
        ));
    }
    Ok(env)
}

/// Finds the program for containers: `$REHEARSE_AGENT`; this process if it is `rehearse`; a copy of this process, if it
/// contains the simulator; a `rehearse` beside it or in the folder above (where cargo puts it for tests);
/// or the `rehearse` on `PATH`.
pub(super) async fn find(context: &EngineContext<'_>) -> Result<PathBuf, EngineError> {
    if !cfg!(target_os = "linux") || Arch::host() != Some(context.arch) {
        return foreign::find(context).await;
    }
    // In a cluster with several architectures, `$REHEARSE_AGENT` is only for one of them.
    if let Some(path) = &context.environment.agent
        && !is_for_other_arch(context, path)
    {
        return Ok(path.clone());
    }
    find_native(context.environment)
}

/// Finds the program for this machine's own architecture.
pub(crate) fn find_native(environment: &Environment) -> Result<PathBuf, EngineError> {
    let this = std::env::current_exe().map_err(EngineError::Assembly)?;
    if environment.is_program {
        // If the program was replaced while it runs, its path is no longer valid.
        return Ok(if this.exists() {
            this
        } else {
            PathBuf::from("/proc/self/exe")
        });
    }
    // Only the copy is sure to have this library's version.
    #[cfg(all(feature = "simulator", target_os = "linux"))]
    if let Some(copy) = super::embedded::program(&this) {
        return copy.map_err(EngineError::Assembly);
    }
    let folders = this.ancestors().skip(1).take(2);
    let mut candidates = folders.map(|folder| folder.join("rehearse"));
    if let Some(beside) = candidates.find(|path| rehearse_nomad::environment::is_executable(path)) {
        return Ok(beside);
    }
    environment.find_program("rehearse")
        .ok_or_else(|| EngineError::NoSimulator {
            arch: Arch::host().unwrap_or(Arch::Amd64),
            reason: "the feature `simulator` of `rehearse-cluster` is off, and there is no `rehearse` on PATH"
                .to_owned(),
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request_for(version: &str) -> EngineRequest {
        EngineRequest {
            version: Some(version.parse().unwrap()),
            ..EngineRequest::default()
        }
    }

    #[test]
    fn the_simulator_uses_the_requested_version_or_the_newest() {
        let newest = version::NEWEST;
        assert_eq!(
            simulated_version(&EngineRequest::default()),
            (newest.clone(), vec![])
        );
        let older = Version::new(1, 10, 5);
        assert_eq!(
            simulated_version(&request_for("1.10.5")),
            (older.clone(), vec![])
        );
        assert_eq!(
            simulated_version(&request_for("1.10.5+ent")),
            (older, vec![])
        );
        for (version, why) in [
            ("1.6.5", "expected a version from 1.8.0 to 2.0.5"),
            ("1.12.0", "does not exist"),
            ("1.9.2", "was withdrawn"),
        ] {
            let (simulated_version, notes) = simulated_version(&request_for(version));
            assert_eq!(simulated_version, newest);
            let start = "the simulated agents behave like Nomad 2.0.5: ";
            assert!(notes[0].starts_with(start), "{notes:?}");
            assert!(
                notes[0].contains(version) && notes[0].contains(why),
                "{notes:?}"
            );
        }
    }

    #[test]
    fn options_for_real_nomad_are_reported_to_have_no_effect() {
        let given = EngineRequest {
            binaries: [(Arch::Amd64, PathBuf::from("/nomad"))].into(),
            ..request_for("1.9.7")
        };
        let (simulated_version, notes) = simulated_version(&given);
        assert_eq!(simulated_version, Version::new(1, 9, 7));
        let end = "no effect: `--nomad-binary`";
        assert!(notes[0].ends_with(end), "{notes:?}");
    }
}
