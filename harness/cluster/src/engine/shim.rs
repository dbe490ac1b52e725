//! Version managers put a shim on `PATH` in place of a program: asdf a script, and mise a link to itself.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use rehearse_nomad::environment::Environment;

/// Returns whether a program on `PATH` only starts another one.
pub(super) fn is_shim(path: &Path) -> bool {
    let folder = path.parent().unwrap_or(path);
    folder.ends_with("shims") || folder == Path::new("/snap/bin")
}

/// Returns the program that a shim would start in the current folder. Returns any other path unchanged.
pub(super) async fn resolve(environment: &Environment, limit: Duration, path: PathBuf) -> PathBuf {
    if !is_shim(&path) {
        return path;
    }
    let linked = path
        .canonicalize()
        .ok()
        .filter(|real| real.ends_with("mise"));
    let Some(manager) = linked.or_else(|| environment.find_program("asdf")) else {
        return path;
    };
    let mut which = tokio::process::Command::new(manager);
    let which = which
        .arg("which")
        .args(path.file_name())
        .stdin(Stdio::null())
        .kill_on_drop(true);
    match tokio::time::timeout(limit, which.output()).await {
        Ok(Ok(said)) if said.status.success() => {
            String::from_utf8_lossy(&said.stdout).trim().into()
        }
        _ => path,
    }
}
