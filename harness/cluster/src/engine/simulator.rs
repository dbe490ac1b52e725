//! Provides the simulated agent, which is a part of the built-in program.
//!
//! `rehearse.hcl` and a matrix choose Nomad for all engines at once. So what simulated agents cannot follow, such as
//! the path of a binary, is reported, and is no error.

use rehearse_jobspec::{TIME_SCALE, version};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Arch;
use rehearse_tools::plant::{self, Plant};
use semver::Version;

use super::assembly::BUILT_IN;
use super::{AgentProgram, EngineContext, EngineError, EngineRequest, built_in, release};

/// Why the agents cannot behave like a version of Nomad.
type Unsupported = Box<dyn std::error::Error>;

pub(super) async fn provide(
    context: &EngineContext<'_>,
    request: &EngineRequest,
    reason: &str,
) -> Result<AgentProgram, EngineError> {
    if !cfg!(feature = "simulator") {
        return Err(EngineError::SimulatorNotCompiled);
    }

    let version = followed_version(request).unwrap_or_else(|why| {
        let newest = version::NEWEST;
        let note = format!("the simulated agents behave like Nomad {newest}: {why}");
        context.progress.note(note);
        newest
    });
    let ignored = ignored_options(request);
    if !ignored.is_empty() {
        context.progress.note(format!(
            "the agents are simulated, so these options have no effect: {}",
            ignored.join(", ")
        ));
    }

    let env = environment(request, &version)?;
    let image = built_in::provide_image(context, request.base_image.as_deref()).await?;
    let mut program = AgentProgram::new("simulator", version, image, BUILT_IN, reason);
    program.env = env;
    program.info.simulated = true;
    program.info.time_scale = request.time_scale;
    program.info.planted = request.plant.clone();
    Ok(program)
}

/// Returns the requested version without its edition, or by default the newest.
fn followed_version(request: &EngineRequest) -> Result<Version, Unsupported> {
    let Some(requested) = &request.version else {
        return Ok(version::NEWEST);
    };
    let numbers = Version::new(requested.major, requested.minor, requested.patch);
    let followed = version::parse(&numbers.to_string())?;
    release::available(requested, Arch::Amd64)?;
    Ok(followed)
}

fn ignored_options(request: &EngineRequest) -> Vec<String> {
    let mut options = Vec::new();
    if !request.binaries.is_empty() {
        options.push(UserOption::NomadBinary.to_string());
    }
    if request.image.is_some() {
        options.push(UserOption::Image.to_string());
    }
    options
}

/// Returns the agents' environment: the version to simulate, and options that make them differ from Nomad.
fn environment(request: &EngineRequest, version: &Version) -> Result<Vec<String>, EngineError> {
    let mut env = vec![format!("{}={version}", version::FOLLOWED)];
    if !request.time_scale.is_one() {
        env.push(format!("{TIME_SCALE}={}", request.time_scale));
    }
    if let Some(name) = &request.plant {
        let plant = Plant::named(name)?;
        env.push(format!("{}={}", plant::VARIABLE, plant.name()));
    }
    Ok(env)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn followed(version: &str) -> Result<Version, Unsupported> {
        followed_version(&EngineRequest {
            version: Some(version.parse().unwrap()),
            ..EngineRequest::default()
        })
    }

    #[test]
    fn the_requested_version_is_followed_or_by_default_the_newest() {
        let default = followed_version(&EngineRequest::default());
        assert_eq!(default.unwrap(), version::NEWEST);
        assert_eq!(followed("1.10.5").unwrap(), Version::new(1, 10, 5));
        assert_eq!(followed("1.10.5+ent").unwrap(), Version::new(1, 10, 5));
    }

    #[test]
    fn a_version_that_cannot_be_followed_is_named_with_the_reason() {
        for (version, reason) in [
            ("1.6.5", "expected a version from 1.8.0 to 2.0.5"),
            ("1.12.0", "does not exist"),
            ("1.9.2", "was withdrawn"),
        ] {
            let why = followed(version).unwrap_err().to_string();
            assert!(why.contains(version) && why.contains(reason), "{why}");
        }
    }

    #[test]
    fn options_for_real_nomad_are_reported_to_have_no_effect() {
        let request = EngineRequest {
            binaries: [(Arch::Amd64, "/nomad".into())].into(),
            ..EngineRequest::default()
        };
        assert_eq!(ignored_options(&request), ["`--nomad-binary`"]);
        assert!(ignored_options(&EngineRequest::default()).is_empty());
    }
}
