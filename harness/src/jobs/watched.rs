//! `rehearse run --job`: runs scenarios with the user's own services instead of the sample service.

use std::path::Path;

use super::files::Files;
use super::launch::{Given, Site};
use crate::adapt::AdaptedJob;
use crate::escape;
use crate::failure::Failure;
use crate::job_check::JobText;
use crate::nomad::ApiError;
use crate::own_job::{Application, Lines, OwnJob};
use crate::runner::Extras;
use crate::scenario::Scenario;
use crate::spec::ClusterSpec;
use crate::target::Target as _;
use crate::target::docker::DockerCluster;

/// How long a server may take to parse a large job.
const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

/// Jobs that scenarios watch.
pub struct Watched {
    files: Files,
    /// IDs of jobs that already run on the cluster.
    ids: Vec<String>,
    next_versions: Vec<JobText>,
    /// What decides whether they work. It has no jobs yet.
    tests: Application,
}

/// A scenario with the user's jobs.
pub struct WithJobs {
    pub scenario: Scenario,
    pub extras: Extras,
    /// For the report.
    pub notes: Vec<String>,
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
            next_versions: new_version.map_or(Ok(Vec::new()), |path| given.read(path))?,
            files: Files::find(&patterns, given)?,
            ids,
            tests,
        })
    }

    /// Adapts the specification of a new cluster to the jobs.
    pub fn adapt_cluster(&self, spec: &mut ClusterSpec, may_grow: bool) {
        self.files.adapt_cluster(spec, may_grow);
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
        let (jobs, notes) = self.jobs(&site).await?;
        let application = Application {
            jobs,
            ..self.tests.clone()
        };
        application.check_names().map_err(Failure::input)?;
        let mut extras = Extras {
            secrets: self.files.given.secrets(),
            ..Extras::default()
        };
        let (scenario, notes) = match application.put_into(scenario) {
            Ok(scenario) => {
                extras.application = Some(application);
                (scenario, notes)
            }
            Err(why) => {
                extras.ignores_jobs = true;
                (scenario.clone(), vec![why])
            }
        };
        Ok(WithJobs {
            scenario,
            extras,
            notes,
        })
    }

    /// Adapts the jobs and their next versions. Also returns a note for each change.
    async fn jobs(&self, site: &Site<'_>) -> Result<(Vec<OwnJob>, Vec<String>), Failure> {
        let mut notes: Vec<String> = Vec::new();
        let mut note_changes = |adapted: &AdaptedJob| {
            let id = adapted.job["ID"].as_str().unwrap_or_default();
            for one in &adapted.differences {
                let note = escape::line(&format!("job `{id}`, changed here: {one}"));
                notes.extend((!notes.contains(&note)).then_some(note));
            }
        };
        let mut first = Vec::new();
        for (text, adapted) in self.files.texts.iter().zip(self.files.adapted(site).await) {
            let mut adapted = adapted?;
            self.files.provide_for(site, text, &mut adapted).await?;
            note_changes(&adapted);
            first.push((adapted.job, self.files.lines_of(text)));
        }
        for id in &self.ids {
            first.push((running(site, id).await?, Lines::default()));
        }
        let mut next = Vec::new();
        for text in &self.next_versions {
            let adapted = self.files.adapted_other(site, text).await?;
            if first.iter().all(|(job, _)| job["ID"] != adapted.job["ID"]) {
                let (name, id) = (&text.name, adapted.job["ID"].as_str().unwrap_or_default());
                return Err(Failure::input(format!(
                    "`--new-version`: {name} has the job `{id}`, which no `--job` has"
                )));
            }
            note_changes(&adapted);
            next.push((adapted.job, self.files.lines_of(text)));
        }
        let clients = site
            .target
            .agents()
            .iter()
            .filter(|agent| site.target.runs_tasks(&agent.name))
            .count();
        let jobs = first.into_iter().map(|(job, lines)| {
            let (next, next_lines) = next
                .iter()
                .find(|(next, _)| next["ID"] == job["ID"])
                .cloned()
                .unzip();
            OwnJob::new(job, next, &[], clients).with_lines(lines, next_lines.unwrap_or_default())
        });
        Ok((jobs.collect(), notes))
    }
}

/// Returns the registered specification of a job that runs on the cluster.
async fn running(site: &Site<'_>, id: &str) -> Result<serde_json::Value, Failure> {
    site.api
        .job_whole(id)
        .await
        .map_err(|error: ApiError| match error.status() {
            Some(404) => Failure::input(format!(
                "`--job {id}`: no such file, and no such job on the cluster"
            ))
            .hint("rehearse job status"),
            _ => Failure::environment(error),
        })
}
