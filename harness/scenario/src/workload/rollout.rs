//! Watches a rollout: checks every state of a job's allocations against its `update` block. It uses blocking
//! queries, which return as soon as the state changes. So each state is seen after at most the duration of
//! one call.

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_nomad::client::ApiError;
use rehearse_nomad::client::types::{AllocStub, Job};
use rehearse_nomad::measure::Measure;
use rehearse_nomad::poll;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::TimelineEventKind;
use tokio::sync::oneshot;

use super::{Breach, StopReason, Workload, WorkloadContext, WorkloadOutcome};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword, MeasurementDefinition};

pub const HEALTHY_LEAST: &str = "healthy_least";
pub const REPLACING_MOST: &str = "replacing_most";

/// The syntax in scripts.
pub(super) const WORD: Keyword<Workload> = Keyword {
    name: "rollout_watch",
    about: "checks during a rollout that a job follows its `update` block; fails if nothing was rolled out",
    args: &[ArgumentSyntax::required(
        "job",
        ArgumentType::Job,
        "the job",
    )],
    takes: &[
        MeasurementDefinition {
            name: HEALTHY_LEAST,
            about: "fewest instances that Nomad reported as healthy at any time",
        },
        MeasurementDefinition {
            name: REPLACING_MOST,
            about: "most instances that were being replaced at the same time",
        },
    ],
    build: |args| Workload::Rollout {
        job: args.text("job"),
    },
};

/// The maximum duration of a blocking query. A server may only notice after this time that the client has
/// disconnected.
const WAIT: Duration = Duration::from_secs(2);
/// The minimum time between two queries, because some servers answer blocking queries at once.
const REST: Duration = Duration::from_millis(10);
/// The highest number of failures that are stored, because they repeat.
const MAX_BREACHES: usize = 5;

/// The limits for a group of the job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct GroupLimits {
    count: usize,
    max_parallel: usize,
}

#[derive(Default)]
struct Watch {
    job: Option<Job>,
    states: BTreeMap<String, String>,
    states_seen: usize,
    /// How many allocations were told to stop.
    stopped: usize,
    /// The version that each allocation had when it was first seen, and whether it was ever healthy.
    allocations: BTreeMap<String, (u64, bool)>,
    /// The job's version and the number of its allocations at the start.
    at_start: Option<(u64, usize)>,
    /// The `count` of each group at the start.
    first_counts: BTreeMap<String, usize>,
    least_healthy: Option<usize>,
    most_replacing: usize,
    breaches: Vec<Breach>,
}

/// `prefix` is the beginning of the names of the measurements. With `is_changed`, the job's file is known to have changed,
/// although Nomad may get the same job.
pub(crate) async fn run(
    context: WorkloadContext,
    job: String,
    prefix: String,
    is_changed: bool,
    not_ready: oneshot::Sender<()>,
) -> WorkloadOutcome {
    let mut watch = Watch::default();
    let first = watch.read_state(&context, &job, 0).await;
    drop(not_ready);
    let stopped = context.stopped();
    tokio::select! {
        () = stopped => {}
        () = watch.watch_states(&context, &job, first.unwrap_or(0)) => {}
    }
    // The last query may have been cut off, or have failed for a long time.
    if let Err(error) = watch.read_state(&context, &job, 0).await {
        watch.breaches.push(
            StepFailureKind::NoAnswer
                .breach(format!("the last state of `{job}` was not seen: {error}")),
        );
    }
    // A new version that changes no allocation does not show in their states.
    let (agents, id) = (&context.agents(), &job);
    let last = agents.ask(|api| async move { api.job(id).await }).await;
    watch.job = last.ok().or(watch.job);
    // A run that has ended early may not have come to its rollout.
    if is_changed || context.stop_reason() == Some(StopReason::RunEndedEarly) {
        watch.at_start = None;
    }
    watch.summarize(&job, &prefix)
}

impl Watch {
    async fn watch_states(&mut self, context: &WorkloadContext, job: &str, mut index: u64) {
        loop {
            index = match self.read_state(context, job, index).await {
                // If the index decreases, an older state was restored, so start again.
                Ok(next) if next < index => 0,
                Ok(next) => next,
                Err(error) => {
                    tracing::debug!("rollout watch: {error}");
                    0
                }
            };
            poll::rest(REST).await;
        }
    }

    /// Waits for a state after this index, checks it, and returns its index.
    async fn read_state(
        &mut self,
        context: &WorkloadContext,
        job: &str,
        index: u64,
    ) -> Result<u64, ApiError> {
        let reply = context
            .agents()
            .ask(|api| async move { api.job_allocations_since(job, index, WAIT).await })
            .await?;
        self.check_state(context, job, &reply.value).await;
        Ok(reply.index.unwrap_or(0))
    }

    async fn check_state(
        &mut self,
        context: &WorkloadContext,
        job: &str,
        allocations: &[AllocStub],
    ) {
        let newest = allocations.iter().map(|alloc| alloc.job_version).max();
        let known = self.job.as_ref().map(|job| job.version);
        // The allocations that a lower `count` stops keep their version.
        let stopped = allocations.iter().filter(|alloc| alloc.is_told_to_stop());
        let stopped_before = std::mem::replace(&mut self.stopped, stopped.count());
        if known.is_none() || known < newest || self.stopped != stopped_before {
            let agents = context.agents();
            let read = agents.ask(|api| async move { api.job(job).await });
            if let Ok(read) = read.await {
                self.job = Some(read);
            }
        }
        self.record_changes(context, allocations);
        self.remember(allocations);
        if let Some(job) = self.job.clone() {
            self.states_seen += 1;
            self.at_start
                .get_or_insert((job.version, allocations.len()));
            for (group, limits) in group_limits(&job) {
                self.check(&group, limits, &job, allocations);
            }
        }
    }

    fn remember(&mut self, allocations: &[AllocStub]) {
        for alloc in allocations {
            let known = self.allocations.entry(alloc.id.clone());
            known.or_insert((alloc.job_version, false)).1 |= alloc.is_healthy();
        }
    }

    /// Returns whether Nomad has updated an allocation without replacing it. It does that to all of them at once, and
    /// then checks their health again.
    fn is_updated_in_place(&self, alloc: &AllocStub) -> bool {
        let is_undecided = alloc
            .deployment_status
            .as_ref()
            .is_none_or(|status| status.healthy.is_none());
        let known = self.allocations.get(&alloc.id);
        is_undecided
            && known
                .is_some_and(|(version, was_healthy)| *was_healthy && *version < alloc.job_version)
    }

    fn record_changes(&mut self, context: &WorkloadContext, allocations: &[AllocStub]) {
        for alloc in allocations {
            let health = if alloc.is_healthy() { ", healthy" } else { "" };
            let state = format!(
                "{} (wanted: {}{health})",
                alloc.client_status, alloc.desired_status
            );
            let before = self.states.insert(alloc.id.clone(), state.clone());
            if before.as_ref() != Some(&state) {
                context.recorder.record(
                    TimelineEventKind::Allocation,
                    Some(&AgentName(alloc.node_name.clone())),
                    format!("`{}` version {}: {state}", alloc.name, alloc.job_version),
                );
            }
        }
    }

    fn check(&mut self, group: &str, limits: GroupLimits, job: &Job, all: &[AllocStub]) {
        let (mut healthy, mut replacing) = (0, 0);
        for alloc in all.iter().filter(|alloc| alloc.task_group == group) {
            let is_healthy = alloc.is_healthy() || self.is_updated_in_place(alloc);
            if is_healthy && alloc.is_running() {
                healthy += 1;
            }
            // A canary runs beside the instance that it will replace.
            let is_canary = alloc
                .deployment_status
                .as_ref()
                .is_some_and(|status| status.canary);
            let is_new = alloc.job_version == job.version && !alloc.is_told_to_stop();
            if is_new && !is_healthy && !is_canary {
                replacing += 1;
            }
        }
        self.least_healthy = Some(self.least_healthy.map_or(healthy, |l| l.min(healthy)));
        self.most_replacing = self.most_replacing.max(replacing);
        // A new version may ask for more instances than there were, or add the group.
        let at_first = if self.states_seen > 1 {
            0
        } else {
            limits.count
        };
        let first_count = self.first_counts.entry(group.to_owned());
        let count = limits.count.min(*first_count.or_insert(at_first));
        let least = count.saturating_sub(limits.max_parallel);
        if healthy < least {
            self.add_breach(format!(
                "only {healthy} healthy instances of `{}.{group}`, but there must be {least} ({count} minus `max_parallel` {})",
                job.id, limits.max_parallel
            ));
        }
        if replacing > limits.max_parallel + limits.count - count {
            self.add_breach(format!(
                "{replacing} instances of `{}.{group}` are being replaced, but at most {} are allowed",
                job.id, limits.max_parallel
            ));
        }
    }

    fn add_breach(&mut self, what: String) {
        let breach = StepFailureKind::BrokenPromise.breach(what);
        if self.breaches.len() < MAX_BREACHES && !self.breaches.contains(&breach) {
            self.breaches.push(breach);
        }
    }

    fn summarize(mut self, job: &str, prefix: &str) -> WorkloadOutcome {
        if self.states_seen == 0 {
            self.breaches
                .push(StepFailureKind::NoAnswer.breach(format!("no state of `{job}` was seen")));
        }
        let at_end = self
            .job
            .as_ref()
            .map(|job| (job.version, self.allocations.len()));
        if let Some((version, _)) = self.at_start.filter(|at_start| Some(*at_start) == at_end) {
            self.breaches.push(StepFailureKind::NothingChanged.breach(format!("nothing was rolled out: `{job}` is still at version {version}, because Nomad got no job that differs from it")));
        }
        let least = self.least_healthy.unwrap_or(0);
        WorkloadOutcome {
            measures: vec![
                Measure::count(format!("{prefix}{HEALTHY_LEAST}"), least),
                Measure::count(format!("{prefix}{REPLACING_MOST}"), self.most_replacing),
            ],
            summary: format!(
                "`{job}`: {} states seen, never fewer than {least} healthy, at most {} replaced \
                 at a time",
                self.states_seen, self.most_replacing
            ),
            breaches: self.breaches,
        }
    }
}

fn group_limits(job: &Job) -> Vec<(String, GroupLimits)> {
    let mut groups = Vec::new();
    for group in &job.task_groups {
        let update = group.update.as_ref().or(job.update.as_ref());
        let max_parallel = update.map_or(1, |update| update.max_parallel);
        // Other jobs have no deployments that tell whether an instance is healthy.
        if job.job_type != "system" && max_parallel > 0 {
            let limits = GroupLimits {
                count: group.count as usize,
                max_parallel: max_parallel as usize,
            };
            groups.push((group.name.clone(), limits));
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::client::types::{
        AllocDeploymentStatus, ClientStatus, TaskGroup, UpdateStrategy,
    };

    use super::*;

    fn job(version: u64) -> Job {
        let group = TaskGroup {
            name: "web".into(),
            count: 3,
            update: Some(UpdateStrategy {
                max_parallel: 1,
                ..UpdateStrategy::default()
            }),
            ..TaskGroup::default()
        };
        Job {
            version,
            task_groups: vec![group],
            ..Job::default()
        }
    }

    fn alloc(version: u64, desired: &str, healthy: bool) -> AllocStub {
        AllocStub {
            task_group: "web".into(),
            job_version: version,
            client_status: ClientStatus::Running,
            desired_status: desired.to_owned().into(),
            deployment_status: healthy.then(|| AllocDeploymentStatus {
                healthy: Some(true),
                ..AllocDeploymentStatus::default()
            }),
            ..AllocStub::default()
        }
    }

    fn checked(all: &[AllocStub]) -> Watch {
        let mut watch = Watch::default();
        let job = job(1);
        let limits = group_limits(&job)[0].1;
        watch.check("web", limits, &job, all);
        watch
    }

    #[test]
    fn replacing_one_instance_at_a_time_keeps_the_limits() {
        let watch = checked(&[
            alloc(0, "run", true),
            alloc(0, "run", true),
            alloc(0, "stop", true),
            alloc(1, "run", false),
        ]);
        assert_eq!(watch.breaches, []);
        assert_eq!((watch.least_healthy, watch.most_replacing), (Some(2), 1));
    }

    #[test]
    fn an_update_in_place_replaces_nothing() {
        let all = |version, healthy| {
            ["a", "b", "c"].map(|id| AllocStub {
                id: id.to_owned(),
                ..alloc(version, "run", healthy)
            })
        };
        let mut watch = Watch::default();
        watch.remember(&all(0, true));
        watch.check("web", group_limits(&job(1))[0].1, &job(1), &all(1, false));
        assert_eq!(watch.breaches, []);
        assert_eq!((watch.least_healthy, watch.most_replacing), (Some(3), 0));
    }

    #[test]
    fn a_rollout_without_a_new_version_fails() {
        let breaches = |version| {
            let watch = Watch {
                job: Some(job(version)),
                at_start: Some((0, 0)),
                states_seen: 1,
                ..Watch::default()
            };
            watch.summarize("web", "").breaches
        };
        assert!(breaches(0)[0].what.starts_with("nothing was rolled out"));
        assert!(!breaches(0)[0].timed, "no load explains it");
        assert_eq!(breaches(1), []);
    }

    #[test]
    fn replacing_two_instances_at_a_time_breaks_the_limits() {
        let watch = checked(&[
            alloc(0, "run", true),
            alloc(0, "stop", true),
            alloc(0, "stop", true),
            alloc(1, "run", false),
            alloc(1, "run", false),
        ]);
        assert_eq!(watch.breaches.len(), 2, "{:?}", watch.breaches);
    }
}
