//! Sends requests to the healthy instances of a service at a fixed rate, to check whether the service always
//! answers. Each request uses a new connection.

use std::fmt;
use std::time::{Duration, Instant};

use rehearse_job::ServiceEndpoint;
use rehearse_job::http_check::{HttpCheck, PortCheck};
use rehearse_nomad::accept::ConcernKind;
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;

use super::instances::{Instance, Instances};
use super::load_result::{Attempt, RequestLog};
use super::{Workload, WorkloadContext, WorkloadOutcome};
use crate::grammar::{
    ArgumentSyntax, ArgumentType, Keyword, KeywordArguments, MeasurementDefinition,
};
use crate::probe::http::{GetError, HttpProbeFailure, TaskPort};
use crate::probe::{own_services, service};

/// How long to wait for a static port to accept a connection before the next instance is tried.
pub(super) const CONNECT_WITHIN: Duration = Duration::from_millis(500);

/// The syntax in scripts.
pub(super) const WORD: Keyword<Workload> = Keyword {
    name: "load",
    about: "sends requests to each healthy instance of a job in turn, each on a new connection; a \
            failed request fails the scenario",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("port", ArgumentType::Port, "the label of the port"),
        ArgumentSyntax::required("rate", ArgumentType::Rate, "requests per second"),
        ArgumentSyntax::optional(
            "tolerant",
            ArgumentType::Flag,
            "`true`: failed requests are counted and do not fail the scenario; use it when you kill \
             the clients that serve. Default: `false`",
        ),
        ArgumentSyntax::optional(
            "path",
            ArgumentType::Text,
            "the path of the requests; default: `\"/\"`. A status of 400 or more is a failure",
        ),
        ArgumentSyntax::optional("method", ArgumentType::Text, "default: `\"GET\"`"),
        ArgumentSyntax::optional(
            "headers",
            ArgumentType::Texts,
            "the headers, e.g. `{ Host = \"shop.test\" }`",
        ),
        ArgumentSyntax::optional("body", ArgumentType::Text, "the body of the requests"),
        ArgumentSyntax::optional(
            "expect",
            ArgumentType::Text,
            "a text that each response must contain",
        ),
    ],
    takes: &[
        MeasurementDefinition {
            name: "requests_answered",
            about: "requests that got a response",
        },
        MeasurementDefinition {
            name: "requests_lost",
            about: "requests that failed or found no instance",
        },
        MeasurementDefinition {
            name: "request_ms_p50",
            about: "median time of a request",
        },
        MeasurementDefinition {
            name: "request_ms_p99",
            about: "99 % of the requests were at least this fast. One that waited in vain counts with that time",
        },
        MeasurementDefinition {
            name: "service_gap_ms",
            about: "longest time in which no instance responded. If only some of them fail, it stays small: use \
                    `requests_lost`",
        },
    ],
    build: |args| Workload::Load {
        job: args.text("job"),
        port: args.text("port"),
        rate: args.rate("rate"),
        tolerant: args.is_on("tolerant"),
    },
};

/// Returns the names of this workload's measurements.
pub fn measure_names() -> impl Iterator<Item = &'static str> {
    WORD.takes.iter().map(|number| number.name)
}

/// Returns the request that a script describes, if it describes one.
pub(crate) fn request_of(args: &KeywordArguments) -> Option<HttpCheck> {
    let names = ["path", "method", "headers", "body", "expect"];
    names.iter().any(|name| args.has(name)).then(|| {
        let mut request = HttpCheck::get(&args.opt_text("path").unwrap_or("/".to_owned()));
        request.method = args
            .opt_text("method")
            .unwrap_or(request.method)
            .to_uppercase();
        request
            .headers
            .extend(args.opt_texts("headers").unwrap_or_default());
        request.body = args.opt_text("body").unwrap_or_default();
        request.expect = args.opt_text("expect");
        request
    })
}

/// Which requests may fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AllowedRequestLoss {
    Nothing,
    /// Any, as long as some instance answers all the time. Nomad needs time to notice that a client is lost.
    NoGap,
    Any,
}

impl AllowedRequestLoss {
    pub fn of(tolerant: bool) -> Self {
        if tolerant { Self::Any } else { Self::Nothing }
    }

    /// Returns what the user must accept if requests have failed with these errors, and that was too much.
    pub fn concern<'e>(
        self,
        mut errors: impl Iterator<Item = &'e HttpProbeFailure>,
    ) -> ConcernKind {
        // With these, a proxy says that it has lost a request.
        let is_wrong = |status| !matches!(status, 502..=504);
        if errors.any(|error| error.status().is_some_and(is_wrong)) {
            ConcernKind::WrongResponse
        } else if self == Self::Nothing {
            ConcernKind::LostRequests
        } else {
            ConcernKind::Outage
        }
    }
}

/// A workload that sends requests to a job at a fixed rate.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct HttpLoad {
    pub job: String,
    /// The label of the port.
    pub port: String,
    /// Requests per second.
    pub rate: u32,
    pub question: PortCheck,
    pub loss: AllowedRequestLoss,
    /// Whether the run stops the only instance. No request is then due until there is another one.
    #[serde(skip)]
    pub may_lack_instance: bool,
    /// The service, if it is one of the user's.
    pub endpoint: Option<ServiceEndpoint>,
    /// Whether it only repeats the service's health check.
    pub is_check: bool,
    /// The beginning of the names of its measurements.
    pub prefix: String,
    /// What the instances of the job's next version get, if the user has given one.
    pub next: Option<Box<Self>>,
    /// The name by which a test has asked for the service. It is looked up in each version of the job.
    #[serde(skip)]
    pub route: Option<String>,
}

impl HttpLoad {
    pub(crate) fn of_script(job: String, port: String, rate: u32, tolerant: bool) -> Self {
        Self {
            job,
            port,
            rate,
            question: PortCheck::Sample,
            loss: AllowedRequestLoss::of(tolerant),
            may_lack_instance: false,
            endpoint: None,
            is_check: false,
            prefix: String::new(),
            next: None,
            route: None,
        }
    }

    /// Without a question, it asks the service's health check.
    pub fn of_user(
        endpoint: &ServiceEndpoint,
        question: Option<PortCheck>,
        prefix: String,
        rate: u32,
        loss: AllowedRequestLoss,
    ) -> Self {
        let is_check = question.is_none();
        let service = &endpoint.service;
        let port = if is_check {
            &endpoint.check_port
        } else {
            &service.port
        };
        Self {
            question: question.unwrap_or_else(|| endpoint.check.clone()),
            loss,
            endpoint: Some(endpoint.clone()),
            is_check,
            prefix,
            ..Self::of_script(service.job.clone(), port.clone(), rate, false)
        }
    }

    /// Returns the name of what gets the requests.
    pub(super) fn name(&self) -> String {
        match &self.endpoint {
            Some(ServiceEndpoint { service, .. }) if service.name != self.job => {
                format!("{}: {}", self.job, service.name)
            }
            _ => self.job.clone(),
        }
    }
}

impl fmt::Display for HttpLoad {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (rate, name) = (self.rate, self.name());
        match &self.question {
            _ if self.is_check => write!(f, "{rate} health checks/s of `{name}`"),
            PortCheck::Http(request) => write!(f, "{rate} requests/s to `{name}`: `{request}`"),
            PortCheck::Sample | PortCheck::Open => write!(f, "{rate} requests/s to `{name}`"),
        }
    }
}

/// Sends requests until it is stopped. Drops `not_ready` when it knows the instances.
pub(crate) async fn run(
    context: WorkloadContext,
    load: HttpLoad,
    not_ready: oneshot::Sender<()>,
) -> WorkloadOutcome {
    let instances = Instances::of(&context, &load);
    instances.refresh().await;
    instances.check_new().await;
    drop(not_ready);
    if load.is_check
        && load.endpoint.iter().any(|to| to.is_optional)
        && instances.routable().is_empty()
    {
        let summary = format!(
            "`{}` has no check and accepts no TCP, so it was not asked",
            load.name()
        );
        return WorkloadOutcome {
            summary,
            ..WorkloadOutcome::default()
        };
    }
    let mut log = RequestLog::default();
    tokio::select! {
        () = instances.keep_updated() => {}
        () = send(&context, &load, &instances, &mut log) => {}
    }
    // Some failed requests may have gone to instances that were being stopped, which was not known yet.
    instances.refresh().await;
    log.summarize(&context, &load, &instances)
}

/// Sends requests until the workload is stopped. Then waits for the remaining answers.
async fn send(
    context: &WorkloadContext,
    load: &HttpLoad,
    instances: &Instances<'_>,
    log: &mut RequestLog,
) {
    let mut ticks = tokio::time::interval(super::interval_for(load.rate));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let stopped = context.stopped();
    tokio::pin!(stopped);
    let mut pending = JoinSet::new();
    let mut turn = 0_usize;
    let began = Instant::now();
    let within = context.allowed(match load.question {
        PortCheck::Sample => service::ANSWER_WITHIN,
        PortCheck::Open | PortCheck::Http(_) => own_services::ANSWER_WITHIN,
    });
    let is_static = load.endpoint.iter().any(|to| to.is_static);
    let mut left = None;
    while left != Some(0) {
        tokio::select! {
            biased;
            () = &mut stopped, if left.is_none() => {
                // A test may stop it right after a fault, which a last round must show.
                left = Some(load.route.as_ref().map_or(0, |_| instances.routable().len().max(1)));
                continue;
            }
            _ = ticks.tick() => left = left.map(|left| left - 1),
            Some(request) = pending.join_next() => {
                log.record(context, request);
                continue;
            }
        }
        let mut routable = instances.routable();
        let listed = instances.last_read();
        if routable.is_empty() {
            if load.may_lack_instance {
                continue;
            }
            if instances.awaits_address() {
                log.unsent_for_api += 1;
            } else {
                log.without_instance.push(Instant::now());
            }
            continue;
        }
        let first = turn % routable.len();
        turn += 1;
        routable.rotate_left(first);
        routable.truncate(if is_static { usize::MAX } else { 1 });
        instances.record_request(&routable[0].alloc);
        let ports = routable
            .into_iter()
            .map(|instance| (TaskPort::of(&context.agents(), instance.at), instance));
        pending.spawn(attempt(ports.collect(), within, listed));
    }
    log.time = Some((began, Instant::now()));
    while let Some(request) = pending.join_next().await {
        log.record(context, request);
    }
}

/// Asks the first of these instances that accepts a connection, like a load balancer. There is at least one.
async fn attempt(
    instances: Vec<(TaskPort, Instance)>,
    within: Duration,
    listed: Option<Instant>,
) -> Attempt {
    let sent = Instant::now();
    let (last, others) = instances.split_last().expect("the caller has an instance");
    let mut to = &last.1;
    let answer = async {
        for (port, instance) in others {
            if let Ok(Ok(stream)) = tokio::time::timeout(CONNECT_WITHIN, port.connect()).await {
                to = instance;
                return port.ask_on(stream, &to.load.question).await;
            }
        }
        last.0
            .ask_on(last.0.connect().await?, &to.load.question)
            .await
    };
    let answer = tokio::time::timeout(within, answer).await;
    let error: Option<HttpProbeFailure> =
        match answer.unwrap_or(Err(GetError::TimedOut(within).into())) {
            // If the answer comes from another allocation, that one has got the port in the meantime.
            Ok(body) if to.load.question == PortCheck::Sample => service::said(&body, "alloc")
                .filter(|alloc| *alloc != to.alloc)
                .map(|alloc| GetError::Broken(format!("answered by allocation {alloc}")).into()),
            Ok(_) => None,
            Err(error) => Some(error),
        };
    Attempt {
        to: to.clone(),
        sent,
        ended: Instant::now(),
        listed,
        error,
    }
}
