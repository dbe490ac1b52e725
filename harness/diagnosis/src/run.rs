//! Runs a scenario under a watcher, and judges the recording.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::spent;
use rehearse_nomad::target::Target;
use rehearse_scenario::report::Report;
use rehearse_scenario::report::allocations::ReportedAllocation;
use rehearse_scenario::runner::{Run, RunRequest, StartedRun, StepsResult};
use rehearse_scenario::scenario::Scenario;

use crate::measures::add_plain_measures;
use crate::{FailureWatcher, WatchedJobs, WatchedRecording, old_versions_to_replace, reporting};

/// A scenario with all that its run is given.
#[derive(Clone)]
pub struct PreparedRun {
    pub scenario: Scenario,
    pub request: RunRequest,
    pub jobs: JobsOfRun,
}

/// What a run does with the user's jobs.
#[derive(Clone, Default)]
pub enum JobsOfRun {
    #[default]
    None,
    /// The user has given some, but the scenario cannot run them.
    Ignored,
    Watched(Box<WatchedJobs>),
    /// The scenario submits these itself.
    Submitted(Box<WatchedJobs>),
}

impl JobsOfRun {
    /// Returns the jobs that have taken the place of the scenario's sample service.
    pub fn watched(&self) -> Option<&WatchedJobs> {
        match self {
            Self::Watched(jobs) => Some(jobs),
            Self::None | Self::Ignored | Self::Submitted(_) => None,
        }
    }

    fn diagnosed(&self) -> Option<&WatchedJobs> {
        match self {
            Self::Watched(jobs) | Self::Submitted(jobs) => Some(jobs),
            Self::None | Self::Ignored => None,
        }
    }
}

impl PreparedRun {
    pub fn without_jobs(scenario: Scenario, request: RunRequest) -> Self {
        Self {
            scenario,
            request,
            jobs: JobsOfRun::None,
        }
    }

    /// Makes the run fail before its first step, by no fault of the user's jobs.
    pub fn fail_at_once(&mut self, why: String) {
        self.jobs = JobsOfRun::None;
        self.request.findings.clear();
        self.request.mistakes = vec![RunFindingKind::Problem.with(why)];
    }

    /// Runs the scenario, and restores the cluster. All problems are in the report.
    pub async fn run(self, target: &dyn Target) -> Report {
        // This future is too large to be copied on the stack of a test.
        spent::accounted(Box::pin(self.run_and_judge(target))).await
    }

    async fn run_and_judge(mut self, target: &dyn Target) -> Report {
        if let Some(why) = self.scenario.certain_failure(target).await {
            self.fail_at_once(why);
        }
        let watched = self.jobs.watched();
        let mut request = self.request.clone();
        if let Some(diagnosed) = self.jobs.diagnosed() {
            request.own_jobs.clone_from(&diagnosed.jobs);
        }
        if let Some(watched) = watched {
            request.judges_each_job = watched.judges_each;
            request.findings.push(watched.names());
            if !watched.can_go_on() {
                request.mistakes.extend_from_slice(&watched.mistakes);
            }
        }

        let mut run = Run::new(&self.scenario, target, request);
        let mut allocations = Vec::new();
        if let Some(mut started) = run.start().await {
            allocations = self.play(&mut started).await;
            let may_keep_jobs = old_versions_to_replace(started.report).is_empty();
            started.clean_up(may_keep_jobs).await;
        } else {
            reporting::add_lines_of_cause(&mut run.report.findings, watched);
        }
        if let Some(watched) = watched {
            reporting::keep_doubts_of_this_run(watched, &mut run.report.findings);
        }
        run.finish(&allocations).await
    }

    /// Plays the steps, and puts the verdict into the report. Returns what has happened to all allocations.
    async fn play(&self, started: &mut StartedRun<'_>) -> Vec<ReportedAllocation> {
        let watched = self.jobs.watched();
        let mut watcher = FailureWatcher::new(self.jobs.diagnosed().cloned());
        let run = started.play(&mut watcher).await;

        let report = &mut *started.report;
        if matches!(run.steps, StepsResult::Inconclusive { .. }) {
            report.findings.append(&mut watcher.unfinished_waits);
        }
        let seen = watcher.seen;
        report.findings.extend(self.tested(&seen.allocations));
        report.observed = seen.observed();
        let is_complete = !seen.has_failed
            && matches!(run.steps, StepsResult::Passed | StepsResult::Failed { .. });

        let recording = WatchedRecording { run, seen };
        (report.verdict, report.reason) =
            recording.judge(&self.request.criteria, &mut report.findings);
        reporting::add_lines_of_cause(&mut report.findings, self.jobs.diagnosed());
        if let Some(watched) = watched {
            if is_complete && watched.judges_each && recording.run.load.stall.is_none() {
                report.add_passed_jobs();
            }
            add_plain_measures(&watched.jobs, &self.scenario, &mut report.measures);
        }
        if let Err(error) = self.request.test.store(&recording) {
            report.add_notes([format!("cannot store the recording: {error}")]);
        }
        recording.seen.allocations
    }

    /// Returns how much of the user's jobs has taken part.
    fn tested(&self, allocations: &[ReportedAllocation]) -> Vec<RunFinding> {
        match &self.jobs {
            JobsOfRun::None | JobsOfRun::Submitted(_) => Vec::new(),
            JobsOfRun::Ignored => vec![RunFindingKind::Tested.with("your jobs did not run")],
            JobsOfRun::Watched(jobs) => reporting::tested(&self.scenario, jobs, allocations),
        }
    }
}
