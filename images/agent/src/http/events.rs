//! `event/stream`: streams events as lines of JSON, from this server's own event log.
//!
//! Heartbeats are `{}`: one at the beginning, and then one every 30 s. The stream ends if events were
//! lost for this listener, or if the permissions of its token have changed.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Uri, header};
use axum::response::Response;
use axum::routing::get;
use bytes::Bytes;
use futures::stream;
use rehearse_jobspec::{clock, version};
use semver::Version;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use super::call::{Call, secret};
use super::context::Context;
use super::reply::{ApiError, Reply};
use super::shape;
use crate::acl::{Acl, Level};
use crate::events::{Batch, Event, Subject};
use crate::state::{State, Table};

/// The time between two heartbeats. The time scale does not apply to it, because it keeps the
/// connection open.
const HEARTBEAT: Duration = Duration::from_secs(30);

/// The supported topics.
const TOPICS: &[&str] = &[
    "*",
    "Job",
    "Evaluation",
    "Allocation",
    "Deployment",
    "Node",
    "ACLToken",
    "ACLPolicy",
    "ACLRole",
];

/// Nomad's other topics. They would never have events here.
const NOT_SIMULATED: &[&str] = &[
    "Service",
    "NodePool",
    "HostVolume",
    "CSIVolume",
    "CSIPlugin",
    "Operator",
    "Variable",
];

pub(crate) fn routes() -> Router<Context> {
    Router::new().route("/v1/event/stream", get(listen))
}

/// Topic and key; `*` matches any.
type Topic = (String, String);

struct Listener {
    ctx: Context,
    topics: Vec<Topic>,
    namespace: String,
    secret: String,
    acl: Acl,
    /// The indexes of the tables with the permissions, at the time of `acl`.
    rights: [u64; 3],
    batches: mpsc::Receiver<Arc<Batch>>,
    heartbeat: Instant,
    /// Lines that are sent first.
    ready: VecDeque<Bytes>,
}

async fn listen(call: Call, uri: Uri, headers: HeaderMap) -> Reply {
    let topics = topics(&uri)?;
    let index = match call.parameter("index") {
        Some(text) => text
            .parse()
            .map_err(|_| ApiError::bad(format!("Unable to parse index: {text:?}")))?,
        None => 0,
    };
    let state = call.state();
    let may_read = |(topic, _): &Topic| may_read_topic(&state, &call.acl, topic, &call.namespace);
    if !topics.iter().all(may_read) {
        return refused();
    }
    let listener = Listener {
        rights: rights(&call.ctx),
        batches: call.ctx.consensus.events().listen(index),
        ctx: call.ctx.clone(),
        topics,
        namespace: call.namespace.clone(),
        secret: secret(&headers),
        acl: call.acl,
        heartbeat: Instant::now() + HEARTBEAT,
        ready: VecDeque::from([line(&json!({}))]),
    };
    let lines = stream::unfold(listener, |mut listener| async move {
        let line = listener.next().await?;
        Some((Ok::<_, Infallible>(line), listener))
    });
    let mut response = Response::new(Body::from_stream(lines));
    let json = HeaderValue::from_static("application/json");
    response.headers_mut().insert(header::CONTENT_TYPE, json);
    let no = HeaderValue::from_static("no-cache");
    response.headers_mut().insert(header::CACHE_CONTROL, no);
    Ok(response)
}

/// Parses `topic=Job:web&topic=Node`. The default is all topics.
fn topics(uri: &Uri) -> Result<Vec<Topic>, ApiError> {
    let pairs = axum::extract::Query::<Vec<(String, String)>>::try_from_uri(uri);
    let pairs = pairs.map_err(|error| ApiError::bad(error.to_string()))?.0;
    let mut topics = Vec::new();
    for (_, text) in pairs.into_iter().filter(|(name, _)| name == "topic") {
        let (topic, key) = text.split_once(':').unwrap_or((&text, "*"));
        if NOT_SIMULATED.contains(&topic) {
            return Err(ApiError::not_simulated(&format!("topic `{topic}`")));
        }
        if !TOPICS.contains(&topic) || key.is_empty() || key.contains(':') {
            let text = format!("Invalid topic query: invalid key value pair for topic: {text:?}");
            return Err(ApiError::bad(text));
        }
        topics.push((topic.to_owned(), key.to_owned()));
    }
    if topics.is_empty() {
        topics.push(("*".to_owned(), "*".to_owned()));
    }
    Ok(topics)
}

/// Returns the reply if the token has no permission.
fn refused() -> Reply {
    let followed = version::followed();
    if followed < Version::new(1, 9, 6) {
        // The error is part of the stream, which has no separate status code.
        return Err(ApiError::server("Permission denied"));
    }
    if followed < Version::new(1, 11, 2) {
        return Err(ApiError::denied());
    }
    // In these versions, the stream starts before the token is checked, and ends immediately.
    let mut response = Response::new(Body::empty());
    let close = HeaderValue::from_static("close");
    response.headers_mut().insert(header::CONNECTION, close);
    Ok(response)
}

fn may_read_topic(state: &State, acl: &Acl, topic: &str, namespace: &str) -> bool {
    match topic {
        "Job" | "Evaluation" | "Allocation" | "Deployment" => {
            if namespace != "*" {
                return acl.allows(namespace, "read-job");
            }
            if version::followed() < Version::new(1, 9, 6) {
                // With all namespaces, the permission is checked for each event.
                return acl.allows("*", "read-job") || acl.token().is_some();
            }
            let all = state.all_namespaces();
            all.iter()
                .all(|namespace| acl.allows(&namespace.name, "read-job"))
        }
        "Node" => acl.node(Level::Read),
        _ => acl.is_management(),
    }
}

fn rights(ctx: &Context) -> [u64; 3] {
    let state = ctx.consensus.snapshot();
    [Table::AclTokens, Table::AclPolicies, Table::AclRoles].map(|table| state.index_of(table))
}

impl Listener {
    /// Returns the next line; `None` ends the stream.
    async fn next(&mut self) -> Option<Bytes> {
        loop {
            if let Some(line) = self.ready.pop_front() {
                return Some(line);
            }
            match timeout_at(self.heartbeat, self.batches.recv()).await {
                Err(_elapsed) => {
                    self.is_allowed().then_some(())?;
                    self.heartbeat = Instant::now() + HEARTBEAT;
                    return Some(line(&json!({})));
                }
                Ok(None) => return None,
                Ok(Some(batch)) => {
                    self.is_allowed().then_some(())?;
                    self.take(&batch);
                }
            }
        }
    }

    fn take(&mut self, batch: &Batch) {
        let events = batch.events.iter().filter(|event| self.wants(event));
        let state = self.ctx.consensus.snapshot();
        let shown: Vec<_> = events
            .map(|event| show(&state, event, batch.index))
            .collect();
        if !shown.is_empty() {
            let frame = json!({ "Index": batch.index, "Events": shown });
            self.ready.push_back(line(&frame));
        }
    }

    /// Returns whether the token is still valid, and updates its permissions.
    fn is_allowed(&mut self) -> bool {
        if !self.ctx.settings.acl_enabled {
            return true;
        }
        let state = self.ctx.consensus.snapshot();
        let Ok(acl) = Acl::of(&state, &self.secret, clock::now()) else {
            return false;
        };
        let now = rights(&self.ctx);
        if now != self.rights {
            self.rights = now;
            let may_read =
                |(topic, _): &Topic| may_read_topic(&state, &acl, topic, &self.namespace);
            if !self.topics.iter().all(may_read) {
                return false;
            }
            self.acl = acl;
        }
        true
    }

    fn wants(&self, event: &Event) -> bool {
        let subject = &event.subject;
        let namespace = subject.namespace();
        let here = namespace.is_empty() || self.namespace == "*" || self.namespace == namespace;
        let readable = namespace.is_empty() || self.acl.allows(namespace, "read-job");
        let matches = |(topic, key): &Topic| {
            let same = topic == "*" || topic == subject.topic();
            let keyed = || {
                let others = subject.filter_keys();
                key == "*" || key == subject.key() || others.contains(&key.as_str())
            };
            same && keyed()
        };
        here && readable && self.topics.iter().any(matches)
    }
}

fn line(value: &Value) -> Bytes {
    Bytes::from(format!("{value}\n"))
}

fn show(state: &State, event: &Event, index: u64) -> Value {
    let subject = &event.subject;
    let keys = subject.filter_keys();
    json!({
        "Topic": subject.topic(),
        "Type": event.kind,
        "Key": subject.key(),
        "Namespace": subject.namespace(),
        "FilterKeys": if keys.is_empty() { Value::Null } else { json!(keys) },
        "Index": index,
        "Payload": payload(state, subject),
    })
}

fn payload(state: &State, subject: &Subject) -> Value {
    match subject {
        Subject::Job(job) => json!({ "Job": shape::job(job) }),
        Subject::PurgedJob(job) if version::followed() >= Version::new(1, 11, 3) => {
            json!({ "Job": shape::job(job), "Deleted": true })
        }
        Subject::PurgedJob(job) => json!({ "Job": shape::job(job) }),
        Subject::Evaluation(eval) => json!({ "Evaluation": shape::eval(eval) }),
        Subject::Allocation(alloc) => {
            let mut shown = shape::alloc(alloc);
            if let Some(fields) = shown.as_object_mut() {
                fields.remove("Job");
            }
            json!({ "Allocation": shown })
        }
        Subject::Deployment(d) => json!({ "Deployment": shape::deployment(d) }),
        Subject::Node(node) => json!({ "Node": shape::node(node) }),
        Subject::AclToken(token) => json!({ "ACLToken": shape::token_stub(state, token) }),
        Subject::AclPolicy(policy) => json!({ "ACLPolicy": policy }),
        Subject::AclRole(role) => json!({ "ACLRole": role }),
    }
}
