//! Tries a scenario's jobs against a live cluster, without registering them, and protects the jobs that are there.

use std::collections::BTreeSet;
use std::time::Duration;

use rehearse_job::JobName;
use rehearse_job::json::list;
use rehearse_live::attach::{AttachError, TaskPorts};
use rehearse_nomad::client::types::DeploymentStatus;
use rehearse_nomad::client::{ApiError, Query, cause, segment};
use rehearse_nomad::escape;
use rehearse_scenario::guard::listed;
use rehearse_scenario::probe::{Condition, DeploymentProbe};
use rehearse_scenario::scenario::is_built_in_job;
use rehearse_scenario::step::{PromoteWhenHealthy, Register, Step, Submit};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::{LiveSession, PlannedRun, needs};
use crate::failure::Failure;
use crate::job_test::{check_region, named_namespace, refused};

/// Nomad's default for `progress_deadline`, after which it fails the deployment itself.
const CANARIES_WITHIN: Duration = Duration::from_mins(10);

/// A job as a step would register it.
struct Submitted {
    id: String,
    job: Value,
    is_sample: bool,
    step: Step,
}

/// Why a scenario does not run.
pub(super) enum Stop {
    Skip(String),
    Error(Failure),
}

impl From<ApiError> for Stop {
    fn from(error: ApiError) -> Self {
        Self::Error(AttachError::from(error).into())
    }
}

impl LiveSession<'_> {
    /// Fails if the scenario's jobs cannot run here, and adds notes. The jobs that it replaces leave `others`.
    pub(super) async fn check_jobs(&mut self, plan: &mut PlannedRun) -> Result<(), Stop> {
        let (scenario, notes) = (&mut plan.run.scenario, &mut plan.notes);
        for submitted in self.try_jobs(&scenario.all_steps(), notes).await? {
            let (id, namespace) = (&submitted.id, self.cluster.nomad().namespace());
            plan.others
                .jobs
                .retain(|job, _| job.id != *id || job.namespace != namespace);
            if !scenario.steps.contains(&submitted.step) {
                return Err(Stop::Skip(format!(
                    "the job `{id}` exists, and only a `submit` outside of other steps can replace it"
                )));
            }
            let planned = self.ask(async |api| api.plan(&submitted.job).await).await?;
            let is_same = planned.diff["Type"] == "None";
            notes.extend(begin_with_update(&mut scenario.steps, &submitted, is_same));
        }
        Ok(())
    }

    /// Returns the jobs that replace one of the user.
    async fn try_jobs(
        &mut self,
        steps: &[&Step],
        notes: &mut Vec<String>,
    ) -> Result<Vec<Submitted>, Stop> {
        let mut replacing = Vec::new();
        let mut ids = BTreeSet::new();
        let mut ports = TaskPorts::default();
        for step in steps {
            let Some(submitted) = self.submitted_by(step).await? else {
                continue;
            };
            if submitted.is_sample {
                notes.push(
                    self.cluster
                        .nomad()
                        .describe_sample_job(&submitted.job)
                        .map_err(Stop::Skip)?,
                );
            }
            add_ports(&submitted, &mut ports);
            self.refuse_evictions(&submitted).await?;
            // A later version may be meant to find no place.
            if ids.insert(submitted.id.clone()) {
                let replacement = self.check_existing(&submitted.id, steps).await?;
                notes.extend(self.check_placement(&submitted).await?);
                if let Some(note) = replacement {
                    notes.push(note);
                    replacing.push(submitted);
                }
            }
        }
        if steps.iter().any(|step| needs::sends_requests(step)) {
            self.cluster
                .nomad_mut()
                .reach_tasks(&ports)
                .await
                .map_err(Stop::Skip)?;
        }
        Ok(replacing)
    }

    async fn submitted_by(&self, step: &Step) -> Result<Option<Submitted>, Stop> {
        let (mut job, is_sample) = match step {
            Step::Register(Register { job, .. }) => (job.clone(), false),
            Step::Submit(Submit { name, hcl, .. }) => {
                let parsed = self.ask(async |api| api.parse_job(hcl).await).await;
                (
                    parsed.map_err(|error| Stop::Error(refused(name, error)))?,
                    is_built_in_job(name, hcl),
                )
            }
            _ => return Ok(None),
        };
        if is_sample {
            self.target().fit_sample_job(&mut job);
        }
        let id = job["ID"].as_str().unwrap_or_default().to_owned();
        check_region(&id, &job, self.survey.region()).map_err(Stop::Error)?;
        let named = match step {
            Step::Submit(Submit { hcl, .. }) if !is_sample => {
                self.ask(async |api| named_namespace(&api, hcl).await)
                    .await?
            }
            _ => Value::Null,
        };
        if let Some(namespace) = named.as_str()
            && !["", self.cluster.nomad().namespace()].contains(&namespace)
        {
            return Err(Stop::Skip(format!(
                "the job `{id}` needs NOMAD_NAMESPACE={namespace}"
            )));
        }
        Ok(Some(Submitted {
            id,
            job,
            is_sample,
            step: step.clone(),
        }))
    }

    /// Refuses to touch a job that is there, unless the user allows it and it can be brought back.
    async fn check_existing(&self, id: &str, steps: &[&Step]) -> Result<Option<String>, Stop> {
        const OTHER: &str = "set NOMAD_NAMESPACE to another namespace";
        let prefix = format!("{id}/");
        let children = self.ask(async |api| api.jobs_with_prefix(&prefix).await);
        if let Some(child) = children.await?.first() {
            return Err(Stop::Skip(format!(
                "the job `{child}` exists, and would be taken for one of this run; {OTHER}"
            )));
        }
        let existing = match self.ask(async |api| api.job_whole(id).await).await {
            Err(error) if error.status() == Some(404) => return Ok(None),
            existing => existing?,
        };
        let deployment = self
            .ask(async |api| api.latest_deployment(id).await)
            .await?;
        let why = if existing["Type"] != "service" && existing["Type"] != "system" {
            format!(
                "the batch job `{id}` exists, and would run again when it is brought back; {OTHER}"
            )
        } else if steps.iter().any(|step| needs::needs_new_job(step, id)) {
            format!("the job `{id}` exists, and the scenario needs one without a history; {OTHER}")
        } else if !self.request.replaceable.iter().any(|allowed| allowed == id) {
            format!(
                "the job `{id}` exists. To replace it during the run, add `--replace-job {}`; or {OTHER}",
                escape::shell(id)
            )
        } else if deployment.is_some_and(|deployment| !deployment.status.is_terminal()) {
            format!("the job `{id}` is being deployed, and could not be brought back in that state")
        } else {
            return Ok(Some(format!(
                "your job `{id}` is replaced during the run, and registered again afterwards"
            )));
        };
        Err(Stop::Skip(why))
    }

    /// Skips the scenario if Nomad would push other allocations out to make room for a job.
    async fn refuse_evictions(&self, submitted: &Submitted) -> Result<(), Stop> {
        let id = &submitted.id;
        let (path, body) = (
            format!("job/{}/plan", segment(id)),
            json!({ "Job": submitted.job }),
        );
        let plan = self.ask(async |api| api.put::<Value>(&path, &Query::default(), &body).await);
        let plan = match plan.await {
            Ok(plan) => plan.value,
            // A job that Nomad refuses evicts nobody, and a later version may be meant to be refused.
            Err(error) if error.status().is_some() && !error.is_of_this_server() => return Ok(()),
            Err(error) => return Err(Stop::Error(refused(id, error))),
        };
        let mut evicted = BTreeSet::new();
        for alloc in list(&plan["Annotations"], "PreemptedAllocs") {
            let text = |key: &str| alloc[key].as_str().unwrap_or_default().to_owned();
            evicted.insert(JobName {
                namespace: text("Namespace"),
                id: text("JobID"),
            });
        }
        if evicted.is_empty() {
            return Ok(());
        }
        Err(Stop::Skip(format!(
            "to place the job `{id}`, Nomad would evict allocations of {}. Give it a lower `priority`, or make room",
            listed(evicted)
        )))
    }

    /// Asks Nomad for a plan. A job of the user that finds no place still runs, because that is a result.
    async fn check_placement(&self, submitted: &Submitted) -> Result<Option<String>, Stop> {
        let id = &submitted.id;
        let plan = self
            .ask(async |api| api.plan(&submitted.job).await)
            .await
            .map_err(|error| Stop::Error(refused(id, error)))?;
        let Some(metrics) = plan.failed_tg_allocs.values().next() else {
            return Ok(None);
        };
        // For a system job, older versions report each node that a constraint leaves out.
        if submitted.job["Type"] == "system" && metrics["NodesExhausted"] == 0 {
            return Ok(None);
        }
        let why = format!(
            "Nomad finds no place for the job `{id}`: {}",
            cause::of_placement(metrics)
        );
        if submitted.is_sample {
            Err(Stop::Skip(why))
        } else {
            Ok(Some(why))
        }
    }
}

/// A scenario takes its job for a new one. For Nomad it is an update, whose canaries wait for their promotion, or no
/// change at all, whose deployment may have been collected long ago. Returns a note if a step is left out.
fn begin_with_update(
    steps: &mut Vec<Step>,
    submitted: &Submitted,
    is_unchanged: bool,
) -> Option<String> {
    let id = &submitted.id;
    let next = steps.iter().position(|step| *step == submitted.step)? + 1;
    if is_unchanged {
        let mut start = steps[next..].iter().take_while(|step| match step {
            Step::Register(Register { id: other, .. }) => other != id,
            Step::PromoteWhenHealthy(_) => true,
            step => step.awaited().is_some(),
        });
        let wait = start.position(|step| {
            matches!(step.awaited(), Some(Condition::Deployment(DeploymentProbe { job, status: DeploymentStatus::Successful })) if job == id)
        })?;
        steps.remove(next + wait);
        return Some(format!(
            "the job `{id}` is registered like this already, so its first deployment is not tested"
        ));
    }
    let mut updates = list(&submitted.job, "TaskGroups")
        .iter()
        .map(|group| &group["Update"]);
    if updates.any(|update| update["Canary"].as_u64() > Some(0) && update["AutoPromote"] != true) {
        steps.insert(
            next,
            Step::PromoteWhenHealthy(PromoteWhenHealthy {
                job: id.clone(),
                within: CANARIES_WITHIN,
            }),
        );
    }
    None
}

fn add_ports(submitted: &Submitted, ports: &mut TaskPorts) {
    ports.on_any_client |= !submitted.is_sample;
    for group in list(&submitted.job, "TaskGroups") {
        let network = &group["Networks"][0];
        ports.dynamic |= !network["DynamicPorts"][0].is_null();
        for port in list(network, "ReservedPorts") {
            ports.fixed.extend(u16::deserialize(&port["Value"]).ok());
        }
    }
}
