//! The jobs that a run has registered, and which of them a step means. A step that names a job runs with the agents of
//! that job's namespace, so no probe or workload needs to know about namespaces.

use std::borrow::Cow;
use std::collections::BTreeSet;

use rehearse_job::JobName;
use rehearse_job::json::{list, services, text};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::journal::JournalError;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::submitted::replaces_deployment;
use super::{Expect, Step, StepContext, StepError};
use crate::failure_kind::StepFailureKind;
use crate::probe::{Condition, RegisteredProbe};

/// A job that must be removed at the end of the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobToRemove {
    pub id: String,
    /// `None` for that of the whole run: `default`, or the one that a live cluster was opened with.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// Its region, unless it is the cluster's first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// The job with the same ID that it replaced, as it was registered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Value>,
}

/// What the steps have made of a job that the servers have accepted.
#[derive(Clone, Debug)]
pub(crate) struct Registered {
    pub name: JobName,
    region: Option<String>,
    services: BTreeSet<String>,
    /// Whether `sample_job` has built it.
    pub is_sample: bool,
    pub lifetime: JobLifetime,
}

/// What it means if the servers no longer have a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum JobLifetime {
    /// Only a fault can have removed it.
    Lasting,
    /// Nobody can tell how it has ended: garbage collection removes a batch job, and a user's command any job.
    Unknown,
    /// A step has asked for that.
    Stopped,
}

impl StepContext<'_> {
    /// Returns the jobs that the run registered.
    pub fn run_jobs(&self) -> Vec<JobToRemove> {
        self.lock().jobs.clone()
    }

    pub fn name_of(&self, job: &JobToRemove) -> JobName {
        JobName::new(job.namespace.as_ref().unwrap_or(&self.home), &job.id)
    }

    /// Returns the jobs that the run registered, and the user's, which an earlier run may have started.
    pub(crate) fn names_of_jobs(&self) -> BTreeSet<JobName> {
        let mut names = BTreeSet::from_iter(self.run_jobs().iter().map(|job| self.name_of(job)));
        let own = self.inputs.own_jobs.iter();
        names.extend(own.map(|job| JobName::new(&self.home, &job.id)));
        names
    }

    /// Returns the name of the job with this ID in the namespace of the current step.
    pub(crate) fn job_name(&self, id: &str) -> JobName {
        JobName::new(self.agents.namespace(), id)
    }

    /// Returns a copy for a job's namespace.
    pub fn in_namespace(&self, namespace: &str) -> Self {
        let mut context = self.clone();
        context.agents = self.agents.in_namespace(namespace);
        context
    }

    /// Returns these agents with lists of all namespaces. A run on a live cluster stays in its own.
    pub(crate) fn in_all_namespaces(&self, agents: &AgentDirectory) -> AgentDirectory {
        agents.in_namespace(if self.target.is_live() {
            &self.home
        } else {
            "*"
        })
    }

    /// Returns the namespace in which a job is registered.
    pub(super) fn namespace_for<'a>(&'a self, job: &'a Value) -> &'a str {
        match text(job, "Namespace") {
            named if named.is_empty() || self.target.is_live() => &self.home,
            named => named,
        }
    }

    /// Records a job that must be removed at the end of the run. `before` is the job that it replaced; it is
    /// restored then.
    pub(super) fn record_job(&self, id: &str, before: Option<Value>) -> Result<(), JournalError> {
        let namespace = self.agents.namespace();
        let job = JobToRemove {
            namespace: (namespace != self.home).then(|| namespace.to_owned()),

            id: id.to_owned(),
            region: self.region_of_agents(),
            before,
        };
        if let Some(journal) = &self.journal {
            journal.record_job(&job)?;
        }
        self.adopt_job(job);
        Ok(())
    }

    /// Records a job that another run did not remove.
    pub(crate) fn adopt_job(&self, job: JobToRemove) {
        self.lock().jobs.push(job);
    }

    /// Marks a job as removed, or as replaced by the earlier one.
    pub(crate) async fn mark_job_removed(&self, job: &JobToRemove) {
        if let Some(journal) = &self.journal {
            journal.mark_job_removed(job);
        }
        if let Some(guard) = self.guard() {
            guard
                .lease
                .record(|changes| changes.jobs.retain(|id, _| *id != job.id))
                .await;
        }
    }

    /// Returns whether this job is already recorded.
    pub(super) fn has_recorded_job(&self, id: &str) -> bool {
        let (name, region) = (self.job_name(id), self.region_of_agents());
        let jobs = self.run_jobs();
        jobs.iter()
            .any(|job| self.name_of(job) == name && job.region == region)
    }

    /// Records that the servers have accepted a job.
    pub(super) fn note_registered(&self, id: &str, job: &Value) {
        let (name, region) = (self.job_name(id), self.region_of_agents());
        let all_services = list(job, "TaskGroups").iter().flat_map(services);
        let is_batch = text(job, "Type").ends_with("batch");
        let is_parent = job["Periodic"].is_object() || job["ParameterizedJob"].is_object();
        let lifetime = if job["Stop"] == true {
            JobLifetime::Stopped
        } else if is_batch && !is_parent {
            JobLifetime::Unknown
        } else {
            JobLifetime::Lasting
        };
        let registered = &mut self.lock().registered;
        registered.retain(|job| job.name != name || job.region != region);
        registered.push(Registered {
            name,
            region,
            services: all_services
                .map(|(_, service)| text(service, "Name").to_owned())
                .collect(),
            is_sample: false,
            lifetime,
        });
    }

    /// Records what a step may have done to the jobs, also if it has failed.
    pub(super) fn note_effect_on_jobs(&self, step: &Step) {
        let sample = match step {
            Step::SampleJob(sample) => Some(self.job_name(&sample.job)),
            _ => None,
        };
        let effect_on = |job: &JobName| match step {
            Step::StopJob(stop) if self.job_name(&stop.job) == *job => JobLifetime::Stopped,
            // An older version may be a stopped one.
            Step::Revert(revert) if self.job_name(&revert.job) == *job => JobLifetime::Unknown,
            Step::Call(call) if replaces_deployment(call, job) => {
                if call.method == "DELETE" {
                    JobLifetime::Stopped
                } else {
                    JobLifetime::Unknown
                }
            }
            Step::Restore(_) | Step::Exec(_) | Step::Check(_) => JobLifetime::Unknown,
            _ => JobLifetime::Lasting,
        };
        for job in &mut self.lock().registered {
            job.lifetime = job.lifetime.max(effect_on(&job.name));
            job.is_sample |= sample.as_ref() == Some(&job.name);
        }
    }

    /// Returns the jobs that the servers of this region have accepted.
    pub(crate) fn registered_jobs(&self) -> Vec<Registered> {
        let (mut jobs, region) = (self.lock().registered.clone(), self.region_of_agents());
        jobs.retain(|job| job.region == region);
        jobs
    }

    /// Returns the job that a script means by `ID` or `ID@NAMESPACE`.
    pub(crate) fn find_job(&self, written: &str) -> Result<JobName, StepError> {
        let jobs = self.registered_jobs().into_iter().map(|job| job.name);
        resolve(written, &jobs.collect(), &self.home)
    }

    /// Returns the job that declares a service, in the namespace of the current step.
    pub(super) fn job_with_service(&self, service: &str) -> Option<JobName> {
        let mut jobs = self.registered_jobs().into_iter();
        let job = jobs.find(|job| {
            job.services.contains(service) && job.name == self.job_name(&job.name.id)
        })?;
        Some(job.name)
    }

    fn find_service(&self, written: &str) -> Result<JobName, StepError> {
        let (jobs, mut services) = (self.registered_jobs(), BTreeSet::new());
        for job in &jobs {
            let names = job.services.iter();
            services.extend(names.map(|name| JobName::new(&job.name.namespace, name)));
        }
        // Only a client knows a name with a variable in it.
        let name = written.split('@').next().unwrap_or_default();
        if services.iter().all(|service| service.id != name) {
            let namespaces = jobs.iter().map(|job| &job.name.namespace);
            services.extend(namespaces.map(|namespace| JobName::new(namespace, name)));
        }
        resolve(written, &services, &self.home)
    }

    /// Returns the context for the namespace of a step's job, and the step with the bare ID.
    pub(super) fn follow_job<'s>(
        &self,
        step: &'s Step,
    ) -> Result<(Self, Cow<'s, Step>), StepError> {
        // Each step inside follows its own job.
        if !step.inner().is_empty() {
            return Ok((self.in_namespace(&self.home), Cow::Borrowed(step)));
        }
        let mut step = step.clone();
        let namespace = self.take_namespace(&mut step)?;
        let context = self.in_namespace(namespace.as_ref().unwrap_or(&self.home));
        Ok((context, Cow::Owned(step)))
    }

    /// Replaces the job or service that a step names by its bare ID, and returns its namespace.
    fn take_namespace(&self, step: &mut Step) -> Result<Option<String>, StepError> {
        let name = match step {
            Step::PutVariable(variable) => {
                let Some(written) = variable.job() else {
                    return Ok(None);
                };
                // The variable may come before its job, and no path has an `@`.
                let name = match written.split_once('@') {
                    Some((id, namespace)) if !self.target.is_live() => JobName::new(namespace, id),
                    _ => self.find_job(written)?,
                };
                variable.path = variable.path.replacen(written, &name.id, 1);
                name
            }
            Step::Expect(Expect {
                that: Condition::Registered(RegisteredProbe { service, .. }),
                ..
            }) => {
                let name = self.find_service(service)?;
                service.clone_from(&name.id);
                name
            }
            _ => {
                let Some(job) = step.job_mut() else {
                    return Ok(None);
                };
                let name = self.find_job(job)?;
                job.clone_from(&name.id);
                name
            }
        };
        Ok(Some(name.namespace))
    }
}

/// An ID alone means the one in the `home` namespace if that is known, or else the only one. An unknown one is looked
/// for in `home`.
fn resolve(written: &str, known: &BTreeSet<JobName>, home: &str) -> Result<JobName, StepError> {
    let at_home = JobName::new(home, written);
    if known.contains(&at_home) {
        return Ok(at_home);
    }

    match (JobName::find(written, known), written.rsplit_once('@')) {
        (Ok(Some(name)), _) => Ok(name),
        (Err(ambiguous), _) => Err(StepFailureKind::NotFound.error(ambiguous.to_string())),
        (Ok(None), Some((id, namespace))) if known.iter().any(|name| name.id == id) => {
            let why = format!("no step has submitted `{id}` to the namespace `{namespace}`");
            Err(StepFailureKind::NotFound.error(why))
        }
        (Ok(None), _) => Ok(at_home),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_alone_is_enough_unless_it_is_in_several_other_namespaces() {
        let known = [
            ("shop", "till"),
            ("shop", "web"),
            ("default", "web"),
            ("shop", "db"),
            ("team", "db"),
            ("default", "a@shop"),
        ];
        let known = known
            .map(|(namespace, id)| JobName::new(namespace, id))
            .into();
        for (written, meant) in [
            ("till", Some("till@shop")),
            ("till@shop", Some("till@shop")),
            ("web", Some("web")),
            ("web@default", Some("web")),
            ("web@shop", Some("web@shop")),
            ("db@team", Some("db@team")),
            ("unknown", Some("unknown")),
            ("db", None),
            ("till@team", None),
        ] {
            let found = resolve(written, &known, "default").ok();
            assert_eq!(
                found.map(|name| name.label()).as_deref(),
                meant,
                "{written}"
            );
        }
        assert_eq!(resolve("a@shop", &known, "default").unwrap().id, "a@shop");
    }
}
