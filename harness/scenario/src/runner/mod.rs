//! Runs a scenario on a cluster. It executes the steps in order and records a timeline. In any case, all
//! faults are healed at the end, the newest first. [`Run`] has the phases.
//!
//! A run only proves something if everything except Nomad works. If an agent's process ended unexpectedly,
//! this program got no processor time for a second, or a fault could not be injected or had no effect, the result is
//! inconclusive, unless there was a failure that none of this explains.

mod disk;
mod fitness;
mod folder;
mod guarded;
mod heartbeat;
pub mod hide;
mod hung;
mod inject;
mod jobs;
mod machine;
mod mistakes;
mod observe;
mod post_mortem;
mod recording;
mod request;
mod residue;
mod restore;
mod result;
mod run;
mod side_by_side;
mod steps;
mod strain;
mod supervisor;
mod undo;
mod watch;

use std::panic::AssertUnwindSafe;

use futures::FutureExt as _;
use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::setting::ValueStorage;
use rehearse_nomad::target::{Capability, Target};
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder, millis};
use rehearse_nomad::{finding, spent};
use residue::States;
use watch::Death;

use self::supervisor::Supervisor;
use crate::inventory;
use crate::report::allocations::ReportedAllocation;
use crate::report::{AgentReport, Report, Verdict};
use crate::scenario::Scenario;
use crate::step::{StepContext, heal_all, last_check};
use crate::workload::StopReason;

pub use crate::step::inputs::UserAgentConfig;
pub use folder::ReportFolder;
pub use inject::inject_and_keep;
pub use machine::{BusyWatch, HostProblems};
pub use recording::RunRecording;
pub use request::{ClusterFate, RunRequest, TestInputs};
pub use result::{StepsResult, with_possible_cause};
pub use run::{Run, StartedRun};
pub use side_by_side::{CurrentRuns, RunsBeside};
pub use supervisor::StepWatcher;
pub use undo::{
    UndoOutcome, UndoScope, machine_faults_by_hand, undo_except, undo_jobs, undo_leftovers,
};

/// Writes the report of a scenario that cannot run on this cluster, or on the one that it would get.
pub async fn skip(
    scenario: &Scenario,
    target: Option<&dyn Target>,
    request: RunRequest,
    why: String,
) -> Report {
    let recorder = TimelineRecorder::hiding(request.secrets, request.listener);
    let empty = match target {
        Some(target) => new_report(scenario, target, request.seed, &recorder),
        None => Report::new(scenario, request.seed, &recorder.started_at()),
    };
    let mut report = Report {
        verdict: Verdict::Skipped,
        reason: Some(why),
        evidence: request.folder.as_ref().map(ReportFolder::display_path),
        ..empty
    };
    if let Some(target) = target {
        add_inventory(&mut report, request.inventory, target).await;
    }
    report.judge_by(&request.criteria, request.is_named);
    finish(report, (&recorder, &[]), request.folder, target).await
}

async fn add_inventory(report: &mut Report, taken: Option<Inventory>, target: &dyn Target) {
    let inventory = match taken {
        Some(inventory) => inventory,
        None => Box::pin(inventory::take(target, ValueStorage::Checksums)).await,
    };
    report.add_inventory(inventory);
}

/// Waits until a cluster is as healthy as it must be before the first step. This only reads.
pub async fn wait_until_healthy(
    target: &dyn Target,
) -> Result<(), rehearse_nomad::poll::PollError> {
    fitness::wait(&StepContext::without_run(target)).await
}

/// Runs the steps on a healthy cluster, and heals all faults. Also returns the state of the agents' networks
/// and limits from before the first fault.
async fn run_and_heal(
    scenario: &Scenario,
    request: &RunRequest,
    context: &StepContext<'_>,
    watcher: &mut dyn StepWatcher,
    report: &mut Report,
) -> (StepsResult, States) {
    if let Some(dead) = fitness::not_running(context.target).await {
        report.cluster_fit = false;
        let name = context.target.name();
        let why = format!(
            "some agents were not running before the first step: {dead} (hint: rehearse start {name})"
        );
        return (StepsResult::Inconclusive { why }, States::default());
    }
    if let Err(unfit) = fitness::wait(context).await {
        report.cluster_fit = false;
        let why = format!("the cluster was not healthy before the first step: {unfit}");
        return (StepsResult::Inconclusive { why }, States::default());
    }
    if let Some(guard) = context.guard() {
        guard.watch(context);
    }
    // This needs a container next to each agent. Only the first fault has to wait for it, not the steps
    // before.
    let before = residue::read_states(context.target, scenario).shared();
    let context = &context.no_fault_before(before.clone().map(drop));
    // If a bug in this program causes a panic, the active faults are still healed.
    let steps =
        AssertUnwindSafe(run_and_check(scenario, request, context, watcher, report)).catch_unwind();
    let (before, result) = futures::join!(before, steps);
    let result = result.unwrap_or_else(|_| StepsResult::Inconclusive {
        why: "a step failed because of a bug in this program (its message is above)".to_owned(),
    });
    // Healing may start the failed part again.
    let is_unaffected = matches!(result, StepsResult::Passed) && !context.has_containers();
    let own_failure = if is_unaffected || scenario.needs().contains(&Capability::RestartEngine) {
        None
    } else {
        context.target.own_failure().await
    };
    report.cluster_fit &= own_failure.is_none();
    let result = stop_and_heal(context, result, report)
        .await
        .after_own_failure(own_failure);
    if matches!(result, StepsResult::Failed { .. }) && !context.target.has_snapshot() {
        report.evaluations = post_mortem::evaluations(context).await;
    }
    let result = result.explained_by(context.ledger.without_effect());
    let result = result.despite(context.agents.take_relay_trouble());
    for change in lasting_changes(request, context) {
        report.cluster_fit = false;
        report.add_notes([format!("{change}: no other scenario uses this cluster")]);
    }
    (result, before)
}

/// Returns what the run has done to the cluster that healing does not undo.
fn lasting_changes(request: &RunRequest, context: &StepContext<'_>) -> Vec<String> {
    let mut changes = Vec::new();
    if let Some(version) = context.upgraded() {
        changes.push(format!("agents were upgraded to {version}"));
    }
    changes.extend(context.permanent_changes().pop());
    // Such a server may look healthy, and never end after SIGTERM: see docs/nomad-versions.md.
    if context.ledger.has_cut_off_leader() && request.cluster_fate != ClusterFate::Removed {
        changes.push("the leader was cut off".to_owned());
    }
    changes
}

/// Removes the jobs. Then checks whether effects of a fault remain, and whether the cluster is as healthy as
/// before.
async fn clean_up(
    request: &RunRequest,
    context: &StepContext<'_>,
    keeps_jobs: bool,
    before: States,
    report: &mut Report,
) {
    // A new cluster starts sooner than a broken one recovers.
    let is_broken = context.ledger.is_death_failure()
        || context.ledger.has_cut_off_leader()
        || context.has_stayed_wrong() && !keeps_jobs;
    let is_given_up = match request.cluster_fate {
        ClusterFate::Stays => false,
        ClusterFate::Replaceable | ClusterFate::LastUse => is_broken && !request.keep,
        ClusterFate::Removed => true,
    };
    if is_given_up {
        report.cluster_fit = false;
        return;
    }
    let jobs = async {
        if keeps_jobs || request.cluster_fate == ClusterFate::LastUse {
            Vec::new()
        } else {
            jobs::remove(context).await
        }
    };
    let (residue, jobs) = futures::join!(residue::compare(context, before), jobs);
    let mut differences = Vec::new();
    if let Some(guard) = context.guard() {
        differences.extend(guard.wait_until_restored(context).await);
        if !residue.is_clean {
            differences.push("the network of a machine has changed".to_owned());
        }
        if !keeps_jobs {
            differences.extend(
                guard
                    .lease
                    .changes()
                    .to_undo()
                    .iter()
                    .map(|what| format!("`heal` must {what}")),
            );
        }
    }
    report.cluster_fit &= residue.is_clean && differences.is_empty();
    report.add_notes(residue.notes.into_iter().chain(jobs));
    // If the cluster is already known to be broken, waiting for it would only take time.
    if report.cluster_fit
        && let Err(unfit) = fitness::wait(context).await
    {
        report.cluster_fit = false;
        let note = format!("the cluster is not as healthy as before: {unfit}");
        report.add_notes([note]);
        differences.push(unfit.last_seen().to_owned());
    }
    if let Some(guard) = context.guard() {
        guarded::complete(guard, report, &differences);
    }
}

fn new_report(
    scenario: &Scenario,
    target: &dyn Target,
    seed: u64,
    recorder: &TimelineRecorder,
) -> Report {
    Report {
        cluster: target.name().to_owned(),
        agents: target.agents().iter().map(AgentReport::of).collect(),
        engine: target.engine().clone(),
        engine_label: target.engine().label(),
        ..Report::new(scenario, seed, &recorder.started_at())
    }
}

/// Runs the steps, and checks the agents afterwards.
async fn run_and_check(
    scenario: &Scenario,
    request: &RunRequest,
    context: &StepContext<'_>,
    watcher: &mut dyn StepWatcher,
    report: &mut Report,
) -> StepsResult {
    last_check::prepare(context).await;
    let cut = watch::wait_for_early_end(context.clone(), request.interrupt.clone());
    let context = &context.cut_by(cut.boxed().shared());
    let mut supervisor =
        Supervisor::start(&scenario.steps, request.until, context, watcher, report);
    let result = steps::run(&scenario.steps, context, &mut supervisor, report).await;
    supervisor.finish(context, report);
    match result {
        StepsResult::Passed => match Box::pin(last_check::run(context)).await {
            Ok(()) => StepsResult::Passed,
            Err(error) => StepsResult::of(error, false),
        },
        StepsResult::Failed { why, timed: true } => {
            match Box::pin(last_check::disagreement(context)).await {
                Some(difference) => StepsResult::Failed {
                    why: format!("{difference}; apart from that: {why}"),
                    timed: false,
                },
                None => StepsResult::Failed { why, timed: true },
            }
        }
        result => result,
    }
}

/// Stops the workloads, heals the active faults and checks once more for agents that ended unexpectedly. If
/// the run failed, the faults are healed first, because workloads that read their data back need a cluster
/// that answers.
async fn stop_and_heal(
    context: &StepContext<'_>,
    mut result: StepsResult,
    report: &mut Report,
) -> StepsResult {
    let mut undone = None;
    let mut reason = StopReason::AsPlanned;
    if !matches!(result, StepsResult::Passed) {
        undone = Some(heal(context, report).await);
        reason = StopReason::RunEndedEarly;
    }
    let outcomes = context.stop_workloads(reason).await;
    for breach in outcomes.into_iter().flat_map(|outcome| outcome.breaches) {
        // A scenario that passed has already stopped and judged its workloads. Otherwise this is done here. A
        // failure that a slow machine cannot explain, e.g. a lost write, is more important than one that it
        // can.
        let is_more_important = match &result {
            StepsResult::Passed => true,
            StepsResult::Failed { timed, .. } => *timed && !breach.timed,
            StepsResult::Inconclusive { .. } | StepsResult::Skipped { .. } => false,
        };
        if !is_more_important {
            report.add_notes([breach.what]);
            continue;
        }
        let (why, timed) = (breach.what, breach.timed);
        let previous = std::mem::replace(&mut result, StepsResult::Failed { why, timed });
        if let StepsResult::Failed { why, .. } = previous {
            report.add_notes([why]);
        }
    }
    let (died, unhealed) = match undone {
        Some(undone) => undone,
        None => heal(context, report).await,
    };
    if let Some(died) = died {
        report.add_notes(unhealed);
        let why = died.record(&context.recorder);
        if context.ledger.is_death_failure() {
            return StepsResult::Failed { why, timed: false };
        }
        return result.after_death(why);
    }
    let problem = match result {
        StepsResult::Failed { .. } if unhealed.is_empty() => {
            hung::find_hanging_agents(context).await
        }
        StepsResult::Passed | StepsResult::Failed { timed: true, .. } if !unhealed.is_empty() => {
            Some(format!("healing failed: {}", unhealed.join("; ")))
        }
        _ => {
            report.add_notes(unhealed);
            None
        }
    };
    result.explained_by(problem)
}

/// Heals the active faults. Returns the agent that ended unexpectedly before, and the faults that could not
/// be healed.
async fn heal(context: &StepContext<'_>, report: &mut Report) -> (Option<Death>, Vec<String>) {
    // This must be checked before healing, which starts the agents again.
    let died = watch::find_dead_agent(context).await;
    let unhealed = heal_all(context).await;
    report.cluster_fit &= died.is_none() && unhealed.is_empty();
    (died, unhealed)
}

async fn finish(
    mut report: Report,
    (recorder, allocations): (&TimelineRecorder, &[ReportedAllocation]),
    folder: Option<ReportFolder>,
    target: Option<&dyn Target>,
) -> Report {
    report.took_ms = millis(recorder.elapsed());
    if report.verdict != Verdict::Skipped {
        report.spent = spent::so_far(report.took_ms);
    }
    let mut words = format!("`{}` {}", report.scenario, report.verdict);
    // The summary has all other reasons, but leaves out skipped runs if there are many.
    if let (Verdict::Skipped, Some(reason)) = (report.verdict, &report.reason) {
        words += &format!(": {reason}");
    }
    recorder.record(TimelineEventKind::RunEnded, None, words);
    report.again = folder.as_ref().and_then(ReportFolder::repeat_command);
    if let Some(reason) = report.reason.clone()
        && report.all(finding::RunFindingKind::Cause).next().is_none()
    {
        report
            .findings
            .insert(0, finding::RunFindingKind::Cause.with(reason));
    }
    hide::in_report(recorder.secrets(), &mut report);
    if let Some(folder) = folder {
        folder
            .save(&mut report, (recorder, allocations), target)
            .await;
    }
    report
}

#[cfg(test)]
mod tests;
