//! `rehearse run --job`: runs scenarios with the user's own services instead of the sample service.

use std::path::Path;

use serde_json::Value;

use super::files::Files;
use super::launch::{JobCluster, JobInputs};
use super::{UserJob, ValuesFor};
use crate::failure::Failure;
use crate::finding::{Finding, Kind};
use crate::nomad::{Api, ApiError};
use crate::own_job::{Application, Lines, OwnJob};
use crate::runner::RunRequest;
use crate::scenario::Scenario;
use crate::spec::Pull;
use crate::target::Target;
use crate::target::docker::{ClusterRequest, DockerCluster};

/// How long a server may take to parse a large job.
const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

/// Jobs that scenarios watch.
pub struct Watched {
    pub files: Files,
    /// IDs of jobs that already run on the cluster.
    pub(crate) ids: Vec<String>,
    pub(crate) next_versions: Vec<UserJob>,
    /// What decides whether they work. It has no jobs yet.
    pub(crate) tests: Application,
    /// Whether a scenario that has no place for them is an error.
    pub(crate) must_run: bool,
}

/// A scenario with the user's jobs.
pub struct WithJobs {
    pub scenario: Scenario,
    pub request: RunRequest,
}

impl WithJobs {
    /// Puts the jobs into a scenario. `findings` are about them, and count only if the scenario runs them.
    pub(crate) fn of(
        scenario: &Scenario,
        application: Option<Application>,
        findings: Vec<Finding>,
    ) -> Self {
        let mut with_jobs = Self {
            scenario: scenario.clone(),
            request: RunRequest {
                may_be_secret: crate::excerpt::may_be_secret,
                findings,
                ..RunRequest::default()
            },
        };
        match application
            .as_ref()
            .map(|application| application.put_into(scenario))
        {
            Some(Ok(scenario)) => {
                with_jobs.scenario = scenario;
                with_jobs.request.application = application;
            }
            Some(Err(why)) => {
                with_jobs.request.ignores_jobs = true;
                with_jobs.request.findings = vec![Kind::Note.with(why)];
            }
            None => {}
        }
        with_jobs
    }
}

/// Jobs in the API's format, and the versions that replace some of them in a rollout.
#[derive(Default)]
pub(super) struct Versions {
    pub(super) first: Vec<(Value, Lines)>,
    pub(super) next: Vec<(Value, Lines)>,
}

impl Versions {
    pub(super) fn add_next(&mut self, file: &str, job: Value, lines: Lines) -> Result<(), Failure> {
        if self.first.iter().all(|(first, _)| first["ID"] != job["ID"]) {
            let id = job["ID"].as_str().unwrap_or_default();
            return Err(Failure::input(format!(
                "`--new-version`: {file} has the job `{id}`, which no `--job` has"
            )));
        }
        let is_batch = job["Type"]
            .as_str()
            .is_some_and(|kind| kind.ends_with("batch"));
        if is_batch && self.first.iter().all(|(first, _)| *first != job) {
            return Err(Failure::input(format!(
                "`--new-version`: {file} has a batch job, which Nomad does not roll out: test it with `--job`"
            )));
        }
        self.next.push((job, lines));
        Ok(())
    }

    pub(super) fn into_application(
        self,
        tests: &Application,
        target: &dyn Target,
    ) -> Result<Application, Failure> {
        let clients = target
            .agents()
            .iter()
            .filter(|agent| target.runs_tasks(&agent.name))
            .count();
        let mut application = tests.clone();
        for (job, lines) in self.first {
            let next = self.next.iter().find(|(next, _)| next["ID"] == job["ID"]);
            let (next, next_lines) = next.cloned().unzip();
            let job = OwnJob::new(job, next, &[], clients);
            application
                .jobs
                .push(job.with_lines(lines, next_lines.unwrap_or_default()));
        }
        if application.mistakes.is_empty() {
            application.check_names().map_err(Failure::input)?;
        }
        Ok(application)
    }
}

impl Watched {
    /// Finds the files. For an existing cluster, a name without a file is the ID of a job that runs there.
    pub fn find(
        names: &[String],
        given: JobInputs,
        new_version: Option<&Path>,
        tests: Application,
        existing_cluster: bool,
    ) -> Result<Self, Failure> {
        let (ids, patterns): (Vec<String>, Vec<String>) = names
            .iter()
            .cloned()
            .partition(|name| existing_cluster && !names_files(name));
        let next_versions = match new_version {
            Some(path) => UserJob::read(path, &given, ValuesFor::SeveralJobs)?,
            None => Vec::new(),
        };
        let mut files = Files::find(&patterns, given)?;
        for next in &next_versions {
            // The next version may be in the same folder as the old one.
            let versions = files
                .jobs
                .iter()
                .filter(|job| job.file.service_id() == next.file.service_id())
                .count();
            if let Ok(path) = Path::new(next.name()).canonicalize()
                && versions > 1
            {
                files.jobs.retain(|job| {
                    Path::new(job.name()).canonicalize().ok().as_ref() != Some(&path)
                });
            }
        }
        Ok(Self {
            next_versions,
            files,
            ids,
            tests,
            must_run: false,
        })
    }

    /// Returns whether the user has given a command that tests the jobs.
    pub fn has_check(&self) -> bool {
        self.tests.check.is_some()
    }

    /// See [`Files::check_for`].
    pub async fn check_for(&mut self, request: &ClusterRequest) -> Result<(), Failure> {
        self.files.check_for(request, &self.next_versions).await
    }

    /// Returns the IDs of the jobs that faults can be aimed at.
    pub(crate) fn services(&self) -> Vec<String> {
        if let Some(aim) = &self.tests.aim {
            return vec![aim.clone()];
        }
        let mut ids = self.ids.clone();
        for own in self
            .files
            .jobs
            .iter()
            .filter_map(|job| job.file.service_id())
        {
            // As on the cluster, a second job with this ID gets a number.
            let numbered = (2..).map(|number| format!("{own}-{number}"));
            ids.extend(
                std::iter::once(own.clone())
                    .chain(numbered)
                    .find(|id| !ids.contains(id)),
            );
        }
        ids
    }

    /// Returns the IDs of the jobs to roll out. One with a next version is among them, wherever the faults are aimed.
    pub(crate) fn rollouts(&self) -> Vec<String> {
        let mut ids = self.services();
        for id in self
            .next_versions
            .iter()
            .filter_map(|job| job.file.service_id())
        {
            if !ids.contains(&id) {
                ids.push(id);
            }
        }
        ids
    }

    /// Adapts the jobs and their next versions to a cluster. Also returns the findings about their changes.
    pub(crate) async fn application(
        &self,
        cluster: &DockerCluster,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<(Application, Vec<Finding>), Failure> {
        let site = JobCluster::look(cluster, TIMEOUT, progress).await?;
        let mut first = self
            .files
            .fitted(&site, &self.next_versions)
            .await?
            .into_iter()
            .collect::<Result<Vec<_>, _>>()?;
        let mut next = first.split_off(self.files.jobs.len());
        for new in next
            .iter_mut()
            .filter(|_| cluster.record().spec.pull == Pull::Never)
        {
            if let Some(old) = first.iter().find(|old| old.fitted.id() == new.fitted.id()) {
                new.check_image_after(&old.fitted);
            }
        }
        let (mut tests, mut findings) = (self.tests.clone(), Vec::new());
        for candidate in first.iter().chain(&next) {
            tests.mistakes.extend(candidate.mistakes());
            for finding in candidate.findings(&self.files.given) {
                if !findings.contains(&finding) {
                    findings.push(finding);
                }
            }
        }
        let mut versions = Versions::default();
        versions.first.extend(
            first
                .into_iter()
                .map(|candidate| (candidate.fitted.job, candidate.lines)),
        );
        for id in &self.ids {
            versions
                .first
                .push((running(&site.api, id).await?, Lines::default()));
        }
        for (file, candidate) in self.next_versions.iter().zip(next) {
            versions.add_next(file.name(), candidate.fitted.job, candidate.lines)?;
        }
        Ok((versions.into_application(&tests, cluster)?, findings))
    }
}

/// Returns whether this is a pattern, standard input or a path, and so cannot be the ID of a job.
fn names_files(name: &str) -> bool {
    name.contains(['*', '?', '/']) || name == "-" || Path::new(name).exists()
}

/// Returns the registered specification of a job that runs on the cluster.
pub(super) async fn running(api: &Api, id: &str) -> Result<Value, Failure> {
    api.job_whole(id)
        .await
        .map_err(|error: ApiError| match error.status() {
            Some(404) => Failure::input(format!(
                "`--job {id}`: no such file, and no such job on the cluster"
            ))
            .hint("rehearse job status"),
            _ => Failure::environment(error),
        })
}
