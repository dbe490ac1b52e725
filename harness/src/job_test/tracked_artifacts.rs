//! Finds the artifacts that a job downloads from its own repository. The tree under test has their right version.

use std::path::{Path, PathBuf};

use rehearse_job::json::{list, text};
use reqwest::Url;

use super::JobsUnderTest;
use super::old_tree::OldTree;
use super::tree_copy::{git, repository_of, resolved};
use crate::deploy::UserJob;
use crate::deploy::artifacts::without_interpolations;

impl JobsUnderTest {
    /// Lets each artifact that is a tracked file come from the working tree.
    pub fn use_tracked_artifacts(&mut self) {
        let jobs = self.files.jobs.iter_mut().chain(&mut self.skipped);
        for job in jobs.chain(&mut self.next_versions) {
            let Some(repository) = repository_of(Path::new(job.name())) else {
                continue;
            };
            add_files(job, &repository, |path| {
                let file = repository.join(path);
                (is_file_in(&repository, &file) && is_tracked(&file)).then_some(file)
            });
        }
    }
}

impl OldTree {
    /// Lets each artifact that is a file of this tree come from it.
    pub(super) fn use_tracked_artifacts(&self, job: &mut UserJob) {
        let root = self.copy.root();
        add_files(job, &self.copy.original, |path| {
            let file = root.join(path);
            is_file_in(&root, &file).then_some(file)
        });
    }
}

/// `find` returns the file that has a path in the repository.
fn add_files(job: &mut UserJob, repository: &Path, find: impl Fn(&str) -> Option<PathBuf>) {
    let parsed = job.file.to_json().unwrap_or_default();
    let name = repository.file_name().unwrap_or_default().to_string_lossy();
    let groups = list(&parsed, "TaskGroups").iter();
    let tasks = groups.flat_map(|group| list(group, "Tasks"));
    for artifact in tasks.flat_map(|task| list(task, "Artifacts")) {
        let source = text(artifact, "GetterSource");
        if let Some(file) = possible_paths(source, &name)
            .iter()
            .find_map(|path| find(path))
        {
            job.tracked_artifacts.insert(source.to_owned(), file);
        }
    }
}

/// Returns the ends of a URL's path, the longest first. A bare file name, such as `install.sh`, counts only if the URL
/// also has the name of the repository.
fn possible_paths(source: &str, repository: &str) -> Vec<String> {
    let Ok(url) = Url::parse(&without_interpolations(source)) else {
        return Vec::new();
    };
    if !["http", "https"].contains(&url.scheme()) || url.path().contains("//") {
        return Vec::new();
    }

    let parts = Vec::from_iter(url.path().split('/').skip(1));
    let mut paths = Vec::from_iter((0..parts.len()).map(|start| parts[start..].join("/")));
    if !parts.contains(&repository) {
        paths.pop();
    }
    paths
}

/// A link may lead to any file of the user.
fn is_file_in(directory: &Path, file: &Path) -> bool {
    file.is_file() && resolved(file).starts_with(directory)
}

fn is_tracked(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let list = [
        "--literal-pathspecs",
        "ls-files",
        "--error-unmatch",
        "--",
        &name,
    ];
    let output = git(&file.with_file_name(""), &list).output();
    output.is_ok_and(|output| output.status.success())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bare_name_needs_the_repository_in_the_url() {
        let cases: [(&str, &[&str]); 5] = [
            ("https://a.test/${meta.at}/b/c?x=1", &["any/b/c", "b/c"]),
            ("https://a.test/infra/c", &["infra/c", "c"]),
            ("https://a.test/b/../../c", &[]),
            ("https://a.test/b.zip//etc/c", &[]),
            ("git::https://a.test/b/c", &[]),
        ];
        for (source, expected) in cases {
            assert_eq!(possible_paths(source, "infra"), expected, "{source}");
        }
    }
}
