//! Tries a scenario's jobs against a live cluster, without registering them, and protects the jobs that are there.

use std::collections::BTreeSet;

use rehearse_job::JobName;
use rehearse_job::json::list;
use rehearse_live::attach::{AttachError, TaskPorts};
use rehearse_nomad::client::types::JobPlan;
use rehearse_nomad::client::{ApiError, cause};
use rehearse_nomad::escape;
use rehearse_scenario::guard::listed;
use rehearse_scenario::scenario::{Scenario, is_built_in_job};
use rehearse_scenario::step::{Register, Step, Submit};
use serde::Deserialize as _;
use serde_json::Value;

use super::{LiveSession, needs};
use crate::failure::Failure;
use crate::job_test::{check_region, named_namespace, refused};

/// A job as a step would register it.
pub(super) struct Submitted {
    pub(super) id: String,
    pub(super) job: Value,
    is_sample: bool,
    pub(super) step: Step,
}

/// A job that takes the place of one of the user.
pub(super) struct Replacement {
    pub(super) submitted: Submitted,
    pub(super) is_unchanged: bool,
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
    /// Fails if the scenario's jobs cannot run here, and adds notes. Returns those that replace one of the user.
    pub(super) async fn check_jobs(
        &mut self,
        scenario: &Scenario,
        notes: &mut Vec<String>,
    ) -> Result<Vec<Replacement>, Stop> {
        let steps = &scenario.all_steps();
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
            let plan = match self.ask(async |api| api.plan(&submitted.job).await).await {
                // It is not the job that is refused, so nobody knows whom it would evict.
                Err(error) if error.status().is_none() || error.is_of_this_server() => {
                    return Err(Stop::Error(refused(&submitted.id, error)));
                }
                plan => plan,
            };
            if let Ok(plan) = &plan {
                refuse_evictions(&submitted.id, plan)?;
            }
            // A later version may be meant to be refused, or to find no place.
            if !ids.insert(submitted.id.clone()) {
                continue;
            }

            let id = &submitted.id;
            let replacement = self.check_existing(id, steps).await?;
            let plan = plan.map_err(|error| Stop::Error(refused(id, error)))?;
            notes.extend(check_placement(&submitted, &plan)?);
            let Some(note) = replacement else {
                continue;
            };
            if !scenario.steps.contains(&submitted.step) {
                return Err(Stop::Skip(format!(
                    "the job `{id}` exists, and only a `submit` outside of other steps can replace it"
                )));
            }
            notes.push(note);
            replacing.push(Replacement {
                submitted,
                is_unchanged: plan.diff["Type"] == "None",
            });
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
}

/// Skips the scenario if Nomad would push other allocations out to make room for a job.
fn refuse_evictions(id: &str, plan: &JobPlan) -> Result<(), Stop> {
    let evicted = plan.annotations.preempted_allocs.iter();
    let evicted =
        BTreeSet::from_iter(evicted.map(|alloc| JobName::new(&alloc.namespace, &alloc.job_id)));
    if evicted.is_empty() {
        return Ok(());
    }
    Err(Stop::Skip(format!(
        "to place the job `{id}`, Nomad would evict allocations of {}. Give it a lower `priority`, or make room",
        listed(evicted)
    )))
}

/// Returns a note if a job of the user finds no place. It still runs, because that is a result.
fn check_placement(submitted: &Submitted, plan: &JobPlan) -> Result<Option<String>, Stop> {
    let Some(metrics) = plan.failed_tg_allocs.values().next() else {
        return Ok(None);
    };
    // For a system job, older versions report each node that a constraint leaves out.
    if submitted.job["Type"] == "system" && metrics["NodesExhausted"] == 0 {
        return Ok(None);
    }
    let why = format!(
        "Nomad finds no place for the job `{}`: {}",
        submitted.id,
        cause::of_placement(metrics)
    );
    if submitted.is_sample {
        Err(Stop::Skip(why))
    } else {
        Ok(Some(why))
    }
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
