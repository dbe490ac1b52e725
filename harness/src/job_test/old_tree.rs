//! The files of a commit of git, and those that have changed since. The repository is not changed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use rehearse_nomad::escape;

use crate::deploy::files::files;
use crate::failure::Failure;

/// The files of a commit, in a temporary folder.
pub struct OldTree {
    folder: tempfile::TempDir,
    pub(crate) repository: PathBuf,
    /// How the user has named the commit.
    pub(crate) name: String,
    /// Whether the commit is not the one from which the current branch has started, because git does not know that.
    pub(crate) lacks_merge_base: bool,
    /// The absolute paths of the files that git tracks, and that were added, changed or deleted since.
    pub(crate) changed: BTreeSet<PathBuf>,
}

impl OldTree {
    /// Gets the commit at which the current branch has left `name`. `patterns` are those that have found today's jobs.
    pub fn of(name: &str, patterns: &[String]) -> Result<Self, Failure> {
        let first = files(patterns)?[0]
            .canonicalize()
            .map_err(|_| Failure::input("`--since` needs jobs in files"))?;
        let inside = first.ancestors().find(|path| path.is_dir());
        let mut tree = Self {
            folder: tempfile::tempdir().map_err(Failure::environment)?,
            repository: inside.unwrap_or(&first).to_owned(),
            name: name.to_owned(),
            lacks_merge_base: false,
            changed: BTreeSet::new(),
        };
        tree.repository = tree.git(&["rev-parse", "--show-toplevel"])?.into();
        let base = tree.git(&["merge-base", "--", name, "HEAD"]).ok();
        tree.lacks_merge_base = base.is_none();
        tree.check_out(Path::new(""), base.as_deref().unwrap_or(name))
            .map_err(|failure| failure.hint(tree.how_to_fetch()))?;
        Ok(tree)
    }

    /// Copies a commit of the repository, or of the submodule at this path, and notes what has changed since.
    fn check_out(&mut self, module: &Path, commit: &str) -> Result<(), Failure> {
        let directory = self.repository.join(module);
        let with_own_index = |arguments: &[&str]| {
            let mut command = git(&directory, arguments);
            self.output(command.env("GIT_INDEX_FILE", self.folder.path().join("index")))
        };
        with_own_index(&["read-tree", "--", commit])?;
        let prefix = format!("--prefix={}/", self.root().join(module).display());
        with_own_index(&["checkout-index", "--all", &prefix])?;
        let entries = with_own_index(&["ls-files", "--stage", "-z"])?;
        let diff = ["diff", "--name-only", "--no-renames", "-z", commit, "--"];
        let changed = self.output(&mut git(&directory, &diff))?;
        let names = changed.split_terminator('\0');
        self.changed.extend(names.map(|name| directory.join(name)));
        for entry in entries.split_terminator('\0') {
            let submodule = regex::regex!(r"(?s)^160000 (\w+) \d\t(.*)").captures(entry);
            // Without its old commit, the submodule stays among the changed files, so all that is in it is new.
            if let Some((_, [commit, path])) = submodule.map(|found| found.extract())
                && directory.join(path).join(".git").exists()
                && self.check_out(&module.join(path), commit).is_ok()
            {
                self.changed.remove(&directory.join(path));
            }
        }
        Ok(())
    }

    fn git(&self, arguments: &[&str]) -> Result<String, Failure> {
        self.output(&mut git(&self.repository, arguments))
    }

    fn output(&self, git: &mut Command) -> Result<String, Failure> {
        let output = git
            .output()
            .map_err(|error| Failure::environment(format!("`--since` needs `git`: {error}")))?;
        if !output.status.success() {
            let why = escape::words(&String::from_utf8_lossy(&output.stderr));
            let problem = format!("`--since {}`: git says: {why}", self.name);
            return Err(Failure::input_line(&problem));
        }
        let text = String::from_utf8_lossy(&output.stdout);
        Ok(text.trim_end_matches('\n').to_owned())
    }

    /// A shallow clone knows only one branch, so the command must name the other one.
    pub(crate) fn how_to_fetch(&self) -> String {
        let mut command = "git fetch".to_owned();
        let shallow = self.git(&["rev-parse", "--is-shallow-repository"]);
        if shallow.is_ok_and(|answer| answer == "true") {
            command += " --unshallow";
        }
        let remotes = self.git(&["remote"]).unwrap_or_default();
        if let Some((remote, branch)) = self.name.split_once('/')
            && remotes.lines().any(|known| known == remote)
        {
            let branches = format!("{branch}:refs/remotes/{remote}/{branch}");
            command += &format!(" {} {}", escape::shell(remote), escape::shell(&branches));
        }
        command
    }

    pub(crate) fn root(&self) -> PathBuf {
        self.folder.path().join("files")
    }

    /// Returns where a path of today is in this tree, if it existed. It need not exist any more.
    pub fn find(&self, path: &Path) -> Option<PathBuf> {
        let path = resolved(path);
        let old = self.root().join(path.strip_prefix(&self.repository).ok()?);
        old.exists().then_some(old)
    }

    /// Returns the path of today that a path of this tree has.
    pub(crate) fn today(&self, old: &Path) -> Option<PathBuf> {
        Some(self.repository.join(old.strip_prefix(self.root()).ok()?))
    }

    /// Returns whether a file has changed, or any in a directory.
    pub fn has_changed(&self, path: &Path) -> bool {
        let path = resolved(path);
        let mut later = self.changed.range(path.clone()..);
        later.next().is_some_and(|file| file.starts_with(&path))
            || path.ancestors().any(|outer| self.changed.contains(outer))
    }

    /// Returns the old version of an input; `None` if the change has added it. One that git does not track, such as a
    /// generated file, is the same on both sides.
    pub(crate) fn old_input(&self, path: &Path) -> Option<PathBuf> {
        if self.has_changed(path) {
            self.find(path)
        } else {
            Some(path.to_owned())
        }
    }
}

fn git(directory: &Path, arguments: &[&str]) -> Command {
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
