//! Tasks that ended when they should not have, or did not end when they should have.

use std::time::Duration;

use rehearse_job::adapt::{JobSettingPath, NETWORK_TASK, queries};
use rehearse_job::{DEFAULT_KILL_TIMEOUT_NANOS, GroupSetting, is_poststop};
use rehearse_nomad::client::cause::EventOfTask as _;
use rehearse_nomad::client::types::{ClientStatus, DeploymentStatus};
use rehearse_nomad::finding::RunFinding;
use rehearse_scenario::failure_kind::StepFailureKind;
use rehearse_scenario::report::allocations::{
    ReportedAllocation, ReportedTaskEvent, RestartReason, TaskAttempt,
};

use crate::symptom::JobSymptom;

use crate::instance::Instance;
use crate::requests::{Incident, RequestFailureCause, Weight};
use crate::{Diagnosis, Group, RunObservations, fixable, problem, seconds};

/// Restarts that begin within this time of each other count as one event.
const TOGETHER_MS: f64 = 10_000.0;

/// One start of a task in an allocation.
struct Attempt<'s> {
    alloc: &'s ReportedAllocation,
    task: &'s str,
    life: TaskAttempt<'s>,
}

/// Returns each start of the group's tasks, the oldest first, without those that a fault of their client has ended.
fn attempts<'s>(seen: &RunObservations, group: &Group<'s>) -> Vec<Attempt<'s>> {
    let mut all = Vec::new();
    for &alloc in &group.allocations {
        let struck = seen.struck_ms(alloc);
        let is_struck = |life: &TaskAttempt<'_>| {
            struck.is_some_and(|at| life.end.is_none_or(|end| end.at_ms >= at))
        };
        for (name, task) in alloc.tasks.iter().filter(|(name, _)| *name != NETWORK_TASK) {
            let own = task.lives().into_iter().filter(|life| !is_struck(life));
            all.extend(own.map(|life| Attempt {
                alloc,
                task: name,
                life,
            }));
        }
    }
    all.sort_by(|a, b| a.life.start.at_ms.total_cmp(&b.life.start.at_ms));
    all
}

/// Returns the crashes and restarts of a group.
pub(crate) fn incidents(seen: &RunObservations, group: &Group<'_>) -> Vec<Incident> {
    let mut found = Vec::new();
    for Attempt { alloc, task, life } in attempts(seen, group) {
        let Some(end) = life.end else { continue };
        let again = alloc.tasks[task]
            .lives()
            .iter()
            .map(|life| life.start.at_ms)
            .find(|start| *start > end.at_ms);
        let time = (
            life.request.unwrap_or(end).at_ms,
            again.or(group.next_start(alloc, end.at_ms)),
        );
        let instance = Instance { seen, group, alloc };
        if life.has_crashed {
            let crash = describe_crash(&instance, task, life.start, end);
            let weight = weigh_crash(&instance, task, end);
            found.push(
                Incident::new(group, RequestFailureCause::Crash, time, crash, weight)
                    .with_details(instance.output(Some(task))),
            );
        } else if let Some(request) = life.request.filter(|request| {
            request
                .restart_reason()
                .is_some_and(|reason| reason != RestartReason::User)
        }) {
            let (restart, weight) = describe_restart(&instance, task, request);
            found.push(Incident::new(
                group,
                RequestFailureCause::Restart,
                time,
                restart,
                weight,
            ));
        }
    }
    found
}

/// Describes the first crash of an instance.
pub(crate) fn first_crash(instance: &Instance<'_>) -> Option<RunFinding> {
    instance.alloc.tasks.iter().find_map(|(name, task)| {
        let life = task.lives().into_iter().find(|life| life.has_crashed)?;
        Some(describe_crash(instance, name, life.start, life.end?))
    })
}

/// Returns whether a program has crashed after it had become healthy, although nothing was done to it in between.
pub(crate) fn has_ended_by_itself(alloc: &ReportedAllocation) -> bool {
    alloc.tasks.iter().any(|(name, task)| {
        let lives = task.lives();
        lives.first().is_some_and(|life| {
            life.has_crashed
                && life.end.is_some_and(|end| {
                    alloc.healthy_ms.is_some_and(|at| at < end.at_ms)
                        && !was_signalled(alloc, name, end)
                })
        })
    })
}

fn was_restarted_near(alloc: &ReportedAllocation, at_ms: f64) -> bool {
    let mut events = alloc.events();
    events.any(|event| event.is_restart() && (event.at_ms - at_ms).abs() < TOGETHER_MS)
}

/// A task may crash until what it needs has started, or when that is gone. Then the requests decide.
fn weigh_crash(instance: &Instance<'_>, task: &str, end: &ReportedTaskEvent) -> Weight {
    let Instance { seen, group, alloc } = instance;
    let is_before_faults = seen.hits.iter().all(|hit| hit.at_ms > end.at_ms);
    let has_job_failed = seen.has_failed_for(&group.job.id);

    let fails = if !group.job.is_service() {
        // A batch job may need several attempts.
        let has_succeeded = |other: &ReportedAllocation| {
            other.name == alloc.name && other.status == ClientStatus::Complete
        };
        !group.iter().any(has_succeeded)
    } else if is_poststop(group.version(alloc).task(group.name, task)) {
        // The new version may be the one that mends it.
        let is_newest = !group.job.has_next() || group.is_updated(alloc);
        is_newest && is_before_faults
    } else if let Some(healthy_ms) = alloc.healthy_ms {
        // A crash before it became healthy was part of its start. A later one fails, unless something else explains it.
        let is_excused = || !has_job_failed && misses_single(instance, task, end.at_ms);
        healthy_ms < end.at_ms && is_before_faults && !is_excused()
    } else {
        has_job_failed || was_signalled(alloc, task, end)
    };
    if fails { Weight::Fails } else { Weight::Warns }
}

/// Returns whether Nomad had just stopped the only instance of another task that this one may need.
fn misses_single(Instance { seen, group, .. }: &Instance<'_>, task: &str, at_ms: f64) -> bool {
    for other in seen.groups() {
        let may_be_needed = other.job.id == group.job.id || group.job.needs.contains(&other.job.id);
        if !may_be_needed || !other.job.is_single(other.name) {
            continue;
        }
        for attempt in attempts(seen, &other) {
            let is_same = other.title() == group.title() && attempt.task == task;
            if !is_same
                && let Some(stop) = attempt.life.request
                && stop.at_ms <= at_ms
            {
                let next_start = other.next_start(attempt.alloc, stop.at_ms);
                if next_start.is_none_or(|start| at_ms < start + TOGETHER_MS) {
                    return true;
                }
            }
        }
    }
    false
}

fn was_signalled(alloc: &ReportedAllocation, task: &str, end: &ReportedTaskEvent) -> bool {
    const SIGNAL_MS: f64 = 3_000.0;
    let mut events = alloc.tasks[task].events.iter();
    events.any(|event| event.kind == "Signaling" && (event.at_ms - end.at_ms).abs() < SIGNAL_MS)
}

/// Returns why a task that was told of a changed template goes on with the old values.
pub(crate) fn failed_reload(group: &Group<'_>) -> Option<RunFinding> {
    let alloc = group.allocations.last()?;
    let (version, name) = (group.version(alloc), &alloc.name);
    let mut all = queries::of_job(&version.job);
    all.retain(|query| query.group == group.name && query.reloads());
    all.iter().find_map(|query| {
        let task = alloc
            .tasks
            .get(query.task["Name"].as_str()?)
            .filter(|task| task.is_running())?;
        let event = task.recent_event().filter(|event| event.at_ms > 0.0)?;
        let outline = &version.lines.outline;
        match event.kind.as_str() {
            "Task hook failed" if query.template.change_mode == "script" => {
                let why = rehearse_nomad::escape::words(&event.message);
                let place = outline.place(&query.block.join("change_script.command"));
                Some(problem(format!("the `change_script` of `{name}` fails: {why}")).naming(place))
            }
            "Signaling" | "Task hook message" => {
                let text = format!("`{name}` was told to reload, but {}", queries::STALE_MOUNT);
                let place = outline.place(&query.stale_mount()?);
                Some(fixable(text, "mount its directory", place))
            }
            _ => None,
        }
    })
}

fn describe_crash(
    instance: &Instance<'_>,
    task: &str,
    start: &ReportedTaskEvent,
    end: &ReportedTaskEvent,
) -> RunFinding {
    let Instance { group, alloc, .. } = instance;
    let title = group.task_title(alloc, task);
    let after = seconds(end.at_ms - start.at_ms);
    let last = alloc.tasks[task].last_line();
    let output = last.map_or(String::new(), |line| format!(": `{line}`"));
    if end.is_out_of_memory() {
        let place = group.place(alloc, &GroupSetting::Memory(task.to_owned()));
        let text = format!(
            "{title} was killed {after} after its start, because it needed more than its `memory`"
        );
        return problem(text).naming(place).followed_by(output);
    }
    let text = format!(
        "{title} exited with {}, {after} after its start{output}",
        end.detail("exit_code")
    );
    let clue = why_ended(instance, task, end);
    let has_clue = clue.is_some();
    let crash = with_clue(problem(text), clue);
    match alloc
        .healthy_ms
        .filter(|at| *at < end.at_ms && *at > start.at_ms && group.is_updated(alloc))
    {
        Some(healthy) => {
            let place = group.place(alloc, &GroupSetting::MinHealthyTime);
            crash.at(place).followed_by(format!(
                ". Nomad had called it healthy after {} (`min_healthy_time`, {place}), so it did not revert",
                seconds(healthy - start.at_ms),
            ))
        }
        None if has_clue => crash,
        None => {
            let place = group.place(alloc, &GroupSetting::Task(task.to_owned()));
            crash
                .at(place)
                .followed_by(format!(" (task `{task}`, {place})"))
        }
    }
}

/// Returns the setting that has to do with the end of a program.
fn why_ended(instance: &Instance<'_>, task: &str, end: &ReportedTaskEvent) -> Option<RunFinding> {
    let Instance { group, alloc, .. } = instance;
    let setting_path = group.task_spot(task);
    if was_signalled(alloc, task, end) {
        let place = instance.place(&setting_path.with_text("change_signal"));
        return Some(problem("a template had just sent it its `change_signal`").naming(place));
    }
    if end.detail("exit_code") != "0" {
        return instance.clue(task);
    }
    if group.version(alloc).task(group.name, task)["Lifecycle"]["Sidecar"] == true {
        let place = instance.place(&setting_path.join("lifecycle.sidecar"));
        return Some(problem(format!("a `sidecar` ({place}) must keep running")).at(place));
    }
    let place = instance.place(&setting_path.join("config.args"));
    let text = format!("the task of a service ({place}) must keep running in the foreground");
    let remedy = "work that ends needs a `lifecycle` or `type = \"batch\"`";
    let ended = problem(text).at(place).with_remedy(", and ", remedy);
    Some(ended.naming(instance.place(&JobSettingPath::new("", "type"))))
}

fn describe_restart(
    instance: &Instance<'_>,
    task: &str,
    request: &ReportedTaskEvent,
) -> (RunFinding, Weight) {
    let Instance { seen, group, alloc } = instance;
    let restarted = group
        .iter()
        .filter(|other| was_restarted_near(other, request.at_ms))
        .count();
    let is_all = restarted > 1 && restarted >= group.running_at(request.at_ms).count();
    let which = if is_all {
        format!("all {restarted} instances of {} at once", group.title())
    } else {
        group.task_title(alloc, task)
    };
    if request.restart_reason() == Some(RestartReason::Template) {
        let place = group.place(alloc, &GroupSetting::Template(task.to_owned()));
        let text = format!("a template ({place}) changed and restarted {which}");
        let remedy = "reload with `change_mode = \"signal\"`, or give it a long `splay`";
        let weight = if is_all { Weight::Warns } else { Weight::None };
        return (problem(text).at(place).with_remedy(": ", remedy), weight);
    }

    let place = instance.check_restart_place();
    let text = format!("Nomad restarted {which} ({place}): {}", request.message);
    let is_reported_as_cause =
        seen.has_waited_for(&group.job.id) && instance.restarted_while_starting().is_some();
    let weight = if is_reported_as_cause {
        Weight::None
    } else {
        Weight::Warns
    };
    (problem(text).at(place), weight)
}

/// Returns a warning if a task has ignored its signal to end.
pub(crate) fn killed_at_timeout(seen: &RunObservations, group: &Group<'_>) -> Option<Diagnosis> {
    let all = attempts(seen, group);
    all.iter()
        .filter(|attempt| !group.is_from_before_change(attempt.alloc))
        .find_map(|attempt| ignored_signal(group, attempt))
}

fn ignored_signal(group: &Group<'_>, attempt: &Attempt<'_>) -> Option<Diagnosis> {
    let &Attempt {
        alloc,
        task,
        ref life,
    } = attempt;
    let end = life.request.and(life.end)?;
    let written = group.version(alloc).task(group.name, task);
    let signal = written["KillSignal"]
        .as_str()
        .filter(|name| !name.is_empty());
    if !end.is_sigkill() || signal == Some("SIGKILL") || end.is_out_of_memory() {
        return None;
    }
    let place = group.place(alloc, &GroupSetting::KillTimeout(task.to_owned()));
    let text = format!(
        "{} did not end on {}, so Nomad killed it after {:?} (`kill_timeout`, {place}), with whatever it was doing",
        group.task_title(alloc, task),
        signal.unwrap_or("its signal to stop"),
        Duration::from_nanos(
            written["KillTimeout"]
                .as_u64()
                .unwrap_or(DEFAULT_KILL_TIMEOUT_NANOS)
        ),
    );
    let remedy = "let the program end on that signal, or set `kill_signal`";
    Some(Diagnosis::new(
        &group.job.id,
        problem(text).at(place).with_remedy(": ", remedy),
        false,
    ))
}

/// Returns a warning if a changed job has a `poststart` task whose end was not seen. It may fail later.
pub(crate) fn unfinished_poststart(seen: &RunObservations, group: &Group<'_>) -> Option<Diagnosis> {
    let mut updated = group.iter().filter(|alloc| group.is_updated(alloc));
    let alloc = updated.next().filter(|_| group.job.old_version.is_some())?;
    let instance = Instance { seen, group, alloc };
    let task = instance.tasks().find(|task| {
        let lifecycle = &task.written["Lifecycle"];
        let is_running = task.seen.last_life().is_some_and(|life| life.end.is_none());
        lifecycle["Hook"] == "poststart" && lifecycle["Sidecar"] != true && is_running
    })?;
    let text = format!(
        "{} had not ended when the run did, so its exit code is unknown",
        instance.title(&task)
    );
    let remedy = "if it should keep running, set `sidecar = true`";
    let warning = fixable(text, remedy, instance.place(&task.spot.join("lifecycle")));
    Some(Diagnosis::new(&group.job.id, warning, false))
}

/// Returns the rollouts that have failed. After `auto_revert`, the job's last deployment is a successful one.
pub(crate) fn failed_deployments(seen: &RunObservations) -> Vec<Diagnosis> {
    let mut found = Vec::new();
    for job in &seen.jobs {
        let id = &job.id;
        let Some(first_version) = seen.versions_of(id).min() else {
            continue;
        };
        let Some(failed) = seen.deployments.iter().find(|deployment| {
            deployment.job_id == *id
                && deployment.status == DeploymentStatus::Failed
                && deployment.job_version > first_version
        }) else {
            continue;
        };
        let text = format!(
            "the rollout of `{id}` failed: {}",
            failed.status_description
        );
        found.push(Diagnosis {
            kind: StepFailureKind::GivenUp,
            symptom: Some(JobSymptom::FailedDeployment),
            ..Diagnosis::new(id, problem(text), true)
        });
    }
    found
}

/// Continues a finding with a clue, if there is one.
fn with_clue(mut finding: RunFinding, clue: Option<RunFinding>) -> RunFinding {
    let Some(clue) = clue else { return finding };
    finding.text += &format!("; {}", clue.text);
    finding.remedy = finding.remedy.or(clue.remedy);
    finding.at_all(clue.places)
}
