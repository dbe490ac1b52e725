//! The user's own job files.

use std::path::{Path, PathBuf};

use futures::stream::{self, StreamExt as _};

use super::launch::{self, Given, Site};
use super::{UserJob, ValuesFor};
use crate::adapt::{self, AdaptedJob, Shape};
use crate::failure::Failure;
use crate::spec::Role;
use crate::target::docker::ClusterRequest;

/// Maximum number of jobs that are read or followed at the same time: each needs a connection to a server.
pub const PARALLEL: usize = 32;

/// Job files, and the values of their variables.
pub struct Files {
    /// The jobs, in the order of the options.
    pub jobs: Vec<UserJob>,
    pub(crate) given: Given,
}

impl Files {
    /// Reads the jobs that match these patterns.
    pub fn find(patterns: &[String], given: Given) -> Result<Self, Failure> {
        let mut jobs = Vec::new();
        for path in files(patterns)? {
            jobs.extend(UserJob::read(&path, &given, ValuesFor::SeveralJobs)?);
        }
        Ok(Self { jobs, given })
    }

    /// Adapts the specification of a cluster to the jobs, e.g. its datacenter. Options on the command line win.
    pub fn adapt_cluster(&self, request: &mut ClusterRequest) {
        let may_grow = request.fixed_count(Role::Client).is_none();
        Shape::of_files(self.jobs.iter().map(|job| &job.file)).apply(&mut request.spec, may_grow);
    }

    /// Adapts the jobs to the cluster and to each other.
    pub async fn adapted(&self, site: &Site<'_>) -> Vec<Result<AdaptedJob, Failure>> {
        let read = stream::iter(&self.jobs).map(|file| launch::adapted(site, file, &self.given));
        let mut jobs: Vec<_> = read.buffered(PARALLEL).collect().await;
        let read = self.jobs.iter().zip(&mut jobs);
        let mut read: Vec<(String, &mut AdaptedJob)> = read
            .filter_map(|(file, job)| Some((file.name().to_owned(), job.as_mut().ok()?)))
            .collect();
        adapt::fit_together(&mut read, &site.offer);
        jobs
    }

    /// Like [`Self::adapted`], for a job that is not one of these, e.g. the next version of one.
    pub async fn adapted_other(
        &self,
        site: &Site<'_>,
        file: &UserJob,
    ) -> Result<AdaptedJob, Failure> {
        let mut adapted = launch::adapted(site, file, &self.given).await?;
        adapt::fit_together(&mut [(file.name().to_owned(), &mut adapted)], &site.offer);
        self.provide_for(site, file, &mut adapted).await?;
        Ok(adapted)
    }

    /// Creates the Nomad variables that a job needs. With `--real-only`, refuses a job that differs from its file.
    pub async fn provide_for(
        &self,
        site: &Site<'_>,
        file: &UserJob,
        adapted: &mut AdaptedJob,
    ) -> Result<(), Failure> {
        self.given.check(file.name(), adapted)?;
        launch::provide(site, adapted, &self.given).await
    }

    /// Creates the Nomad variables that were given.
    pub async fn provide(&self, site: &Site<'_>) -> Result<(), Failure> {
        launch::provide_given(site, &self.given.variables).await
    }
}

/// Finds the files that match the patterns, in their order and without duplicates.
fn files(patterns: &[String]) -> Result<Vec<PathBuf>, Failure> {
    let mut found: Vec<PathBuf> = Vec::new();
    for pattern in patterns {
        // A path first: its name may contain brackets.
        let mut new = match Path::new(pattern) {
            path if path.exists() || pattern == "-" => vec![path.to_owned()],
            _ => {
                let wrong = |error: glob::PatternError| {
                    Failure::input(format!("`--job {pattern}`: {error}"))
                };
                let matches = glob::glob(pattern).map_err(wrong)?;
                matches
                    .filter_map(Result::ok)
                    .filter(|path| path.is_file())
                    .collect()
            }
        };
        if new.is_empty() {
            return Err(Failure::input(format!("`--job {pattern}`: no such file")));
        }
        new.retain(|path| !found.contains(path));
        found.append(&mut new);
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_win_over_patterns_and_each_file_is_found_once() {
        let folder = tempfile::tempdir().expect("a folder");
        for name in ["a.nomad.hcl", "b.nomad.hcl", "c[1].hcl", "note.txt"] {
            std::fs::write(folder.path().join(name), "").expect("a file");
        }
        let at = |name: &str| folder.path().join(name).display().to_string();
        let found = files(&[at("b.nomad.hcl"), at("*.nomad.hcl"), at("c[1].hcl")]);
        let found = found.expect("all are there");
        let names: Vec<String> = found
            .iter()
            .map(|path| path.file_name().unwrap().to_string_lossy().into_owned())
            .collect();
        assert_eq!(names, ["b.nomad.hcl", "a.nomad.hcl", "c[1].hcl"]);
        let missing = files(&[at("*.job")]).expect_err("there is none");
        assert!(format!("{missing:?}").contains("no such file"));
    }
}
