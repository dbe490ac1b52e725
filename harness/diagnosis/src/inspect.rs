//! Looks at one allocation as an operator would: asks its ports and checks, and lists where its programs listen.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use rehearse_job::adapt::JobSettingPath;
use rehearse_job::http_check::PortCheck;
use rehearse_job::json::{blocks, list, ports, services, tasks, text, text_or};
use rehearse_job::{ServiceEndpoint, request_of};
use rehearse_nomad::client::types::ClientStatus;
use rehearse_nomad::companion::Product;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::millis;
use rehearse_scenario::probe::http::{HttpProbeFailure, TaskPort};
use rehearse_scenario::probe::service::{place, shortened};
use rehearse_scenario::report::allocations::ReportedAllocation;
use rehearse_scenario::step::StepContext;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::WatchedJobs;

pub(crate) const ANSWER_WITHIN: Duration = Duration::from_secs(5);
/// Docker's name server listens in every container.
const DOCKER_DNS: [u8; 4] = [127, 0, 0, 11];

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Inspection {
    pub(crate) at_ms: f64,
    pub(crate) answers: Vec<CheckResponse>,
    /// The ports that accept no TCP, and need not.
    #[serde(default)]
    pub(crate) closed: Vec<CheckResponse>,
    /// The open addresses in the network of each running task. They are read only if a port does not answer.
    pub(crate) listeners: BTreeMap<String, Vec<SocketAddr>>,
    /// What Nomad or Consul say of checks that fail.
    pub(crate) failing_checks: Vec<String>,
}

impl Inspection {
    pub(crate) fn first_refused(&self) -> Option<&CheckResponse> {
        self.answers.iter().find(|answer| answer.refusal.is_some())
    }

    /// Like [`Self::first_refused`], without the services that have no check.
    pub(crate) fn first_failed_check(&self) -> Option<&CheckResponse> {
        let mut checks = self
            .answers
            .iter()
            .filter(|answer| answer.limits_ms.is_some());
        checks.find(|answer| answer.refusal.is_some())
    }
}

/// The answer to a check, or to a connection to the port of a service.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct CheckResponse {
    /// The block of the check or the service.
    pub(crate) spot: JobSettingPath,
    /// For messages, e.g. ``its check `GET /health` ``.
    pub(crate) subject: String,
    pub(crate) label: String,
    /// The port on the client, and the one that the task is told to use.
    pub(crate) ports: (u16, u16),
    pub(crate) refusal: Option<HttpProbeFailure>,
    pub(crate) took_ms: f64,
    /// The `timeout` and the `interval` of a check.
    pub(crate) limits_ms: Option<(f64, f64)>,
    /// Whether nothing says that the port must accept TCP.
    #[serde(default)]
    pub(crate) is_optional: bool,
}

impl CheckResponse {
    /// Returns the response for a message. A page of HTML says no more than its status.
    pub(crate) fn summary(&self) -> String {
        let Some(refusal) = &self.refusal else {
            return "it responds to `rehearse`".to_owned();
        };
        let whole = refusal.to_string();
        let start = whole.split(": <").next().unwrap_or_default();
        start.trim_end_matches([':', ' ']).to_owned()
    }
}

pub(crate) async fn inspect(
    context: &StepContext<'_>,
    watched: &WatchedJobs,
    alloc: &ReportedAllocation,
    group: &Value,
) -> Inspection {
    let mut inspection = Inspection {
        at_ms: millis(context.recorder.elapsed()),
        ..Inspection::default()
    };
    for (setting_path, service) in Vec::from_iter(services(group)) {
        let checks = blocks(service, &setting_path, "Checks", "check");
        for (setting_path, check) in checks.into_iter().chain([(setting_path, &Value::Null)]) {
            if alloc.status == ClientStatus::Running && check["Type"] != "script" {
                inspection.answers.extend(
                    ask(
                        context,
                        watched,
                        alloc,
                        group,
                        [service, check],
                        setting_path,
                    )
                    .await,
                );
            }
        }
    }
    let is_silent = inspection
        .answers
        .iter()
        .any(|answer| matches!(&answer.refusal, Some(refusal) if refusal.status().is_none()));
    for (_, task) in Vec::from_iter(tasks(group)) {
        let name = text(task, "Name");
        if is_silent && alloc.runs(name) {
            let container = (task["Driver"] == "docker").then(|| format!("{name}-{}", alloc.id));
            if let Some(mut open) = context
                .target
                .listeners(&AgentName(alloc.node.clone()), container.as_deref())
                .await
            {
                open.retain(|address| address.ip() != std::net::IpAddr::from(DOCKER_DNS));
                inspection.listeners.insert(name.to_owned(), open);
            }
        }
    }
    let has_script = services(group)
        .flat_map(|(_, service)| list(service, "Checks"))
        .any(|check| check["Type"] == "script");
    inspection.failing_checks = failing_checks(context, alloc, has_script).await;
    let answers = inspection.answers.drain(..);
    (inspection.closed, inspection.answers) =
        answers.partition(|answer| answer.is_optional && answer.refusal.is_some());
    inspection
}

/// Asks a check of a service. If that is null, only connects to the service.
async fn ask(
    context: &StepContext<'_>,
    watched: &WatchedJobs,
    alloc: &ReportedAllocation,
    group: &Value,
    [service, check]: [&Value; 2],
    setting_path: JobSettingPath,
) -> Option<CheckResponse> {
    let label = text_or(check, "PortLabel", text(service, "PortLabel"));
    let at = place(&context.agents, &alloc.id, label).await.ok()?.at?;
    let to = ports(group)
        .find(|port| port["Label"] == label)
        .and_then(|port| u16::try_from(port["To"].as_u64()?).ok());
    let (subject, question) = match request_of(check) {
        Some(request) => (format!("its check `{request}`"), PortCheck::Http(request)),
        None if check.is_null() => (
            format!("its service `{}`", text(service, "Name")),
            PortCheck::Open,
        ),
        None => (
            format!("its {} check", text(check, "Type")),
            PortCheck::Open,
        ),
    };
    let limit = |name: &str| Some(millis(Duration::from_nanos(check[name].as_u64()?)));
    let began = Instant::now();
    let refusal = TaskPort::of(&context.agents, at)
        .ask(&question, ANSWER_WITHIN)
        .await
        .err();
    let is_own = |to: &ServiceEndpoint| to.service.job == alloc.job && to.service.port == label;
    let is_optional = check.is_null()
        && watched.endpoints().any(|to| is_own(to) && to.is_optional)
        && !watched.requests.iter().any(|(to, _)| is_own(to));
    Some(CheckResponse {
        is_optional,
        spot: setting_path,
        subject,
        refusal,
        label: label.to_owned(),
        ports: (at.1, to.filter(|to| *to > 0).unwrap_or(at.1)),
        took_ms: millis(began.elapsed()),
        limits_ms: limit("Timeout").zip(limit("Interval")),
    })
}

fn values(object: &Value) -> impl Iterator<Item = Value> {
    let fields = object.as_object().into_iter().flatten();
    fields.map(|(_, value)| value.clone())
}

async fn failing_checks(
    context: &StepContext<'_>,
    alloc: &ReportedAllocation,
    only_scripts: bool,
) -> Vec<String> {
    let path = &format!("client/allocation/{}/checks", alloc.id);
    let of_nomad = context.agents.ask(|api| async move {
        api.timeout(ANSWER_WITHIN)
            .get_value(path, &rehearse_nomad::client::Query::default())
            .await
    });
    let of_nomad = of_nomad.await.map(|reply| reply.value).unwrap_or_default();
    let mut results: Vec<Value> = values(&of_nomad).collect();
    if let Some(consul) = context.agents.companions().iter().find(|companion| {
        companion.name == Product::Consul.on(Some(&AgentName(alloc.node.clone())))
    }) {
        // The servers get a new output only every five minutes.
        let all = consul.get("agent/checks").await.unwrap_or_default();
        results.extend(values(&all).filter(|check| text(check, "ServiceID").contains(&alloc.id)));
    }
    results.retain(|result| !only_scripts || result["Type"] == "ttl");
    results.retain(|result| matches!(text(result, "Status"), "failure" | "critical" | "warning"));
    results
        .iter()
        .map(|result| {
            let mut output = text(result, "Output").to_owned();
            context.recorder.secrets().hide(&mut output);
            shortened(&output)
        })
        .collect()
}
