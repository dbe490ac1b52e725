//! Checks on the clients themselves which tasks of a job run, and how often each has started.

use std::collections::BTreeMap;
use std::fmt;
use std::time::{Duration, UNIX_EPOCH};

use async_trait::async_trait;
use regex::{Regex, escape};
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::cause;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::counted;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, ClientTask};
use serde::Serialize;

use super::evidence::{Grounds, first_hand};
use super::look::done_if;
use super::{Condition, CountBound, Probe, log};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::pick::AgentSelector;
use crate::step::StepContext;

/// Each check starts Nomad's program once on each client.
const INTERVAL: Duration = Duration::from_millis(500);
/// How many tasks a message describes.
const DESCRIBED_MAX: usize = 8;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "client_tasks",
    about: "this many tasks of the job have a process or a container on these clients. It asks no server, so it \
            also works in an outage, and on a client that is cut off. It needs a local cluster of real Nomad",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("on", ArgumentType::Agents, "which clients"),
        ArgumentSyntax::optional(
            "task",
            ArgumentType::Text,
            "only the tasks with this name, of which the clients must know one",
        ),
        ArgumentSyntax::required(
            "running",
            ArgumentType::ExactCount { from: 0 },
            "how many run",
        ),
        ArgumentSyntax::optional(
            "starts",
            ArgumentType::Count,
            "how often each has started on its client, including the starts in allocations that it has replaced there",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::ClientTasks(ClientTasks {
            on: AgentSelector::of(args.word("on")),
            job: args.text("job"),
            task: args.opt_text("task"),
            running: CountBound::required(args, "running"),
            starts: args.opt_size("starts"),
        })
    },
};

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ClientTasks {
    on: AgentSelector,
    pub(crate) job: String,
    task: Option<String>,
    running: CountBound,
    starts: Option<usize>,
}

/// The tasks with one name, in the allocations with one name, on one client.
#[derive(Default)]
struct Tally {
    running: usize,
    /// It is only counted if the step asks for it.
    starts: usize,
    /// Why the newest of them does not run, unless it does.
    reason: Option<String>,
}

/// By their description in messages.
type Tallies = BTreeMap<String, Tally>;

impl fmt::Display for ClientTasks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.running.counted("task"))?;
        if let Some(task) = &self.task {
            write!(f, " `{task}`")?;
        }
        write!(f, " of `{}` running on {}", self.job, self.on)?;
        if let Some(starts) = self.starts {
            write!(f, " after {} each", counted(starts, "start"))?;
        }
        Ok(())
    }
}

impl ClientTasks {
    /// The error says why the answer is unknown.
    async fn tally(
        &self,
        context: &StepContext<'_>,
        client: &AgentName,
    ) -> Result<Tallies, String> {
        if !context.target.runs_tasks(client) {
            return Err(format!("`{client}` is not a client"));
        }
        let target = context
            .target
            .local()
            .map_err(|error| with_causes(&error))?;
        let tasks = target.client_tasks(client).await;
        let tasks = match tasks.map_err(|error| with_causes(&error))? {
            Some(tasks) => tasks,
            None if self.starts.is_none() && self.task.is_none() => Vec::new(),
            None => return Err(format!("`{client}` is down, so its state cannot be read")),
        };

        let mut tallies = Tallies::new();
        for task in self.select(&tasks, context.agents.namespace()) {
            let name = format!("`{}` of `{}` on `{client}`", task.name, task.alloc_name);
            let Some(is_running) = task.is_running else {
                return Err(format!(
                    "{name} has a driver without a process or a container"
                ));
            };
            let mut starts = 0;
            if self.starts.is_some() {
                starts = count_starts(context, client, task).await.ok_or_else(|| {
                    format!("the starts of {name} are unknown: Nomad keeps ten events, and the log lacks the others")
                })?;
            }
            let tally = tallies.entry(name).or_default();
            tally.running += usize::from(is_running);
            tally.starts += starts;
            tally.reason = why_not_running(task);
        }
        Ok(tallies)
    }

    /// Returns the oldest first. Leaves out what has ended with a purged job of the same ID, e.g. in an earlier run.
    fn select<'t>(&self, tasks: &'t [ClientTask], namespace: &str) -> Vec<&'t ClientTask> {
        let mut selected = Vec::from_iter(tasks);
        selected.sort_by_key(|task| task.alloc_create_time);
        selected.retain(|task| {
            task.namespace == namespace && [&task.job_id, &task.parent_job_id].contains(&&self.job)
        });

        let mut newest = BTreeMap::new();
        for task in &selected {
            let index = newest.entry(task.job_id.clone()).or_default();
            *index = task.job_create_index.max(*index);
        }
        selected.retain(|task| {
            task.is_running == Some(true) || task.job_create_index == newest[&task.job_id]
        });

        if let Some(name) = &self.task {
            selected.retain(|task| task.name == *name);
        }
        selected
    }

    fn judge(&self, tallies: &Tallies) -> PollOutcome<String> {
        if tallies.is_empty() {
            let is_about_a_task = self.task.is_some() || self.starts.unwrap_or(0) > 0;
            let seen = "there is no such task".to_owned();
            return done_if(self.running.allows(0) && !is_about_a_task, seen);
        }
        let running: usize = tallies.values().map(|tally| tally.running).sum();
        let has_other_starts = |tally: &Tally| self.starts.is_some_and(|n| n != tally.starts);
        let is_true = self.running.allows(running) && !tallies.values().any(has_other_starts);

        let mut wrong_first = Vec::from_iter(tallies);
        wrong_first.sort_by_key(|(_, tally)| !has_other_starts(tally));
        let mut parts = Vec::new();
        for (name, tally) in wrong_first.into_iter().take(DESCRIBED_MAX) {
            let state = match tally.running {
                0 => "does not run",
                _ => "runs",
            };
            let mut part = match self.starts {
                Some(_) => format!("{name} {state} after {}", counted(tally.starts, "start")),
                None => format!("{name} {state}"),
            };
            if let (0, Some(reason)) = (tally.running, &tally.reason) {
                part.push_str(&format!(" ({reason})"));
            }
            parts.push(part);
        }
        if tallies.len() > DESCRIBED_MAX {
            parts.push(format!("and {} more", tallies.len() - DESCRIBED_MAX));
        }
        done_if(is_true, format!("{running} running: {}", parts.join(", ")))
    }
}

fn why_not_running(task: &ClientTask) -> Option<String> {
    if task.is_running == Some(true) || task.events.is_empty() {
        return None;
    }
    let recent = cause::since_last_start(&task.events);
    let cause = cause::of_task(&task.events).map(|cause| cause.event);
    let why = match cause.or(cause::ending(recent).end).or(recent.last()) {
        Some(event) => event.display_message.trim(),
        None => "the client has no event of its end, as after a reboot",
    };
    Some(why.to_owned())
}

/// Nomad's own counter of restarts misses the start after a reboot, and includes attempts that have failed.
async fn count_starts(
    context: &StepContext<'_>,
    client: &AgentName,
    task: &ClientTask,
) -> Option<usize> {
    let first_event = task.events.first();
    if first_event.is_none_or(|event| event.event_type == "Received") {
        return Some(starts_in_events(task));
    }
    let log = context.target.logs(client, log::LINES).await.ok()?;
    starts_in_log(task, &log)
}

fn starts_in_events(task: &ClientTask) -> usize {
    let events = task.events.iter();
    events.filter(|event| event.event_type == "Started").count()
}

/// Returns `None` if the log begins after the allocation, or has no task events.
fn starts_in_log(task: &ClientTask, log: &str) -> Option<usize> {
    let created = UNIX_EPOCH + Duration::from_nanos(task.alloc_create_time.unsigned_abs());
    if log::time_at(log, 0) > created {
        return None;
    }

    // The fields of a line, as text or as JSON.
    let (alloc, name) = (escape(&task.alloc_id), escape(&task.name));
    let fields = format!(r#"alloc_id\W+{alloc}.*\btask(?:=|":)"?{name}"?[ ,]"?type\W+(\w+)"#);
    let fields = Regex::new(&fields).ok()?;
    let events = fields.captures_iter(log);
    let types = Vec::from_iter(events.map(|event| event.extract::<1>().1[0]));

    let starts = types.iter().filter(|name| **name == "Started").count();
    (types.first() == Some(&"Received") && starts >= starts_in_events(task)).then_some(starts)
}

#[async_trait]
impl Probe for ClientTasks {
    async fn look(&self, context: &StepContext<'_>, _: &AgentDirectory) -> PollOutcome<String> {
        let mut tallies = Tallies::new();
        for client in self.on.names() {
            match self.tally(context, client).await {
                Ok(of_client) => tallies.extend(of_client),
                Err(why) => return PollOutcome::Silent(why),
            }
        }
        self.judge(&tallies)
    }

    async fn evidence(&self, _: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        first_hand()
    }

    fn jobs(&self) -> Vec<&str> {
        Vec::from_iter(self.on.job().into_iter().chain([self.job.as_str()]))
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::RealNomad, Capability::ClientState]
    }

    fn patience(&self) -> Duration {
        super::PATIENCE_WITH_CLIENTS
    }

    fn asks_servers(&self) -> bool {
        self.on.asks_servers()
    }

    fn interval_min(&self) -> Duration {
        INTERVAL
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn probe(running: usize, starts: Option<usize>, task: Option<&str>) -> ClientTasks {
        ClientTasks {
            on: AgentSelector::Last,
            job: "web".to_owned(),
            task: task.map(str::to_owned),
            running: running.into(),
            starts,
        }
    }

    #[test]
    fn only_tasks_of_the_job_and_its_children_count() {
        let task = |name: &str, namespace: &str, job: &str, index, is_running| ClientTask {
            name: name.to_owned(),
            namespace: namespace.to_owned(),
            job_id: job.to_owned(),
            parent_job_id: job.split_once('/').unwrap_or_default().0.to_owned(),
            job_create_index: index,
            is_running: Some(is_running),
            ..ClientTask::default()
        };
        let tasks = [
            task("own", "shop", "web", 5, false),
            task("child", "shop", "web/dispatch-1", 9, false),
            task("still running", "shop", "web", 2, true),
            task("purged", "shop", "web", 2, false),
            task("other namespace", "default", "web", 7, true),
            task("other job", "shop", "web-2", 7, true),
        ];
        let selected = probe(0, None, None).select(&tasks, "shop");
        let names = Vec::from_iter(selected.iter().map(|task| &task.name));
        assert_eq!(names, ["own", "child", "still running"]);
        assert_eq!(probe(0, None, Some("own")).select(&tasks, "shop").len(), 1);
    }

    #[test]
    fn nothing_is_true_of_a_task_that_is_not_there() {
        let is_true =
            |probe: ClientTasks| matches!(probe.judge(&Tallies::new()), PollOutcome::Done(_));
        assert!(is_true(probe(0, None, None)));
        assert!(!is_true(probe(0, Some(1), None)));
        assert!(!is_true(probe(0, None, Some("misspelt"))));
    }

    #[test]
    fn only_an_event_since_the_last_start_explains_a_task_that_does_not_run() {
        let reason = |types: &[&str]| {
            let mut task = ClientTask::default();
            for (time, kind) in types.iter().enumerate() {
                let event = json!({ "Type": kind, "DisplayMessage": kind, "Time": time });
                task.events.push(serde_json::from_value(event).unwrap());
            }
            why_not_running(&task).unwrap()
        };
        assert_eq!(
            reason(&["Started", "Terminated", "Restarting"]),
            "Terminated"
        );
        assert_eq!(reason(&["Driver Failure", "Started", "Killed"]), "Killed");
        assert!(reason(&["Terminated", "Started"]).ends_with("after a reboot"));
    }

    #[test]
    fn starts_are_counted_only_in_a_log_that_has_them_all() {
        let task = ClientTask {
            name: "t".to_owned(),
            alloc_id: "a1".to_owned(),
            alloc_create_time: 5_000_000_000,
            ..ClientTask::default()
        };
        let events = r#"Task event: alloc_id=a1 task=t type=Received msg="Task received by client"
            Task event: alloc_id=a1 task=t type=Started msg="Task started by client"
            Task event: alloc_id=a1 task=t2 type=Started msg="Task started by client"
            Task event: alloc_id=b2 task=t type=Started msg="Task started by client"
            {"@message":"Task event","alloc_id":"a1","failed":false,"task":"t","type":"Started"}"#;
        let count = |second, lines| {
            let log = format!("1970-01-01T00:00:0{second}.000Z [INFO]  agent: first\n{lines}");
            starts_in_log(&task, &log)
        };
        assert_eq!(count(1, events), Some(2));
        assert_eq!(count(9, events), None);
        assert_eq!(count(1, ""), None);
    }
}
