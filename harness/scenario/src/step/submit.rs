//! Registers a job from its text. The cluster parses it, so that each version of Nomad applies its own
//! syntax.

use std::fmt;

use rehearse_nomad::client::types::JobRegistered;
use rehearse_nomad::client::{Api, ApiError};
use serde::Serialize;
use serde_json::{Value, json};

use super::error::NOT_IMPLEMENTED;
use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, SubmittedFile, Topic};
use crate::guard::JobOwnership;
use crate::scenario::{is_built_in_job, job_id};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "submit",
    topic: Topic::Jobs,
    about: "submits a job, or a new version of it; the job is removed at the end of the run",
    args: &[
        ArgumentSyntax::required(
            "job",
            ArgumentType::JobFile,
            "the job file, relative to the scenario's directory, or a built-in job",
        ),
        ArgumentSyntax::optional(
            "variables",
            ArgumentType::JobVariables,
            "values for the job's `variable` blocks",
        ),
        ArgumentSyntax::optional(
            "to",
            ArgumentType::Region,
            "the region to run the job in, like `nomad job run -region`; default: the region of the step",
        ),
        ArgumentSyntax::optional(
            "refused",
            ArgumentType::Flag,
            "`true`: Nomad must respond with an error instead of accepting the job",
        ),
        ArgumentSyntax::optional(
            "as_written",
            ArgumentType::Flag,
            "`true`: neither the cluster nor the job is [fitted](writing-scenarios.md#submit-your-job) to the other",
        ),
    ],
    example: r#"submit {
  job = builtin.whoami
}"#,
    build: |statement| {
        let job = statement.args.job_text("job");
        Step::Submit(Submit {
            name: job.name,
            hcl: job.hcl,
            to: statement.args.opt_text("to"),
            refused: statement.args.is_on("refused"),
            own: job.file.map(|file| OwnSubmission {
                file,
                is_as_written: statement.args.is_on("as_written"),
                fitted: None,
            }),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `submit`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Submit {
    /// The job's name in the step. The text contains its ID.
    pub name: String,
    #[serde(skip)]
    pub hcl: String,
    /// The region to which the servers should forward the job, if it is not their own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Whether Nomad must refuse the job.
    pub refused: bool,
    /// `None` for a built-in job.
    #[serde(skip)]
    pub own: Option<OwnSubmission>,
}

/// What a step `submit` knows about a job file of the user.
#[derive(Clone, Debug, PartialEq)]
pub struct OwnSubmission {
    pub file: SubmittedFile,
    pub is_as_written: bool,
    /// The job in the API's format, after it was fitted to the cluster.
    pub fitted: Option<Value>,
}

impl fmt::Display for Submit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "submit `{}`", self.name)?;
        if let Some(region) = &self.to {
            write!(f, " to region `{region}`")?;
        }
        if self.refused {
            f.write_str(", and expect a refusal")?;
        }
        Ok(())
    }
}

impl Action for Submit {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let Self { name, hcl, .. } = self;
        let to = self.to.as_deref();
        let what = format!("submitting `{name}`");
        let target_scene = &to.map_or_else(|| context.clone(), |region| context.in_region(region));
        let submit = |api: Api| async move {
            let api = match to {
                Some(region) => api.in_region(region),
                None => api,
            };
            let mut job = match self.own.as_ref().and_then(|own| own.fitted.clone()) {
                Some(fitted) => fitted,
                None => api.parse_job(hcl).await?,
            };
            if is_built_in_job(name, hcl) {
                context.target.fit_sample_job(&mut job);
            }
            let id = job.get("ID").and_then(Value::as_str).unwrap_or_default();
            if self.own.is_some() {
                context.lock().submitted_files.insert(id.to_owned());
            }
            let job_scene = &target_scene.in_namespace(context.namespace_for(&job));
            let api = api.in_namespace(job_scene.agents.namespace());
            let submission = json!({ "Source": hcl, "Format": "hcl2", "VariableFlags": {} });
            let sent = send(job_scene, &api, id, &job, submission).await?;
            Ok(sent.map(|reply| accepted(job_scene, id, &job, &reply)))
        };
        // Registering the same text twice creates only one version.
        write(context, &what, Resend::Always, |api| async move {
            match submit(api).await {
                Err(error) if self.refused && is_refusal(&error) => {
                    Ok(Ok(format!("refused: {error}")))
                }
                Ok(Ok(seen)) if self.refused => Ok(Err(StepFailureKind::WrongAnswer
                    .error(format!("`{name}` was not rejected: {seen}")))),
                outcome => outcome,
            }
        })
        .await?
    }

    fn jobs(&self) -> Vec<String> {
        job_id(&self.hcl).into_iter().collect()
    }
}

impl StepContext<'_> {
    /// Returns whether a `submit` has taken a job from a file of the user.
    pub(crate) fn is_submitted_file(&self, job: &str) -> bool {
        self.lock().submitted_files.contains(job)
    }
}

/// Returns whether a server has said no to the job itself, and not to our token or for a problem of its own.
fn is_refusal(error: &ApiError) -> bool {
    error
        .status()
        .is_some_and(|status| status != NOT_IMPLEMENTED)
        && !error.is_of_this_server()
}

/// Registers a job of the user that was parsed before the run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Register {
    pub id: String,
    /// The job as the API expects it.
    #[serde(skip)]
    pub job: Value,
}

impl fmt::Display for Register {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "register your job `{}`", self.id)
    }
}

impl Action for Register {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        register(context, &self.id, &self.job).await
    }

    fn jobs(&self) -> Vec<String> {
        vec![self.id.clone()]
    }
}

/// Registers a job that was already parsed.
pub(super) async fn register(
    context: &StepContext<'_>,
    id: &str,
    job: &Value,
) -> Result<String, StepError> {
    let what = format!("registering `{id}`");
    let context = &context.in_namespace(context.namespace_for(job));
    let reply = write(context, &what, Resend::Always, |api| async move {
        send(context, &api, id, job, submission_of(context, id, job)).await
    })
    .await??;
    Ok(accepted(context, id, job, &reply))
}

/// Returns the file of one of the user's jobs. A live cluster does not get the values of its variables, which others could
/// read there.
fn submission_of(context: &StepContext<'_>, id: &str, job: &Value) -> Value {
    let Some(own) = context.inputs.own_jobs.iter().find(|own| own.id == id) else {
        return Value::Null;
    };
    let next = own.next.as_ref().filter(|_| own.first.job != *job);
    let submission = &next.unwrap_or(&own.first).lines.submission;
    if context.target.is_live() && submission.is_object() {
        return json!({ "Source": submission["Source"], "Format": submission["Format"] });
    }
    submission.clone()
}

/// Records a registration, and returns a description of the servers' reply.
fn accepted(context: &StepContext<'_>, id: &str, job: &Value, reply: &JobRegistered) -> String {
    context.note_registered(id, job);
    context.await_deployment(id, reply.job_modify_index);
    context.record_registration(id, job, reply.job_modify_index);
    let mut seen = format!("`{id}` registered at index {}", reply.job_modify_index);
    if !reply.warnings.is_empty() {
        seen.push_str(&format!("; warnings: {}", reply.warnings.trim()));
    }
    seen
}

/// Registers a job, unless it is somebody else's. The servers also store its file, unless that exceeds their
/// `job_max_source_size`: then they warn.
async fn send(
    context: &StepContext<'_>,
    api: &Api,
    id: &str,
    job: &Value,
    submission: Value,
) -> Result<Result<JobRegistered, StepError>, ApiError> {
    if let Err(error) = claim(context, api, id).await? {
        return Ok(Err(error));
    }
    context.record_change_of(id).await;
    context.lock().has_containers |= rehearse_job::adapt::has_containers(job);
    context.lock().uses_task_api |= names_task_api(job);
    let body = json!({ "Job": job, "Submission": submission });
    let Some(guard) = context.guard() else {
        return api.register_at(body, None).await.map(Ok);
    };
    let index = match guard.check_job(api, id, true).await? {
        JobOwnership::Ours(index) => index,
        JobOwnership::Theirs(why) => return Ok(Err(StepError::Inconclusive { why })),
    };
    let registered = api.register_at(body, index).await;
    match &registered {
        Ok(_) => guard.after_write(&context.untouched(), id).await,
        // Nomad has refused it, so a new version would be somebody else's.
        Err(error) if !error.is_retryable() => guard.set_being_written(id, false).await,
        Err(_) => {}
    }
    registered.map(Ok)
}

/// Records a job before it is registered, together with the one that it replaces.
async fn claim(
    context: &StepContext<'_>,
    api: &Api,
    id: &str,
) -> Result<Result<(), StepError>, ApiError> {
    // At a second attempt, the existing job may be ours.
    if context.has_recorded_job(id) {
        return Ok(Ok(()));
    }
    let existing = existing_job(context, api, id).await?;
    if existing.is_some()
        && let Some(replaceable) = &context.inputs.replaceable_jobs
        && !replaceable.iter().any(|allowed| allowed == id)
    {
        let why = format!(
            "someone else has registered a job `{id}` during the run, so it was left alone"
        );
        return Ok(Err(StepError::Inconclusive { why }));
    }
    if let Some(guard) = context.guard() {
        guard.add_job(id, existing.as_ref()).await;
    }
    Ok(context.record_job(id, existing).map_err(StepError::from))
}

/// Returns the existing job with this ID, unless it is dead. On a live cluster, a dead one is kept, too.
async fn existing_job(
    context: &StepContext<'_>,
    api: &Api,
    id: &str,
) -> Result<Option<Value>, ApiError> {
    match api.job_whole(id).await {
        Ok(job) => Ok((job["Status"] != "dead" || context.target.is_live()).then_some(job)),
        Err(ApiError::Status { status: 404, .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

fn names_task_api(job: &Value) -> bool {
    let text = job.to_string();
    text.contains("api.sock") || text.contains("NOMAD_UNIX_ADDR")
}
