//! Finds the built-in agent for another architecture: a file beside this program, or one that is built
//! from the source tree with the script that CI uses. The first build takes minutes.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use rehearse_nomad::environment::is_executable;
use rehearse_nomad::spec::Arch;
use tokio::io::{AsyncBufReadExt as _, BufReader};

use super::{EngineContext, EngineError, assembly};
use crate::progress::ProgressReporter;

/// The script, in a source tree.
const SCRIPT: &str = "ci/build-static.sh";

/// The name of a release archive, and of its folder. Each has the agents for all architectures.
const ARCHIVE: &str = concat!("rehearse-", env!("CARGO_PKG_VERSION"), "-linux-amd64");

/// Returns the command that puts the agents of this version where [`find`] looks for them.
pub(super) fn install_command(cache: &Path) -> String {
    let cache = rehearse_nomad::escape::shell(&cache.to_string_lossy());
    let (repository, version) = (env!("CARGO_PKG_REPOSITORY"), env!("CARGO_PKG_VERSION"));
    if repository.starts_with("https://") {
        format!(
            "mkdir -p {cache} && curl -fL {repository}/releases/download/v{version}/{ARCHIVE}.tar.gz | tar -xz -C {cache}"
        )
    } else {
        format!(
            "mkdir -p {cache} && tar -xzf {ARCHIVE}.tar.gz -C {cache}    # the release archive has all agents"
        )
    }
}

/// Finds the program for the architecture, or builds it. The order is: `$REHEARSE_AGENT` if it is for
/// this architecture, `rehearse-agent-ARCH` beside this program, a release archive that was unpacked
/// into the cache, the source tree.
pub(super) async fn find(context: &EngineContext<'_>) -> Result<PathBuf, EngineError> {
    let given = context.environment.agent.clone();
    if let Some(given) = given.filter(|path| assembly::check_program(context, path).is_ok()) {
        return Ok(given);
    }
    let this = std::env::current_exe().map_err(EngineError::Assembly)?;
    // On macOS, this may be a link to the program.
    let this = this.canonicalize().unwrap_or(this);
    let name = format!("rehearse-agent-{}", context.arch);
    let shipped = this.with_file_name(&name);
    let unpacked = context.environment.cache_root.join(ARCHIVE).join(&name);
    if let Some(found) = [&shipped, &unpacked]
        .into_iter()
        .find(|path| is_executable(path))
    {
        return Ok(found.clone());
    }
    match source_tree(&this) {
        Some(tree) => build(context.arch, &tree, context.progress).await,
        None => Err(EngineError::NoSimulator {
            arch: context.arch,
            reason: format!("`{}` does not exist", shipped.display()),
        }),
    }
}

/// Returns the source tree that a program was built in, if it still exists. By default, cargo puts
/// programs into a folder of the tree.
fn source_tree(program: &Path) -> Option<PathBuf> {
    let compiled_in = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2);
    program
        .ancestors()
        .chain(compiled_in)
        // The program may be in a user's repository, which may have a script of the same name.
        .find(|folder| is_executable(&folder.join(SCRIPT)) && folder.join("images/agent").is_dir())
        .map(Path::to_owned)
}

/// Builds the program and reports its progress. If it is up to date, this takes no time.
async fn build(
    arch: Arch,
    tree: &Path,
    progress: &ProgressReporter,
) -> Result<PathBuf, EngineError> {
    let failed = |reason: String| EngineError::NoSimulator { arch, reason };
    let mut script = tokio::process::Command::new(tree.join(SCRIPT))
        .arg(arch.to_string())
        .current_dir(tree)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .map_err(|error| failed(format!("`{SCRIPT}` cannot be started: {error}")))?;
    let stderr = script.stderr.take().expect("standard error is piped");
    let mut lines = BufReader::new(stderr).lines();
    let mut reason = String::new();
    while let Ok(Some(line)) = lines.next_line().await {
        if is_milestone(&line) {
            progress.note(&line);
        }
        // The first line of an error is more useful than those after it.
        if !reason.starts_with("error") && !line.trim().is_empty() {
            reason = line;
        }
    }
    let status = script.wait().await.map_err(EngineError::Assembly)?;
    if status.success() {
        Ok(tree.join(format!("target/static/{arch}/rehearse-agent")))
    } else {
        Err(failed(format!(
            "`{SCRIPT} {arch}` failed ({status}): {reason}"
        )))
    }
}

/// Returns whether a line is from the script itself. The many lines of the compiler and the package
/// manager are not reported.
fn is_milestone(line: &str) -> bool {
    [
        "making ",
        "fetching ",
        "unpacking ",
        "vendoring ",
        "building ",
        "built: ",
    ]
    .iter()
    .any(|start| line.starts_with(start))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;
    use crate::progress::ProgressEvent;

    fn tree(script: &str) -> tempfile::TempDir {
        let tree = tempfile::tempdir().expect("a folder");
        let path = tree.path().join(SCRIPT);
        std::fs::create_dir_all(tree.path().join("ci")).expect("a folder");
        // Renamed, because a file that was just open for writing may still be busy.
        let draft = tree.path().join("draft");
        std::fs::write(&draft, script).expect("a file");
        std::fs::set_permissions(&draft, std::fs::Permissions::from_mode(0o755)).expect("mode");
        std::fs::rename(&draft, &path).expect("a file");
        tree
    }

    async fn run_build(script: &str) -> (Result<PathBuf, EngineError>, Vec<ProgressEvent>) {
        let tree = tree(script);
        let events = std::sync::Arc::new(std::sync::Mutex::new(Vec::new()));
        let listener = std::sync::Arc::clone(&events);
        let progress =
            ProgressReporter::new(move |event| listener.lock().expect("unpoisoned").push(event));
        let outcome = build(Arch::S390x, tree.path(), &progress).await;
        let events = events.lock().expect("unpoisoned").clone();
        (outcome, events)
    }

    #[tokio::test]
    async fn a_build_reports_its_progress_and_returns_the_program() {
        let script = "#!/bin/sh\necho \"building for $1\" >&2\necho '   Compiling serde' >&2\n";
        let (outcome, events) = run_build(script).await;
        let path = outcome.expect("it was built");
        assert!(
            path.ends_with("target/static/s390x/rehearse-agent"),
            "{path:?}"
        );
        assert_eq!(
            events,
            [ProgressEvent::Note("building for s390x".to_owned())]
        );
    }

    #[tokio::test]
    async fn a_failed_build_is_reported_with_its_first_error() {
        let script =
            "#!/bin/sh\necho 'error: no Docker daemon responds' >&2\necho bye >&2\nexit 10\n";
        let (outcome, _) = run_build(script).await;
        let text = outcome.expect_err("it failed").to_string();
        assert!(text.contains("`ci/build-static.sh s390x` failed"), "{text}");
        assert!(text.ends_with("error: no Docker daemon responds"), "{text}");
    }

    #[test]
    fn the_source_tree_is_found_above_a_program() {
        let tree = tree("#!/bin/sh\n");
        let program = tree
            .path()
            .join("target/debug/build/nomad-harness/1234/out/docker-1234");
        assert_ne!(source_tree(&program).as_deref(), Some(tree.path()));
        std::fs::create_dir_all(tree.path().join("images/agent")).unwrap();
        assert_eq!(source_tree(&program).as_deref(), Some(tree.path()));
    }
}
