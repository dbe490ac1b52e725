//! Times in which a group had no instance, or in which an instance was replaced.

use rehearse_job::adapt::JobSettingPath;
use rehearse_job::json::{field_texts, group_and_tasks, list};
use rehearse_job::{GroupSetting, JobKind, ScenarioJob};
use rehearse_nomad::client::cause;
use rehearse_nomad::client::types::{ClientStatus, EvalStatus};
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::remedy::UserOption;
use rehearse_scenario::report::allocations::ReportedAllocation;
use rehearse_scenario::workload::ServiceLoadResult;
use serde_json::Value;

use crate::JobStandard;
use crate::symptom::JobSymptom;

use crate::instance::Instance;
use crate::requests::{Incident, LATE_MS, RequestFailureCause, Weight};
use crate::{Diagnosis, Group, RunObservations, fixable, problem, seconds};

impl<'s> Group<'s> {
    /// Returns the allocations that ran, and were meant to, at a time.
    pub(crate) fn running_at(&self, at_ms: f64) -> impl Iterator<Item = &'s ReportedAllocation> {
        self.iter().filter(move |alloc| {
            let end = alloc.stop_ms.or(alloc.ended_ms());
            alloc.started_ms().is_some_and(|start| start <= at_ms)
                && end.is_none_or(|end| end > at_ms)
        })
    }

    /// Returns whether all instances were stopped at about this time, and no new one was healthy before the last stop.
    fn stops_as_a_whole(&self, at_ms: f64, together_ms: f64) -> bool {
        let end_ms = at_ms + together_ms;
        let stops = self.iter().filter_map(|alloc| alloc.stop_ms);
        let last_stop_ms = stops.filter(|stop| *stop <= end_ms).fold(at_ms, f64::max);
        self.running_at(end_ms).all(|alloc| {
            let is_new = alloc.created_ms > at_ms - together_ms;
            is_new && alloc.healthy_ms.is_none_or(|at| at > last_stop_ms)
        })
    }

    fn starts_ms(&self) -> impl Iterator<Item = f64> {
        self.iter().filter_map(ReportedAllocation::started_ms)
    }

    /// Returns when another allocation, or this one again, first started after a time.
    pub(crate) fn next_start(&self, alloc: &ReportedAllocation, after_ms: f64) -> Option<f64> {
        let own = alloc.lives().map(|life| life.start.at_ms);
        self.starts_ms()
            .chain(own)
            .filter(|start| *start > after_ms)
            .reduce(f64::min)
    }
}

/// Returns the stops, starts and outages of a group.
pub(crate) fn incidents(seen: &RunObservations, group: &Group<'_>) -> Vec<Incident> {
    if !group.job.is_service() {
        return Vec::new();
    }

    let mut found = Vec::new();
    for &alloc in &group.allocations {
        let instance = Instance { seen, group, alloc };
        if let Some(at) = seen.struck_ms(alloc) {
            if group.running_at(at).all(|other| other.node == alloc.node) {
                found.push(outage(&instance, at, &format!("`{}` was lost", alloc.node)));
            }
        } else if let Some(at) = alloc.stop_ms
            // The scheduler also stops a failed allocation when it replaces it.
            && alloc.status != ClientStatus::Failed
        {
            if group.stops_as_a_whole(at, seen.together_ms) {
                let is_drained = seen
                    .hits
                    .iter()
                    .any(|hit| hit.node == alloc.node && hit.at_ms <= at);
                if is_drained {
                    found.push(outage(
                        &instance,
                        at,
                        &format!("`{}` was drained", alloc.node),
                    ));
                } else if seen
                    .versions_of(&alloc.job)
                    .any(|version| version > alloc.version)
                {
                    found.push(outage(&instance, at, "it was updated"));
                }
            }
            found.push(stop(group, alloc, at));
        }
        if let Some(at) = alloc.started_ms() {
            found.extend(start(group, alloc, at));
        }
    }
    found
}

/// Returns the ways in which a start can lose requests: those from a proxy, and those that are sent directly.
fn start(group: &Group<'_>, alloc: &ReportedAllocation, at_ms: f64) -> [Incident; 2] {
    let (name, place) = (&alloc.name, group.place(alloc, &GroupSetting::Service));
    let time = (at_ms, alloc.healthy_ms.or(Some(at_ms + LATE_MS)));
    let text = format!(
        "`{name}` got requests before it was ready. Nomad lists a service ({place}) as soon as its task starts, whatever its check says"
    );
    let from_proxy = problem(text)
        .at(place)
        .with_remedy(": ", "let the proxy check or retry");
    let text = format!("`{name}` looked healthy before it was ready");
    let remedy = format!("give its service ({place}) a `check` that passes only when requests do");
    let direct = problem(text).at(place).with_remedy(": ", remedy);
    [
        Incident::new(
            group,
            RequestFailureCause::Start,
            time,
            from_proxy,
            Weight::None,
        )
        .of(alloc),
        Incident::new(
            group,
            RequestFailureCause::EarlyCheck,
            time,
            direct,
            Weight::None,
        )
        .of(alloc),
    ]
}

/// Returns the times in which Nomad relied on a new instance that did not answer yet.
pub(crate) fn healthy_too_early(
    seen: &RunObservations,
    group: &Group<'_>,
    sent: &ServiceLoadResult,
) -> Vec<Incident> {
    let mut incidents = Vec::new();
    for alloc in &group.allocations {
        if let Some(started) = alloc.started_ms()
            && let Some(healthy) = alloc.healthy_ms
            && let Some(&ready) = sent.ready_ms.get(&alloc.id)
            && started > sent.began_ms
            && ready > healthy + seen.together_ms
        {
            let text = format!(
                "`{}` first responded {} after its start, but Nomad had called it healthy after {}, and stopped the next one",
                alloc.name,
                seconds(ready - started),
                seconds(healthy - started),
            );
            let remedy = "give its service a `check`, with `health_check = \"checks\"`";
            let place = group.place(alloc, &GroupSetting::HealthCheck);
            let (time, why) = ((healthy, Some(ready)), fixable(text, remedy, place));
            incidents.push(Incident::new(
                group,
                RequestFailureCause::Outage,
                time,
                why,
                Weight::None,
            ));
        }
    }
    incidents
}

fn all_on_one_node(instance: &Instance<'_>, count: usize, when: &str) -> RunFinding {
    let Instance { group, alloc, .. } = instance;
    let title = group.title();
    let lines = &group.version(alloc).lines;

    let mut place = group.place(alloc, &GroupSetting::Affinity);
    let remedy = if lines.has(group.name, &GroupSetting::Affinity) {
        format!("replace the `affinity` ({place}) by a `spread`")
    } else if lines.has(group.name, &GroupSetting::Constraint) {
        place = group.place(alloc, &GroupSetting::Constraint);
        format!("replace the `constraint` ({place}) by a `spread`")
    } else {
        format!("add a `spread` to the group ({place})")
    };
    let text =
        format!("all {count} instances of {title} were on one node, so none responded when {when}");
    problem(text).at(place).with_remedy(": ", remedy)
}

/// Describes a time without any instance, which began when `alloc` was lost or stopped.
fn outage(instance: &Instance<'_>, at_ms: f64, when: &str) -> Incident {
    let Instance { seen, group, alloc } = instance;
    let (title, version, last) = (group.title(), group.version(alloc), group.job.last());
    let before: Vec<_> = group.running_at(at_ms - seen.together_ms).collect();
    let is_hit = seen.hits.iter().any(|hit| hit.node == alloc.node);
    let has_moved = group
        .iter()
        .any(|other| other.node != alloc.node && other.created_ms > at_ms - seen.together_ms);
    let finding = if is_hit
        && !has_moved
        && version.lines.has(group.name, &GroupSetting::HostVolume)
    {
        let place = group.place(alloc, &GroupSetting::HostVolume);
        let text = format!(
            "{title} ran nowhere when {when}, because only that client has its host volume"
        );
        problem(text).naming(place)
    } else if !is_hit && last.group(group.name).is_null() {
        let mut names = field_texts(&last.job, "TaskGroups", "Name");
        let added = names.find(|name| version.group(name).is_null());
        let text = format!(
            "the new version has no group {title}, so Nomad stopped its allocations without a rolling update"
        );
        problem(text).naming(
            last.lines
                .outline
                .place(&JobSettingPath::new(added.unwrap_or_default(), "")),
        )
    } else if group.job.is_single(group.name) {
        only_instance(instance, when, is_hit, has_moved)
    } else if group.job.runs_alone(group.name) {
        let text = format!("{title} runs on only one client here, so none responded when {when}");
        problem(text).with_remedy(
            ": ",
            format!("to test it on several, raise {}", UserOption::Clients),
        )
    } else if is_hit && before.iter().all(|other| other.node == alloc.node) {
        all_on_one_node(instance, before.len(), when)
    } else {
        let migrate =
            [group.name, ""].map(|owner| JobSettingPath::new(owner, "migrate.max_parallel"));
        let migrate = migrate
            .iter()
            .find(|setting_path| is_hit && version.lines.outline.has(setting_path));
        let place = match migrate {
            Some(setting_path) => version.lines.outline.place(setting_path),
            None => last.lines.of(group.name, &GroupSetting::MaxParallel),
        };
        let text = format!("Nomad stopped all instances of {title} at once when {when}");
        fixable(text, "lower `max_parallel`", place)
    };
    let end = group.next_start(alloc, at_ms);
    let is_cause = seen.has_failed_for(&group.job.id)
        && is_hit
        && !has_moved
        && !seen.may_be_away(group.job, group.name);
    let weight = if is_cause {
        Weight::Fails
    } else if seen.standard == JobStandard::JobFile && before.len() > 1 {
        // Its requests may have been excused, because a single instance that it needs was away, too.
        Weight::Warns
    } else {
        Weight::None
    };
    Incident::new(
        group,
        RequestFailureCause::Outage,
        (at_ms, end),
        finding,
        weight,
    )
}

fn only_instance(instance: &Instance<'_>, when: &str, is_hit: bool, has_moved: bool) -> RunFinding {
    let Instance { group, alloc, .. } = instance;
    let (title, lines) = (group.title(), &group.version(alloc).lines);
    if is_hit && !has_moved && lines.has(group.name, &GroupSetting::Constraint) {
        let text = format!(
            "{title} ran nowhere when {when}, because its `constraint` allows no other client"
        );
        return problem(text).naming(group.place(alloc, &GroupSetting::Constraint));
    }
    let place = group.place(alloc, &GroupSetting::Count);
    let text =
        format!("{title} has one instance (`count`, {place}), so none responded when {when}");
    let or = if is_hit { "" } else { ", or use a `canary`" };
    let mut volumes = list(group.written(alloc), "Tasks")
        .iter()
        .flat_map(rehearse_job::adapt::writable_volumes);
    let remedy = if volumes.next().is_some() || lines.has(group.name, &GroupSetting::HostVolume) {
        "it has a volume, so let its users retry".to_owned()
    } else {
        format!("if it keeps no data, run two or more{or}")
    };
    problem(text).at(place).with_remedy(": ", remedy)
}

fn has_shutdown_delay(group_or_task: &Value) -> bool {
    group_or_task["ShutdownDelay"].as_u64().unwrap_or(0) > 0
}

fn stop(group: &Group<'_>, alloc: &ReportedAllocation, at_ms: f64) -> Incident {
    let written = group.version(alloc).group(group.name);
    let (name, place) = (
        &alloc.name,
        group.place(alloc, &GroupSetting::ShutdownDelay),
    );
    let tasks = list(written, "Tasks");
    let cut_short = alloc.tasks.iter().find_map(|(task, seen)| {
        let end = seen.lives().last()?.end?;
        (task != rehearse_job::adapt::NETWORK_TASK && end.is_sigkill()).then_some(task)
    });
    let mut cause = RequestFailureCause::DelayedStop;
    let finding = if let Some(task) = cut_short
        && (has_shutdown_delay(written)
            || has_shutdown_delay(group.version(alloc).task(group.name, task)))
    {
        let killed = format!("`{name}` was killed while it still worked on requests");
        if group.version(alloc).task(group.name, task)["KillSignal"] == "SIGKILL" {
            let signal = group.task_spot(task).join("kill_signal");
            let place = group.version(alloc).lines.outline.place(&signal);
            fixable(killed, "give it a `kill_signal` that it can handle", place)
        } else {
            let timeout = group.place(alloc, &GroupSetting::KillTimeout(task.clone()));
            let remedy = format!("raise its `kill_timeout` ({timeout}) or its `shutdown_delay`");
            let killed = problem(killed).at(timeout);
            killed.with_remedy(": ", remedy).naming(place)
        }
    } else if has_shutdown_delay(written)
        || tasks.iter().any(has_shutdown_delay)
            && tasks
                .iter()
                .all(|task| has_shutdown_delay(task) || list(task, "Services").is_empty())
    {
        let text = format!("`{name}` still got requests when it ended");
        fixable(text, "raise its `shutdown_delay`", place)
    } else {
        cause = RequestFailureCause::Stop;
        let text =
            format!("`{name}` ended while it still got requests, as it will in every deployment");
        let remedy = "add `shutdown_delay = \"10s\"` to its group";
        fixable(text, remedy, place)
    };
    let time = (at_ms, alloc.ended_ms().or(Some(at_ms)));
    if group.is_from_before_change(alloc) {
        let text = format!(
            "the old version of {} loses requests when it stops",
            group.title()
        );
        return Incident::new(group, cause, time, problem(text), Weight::None)
            .of(alloc)
            .excused();
    }
    Incident::new(group, cause, time, finding, Weight::None).of(alloc)
}

/// Returns why the scheduler finds no node for some jobs.
pub(crate) fn unplaced(seen: &RunObservations) -> impl Iterator<Item = Diagnosis> {
    seen.jobs.iter().filter_map(|job| {
        let mut evaluations = seen
            .evaluations
            .iter()
            .filter(|evaluation| evaluation.job_id == job.id);
        let failed = evaluations
            .clone()
            .filter(|evaluation| !evaluation.failed_tg_allocs.is_empty());
        let (group, why) = failed
            .max_by_key(|evaluation| evaluation.modify_index)?
            .failed_tg_allocs
            .iter()
            .find(|(group, _)| !seen.may_be_away(job, group))?;
        let runs_nowhere =
            job.kind == JobKind::System && seen.allocations.iter().all(|alloc| alloc.job != job.id);
        if !runs_nowhere && !evaluations.any(|evaluation| evaluation.status == EvalStatus::Blocked)
        {
            return None;
        }
        let why = cause::of_placement(why);
        let start = format!(
            "Nomad finds no node for another instance of `{}.{group}` (",
            job.id
        );
        let mut finding = limiting_settings(job, group, &why)
            .after(start)
            .followed_by(format!("): {why}"));
        if job.has_canary(group) && job.last().lines.has(group, &GroupSetting::HostVolume) {
            let remedy = format!(
                "If more clients have its host volume, name them with {}",
                UserOption::HostVolume
            );
            finding = finding.with_remedy(". ", remedy);
        }
        Some(Diagnosis::new(&job.id, finding, true).showing(JobSymptom::Unplaced))
    })
}

/// Returns the settings that ask for what the scheduler lacks. It names that only in a text.
pub(crate) fn limiting_settings(job: &ScenarioJob, group: &str, why: &str) -> RunFinding {
    const SETTINGS: [(&str, &str); 10] = [
        ("node.unique", "constraint"),
        ("port", "static"),
        ("memory", "memory"),
        ("cpu", "cpu"),
        ("disk", "size"),
        ("device", "device"),
        ("distinct_hosts", "distinct_hosts"),
        ("distinct_property", "distinct_property"),
        ("", "canary"),
        ("", "count"),
    ];
    let lines = &job.last().lines;
    let owners: Vec<JobSettingPath> = group_and_tasks(job.last().group(group))
        .map(|(setting_path, _)| setting_path)
        .chain([JobSettingPath::default()])
        .collect();
    let (mut found, mut places) = (Vec::new(), Vec::new());
    for (_, setting) in SETTINGS.iter().filter(|(word, _)| why.contains(word)) {
        if let Some(place) = lines.outline.first_in(&owners, setting) {
            found.push(format!("`{setting}`, {place}"));
            places.push(place);
        }
    }
    if found.is_empty() {
        let place = lines.of(group, &GroupSetting::Count);
        return problem(place).at(place);
    }
    problem(found.join("; ")).at_all(places)
}
