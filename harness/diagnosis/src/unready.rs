//! Why an instance does not become healthy, or does not answer: follows its start from the client to the check.

use std::net::SocketAddr;

use rehearse_job::adapt::JobSettingPath;
use rehearse_job::healthy_deadline;
use rehearse_job::json::{blocks, services, strings, text, unknown_port};
use rehearse_job::stage::TaskStage;
use rehearse_nomad::client::types::ClientStatus;
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::timeline::millis;
use rehearse_scenario::failure_kind::StepFailureKind;
use rehearse_scenario::probe::http::{GetError, HttpProbeFailure};
use rehearse_scenario::report::allocations::ReportedTaskEvent;
use serde_json::Value;

use crate::symptom::JobSymptom;

use crate::inspect::{CheckResponse, Inspection};
use crate::instance::{Instance, InstanceTask};
use crate::{Diagnosis, Group, ReportedAllocation, RunObservations, crashes, problem, seconds};

/// The ports of Nomad, Consul and its name server, which are open on every client.
const AGENT_PORTS: [u16; 13] = [
    53, 4646, 4647, 4648, 8200, 8300, 8301, 8302, 8500, 8501, 8502, 8503, 8600,
];

/// Explains the instance of a group that has been in trouble for the longest time.
pub(crate) fn explain(seen: &RunObservations, group: &Group<'_>) -> Option<Diagnosis> {
    let alloc = group
        .troubled(seen)
        .or_else(|| ended_although_healthy(seen, group))?;
    let instance = Instance { seen, group, alloc };
    let replaces_crashed = |other: &ReportedAllocation| {
        let is_same = (&other.name, other.version) == (&alloc.name, alloc.version);
        is_same && other.id != alloc.id && other.has_crashed()
    };
    let has_failed = |other: &ReportedAllocation| {
        let may_have_ended_wait = other.job == alloc.job || !seen.dropped.contains_key(&alloc.job);
        let is_reported =
            other.cause_kind().is_some() && other.healthy_ms.or(other.stop_ms).is_none();
        let is_given_up = other.is_unhealthy || other.status == ClientStatus::Failed;
        may_have_ended_wait && (is_reported || is_given_up || replaces_crashed(other))
    };
    let (finding, kind) = if let Some(why) = instance.cannot_run() {
        (why, StepFailureKind::CannotRun)
    } else if alloc.has_crashed() && !group.runs_main_tasks(alloc) {
        // `crashes` explains it.
        return None;
    } else if !alloc.is_unhealthy && seen.allocations.iter().any(has_failed) {
        // The run has ended because of another instance, while this one was still starting.
        return None;
    } else {
        instance.not_healthy()
    };
    Some(Diagnosis {
        kind,
        details: instance.details(kind.load_can_explain()),
        symptom: Some(JobSymptom::Unready(group.name.to_owned())),
        ..Diagnosis::new(&group.job.id, finding, true)
    })
}

/// Returns an instance of a service's newest version that its leader has ended. Nomad may call it healthy during its
/// `shutdown_delay`, and replaces it at once, so a wait can pass.
fn ended_although_healthy<'s>(
    seen: &RunObservations,
    group: &Group<'s>,
) -> Option<&'s ReportedAllocation> {
    let newest = group.iter().map(|alloc| alloc.version).max()?;
    group.iter().find(|alloc| {
        group.job.is_service()
            && alloc.version == newest
            && seen.struck_ms(alloc).is_none()
            && Instance { seen, group, alloc }.ended_by_leader().is_some()
    })
}

/// Says which ports without a check were not asked, and warns if the program listens on another one.
pub(crate) fn closed_ports(seen: &RunObservations, group: &Group<'_>) -> Option<Diagnosis> {
    let alloc = group
        .iter()
        .rfind(|alloc| seen.inspections.contains_key(&alloc.id))?;
    let instance = Instance { seen, group, alloc };
    let inspection = instance.inspection()?;
    let (answer, job) = (inspection.closed.first()?, &group.job.id);
    if inspection.answers.is_empty()
        && let Some(why) = instance.wrong_address(answer)
    {
        let why = why.after(format!(
            "`{}` has no check, and accepts no TCP: ",
            alloc.name
        ));
        return Some(Diagnosis::new(job, why, false));
    }
    let text = format!(
        "port `{}` of {} has no check and accepts no TCP, so it was not asked",
        answer.label,
        group.title()
    );
    Some(Diagnosis::note(
        job,
        rehearse_nomad::finding::RunFindingKind::NotTested.with(text),
    ))
}

impl Instance<'_> {
    /// Returns why it is not healthy yet, for a run that ends before Nomad has decided.
    pub(crate) fn why_unready(&self) -> RunFinding {
        let reported = self.cannot_run().or_else(|| crashes::first_crash(self));
        reported.unwrap_or_else(|| self.not_healthy().0)
    }

    fn cannot_run(&self) -> Option<RunFinding> {
        self.start_error()
            .or_else(|| self.missing_data())
            .or_else(|| self.ended_by_leader())
    }

    fn failed_check(&self, answer: &CheckResponse) -> RunFinding {
        let text = format!(
            "`{}` fails {}: {}",
            self.alloc.name,
            answer.subject,
            answer.summary()
        );
        problem(text).naming(self.place(&answer.spot))
    }

    fn start_error(&self) -> Option<RunFinding> {
        self.tasks().find_map(|task| {
            let event = task.seen.start_error()?;
            let places = self.places_of_start_error(&task, event);
            let title = self.title(&task);
            let why = rehearse_nomad::escape::words(&event.message);
            let text = format!("{title} cannot start ({}): {why}", places.join(", "));
            Some(problem(text).at_all(places))
        })
    }

    fn places_of_start_error(
        &self,
        task: &InstanceTask<'_>,
        event: &ReportedTaskEvent,
    ) -> Vec<&str> {
        // The driver's message also names the image.
        if task.stage() == TaskStage::Prepared
            && unknown_port(self.group.written(self.alloc), task.written).is_some()
        {
            return vec![self.place(&task.spot.join("config.ports"))];
        }
        if let Some(place) = self.template_line(task, &event.message, false) {
            return vec![place];
        }
        if let Some((_, places)) = self.line_named_in(&event.message, &task.spot) {
            return places;
        }

        let setting = match event.kind.as_str() {
            "Failed Artifact Download" => "artifact",
            "Driver Failure" | "Failed Validation" => "config",
            // Nomad names the part that has failed only in its text.
            _ if event.message.to_lowercase().contains("template") => "template",
            _ if event.message.to_lowercase().contains("vault") => "vault",
            _ => "",
        };
        vec![self.place(&task.spot.join(setting))]
    }

    fn ended_by_leader(&self) -> Option<RunFinding> {
        if !self.alloc.has_event("Leader Task Dead") {
            return None;
        }
        let leader = self.tasks().find(|task| {
            task.written["Leader"] == true
                && task
                    .seen
                    .last_life()
                    .is_some_and(|life| life.request.is_none() && !life.has_crashed)
        })?;
        let text = format!(
            "Nomad stopped all tasks when {} ended, because it is their `leader`",
            self.title(&leader)
        );
        Some(problem(text).naming(self.place(&leader.spot.join("leader"))))
    }

    /// Returns a main task that has never started.
    fn unstarted_task(&self) -> Option<InstanceTask<'_>> {
        let mut tasks = self.tasks();
        tasks.find(|task| task.written["Lifecycle"].is_null() && task.seen.lives().is_empty())
    }

    fn waits_for_prestart(&self) -> Option<RunFinding> {
        let blocking = self.tasks().find(|task| {
            task.written["Lifecycle"]["Hook"] == "prestart"
                && task.written["Lifecycle"]["Sidecar"] != true
                && task
                    .seen
                    .last_life()
                    .is_some_and(|life| life.end.is_none() || life.request.is_some())
        });
        let (title, blocking) = (self.title(&self.unstarted_task()?), blocking?);
        let why = format!(
            "{title} never started, because the prestart task `{}` has not ended",
            blocking.name
        );
        Some(problem(why).naming(self.place(&blocking.spot.join("lifecycle"))))
    }

    fn not_healthy(&self) -> (RunFinding, StepFailureKind) {
        let name = &self.alloc.name;
        if let Some(why) = self.waits_for_prestart() {
            return (why, StepFailureKind::CannotRun);
        }
        if let Some(why) = self.restarted_while_starting() {
            return (why, StepFailureKind::GivenUp);
        }
        if let Some(explained) = self.first_wrong_answer().or_else(|| self.given_up()) {
            return explained;
        }
        let why = match self.inspection().and_then(Inspection::first_refused) {
            Some(answer) => self.failed_check(answer),
            None => problem(format!("`{name}` did not become healthy")),
        };
        (why, StepFailureKind::TooLate)
    }

    pub(crate) fn first_wrong_answer(&self) -> Option<(RunFinding, StepFailureKind)> {
        self.inspection()?.answers.iter().find_map(|answer| {
            let (why, kind) = self.wrong_answer(answer)?;
            let start = format!("`{}` fails {}: ", self.alloc.name, answer.subject);
            Some((why.after(start), kind))
        })
    }

    fn wrong_answer(&self, answer: &CheckResponse) -> Option<(RunFinding, StepFailureKind)> {
        let place = |setting: &str| self.place(&answer.spot.join(setting));
        let Some(refusal) = &answer.refusal else {
            let (timeout_ms, _) = answer
                .limits_ms
                .filter(|(timeout_ms, _)| answer.took_ms > *timeout_ms)?;
            let why = format!(
                "the response takes {:.0} ms, and its `timeout` is {timeout_ms:.0} ms",
                answer.took_ms
            );
            return Some((
                problem(why).naming(place("timeout")),
                StepFailureKind::TooLate,
            ));
        };
        let refused = problem(answer.summary());
        Some(match (refusal, refusal.status()) {
            (_, Some(500..)) => (refused.naming(place("path")), StepFailureKind::NoAnswer),
            (_, Some(_)) => (refused.naming(place("path")), StepFailureKind::WrongAnswer),
            (HttpProbeFailure::Error(GetError::Connect(_)), _) => {
                (self.wrong_address(answer)?, StepFailureKind::CannotRun)
            }
            (HttpProbeFailure::Error(GetError::TimedOut(_)), _) => {
                (refused.naming(place("timeout")), StepFailureKind::NoAnswer)
            }
            _ => (
                refused.naming(self.place(&answer.spot)),
                StepFailureKind::WrongAnswer,
            ),
        })
    }

    /// Compares where a port leads with where the programs listen.
    fn wrong_address(&self, answer: &CheckResponse) -> Option<RunFinding> {
        let inspection = self.inspection()?;
        let (label, (outer, inner)) = (&answer.label, answer.ports);
        let port = self.place(&JobSettingPath::new(
            self.group.name,
            &format!("network.port.{label}.to"),
        ));
        let is_published = self.tasks().any(|task| publishes(task.written, label));
        for task in self.tasks() {
            if is_published && !publishes(task.written, label) {
                continue;
            }
            let Some(listeners) = inspection.listeners.get(task.name) else {
                continue;
            };
            let is_mapped = task.written["Driver"] == "docker"
                && task.written["Config"]["network_mode"] != "host";
            let mut open: Vec<SocketAddr> = listeners.clone();
            // The client's network also has the ports of other jobs.
            open.retain(|address| {
                is_mapped
                    || [outer, inner].contains(&address.port())
                    || !AGENT_PORTS.contains(&address.port())
                        && !self.seen.may_be_assigned(address.port())
            });
            open.sort();
            let wanted = if is_mapped { inner } else { outer };
            if let Some(address) = open.iter().find(|address| address.port() == wanted) {
                if !address.ip().is_loopback() {
                    continue;
                }
                let texts = [&address.to_string(), &address.ip().to_string(), "localhost"];
                let why = problem(format!("the program listens only on {address}"));
                return Some(
                    self.naming_lines(why, &texts)
                        .followed_by(", which nothing outside of its own network reaches")
                        .with_remedy(": ", "let it listen on 0.0.0.0"),
                );
            }
            let Some(first) = open
                .iter()
                .min_by_key(|address| (address.port() != inner, address.ip().is_loopback()))
            else {
                continue;
            };
            let leads = if is_mapped {
                format!("leads to port {inner} of the container")
            } else {
                format!("is port {outer} of the client, where `to` maps nothing")
            };
            let other_port = inspection
                .answers
                .iter()
                .any(|other| other.refusal.is_none());
            let mut places = vec![port];
            if other_port {
                places.push(self.place(&answer.spot.join("port")));
            }
            let why = format!(
                "port `{label}` ({}) {leads}, but the program listens on {}",
                places.join(", asked in "),
                Vec::from_iter(open.iter().map(ToString::to_string)).join(", ")
            );
            let (number, variable) = (first.port().to_string(), format!("NOMAD_HOST_PORT_{label}"));
            return Some(self.naming_lines(problem(why).at_all(places), &[&number, &variable]));
        }
        None
    }

    /// Names the setting by which Nomad has stopped waiting for the instance.
    fn given_up(&self) -> Option<(RunFinding, StepFailureKind)> {
        let (name, written) = (&self.alloc.name, self.group.written(self.alloc));
        let checks: Vec<_> = services(written)
            .flat_map(|(setting_path, service)| {
                blocks(service, &setting_path, "Checks", "check")
                    .into_iter()
                    .chain([(setting_path, service)])
            })
            .collect();
        let (inspection, deadline_ms) = (self.inspection()?, millis(healthy_deadline(written)));
        // The check of a task that has not started fails for that reason.
        let has_started = self.alloc.started_ms().is_some() && self.unstarted_task().is_none();
        if self.alloc.healthy_ms.is_some() || !has_started {
            return None;
        }
        // Without a port to ask, no connection was made.
        let (responds, accepts) = if inspection.answers.is_empty() {
            ("has started", "has started")
        } else {
            ("responds", "accepts connections")
        };
        let rare = inspection.answers.iter().find(|answer| {
            answer
                .limits_ms
                .is_some_and(|(_, interval_ms)| 2.0 * interval_ms > deadline_ms)
        });
        let refused = inspection.first_refused();
        let state = match (refused, rare, inspection.failing_checks.first()) {
            (None, Some(rare), _) => {
                let place = self.place(&rare.spot.join("interval"));
                let why =
                    format!("it responds, but its check runs too seldom (`interval`, {place})");
                problem(why).at(place)
            }
            (None, None, Some(output)) => {
                let (setting_path, check) = checks
                    .iter()
                    .min_by_key(|(_, check)| matches!(text(check, "Type"), "" | "http" | "tcp"))?;
                let why = problem(format!("`{name}` {accepts}, but its check"))
                    .naming(self.place(&setting_path.join("command")))
                    .followed_by(format!(" fails: {output}").trim_end_matches([':', ' ']));
                let kind = if check["Type"] == "script" {
                    StepFailureKind::WrongAnswer
                } else {
                    StepFailureKind::GivenUp
                };
                return Some((why, kind));
            }
            (None, None, None) => problem(format!(
                "it {responds}, but was not healthy for its whole `min_healthy_time`"
            ))
            .naming(self.update_place("min_healthy_time")),
            (
                Some(CheckResponse {
                    subject,
                    spot: setting_path,
                    ..
                }),
                ..,
            ) => {
                let why = format!("it does not listen yet for TCP, which {subject} needs");
                problem(why).naming(self.place(setting_path))
            }
        };
        let (deadline, place) = (seconds(deadline_ms), self.update_place("healthy_deadline"));
        let why = format!(
            "Nomad gave up on `{name}` at its `healthy_deadline` of {deadline} ({place}): {}",
            state.text
        );
        let why = problem(why).at(place).at_all(state.places);
        let is_overdue = self.alloc.has_event("Alloc Unhealthy");
        is_overdue.then_some((why, StepFailureKind::GivenUp))
    }

    fn update_place(&self, setting: &str) -> &str {
        let [of_group, of_job] =
            [self.group.name, ""].map(|owner| JobSettingPath::new(owner, "update").join(setting));
        self.place(
            if self.outline().has(&of_job) && !self.outline().has(&of_group) {
                &of_job
            } else {
                &of_group
            },
        )
    }
}

/// Returns whether a task lists the port in its `config.ports`.
fn publishes(task: &Value, label: &str) -> bool {
    strings(&task["Config"], "ports").contains(&label)
}
