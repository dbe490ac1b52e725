//! Lists the files in a user's folder of jobs or scenarios, and names those that are left out.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

/// How many files a message names.
const NAMED_MAX: usize = 5;

/// Whether subfolders are listed, too.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ListingDepth {
    Top,
    All,
}

/// Returns whether a file is hidden, or is the backup of an editor or of a merge.
pub fn is_ignored(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let endings = ["~", "#", ".bak", ".orig", ".rej", ".swp"];
    name.starts_with('.') || endings.iter().any(|end| name.ends_with(end))
}

/// Returns the files and links that are not [ignored](is_ignored), sorted. Links are not followed.
///
/// Fails with the folder that cannot be read, and why.
pub fn files(folder: &Path, depth: ListingDepth) -> Result<Vec<PathBuf>, (PathBuf, io::Error)> {
    let failed = |error| (folder.to_owned(), error);
    let mut found = Vec::new();
    for entry in folder.read_dir().map_err(failed)? {
        let entry = entry.map_err(failed)?;
        let path = entry.path();
        if is_ignored(&path) {
            continue;
        }
        if !entry.file_type().map_err(failed)?.is_dir() {
            found.push(path);
        } else if depth == ListingDepth::All {
            found.extend(files(&path, depth)?);
        }
    }
    found.sort();
    Ok(found)
}

/// Why a file is not read, although the user may expect it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum UnreadFileReason {
    Unreadable,
    LinkedFolder,
    NoResource,
    InSubfolder,
    WrongEnding,
    Jinja,
    NoJob,
}

/// Returns one line for each reason why files of a folder are left out. `judge` returns `None` for a file that is
/// read, or that is not worth naming.
pub fn left_out(folder: &Path, judge: impl Fn(&Path) -> Option<UnreadFileReason>) -> Vec<String> {
    match files(folder, ListingDepth::All) {
        Ok(files) => left_out_of(files, judge),
        Err((path, _)) if folder.is_dir() => vec![line(UnreadFileReason::Unreadable, &[path])],
        Err(_) => Vec::new(),
    }
}

/// Like [`left_out`], for files that are listed already.
pub fn left_out_of(
    files: Vec<PathBuf>,
    mut judge: impl FnMut(&Path) -> Option<UnreadFileReason>,
) -> Vec<String> {
    let mut paths: BTreeMap<UnreadFileReason, Vec<PathBuf>> = BTreeMap::new();
    for path in files {
        let link = path.is_dir().then_some(UnreadFileReason::LinkedFolder);
        if let Some(reason) = link.or_else(|| judge(&path)) {
            paths.entry(reason).or_default().push(path);
        }
    }
    let lines = paths.iter().map(|(reason, paths)| line(*reason, paths));
    lines.collect()
}

fn line(reason: UnreadFileReason, paths: &[PathBuf]) -> String {
    let why = match reason {
        UnreadFileReason::Unreadable => "warning: left out what cannot be read",
        UnreadFileReason::LinkedFolder => "note: left out links to directories",
        UnreadFileReason::NoResource => "warning: left out jobs that no `nomad_job` resource uses",
        UnreadFileReason::InSubfolder => "warning: left out scenarios in subfolders",
        UnreadFileReason::WrongEnding => {
            "warning: left out scenarios that do not end in `.scenario.hcl`"
        }
        UnreadFileReason::Jinja => {
            "warning: left out Jinja templates, which `rehearse job test --render COMMAND` can render"
        }
        UnreadFileReason::NoJob => "note: left out files without a job",
    };
    let named = paths.iter().take(NAMED_MAX);
    let mut names: Vec<_> = named.map(|path| format!("`{}`", path.display())).collect();
    if paths.len() > NAMED_MAX {
        names.push(format!("and {} more", paths.len() - NAMED_MAX));
    }
    crate::escape::line(&format!("{why}: {}", names.join(", ")))
}
