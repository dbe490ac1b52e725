//! Uses an image of the user or of HashiCorp. It is pulled if necessary, and its architecture is
//! checked. If the built-in program runs in the image, it is added on top, because jobs use it as their
//! workload.

use semver::Version;

use super::assembly::{self, BUILT_IN};
use super::images::{self, ImageCache, ImageRecord};
use super::{AgentProgram, EngineContext, EngineError, EngineRequest, binary, built_in};
use crate::docker::archive::{ArchiveContent, ImageRecipe, downloaded_text};
use crate::docker::{ContainerPlan, DockerErrorKind, ImageFacts, labels, run_and_remove};
use crate::progress::ProgressEvent;

/// Provides the image that was given.
pub(super) async fn provide(
    context: &EngineContext<'_>,
    request: &EngineRequest,
) -> Result<AgentProgram, EngineError> {
    let reference = request.image.as_deref().ok_or(EngineError::NoImage)?;
    let image = get_image(context, reference).await?;
    let memory = ImageCache::of(context);
    let version = match memory.get(&image.id).and_then(|known| known.version) {
        Some(version) => version,
        None => {
            let version = ask_version(context, &image.id, "nomad").await?;
            let known = ImageRecord {
                name: reference.to_owned(),
                version: Some(version.clone()),
                tools: None,
            };
            memory.put(&image.id, &known);
            version
        }
    };
    binary::check_version(reference, request.version.as_ref(), &version)?;
    let with_tools = add_tools(context, &image).await?;
    let tools = with_tools.is_some();
    // Use the ID: the same name may refer to another image for another architecture.
    let image = with_tools.unwrap_or(image.id);
    Ok(AgentProgram {
        tools,
        // HashiCorp's entry point prints a warning and sleeps. Agents do not use it, but other tools
        // that wrap it may.
        env: vec!["NOMAD_SKIP_DOCKER_IMAGE_WARN=1".to_owned()],
        ..AgentProgram::new("image", version, image, "nomad", "an image was given")
    })
}

/// Returns an image for the right architecture, and pulls it if necessary.
pub(super) async fn get_image(
    context: &EngineContext<'_>,
    reference: &str,
) -> Result<ImageFacts, EngineError> {
    let arch = context.arch.to_string();
    let image = match context.docker.image(reference).await? {
        None => pull(context, reference).await?,
        Some(image) if image.arch == arch => image,
        // The name may refer to one image for each architecture. Docker's classic image store keeps
        // only the one that was pulled last.
        Some(image) => match pull(context, reference).await {
            Ok(pulled) if pulled.arch == arch => pulled,
            Ok(_) | Err(_) => image,
        },
    };
    if image.arch == arch {
        return Ok(image);
    }
    Err(EngineError::ImageArch {
        reference: reference.to_owned(),
        found: image.arch,
        expected: context.arch,
    })
}

/// Adds the built-in program to an image. Returns `None` if there is no program, or if it does not run
/// there (e.g. a program that needs glibc in an image with musl).
async fn add_tools(
    context: &EngineContext<'_>,
    base: &ImageFacts,
) -> Result<Option<String>, EngineError> {
    let Ok(program) = built_in::find(context).await else {
        return Ok(None);
    };
    assembly::check_program(context, &program)?;
    let mut recipe = assembly::on(base, context.arch);
    assembly::add_built_in_without_libraries(&mut recipe, &program);
    add_user(context, &mut recipe).await?;
    assembly::set_origin(&mut recipe, &format!("image on {}", base.id), &[&program]);
    let fingerprint = recipe.fingerprint().map_err(EngineError::Assembly)?;
    let known = images::ensure_image(context, recipe).await?;
    let tools = built_in_runs(context, &fingerprint, known.clone()).await?;
    Ok(tools.then_some(known.name))
}

/// Adds the agents' user to the accounts of the base image, if there is one. From Nomad 1.9.2 on, `raw_exec` starts no
/// task if it cannot look up that user.
pub(super) async fn add_user(
    context: &EngineContext<'_>,
    recipe: &mut ImageRecipe,
) -> Result<(), EngineError> {
    const ACCOUNTS: &str = "/etc/passwd";
    let Some(base) = &recipe.base else {
        return Ok(());
    };
    // The container is never started.
    let plan = tool_plan(context, base, &[BUILT_IN]);
    let id = context.docker.create_container(&plan).await?;
    let archive = context.docker.download(&id, ACCOUNTS).await;
    context.docker.remove_container(&id).await?;
    let others = match archive {
        Ok(archive) => downloaded_text(&archive),
        Err(error) if error.trouble == DockerErrorKind::NotFound => Some(String::new()),
        Err(error) => return Err(error.into()),
    };
    if let Some(others) = others {
        // Of two lines for one number, the first counts.
        let lines = others
            .lines()
            .chain([assembly::ACCOUNT])
            .map(|line| format!("{line}\n"));
        recipe.file(ACCOUNTS, 0o644, ArchiveContent::Text(lines.collect()));
    }
    Ok(())
}

/// Checks whether the built-in program runs in an image, and remembers the result.
pub(super) async fn built_in_runs(
    context: &EngineContext<'_>,
    fingerprint: &str,
    mut known: ImageRecord,
) -> Result<bool, EngineError> {
    if let Some(tools) = known.tools {
        return Ok(tools);
    }
    let output = run_once(context, &known.name, &[BUILT_IN, "df"]).await;
    let runs = output.is_ok_and(|output| output.contains("1024-blocks"));
    if !runs {
        context.progress.note(
            "the built-in program does not run in this image, so jobs that use it as their workload \
            (as in the scenarios) will fail; that of a release archive runs in any image",
        );
    }
    known.tools = Some(runs);
    ImageCache::of(context).put(fingerprint, &known);
    Ok(runs)
}

async fn pull(context: &EngineContext<'_>, reference: &str) -> Result<ImageFacts, EngineError> {
    context.progress.report(ProgressEvent::Image {
        name: reference.to_owned(),
        bytes: None,
    });
    let platform = context.arch.platform();
    let pulled = context.docker.pull_image(reference, &platform).await;
    pulled.map_err(|source| EngineError::Pull {
        reference: reference.to_owned(),
        arch: context.arch,
        source,
    })?;
    let image = context.docker.image(reference).await?;
    image.ok_or_else(|| EngineError::ImageArch {
        reference: reference.to_owned(),
        found: "nothing".to_owned(),
        expected: context.arch,
    })
}

/// Asks the Nomad at this path of an image for its version.
pub(super) async fn ask_version(
    context: &EngineContext<'_>,
    image: &str,
    path: &str,
) -> Result<Version, EngineError> {
    binary::read_version(image, &run_once(context, image, &[path, "version"]).await?)
}

/// Runs a command in its own container and returns its output.
pub(super) async fn run_once(
    context: &EngineContext<'_>,
    image: &str,
    command: &[&str],
) -> Result<String, EngineError> {
    let plan = tool_plan(context, image, command);
    Ok(run_and_remove(context.docker, &plan, None).await?.text)
}

fn tool_plan(context: &EngineContext<'_>, image: &str, command: &[&str]) -> ContainerPlan {
    let run = uuid::Uuid::new_v4().simple().to_string();
    let name = format!("rehearse-version-{}", &run[..12]);
    let command = command.iter().map(ToString::to_string).collect();
    ContainerPlan {
        user: assembly::USER.to_string(),
        labels: labels::of_tool(&run),
        ..ContainerPlan::alone(name, image.to_owned(), context.arch.platform(), command)
    }
}
