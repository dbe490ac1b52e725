//! Records what happens to the allocations of a run. Nomad keeps only the last ten events of a task, so the user's jobs
//! are followed all the time. Other jobs are read once, at the end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures::future::join_all;
use rehearse_job::ScenarioJob;
use rehearse_nomad::client::Api;
use rehearse_nomad::client::cause::STARTED;
use rehearse_nomad::client::types::{AllocStub, ClientStatus};
use rehearse_nomad::directory::{AgentDirectory, MaybeStale};
use rehearse_nomad::poll;
use rehearse_nomad::timeline::{TimelineRecorder, millis};
use rehearse_scenario::report::allocations::{
    DETAILS, ReportedAllocation, ReportedTask, ReportedTaskEvent,
};
use rehearse_scenario::step::StepContext;
use rehearse_scenario::step::inputs::StepInputs;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::task::JoinSet;

use crate::{JobsAtStart, data};

const INTERVAL: Duration = Duration::from_millis(250);
/// How often the folders of allocations are listed. They cannot be read after their client is lost.
const FILES_INTERVAL: Duration = Duration::from_secs(5);
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// For this long after a task has failed, an empty output is read again. Nomad collects it beside the task's events.
const OUTPUT_ARRIVES_WITHIN_MS: f64 = 3_000.0;
/// More allocations than this are not recorded.
const MOST: usize = 1000;
/// How many launches are read of a periodic or parameterized job that is not the user's.
const CHILDREN_MAX: usize = 20;

pub(crate) struct History {
    reader: Reader,
    tasks: JoinSet<()>,
}

#[derive(Clone)]
struct Reader {
    agents: AgentDirectory,
    recorder: TimelineRecorder,
    inputs: Arc<StepInputs>,
    /// The start of the run, in milliseconds since 1970; `None` if the agents' clocks run faster than this machine's.
    start_ms: Option<f64>,
    seen: Arc<Mutex<BTreeMap<String, ReportedAllocation>>>,
    /// How long before the start of the recorder the run began.
    head_start: Duration,
    past: Arc<Past>,
}

/// What earlier runs with the same jobs have seen, and judged.
#[derive(Default)]
struct Past {
    ended: BTreeSet<String>,
    /// The time of the last start of each task, by its allocation and its name.
    starts: BTreeMap<(String, String), i64>,
}

impl History {
    /// `at_start` is `None` if the run has no jobs of the user.
    pub(crate) async fn start(
        context: &StepContext<'_>,
        at_start: Option<JobsAtStart>,
        head_start: Duration,
    ) -> Self {
        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        let start_ms = millis(now.saturating_sub(context.recorder.elapsed() + head_start));
        let mut reader = Reader {
            agents: context.agents.clone(),
            recorder: context.recorder.clone(),
            inputs: Arc::clone(&context.inputs),
            start_ms: context
                .target
                .engine()
                .time_scale
                .is_one()
                .then_some(start_ms),
            seen: Arc::default(),
            head_start,
            past: Arc::default(),
        };
        if at_start == Some(JobsAtStart::Running) {
            reader.read_own_jobs().await;
            reader.past = Arc::new(reader.forget_past());
        } else if head_start.is_zero() {
            reader.past = Arc::new(reader.ended_before_run().await);
        }
        let mut tasks = JoinSet::new();
        if at_start.is_some() {
            let (first, second) = (reader.clone(), reader.clone());
            tasks.spawn(async move {
                loop {
                    first.read_own_jobs().await;
                    poll::rest(INTERVAL.max(first.inputs.pause_between_looks())).await;
                }
            });
            tasks.spawn(async move {
                loop {
                    second
                        .read_files(|alloc| alloc.status == ClientStatus::Running)
                        .await;
                    poll::rest(FILES_INTERVAL).await;
                }
            });
        }
        Self { reader, tasks }
    }

    pub(crate) fn so_far(&self) -> Vec<ReportedAllocation> {
        self.reader.lock().values().cloned().collect()
    }

    /// Returns the allocations by their names, and the oldest first.
    pub(crate) async fn finish(mut self, context: &StepContext<'_>) -> Vec<ReportedAllocation> {
        self.tasks.shutdown().await;
        let reader = self.reader;
        reader.read_own_jobs().await;
        reader.read_files(|alloc| alloc.stop_ms.is_some()).await;
        let mut others = Vec::new();
        for job in context.run_jobs() {
            let is_own = reader.own_jobs().any(|own| own.id == job.id);
            if job.region.is_none() && !(is_own && job.namespace.is_none()) {
                let name = context.name_of(&job);
                let reader = Reader {
                    agents: reader.agents.in_namespace(&name.namespace),
                    ..reader.clone()
                };
                others.push(async move {
                    let label = name.label();
                    tokio::join!(
                        reader.read_job(&name.id, &label),
                        reader.read_children(&name.id, &label, CHILDREN_MAX)
                    )
                });
            }
        }
        join_all(others).await;
        let mut all: Vec<ReportedAllocation> =
            std::mem::take(&mut *reader.lock()).into_values().collect();
        all.sort_by(|a, b| {
            a.name
                .cmp(&b.name)
                .then(a.created_ms.total_cmp(&b.created_ms))
        });
        all
    }
}

impl Reader {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, ReportedAllocation>> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn own_jobs(&self) -> std::slice::Iter<'_, ScenarioJob> {
        self.inputs.own_jobs.iter()
    }

    fn forget_past(&self) -> Past {
        let mut past = Past::default();
        self.lock().retain(|id, alloc| {
            if alloc.stop_ms.is_some() || !alloc.status.is_active() {
                past.ended.insert(id.clone());
                return false;
            }
            for (name, task) in &mut alloc.tasks {
                let Some(last) = task.events.iter().rposition(|event| event.kind == STARTED) else {
                    continue;
                };
                past.starts
                    .insert((id.clone(), name.clone()), task.events[last].nanos);
                task.events.drain(..last);
                task.output = None;
            }
            true
        });
        past
    }

    /// Nomad still lists the allocations of a job that an earlier run has purged, until the job is registered again.
    async fn ended_before_run(&self) -> Past {
        let lists = self
            .own_jobs()
            .map(|job| self.agents.job_allocations(&job.id));
        let listed = join_all(lists).await.into_iter().flatten().flatten();
        let ended = listed.filter(|alloc| !alloc.client_status.is_active());
        Past {
            ended: ended.map(|alloc| alloc.id).collect(),
            ..Past::default()
        }
    }

    async fn read_own_jobs(&self) {
        let reads = self.own_jobs().map(|job| async move {
            if !job.kind.has_children() {
                return self.read_job(&job.id, &job.id).await;
            }
            self.read_children(&job.id, &job.id, usize::MAX).await;
        });
        join_all(reads).await;
    }

    /// Reads the allocations of the last jobs that `id` has launched, and records them for `job`.
    async fn read_children(&self, id: &str, job: &str, most: usize) {
        let prefix = &format!("{id}/");
        let read = |api: Api| async move { api.jobs_with_prefix(prefix).await };
        let children = self.agents.read_or_stale(ANSWER_WITHIN, read).await;
        let children = children.map(MaybeStale::into_value).unwrap_or_default();
        for child in &children[children.len().saturating_sub(most)..] {
            self.read_job(child, job).await;
        }
    }

    /// Reads the allocations of `id`, and records them for `job`. If no server answers, the next attempt will do it.
    async fn read_job(&self, id: &str, job: &str) {
        let read = |api: Api| async move { api.job_allocations(id).await };
        let listed = self.agents.read_or_stale(ANSWER_WITHIN, read).await;
        let listed = listed.map(MaybeStale::into_value).unwrap_or_default();
        let failed: Vec<_> = listed
            .iter()
            .flat_map(|alloc| self.update(alloc, job))
            .collect();
        let outputs = failed.iter().map(|(alloc, task)| async move {
            let lines = self.agents.ask(|api| async move {
                let api = api.timeout(ANSWER_WITHIN);
                // Finds a server that answers.
                api.leader().await?;
                Ok(api.last_task_output(alloc, task).await)
            });
            let lines = lines.await.unwrap_or_default();
            if let Some(alloc) = self.lock().get_mut(alloc)
                && let Some(task) = alloc.tasks.get_mut(task)
            {
                task.output = Some(lines);
            }
        });
        join_all(outputs).await;
    }

    /// Converts a time of an agent.
    fn at_ms(&self, nanos: i64) -> f64 {
        let now = millis(self.recorder.elapsed() + self.head_start);
        let since_1970 = millis(Duration::from_nanos(nanos.max(0).unsigned_abs()));
        self.start_ms
            .map_or(now, |start| (since_1970 - start).clamp(0.0, now))
    }

    /// Records the state of an allocation. Returns its ID with each failed task whose output is not known yet.
    fn update(&self, stub: &AllocStub, job: &str) -> Vec<(String, String)> {
        let mut seen = self.lock();
        let is_over = !stub.client_status.is_active();
        // A client that returns may call an allocation running again that an earlier run has lost.
        let is_of_earlier_run = !self.past.starts.is_empty() && self.at_ms(stub.create_time) == 0.0;
        let is_of_the_past = is_of_earlier_run
            || is_over && self.at_ms(stub.modify_time) == 0.0
            || self.past.ended.contains(&stub.id);
        if !seen.contains_key(&stub.id) && (is_of_the_past || seen.len() >= MOST) {
            return Vec::new();
        }
        let alloc = seen
            .entry(stub.id.clone())
            .or_insert_with(|| ReportedAllocation {
                id: stub.id.clone(),
                name: stub.name.clone(),
                job: job.to_owned(),
                group: stub.task_group.clone(),
                node: stub.node_name.clone(),
                version: stub.job_version,
                created_ms: self.at_ms(stub.create_time),
                ..ReportedAllocation::default()
            });
        alloc.status.clone_from(&stub.client_status);
        // An allocation's last change is the one in question only if it is followed all the time.
        let is_followed = self.own_jobs().any(|own| own.id == job);
        let at_ms = |own_time: Option<i64>| {
            self.at_ms(
                own_time
                    .filter(|_| !is_followed)
                    .unwrap_or(stub.modify_time),
            )
        };
        if stub.is_healthy() {
            alloc
                .healthy_ms
                .get_or_insert_with(|| at_ms(health_time(stub)));
        }
        if stub.is_told_to_stop() {
            alloc.stop_ms.get_or_insert_with(|| at_ms(stop_time(stub)));
        }
        alloc.is_unhealthy |= stub
            .deployment_status
            .as_ref()
            .is_some_and(|status| status.healthy == Some(false));
        let mut failed = Vec::new();
        for (name, state) in &stub.task_states {
            let task = alloc.tasks.entry(name.clone()).or_default();
            let since = self.past.starts.get(&(stub.id.clone(), name.clone()));
            for event in &state.events {
                let mut known = task.events.iter().map(|known| (known.nanos, &known.kind));
                if Some(&event.time) >= since
                    && known.all(|known| known != (event.time, &event.event_type))
                {
                    let mut details = event.details.clone();
                    details.retain(|name, _| DETAILS.contains(&name.as_str()));
                    task.events.push(ReportedTaskEvent {
                        at_ms: self.at_ms(event.time),
                        kind: event.event_type.clone(),
                        message: event.display_message.trim().to_owned(),
                        nanos: event.time,
                        details,
                    });
                }
            }
            let now_ms = millis(self.recorder.elapsed() + self.head_start);
            if may_have_unread_output(task, now_ms) && (state.failed || task.has_crashed()) {
                failed.push((stub.id.clone(), name.clone()));
            }
        }
        failed
    }

    /// Lists what these allocations of the user's services have written, unless something was found before.
    async fn read_files(&self, is_wanted: fn(&ReportedAllocation) -> bool) {
        let unread: Vec<ReportedAllocation> = self
            .lock()
            .values()
            .filter(|alloc| alloc.files.is_empty() && is_wanted(alloc))
            .cloned()
            .collect();
        let reads = unread.iter().map(|alloc| async move {
            let job = self
                .own_jobs()
                .find(|job| job.id == alloc.job && job.is_service())?;
            let groups = [
                job.first.group(&alloc.group),
                job.last().group(&alloc.group),
            ];
            let files = self
                .agents
                .ask(|api| data::written_files(api.timeout(ANSWER_WITHIN), &alloc.id, groups));
            let files = files.await.ok()?;
            self.lock().get_mut(&alloc.id)?.files = files;
            Some(())
        });
        join_all(reads).await;
    }
}

pub(crate) fn may_have_unread_output(task: &ReportedTask, now_ms: f64) -> bool {
    let Some(output) = &task.output else {
        return true;
    };
    let end = task.last_life().and_then(|attempt| attempt.end);
    output.is_empty() && end.is_some_and(|end| now_ms < end.at_ms + OUTPUT_ARRIVES_WITHIN_MS)
}

/// Returns when the client judged an allocation's health, in nanoseconds since 1970.
fn health_time(stub: &AllocStub) -> Option<i64> {
    let time = OffsetDateTime::parse(&stub.deployment_status.as_ref()?.timestamp, &Rfc3339).ok()?;
    time.unix_timestamp_nanos().try_into().ok()
}

/// Returns when the client began to stop an allocation.
fn stop_time(stub: &AllocStub) -> Option<i64> {
    let events = stub.task_states.values().flat_map(|task| &task.events);
    let stops = events.filter(|event| {
        ["Killing", "Waiting for shutdown delay"].contains(&event.event_type.as_str())
    });
    stops.map(|event| event.time).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_output_is_read_again_only_soon_after_the_end() {
        let event = |kind: &str| ReportedTaskEvent {
            kind: kind.to_owned(),
            ..ReportedTaskEvent::default()
        };
        let mut task = ReportedTask {
            events: vec![event(STARTED), event("Terminated")],
            output: Some(Vec::new()),
        };
        assert!(may_have_unread_output(&task, 250.0));
        assert!(!may_have_unread_output(&task, 60_000.0));

        task.output = Some(vec!["no such file".to_owned()]);
        assert!(!may_have_unread_output(&task, 250.0));
    }
}
