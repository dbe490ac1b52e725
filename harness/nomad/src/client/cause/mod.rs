//! Finds out why an allocation does not work, or a group has none: from the events of tasks, the health checks, and the
//! evaluations.

mod output;
mod task;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;
use std::time::{Duration, SystemTime};

use futures::future::join_all;

pub(super) use self::output::last_words;
pub use self::output::{before_last_line, last_line};
pub use self::task::{
    EventOfTask, STARTED, TaskCause, TaskCauseKind, TaskEnding, ending, of_task, since_last_start,
};
use super::api::{Api, ApiError};
use super::calls::segment;
use super::query::Query;
use super::types::{
    AllocStub, ClientStatus, EvalStatus, Evaluation, TaskEvent, TaskState, TaskStatus,
};

/// The client of a failed task may be lost, and its last line is not worth a long wait.
const OUTPUT_WITHIN: Duration = Duration::from_secs(2);
/// How many reasons are given of each source: allocations, checks and evaluations.
const REASONS_MAX: usize = 3;

/// What Nomad says about an allocation that does not work, or about one that is missing.
#[derive(Clone, Debug, PartialEq)]
pub enum AllocationFailureReason {
    Event {
        allocation: String,
        status: ClientStatus,
        task: String,
        message: String,
        /// The ID of the allocation, if the task has crashed.
        crashed_in: Option<String>,
        /// Only [`Api::reasons`] reads it.
        last_line: Option<String>,
    },
    /// The client of a pending allocation has sent no event.
    Unreported {
        allocation: String,
        client: String,
    },
    /// A line of [`Api::failing_checks`].
    Check(String),
    /// No scheduler has finished this evaluation.
    Pending {
        job: String,
        trigger: String,
        created: SystemTime,
    },
    RescheduleDelay {
        job: String,
    },
    EvaluationFailed {
        job: String,
        description: String,
    },
    Unplaced {
        job: String,
        group: String,
        why: String,
    },
    /// A system job for which Nomad has considered no node. It reports no failed placement then.
    NoNode {
        job: String,
    },
}

impl fmt::Display for AllocationFailureReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Event {
                allocation,
                status,
                task,
                message,
                last_line,
                ..
            } => {
                write!(f, "task `{task}` of `{allocation}` ({status}): {message}")?;
                match last_line {
                    Some(line) => write!(f, ": `{line}`"),
                    None => Ok(()),
                }
            }
            Self::Unreported { allocation, client } => {
                write!(f, "`{client}` has reported nothing about `{allocation}`")
            }
            Self::Check(line) => f.write_str(line),
            Self::Pending {
                job,
                trigger,
                created,
            } => {
                let seconds = created.elapsed().unwrap_or_default().as_secs();
                write!(
                    f,
                    "the evaluation of `{job}` for {trigger} has been pending for {seconds} s"
                )
            }
            Self::RescheduleDelay { job } => write!(f, "`{job}` waits for its reschedule delay"),
            Self::EvaluationFailed { job, description } => {
                write!(
                    f,
                    "the last evaluation of `{job}` has failed: {description}"
                )
            }
            Self::Unplaced { job, group, why } => {
                write!(f, "Nomad cannot place `{job}.{group}`: {why}")
            }
            Self::NoNode { job } => write!(
                f,
                "Nomad has placed `{job}` nowhere, and reports no failure: no ready, eligible node matches its \
                 datacenters, node pool and constraints"
            ),
        }
    }
}

impl Api {
    /// Returns why allocations of a job do not work or are missing. For a periodic or parameterized job, that is about
    /// the jobs that it has launched.
    pub async fn reasons(&self, job: &str) -> Result<Vec<AllocationFailureReason>, ApiError> {
        let whole = self.job_whole(job).await?;
        let is_parent = whole["ParentID"].as_str().is_none_or(str::is_empty)
            && (whole["Periodic"].is_object() || whole["ParameterizedJob"].is_object());
        let (path, id_prefix) = if is_parent {
            (String::new(), format!("{job}/"))
        } else {
            (format!("job/{}/", segment(job)), job.to_owned())
        };

        // What a purged job with the same ID has left behind is older than this one.
        let first_index = whole["CreateIndex"].as_u64().unwrap_or_default();
        let is_own = |id: &str, index: u64| id.starts_with(&id_prefix) && index >= first_index;
        let query = Query::default();
        let mut evaluations: Vec<Evaluation> =
            self.get_list(&format!("{path}evaluations"), &query).await?;
        evaluations.retain(|eval| is_own(&eval.job_id, eval.create_index));
        let mut allocations: Vec<AllocStub> =
            self.get_list(&format!("{path}allocations"), &query).await?;
        allocations.retain(|alloc| is_own(&alloc.job_id, alloc.create_index));

        let mut reasons = explain(&Vec::from_iter(&allocations), &Vec::from_iter(&evaluations));
        join_all(reasons.iter_mut().map(|reason| self.add_last_line(reason))).await;
        let checks = self.failing_checks_of(&allocations, REASONS_MAX).await;
        reasons.extend(checks.into_iter().map(AllocationFailureReason::Check));
        Ok(reasons)
    }

    async fn add_last_line(&self, reason: &mut AllocationFailureReason) {
        if let AllocationFailureReason::Event {
            task,
            crashed_in: Some(alloc),
            last_line: line,
            ..
        } = reason
        {
            let api = self.timeout(OUTPUT_WITHIN);
            *line = last_line(&api.last_task_output(alloc, task).await).map(str::to_owned);
        }
    }
}

/// Returns the reasons that these allocations and evaluations give, each the newest first.
pub fn explain(
    allocations: &[&AllocStub],
    evaluations: &[&Evaluation],
) -> Vec<AllocationFailureReason> {
    let mut reasons = of_allocations(allocations);

    let mut by_job: BTreeMap<&str, Vec<&Evaluation>> = BTreeMap::new();
    for eval in evaluations {
        by_job.entry(&eval.job_id).or_default().push(eval);
    }
    let mut jobs = Vec::from_iter(by_job.into_values());
    for of_job in &mut jobs {
        of_job.sort_by_key(|eval| Reverse(eval.create_index));
    }
    jobs.sort_by_key(|of_job| Reverse(of_job[0].create_index));

    let of_jobs = jobs
        .iter()
        .flat_map(|of_job| of_scheduler(of_job, allocations));
    reasons.extend(of_jobs.take(REASONS_MAX));
    reasons
}

/// Allocations that are only late come last. Of those with the same message, only the newest is named.
fn of_allocations(allocations: &[&AllocStub]) -> Vec<AllocationFailureReason> {
    let mut newest_first = allocations.to_vec();
    newest_first.sort_by_key(|alloc| (telling_event(alloc).is_none(), Reverse(alloc.create_index)));

    let (mut reasons, mut messages) = (Vec::new(), Vec::new());
    for alloc in newest_first {
        let is_pending = alloc.client_status == ClientStatus::Pending && !alloc.is_told_to_stop();
        let mut event = telling_event(alloc);
        if event.is_none() && is_pending {
            event = newest_event(alloc, |task, _| task.state != TaskStatus::Running);
        }
        let message = event.map(|(_, event)| event.display_message.trim());
        if messages.contains(&message) || event.is_none() && !is_pending {
            continue;
        }

        messages.push(message);
        reasons.push(match event {
            Some((task, event)) => AllocationFailureReason::Event {
                allocation: alloc.name.clone(),
                status: alloc.client_status.clone(),
                task: task.to_owned(),
                message: event.display_message.trim().to_owned(),
                crashed_in: (event.event_type == "Terminated").then(|| alloc.id.clone()),
                last_line: None,
            },
            None => AllocationFailureReason::Unreported {
                allocation: alloc.name.clone(),
                client: alloc.node_name.clone(),
            },
        });
        if reasons.len() == REASONS_MAX {
            break;
        }
    }
    reasons
}

/// `evaluations` are those of one job, the newest first.
fn of_scheduler(
    evaluations: &[&Evaluation],
    allocations: &[&AllocStub],
) -> Vec<AllocationFailureReason> {
    let mut reasons = Vec::new();
    let job = evaluations[0].job_id.clone();
    let pending = evaluations
        .iter()
        .filter(|eval| eval.status == EvalStatus::Pending);
    let (delayed, due): (Vec<&Evaluation>, Vec<&Evaluation>) =
        pending.partition(|eval| eval.has_timer());
    if let Some(oldest) = due.last() {
        reasons.push(AllocationFailureReason::Pending {
            job: job.clone(),
            trigger: oldest.triggered_by.clone(),
            created: oldest.created(),
        });
    }
    if delayed
        .iter()
        .any(|eval| eval.triggered_by == "alloc-failure")
    {
        reasons.push(AllocationFailureReason::RescheduleDelay { job: job.clone() });
    }

    // What the scheduler said before the last change of the job no longer applies.
    let last_change = evaluations.iter().find(|eval| {
        matches!(
            eval.triggered_by.as_str(),
            "job-register" | "job-deregister"
        )
    });
    let since = last_change.map_or(0, |eval| eval.create_index);
    let mut current = evaluations.to_vec();
    current.retain(|eval| eval.create_index >= since);
    let mut finished = current
        .iter()
        .filter(|eval| matches!(eval.status, EvalStatus::Complete | EvalStatus::Failed));
    let Some(last) = finished.next() else {
        return reasons;
    };
    if last.status == EvalStatus::Failed {
        reasons.push(AllocationFailureReason::EvaluationFailed {
            job: job.clone(),
            description: last.status_description.clone(),
        });
    }

    let own = Vec::from_iter(allocations.iter().filter(|alloc| alloc.job_id == job));
    let failures = current
        .iter()
        .filter(|eval| !eval.failed_tg_allocs.is_empty());
    let Some(failure) = failures.max_by_key(|eval| eval.modify_index) else {
        let is_per_node = matches!(last.eval_type.as_str(), "system" | "sysbatch");
        let is_stopped = last_change.is_some_and(|eval| eval.triggered_by == "job-deregister");
        if is_per_node && !is_stopped && own.is_empty() && reasons.is_empty() {
            reasons.push(AllocationFailureReason::NoNode { job });
        }
        return reasons;
    };
    let still_applies = failure.id == last.id
        || evaluations
            .iter()
            .any(|eval| eval.status == EvalStatus::Blocked);
    for (group, why) in &failure.failed_tg_allocs {
        if still_applies || own.iter().all(|alloc| alloc.task_group != *group) {
            reasons.push(AllocationFailureReason::Unplaced {
                job: job.clone(),
                group: group.clone(),
                why: of_placement(why),
            });
        }
    }
    reasons
}

/// Returns why an allocation failed, is unhealthy, or has a task that cannot start; `None` if it has no problem.
pub fn of(alloc: &AllocStub) -> Option<String> {
    let (_, event) = telling_event(alloc)?;
    Some(event.display_message.trim().to_owned())
}

/// Like [`of`], for an allocation that the caller knows to have failed. Nomad may have restarted its task since.
pub fn of_failed(alloc: &AllocStub) -> Option<String> {
    let (_, event) = event_of_failure(alloc)?;
    Some(event.display_message.trim().to_owned())
}

/// Returns the event that names an allocation's problem, with its task.
fn telling_event(alloc: &AllocStub) -> Option<(&str, &TaskEvent)> {
    let health = alloc.deployment_status.as_ref().and_then(|s| s.healthy);
    if alloc.client_status == ClientStatus::Failed || health == Some(false) {
        return event_of_failure(alloc);
    }
    if !alloc.client_status.is_active() {
        return None;
    }
    first_cause(alloc, |task| {
        !matches!(task.state, TaskStatus::Running | TaskStatus::Dead)
    })
}

fn event_of_failure(alloc: &AllocStub) -> Option<(&str, &TaskEvent)> {
    let is_earlier_crash = |task: &TaskState, event: &TaskEvent| {
        let attempts = task.events.split(|event| event.event_type == STARTED);
        attempts.filter_map(task::crash).any(|end| end == event)
    };
    first_cause(alloc, |_| true)
        .or_else(|| newest_event(alloc, is_earlier_crash))
        .or_else(|| newest_event(alloc, |_, event| event.event_type == "Alloc Unhealthy"))
        .or_else(|| newest_event(alloc, |_, _| true))
}

/// The tasks that fail later may do so because of the first one.
fn first_cause(
    alloc: &AllocStub,
    is_suspect: fn(&TaskState) -> bool,
) -> Option<(&str, &TaskEvent)> {
    let tasks = alloc.task_states.iter();
    let (name, cause) = tasks
        .filter(|(_, task)| is_suspect(task))
        .filter_map(|(name, task)| Some((name, of_task(&task.events)?)))
        .min_by_key(|(_, cause)| (cause.kind, cause.event.time))?;
    Some((name, cause.event))
}

/// Returns the newest wanted event, with its task.
fn newest_event(
    alloc: &AllocStub,
    is_wanted: impl Fn(&TaskState, &TaskEvent) -> bool,
) -> Option<(&str, &TaskEvent)> {
    let mut wanted = Vec::new();
    for (name, task) in &alloc.task_states {
        for event in &task.events {
            if is_wanted(task, event) && !event.display_message.is_empty() {
                wanted.push((name.as_str(), event));
            }
        }
    }
    wanted.into_iter().max_by_key(|(_, event)| event.time)
}

/// Returns a line for each cause, with the allocations that have it.
pub fn lines<'a>(allocations: impl Iterator<Item = &'a AllocStub>) -> Vec<String> {
    let mut causes: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for alloc in allocations {
        if let Some(cause) = of(alloc) {
            causes.entry(cause).or_default().push(&alloc.name);
        }
    }
    causes
        .into_iter()
        .map(|(cause, names)| format!("{}: {cause}", names.join(", ")))
        .collect()
}

/// Returns why no node can run a task group. `why` is its entry in `failed_tg_allocs` of an evaluation.
pub fn of_placement(why: &serde_json::Value) -> String {
    let mut parts = vec![format!("{} nodes evaluated", why["NodesEvaluated"])];
    for (key, label) in [
        ("ConstraintFiltered", "filtered by"),
        ("DimensionExhausted", "exhausted:"),
    ] {
        for (what, count) in why[key].as_object().into_iter().flatten() {
            parts.push(format!("{count} {label} {what}"));
        }
    }
    if parts.len() == 1 && why["NodesEvaluated"] == 0 {
        parts.push(
            "as no ready, eligible node is in the job's datacenters and node pool".to_owned(),
        );
    }
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn alloc(status: &str, healthy: Option<bool>, events: &[(&str, &str)]) -> AllocStub {
        let events: Vec<_> = events
            .iter()
            .enumerate()
            .map(|(at, (kind, text))| {
                let details =
                    json!({ "exit_code": text.strip_prefix("Exit Code: ").unwrap_or("") });
                json!({ "Type": kind, "Time": at, "DisplayMessage": text, "Details": details })
            })
            .collect();
        let alloc = json!({
            "Name": "web.g[0]",
            "JobID": "web",
            "TaskGroup": "g",
            "NodeName": "client-1",
            "DesiredStatus": "run",
            "ClientStatus": status,
            "DeploymentStatus": { "Healthy": healthy },
            "TaskStates": { "t": { "State": status, "Events": events } },
        });
        serde_json::from_value(alloc).expect("a stub")
    }

    #[test]
    fn the_cause_is_returned_and_not_its_consequences() {
        let failed = [
            ("Driver Failure", "no such program"),
            ("Not Restarting", "Error was unrecoverable"),
        ];
        let others = [
            ("Driver Failure", "no such user"),
            ("Killing", "Sent interrupt"),
            ("Terminated", "Exit Code: 130"),
        ];
        let cleaned_up = [
            ("Terminated", "Exit Code: 127"),
            ("Terminated", "Exit Code: 0"),
        ];
        let unhealthy = [
            ("Started", "started"),
            ("Alloc Unhealthy", "Task not running by deadline"),
        ];
        let restarted = [&cleaned_up[..1], &unhealthy].concat();
        let stopped = [&unhealthy, &others[1..]].concat();
        let pulling = [
            ("Template", "Missing: a key"),
            ("Driver", "Downloading image"),
        ];
        for (alloc, expected) in [
            (alloc("failed", None, &failed), Some("no such program")),
            (alloc("failed", None, &others), Some("no such user")),
            (alloc("failed", None, &cleaned_up), Some("Exit Code: 127")),
            (
                alloc("pending", None, &[("Terminated", "Exit Code: 1")]),
                Some("Exit Code: 1"),
            ),
            (
                alloc("running", Some(false), &unhealthy),
                Some("Task not running by deadline"),
            ),
            (
                alloc("running", Some(false), &restarted),
                Some("Exit Code: 127"),
            ),
            (
                alloc("complete", Some(false), &stopped),
                Some("Task not running by deadline"),
            ),
            (
                alloc("pending", None, &pulling[..1]),
                Some("Missing: a key"),
            ),
            (alloc("pending", None, &pulling), None),
            (alloc("running", Some(true), &failed), None),
            (
                alloc("complete", None, &[("Terminated", "Exit Code: 0")]),
                None,
            ),
        ] {
            assert_eq!(of(&alloc).as_deref(), expected, "{alloc:?}");
        }
    }

    fn texts(allocations: &[&AllocStub], evaluations: &[&Evaluation]) -> Vec<String> {
        Vec::from_iter(
            explain(allocations, evaluations)
                .iter()
                .map(AllocationFailureReason::to_string),
        )
    }

    #[test]
    fn a_pending_allocation_is_explained_by_its_cause_or_else_by_its_newest_event() {
        let missing = [("Template", "Missing: a variable"), ("Other", "later")];
        let loading = [("Received", "received"), ("Driver", "Downloading image")];
        for (events, expected) in [
            (
                &missing[..],
                "task `t` of `web.g[0]` (pending): Missing: a variable",
            ),
            (
                &loading,
                "task `t` of `web.g[0]` (pending): Downloading image",
            ),
            (&[], "`client-1` has reported nothing about `web.g[0]`"),
        ] {
            let pending = alloc("pending", None, events);
            assert_eq!(texts(&[&pending, &pending], &[]), [expected]);
        }
        assert!(texts(&[&alloc("running", None, &missing)], &[]).is_empty());
    }

    #[test]
    fn a_failed_task_comes_before_a_newer_allocation_that_is_only_late() {
        let invalid = alloc("pending", None, &[("Failed Validation", "no such key")]);
        let mut late = alloc("pending", None, &[("Received", "received")]);
        late.create_index = 9;
        let texts = texts(&[&late, &invalid], &[]);
        assert!(texts[0].ends_with("no such key"), "{texts:?}");
    }

    #[test]
    fn an_evaluation_is_a_reason_only_while_it_applies() {
        const UNPLACED: &str = "Nomad cannot place `web.g`: 2 nodes evaluated, 2 exhausted: cpu";
        let eval = |index: u64, trigger: &str, status: &str| -> Evaluation {
            let eval = json!({
                "ID": index.to_string(), "JobID": "web", "Type": "system", "CreateIndex": index,
                "TriggeredBy": trigger, "Status": status, "StatusDescription": "too often",
            });
            serde_json::from_value(eval).expect("an evaluation")
        };
        let mut full = eval(1, "job-register", "complete");
        let metrics = json!({ "NodesEvaluated": 2, "DimensionExhausted": { "cpu": 2 } });
        full.failed_tg_allocs.insert("g".to_owned(), metrics);
        let mut delayed = eval(2, "alloc-failure", "pending");
        delayed.wait_until = "2030-01-01T00:00:00Z".to_owned();
        let mut retried = eval(2, "job-register", "pending");
        retried.wait = 1;
        let later = eval(3, "node-update", "complete");
        let running = alloc("running", None, &[]);

        let cases: [(&[&AllocStub], &[&Evaluation], &str); 10] = [
            (&[&running], &[&full], UNPLACED),
            (&[&running], &[&full, &later], ""),
            (
                &[&running],
                &[&full, &eval(2, "queued-allocs", "blocked"), &later],
                UNPLACED,
            ),
            (&[], &[&full, &later], UNPLACED),
            (&[], &[&full, &eval(2, "job-deregister", "complete")], ""),
            (
                &[],
                &[&full, &retried],
                "the evaluation of `web` for job-register has been pending for ",
            ),
            (&[], &[&delayed], "`web` waits for its reschedule delay"),
            (
                &[],
                &[&eval(1, "job-register", "failed")],
                "the last evaluation of `web` has failed: too often",
            ),
            (&[], &[&later], "Nomad has placed `web` nowhere"),
            (&[&running], &[&later], ""),
        ];
        for (case, (allocations, evaluations, start)) in cases.into_iter().enumerate() {
            let texts = texts(allocations, evaluations);
            assert_eq!(
                texts.len(),
                usize::from(!start.is_empty()),
                "{case}: {texts:?}"
            );
            assert!(texts.concat().starts_with(start), "{case}: {texts:?}");
        }
    }

    #[test]
    fn allocations_with_the_same_cause_share_a_line() {
        let failed = alloc("failed", None, &[("Driver Failure", "no such program")]);
        let lines = lines([&failed, &failed].into_iter());
        assert_eq!(lines, ["web.g[0], web.g[0]: no such program"]);
    }
}
