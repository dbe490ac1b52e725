//! The user's own job files.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use futures::TryFutureExt as _;
use futures::stream::{self, StreamExt as _};
use rehearse_cluster::local::ClusterRequest;
use rehearse_job::adapt::{self, ClusterFeatures, ClusterShape};
use rehearse_jobspec::jobspec::releases::NEWEST;
use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::listing::is_ignored;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::{DEFAULT_DATACENTER, Role};
use rehearse_nomad::spelling::suggest;
use rehearse_plan::job_check::JobSourceText;

use super::launch::{self, JobCluster, JobInputs};
use super::{FittedUserJob, JobValidation, UserJob, VariableRecipients, read_with};
use crate::failure::Failure;

/// Maximum number of jobs that are read or followed at the same time: each needs a connection to a server.
pub const PARALLEL: usize = 32;

/// Job files, and the values of their variables.
#[derive(Default)]
pub struct UserJobFiles {
    /// The jobs, in the order of the options.
    pub jobs: Vec<UserJob>,
    pub given: JobInputs,
}

impl UserJobFiles {
    /// Returns the values that the jobs get.
    pub fn secrets(&self) -> RunSecrets {
        let mut secrets = self.given.secrets();
        for job in &self.jobs {
            secrets.add_all(&job.secrets());
        }
        secrets
    }

    /// Reads the jobs that match these patterns.
    pub fn find(patterns: &[String], given: JobInputs) -> Result<Self, Failure> {
        let mut jobs = Vec::new();
        for path in job_paths(patterns)? {
            for job in UserJob::read(&path, &given, VariableRecipients::SeveralJobs)? {
                if !jobs.iter().any(|other| job.is_same(other)) {
                    jobs.push(job);
                }
            }
        }
        Ok(Self { jobs, given })
    }

    /// Returns lines that name what was left out of the folders among these paths.
    pub fn left_out(&self, paths: &[impl AsRef<Path>]) -> Vec<String> {
        let jobs = self.jobs.iter().map(|job| &job.source);
        paths
            .iter()
            .flat_map(|path| JobSourceText::left_out(path.as_ref(), jobs.clone()))
            .collect()
    }

    /// Keeps some of the jobs, and forgets what was given only for the others. Returns those.
    pub(crate) fn retain(&mut self, keep: impl Fn(&str) -> bool) -> Vec<UserJob> {
        let (mut kept, mut left_out) = (Vec::new(), Vec::new());
        let others = self.jobs.extract_if(.., |job| {
            let profile = job.profile();
            let is_kept = keep(&profile.id);
            if is_kept { &mut kept } else { &mut left_out }.push(profile);
            !is_kept
        });
        let others = others.collect();
        let production = &mut self.given.production;
        production
            .policies
            .retain(|[job, ..]| left_out.iter().all(|other| other.id != *job));
        production.volume_clients.retain(|volume, _| {
            let uses_it = |job: &adapt::JobProfile| job.volumes.contains(volume);
            kept.iter().any(uses_it) || !left_out.iter().any(uses_it)
        });
        others
    }

    /// Adapts the specification of a cluster to the jobs, e.g. its datacenter. Options on the command line win.
    pub(crate) fn adapt_cluster(&self, request: &mut ClusterRequest) {
        let may_grow = request.fixed_count(Role::Client).is_none();
        let files = self.jobs.iter().map(|job| &job.file);
        if let Some(twin) = &mut request.twin {
            // The inventory decides all but the size of the clients.
            let production = &self.given.production;
            production.make_room(&Vec::from_iter(files), twin, request.spec.clients);
        } else {
            ClusterShape::of(files).apply(&mut request.spec, may_grow);
        }
        if !request.companions.secrets.is_empty() {
            let jobs = Vec::from_iter(self.jobs.iter().filter_map(|job| job.file.to_json()));
            adapt::place_secrets(&mut request.companions.secrets, &jobs);
        }
    }

    /// Returns why the default release is too old for one of the jobs, or of `others`.
    pub(crate) fn why_newer_nomad<'a>(
        &'a self,
        others: impl IntoIterator<Item = &'a UserJob>,
    ) -> Option<String> {
        let mut why = self
            .jobs
            .iter()
            .chain(others)
            .find_map(UserJob::why_newer_nomad)?;
        self.secrets().hide(&mut why);
        Some(why)
    }

    /// Asks for real Consul and Vault, if the jobs use them.
    pub fn add_companions(&self, request: &mut ClusterRequest) {
        let used = self.jobs.iter().flat_map(|job| job.profile().companions);
        request.companions.used_by_jobs.extend(used);
    }

    /// Returns the jobs, for [`super::read_for_new_cluster`] and the like.
    pub fn all(&self) -> Vec<&UserJob> {
        self.jobs.iter().collect()
    }

    /// Takes note of what the description of a new cluster says about production. Refuses the files that its Nomad
    /// refuses, if that has read them already. `others` are checked, too.
    pub fn check_for(
        &mut self,
        request: &ClusterRequest,
        others: &[UserJob],
    ) -> Result<(), Failure> {
        self.check_each(request, others).into_iter().collect()
    }

    /// Like [`Self::check_for`], with a result for each file.
    pub(crate) fn check_each(
        &mut self,
        request: &ClusterRequest,
        others: &[UserJob],
    ) -> Vec<Result<(), Failure>> {
        self.given.of_cluster = request.client_data.clone();
        let is_used = |volume: &String| {
            self.jobs
                .iter()
                .any(|job| job.profile().volumes.contains(volume))
        };
        self.given
            .of_cluster
            .volumes
            .retain(|volume, _| is_used(volume));
        let production = &mut self.given.production;
        production.has_client_count = request.fixed_count(Role::Client).is_some();
        production.has_client_arch = request.names_client_arch();
        production.agent_keys = request.agent_keys();
        production
            .agent_keys
            .extend(request.spec.set.keys().cloned());
        if request.spec.datacenter != DEFAULT_DATACENTER {
            production.agent_keys.insert("datacenter".to_owned());
        }
        production.original = request.twin.as_ref().map(|twin| twin.original.clone());
        production.secrets = request.companions.secrets.clone();
        production.consul_keys = request.companions.keys.keys().cloned().collect();
        if self.jobs.is_empty() {
            return Vec::new();
        }
        let engine = &request.engine;
        let version = engine.version.clone().unwrap_or(NEWEST);
        let is_simulated_version = engine.is_simulated() && engine.version.is_some();
        let results = self.jobs.iter().chain(others).map(|job| {
            if job.file.by_nomad().is_some() || is_simulated_version {
                job.check(&version).map(drop)
            } else {
                job.check_rendered()
            }
        });
        results.collect()
    }

    /// Adapts the jobs to the cluster and to each other, and provides what they need. The results for the next
    /// versions of some of them follow theirs.
    pub async fn fitted(
        &self,
        site: &JobCluster<'_>,
        next_versions: &[UserJob],
    ) -> Result<Vec<Result<FittedUserJob, Failure>>, Failure> {
        let mut offer = self.given.offer(site)?;
        let files: Vec<&UserJob> = self.jobs.iter().chain(next_versions).collect();
        if let Some(nomad) = site.target.nomad_command() {
            Box::pin(read_with(&nomad, &files, JobValidation::Servers)).await?;
        }
        Box::pin(launch::provide_files(site, self)).await?;
        for job in files.iter().filter_map(|job| job.file.to_json()) {
            offer.share_volumes_of(&job);
        }
        let fitting: Vec<_> = files
            .iter()
            .map(|file| {
                let fitted = launch::fitted(site, file, offer.clone());
                fitted.map_err(|failure| failure.hiding(&file.secrets()))
            })
            .collect();
        let mut results: Vec<_> = stream::iter(fitting).buffered(PARALLEL).collect().await;
        if results.iter().flatten().any(FittedUserJob::has_containers)
            && let Some(why) = Box::pin(site.target.container_failure()).await
        {
            return Err(Failure::environment(format!(
                "jobs with containers cannot run, because {why}"
            ))
            .hint("rehearse doctor"));
        }
        self.fit_to_each_other(&files, &mut results, &offer)?;
        let mut namespaces = BTreeSet::from([DEFAULT_NAMESPACE.to_owned()]);
        namespaces.extend(
            results
                .iter()
                .flatten()
                .map(|job| job.fitted.namespace().to_owned()),
        );
        launch::provide_given(
            site.target,
            &site.servers,
            &namespaces,
            &offer.production.variables,
        )
        .await?;
        for (result, job) in results.iter_mut().zip(&files) {
            if let Ok(fitted_job) = result
                && let Err(failure) = Box::pin(self.provide(site, job, fitted_job, &offer)).await
            {
                *result = Err(failure);
            }
        }
        let mut jobs = results.iter().flatten();
        if jobs.any(|job| job.fitted.uses_client_network()) {
            let watched = site.target.watch_egress().await;
            watched.map_err(Failure::environment)?;
        }
        Ok(results)
    }

    async fn provide(
        &self,
        site: &JobCluster<'_>,
        job: &UserJob,
        fitted_job: &mut FittedUserJob,
        offer: &ClusterFeatures,
    ) -> Result<(), Failure> {
        launch::provide(site, &mut fitted_job.fitted, offer).await?;
        fitted_job.check(&self.given)?;
        super::artifacts::provide(site, job, &mut fitted_job.fitted).await?;
        fitted_job.collect_substitutes();
        // A job with a mistake is never registered, so nothing would remove its policies.
        if fitted_job.mistakes().is_empty() {
            launch::attach_policies(site, &mut fitted_job.fitted, offer).await?;
        }
        Ok(())
    }

    fn fit_to_each_other(
        &self,
        files: &[&UserJob],
        results: &mut [Result<FittedUserJob, Failure>],
        offer: &ClusterFeatures,
    ) -> Result<(), Failure> {
        let (mut first, mut next, mut lines) = (Vec::new(), Vec::new(), Vec::new());
        for (index, result) in results.iter_mut().enumerate() {
            let Ok(fitted_job) = result else { continue };
            let version = if index < self.jobs.len() {
                &mut first
            } else {
                &mut next
            };
            version.push((files[index].name(), &mut fitted_job.fitted));
            lines.push(&fitted_job.lines);
        }
        adapt::fit_to_each_other(&mut first, offer);
        adapt::fit_to_each_other(&mut next, offer);
        let mut jobs: Vec<_> = first.into_iter().chain(next).map(|(_, job)| job).collect();
        adapt::check_services(&mut jobs, offer, &|index, setting_path| {
            lines[index].outline.place(setting_path).to_owned()
        });
        let ids = jobs.iter().map(|job| job.id());
        match offer
            .production
            .policies
            .iter()
            .find(|[job, ..]| ids.clone().all(|id| id != job))
        {
            Some([job, ..]) if jobs.len() == files.len() => Err(Failure::input(format!(
                "{}: there is no job `{job}`{}",
                UserOption::AclPolicy,
                suggest(job, ids)
            ))),
            _ => Ok(()),
        }
    }
}

/// Finds the files that match the patterns, in their order and without duplicates.
pub fn job_paths(patterns: &[String]) -> Result<Vec<PathBuf>, Failure> {
    let mut files: Vec<PathBuf> = Vec::new();
    for pattern in patterns {
        // A path first: its name may contain brackets.
        let mut new = if Path::new(pattern).exists() || pattern == "-" {
            vec![PathBuf::from(pattern)]
        } else {
            glob::glob(pattern)
                .map_err(|error| Failure::input(format!("`{pattern}`: {error}")))?
                .filter_map(Result::ok)
                .filter(|path| path.is_file())
                .filter(|path| !is_ignored(path) || is_ignored(Path::new(pattern)))
                .collect()
        };
        if new.is_empty() {
            return Err(Failure::input(format!("`{pattern}`: no such file")));
        }
        new.retain(|path| !files.contains(path));
        files.append(&mut new);
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_win_over_patterns_and_each_file_is_found_once() {
        let folder = tempfile::tempdir().expect("a folder");
        for name in [
            "a.nomad.hcl",
            "b.nomad.hcl",
            "c[1].hcl",
            "note.txt",
            "a.nomad.hcl~",
            "._a.nomad.hcl",
        ] {
            std::fs::write(folder.path().join(name), "").expect("a file");
        }
        let at = |name: &str| folder.path().join(name).display().to_string();
        let found = job_paths(&[at("b.nomad.hcl"), at("*.nomad.*"), at("c[1].hcl")]);
        let found = found.expect("all are there");
        let names: Vec<String> = found
            .iter()
            .map(|path| path.file_name().unwrap().to_string_lossy().into_owned())
            .collect();
        assert_eq!(names, ["b.nomad.hcl", "a.nomad.hcl", "c[1].hcl"]);
        let missing = job_paths(&[at("*.job")]).expect_err("there is none");
        assert!(format!("{missing:?}").contains("no such file"));
    }
}
