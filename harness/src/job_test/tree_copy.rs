//! A temporary copy of the user's files, and the paths in it.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use crate::deploy::UserJob;
use crate::deploy::job_paths;
use crate::failure::Failure;

/// Removes the directory `$1` when standard input closes. That also happens if this program is killed.
const CLEANER: &str = r#"read _; chmod -R u+rwx "$1"; rm -rf "$1""#;

/// Without Git, the current directory may be a home directory.
const BYTES_MAX_WITHOUT_GIT: u64 = 1 << 30;

pub(crate) struct TreeCopy {
    /// The directory that it is a copy of.
    pub(crate) original: PathBuf,
    /// It contains [`Self::root`], and has room for other files.
    pub(crate) folder: PathBuf,
    cleaner: Child,
}

impl Drop for TreeCopy {
    fn drop(&mut self) {
        // This closes its standard input first.
        let _ended = self.cleaner.wait();
    }
}

impl TreeCopy {
    pub(crate) fn empty(original: PathBuf) -> io::Result<Self> {
        let folder = tempfile::tempdir()?;
        let cleaner = Command::new("/bin/sh")
            .args(["-c", CLEANER, "sh"])
            .arg(folder.path())
            .env("PATH", search_path())
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn()?;
        let copy = Self {
            original,
            folder: resolved(&folder.keep()),
            cleaner,
        };
        std::fs::create_dir(copy.root())?;
        Ok(copy)
    }

    /// Copies the repository that contains a directory, without what Git ignores. Without one, copies the directory.
    pub(crate) fn of_working_tree(directory: &Path) -> Result<Self, Failure> {
        let directory = resolved(directory);
        let repository = repository_of(&directory);
        let original = repository.as_ref().unwrap_or(&directory);
        let failed = |error: io::Error| {
            let original = original.display();
            Failure::environment(format!("`--render` cannot copy `{original}`: {error}"))
        };

        let paths = working_files(original).map_err(failed)?;
        let sizes = paths.iter().filter_map(|path| path.symlink_metadata().ok());
        if repository.is_none() && sizes.map(|file| file.len()).sum::<u64>() > BYTES_MAX_WITHOUT_GIT
        {
            return Err(Failure::input_line(&format!(
                "`--render` runs in a copy of `{}`, which has more than 1 GiB and is no Git repository",
                original.display()
            )));
        }

        let copy = Self::empty(original.clone()).map_err(failed)?;
        for path in paths {
            copy.add(&path).map_err(failed)?;
        }
        Ok(copy)
    }

    fn add(&self, path: &Path) -> io::Result<()> {
        let inside = path
            .strip_prefix(&self.original)
            .map_err(io::Error::other)?;
        let copy = self.root().join(inside);
        // A file that Git tracks may be deleted, and a pipe has no content.
        if !path.is_symlink() && !path.is_file() {
            return Ok(());
        }
        // Below a link, a copy could overwrite the user's file.
        if copy.ancestors().any(Path::is_symlink) {
            return Ok(());
        }

        std::fs::create_dir_all(copy.with_file_name(""))?;
        match path.read_link() {
            Ok(target) => std::os::unix::fs::symlink(target, copy),
            Err(_) => std::fs::copy(path, copy).map(drop),
        }
    }

    /// Replaces the links through which a program would write to the user's files. One that leaves the tree becomes a
    /// copy if it leads to a file, and is removed otherwise.
    pub(crate) fn confine_links(&self) -> io::Result<()> {
        for link in self.files()? {
            let (Ok(written), Some(today)) = (link.read_link(), self.today(&link)) else {
                continue;
            };
            let target = resolved(&today.with_file_name("").join(&written));
            let inside = target.strip_prefix(&self.original);
            if inside.is_ok() && written.is_relative() {
                continue;
            }

            std::fs::remove_file(&link)?;
            if let Ok(inside) = inside {
                std::os::unix::fs::symlink(self.root().join(inside), &link)?;
            } else if target.is_file() {
                std::fs::copy(&target, &link)?;
            }
        }
        Ok(())
    }

    pub(crate) fn root(&self) -> PathBuf {
        self.folder.join("files")
    }

    /// Returns all its files and links.
    pub(crate) fn files(&self) -> io::Result<Vec<PathBuf>> {
        working_files(&self.root())
    }

    /// Returns where a path of today is in this copy, if it is there. It need not exist today.
    pub(crate) fn find(&self, path: &Path) -> Option<PathBuf> {
        let path = resolved(&Path::new(".").join(path));
        let copy = self.root().join(path.strip_prefix(&self.original).ok()?);
        copy.exists().then_some(copy)
    }

    /// Returns the files of this copy that match a pattern, also those that do not exist today.
    pub(crate) fn matches(&self, pattern: &str) -> Vec<PathBuf> {
        if let Some(path) = self.find(Path::new(pattern)) {
            return vec![path];
        }
        let mut folders = Path::new(pattern).ancestors().skip(1);
        let folder = folders.find(|path| path.is_dir()).unwrap_or(Path::new(""));
        let rest = Path::new(pattern).strip_prefix(folder).ok();
        let (Some(copy), Some(rest)) = (self.find(folder), rest) else {
            return Vec::new();
        };
        let copy = glob::Pattern::escape(&copy.to_string_lossy());
        let found = job_paths(&[format!("{}/{}", copy.trim_end_matches('/'), rest.display())]);
        found.unwrap_or_default()
    }

    /// Returns the absolute path of today that a path of this copy has.
    pub(crate) fn today(&self, path: &Path) -> Option<PathBuf> {
        Some(self.original.join(path.strip_prefix(self.root()).ok()?))
    }

    /// Returns the name that a file of this copy gets if it is found through one of today's paths.
    pub(crate) fn name_today(&self, path: &Path, today: &[PathBuf]) -> Option<PathBuf> {
        today.iter().find_map(|outer| {
            let mut name = outer.clone();
            name.extend(path.strip_prefix(self.find(outer)?).ok()?);
            Some(name)
        })
    }

    /// Returns the paths through which [`Self::name_today`] finds any file: relative to the current directory, if it can.
    pub(crate) fn outermost_paths(&self) -> Vec<PathBuf> {
        vec![PathBuf::new(), self.original.clone()]
    }

    /// Returns the folders in which `file()` of a job in this copy looks. What Git ignores exists only in today's.
    pub(crate) fn folders_for(&self, job: &Path) -> Vec<PathBuf> {
        let today = self.today(job).unwrap_or_else(|| self.original.join(job));
        vec![
            self.find(Path::new(".")).unwrap_or(self.root()),
            ".".into(),
            today.with_file_name(""),
        ]
    }

    /// Lets a job read its files here. Nomad looks in only one directory, so those that exist only today are copied.
    pub(crate) fn adopt(&self, job: &mut UserJob, may_add: impl Fn(&Path) -> bool) {
        for path in job.file.read_files().map(|path| resolved(path)) {
            if may_add(&path) && self.find(&path).is_none() {
                // Nomad reports a file that is still missing.
                let _added = self.add(&path);
            }
        }
        let (copy, original) = (self.root(), &self.original);
        job.copied_tree = Some((copy.display().to_string(), original.display().to_string()));
    }

    /// Replaces the path of this copy in a text by that of the original.
    pub(crate) fn as_today(&self, text: &str) -> String {
        text.replace(
            &*self.root().to_string_lossy(),
            &self.original.to_string_lossy(),
        )
    }
}

/// Returns the usual places of `rm`, followed by `PATH`.
fn search_path() -> String {
    let own = std::env::var("PATH").unwrap_or_default();
    format!("/usr/bin:/bin:{own}")
}

/// Returns the top directory of the repository that contains a path.
pub(super) fn repository_of(path: &Path) -> Option<PathBuf> {
    let path = resolved(path);
    path.ancestors()
        .find(|outer| is_repository(outer))
        .map(Path::to_owned)
}

fn is_repository(directory: &Path) -> bool {
    directory.join(".git").exists()
}

/// Returns the files and links below a directory, except those that Git ignores.
fn working_files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut entries = Vec::new();
    if is_repository(directory) {
        let list = [
            "ls-files",
            "-z",
            "--cached",
            "--others",
            "--exclude-standard",
        ];
        let output = git(directory, &list).output()?;
        if !output.status.success() {
            let why = rehearse_nomad::escape::words(&String::from_utf8_lossy(&output.stderr));
            return Err(io::Error::other(format!("git says: {why}")));
        }
        let names = String::from_utf8_lossy(&output.stdout);
        entries.extend(
            names
                .split_terminator('\0')
                .map(|name| directory.join(name)),
        );
    } else {
        for entry in directory.read_dir()? {
            entries.push(entry?.path());
        }
    }
    entries.sort();
    entries.dedup();

    let mut found = Vec::new();
    for path in entries {
        if path.is_dir() && !path.is_symlink() {
            found.extend(working_files(&path)?);
        } else {
            found.push(path);
        }
    }
    Ok(found)
}

pub(super) fn git(directory: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new("git");
    command
        .current_dir(directory)
        .env("GIT_LFS_SKIP_SMUDGE", "1")
        .env("GIT_OPTIONAL_LOCKS", "0")
        .args(arguments);
    command
}

/// Returns the absolute path without links, also of a file that does not exist.
pub(crate) fn resolved(path: &Path) -> PathBuf {
    let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let found = absolute.ancestors().find_map(|outer| {
        let mut whole = outer.canonicalize().ok()?;
        whole.extend(absolute.strip_prefix(outer).ok()?);
        Some(whole)
    });
    found.unwrap_or(absolute)
}
