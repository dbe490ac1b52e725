//! Chooses a program if the user has named none. Only a demonstration goes on without real Nomad.

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::spec::Pull;
use semver::Version;
use tokio::sync::Mutex;

use super::{
    AgentProgram, DEFAULT_VERSION, EngineContext, EngineError, EngineRequest, ReleaseError, binary,
    image, license, release, report_version, simulator,
};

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
    if let Some(version) = original_version(context, request)
        && !is_on_path(context, request, version).await
    {
        return Box::pin(original_release(context, request, version)).await;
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
    if context.is_demonstration {
        return Box::pin(release_or_simulator(context, request)).await;
    }
    Box::pin(default_release(context, request)).await
}

/// Provides a release for the engine `release`.
pub(super) async fn requested_release(
    context: &EngineContext<'_>,
    request: &EngineRequest,
) -> Result<AgentProgram, EngineError> {
    match original_version(context, request) {
        Some(version) => Box::pin(original_release(context, request, version)).await,
        None => wanted_release(context, request, "requested").await,
    }
}

/// Returns the version that the user's machines install, unless another Nomad is named.
fn original_version<'c>(
    context: &'c EngineContext<'_>,
    request: &EngineRequest,
) -> Option<&'c Version> {
    context
        .original_version
        .as_ref()
        .filter(|_| !request.names_nomad())
}

async fn original_release(
    context: &EngineContext<'_>,
    request: &EngineRequest,
    version: &Version,
) -> Result<AgentProgram, EngineError> {
    if context.pull == Pull::Never && request.releases().cached(version, context.arch).is_none() {
        return Err(EngineError::DownloadForbidden {
            version: version.clone(),
        });
    }
    from_release(context, request, version, "your files install it").await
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

async fn default_release(
    context: &EngineContext<'_>,
    request: &EngineRequest,
) -> Result<AgentProgram, EngineError> {
    if release::available(&DEFAULT_VERSION, context.arch).is_err() {
        return Err(EngineError::NoBinary { arch: context.arch });
    }
    wanted_release(context, request, "no `nomad` on PATH").await
}

async fn release_or_simulator(
    context: &EngineContext<'_>,
    request: &EngineRequest,
) -> Result<AgentProgram, EngineError> {
    // The other clusters of this process do not wait for the release server again, and get the same agents.
    static WHY_NO_RELEASE: Mutex<Option<String>> = Mutex::const_new(None);

    let mut known = WHY_NO_RELEASE.lock().await;
    let why = match known.clone() {
        Some(why) => why,
        None => match default_release(context, request).await {
            Err(error) if is_only_unavailable(&error) => known.insert(describe(&error)).clone(),
            outcome => return outcome,
        },
    };
    drop(known);
    simulator::provide(context, request, &why).await
}

fn describe(error: &EngineError) -> String {
    let why = with_causes(error);
    let EngineError::Release { source, .. } = error else {
        return why;
    };
    let hint = match &**source {
        ReleaseError::Download(download) if download.is_untrusted() => {
            " (hint: set SSL_CERT_FILE to your CA's certificate)"
        }
        _ => "",
    };
    format!("no `nomad` on PATH, and {why}{hint}")
}

/// Returns whether a release cannot be had, or cannot run here. One that may have been tampered with is an error that
/// the user must see.
fn is_only_unavailable(error: &EngineError) -> bool {
    match error {
        EngineError::NoBinary { .. } | EngineError::Elf { .. } | EngineError::NotNomad { .. } => {
            true
        }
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
    let newest = release::newest();
    let Some(why) = context.why_newer.filter(|_| newest > DEFAULT_VERSION) else {
        return from_release(context, request, &DEFAULT_VERSION, reason).await;
    };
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
