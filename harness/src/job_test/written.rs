//! The user's jobs for a live cluster. They run exactly as written, and no value is made up.

use std::collections::BTreeSet;

use rehearse_cluster::engine::{EngineRequest, NomadCommand};
use rehearse_job::adapt;
use rehearse_job_test::ScenarioJobs;
use rehearse_jobspec::jobspec;
use rehearse_live::attach::AttachError;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::environment::Environment;
use rehearse_nomad::escape;
use rehearse_nomad::target::Target;
use rehearse_plan::job_check::JobSourceText;
use serde_json::{Value, json};

use super::jobs_under_test::{JobsUnderTest, Versions};
use crate::deploy::{JobValidation, UserJob};
use crate::failure::Failure;

/// Jobs as the cluster itself has parsed them.
pub struct WrittenJobs {
    /// The namespace of all of them.
    pub namespace: String,
    versions: Versions,
    tests: ScenarioJobs,
}

impl WrittenJobs {
    pub fn into_application(self, target: &dyn Target) -> Result<ScenarioJobs, Failure> {
        self.versions.into_application(&self.tests, target)
    }
}

impl JobsUnderTest {
    /// Lets the user's own `nomad` read the files, as in their deployments. Returns a note if there is none.
    pub async fn read_for_live_cluster(
        &self,
        environment: &Environment,
    ) -> Result<Option<&'static str>, Failure> {
        let jobs = self.all_versions();
        if jobs.is_empty() {
            return Ok(None);
        }
        let Some(nomad) = NomadCommand::at_hand(environment, &EngineRequest::default()).await
        else {
            let is_evaluated = jobs.iter().any(|job| job.may_read_files());
            return Ok(is_evaluated.then_some(
                "note: there is no `nomad` on PATH, so rehearse's own parser reads the files that your jobs name",
            ));
        };
        for job in jobs {
            job.read_by(&nomad, &job.file.given, JobValidation::Servers)
                .await?;
        }
        Ok(None)
    }

    /// Lets the cluster parse the files that no `nomad` has read. `namespace` is for jobs that name none.
    pub(crate) async fn as_written(
        &self,
        api: &Api,
        region: &str,
        namespace: &str,
    ) -> Result<WrittenJobs, Failure> {
        let api = api.in_namespace(namespace);
        let mut versions = Versions::default();
        for job in &self.files.jobs {
            versions
                .first
                .push((Self::parse(&api, job, namespace).await?, job.lines()));
        }
        versions.add_running(&api, &self.ids).await?;
        for job in &self.next_versions {
            versions.add_next(
                job.name(),
                Self::parse(&api, job, namespace).await?,
                job.lines(),
            )?;
        }
        let mut namespaces = Vec::new();
        for (job, _) in versions.first.iter().chain(&versions.next) {
            check_region(job["ID"].as_str().unwrap_or_default(), job, region)?;
            namespaces.push(job["Namespace"].as_str().unwrap_or(namespace).to_owned());
        }
        namespaces.dedup();
        if let [first, second, ..] = &namespaces[..] {
            let problem = format!(
                "the jobs of one live run must share a namespace, and these are in `{first}` and `{second}`"
            );
            return Err(Failure::input_line(&problem));
        }
        let namespace = namespaces.pop().unwrap_or_else(|| namespace.to_owned());
        Ok(WrittenJobs {
            namespace,
            versions,
            tests: self.tests.clone(),
        })
    }

    /// Returns the text of each version of the jobs. Unlike what Nomad makes of it, that has no result of `uuidv4()`.
    pub(crate) fn texts(&self) -> Result<[BTreeSet<String>; 2], Failure> {
        let first: Result<_, _> = self.files.jobs.iter().map(identity).collect();
        let next: Result<_, _> = self.next_versions.iter().map(identity).collect();
        Ok([first?, next?])
    }

    async fn parse(api: &Api, job: &UserJob, namespace: &str) -> Result<Value, Failure> {
        job.check_rendered()?;
        let JobSourceText { name, text, .. } = &job.source;
        if !job.is_parsed_by_nomad() {
            job.source.check_encoding().map_err(Failure::input)?;
        }
        let (mut job, named) = if let Some(reading) = job.by_nomad() {
            job.check_arguments()?;
            let (Some(printed), Some(whole)) = (&reading.printed, reading.job()) else {
                return Err(job.rejection_by_nomad());
            };
            (whole, printed["Namespace"].clone())
        } else if let Some(job) = adapt::written_api_job(text) {
            let named = job["Namespace"].clone();
            (job, named)
        } else {
            let whole = completed(job)?;
            let refusal = |error| refused(name, error);
            let named = named_namespace(api, &whole).await.map_err(refusal)?;
            (api.parse_job(&whole).await.map_err(refusal)?, named)
        };
        if let Some(job) = job.as_object_mut() {
            let named = named.as_str().filter(|named| !named.is_empty());
            job.insert("Namespace".to_owned(), named.unwrap_or(namespace).into());
        }
        Ok(job)
    }
}

/// Returns a text that changes whenever the job does.
fn identity(job: &UserJob) -> Result<String, Failure> {
    match (completed(job), job.by_nomad()) {
        (Err(_), Some(reading)) => Ok(json!(reading.printed).to_string()),
        (text, _) => text,
    }
}

/// Returns a job's text with the values of its variables, and the files that it reads.
fn completed(job: &UserJob) -> Result<String, Failure> {
    let JobSourceText { name, text, .. } = &job.source;
    if adapt::written_api_job(text).is_some() {
        return Ok(text.clone());
    }
    jobspec::complete(text, &job.file.given).map_err(|errors| {
        crate::deploy::wrong(name, Some(&job.source), &errors).hiding(&job.secrets())
    })
}

/// Returns the namespace that a job's text names, or null. After a normal parse, every job has one.
pub async fn named_namespace(api: &Api, hcl: &str) -> Result<Value, ApiError> {
    let job = api
        .post_value("jobs/parse", &json!({ "JobHCL": hcl }))
        .await?;
    Ok(job["Namespace"].clone())
}

/// Refuses a job that Nomad would forward to another region. For Nomad, `global` means the agent's own.
pub fn check_region(id: &str, job: &Value, region: &str) -> Result<(), Failure> {
    let problem = match job["Region"].as_str() {
        _ if !job["Multiregion"].is_null() => {
            format!("the job `{id}` is for several regions, and a run changes only `{region}`")
        }
        Some(named) if !["", "global", region].contains(&named) => {
            format!("the job `{id}` is for the region `{named}`, and the cluster is in `{region}`")
        }
        _ => return Ok(()),
    };
    Err(Failure::input_line(&problem))
}

/// Returns the error for a job that Nomad has not accepted. `name` is its file or its ID.
pub fn refused(name: &str, error: ApiError) -> Failure {
    if error.status().is_none_or(|status| status == 403) || error.is_retryable() {
        return AttachError::from(error).into();
    }
    Failure::input(escape::lines(&format!("Nomad rejects `{name}`: {error}")))
}
