//! `--since`: reads the jobs as they were at a commit of git, and finds those that have changed.

use std::path::{Path, PathBuf};
use std::process::Command;

use agent::jobspec::{self, Values};

use super::files::files;
use super::{UserJob, ValuesFor, Watched, read_values};
use crate::escape;
use crate::failure::Failure;
use crate::job_check::JobText;

/// The jobs that have changed.
#[derive(Default)]
pub(crate) struct Since {
    pub(super) changed: Vec<String>,
    /// The old versions of those that are services, and their IDs.
    pub(super) old: Vec<UserJob>,
    pub(super) old_ids: Vec<String>,
}

/// The files of a commit, in a temporary folder. The user's repository is not changed.
struct OldTree {
    folder: tempfile::TempDir,
    repository: PathBuf,
}

impl OldTree {
    fn of(commit: &str, inside: &Path) -> Result<Self, Failure> {
        let folder = tempfile::tempdir().map_err(Failure::environment)?;
        let git = |directory: &Path, arguments: &[&str]| {
            let mut command = Command::new("git");
            command
                .current_dir(directory)
                .env("GIT_INDEX_FILE", folder.path().join("index"))
                .env("GIT_LFS_SKIP_SMUDGE", "1");
            let output = command
                .args(arguments)
                .output()
                .map_err(|error| Failure::environment(format!("`--since` needs `git`: {error}")))?;
            if !output.status.success() {
                let why = escape::words(&String::from_utf8_lossy(&output.stderr));
                let problem = escape::line(&format!("`--since {commit}`: git says: {why}"));
                return Err(Failure::input(problem)
                    .hint("git fetch --unshallow    # if your CI has fetched only one commit"));
            }
            Ok(String::from_utf8_lossy(&output.stdout)
                .trim_end_matches('\n')
                .to_owned())
        };
        let repository = PathBuf::from(git(inside, &["rev-parse", "--show-toplevel"])?);
        git(&repository, &["read-tree", "--", commit])?;
        let prefix = format!("--prefix={}/files/", folder.path().display());
        git(&repository, &["checkout-index", "--all", &prefix])?;
        Ok(Self { folder, repository })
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

    /// Returns a job that no longer needs this tree.
    fn detach(&self, source: JobText, values: &Values, commit: &str) -> UserJob {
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
        let source = JobText::of_file(&format!("{commit}:{}", name.display()), text);
        UserJob::of(source, &Values::default(), ValuesFor::SeveralJobs)
    }
}

/// Returns a job's text with its values, and with the content of the files that it reads.
fn whole_text(job: &UserJob) -> String {
    let prepared = &job.file.prepared;
    jobspec::complete(&prepared.text, &prepared.values).unwrap_or_else(|_| job.source.text.clone())
}

impl Watched {
    /// Aims the runs at the jobs that have changed since a commit. `patterns` are those that have found the jobs.
    pub fn compare_with(&mut self, commit: &str, patterns: &[String]) -> Result<(), Failure> {
        let (paths, given) = (files(patterns)?, &self.files.given);
        let first = paths[0]
            .canonicalize()
            .map_err(|_| Failure::input("`--since` needs jobs in files"))?;
        let tree = OldTree::of(
            commit,
            first
                .ancestors()
                .find(|path| path.is_dir())
                .unwrap_or(&first),
        )?;
        let mut values = given.values.clone();
        for file in &mut values.files {
            if let Some(old) = tree.find(Path::new(&file.name))
                && let Ok(mut old) = read_values(Default::default(), &[old])
            {
                *file = old.files.remove(0);
            }
        }
        let mut old = Vec::new();
        for path in paths.iter().filter_map(|path| tree.find(path)) {
            // If there were no jobs to read, all are new.
            let sources = JobText::read_all(&path, &values, &given.terraform_environment);
            for source in sources.unwrap_or_default() {
                old.push(tree.detach(source, &values, commit));
            }
        }
        let mut changed = Vec::from_iter(self.files.jobs.iter().zip(self.profiles()));
        changed.retain(|(job, _)| {
            let text = whole_text(job);
            let same = old
                .iter()
                .position(|old| old.source.text.lines().eq(text.lines()));
            same.map(|at| old.remove(at)).is_none()
        });
        let mut since = Since::default();
        for (job, profile) in changed {
            if profile.is_service
                && let Some(at) = old
                    .iter()
                    .position(|old| old.file.service_id() == job.file.id())
            {
                since.old.push(old.remove(at));
                since.old_ids.push(profile.id.clone());
            }
            since.changed.push(profile.id);
        }
        self.since = Some(since);
        Ok(())
    }

    /// Returns the IDs of the jobs that have changed, if they were compared.
    pub fn changed(&self) -> Option<&[String]> {
        Some(&self.since.as_ref()?.changed)
    }
}
