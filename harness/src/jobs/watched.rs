//! `rehearse run --job`: runs scenarios with the user's own services instead of the sample service.

use std::path::PathBuf;

use super::files::Files;
use super::launch::{Given, Site};
use crate::escape;
use crate::failure::Failure;
use crate::nomad::ApiError;
use crate::own_job::{self, OwnJob};
use crate::scenario::Scenario;
use crate::spec::{ClusterSpec, Role};
use crate::target::Target as _;
use crate::target::docker::DockerCluster;

/// How long a server may take to parse a large job.
const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

/// Jobs that scenarios watch.
pub struct Watched {
    files: Files,
    /// IDs of jobs that already run on the cluster.
    ids: Vec<String>,
    new_version: Option<PathBuf>,
}

impl Watched {
    /// Finds the files. For an existing cluster, a name without a file is the ID of a job that runs there.
    pub fn find(
        names: &[String],
        given: Given,
        new_version: Option<PathBuf>,
        existing_cluster: bool,
    ) -> Result<Self, Failure> {
        let is_id = |name: &String| {
            existing_cluster
                && !name.contains(['*', '?', '/'])
                && !std::path::Path::new(name).exists()
        };
        let (ids, patterns): (Vec<String>, Vec<String>) = names.iter().cloned().partition(is_id);
        Ok(Self {
            files: Files::find(&patterns, given)?,
            ids,
            new_version,
        })
    }

    /// Adapts the specification of a new cluster to the jobs.
    pub fn adapt_cluster(&self, spec: &mut ClusterSpec, may_grow: bool) -> Result<(), Failure> {
        self.files.adapt_cluster(spec, may_grow)
    }

    /// Replaces the sample service in a scenario by the user's jobs. Also returns notes for the report.
    pub async fn put_into(
        &self,
        scenario: &Scenario,
        cluster: &DockerCluster,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<(Scenario, Vec<String>), Failure> {
        let site = Site::look(cluster, TIMEOUT, progress).await?;
        self.files.provide(&site).await?;
        let clients = cluster.agents().iter();
        let clients = clients.filter(|agent| agent.role == Role::Client).count();
        let next = match &self.new_version {
            // It takes the place of one of them.
            Some(path) => Some(self.files.adapted_other(&site, path).await?.job),
            None => None,
        };
        let next_of = |id: &str| next.clone().filter(|next| next["ID"] == id);
        let (mut jobs, mut notes) = (Vec::new(), Vec::new());
        let adapted = self.files.adapted(&site).await;
        for (path, adapted) in self.files.paths.iter().zip(adapted) {
            let mut adapted = adapted?;
            self.files.provide_for(&site, path, &mut adapted).await?;
            let id = adapted.job["ID"].as_str().unwrap_or_default().to_owned();
            let changes = adapted.differences.iter();
            notes.extend(
                changes.map(|one| escape::line(&format!("job `{id}`, changed here: {one}"))),
            );
            let next = next_of(&id);
            jobs.push(OwnJob::new(adapted.job, next, &adapted.stand_ins, clients));
        }
        for id in &self.ids {
            jobs.push(OwnJob::new(
                running(&site, id).await?,
                next_of(id),
                &[],
                clients,
            ));
        }
        let (services, others): (Vec<_>, Vec<_>) = jobs.into_iter().partition(OwnJob::is_service);
        let others = others.iter().map(|job| {
            format!(
                "job `{}` is not watched: it is not a service that runs all the time",
                job.id
            )
        });
        notes.extend(others);
        match own_job::replace_sample_service(scenario, &services) {
            _ if services.is_empty() => Ok((scenario.clone(), notes)),
            Ok(scenario) => Ok((scenario, notes)),
            Err(why) => Ok((scenario.clone(), vec![why])),
        }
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
