//! What a run has changed through Nomad's API, and how to tell whether somebody else has changed it since.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::Path;

use rehearse_nomad::client::types::{DeploymentStatus, Eligibility, Job, Node};
use rehearse_nomad::client::{Api, ApiError, Query, segment};
use rehearse_nomad::spec::AgentName;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::fault::node::DRAIN_MARK;

/// The message of a client that drains itself (`client/drain.go`).
const SHUTDOWN_MARK: &str = "shutting down";
/// The events of a node for a new drain, and for a change of one in progress (`nomad/node_endpoint.go`).
const DRAIN_SET: &str = "Node drain strategy set";
const DRAIN_UPDATED: &str = "Node drain strategy updated";
/// The fields in which Nomad keeps the history of a job.
const HISTORY: [&str; 10] = [
    "Version",
    "VersionTag",
    "Stable",
    "Status",
    "StatusDescription",
    "SubmitTime",
    "CreateIndex",
    "ModifyIndex",
    "JobModifyIndex",
    "NomadTokenID",
];

/// What a run has yet to undo on a live cluster. The list has names and numbers, but not the content of any job.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct ChangesToUndo {
    /// A random word that is part of the names of the run's own jobs. Empty if the stored journal has none.
    pub run: String,
    pub namespace: String,
    pub(crate) jobs: BTreeMap<String, RegisteredJob>,
    pub(crate) nodes: BTreeMap<AgentName, OwnNode>,
    /// Whether jobs of the workload `writer` may exist.
    pub(crate) has_writer: bool,
    /// Only for the copy in a file: whether Nomad had the list, too. If it no longer does, somebody has healed.
    #[serde(default)]
    pub is_in_nomad: bool,
}

impl ChangesToUndo {
    pub fn new(run: &str, namespace: &str) -> Self {
        Self {
            run: run.to_owned(),
            namespace: namespace.to_owned(),
            ..Self::default()
        }
    }

    pub fn is_empty(&self) -> bool {
        self.jobs.is_empty() && self.nodes.is_empty() && !self.has_writer
    }

    /// Returns a line for each thing that `heal` would do.
    pub fn to_undo(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for agent in self.nodes.keys() {
            lines.push(format!("make the node of `{agent}` eligible"));
        }
        for (id, job) in &self.jobs {
            lines.push(match job.replaced {
                None => format!("remove the job `{id}`"),
                Some(_) => format!("register the job `{id}` as it was before the run"),
            });
        }
        if self.has_writer {
            lines.push("remove the jobs of the workload `writer`".to_owned());
        }
        lines
    }

    pub fn forget_jobs(&mut self) {
        self.jobs.clear();
        self.has_writer = false;
    }

    pub fn forget_nodes(&mut self) {
        self.nodes.clear();
    }

    pub fn read(file: &Path) -> io::Result<Option<Self>> {
        match std::fs::read(file) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            bytes => Ok(serde_json::from_slice(&bytes?)?),
        }
    }

    pub(super) fn save(&self, file: &Path) -> io::Result<()> {
        if !self.is_empty() {
            rehearse_nomad::files::replace(file, &json!(self).to_string())
        } else if file.exists() {
            std::fs::remove_file(file)
        } else {
            Ok(())
        }
    }
}

/// Identifies one state of a job.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Stamp {
    created: u64,
    pub(crate) version: u64,
    pub(crate) index: u64,
}

impl Stamp {
    /// Returns `None` if the job does not exist.
    pub(super) async fn read(api: &Api, id: &str) -> Result<Option<Self>, ApiError> {
        match api.job(id).await {
            Ok(job) => Ok(Some(Self::of(&job))),
            Err(error) if error.status() == Some(404) => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(super) fn of(job: &Job) -> Self {
        Self {
            created: job.create_index,
            version: job.version,
            index: job.job_modify_index,
        }
    }
}

/// A job that the run has registered.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct RegisteredJob {
    /// The version that was there before.
    pub(crate) replaced: Option<u64>,
    /// The job as the run left it.
    pub(super) left: Option<Stamp>,
    /// Whether a write has been sent since, whose result is not known.
    pub(super) is_being_written: bool,
}

impl RegisteredJob {
    /// Returns whether only the run, and Nomad itself, have made the job what it is `now`.
    pub(super) async fn is_ours(
        &self,
        api: &Api,
        id: &str,
        now: Option<Stamp>,
    ) -> Result<bool, ApiError> {
        let Some(now) = now else {
            return Ok(self.replaced.is_none() || self.is_being_written);
        };
        if self.left.is_some_and(|left| left.created != now.created) {
            return Ok(false);
        }
        let first_unknown =
            self.left.map_or(0, |left| left.version + 1) + u64::from(self.is_being_written);
        if now.version < first_unknown {
            return Ok(true);
        }
        let mut deployments = api.job_deployments(id).await?;
        deployments.retain(|deployment| deployment.status == DeploymentStatus::Failed);
        let failed = Vec::from_iter(deployments.iter().map(|deployment| deployment.job_version));
        let versions = versions(api, id).await?;
        Ok((first_unknown..=now.version)
            .all(|version| self.only_goes_back(version, &versions, &failed)))
    }

    /// Returns whether a version is the work of `auto_revert`, or of an undo that was cut short.
    fn only_goes_back(
        &self,
        version: u64,
        versions: &BTreeMap<u64, Value>,
        failed: &[u64],
    ) -> bool {
        let Some(job) = versions.get(&version) else {
            return false;
        };
        versions.range(..version).any(|(number, earlier)| {
            self.content(earlier) == self.content(job)
                && (self.replaced.is_none_or(|replaced| replaced == *number)
                    || failed.contains(&(version - 1)))
        })
    }

    fn content(&self, job: &Value) -> serde_json::Map<String, Value> {
        let mut fields = job.as_object().cloned().unwrap_or_default();
        fields.retain(|key, _| {
            !HISTORY.contains(&key.as_str()) && (key != "Stop" || self.replaced.is_some())
        });
        fields
    }
}

/// Returns the versions of a job that Nomad still has.
pub(crate) async fn versions(api: &Api, id: &str) -> Result<BTreeMap<u64, Value>, ApiError> {
    let path = format!("job/{}/versions", segment(id));
    let answer = api.get::<Value>(&path, &Query::default()).await?.value;
    let jobs = answer["Versions"].as_array().into_iter().flatten();
    Ok(jobs
        .filter_map(|job| Some((job["Version"].as_u64()?, job.clone())))
        .collect())
}

/// A node that was eligible before a fault.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct OwnNode {
    pub(super) id: String,
    /// When the last drain began that is not a change by somebody else.
    pub(super) known_drain: Value,
    /// Whether the run has made it ineligible.
    pub(super) is_closed: bool,
    /// Whether its agent is being stopped, which may drain it.
    pub(super) is_stopping: bool,
}

impl OwnNode {
    pub(super) fn of(node: &Node) -> Self {
        Self {
            id: node.id.clone(),
            known_drain: node.last_drain.clone().unwrap_or_default()["StartedAt"].clone(),
            is_closed: !is_eligible(node),
            is_stopping: false,
        }
    }

    /// Returns whether the node is eligible, or ineligible only because of the run.
    pub(super) fn is_ours(&self, node: &Node) -> bool {
        let drain = node.last_drain.clone().unwrap_or_default();
        match drain["Meta"]["message"].as_str() {
            _ if is_eligible(node) => true,
            _ if drain["StartedAt"] == self.known_drain => self.is_closed || self.is_stopping,
            // A colleague who drains it while our drain is in progress inherits the mark.
            Some(DRAIN_MARK) => drain["Meta"]["update"] == "true" || !was_drain_updated(node),
            // A unit may drain its node with `ExecStop`.
            Some(SHUTDOWN_MARK) | None => self.is_stopping,
            Some(_) => false,
        }
    }
}

/// Returns the names and IDs of the nodes that are ineligible, and whose last drain was one of ours.
pub async fn marked_nodes(api: &Api) -> Result<Vec<(String, String)>, ApiError> {
    let nodes = api.get_value("nodes", &Query::default()).await?.value;
    let mut marked = Vec::new();
    for node in nodes.as_array().into_iter().flatten() {
        if node["SchedulingEligibility"] == "ineligible"
            && node["LastDrain"]["Meta"]["message"] == DRAIN_MARK
            && let (Some(name), Some(id)) = (node["Name"].as_str(), node["ID"].as_str())
        {
            marked.push((name.to_owned(), id.to_owned()));
        }
    }
    Ok(marked)
}

fn was_drain_updated(node: &Node) -> bool {
    let mut events = node.events.iter().map(|event| event.message.as_str());
    events.rfind(|event| [DRAIN_SET, DRAIN_UPDATED].contains(event)) == Some(DRAIN_UPDATED)
}

pub(super) fn is_eligible(node: &Node) -> bool {
    node.scheduling_eligibility == Eligibility::Eligible
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_version_that_goes_back_for_a_reason_is_not_somebody_elses() {
        let job = RegisteredJob {
            replaced: Some(1),
            left: None,
            is_being_written: false,
        };
        for (release, stop, failed, expected) in [
            ("hotfix", false, vec![2], false),
            ("sunday", false, vec![], false),
            ("sunday", false, vec![2], true),
            ("monday", false, vec![], true),
            ("monday", true, vec![], false),
        ] {
            let history = [
                ("sunday", false),
                ("monday", false),
                ("ours", false),
                (release, stop),
            ];
            let versions = (0..).zip(history).map(|(number, (release, stop))| {
                (
                    number,
                    json!({ "Version": number, "Stop": stop, "Meta": release }),
                )
            });
            assert_eq!(
                job.only_goes_back(3, &versions.collect(), &failed),
                expected,
                "{release} {failed:?}"
            );
        }
    }

    #[test]
    fn a_node_is_ours_only_with_our_drain_or_that_of_our_stop() {
        for (is_closed, is_stopping, started, message, expected) in [
            (true, false, "new", Some(DRAIN_MARK), true),
            (true, false, "new", None, false),
            (true, false, "old", Some("patching"), true),
            (false, false, "old", Some(DRAIN_MARK), false),
            (false, true, "new", Some(SHUTDOWN_MARK), true),
            (false, true, "new", Some("patching"), false),
            (true, false, "new", Some(SHUTDOWN_MARK), false),
        ] {
            let own = OwnNode {
                id: String::new(),
                known_drain: "old".into(),
                is_closed,
                is_stopping,
            };
            let node = Node {
                last_drain: Some(json!({ "StartedAt": started, "Meta": { "message": message } })),
                ..Node::default()
            };
            assert_eq!(own.is_ours(&node), expected, "{started} {message:?}");
        }
    }
}
