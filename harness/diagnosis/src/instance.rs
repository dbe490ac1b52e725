//! One allocation together with its job's file, and the facts about it that a failure shows.

use rehearse_job::adapt::{JobSettingPath, JobSourceMap, NETWORK_TASK, is_stand_in};
use rehearse_job::json::{tasks, text};
use rehearse_nomad::client::cause;
use rehearse_nomad::escape;
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_scenario::report::allocations::{ReportedAllocation, ReportedTask};
use serde_json::Value;

use crate::inspect::Inspection;
use crate::{Group, RunObservations};

/// How many lines of a task's output a message has. The page has more.
const LAST_WORDS: usize = 3;

pub(crate) struct Instance<'s> {
    pub(crate) seen: &'s RunObservations,
    pub(crate) group: &'s Group<'s>,
    pub(crate) alloc: &'s ReportedAllocation,
}

pub(crate) struct InstanceTask<'s> {
    pub(crate) name: &'s str,
    pub(crate) spot: JobSettingPath,
    pub(crate) written: &'s Value,
    pub(crate) seen: &'s ReportedTask,
}

impl<'s> Instance<'s> {
    pub(crate) fn tasks(&self) -> impl Iterator<Item = InstanceTask<'s>> {
        let own =
            tasks(self.group.written(self.alloc)).filter(|(_, task)| task["Name"] != NETWORK_TASK);
        own.filter_map(|(setting_path, written)| {
            let name = text(written, "Name");
            Some(InstanceTask {
                name,
                spot: setting_path,
                written,
                seen: self.alloc.tasks.get(name)?,
            })
        })
    }

    pub(crate) fn title(&self, task: &InstanceTask<'_>) -> String {
        self.group.task_title(self.alloc, task.name)
    }

    pub(crate) fn outline(&self) -> &'s JobSourceMap {
        &self.group.version(self.alloc).lines.outline
    }

    pub(crate) fn place(&self, setting_path: &JobSettingPath) -> &'s str {
        self.outline().place(setting_path)
    }

    pub(crate) fn inspection(&self) -> Option<&'s Inspection> {
        self.seen.inspections.get(&self.alloc.id)
    }

    /// Ends a finding with the places at which a task has the first of these texts that occurs.
    pub(crate) fn naming_lines(&self, finding: RunFinding, texts: &[&str]) -> RunFinding {
        for text in texts {
            let found: Vec<&str> = self
                .tasks()
                .flat_map(|task| self.outline().search(&task.spot.with_text(text)))
                .take(2)
                .collect();
            if !found.is_empty() {
                let end = format!(" ({})", found.join(", "));
                return finding.followed_by(end).at_all(found);
            }
        }
        finding
    }

    /// Returns the last words of each task. With `with_facts`, all else that was seen comes first.
    pub(crate) fn details(&self, with_facts: bool) -> Vec<RunFinding> {
        let mut details = Vec::new();
        if with_facts {
            for fact in self.facts() {
                details.push(RunFindingKind::Seen.with(fact).about(self.job()));
            }
        }
        details.extend(self.output(None));
        details
    }

    /// Returns the last words of each task, without the last line of the one that the cause has `quoted`.
    pub(crate) fn output(&self, quoted: Option<&str>) -> Vec<RunFinding> {
        let mut findings = Vec::new();
        // What a stand-in prints says nothing about the job.
        for task in self.tasks().filter(|task| !is_stand_in(task.written)) {
            let before = cause::before_last_line(task.seen.output.as_deref().unwrap_or_default());
            let mut lines = Vec::from_iter(before.iter().map(|line| line.trim()));
            lines.extend(task.seen.last_line());
            lines.dedup();
            lines.drain(..lines.len().saturating_sub(LAST_WORDS));
            if quoted == Some(task.name) {
                // Each attempt of a task prints the same.
                lines.retain(|line| Some(*line) != task.seen.last_line());
            }
            for line in lines {
                let text = format!("{}: {line}", task.name);
                findings.push(RunFindingKind::Output.with(text).about(self.job()));
            }
        }
        findings
    }

    pub(crate) fn job(&self) -> RunFindingSubject {
        RunFindingSubject::Job(self.group.job.id.clone())
    }

    /// Returns whether it has checks, and passes all of them when this program tries them.
    pub(crate) fn passes_checks(&self) -> bool {
        self.inspection().is_some_and(|inspection| {
            let answers = &inspection.answers;
            !answers.is_empty() && answers.iter().all(|answer| answer.refusal.is_none())
        })
    }

    /// Returns the state of each task, and the result of each check. They blame nothing.
    pub(crate) fn facts(&self) -> Vec<String> {
        let mut facts = Vec::new();
        for task in self.tasks() {
            let name = task.name;
            let mut state = match (task.seen.lives().len(), task.seen.is_running()) {
                (0, _) => "has not started".to_owned(),
                (1, true) => "runs".to_owned(),
                (1, false) => "has ended".to_owned(),
                (starts, _) => format!("was started {starts} times"),
            };
            let event = task.seen.missing_data().or(task.seen.recent_event());
            if let Some(event) = event.filter(|_| !task.seen.is_running()) {
                state += &format!(" ({})", escape::words(&event.message));
            }
            let open = match self
                .inspection()
                .and_then(|inspection| inspection.listeners.get(name))
            {
                Some(open) if open.is_empty() => "; no port is open in its network".to_owned(),
                Some(open) => format!(
                    "; open in its network: {}",
                    Vec::from_iter(open.iter().map(ToString::to_string)).join(", ")
                ),
                None => String::new(),
            };
            facts.push(format!("task `{name}` {state}{open}"));
        }
        let Some(inspection) = self.inspection() else {
            return facts;
        };
        for answer in &inspection.answers {
            let result = answer.summary();
            facts.push(format!(
                "{}, at port {} (`{}`): {result}",
                answer.subject, answer.ports.1, answer.label
            ));
        }
        facts
    }
}
