//! A request as seen by handlers: parameters, permissions, and the state.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{FromRequestParts, Query};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri, header};
use axum::response::Response;
use bytes::Bytes;
use rand::RngExt as _;
use rehearse_jobspec::clock;
use rehearse_tools::plant::{self, Plant};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::Instant;

use super::context::Context;
use super::reply::{self, ApiError, Reply};
use crate::acl::{Acl, Level};
use crate::state::{Applied, Command, State};

/// The longest time that a blocking query waits in Nomad. It is also the default.
const MAX_WAIT: Duration = Duration::from_secs(300);

/// The texts that Go parses as a boolean, and the empty text.
const BOOLEANS: &[&str] = &[
    "", "1", "t", "T", "true", "TRUE", "True", "0", "f", "F", "false", "FALSE", "False",
];

/// Returns whether the text of a parameter means false.
fn is_no(text: &str) -> bool {
    matches!(text, "0" | "f" | "F" | "false" | "FALSE" | "False")
}

/// A request.
pub(crate) struct Call {
    /// The parts of the server.
    pub ctx: Context,
    /// The permissions of the sender.
    pub acl: Acl,
    /// `namespace`; `default` if it is missing, `*` for all.
    pub namespace: String,
    pub prefix: String,
    parameters: HashMap<String, String>,
    index: u64,
    wait: Duration,
    stale: bool,
}

impl FromRequestParts<Context> for Call {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, ctx: &Context) -> Result<Self, ApiError> {
        let parameters = parameters(&parts.uri)?;
        let text = |name: &str| parameters.get(name).cloned();
        let stale = parameters.get("stale").map_or("false", String::as_str);
        if !BOOLEANS.contains(&stale) {
            let text = "Expect `true` or `false` for `stale` query string parameter";
            return Err(ApiError::bad(text));
        }
        let region = text("region").unwrap_or_default();
        if !region.is_empty() && region != ctx.agent.region {
            return Err(ApiError::server("No path to region"));
        }
        let index = match text("index") {
            Some(index) => index.parse().map_err(|_| match parts.uri.path() {
                "/v1/event/stream" => ApiError::bad(format!("Unable to parse index: {index:?}")),
                _ => ApiError::bad("Invalid index"),
            })?,
            None => 0,
        };
        let wait = match text("wait") {
            Some(wait) => parse_wait(&wait)?.min(MAX_WAIT),
            None => MAX_WAIT,
        };
        Ok(Self {
            acl: rights(ctx, &parts.headers)?,
            ctx: ctx.clone(),
            namespace: text("namespace")
                .filter(|namespace| !namespace.is_empty())
                .unwrap_or_else(|| "default".to_owned()),
            prefix: text("prefix").unwrap_or_default(),
            stale: is_stale(&parts.uri),
            index,
            wait,
            parameters,
        })
    }
}

impl Call {
    /// Returns the value of a parameter; empty if it has none.
    pub(crate) fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters.get(name).map(String::as_str)
    }

    /// Returns whether a parameter is set and not `false`.
    pub(crate) fn flag(&self, name: &str) -> bool {
        self.parameter(name).is_some_and(|value| !is_no(value))
    }

    /// Returns a boolean parameter. It is parsed as in Go; missing and empty mean false.
    pub(crate) fn truth(&self, name: &str) -> Result<bool, ApiError> {
        let text = self.parameter(name).unwrap_or_default();
        if BOOLEANS.contains(&text) {
            return Ok(!text.is_empty() && !is_no(text));
        }
        let why = format!("strconv.ParseBool: parsing {text:?}: invalid syntax");
        let text = format!("Failed to parse value of {name:?} ({text}) as a bool: {why}");
        Err(ApiError::server(text))
    }

    /// Returns a 501 if one of these parameters has a value. Ignoring it would invent a result.
    pub(crate) fn refuse_parameters(&self, not_simulated: &[&str]) -> Result<(), ApiError> {
        let is_set = |name: &&&str| self.parameter(name).is_some_and(|value| !value.is_empty());
        match not_simulated.iter().find(is_set) {
            Some(name) => Err(ApiError::not_simulated(&format!("parameter `{name}`"))),
            None => Ok(()),
        }
    }

    /// Returns the current state of this server.
    pub(crate) fn state(&self) -> Arc<State> {
        self.ctx.consensus.snapshot()
    }

    /// Returns whether objects of this namespace belong into a list: they are requested, and the sender
    /// may read them.
    pub(crate) fn lists(&self, namespace: &str, capability: &str) -> bool {
        let requested = self.namespace == "*" || self.namespace == namespace;
        requested && self.acl.allows(namespace, capability)
    }

    /// If it is a blocking query, waits until `index_of` returns a higher index than the sender's, or
    /// until the time is over. Returns the state and that index.
    pub(crate) async fn block(&self, index_of: impl Fn(&State) -> u64) -> (Arc<State>, u64) {
        let sixteenth = self.wait.as_secs_f64() / 16.0;
        let jitter = Duration::from_secs_f64(sixteenth * rand::rng().random::<f64>());
        let deadline = Instant::now() + self.wait + jitter;
        let mut applied = self.ctx.consensus.applied();
        let restores = self.state().restores;
        let mut is_over = false;
        loop {
            applied.borrow_and_update();
            let state = self.state();
            let index = index_of(&state);
            // After a restored snapshot, the index may never be reached. As in Nomad, return after the
            // restore.
            let replaced = state.restores != restores;
            let answers = index > self.index || plant::is(Plant::WaitIgnored);
            if self.index == 0 || answers || replaced || is_over {
                return (state, index);
            }
            drop(state);
            let changed = tokio::time::timeout_at(deadline, applied.changed()).await;
            // The time is over, or the server stops.
            is_over = !matches!(changed, Ok(Ok(())));
        }
    }

    /// Returns a reply without index headers.
    pub(crate) fn plain(&self, value: &Value) -> Reply {
        Ok(reply::json(value, self.flag("pretty")))
    }

    /// Returns a reply to a query at an index.
    pub(crate) fn query(&self, index: u64, value: &Value) -> Reply {
        let mut response = self.plain(value)?;
        self.stamp(&mut response, index);
        Ok(response)
    }

    /// Returns a 404 for an object that does not exist. It has index headers, too.
    pub(crate) fn not_found(&self, index: u64, text: &str) -> Reply {
        let mut response = axum::response::IntoResponse::into_response(ApiError::missing(text));
        self.stamp(&mut response, index);
        Ok(response)
    }

    /// Returns a reply to a write at an index.
    pub(crate) fn written(&self, index: u64, value: &Value) -> Reply {
        let mut response = self.plain(value)?;
        set(&mut response, "x-nomad-index", index);
        Ok(response)
    }

    /// Returns an empty reply to a write at an index.
    pub(crate) fn nothing_written(&self, index: u64) -> Response {
        let mut response = reply::empty();
        set(&mut response, "x-nomad-index", index);
        response
    }

    /// Commits a command. If the state machine refuses it, the reply is a 500 with the reason.
    pub(crate) async fn propose(&self, command: Command) -> Result<Applied, ApiError> {
        if plant::is(Plant::LostWrite) && is_lost(&self.state(), &command) {
            let (index, refused) = (self.state().index, None);
            return Ok(Applied { index, refused });
        }
        let applied = self.ctx.consensus.propose(command).await?;
        match applied.refused {
            Some(text) => Err(ApiError::server(text)),
            None => Ok(applied),
        }
    }

    /// Returns an error if the sender may not list objects in this namespace. With all namespaces
    /// (`*`), the list only contains the objects that the sender may read.
    pub(crate) fn demand_listing(&self, capability: &str) -> Result<(), ApiError> {
        granted(self.namespace == "*" || self.acl.allows(&self.namespace, capability))
    }

    /// Returns an error if the sender lacks a capability in a namespace.
    pub(crate) fn demand(&self, namespace: &str, capability: &str) -> Result<(), ApiError> {
        granted(self.acl.allows(namespace, capability))
    }

    /// Returns an error if the scheduler's configuration refuses new jobs. Management tokens may still
    /// register jobs.
    pub(crate) fn demand_registration(&self) -> Result<(), ApiError> {
        let config = crate::leader::scheduler_config(&self.ctx);
        if config["RejectJobRegistration"] != true || self.acl.is_management() {
            return Ok(());
        }
        let text =
            "Job registration, dispatch, and scale are disabled by the scheduler configuration";
        Err(ApiError::new(StatusCode::FORBIDDEN, text))
    }

    /// Returns an error if the sender may not read or change nodes.
    pub(crate) fn demand_node(&self, level: Level) -> Result<(), ApiError> {
        granted(self.acl.node(level))
    }

    /// Returns an error if the sender may not read or change agents.
    pub(crate) fn demand_agent(&self, level: Level) -> Result<(), ApiError> {
        granted(self.acl.agent(level))
    }

    /// Returns an error if the sender may not read or use the operator's endpoints.
    pub(crate) fn demand_operator(&self, level: Level) -> Result<(), ApiError> {
        granted(self.acl.operator(level))
    }

    /// Returns an error if the sender has no management token.
    pub(crate) fn demand_management(&self) -> Result<(), ApiError> {
        granted(self.acl.is_management())
    }

    fn stamp(&self, response: &mut Response, index: u64) {
        let leadership = self.ctx.consensus.leadership();
        let known = leadership.borrow().leader.is_some() || plant::is(Plant::StaleReads);
        set(response, "x-nomad-index", index);
        set(response, "x-nomad-knownleader", known);
        set(response, "x-nomad-lastcontact", self.last_contact_ms());
    }

    /// Returns how old this server's state can be; 0 for the leader.
    fn last_contact_ms(&self) -> u64 {
        let leads = self.ctx.consensus.leadership().borrow().is_self;
        if leads || !self.stale {
            return 0;
        }
        let own = self.ctx.agent.rpc_addr;
        let mut peers = self.ctx.consensus.peers().into_iter();
        peers
            .find(|peer| peer.address == own)
            .and_then(|peer| peer.last_contact_ms)
            .unwrap_or(0)
    }
}

/// Returns whether [`Plant::LostWrite`] drops a command.
fn is_lost(state: &State, command: &Command) -> bool {
    let Command::JobRegister { job, .. } = command else {
        return false;
    };
    let stored = state.job(&job.namespace, &job.id);
    stored.is_some_and(|stored| stored.version >= 2)
}

/// Parses a request's body as JSON. An empty body is valid if all fields of `T` have defaults.
pub(crate) fn body<T: DeserializeOwned>(bytes: &Bytes) -> Result<T, ApiError> {
    let bytes: &[u8] = if bytes.is_empty() { b"{}" } else { bytes };
    serde_json::from_slice(bytes).map_err(|error| ApiError::bad(error.to_string()))
}

/// Returns whether a query may be answered with this server's possibly old state. `stale=false` means
/// no.
pub(crate) fn is_stale(uri: &Uri) -> bool {
    parameters(uri)
        .is_ok_and(|parameters| parameters.get("stale").is_some_and(|value| !is_no(value)))
}

fn parameters(uri: &Uri) -> Result<HashMap<String, String>, ApiError> {
    let parsed = Query::<HashMap<String, String>>::try_from_uri(uri);
    match parsed {
        Ok(Query(parameters)) => Ok(parameters),
        Err(error) => Err(ApiError::bad(error.to_string())),
    }
}

fn parse_wait(text: &str) -> Result<Duration, ApiError> {
    rehearse_hcl::duration::parse_unsigned(text).map_err(|_| ApiError::bad("Invalid wait time"))
}

fn rights(ctx: &Context, headers: &HeaderMap) -> Result<Acl, ApiError> {
    if !ctx.settings.acl_enabled || plant::is(Plant::AclOpen) {
        return Ok(Acl::disabled());
    }
    let state = ctx.consensus.snapshot();
    Acl::of(&state, &secret(headers), clock::now()).map_err(|_| ApiError::denied())
}

/// Returns the token in `X-Nomad-Token` or `Authorization: Bearer`.
pub(super) fn secret(headers: &HeaderMap) -> String {
    let text = |name: HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
    let bearer = || text(header::AUTHORIZATION)?.strip_prefix("Bearer ");
    let own = text(HeaderName::from_static("x-nomad-token"));
    own.or_else(bearer).unwrap_or_default().trim().to_owned()
}

fn granted(allowed: bool) -> Result<(), ApiError> {
    if allowed {
        Ok(())
    } else {
        Err(ApiError::denied())
    }
}

fn set(response: &mut Response, name: &'static str, value: impl ToString) {
    let value = HeaderValue::from_str(&value.to_string());
    let value = value.expect("numbers and booleans are valid headers");
    response
        .headers_mut()
        .insert(HeaderName::from_static(name), value);
}
