//! Fits the job files that a scenario submits to its cluster, and a new cluster to them, as for `--job`.
//!
//! A scenario may be about a job that finds no place, or fails. So a file is fitted only if the scenario then waits for
//! all of it to run, and it never gets a stand-in.

use std::time::Duration;

use rehearse_cluster::local::{ClusterRequest, LocalCluster};
use rehearse_diagnosis::{JobStandard, JobsOfRun, PreparedRun, WatchedJobs};
use rehearse_job::json::{count, list, text};
use rehearse_job::{ScenarioJob, adapt};
use rehearse_jobspec::jobspec::{Values, ValuesFile};
use rehearse_nomad::accept::withholds_pass;
use rehearse_nomad::client::Api;
use rehearse_nomad::client::types::DeploymentStatus;
use rehearse_nomad::spec::Role;
use rehearse_plan::job_check::JobSourceText;
use rehearse_scenario::grammar::SubmittedFile;
use rehearse_scenario::probe::Condition;
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::{OwnSubmission, Step, Submit};
use serde_json::Value;

use crate::deploy::launch::{JobCluster, JobInputs};
use crate::deploy::{FittedUserJob, UserJob, UserJobFiles, VariableRecipients, nodes};
use crate::failure::Failure;

/// How long a server may take to parse a large job.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The files to fit, in the order in which a scenario submits them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SubmittedFiles(Vec<SubmittedFile>);

impl SubmittedFiles {
    pub fn of(scenario: &Scenario) -> Self {
        let steps = scenario.all_steps();
        let chooses_its_clients = !scenario.regions.is_empty()
            || !scenario.exact_cluster().set.is_empty()
            || steps.iter().any(|step| step.configures());
        if chooses_its_clients {
            return Self::default();
        }

        let mut files = Vec::new();
        for (index, step) in steps.iter().enumerate() {
            if let Step::Submit(Submit {
                own: Some(own),
                refused: false,
                ..
            }) = step
                && !own.is_as_written
                && !files.contains(&own.file)
                && let Some(job) = read(&own.file).file.to_json()
                && must_run(&job, &steps[index + 1..])
            {
                files.push(own.file.clone());
            }
        }
        Self(files)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Gives a new cluster the datacenters, kinds of clients, Consul and Vault of the jobs. The scenario decides how many
    /// clients there are and how large they are, because it may count on a lack of room.
    pub(super) fn adapt_cluster(&self, request: &mut ClusterRequest) {
        if self.is_empty() {
            return;
        }

        let (first, _) = self.first_and_next_versions();
        let files = UserJobFiles {
            jobs: first.into_iter().map(read).collect(),
            ..UserJobFiles::default()
        };
        request.fix_count(Role::Client, request.spec.clients);
        let settings = request.spec.set.clone();
        files.adapt_cluster(request);
        request.spec.set = settings;
        files.add_companions(request);
    }

    /// Puts the fitted jobs into the steps that submit them. If one cannot run its own programs, all stay as written.
    pub(super) async fn fit(
        &self,
        run: &mut PreparedRun,
        given: &JobInputs,
        cluster: &LocalCluster,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<(), Failure> {
        if self.is_empty() || run.scenario.all_steps().into_iter().any(provides_for_jobs) {
            return Ok(());
        }

        let (first, next) = self.first_and_next_versions();
        let files = UserJobFiles {
            jobs: first.iter().map(|file| read(file)).collect(),
            given: given.clone(),
        };
        let next_versions = Vec::from_iter(next.iter().map(|file| read(file)));
        let site = JobCluster::for_scenario(cluster, TIMEOUT, progress).await?;
        let results = files.fitted(&site, &next_versions).await?;
        let jobs = Vec::from_iter(results.into_iter().flatten());
        if jobs.len() < self.0.len() || !jobs.iter().all(|job| runs_as_itself(job, given)) {
            return remove_placeholders(&site, &jobs).await;
        }

        for (file, job) in first.iter().chain(&next).zip(&jobs) {
            if asks_for_more(job, &jobs) {
                remove_placeholders(&site, std::slice::from_ref(job)).await?;
                continue;
            }
            put_into(&mut run.scenario.steps, file, &job.fitted.job);
            run.request.findings.extend(job.findings(given));
        }
        run.request.secrets.add_all(&given.secrets());
        // A watcher could take the failure of any other job or version for one of these.
        if run
            .scenario
            .all_steps()
            .into_iter()
            .all(is_fitted_or_no_submit)
            && let Some(watched) = watched(&jobs, nodes(cluster).len())
        {
            run.jobs = JobsOfRun::Submitted(Box::new(watched));
        }
        Ok(())
    }

    /// Returns the first file of each job, and the others.
    fn first_and_next_versions(&self) -> (Vec<&SubmittedFile>, Vec<&SubmittedFile>) {
        let mut ids = Vec::new();
        self.0.iter().partition(|file| {
            let id = read(file).profile().id;
            let is_first = !ids.contains(&id);
            ids.push(id);
            is_first
        })
    }
}

fn read(file: &SubmittedFile) -> UserJob {
    let values = Values {
        files: vec![ValuesFile::of("variables", file.variables.clone())],
        ..Values::default()
    };
    let source = JobSourceText::of_file(&file.path, file.text.clone());
    UserJob::of(source, &values, VariableRecipients::OneJob)
}

/// Returns whether the next thing that these steps do with a job is to wait until all of it runs.
fn must_run(job: &Value, later: &[&Step]) -> bool {
    let id = text(job, "ID");
    let is_about_job = |step: &Step| {
        !matches!(step, Step::Start(_) | Step::Load(_))
            && step.jobs().iter().any(|other| other == id)
    };
    let next = later
        .iter()
        .find(|step| step.disturbs() || is_about_job(step));
    let instances: usize = list(job, "TaskGroups").iter().map(count).sum();
    match next.and_then(|step| step.awaited()) {
        Some(Condition::Deployment(deployment)) => {
            deployment.status == DeploymentStatus::Successful
        }
        Some(Condition::Allocations(allocations)) => allocations.running.lowest() >= instances,
        Some(Condition::Service(service)) => service.instances.lowest() >= instances,
        Some(Condition::Canaries(_) | Condition::Completed(_) | Condition::TaskOutput(_)) => true,
        _ => false,
    }
}

/// Returns whether a step may give the cluster what a job needs, so that no placeholder must be there before.
fn provides_for_jobs(step: &Step) -> bool {
    match step {
        Step::PutVariable(_) | Step::Secret(_) | Step::Check(_) => true,
        Step::Call(call) => call.method != "GET",
        _ => false,
    }
}

fn runs_as_itself(job: &FittedUserJob, given: &JobInputs) -> bool {
    job.mistakes().is_empty() && !job.findings(given).any(|finding| withholds_pass(&finding))
}

/// Returns whether a version of a job needs what its first one did not, such as more memory than any client has. The
/// scenario is there to find that.
fn asks_for_more(job: &FittedUserJob, all: &[FittedUserJob]) -> bool {
    let mut versions = all.iter().map(|other| &other.fitted);
    let first = versions.find(|other| other.id() == job.fitted.id());
    !job.fitted.new_assumptions(first).is_empty()
}

async fn remove_placeholders(site: &JobCluster<'_>, jobs: &[FittedUserJob]) -> Result<(), Failure> {
    for job in jobs {
        let remove = |api: Api| async move { adapt::remove_variables(&api, &job.fitted.job).await };
        site.servers.ask_leader(remove).await?;
    }
    Ok(())
}

fn put_into(steps: &mut [Step], file: &SubmittedFile, job: &Value) {
    for step in steps {
        match step {
            Step::Submit(Submit {
                own: Some(own),
                refused: false,
                ..
            }) if own.file == *file && !own.is_as_written => {
                own.fitted = Some(job.clone());
            }
            _ => put_into(step.inner_mut(), file, job),
        }
    }
}

fn is_fitted_or_no_submit(step: &Step) -> bool {
    match step {
        Step::Submit(submit) => matches!(
            submit.own,
            Some(OwnSubmission {
                fitted: Some(_),
                ..
            })
        ),
        _ => true,
    }
}

/// Returns `None` if a job has more versions than a diagnosis can tell apart.
fn watched(jobs: &[FittedUserJob], clients: usize) -> Option<WatchedJobs> {
    let mut watched = WatchedJobs {
        standard: JobStandard::OwnSteps,
        ..WatchedJobs::default()
    };
    for first in jobs {
        let id = first.fitted.id().to_owned();
        if watched.aims.contains(&id) {
            continue;
        }

        let mut versions = jobs.iter().filter(|job| job.fitted.id() == id).skip(1);
        let next = versions.next();
        if versions.next().is_some() {
            return None;
        }
        let next_job = next.map(|next| next.fitted.job.clone());
        let next_lines = next.map(|next| next.lines.clone()).unwrap_or_default();
        let job = ScenarioJob::new(first.fitted.job.clone(), next_job, &[], clients);
        watched
            .jobs
            .push(job.with_lines(first.lines.clone(), next_lines));
        watched.aims.push(id);
    }
    Some(watched)
}

#[cfg(test)]
mod tests {
    use super::*;

    const JOB: &str = r#"job "api" {
      group "g" {
        count = 2
        task "t" {
          driver = "raw_exec"
          config { command = "/bin/true" }
        }
      }
    }"#;

    fn is_fitted(submit: &str, steps: &str) -> bool {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("api.nomad.hcl"), JOB).unwrap();
        let text = format!(
            "scenario \"a\" {{\ndescription = \"a\"\nsubmit {{\njob = \"api.nomad.hcl\"\n{submit}\n}}\n{steps}\n}}"
        );
        let scenario =
            rehearse_scenario::scenario::read("a", &text, Some(folder.path()), &[].into());
        !SubmittedFiles::of(&scenario.unwrap()).is_empty()
    }

    #[test]
    fn a_file_is_fitted_only_if_the_scenario_waits_for_all_of_it_to_run() {
        let deployed = r#"expect "deployment" { job = "api" }"#;
        let failed = "expect \"deployment\" {\njob = \"api\"\nstatus = \"failed\"\n}";
        let running =
            |count| format!("expect \"allocations\" {{\njob = \"api\"\nrunning = {count}\n}}");

        assert!(is_fitted("", deployed));
        assert!(is_fitted("", &running(2)));

        assert!(!is_fitted("as_written = true", deployed));
        assert!(!is_fitted("", failed));
        assert!(!is_fitted("", &running(1)));
        assert!(!is_fitted("", &format!("{}\n{deployed}", running(0))));
        assert!(!is_fitted("", r#"hold { lasting = "1s" }"#));
    }
}
