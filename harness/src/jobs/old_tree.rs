//! Reads the user's jobs as they were at a commit of git. The repository is not changed.

use std::path::{Path, PathBuf};
use std::process::Command;

use agent::jobspec::{self, Values};

use super::files::files;
use super::launch::JobInputs;
use super::{UserJob, ValuesFor, read_values};
use crate::escape;
use crate::failure::Failure;
use crate::job_check::JobText;

/// The files of a commit, in a temporary folder.
pub(super) struct OldTree {
    folder: tempfile::TempDir,
    repository: PathBuf,
    /// How the user has named the commit.
    name: String,
    /// Whether the commit is not the one from which the current branch has started, because git does not know that.
    pub(super) lacks_merge_base: bool,
}

impl OldTree {
    /// Gets the commit at which the current branch has left `name`. `patterns` are those that have found today's jobs.
    pub(super) fn of(name: &str, patterns: &[String]) -> Result<Self, Failure> {
        let first = files(patterns)?[0]
            .canonicalize()
            .map_err(|_| Failure::input("`--since` needs jobs in files"))?;
        let inside = first.ancestors().find(|path| path.is_dir());
        let mut tree = Self {
            folder: tempfile::tempdir().map_err(Failure::environment)?,
            repository: inside.unwrap_or(&first).to_owned(),
            name: name.to_owned(),
            lacks_merge_base: false,
        };
        tree.repository = tree.git(&["rev-parse", "--show-toplevel"])?.into();
        let base = tree.git(&["merge-base", "--", name, "HEAD"]).ok();
        tree.lacks_merge_base = base.is_none();
        tree.git(&["read-tree", "--", base.as_deref().unwrap_or(name)])
            .map_err(|failure| failure.hint(tree.how_to_fetch()))?;
        let prefix = format!("--prefix={}/", tree.root().display());
        tree.git(&["checkout-index", "--all", &prefix])?;
        Ok(tree)
    }

    fn git(&self, arguments: &[&str]) -> Result<String, Failure> {
        let output = Command::new("git")
            .current_dir(&self.repository)
            .env("GIT_INDEX_FILE", self.folder.path().join("index"))
            .env("GIT_LFS_SKIP_SMUDGE", "1")
            .args(arguments)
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
    pub(super) fn how_to_fetch(&self) -> String {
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

    /// Returns the jobs that the patterns would have found.
    pub(super) fn jobs(
        &self,
        patterns: &[String],
        given: &JobInputs,
    ) -> Result<Vec<UserJob>, Failure> {
        let mut values = given.values.clone();
        for file in &mut values.files {
            if let Some(old) = self.find(Path::new(&file.name))
                && let Ok(mut old) = read_values(Default::default(), &[old])
            {
                *file = old.files.remove(0);
            }
        }
        let today = files(patterns)?;
        let mut paths = Vec::from_iter(today.iter().filter_map(|path| self.find(path)));
        for path in patterns.iter().flat_map(|pattern| self.matches(pattern)) {
            if !paths.contains(&path) {
                paths.push(path);
            }
        }
        let mut jobs: Vec<UserJob> = Vec::new();
        for path in paths {
            // If there were no jobs to read, all are new.
            let sources = JobText::read_all(&path, &values, &given.terraform_environment);
            for source in sources.unwrap_or_default() {
                let file = PathBuf::from(&source.name);
                let mut job = self.detach(source, &values);
                // A file without an ID is known by its name, so both versions need the same.
                if job.profile().id == job.name()
                    && let Some(name) = self.name_today(&file, &today)
                {
                    job.source.name = name.display().to_string();
                }
                // A file may be named, and also be in a folder.
                if jobs
                    .iter()
                    .all(|other| other.name() != job.name() || other.source.text != job.source.text)
                {
                    jobs.push(job);
                }
            }
        }
        Ok(jobs)
    }

    /// Returns the files that match a pattern, also those that are deleted now.
    fn matches(&self, pattern: &str) -> Vec<PathBuf> {
        let mut folders = Path::new(pattern).ancestors().skip(1);
        let folder = folders.find(|path| path.is_dir()).unwrap_or(Path::new(""));
        let rest = Path::new(pattern).strip_prefix(folder).ok();
        let (Some(old), Some(rest)) = (self.find(&Path::new(".").join(folder)), rest) else {
            return Vec::new();
        };
        let old = glob::Pattern::escape(&old.to_string_lossy());
        let found = files(&[format!("{}/{}", old.trim_end_matches('/'), rest.display())]);
        found.unwrap_or_default()
    }

    fn root(&self) -> PathBuf {
        self.folder.path().join("files")
    }

    /// Returns where a path of today is in this tree, if it existed.
    fn find(&self, path: &Path) -> Option<PathBuf> {
        let old = self.root().join(
            path.canonicalize()
                .ok()?
                .strip_prefix(&self.repository)
                .ok()?,
        );
        old.exists().then_some(old)
    }

    /// Returns the name that a file of this tree gets if it is found through one of today's paths.
    fn name_today(&self, old: &Path, today: &[PathBuf]) -> Option<PathBuf> {
        today.iter().find_map(|path| {
            let mut name = path.clone();
            name.extend(old.strip_prefix(self.find(path)?).ok()?);
            Some(name)
        })
    }

    /// Returns a job that no longer needs this tree.
    fn detach(&self, source: JobText, values: &Values) -> UserJob {
        let name = Path::new(&source.name);
        let name = name.strip_prefix(self.root()).unwrap_or(name).to_owned();
        // Files that git ignores exist only in today's folders.
        let mut folders = Vec::from_iter(self.find(Path::new(".")));
        folders.extend([".".into(), self.repository.join(&name).with_file_name("")]);
        let job = UserJob::of(
            source,
            &values.clone().with_folders(&folders),
            ValuesFor::SeveralJobs,
        );
        let text = whole_text(&job).replace(
            &*self.root().to_string_lossy(),
            &self.repository.to_string_lossy(),
        );
        let source = JobText::of_file(&format!("{}:{}", self.name, name.display()), text);
        job.with_values_in(source)
    }
}

/// Returns a job's text with its values, and with the content of the files that it reads.
pub(super) fn whole_text(job: &UserJob) -> String {
    let prepared = &job.file.prepared;
    jobspec::complete(&prepared.text, &prepared.values).unwrap_or_else(|_| job.source.text.clone())
}
