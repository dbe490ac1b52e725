//! Chooses a program if the user has named none: real Nomad whenever there is one.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::spec::Pull;
use semver::Version;

use super::{
    AgentProgram, DEFAULT_VERSION, EngineContext, EngineError, EngineKind, EngineRequest,
    ReleaseError, binary, image, license, release, report_version, simulator,
};

/// Returns why a download has failed in this process, by the server's address, or by that and a version. So later
/// clusters do not wait for that server again, and get the same Nomad.
fn failed_servers() -> MutexGuard<'static, BTreeMap<String, String>> {
    static FAILED: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());
    FAILED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Chooses the first engine that is available. A program that the user named is never ignored: if it
/// cannot be used, that is an error.
pub(super) async fn choose(
    context: &EngineContext<'_>,
    request: &EngineRequest,
) -> Result<AgentProgram, EngineError> {
    if request.image.is_some() {
        return image::provide(context, request).await;
    }
    if request.binaries.contains_key(&context.arch) {
        return binary::provide(context, request, "a binary was given").await;
    }
    if let Some(program) = Box::pin(original_version(context, request)).await? {
        return Ok(program);
    }
    if binary::on_path(context, "nomad").is_some() {
        match binary::provide(context, request, "`nomad` is on PATH").await {
            Ok(program) => return Ok(program),
            // These are problems of this machine, not of that program.
            Err(error @ (EngineError::Docker(_) | EngineError::Assembly(_))) => return Err(error),
            Err(error) => context
                .progress
                .note(format!("ignored the `nomad` on PATH: {error}")),
        }
    }
    // Nothing else may replace a version that the user has named.
    if request.version.is_some() {
        return wanted_release(context, request, "a version was requested").await;
    }
    Box::pin(best_release(context, request)).await
}

/// Provides a release for the engine `release`.
pub(super) async fn requested_release(
    context: &EngineContext<'_>,
    request: &EngineRequest,
) -> Result<AgentProgram, EngineError> {
    match Box::pin(original_version(context, request)).await? {
        Some(program) => Ok(program),
        None => wanted_release(context, request, "requested").await,
    }
}

/// Provides the version that the user's machines install, unless another Nomad is named or it cannot be had.
async fn original_version(
    context: &EngineContext<'_>,
    request: &EngineRequest,
) -> Result<Option<AgentProgram>, EngineError> {
    const REASON: &str = "your files install it";
    let Some(version) = &context.original_version else {
        return Ok(None);
    };
    if request.names_nomad() {
        return Ok(None);
    }
    if request.kind == EngineKind::Auto && is_on_path(context, request, version).await {
        // The usual choice takes it, or says why it cannot.
        return Ok(None);
    }

    let source = request.releases();
    let download = format!("{} {version}", source.base);
    let known = failed_servers().get(&download).cloned();
    let why = if let Some(why) = known {
        why
    } else if context.pull == Pull::Never && source.cached(version, context.arch).is_none() {
        "it is not in the cache, and `--pull never` forbids the download".to_owned()
    } else if let Err(error) = license(request, version, context.environment) {
        with_causes(&error)
    } else {
        match from_release(context, request, version, REASON).await {
            Err(error) if is_only_unavailable(&error) => note_failure(&error, &download),
            outcome => return outcome.map(Some),
        }
    };
    context.progress.note(format!(
        "cannot use Nomad {version}, which your files install: {why}"
    ));
    Ok(None)
}

async fn is_on_path(
    context: &EngineContext<'_>,
    request: &EngineRequest,
    version: &Version,
) -> bool {
    let Ok(path) = binary::find(context, request).await else {
        return false;
    };
    let found = binary::native_version(&path, context.time_limit()).await;
    found.is_ok_and(|found| found == *version)
}

/// Tries the default release, and then the cached ones. The simulator is the last resort.
async fn best_release(
    context: &EngineContext<'_>,
    request: &EngineRequest,
) -> Result<AgentProgram, EngineError> {
    let source = request.releases();
    let known = failed_servers().get(&source.base).cloned();
    let mut accident = None;
    let why = match known {
        Some(why) => why,
        None if release::available(&DEFAULT_VERSION, context.arch).is_err() => {
            format!("no releases for {}", context.arch)
        }
        None => match wanted_release(context, request, "no `nomad` on PATH").await {
            Err(error) if is_accident(&error, context) => with_causes(accident.insert(error)),
            Err(error) if is_only_unavailable(&error) => note_failure(&error, &source.base),
            outcome => return outcome,
        },
    };
    let mut others = source.cached_versions(context.arch);
    others.reverse();
    others.retain(|version| !rehearse_nomad::advisories::is_enterprise(version));
    let reason = format!("no `nomad` on PATH, and {why}");
    for version in &others {
        match from_release(context, request, version, &reason).await {
            Err(error) if is_only_unavailable(&error) => {}
            outcome => return outcome,
        }
    }
    if let Some(error) = accident {
        return Err(error);
    }
    if context.environment.github_actions {
        let text = rehearse_nomad::escape::annotation(&reason);
        *ANNOTATION.lock().unwrap_or_else(PoisonError::into_inner) = Some(format!(
            "::warning title=SIMULATED::Nothing here runs on Nomad itself: {text}"
        ));
    }
    simulator::provide(context, request, &reason).await
}

/// The released events have no variant for it.
static ANNOTATION: Mutex<Option<String>> = Mutex::new(None);

/// Returns the line that GitHub Actions shows as a warning, once after each fallback to the simulator.
pub fn take_annotation() -> Option<String> {
    ANNOTATION
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .take()
}

fn is_accident(error: &EngineError, context: &EngineContext<'_>) -> bool {
    matches!(error, EngineError::Release { source, .. } if source.forbids_substitute(context.environment))
}

/// Describes why a release cannot be had, and remembers that if the server is the cause.
fn note_failure(error: &EngineError, server: &str) -> String {
    let mut why = with_causes(error);
    if let EngineError::Release { source, .. } = error
        && let ReleaseError::Download(download) = &**source
    {
        if download.is_untrusted() {
            why += " (hint: set SSL_CERT_FILE to your CA's certificate)";
        }
        failed_servers().insert(server.to_owned(), why.clone());
    }
    why
}

/// Returns whether a release cannot be had, or cannot run here. One that may have been tampered with is an error that
/// the user must see.
fn is_only_unavailable(error: &EngineError) -> bool {
    match error {
        EngineError::Elf { .. } | EngineError::NotNomad { .. } => true,
        EngineError::Release { source, .. } => match **source {
            ReleaseError::Download(_)
            | ReleaseError::NoKey { .. }
            | ReleaseError::NoSuchVersion { .. }
            | ReleaseError::NotBuilt { .. }
            | ReleaseError::Unavailable(_)
            | ReleaseError::NoCache => true,
            // Without this feature, no signature can be checked.
            ReleaseError::Untrusted { .. } => !cfg!(feature = "openpgp"),
            _ => false,
        },
        _ => false,
    }
}

/// Provides the release that the user has named, or else the default. If that is too old, it is the newest known one.
async fn wanted_release(
    context: &EngineContext<'_>,
    request: &EngineRequest,
    reason: &str,
) -> Result<AgentProgram, EngineError> {
    if let Some(version) = &request.version {
        return from_release(context, request, version, reason).await;
    }
    let Some(why) = context.why_newer else {
        return from_release(context, request, &DEFAULT_VERSION, reason).await;
    };
    let newest = release::newest();
    context.progress.note(format!(
        "choosing Nomad {newest} instead of the default, {DEFAULT_VERSION}, because {why}"
    ));
    from_release(context, request, &newest, reason).await
}

async fn from_release(
    context: &EngineContext<'_>,
    request: &EngineRequest,
    version: &Version,
    reason: &str,
) -> Result<AgentProgram, EngineError> {
    // Check this before downloading a hundred megabytes.
    license(request, version, context.environment)?;
    if request.version.is_some() && release::available(version, context.arch).is_ok() {
        report_version(version, context.progress);
    }
    let report = |progress| context.report_download(progress);
    let path = request
        .releases()
        .fetch(version, context.arch, &report)
        .await
        .map_err(|error| EngineError::Release {
            version: version.clone(),
            arch: context.arch,
            source: Box::new(error),
        })?;
    let from = binary::Origin {
        kind: "release",
        reason,
        expected: Some(version),
        base: request.base_image.as_deref(),
    };
    binary::provide_file(context, &path, &from).await
}
