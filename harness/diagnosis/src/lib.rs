//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Finds the mistakes in the user's jobs, from what was seen of them: task events, failed requests and files. A job's
//! file only provides the line to change. [`PreparedRun`] does that for a scenario, and [`JobsOutsideRun`] without one.
//!
//! `history`, `failure_watcher`, `inspect` and `observe` ask the cluster. [`WatchedRecording::judge`] is a pure function
//! of what they have seen. `untested` decides which failures a substitute could explain, and `accepted` what an entry of
//! `--accept` covers.
//!
//! A new cause needs a case in `harness/tests/docker/applications/mistakes.rs`, and its rule in `rules.rs` beside it.

mod accepted;
mod check_restart;
mod clues;
mod crashes;
mod data;
mod explain;
mod failure_watcher;
mod gaps;
mod history;
mod inspect;
mod instance;
mod jobs;
mod measures;
mod missing_data;
mod observe;
mod observed;
mod recording;
mod reporting;
mod requests;
mod room;
mod run;
mod stages;
mod symptom;
mod traffic;
mod unready;
mod untested;

use std::collections::BTreeMap;

use rehearse_job::adapt::{JobSettingPath, NETWORK_TASK};
use rehearse_job::json::{list, text};
use rehearse_job::{GroupSetting, ScenarioJob, UserJobVersion};
use rehearse_nomad::client::types::ClientStatus;
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_scenario::failure_kind::StepFailureKind;
use rehearse_scenario::report::allocations::ReportedAllocation;
use rehearse_scenario::workload::ServiceLoadResult;
use rehearse_scenario::workload::load::AllowedRequestLoss;
use serde_json::Value;

use self::symptom::{JobSymptom, RequestFailureCause};

pub use self::explain::{Explanation, JobsOutsideRun};
use self::failure_watcher::FailureWatcher;
use self::history::History;
pub use self::jobs::{JobStandard, JobsAtStart, WatchedJobs};
use self::observe::RunObservations;
pub use self::observed::old_versions_to_replace;
pub use self::recording::WatchedRecording;
pub use self::run::{JobsOfRun, PreparedRun};
pub use self::traffic::WatchedTraffic;

/// A problem or a warning, with what supports it.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Diagnosis {
    finding: RunFinding,
    kind: StepFailureKind,
    /// What was seen of the instance, and what it has printed.
    details: Vec<RunFinding>,
    /// The way in which the job fails, if it can fail a run.
    symptom: Option<JobSymptom>,
    /// Whether the old version of the job got further, so that neither an entry nor a substitute excuses it.
    is_regression: bool,
}

impl Diagnosis {
    fn new(job: &str, mut finding: RunFinding, fails: bool) -> Self {
        finding.kind = if fails {
            RunFindingKind::Problem
        } else {
            RunFindingKind::Warning
        };
        Self::note(job, finding)
    }

    /// Keeps the kind of the finding.
    fn note(job: &str, mut finding: RunFinding) -> Self {
        finding.subjects.clear();
        Self {
            finding: finding.about(RunFindingSubject::Job(job.to_owned())),
            kind: StepFailureKind::MistakeInJob,
            details: Vec::new(),
            symptom: None,
            is_regression: false,
        }
    }

    fn showing(self, symptom: JobSymptom) -> Self {
        Self {
            symptom: Some(symptom),
            ..self
        }
    }

    fn fails(&self) -> bool {
        self.finding.kind == RunFindingKind::Problem
    }

    /// Returns whether a task cannot run, or has crashed. The failure of a step then only follows from that.
    fn is_certain_cause(&self) -> bool {
        let is_crash = matches!(
            self.symptom,
            Some(JobSymptom::Incident(RequestFailureCause::Crash))
        );
        is_crash || self.kind == StepFailureKind::CannotRun
    }
}

fn problem(text: impl Into<String>) -> RunFinding {
    RunFindingKind::Problem.with(text)
}

/// Returns a problem that ends with its remedy, and with the place to change.
fn fixable(text: impl Into<String>, remedy: &str, place: &str) -> RunFinding {
    problem(text).with_remedy(": ", remedy).naming(place)
}

/// A group of a job, and its allocations.
struct Group<'s> {
    job: &'s ScenarioJob,
    name: &'s str,
    allocations: Vec<&'s ReportedAllocation>,
    /// The oldest job version among the allocations of all groups, because a new version may add a group.
    first_version: u64,
}

impl RunObservations {
    fn groups(&self) -> Vec<Group<'_>> {
        let mut groups: BTreeMap<_, Group<'_>> = BTreeMap::new();
        for alloc in &self.allocations {
            if let Some(job) = self.jobs.iter().find(|job| job.id == alloc.job) {
                let group = groups
                    .entry((&job.id, &alloc.group))
                    .or_insert_with(|| Group {
                        job,
                        name: &alloc.group,
                        allocations: Vec::new(),
                        first_version: self.versions_of(&job.id).min().unwrap_or(0),
                    });
                group.allocations.push(alloc);
            }
        }
        groups.into_values().collect()
    }

    /// Returns the job version of each of its allocations.
    fn versions_of(&self, job: &str) -> impl Iterator<Item = u64> {
        let own = self
            .allocations
            .iter()
            .filter(move |alloc| alloc.job == job);
        own.map(|alloc| alloc.version)
    }

    /// Returns whether Nomad may have given this port of a client to one of the jobs.
    fn may_be_assigned(&self, number: u16) -> bool {
        let groups = self.jobs.iter().flat_map(|job| job.last().groups());
        number >= 20_000
            || groups
                .flat_map(rehearse_job::json::ports)
                .any(|port| port["Value"] == number)
    }

    /// Returns when a fault struck the client of an allocation while it ran.
    fn struck_ms(&self, alloc: &ReportedAllocation) -> Option<f64> {
        for hit in &self.hits {
            if !hit.is_planned
                && hit.node == alloc.node
                && alloc.created_ms <= hit.at_ms
                && alloc.ended_ms().is_none_or(|end| end >= hit.at_ms)
            {
                return Some(hit.at_ms);
            }
        }
        None
    }
}

impl<'s> Group<'s> {
    fn iter(&self) -> impl DoubleEndedIterator<Item = &'s ReportedAllocation> {
        self.allocations.iter().copied()
    }

    /// Returns its name for messages, e.g. `` `web.api` ``.
    fn title(&self) -> String {
        format!("`{}.{}`", self.job.id, self.name)
    }

    fn is_updated(&self, alloc: &ReportedAllocation) -> bool {
        alloc.version > self.first_version
    }

    /// Returns whether an allocation runs the version from before the change of `--since`, which is not under test.
    fn is_from_before_change(&self, alloc: &ReportedAllocation) -> bool {
        self.job.old_version.is_some() && !self.is_updated(alloc)
    }

    /// Returns the version of the job that an allocation runs.
    fn version(&self, alloc: &ReportedAllocation) -> &'s UserJobVersion {
        if self.is_updated(alloc) {
            self.job.last()
        } else {
            &self.job.first
        }
    }

    /// Returns the group in the API's format.
    fn written(&self, alloc: &ReportedAllocation) -> &'s Value {
        self.version(alloc).group(self.name)
    }

    fn runs_main_tasks(&self, alloc: &ReportedAllocation) -> bool {
        let mut main = list(self.written(alloc), "Tasks")
            .iter()
            .filter(|task| task["Lifecycle"].is_null());
        main.all(|task| alloc.runs(text(task, "Name")))
    }

    /// Returns since when other jobs can rely on an instance.
    fn ready_ms(&self, alloc: &ReportedAllocation, now_ms: f64) -> Option<f64> {
        // Nomad's default for `min_healthy_time`.
        const STABLE_MS: f64 = 10_000.0;
        if !self.job.is_service() {
            return alloc
                .ended_ms()
                .filter(|_| alloc.status == ClientStatus::Complete);
        }
        // Nomad judges only the instances of a deployment, and an earlier run may have made others.
        let is_deployed = self.job.has_deployment(self.is_updated(alloc))
            && self.written(alloc)["Update"]["MaxParallel"] != 0;
        let is_judged = is_deployed && alloc.created_ms > 0.0 || alloc.is_unhealthy;
        if alloc.healthy_ms.is_some() || is_judged || !self.runs_main_tasks(alloc) {
            return alloc.healthy_ms;
        }
        let starts = alloc.last_lives().map(|life| life.start.at_ms);
        starts
            .reduce(f64::max)
            .filter(|start| *start == 0.0 || now_ms > start + STABLE_MS)
    }

    fn ready_times(&self, now_ms: f64) -> impl Iterator<Item = f64> {
        self.iter()
            .filter_map(move |alloc| self.ready_ms(alloc, now_ms))
    }

    /// Returns the instances that Nomad still waits for, or that have failed and are not replaced yet.
    fn unready(&self, now_ms: f64) -> impl Iterator<Item = &'s ReportedAllocation> {
        self.iter().filter(move |alloc| {
            let is_replaced = alloc.status == ClientStatus::Failed
                && self.iter().any(|other| other.follows(alloc));
            alloc.stop_ms.is_none() && !is_replaced && self.ready_ms(alloc, now_ms).is_none()
        })
    }

    /// Returns the instance that best shows why a step has waited in vain. What Nomad reports comes before any guess.
    fn troubled(&self, seen: &RunObservations) -> Option<&'s ReportedAllocation> {
        let given_up = self.iter().filter(|alloc| {
            // Without a deployment, nothing calls it unhealthy, and its replacement may not have failed yet.
            let never_started =
                alloc.status == ClientStatus::Failed && alloc.start_errors().next().is_some();
            (alloc.is_unhealthy || never_started)
                && seen.struck_ms(alloc).is_none()
                && !self.has_recovered(alloc)
        });
        let waiting = self.unready(seen.end_ms).filter(|alloc| {
            alloc.status == ClientStatus::Failed
                || seen.hits.is_empty() && self.job.is_service()
                || alloc.missing_data().next().is_some()
        });
        given_up
            .chain(waiting)
            .filter(|_| seen.has_waited_for(&self.job.id))
            .min_by_key(|alloc| {
                let kind = alloc.cause_kind();
                (
                    kind.is_none(),
                    kind,
                    !alloc.is_unhealthy,
                    !seen.inspections.contains_key(&alloc.id),
                )
            })
    }

    /// Returns whether a later allocation of the same name and version became healthy or completed.
    fn has_recovered(&self, alloc: &ReportedAllocation) -> bool {
        self.iter().any(|other| {
            other.follows(alloc)
                && other.version == alloc.version
                && (other.healthy_ms.is_some() || other.status == ClientStatus::Complete)
        })
    }

    fn task_spot(&self, task: &str) -> JobSettingPath {
        JobSettingPath::new(&format!("{}.{task}", self.name), "")
    }

    fn place(&self, alloc: &ReportedAllocation, setting: &GroupSetting) -> &'s str {
        self.version(alloc).lines.of(self.name, setting)
    }

    /// Returns the name of a task for messages.
    fn task_title(&self, alloc: &ReportedAllocation, task: &str) -> String {
        match alloc
            .tasks
            .keys()
            .filter(|name| *name != NETWORK_TASK)
            .count()
        {
            1 => format!("`{}`", alloc.name),
            _ => format!("task `{task}` of `{}`", alloc.name),
        }
    }
}

/// Formats milliseconds as whole seconds.
fn seconds(ms: f64) -> String {
    format!("{:.0} s", ms.max(0.0) / 1000.0)
}

/// Returns the mistakes, the most important first.
fn diagnose(seen: &RunObservations) -> Vec<Diagnosis> {
    let groups = seen.groups();
    let mut incidents = Vec::new();
    for group in &groups {
        incidents.extend(crashes::incidents(seen, group));
        incidents.extend(gaps::incidents(seen, group));
        for sent in &seen.sent {
            incidents.extend(gaps::healthy_too_early(seen, group, sent));
        }
    }
    for answer in &seen.wrong_answers {
        incidents.extend(requests::wrong_answer(seen, answer));
    }
    // What cannot run at all makes other jobs crash, and a crash makes the checks of others fail.
    let unready = groups
        .iter()
        .filter_map(|group| unready::explain(seen, group));
    let (causes, symptoms): (Vec<_>, Vec<_>) =
        unready.partition(|finding| finding.kind == StepFailureKind::CannotRun);
    let mut findings = Vec::new();
    for mistake in &seen.mistakes {
        for job in mistake.jobs() {
            findings.push(Diagnosis::note(job, mistake.clone()).showing(JobSymptom::NotRegistered));
        }
    }
    findings.extend(causes);
    let unplaced = || {
        gaps::unplaced(seen)
            .filter(|found| found.finding.jobs().all(|job| seen.has_failed_for(job)))
    };
    findings.extend(unplaced().filter(|_| seen.hits.is_empty()));
    let lost = groups.iter().filter_map(|group| data::lost(seen, group));
    let (missed, lost): (Vec<_>, Vec<_>) = lost.partition(|_| seen.has_failed_check);
    findings.extend(missed);
    findings.extend(requests::explain(&incidents, &seen.sent));
    findings.extend(symptoms);
    findings.extend(crashes::failed_deployments(seen));
    findings.extend(unplaced().filter(|_| !seen.hits.is_empty()));
    findings.extend(room::unplaced_in_faults(seen, &findings));
    findings.extend(lost);
    for group in &groups {
        if let Some(why) = crashes::failed_reload(group) {
            findings
                .push(Diagnosis::new(&group.job.id, why, true).showing(JobSymptom::FailedReload));
        }
        findings.extend(crashes::killed_at_timeout(seen, group));
        findings.extend(crashes::unfinished_poststart(seen, group));
        if !seen.has_failed_for(&group.job.id) {
            findings.extend(unready::closed_ports(seen, group));
        }
    }
    findings.extend(seen.sent.iter().filter_map(pause));
    for sent in &seen.sent {
        if !seen.has_waited_for(&sent.to.service.job) && !seen.has_failed_check {
            findings.extend(requests::unexplained_breach(&incidents, sent));
        }
    }
    add_dropped_jobs(seen, &mut findings);
    findings.retain(|found| {
        found.finding.kind == RunFindingKind::Doubt
            || !found.finding.jobs().any(|job| seen.is_untestable(job))
    });
    findings
}

fn pause(sent: &ServiceLoadResult) -> Option<Diagnosis> {
    let service = &sent.to.service;
    let text = format!(
        "`{}` paused for {:.1} s",
        service.name,
        sent.gap_ms / 1000.0
    );
    (sent.loss == AllowedRequestLoss::Any && !sent.failures.is_empty())
        .then(|| Diagnosis::note(&service.job, RunFindingKind::Pause.with(text)))
}

/// Gives each job that has dropped out a cause, and tells those that need it.
fn add_dropped_jobs(seen: &RunObservations, findings: &mut Vec<Diagnosis>) {
    for job in &seen.jobs {
        let id = &job.id;
        let is_own = |found: &Diagnosis| found.fails() && found.finding.is_about(id);
        if let Some(dropped) = seen.dropped.get(id)
            && !findings.iter().any(is_own)
        {
            let mut found = Diagnosis::new(id, problem(&dropped.why).of_job(id), true);
            if dropped.timed {
                found.kind = StepFailureKind::TooLate;
            }
            let symptom = if dropped.has_waited {
                JobSymptom::Wait
            } else {
                JobSymptom::Workload
            };
            findings.push(found.showing(symptom));
        }
        if let Some(needed) = job
            .needs
            .iter()
            .find(|other| seen.dropped.get(*other).is_some_and(|job| job.has_waited))
        {
            let text = format!("`{id}` needs the job `{needed}`, which does not run");
            match findings.iter_mut().find(|found| is_own(found)) {
                Some(found) => found.finding.text.insert_str(0, &format!("{text}; ")),
                None => findings.push(Diagnosis::new(id, problem(text), false)),
            }
        }
    }
}

#[cfg(test)]
#[expect(dead_code, reason = "it is made for the tests of the runner")]
#[path = "../../scenario/src/fake/mod.rs"]
mod fake;
#[cfg(test)]
use rehearse_scenario::fault;
