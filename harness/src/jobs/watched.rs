//! `rehearse run --job`: runs scenarios with the user's own services instead of the sample service.

use std::path::Path;

use serde_json::Value;

use super::files::Files;
use super::launch::{Given, Site};
use super::{UserJob, ValuesFor};
use crate::adapt::AdaptedJob;
use crate::escape;
use crate::failure::Failure;
use crate::nomad::{Api, ApiError};
use crate::own_job::{Application, Lines, OwnJob};
use crate::runner::RunRequest;
use crate::scenario::Scenario;
use crate::target::Target;
use crate::target::docker::DockerCluster;

/// How long a server may take to parse a large job.
const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

/// Jobs that scenarios watch.
pub struct Watched {
    pub(crate) files: Files,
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
    /// For the report.
    pub notes: Vec<String>,
}

impl WithJobs {
    /// Puts the jobs into a scenario. `notes` are about them, and count only if the scenario runs them.
    pub(crate) fn of(
        scenario: &Scenario,
        application: Option<Application>,
        notes: Vec<String>,
    ) -> Self {
        let mut with_jobs = Self {
            scenario: scenario.clone(),
            request: RunRequest::default(),
            notes,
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
                with_jobs.notes = vec![why];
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
        application.check_names().map_err(Failure::input)?;
        Ok(application)
    }
}

impl Watched {
    /// Finds the files. For an existing cluster, a name without a file is the ID of a job that runs there.
    pub fn find(
        names: &[String],
        given: Given,
        new_version: Option<&Path>,
        tests: Application,
        existing_cluster: bool,
    ) -> Result<Self, Failure> {
        let is_id = |name: &String| {
            existing_cluster
                && !name.contains(['*', '?', '/'])
                && name != "-"
                && !Path::new(name).exists()
        };
        let (ids, patterns): (Vec<String>, Vec<String>) = names.iter().cloned().partition(is_id);
        Ok(Self {
            next_versions: new_version.map_or(Ok(Vec::new()), |path| {
                UserJob::read(path, &given, ValuesFor::SeveralJobs)
            })?,
            files: Files::find(&patterns, given)?,
            ids,
            tests,
            must_run: false,
        })
    }

    /// Returns whether the user has given a command that tests the jobs.
    pub fn has_check(&self) -> bool {
        self.tests.check.is_some()
    }

    /// Replaces the sample service in a scenario by the user's jobs.
    pub async fn put_into(
        &self,
        scenario: &Scenario,
        cluster: &DockerCluster,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<WithJobs, Failure> {
        let site = Site::look(cluster, TIMEOUT, progress).await?;
        self.files.provide(&site).await?;
        let (versions, notes) = self.jobs(&site).await?;
        let application = versions.into_application(&self.tests, cluster)?;
        Ok(WithJobs::of(scenario, Some(application), notes))
    }

    /// Adapts the jobs and their next versions. Also returns a note for each change.
    async fn jobs(&self, site: &Site<'_>) -> Result<(Versions, Vec<String>), Failure> {
        let mut notes: Vec<String> = Vec::new();
        let mut note_changes = |adapted: &AdaptedJob| {
            let id = adapted.job["ID"].as_str().unwrap_or_default();
            for one in &adapted.differences {
                let note = escape::line(&format!("job `{id}`, changed here: {one}"));
                notes.extend((!notes.contains(&note)).then_some(note));
            }
        };
        let mut versions = Versions::default();
        for (file, adapted) in self.files.jobs.iter().zip(self.files.adapted(site).await) {
            let mut adapted = adapted?;
            self.files.provide_for(site, file, &mut adapted).await?;
            note_changes(&adapted);
            versions.first.push((adapted.job, file.lines()));
        }
        for id in &self.ids {
            versions
                .first
                .push((running(&site.api, id).await?, Lines::default()));
        }
        for file in &self.next_versions {
            let adapted = self.files.adapted_other(site, file).await?;
            note_changes(&adapted);
            versions.add_next(file.name(), adapted.job, file.lines())?;
        }
        Ok((versions, notes))
    }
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
