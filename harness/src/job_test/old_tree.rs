//! The files of a commit of git, and those that have changed since. The repository is not changed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use rehearse_nomad::escape;

use super::tree_copy::{TreeCopy, git, resolved};
use crate::failure::Failure;

/// The files of a commit, in a temporary folder.
pub struct OldTree {
    /// Its original is the repository.
    pub(crate) copy: TreeCopy,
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
        let first = patterns.first().filter(|first| *first != "-");
        let first = first.ok_or_else(|| Failure::input("`--since` needs jobs in files"))?;
        let first = resolved(Path::new(first));
        let inside = first.ancestors().find(|path| path.is_dir());
        let inside = inside.unwrap_or(&first).to_owned();
        let mut tree = Self {
            copy: TreeCopy::empty(inside).map_err(Failure::environment)?,
            name: name.to_owned(),
            lacks_merge_base: false,
            changed: BTreeSet::new(),
        };
        tree.copy.original = tree.git(&["rev-parse", "--show-toplevel"])?.into();
        let base = tree.git(&["merge-base", "--", name, "HEAD"]).ok();
        tree.lacks_merge_base = base.is_none();
        tree.check_out(Path::new(""), base.as_deref().unwrap_or(name))
            .map_err(|failure| failure.hint(tree.how_to_fetch()))?;
        Ok(tree)
    }

    /// Copies a commit of the repository, or of the submodule at this path, and notes what has changed since.
    fn check_out(&mut self, module: &Path, commit: &str) -> Result<(), Failure> {
        let directory = self.copy.original.join(module);
        let with_own_index = |arguments: &[&str]| {
            let mut command = git(&directory, arguments);
            self.output(command.env("GIT_INDEX_FILE", self.copy.folder.join("index")))
        };
        with_own_index(&["read-tree", "--", commit])?;
        let prefix = format!("--prefix={}/", self.copy.root().join(module).display());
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
        self.output(&mut git(&self.copy.original, arguments))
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

    /// Returns where a path of today is in this tree, if it existed. It need not exist any more.
    pub fn find(&self, path: &Path) -> Option<PathBuf> {
        self.copy.find(path)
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
