//! Writes the files of a run.

use std::io;
use std::path::{Path, PathBuf};

/// The file name of a run's page.
pub const PAGE: &str = "report.html";

/// The error when a run's report files cannot be written.
#[derive(Debug, thiserror::Error)]
#[error("cannot write `{}`", path.display())]
pub struct ReportFolderError {
    /// The file or folder.
    pub path: PathBuf,
    #[source]
    pub source: io::Error,
}

/// Writes a file completely or not at all. Creates its folder if necessary.
pub fn write_whole(path: &Path, text: &str) -> Result<(), ReportFolderError> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let partial = path.with_file_name(format!(".{name}.half"));
    let written = std::fs::create_dir_all(path.parent().unwrap_or(Path::new(".")))
        .and_then(|()| std::fs::write(&partial, text))
        .and_then(|()| std::fs::rename(&partial, path));
    written.map_err(|source| {
        // An incomplete file is useless.
        let _gone = std::fs::remove_file(&partial);
        ReportFolderError {
            path: path.to_owned(),
            source,
        }
    })
}
