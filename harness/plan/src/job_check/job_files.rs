//! Finds and reads the job files at a path.

use std::path::{Path, PathBuf};

use rehearse_nomad::listing::{self, ListingDepth};

use super::{JobFileReadError, is_job_file, read};

/// The path and text of a job file that was read for checking.
#[derive(Clone, Debug)]
pub struct JobFileToCheck {
    pub path: PathBuf,
    /// Its content.
    pub text: String,
}

/// Why a job file, or a folder with job files, cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum JobFileError {
    #[error("cannot read `{}`", path.display())]
    Folder {
        path: PathBuf,
        /// The operating system's error.
        source: std::io::Error,
    },
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] JobFileReadError),
}

impl JobFileToCheck {
    /// Reads a job file, or all in a folder and its subfolders (`*.nomad.hcl`, `*.nomad`, `*.nomad.json`, and
    /// other `*.json` and `*.hcl` that contain a job). Hidden files and backups are skipped.
    ///
    /// Fails if the file, the folder, or anything below it cannot be read.
    pub fn find(path: &Path) -> Result<Vec<Self>, JobFileError> {
        let mut paths = vec![path.to_owned()];
        if path.is_dir() {
            paths = listing::files(path, ListingDepth::All)
                .map_err(|(path, source)| JobFileError::Folder { path, source })?;
            paths.retain(|path| is_job_file(path) == Ok(true));
        }
        let mut found = Vec::new();
        for path in paths {
            let text = read(&path)?;
            found.push(Self { path, text });
        }
        Ok(found)
    }
}
