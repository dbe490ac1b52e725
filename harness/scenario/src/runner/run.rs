//! The phases of a run. Between them, its caller judges what was recorded.

use std::sync::Arc;

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::journal::JournalError;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder};

use super::machine::LoadMeter;
use super::observe::Observer;
use super::residue::States;
use super::{
    ReportFolder, RunRecording, RunRequest, StepWatcher, StepsResult, add_inventory, clean_up,
    finish, mistakes, new_report, post_mortem, run_and_heal,
};
use crate::report::allocations::ReportedAllocation;
use crate::report::{Report, Verdict};
use crate::scenario::Scenario;
use crate::step::journal::RunJournal;
use crate::step::{ActiveFaults, Step, StepContext};

/// A run of a scenario on a cluster. Nothing here panics, whatever the cluster does: all problems are in the report.
pub struct Run<'a> {
    scenario: &'a Scenario,
    target: &'a dyn Target,
    request: RunRequest,
    recorder: TimelineRecorder,
    /// Whether it has asked the cluster anything. Otherwise the agents' logs are not saved.
    has_used_cluster: bool,
    pub report: Report,
}

/// A run that may change its cluster. It must end with [`Self::clean_up`].
pub struct StartedRun<'r> {
    scenario: &'r Scenario,
    request: &'r RunRequest,
    journal: Option<Arc<RunJournal>>,
    observer: Observer,
    /// The networks and limits of the agents before the first fault.
    before: States,
    pub context: StepContext<'r>,
    pub report: &'r mut Report,
}

impl<'a> Run<'a> {
    pub fn new(scenario: &'a Scenario, target: &'a dyn Target, mut request: RunRequest) -> Self {
        request.secrets.add_all(&scenario.secrets());
        let secrets = request.secrets.with_tokens_of(target);
        let recorder = TimelineRecorder::hiding(secrets, request.listener.take());

        let mut report = new_report(scenario, target, request.seed, &recorder);
        report.findings = target.findings();
        report.findings.append(&mut request.findings);
        report.evidence = request.folder.as_ref().map(ReportFolder::display_path);
        Self {
            scenario,
            target,
            request,
            recorder,
            has_used_cluster: false,
            report,
        }
    }

    /// Returns `None` if no step can run. The report then has its verdict.
    pub async fn start(&mut self) -> Option<StartedRun<'_>> {
        if !self.request.mistakes.is_empty() {
            mistakes::judge(&self.request, &mut self.report);
            return None;
        }

        self.has_used_cluster = true;
        add_inventory(&mut self.report, self.request.inventory.take(), self.target).await;
        let journal = match self.prepare().await {
            Ok(journal) => journal,
            Err((verdict, reason)) => {
                self.report.verdict = verdict;
                self.report.reason = Some(reason);
                return None;
            }
        };
        record_start(&self.recorder, &self.report);

        let context = self.context(journal.clone()).await;
        let everywhere = context.everywhere();
        let observed = context.in_all_namespaces(&everywhere);
        Some(StartedRun {
            scenario: self.scenario,
            request: &self.request,
            journal,
            observer: Observer::start(&observed, &self.recorder, !self.target.has_snapshot()),
            before: States::default(),
            context,
            report: &mut self.report,
        })
    }

    /// Returns the journal of a run that can begin, or else its verdict and the reason.
    async fn prepare(&mut self) -> Result<Option<Arc<RunJournal>>, (Verdict, String)> {
        if let Some(reason) = why_skipped(self.scenario, self.target, &self.request).await {
            return Err((Verdict::Skipped, reason));
        }
        self.report
            .add_notes(self.scenario.note_on_size(self.target));
        begin_journal(self.scenario, self.target)
            .map_err(|error| (Verdict::Inconclusive, with_causes(&error)))
    }

    async fn context(&self, journal: Option<Arc<RunJournal>>) -> StepContext<'a> {
        let steps = self.scenario.all_steps();
        let recorder = self.recorder.clone();
        let context = StepContext::new(
            self.target,
            recorder,
            ActiveFaults::default(),
            self.request.seed,
        );
        let mut context = context.journaled(journal);
        context.inputs = self.request.step_inputs();
        context.bootstraps_itself = steps.iter().any(|step| Step::bootstraps(step));
        context.watch_outputs_for(&steps);
        context.mark_logs_for(&self.scenario.steps).await;
        context
    }

    /// Completes the verdict with what the user has asked for, and writes the run's files.
    pub async fn finish(mut self, allocations: &[ReportedAllocation]) -> Report {
        self.report
            .judge_by(&self.request.criteria, self.request.is_named);
        let target = self.has_used_cluster.then_some(self.target);
        finish(
            self.report,
            (&self.recorder, allocations),
            self.request.folder,
            target,
        )
        .await
    }
}

impl StartedRun<'_> {
    /// Runs the steps, heals their faults, and returns what has happened.
    pub async fn play(&mut self, watcher: &mut dyn StepWatcher) -> RunRecording {
        let context = &self.context;
        let meter = LoadMeter::start(context, &self.request.test);
        watcher.start(context).await;
        let (steps, before) =
            run_and_heal(self.scenario, self.request, context, watcher, self.report).await;
        self.before = before;
        self.report.findings.splice(0..0, context.take_findings());
        self.report.capacity = context.take_capacity();
        watcher.stop(context, self.failed_step()).await;

        let has_failure =
            matches!(steps, StepsResult::Failed { .. }) || !context.dropped_jobs().is_empty();
        let mut obstacle = None;
        if has_failure && !context.target.has_snapshot() {
            obstacle = post_mortem::obstacle(self.scenario, context).await;
        }
        if obstacle.is_some() {
            self.report.scheduler.violations.clear();
        }

        self.report.runs_beside = self.request.runs_beside.most();
        self.report.measures.extend(context.measures());
        RunRecording {
            steps,
            obstacle,
            has_stayed_wrong: context.has_stayed_wrong(),
            load: meter.stop().await.or_busy(context.slowdown_when_late()),
        }
    }

    /// Returns the step whose failure has ended the run for all jobs.
    fn failed_step(&self) -> Option<&Step> {
        let last = self.report.steps.last()?;
        if last.verdict != Verdict::Failed || self.report.steps_left_out > 0 {
            return None;
        }
        let step = self.scenario.steps.get(last.number - 1)?;
        (!self.context.spares_other_jobs(step)).then_some(step)
    }

    /// Restores the cluster. With `may_keep_jobs`, the jobs stay if the request asks for that with this verdict.
    pub async fn clean_up(self, may_keep_jobs: bool) {
        let request = self.request;
        let has_passed = self.report.verdict == Verdict::Passed;
        let keeps_jobs = may_keep_jobs && (request.keeps_jobs || request.keep && !has_passed);
        clean_up(request, &self.context, keeps_jobs, self.before, self.report).await;
        if let Some(journal) = self.journal {
            // On a live cluster, `heal` must still be able to bring back a job that was replaced.
            journal.end(keeps_jobs && !self.context.target.is_live());
        }
        self.observer.stop();
    }
}

fn record_start(recorder: &TimelineRecorder, report: &Report) {
    let words = format!(
        "`{}` on cluster `{}`, {}, seed {}",
        report.scenario, report.cluster, report.engine_label, report.seed
    );
    recorder.record(TimelineEventKind::RunStarted, None, words);
}

/// Starts the journal, if the cluster outlives this process.
fn begin_journal(
    scenario: &Scenario,
    target: &dyn Target,
) -> Result<Option<Arc<RunJournal>>, JournalError> {
    let Some(path) = target.journal() else {
        return Ok(None);
    };
    let journal = RunJournal::open(&path)?;
    journal.begin(&scenario.name)?;
    Ok(Some(Arc::new(journal)))
}

/// Returns why the scenario cannot run here. This tests the capabilities that it needs.
async fn why_skipped(
    scenario: &Scenario,
    target: &dyn Target,
    request: &RunRequest,
) -> Option<String> {
    if let Some(why) = scenario.missing_on(target) {
        let other_way = if target.has_users_files() {
            "; your files decide what it has, so use a twin of it (`--like`)"
        } else {
            ""
        };
        return Some(format!("scenario `{}` {why}{other_way}", scenario.name));
    }
    if let Some(why) = scenario.missing_zones(target).await {
        return Some(format!("scenario `{}` {why}", scenario.name));
    }
    if let (Some(command), None) = (scenario.first_command(), &request.command_variables) {
        return Some(format!(
            "scenario `{}` runs `{command}` on this machine (hint: {})",
            scenario.name,
            UserOption::AllowCommands.in_command("run")
        ));
    }
    for capability in scenario.needs() {
        if let Some(why) = target.lacks(capability).await {
            return Some(format!(
                "scenario `{}` needs `{}`, which does not work here: {why}",
                scenario.name,
                capability.word()
            ));
        }
    }
    None
}
