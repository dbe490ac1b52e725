//! Checks whether a job's instances answer. Each gets a request at the address that the API reports.

use std::fmt;
use std::net::Ipv4Addr;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use rehearse_job::http_check::PortCheck;
use rehearse_job::json::{list, text};
use rehearse_job::{ServiceEndpoint, endpoint};
use rehearse_nomad::client::types::{AllocStub, Allocation};
use rehearse_nomad::client::{ApiError, Query, segment};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::counted;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;
use serde_json::Value;

use super::evidence::{Grounds, of_answering};
use super::health::{self, AllocationCheckStatus, AllocationHealth};
use super::http::HttpProbeFailure;
use super::other_job::{SAMPLE_COUNT, SAMPLE_PORT};
use super::own_services::instances_that;
use super::{Condition, CountBound, OtherJob, OwnJobProbe, Probe, deployment, http};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::answer;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "service",
    about: "this many instances of a job are healthy, and each passes the health check that its job has for the port; without one, \
            or with `version`, it must respond to `GET /`",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("port", ArgumentType::Port, "the label of the port"),
        ArgumentSyntax::required(
            "instances",
            ArgumentType::ExactCount { from: 0 },
            "how many",
        ),
        ArgumentSyntax::optional(
            "version",
            ArgumentType::Text,
            "the value of `version` that each must have in its JSON response",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::Service(ServiceProbe {
            job: args.text("job"),
            port: args.text("port"),
            instances: CountBound::required(args, "instances"),
            version: args.opt_text("version"),
        })
    },
};

/// How long an instance may take to answer.
pub const ANSWER_WITHIN: Duration = Duration::from_secs(2);

/// This many instances of a job are healthy, and each answers HTTP requests.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ServiceProbe {
    pub job: String,
    /// The label of the port.
    pub port: String,
    /// How many.
    pub instances: CountBound,
    /// The version that each must report in its answer.
    pub version: Option<String>,
}

impl fmt::Display for ServiceProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let instances = self.instances.counted("instance");
        write!(f, "{instances} of `{}` answering", self.job)?;
        match &self.version {
            Some(version) => write!(f, " as version `{version}`"),
            None => Ok(()),
        }
    }
}

#[async_trait]
impl Probe for ServiceProbe {
    /// Checks that exactly `instances` instances are healthy and that each answers, with `version` if it is
    /// given. Bounds are for those that answer like this, whatever the others do.
    async fn look(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> PollOutcome<String> {
        let job = self.job.as_str();
        let instances = self.instances;
        let allocations = answer!(agents.job_allocations(job).await);
        let running = allocations.iter().filter(|alloc| alloc.is_running());
        let question = match self.version.as_deref() {
            None if context.is_submitted_file(job) => Question::OwnCheck,
            version => Question::Page { version },
        };
        let checks = running.map(|alloc| check_instance(agents, alloc, &self.port, question));
        let answers = join_all(checks).await;
        let answers: Vec<_> = answers.into_iter().flatten().collect();
        let healthy = answers.len();
        let wrong: Vec<_> = answers.into_iter().filter_map(Result::err).collect();
        let answering = healthy - wrong.len();
        if instances.allows(answering) && (wrong.is_empty() || instances.exact().is_none()) {
            return PollOutcome::Done(instances_that("answer", answering));
        }
        let mut seen = format!("{} of {instances}", counted(healthy, "healthy instance"));
        if !wrong.is_empty() {
            seen.push_str(&format!(": {}", wrong.join("; ")));
        }
        if let Some(why) = deployment::waits_for_promotion(agents, job).await {
            seen.push_str(&format!("; {why}"));
        }
        PollOutcome::NotYet(seen)
    }

    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        of_answering(context, agents, &self.job).await
    }

    /// Other programs do not report a version, so Nomad must say that each instance has the current one.
    fn for_other_jobs(&self, others: &[OtherJob<'_>]) -> Option<Vec<Condition>> {
        if self.instances != SAMPLE_COUNT || self.port != SAMPLE_PORT {
            return None;
        }
        let version = self.version.as_deref();
        let for_job = |other: &OtherJob<'_>| {
            let probe = OwnJobProbe {
                needs_current_version: version.is_some(),
                ..other.answering.clone()
            };
            (version.is_none() || version == other.sample_version)
                .then_some(Condition::OwnJob(probe))
        };
        others.iter().map(for_job).collect()
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

/// What each instance is asked.
#[derive(Clone, Copy)]
enum Question<'v> {
    /// The health check of its job, if that has one for the port.
    OwnCheck,
    /// `GET /`, whose response must have this version.
    Page { version: Option<&'v str> },
}

/// Returns the result for one instance; `None` if it does not count as healthy.
async fn check_instance(
    agents: &AgentDirectory,
    alloc: &AllocStub,
    port: &str,
    question: Question<'_>,
) -> Option<Result<(), String>> {
    let name = &alloc.name;
    let placed = match VersionedAllocation::read(agents, &alloc.id).await {
        Ok(placed) => placed,
        Err(error) => return Some(Err(error.to_string())),
    };
    if placed.health(alloc) != AllocationHealth::Works {
        return None;
    }
    let version = match question {
        Question::OwnCheck if let Some(endpoint) = placed.checked_endpoint(port) => {
            let answer = placed
                .ask(agents, &endpoint.check_port, &endpoint.check)
                .await?;
            return Some(
                answer
                    .map(drop)
                    .map_err(|error| format!("`{name}`: {error}")),
            );
        }
        Question::OwnCheck => None,
        Question::Page { version } => version,
    };
    let Some(at) = placed.address(port).at else {
        return Some(Err(format!("`{name}` has no port `{port}`")));
    };
    Some(
        match http::TaskPort::of(agents, at).get(ANSWER_WITHIN).await {
            Err(error) => Err(format!("`{name}` at {}:{}: {error}", at.0, at.1)),
            // A port that has become free may already belong to another allocation.
            Ok(body) if said(&body, "alloc").is_some_and(|other| other != alloc.id) => Err(
                format!("another allocation responds at the port of `{name}`"),
            ),
            Ok(body) => match version {
                Some(version) if !reports_version(&body, version) => {
                    Err(match said(&body, "version") {
                        Some(other) => format!("`{name}` responds as version `{other}`"),
                        None => format!("`{name}` reports no version: {}", shortened(&body)),
                    })
                }
                _ => Ok(()),
            },
        },
    )
}

/// The address of an allocation, and how its health is determined.
#[derive(Clone, Copy, Debug)]
pub struct AllocAddress {
    /// Address and port; `None` if it has no such port.
    pub at: Option<(Ipv4Addr, u16)>,
    /// Whether it belongs to a deployment, which determines its health. An allocation that only replaces a
    /// lost one does not, nor does one of a group with `max_parallel = 0`, so Nomad never marks it as healthy.
    /// Then it is enough that it runs.
    pub in_deployment: bool,
}

/// Returns the address of an allocation's port.
///
/// Fails if no server answers, or the API returns an error.
pub async fn place(
    agents: &AgentDirectory,
    alloc: &str,
    port: &str,
) -> Result<AllocAddress, ApiError> {
    Ok(VersionedAllocation::read(agents, alloc)
        .await?
        .address(port))
}

/// An allocation with its version of the job.
#[derive(serde::Deserialize)]
pub(crate) struct VersionedAllocation {
    #[serde(flatten)]
    allocation: Allocation,
    #[serde(rename = "Job", default)]
    pub job: Value,
}

impl VersionedAllocation {
    /// A stale response is good enough, because the address does not change.
    pub(crate) async fn read(agents: &AgentDirectory, alloc: &str) -> Result<Self, ApiError> {
        let (path, query) = (&format!("allocation/{}", segment(alloc)), &Query::default());
        let read = agents.read_or_stale(
            ANSWER_WITHIN,
            |api| async move { api.get(path, query).await },
        );
        Ok(read.await?.into_value().value)
    }

    pub(crate) fn group(&self) -> &Value {
        let mut groups = list(&self.job, "TaskGroups").iter();
        let group = groups.find(|group| group["Name"] == self.allocation.task_group);
        group.unwrap_or(&Value::Null)
    }

    /// Returns the service of a port, if its job has a health check that we can repeat.
    pub(crate) fn checked_endpoint(&self, port: &str) -> Option<ServiceEndpoint> {
        let mut all = endpoint::of_job(&self.job, &[]).into_iter();
        all.find(|to| {
            to.group == self.allocation.task_group && to.service.port == port && !to.is_optional
        })
    }

    /// Returns `None` if it has no such port.
    pub(crate) async fn ask(
        &self,
        agents: &AgentDirectory,
        port: &str,
        question: &PortCheck,
    ) -> Option<Result<String, HttpProbeFailure>> {
        let port = http::TaskPort::of(agents, self.address(port).at?);
        Some(port.ask(question, ANSWER_WITHIN).await)
    }

    fn is_in_deployment(&self) -> bool {
        !self.allocation.deployment_id.is_empty() && self.group()["Update"]["MaxParallel"] != 0
    }

    pub(crate) fn address(&self, port: &str) -> AllocAddress {
        AllocAddress {
            at: self.allocation.endpoint(port),
            in_deployment: self.is_in_deployment(),
        }
    }

    /// Judges it for a caller that sends its own request, which is the only check outside of a deployment.
    pub(crate) fn health(&self, alloc: &AllocStub) -> AllocationHealth {
        let checks = if self.is_in_deployment() {
            AllocationCheckStatus::of_deployment(alloc)
        } else {
            AllocationCheckStatus::Pass
        };
        let tasks = list(self.group(), "Tasks");
        let is_main = |name: &str| {
            tasks
                .iter()
                .any(|task| task["Name"] == name && task["Lifecycle"].is_null())
        };
        health::judge(
            alloc,
            is_main,
            text(&self.job, "Type").ends_with("batch"),
            &checks,
        )
    }
}

/// Returns the value of a key in an instance's answer, which is a JSON object.
pub(crate) fn said(body: &str, key: &str) -> Option<String> {
    let answer: Value = serde_json::from_str(body).ok()?;
    match answer.get(key)? {
        Value::String(text) => Some(text.clone()),
        other => Some(other.to_string()),
    }
}

/// Returns the beginning of an answer, which may be a long page.
pub fn shortened(body: &str) -> String {
    const SHOWN: usize = 160;
    let text = body
        .split_whitespace()
        .take(SHOWN)
        .collect::<Vec<_>>()
        .join(" ");
    match text.char_indices().nth(SHOWN) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}

fn reports_version(body: &str, version: &str) -> bool {
    said(body, "version").as_deref() == Some(version)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_in_the_answer_must_match_exactly() {
        let body = r#"{"version":"v2","node":"client-1","alloc":"x"}"#;
        assert!(reports_version(body, "v2"));
        assert!(!reports_version(body, "v"));
        assert!(!reports_version("v2", "v2"), "not a response of ours");
    }
}
