//! Follows a job in Nomad's event stream: describes each change in one line, and knows how far the servers have come.

use std::collections::BTreeMap;

use rehearse_job::json::list;
use rehearse_nomad::client::cause;
use rehearse_nomad::client::types::{
    AllocStub, ClientStatus, Deployment, DeploymentStatus, EvalStatus, Evaluation, Job,
    JobRegistered,
};
use serde_json::Value;

const NONE_RUNS: &str = "none of its allocations is running";

/// What the servers have made of a registration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// They have placed all allocations, whose health now decides.
    Placed {
        /// Whether a deployment has succeeded.
        is_deployed: bool,
    },
    /// The deployment failed, or a group could not be placed.
    Failed,
    /// The canaries are healthy, and the user must promote them.
    WaitsForPromotion,
}

/// The state of a job, as known from the events so far.
#[derive(Debug, Default)]
pub struct JobProgress {
    version: u64,
    eval: String,
    /// The index of the registration: older events do not matter.
    since: u64,
    /// Number of allocations that the file asks for. For a system job, on each node.
    count: u32,
    /// Whether the user must report the health of allocations (`health_check = "manual"`).
    has_manual_health: bool,
    /// Number of bytes of the stream that were read.
    read: usize,
    /// Status of each evaluation, by ID.
    evals: BTreeMap<String, EvalStatus>,
    /// The allocations of this registration, by ID.
    allocs: BTreeMap<String, AllocStub>,
    deployment: Option<Deployment>,
    /// The last line about each object, by ID, so that none is repeated.
    lines: BTreeMap<String, String>,
    /// The last line about a task group that no node can run, or about something that failed.
    pub(super) cause: Option<String>,
    /// Whether a task group could not be placed.
    unplaced: bool,
    /// Whether existing allocations were added, because the registration started nothing.
    added_existing: bool,
}

impl JobProgress {
    /// Starts with the reply to a registration.
    pub fn of(job: &Job, reply: &JobRegistered) -> Self {
        let mut updates = job
            .task_groups
            .iter()
            .filter_map(|group| group.update.as_ref());
        Self {
            has_manual_health: updates.any(|update| update.health_check == "manual"),
            version: job.version,
            eval: reply.eval_id.clone(),
            since: reply.eval_create_index,
            count: job.task_groups.iter().map(|group| group.count).sum(),
            ..Self::default()
        }
    }

    /// Must be called before a new stream is read. It repeats the events of the last one, from the returned index.
    pub fn restart_stream(&mut self) -> u64 {
        self.read = 0;
        self.since
    }

    /// Returns whether the evaluation is complete and started nothing, and [`Self::add_existing`] was not called yet.
    pub fn has_started_nothing(&self) -> bool {
        let nothing = self.allocs.is_empty() && self.deployment.is_none();
        self.is_evaluated() && nothing && !self.unplaced && !self.added_existing
    }

    /// Adds the existing deployment and allocations of the job. Returns lines about them.
    pub fn add_existing(
        &mut self,
        deployment: Option<Deployment>,
        allocs: &[AllocStub],
    ) -> Vec<String> {
        self.added_existing = true;
        let mut lines = vec!["nothing was started: the same job is already registered".to_owned()];
        // After a successful deployment, an allocation may have failed since.
        if let Some(deployment) = deployment
            && deployment.job_version == self.version
            && deployment.status != DeploymentStatus::Successful
        {
            lines.push(self.deployment(deployment).1);
        }
        for alloc in allocs.iter().filter(|alloc| !alloc.is_told_to_stop()) {
            lines.push(self.allocation(alloc).1);
            self.allocs.insert(alloc.id.clone(), alloc.clone());
        }
        if self.allocs.is_empty() && self.count > 0 {
            lines.push(NONE_RUNS.to_owned());
            self.cause.get_or_insert_with(|| NONE_RUNS.to_owned());
        }
        lines
    }

    /// Reads the new events of a stream. `stream` is all data since its start. Returns lines about the changes.
    pub fn read(&mut self, stream: &[u8]) -> Vec<String> {
        let new = &stream[self.read..];
        // The last line may still be incomplete.
        let complete = new.iter().rposition(|b| *b == b'\n').map_or(0, |at| at + 1);
        self.read += complete;
        let text = String::from_utf8_lossy(&new[..complete]).into_owned();
        // If Nomad does not have the requested event yet, it starts with an older one, e.g. the purge of a job with
        // the same ID.
        let since = Some(self.since);
        let frames = text
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok())
            .filter(|frame: &Value| frame["Index"].as_u64() >= since);
        let events = frames.flat_map(|frame| list(&frame, "Events").to_vec());
        events.filter_map(|event| self.event(&event)).collect()
    }

    fn event(&mut self, event: &Value) -> Option<String> {
        let payload = &event["Payload"];
        let (key, line) = match event["Topic"].as_str()? {
            "Evaluation" => self.evaluation(parse(&payload["Evaluation"])?),
            "Allocation" => self.allocation(&parse(&payload["Allocation"])?),
            "Deployment" => self.deployment(parse(&payload["Deployment"])?),
            _ => return None,
        };
        let known = self.lines.insert(key, line.clone());
        (known.as_ref() != Some(&line)).then_some(line)
    }

    fn evaluation(&mut self, eval: Evaluation) -> (String, String) {
        let mut line = format!(
            "evaluation {} ({}): {}",
            short(&eval.id),
            eval.triggered_by,
            eval.status
        );
        for (group, why) in &eval.failed_tg_allocs {
            line.push_str(&format!(
                "; cannot place `{group}`: {}",
                cause::of_placement(why)
            ));
            self.unplaced |= eval.id == self.eval;
        }
        if eval.status == EvalStatus::Failed || !eval.failed_tg_allocs.is_empty() {
            self.cause = Some(line.clone());
        }
        self.evals.insert(eval.id.clone(), eval.status);
        (eval.id, line)
    }

    fn allocation(&mut self, alloc: &AllocStub) -> (String, String) {
        let mut line = format!("allocation {} {}", short(&alloc.id), alloc.name);
        if !alloc.node_name.is_empty() {
            line.push_str(&format!(" on {}", alloc.node_name));
        }
        line.push_str(&format!(": {}", alloc.client_status));
        if alloc.is_told_to_stop() && alloc.client_status == ClientStatus::Running {
            line.push_str(", stopping");
        }
        let health = alloc.deployment_status.as_ref().and_then(|s| s.healthy);
        match health {
            Some(true) if !alloc.is_told_to_stop() => line.push_str(", healthy"),
            Some(false) => line.push_str(", unhealthy"),
            _ => {}
        }
        line.extend(cause::of(alloc).map(|why| format!(": {why}")));
        if alloc.client_status == ClientStatus::Failed {
            self.cause = Some(line.clone());
        }
        // In the event stream, unlike in lists, allocations have no job version. Those that belong to this
        // registration were created after it, or its evaluation updated them in place.
        let is_new = alloc.create_index >= self.since;
        let was_updated = alloc.eval_id == self.eval && !alloc.is_told_to_stop();
        let counts = match self.allocs.get(&alloc.id) {
            // A new stream repeats older states.
            Some(known) => alloc.modify_index >= known.modify_index,
            None => is_new || was_updated,
        };
        if counts {
            self.allocs.insert(alloc.id.clone(), alloc.clone());
        }
        (alloc.id.clone(), line)
    }

    fn deployment(&mut self, deployment: Deployment) -> (String, String) {
        let line = format!(
            "deployment {} of version {}: {}",
            short(&deployment.id),
            deployment.job_version,
            deployment.status_description
        );
        let id = deployment.id.clone();
        if deployment.job_version == self.version {
            if matches!(
                deployment.status,
                DeploymentStatus::Failed | DeploymentStatus::Cancelled
            ) {
                self.cause.get_or_insert_with(|| line.clone());
            }
            self.deployment = Some(deployment);
        }
        (id, line)
    }

    fn is_evaluated(&self) -> bool {
        self.evals.get(&self.eval) == Some(&EvalStatus::Complete)
    }

    /// Returns the last state of the deployment and of all allocations that are not complete, to be appended to a
    /// message.
    pub fn last_seen(&self) -> Option<String> {
        let mut seen = Vec::new();
        if let Some(deployment) = &self.deployment {
            seen.push(deployment.status_description.as_str());
        }
        for (id, line) in &self.lines {
            if self
                .allocs
                .get(id)
                .is_some_and(|alloc| alloc.client_status != ClientStatus::Complete)
            {
                seen.push(line);
            }
        }
        if seen.is_empty() {
            return None;
        }
        Some(format!("; last seen: {}", seen.join("; ")))
    }

    /// Returns the last known state of each allocation that belongs to the registration.
    pub fn allocations(&self) -> Vec<AllocStub> {
        self.allocs.values().cloned().collect()
    }

    /// Returns `None` while the scheduler or the deployment is still at work.
    pub fn stage(&self) -> Option<Stage> {
        if !self.is_evaluated() || self.has_started_nothing() {
            return None;
        }
        if self.unplaced {
            return Some(Stage::Failed);
        }

        let Some(deployment) = &self.deployment else {
            if self.allocs.is_empty() && self.count > 0 {
                return Some(Stage::Failed);
            }
            return Some(Stage::Placed { is_deployed: false });
        };
        let has_placed_all = self.allocs.len() as u64 >= u64::from(self.count);
        match deployment.status {
            DeploymentStatus::Successful => Some(Stage::Placed { is_deployed: true }),
            DeploymentStatus::Failed | DeploymentStatus::Cancelled => Some(Stage::Failed),
            _ if waits_for_promotion(deployment) => Some(Stage::WaitsForPromotion),
            // The deployment waits for the user, but the new version is there.
            _ if self.has_manual_health && !has_canaries(deployment) && has_placed_all => {
                Some(Stage::Placed { is_deployed: false })
            }
            _ => None,
        }
    }
}

/// Returns whether the new version has only canaries, and the old one still runs.
pub fn has_canaries(deployment: &Deployment) -> bool {
    let mut groups = deployment.task_groups.values();
    groups.any(|group| group.desired_canaries > 0 && !group.promoted)
}

/// Returns whether all canaries are healthy and wait to be promoted.
fn waits_for_promotion(deployment: &Deployment) -> bool {
    let groups = deployment.task_groups.values();
    let mut with_canaries = groups.filter(|g| g.desired_canaries > 0);
    has_canaries(deployment)
        && with_canaries.all(|g| !g.promoted && g.healthy_allocs >= g.desired_canaries)
        && deployment
            .status_description
            .contains("requires manual promotion")
}

fn parse<T: serde::de::DeserializeOwned>(value: &Value) -> Option<T> {
    serde_json::from_value(without_nulls(value.clone())).ok()
}

/// Removes fields that are `null`: Go encodes empty lists and maps like this.
fn without_nulls(value: Value) -> Value {
    match value {
        Value::Object(fields) => fields
            .into_iter()
            .filter(|(_, inner)| !inner.is_null())
            .map(|(key, inner)| (key, without_nulls(inner)))
            .collect(),
        Value::Array(items) => items.into_iter().map(without_nulls).collect(),
        other => other,
    }
}

fn short(id: &str) -> &str {
    id.get(..8).unwrap_or(id)
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::client::types::{TaskGroup, UpdateStrategy};
    use serde_json::json;

    use super::*;

    fn progress(job_type: &str) -> JobProgress {
        let job = Job {
            job_type: job_type.to_owned(),
            ..Job::default()
        };
        let reply = JobRegistered {
            eval_id: "eval-0001".to_owned(),
            ..JobRegistered::default()
        };
        JobProgress::of(&job, &reply)
    }

    fn frame(topic: &str, payload: &Value) -> String {
        let event = json!({ "Topic": topic, "Payload": { topic: payload } });
        format!("{}\n", json!({ "Index": 1, "Events": [event] }))
    }

    fn evaluated() -> String {
        let eval =
            json!({ "ID": "eval-0001", "TriggeredBy": "job-register", "Status": "complete" });
        frame("Evaluation", &eval)
    }

    fn placed(status: &str) -> String {
        let alloc = json!({ "ID": "alloc-001", "Name": "a.g[0]", "DesiredStatus": "run", "ClientStatus": status, "TaskStates": null });
        frame("Allocation", &alloc)
    }

    #[test]
    fn each_change_is_described_once_and_incomplete_lines_are_read_later() {
        let mut progress = progress("service");
        let stream = format!(
            "{{}}\n{}{}{}",
            placed("pending"),
            placed("pending"),
            placed("running")
        );
        let bytes = stream.as_bytes();
        assert!(progress.read(&bytes[..20]).is_empty());
        let lines = progress.read(bytes);
        assert_eq!(
            lines,
            [
                "allocation alloc-00 a.g[0]: pending",
                "allocation alloc-00 a.g[0]: running"
            ]
        );
        assert!(progress.read(bytes).is_empty());
    }

    #[test]
    fn the_cause_is_the_last_line_about_a_failure() {
        let cause = |statuses: &[&str]| {
            let mut progress = progress("service");
            let stream: String = statuses.iter().map(|status| placed(status)).collect();
            progress.read((stream + &evaluated()).as_bytes());
            progress.cause
        };
        assert_eq!(cause(&["running"]), None);
        let line = cause(&["running", "failed"]).unwrap();
        assert!(
            line.starts_with("allocation ") && line.ends_with("failed"),
            "{line}"
        );
    }

    #[test]
    fn events_before_the_registration_are_ignored() {
        let reply = JobRegistered {
            eval_create_index: 1,
            ..JobRegistered::default()
        };
        let mut progress = JobProgress::of(&Job::default(), &reply);
        let older = evaluated().replace("\"Index\":1", "\"Index\":0");
        assert!(progress.read(older.as_bytes()).is_empty());
        let both = older + &evaluated();
        assert_eq!(progress.read(both.as_bytes()).len(), 1);
    }

    const PLACED: Option<Stage> = Some(Stage::Placed { is_deployed: false });

    fn statuses(progress: &JobProgress) -> Vec<String> {
        let allocs = progress.allocations().into_iter();
        allocs
            .map(|alloc| alloc.client_status.to_string())
            .collect()
    }

    #[test]
    fn a_repeated_event_does_not_bring_back_an_older_state() {
        let at = |index: u64, status: &str| {
            let alloc = json!({ "ID": "a", "ModifyIndex": index, "ClientStatus": status });
            frame("Allocation", &alloc)
        };
        let mut progress = progress("service");
        progress.read((at(1, "running") + &at(2, "pending")).as_bytes());
        progress.restart_stream();
        progress.read(at(1, "running").as_bytes());
        assert_eq!(statuses(&progress), ["pending"]);
    }

    /// A system job is updated to version 1. The allocation of version 0 is replaced, or updated in place. The
    /// payloads have no `JobVersion`, as from Nomad 1.1.2 and the simulator.
    #[test]
    fn an_update_waits_for_the_allocations_of_the_new_version() {
        let reply = JobRegistered {
            eval_id: "eval-0001".to_owned(),
            eval_create_index: 50,
            ..JobRegistered::default()
        };
        let job = Job {
            job_type: "system".to_owned(),
            version: 1,
            ..Job::default()
        };
        let alloc = |id: &str, made: u64, eval: &str, desired: &str, status: &str| {
            let alloc = json!({ "ID": id, "EvalID": eval, "CreateIndex": made, "DesiredStatus": desired, "ClientStatus": status });
            frame("Allocation", &alloc)
        };
        let placed = |status: &str| alloc("new", 51, "eval-0001", "run", status);
        let updated = |status: &str| alloc("old", 20, "eval-0001", "run", status);
        let old = alloc("old", 20, "eval-0000", "stop", "running");
        for (stream, status) in [
            (old.clone() + &placed("pending"), "pending"),
            (old + &placed("failed"), "failed"),
            (updated("pending"), "pending"),
        ] {
            let mut progress = JobProgress::of(&job, &reply);
            let stream = (stream.clone() + &evaluated()).replace("\"Index\":1", "\"Index\":51");
            progress.read(stream.as_bytes());
            assert_eq!(progress.stage(), PLACED, "{stream}");
            assert_eq!(statuses(&progress), [status], "{stream}");
        }
    }

    #[test]
    fn if_nothing_was_started_existing_allocations_decide() {
        let alloc = |status: &str, desired: &str| AllocStub {
            id: "alloc-001".to_owned(),
            client_status: status.to_owned().into(),
            desired_status: desired.to_owned().into(),
            ..AllocStub::default()
        };
        let deployment = |status: &str| Deployment {
            status: status.to_owned().into(),
            ..Deployment::default()
        };
        for (existing, deployed, stage, counted) in [
            (alloc("failed", "run"), None, PLACED, 1),
            (alloc("failed", "run"), Some("successful"), PLACED, 1),
            (alloc("running", "run"), Some("running"), None, 1),
            (alloc("failed", "stop"), None, Some(Stage::Failed), 0),
        ] {
            let mut progress = progress("service");
            progress.count = 1;
            progress.read(evaluated().as_bytes());
            assert!(progress.has_started_nothing());
            assert_eq!(progress.stage(), None);
            let lines = progress.add_existing(deployed.map(deployment), &[existing]);
            assert!(lines[0].starts_with("nothing was started"), "{lines:?}");
            assert_eq!(progress.stage(), stage, "{lines:?}");
            assert_eq!(progress.allocations().len(), counted, "{lines:?}");
        }
    }

    #[test]
    fn the_line_about_a_failed_allocation_has_the_cause() {
        let event =
            json!({ "Type": "Driver Failure", "Time": 1, "DisplayMessage": "no such file" });
        let tasks = json!({ "t": { "Events": [event], "Failed": true, "State": "dead" } });
        let alloc = json!({ "ID": "a", "DesiredStatus": "run", "ClientStatus": "failed", "TaskStates": tasks });
        let lines = progress("batch").read(frame("Allocation", &alloc).as_bytes());
        assert_eq!(lines, ["allocation a : failed: no such file"]);
    }

    #[test]
    fn a_job_runs_even_if_its_deployment_waits_for_the_user_to_report_its_health() {
        for (health_check, canaries, stage) in [
            ("manual", 0, PLACED),
            ("manual", 1, None),
            ("checks", 0, None),
        ] {
            let groups = json!({ "g": { "DesiredCanaries": canaries } });
            let deployment = json!({ "ID": "d", "Status": "running", "TaskGroups": groups });
            let update = UpdateStrategy {
                health_check: health_check.to_owned(),
                ..UpdateStrategy::default()
            };
            let group = TaskGroup {
                count: 1,
                update: Some(update),
                ..TaskGroup::default()
            };
            let job = Job {
                task_groups: vec![group],
                ..Job::default()
            };
            let reply = JobRegistered {
                eval_id: "eval-0001".to_owned(),
                ..JobRegistered::default()
            };
            let mut progress = JobProgress::of(&job, &reply);
            let deployed = frame("Deployment", &deployment) + &evaluated();
            progress.read(deployed.as_bytes());
            assert_eq!(progress.stage(), None, "nothing runs yet");
            progress.read((deployed + &placed("running")).as_bytes());
            assert_eq!(progress.stage(), stage, "{health_check} {canaries}");
        }
    }

    #[test]
    fn a_deployment_decides() {
        for (status, description, stage) in [
            ("running", "Deployment is running", None),
            (
                "running",
                "Deployment is running but requires manual promotion",
                Some(Stage::WaitsForPromotion),
            ),
            (
                "successful",
                "done",
                Some(Stage::Placed { is_deployed: true }),
            ),
            ("failed", "no", Some(Stage::Failed)),
        ] {
            let group = json!({ "DesiredCanaries": 1, "HealthyAllocs": 1 });
            let deployment = json!({ "ID": "d", "Status": status, "StatusDescription": description, "TaskGroups": { "g": group } });
            let mut progress = progress("service");
            let stream = format!("{}{}", frame("Deployment", &deployment), evaluated());
            progress.read(stream.as_bytes());
            assert_eq!(progress.stage(), stage, "{description}");
        }
    }
}
