//! What would happen to each job if it were submitted again, unchanged? The servers only plan that. Each difference
//! between the plans of the two versions is a finding.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use rehearse_job::JobName;
use rehearse_job::json::{list, list_mut, text};
use rehearse_jobspec::drop_nulls;
use rehearse_nomad::client::{Api, ApiError, Exchange, cause, segment};
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::timeline::{self, TimelineRecorder};
use serde_json::{Value, json};

use super::refusal::{ask, without_values};
use super::{AT_ONCE, Forecast, Upgrade, one_line, some_of};

const PROGRESS_EVERY: Duration = Duration::from_secs(5);
/// Some versions add an empty `consul` block to every group.
const HARMLESS: &str = ".Consul";

/// A job that the servers had before an upgrade, with the old version's plan for it.
pub(super) struct StoredJob {
    pub(super) label: String,
    pub(super) stored: Value,
    /// Whether the servers remember a `job scale` of it.
    pub(super) was_scaled: bool,
    /// The request to parse its file, if the servers have that and it gives the same job.
    source: Option<Value>,
    /// What the first version says.
    answer: PlanResponse,
}

/// Nomad's plan for a job, or why it refuses the job.
type PlanResponse = Result<PlannedJobUpdate, String>;

/// What Nomad's plan says would happen if a job were submitted again, unchanged.
struct PlannedJobUpdate {
    /// How many allocations it replaces.
    restarts: u64,
    starts: u64,
    stops: u64,
    /// Why no node can run a group, by its name.
    unplaced: BTreeMap<String, String>,
    changed_fields: BTreeSet<String>,
    warnings: BTreeSet<String>,
}

impl PlannedJobUpdate {
    fn read(mut answer: Value) -> Self {
        drop_nulls(&mut answer);
        let count = |kind: &str| -> u64 {
            let groups = fields(&answer["Annotations"]["DesiredTGUpdates"]);
            groups.filter_map(|(_, counts)| counts[kind].as_u64()).sum()
        };
        let mut unplaced = BTreeMap::new();
        for (group, metrics) in fields(&answer["FailedTGAllocs"]) {
            let metrics = serde_json::from_value(metrics.clone()).unwrap_or_default();
            unplaced.insert(group.clone(), cause::of_placement(&metrics));
        }
        let warnings = text(&answer, "Warnings")
            .lines()
            .filter(|line| !line.ends_with(':'))
            .map(one_line);
        Self {
            restarts: count("DestructiveUpdate") + count("Canary"),
            starts: count("Place"),
            stops: count("Stop") + count("Migrate") + count("Preemptions"),
            unplaced,
            changed_fields: changed_fields(&answer["Diff"], ""),
            warnings: warnings.filter(|line| !line.is_empty()).collect(),
        }
    }
}

fn fields(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

/// Returns a function to call for each job that is done.
fn progress<T>(
    recorder: &TimelineRecorder,
    version: &'static str,
    total: usize,
) -> impl FnMut(&T) + use<T> {
    let (recorder, mut done, mut last) = (recorder.clone(), 0, Instant::now());
    move |_| {
        done += 1;
        if last.elapsed() >= PROGRESS_EVERY {
            last = Instant::now();
            let line =
                format!("progress: the {version} version has planned {done} of {total} jobs");
            recorder.record(timeline::TimelineEventKind::Progress, None, line);
        }
    }
}

fn path(namespace: &str, id: &str, end: &str) -> String {
    format!("job/{}{end}?namespace={}", segment(id), segment(namespace))
}

pub(super) async fn read(
    recorder: &TimelineRecorder,
    api: &Api,
    all: &[(String, String)],
) -> Result<Vec<StoredJob>, ApiError> {
    let reads = stream::iter(all.to_vec())
        .map(|(namespace, id)| async move { read_job(api, &namespace, &id).await });
    reads
        .buffered(AT_ONCE)
        .inspect(progress(recorder, "first", all.len()))
        .try_collect()
        .await
}

async fn read_job(api: &Api, namespace: &str, id: &str) -> Result<StoredJob, ApiError> {
    let stored = api.in_namespace(namespace).job_whole(id).await?;
    let submission = format!(
        "{}&version={}",
        path(namespace, id, "/submission"),
        stored["Version"]
    );
    let submission = ask(api, Exchange::new("GET", &submission))
        .await?
        .unwrap_or_default();
    let label = JobName::new(namespace, id).label();
    // Each scaling makes a new version.
    let was_scaled = stored["Version"] != 0 && has_scaling_event(api, namespace, id).await?;
    for source in parse_requests(&submission) {
        let answer = plan(api, &stored, Some(&source)).await?;
        // A file that changes the job already, e.g. after it was scaled, would hide what the upgrade changes.
        if answer.as_ref().is_ok_and(|plan| {
            plan.restarts == 0
                && plan
                    .changed_fields
                    .iter()
                    .all(|field| field.ends_with(".Count"))
        }) {
            return Ok(StoredJob {
                label,
                stored,
                was_scaled,
                source: Some(source),
                answer,
            });
        }
    }
    Ok(StoredJob {
        answer: plan(api, &stored, None).await?,
        label,
        stored,
        was_scaled,
        source: None,
    })
}

async fn has_scaling_event(api: &Api, namespace: &str, id: &str) -> Result<bool, ApiError> {
    let request = Exchange::new("GET", &path(namespace, id, "/scale"));
    let status = ask(api, request).await?.unwrap_or_default();
    let mut events = fields(&status["TaskGroups"]).flat_map(|(_, group)| list(group, "Events"));
    Ok(events.any(|event| event["Count"].is_number()))
}

/// Only its declaration tells whether the value of a `-var` is a list or a text, so this returns both readings.
fn parse_requests(submission: &Value) -> Vec<Value> {
    let (format, mut requests) = (text(submission, "Format"), Vec::new());
    for reads_lists in [true, false]
        .into_iter()
        .filter(|_| format.starts_with("hcl"))
    {
        let mut variables = text(submission, "Variables").to_owned();
        for (name, value) in fields(&submission["VariableFlags"]) {
            let written = match value.as_str() {
                Some(list) if reads_lists && list.trim_start().starts_with(['[', '{']) => {
                    list.to_owned()
                }
                _ => rehearse_hcl::without_templates(&value.to_string()),
            };
            variables += &format!("\n{name} = {written}\n");
        }
        requests.push(json!({ "JobHCL": submission["Source"], "Variables": variables, "HCLv1": format == "hcl1" }));
    }
    requests.dedup();
    requests
}

/// Removes what an old version has filled in, and a new one refuses.
fn without_defaults(mut job: Value) -> Value {
    if text(&job, "Type").starts_with("sys") {
        for group in list_mut(&mut job, "TaskGroups") {
            let policy = &mut group["ReschedulePolicy"];
            if policy["Attempts"] == 0 && policy["Unlimited"] == false {
                *policy = Value::Null;
            }
        }
    }
    job
}

async fn plan(api: &Api, stored: &Value, source: Option<&Value>) -> Result<PlanResponse, ApiError> {
    let parsed = match source {
        Some(source) => ask(api, Exchange::new("POST", "jobs/parse").json(source)).await?,
        None => Ok(without_defaults(stored.clone())),
    };
    let job = match parsed {
        Ok(job) => job,
        Err(_) if source.is_some_and(|request| request["HCLv1"] == true) => {
            return Ok(Err(
                "it no longer reads HCL 1 (`rehearse job check FILE` shows what to change)"
                    .to_owned(),
            ));
        }
        Err(why) => return Ok(Err(why)),
    };
    let request = Exchange::new(
        "POST",
        &path(text(stored, "Namespace"), text(stored, "ID"), "/plan"),
    );
    Ok(ask(api, request.json(&json!({ "Job": job, "Diff": true })))
        .await?
        .map(PlannedJobUpdate::read))
}

fn changed_fields(diff: &Value, above: &str) -> BTreeSet<String> {
    let mut changed = BTreeSet::new();
    for kind in ["Fields", "Objects", "TaskGroups", "Tasks"] {
        for part in list(diff, kind)
            .iter()
            .filter(|part| part["Type"] != "None")
        {
            let path = format!("{above}{}", text(part, "Name"));
            if part["Type"] == "Edited" && kind != "Fields" {
                changed.extend(changed_fields(part, &format!("{path}.")));
            } else {
                changed.insert(path);
            }
        }
    }
    changed
}

pub(super) async fn compare(
    recorder: &TimelineRecorder,
    api: &Api,
    upgrade: &Upgrade<'_>,
    found: &mut Forecast,
) -> Result<(), ApiError> {
    let Upgrade { jobs, new, .. } = upgrade;
    let plans =
        stream::iter(0..jobs.len()).map(|at| plan(api, &jobs[at].stored, jobs[at].source.as_ref()));
    let answers: Vec<PlanResponse> = plans
        .buffered(AT_ONCE)
        .inspect(progress(recorder, "next", jobs.len()))
        .try_collect()
        .await?;
    for (job, answer) in jobs.iter().zip(answers) {
        job.compare(&answer, upgrade, found);
    }
    let without = jobs.iter().filter(|job| job.source.is_none()).count();
    if without > 0 {
        found.add(RunFindingKind::NotTested, format!(
            "the files of {without} of {} jobs. Only the stored jobs were checked, and Nomad {new} may read a file \
             differently, and then reject or restart its job",
jobs.len()));
    }
    Ok(())
}

impl StoredJob {
    pub(super) fn groups(&self) -> &[Value] {
        list(&self.stored, "TaskGroups")
    }

    pub(super) fn tasks(&self) -> impl Iterator<Item = &Value> {
        self.groups().iter().flat_map(|group| list(group, "Tasks"))
    }

    /// Returns the items of a list in its tasks, in its groups and in itself.
    pub(super) fn on_all_levels(&self, name: &'static str) -> impl Iterator<Item = &Value> {
        let owners = self.tasks().chain(self.groups()).chain([&self.stored]);
        owners.flat_map(move |owner| list(owner, name))
    }

    fn compare(
        &self,
        answer: &PlanResponse,
        Upgrade { old, new, .. }: &Upgrade<'_>,
        found: &mut Forecast,
    ) {
        let hidden = |message: &str| without_values(&self.stored, message);
        let (before, after) = match (&self.answer, answer) {
            (Err(why), _) => {
                let why = format!("{old} already rejects that here: {}", hidden(why));
                return found.untested(self, &why);
            }
            (_, Err(why)) => {
                let start = format!("Nomad {new} would reject ");
                return found.about_job(
                    RunFindingKind::Problem,
                    start,
                    self,
                    format!(": {}", hidden(why)),
                );
            }
            (Ok(before), Ok(after)) => (before, after),
        };
        for warning in after.warnings.difference(&before.warnings) {
            found.about_job(
                RunFindingKind::Warning,
                "",
                self,
                format!(": {}", hidden(warning)),
            );
        }
        for (group, why) in &after.unplaced {
            if !before.unplaced.contains_key(group) {
                let start = format!("on Nomad {new}, no node can run ");
                return found.about_job(
                    RunFindingKind::Problem,
                    start,
                    self,
                    format!(": {}", hidden(why)),
                );
            }
        }
        if before.restarts > 0 {
            return found.untested(self, &format!("{old} would already restart that here"));
        }
        let fields = Vec::from_iter(after.changed_fields.difference(&before.changed_fields));
        // Any new version of a finished batch job runs, although no plan shows that.
        let repeats =
            self.stored["Status"] == "dead" && self.stored["Type"] == "batch" && !fields.is_empty();
        // From 1.11 on, the plan of a system job counts an update in place as a placement.
        let starts = after.starts > before.starts && self.stored["Type"] != "system";
        let (kind, action) = if after.restarts > 0 {
            (RunFindingKind::Problem, "restart")
        } else if repeats || starts {
            (RunFindingKind::Problem, "rerun")
        } else if after.stops > before.stops {
            (RunFindingKind::Problem, "stop allocations for")
        } else if fields.iter().all(|field| field.ends_with(HARMLESS)) {
            return;
        } else {
            (RunFindingKind::Warning, "update in place")
        };
        let changes = if fields.is_empty() {
            "names no field".to_owned()
        } else {
            format!("changes {}", some_of(&fields))
        };
        let start = format!("Nomad {new} would {action} the unchanged ");
        found.about_job(kind, start, self, format!("; its plan {changes}"));
    }

    #[cfg(test)]
    pub(super) fn of(stored: Value) -> Self {
        Self {
            label: "web".to_owned(),
            stored,
            was_scaled: false,
            source: None,
            answer: Err(String::new()),
        }
    }
}
