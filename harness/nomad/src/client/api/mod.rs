//! The HTTP client for one agent's API: connection, certificates, token, errors. The typed calls
//! are in `calls.rs`.
//!
//! Certificates are always verified. Only the given authority is trusted, and the server's certificate
//! must contain the host name of the address.

mod connection;
mod contact;
mod error;
mod live_agent;
mod reply;

use std::fmt;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use reqwest::Method;
use serde::de::DeserializeOwned;
use serde_json::Value;

use self::connection::{SharedHttpClient, client};
use self::contact::Contact;
use self::error::sort_failure;
use self::reply::{Nulls, decode, decode_edited, header_texts, without_body};
use super::exchange::{Answer, Exchange};
use super::query::{Query, Reply};
use super::trust::{Handshake, LastHandshake};
use super::types::Token;
use crate::relay::Relay;

pub use self::connection::SharedAddress;
pub use self::error::{ApiError, Call, ConnectionFailure};
pub use self::live_agent::LiveAgent;

/// The namespace of a call or a job that names none.
pub const DEFAULT_NAMESPACE: &str = "default";

/// Default timeout for a call. Nomad itself holds a call for up to 5 s while there is no leader
/// (`RPCHoldTimeout`), and answers at the latest shortly after that.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Additional timeout for untyped blocking queries. No query here waits longer.
const BLOCKING_TIMEOUT: Duration = Duration::from_secs(40);

/// The settings for a client of one agent.
#[derive(Clone)]
pub struct ApiConfig {
    /// `https://127.0.0.1:PORT`. With `http://` the certificates are not used.
    pub addr: String,
    /// The certificate of the authority that signed the agent's certificate, PEM.
    pub ca_pem: String,
    /// The certificate for this client, PEM; empty for none.
    pub cert_pem: String,
    /// Its private key, PEM.
    pub key_pem: String,
    /// The token for the calls, if there is one.
    pub token: Option<Token>,
}

impl fmt::Debug for ApiConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ApiConfig")
            .field("addr", &self.addr)
            .field("token", &self.token)
            .finish_non_exhaustive()
    }
}

/// A client for one agent's HTTP API. Clones share connections.
///
/// ```no_run
/// # async fn example(api: rehearse_nomad::client::Api) -> Result<(), Box<dyn std::error::Error>> {
/// // In a test: `let api = cluster.api().await?;`
/// api.post_value("namespace/team-a", &serde_json::json!({ "Name": "team-a" })).await?;
/// let team = api.in_namespace("team-a");
/// let mut job = team.parse_job(&std::fs::read_to_string("web.nomad.hcl")?).await?;
/// job["Namespace"] = "team-a".into();
/// team.register(&job).await?;
/// team.scale("web", "web", 3).await?;
/// assert_eq!(team.job("web").await?.task_groups[0].count, 3);
/// # Ok(())
/// # }
/// ```
///
/// [`Api::get_value`] and [`Api::post_value`] reach the endpoints that have no method.
#[derive(Clone)]
pub struct Api {
    way: SharedHttpClient,
    addr: Arc<str>,
    token: Option<Token>,
    /// The agent's current address, if the name in its URL is only for the certificate.
    place: Option<SharedAddress>,
    /// Options for all calls of this client, in addition to those of each query.
    pub(super) defaults: Query,
    /// The path of the built-in program for jobs, if it differs from the path in containers.
    pub(super) program: Option<Arc<str>>,
    /// The way to the cluster's tasks, if this machine has no route to them.
    pub(crate) relay: Option<Relay>,
    /// What is different if the agent belongs to a live cluster.
    pub(crate) live: Option<LiveAgent>,
    /// Whether any agent of the cluster may answer, as behind a load balancer.
    is_shared: bool,
    /// Whether a scenario has turned off TLS for the agent's HTTP.
    is_plain: Arc<AtomicBool>,
    contact: Arc<Mutex<Contact>>,
    handshake: LastHandshake,
}

impl fmt::Debug for Api {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Api")
            .field("addr", &self.addr)
            .field("token", &self.token)
            .finish_non_exhaustive()
    }
}

impl Api {
    /// Creates a client. It does not connect yet.
    ///
    /// # Errors
    /// `BadAddress`, `BadPem`, `Client`.
    pub fn new(config: ApiConfig) -> Result<Self, ApiError> {
        Self::create(config, None)
    }

    /// Creates a client for an agent with a changing address. The host in `config.addr` must be a name.
    /// It is only compared with the agent's certificate.
    ///
    /// # Errors
    /// `BadAddress`, `BadPem`, `Client`.
    pub fn at(config: ApiConfig, place: SharedAddress) -> Result<Self, ApiError> {
        Self::create(config, Some(place))
    }

    fn create(config: ApiConfig, place: Option<SharedAddress>) -> Result<Self, ApiError> {
        let addr = config.addr.trim_end_matches('/').to_owned();
        if !addr.starts_with("https://") && !addr.starts_with("http://") {
            return Err(ApiError::BadAddress { addr });
        }
        let shown = Some((config.cert_pem.as_str(), config.key_pem.as_str()));
        let handshake = LastHandshake::default();
        Ok(Self {
            way: SharedHttpClient::new(
                client(&addr, &config.ca_pem, shown, place.as_ref(), &handshake)?,
                &config.ca_pem,
            ),
            addr: addr.into(),
            token: config.token,
            place,
            defaults: Query::default(),
            program: None,
            relay: None,
            live: None,
            is_shared: false,
            is_plain: Arc::default(),
            contact: Arc::default(),
            handshake,
        })
    }

    /// Returns a client with another certificate and key, or with none. It uses new connections,
    /// because the existing ones were made with the old certificate.
    ///
    /// # Errors
    /// `BadPem`, `Client`.
    pub fn showing(&self, certificate: Option<(&str, &str)>) -> Result<Self, ApiError> {
        let (_, ca_pem) = self.way.get();
        let http = client(
            &self.addr,
            &ca_pem,
            certificate,
            self.place.as_ref(),
            &self.handshake,
        )?;
        Ok(Self {
            way: SharedHttpClient::new(http, &ca_pem),
            ..self.clone()
        })
    }

    /// From now on, uses HTTP without TLS, or with it again. This also applies to clones.
    pub fn set_plain(&self, is_plain: bool) {
        self.is_plain.store(is_plain, Ordering::Relaxed);
    }

    fn url(&self, path: &str) -> String {
        match self.addr.strip_prefix("https://") {
            Some(host) if self.is_plain.load(Ordering::Relaxed) => format!("http://{host}{path}"),
            _ => format!("{}{path}", self.addr),
        }
    }

    /// From now on, trusts these authorities and presents this certificate (with its key). This also applies to clones.
    ///
    /// # Errors
    /// `BadPem`, `Client`.
    pub fn believe(&self, ca_pem: &str, certificate: (&str, &str)) -> Result<(), ApiError> {
        let http = client(
            &self.addr,
            ca_pem,
            Some(certificate),
            self.place.as_ref(),
            &self.handshake,
        )?;
        *self.way.0.lock().unwrap_or_else(PoisonError::into_inner) = (http, ca_pem.into());
        Ok(())
    }

    /// Returns the agent's certificate (DER). For an existing connection, this is the certificate at
    /// the time when it was made.
    pub async fn certificate_served(&self) -> Result<Vec<u8>, ApiError> {
        let request = Exchange::new("GET", "status/leader?stale");
        let (answer, response) = self.open(&request, self.timeout_for(&request.path)).await?;
        let shown = response.extensions().get::<reqwest::tls::TlsInfo>();
        let shown = shown.and_then(reqwest::tls::TlsInfo::peer_certificate);
        shown.map(<[u8]>::to_vec).ok_or_else(|| ApiError::Decode {
            call: answer.call,
            reason: "a certificate was expected".to_owned(),
            body: "none".to_owned(),
        })
    }

    /// Returns the certificates of the last TLS handshake, even if it has failed.
    #[doc(hidden)]
    pub fn last_handshake(&self) -> Option<Handshake> {
        self.handshake.get()
    }

    /// Returns a client with this token.
    pub fn with_token(&self, token: Token) -> Self {
        Self {
            token: Some(token),
            ..self.clone()
        }
    }

    /// Returns a client for agents without containers: the jobs that it registers use the built-in
    /// program at this path.
    pub fn with_program(&self, path: &str) -> Self {
        Self {
            program: Some(path.into()),
            ..self.clone()
        }
    }

    /// Makes requests to the cluster's tasks use a relay.
    pub fn use_relay(&mut self, relay: Relay) {
        self.relay = Some(relay);
    }

    /// Returns the HTTP client with the certificates, for requests that are passed on unchanged.
    pub fn http(&self) -> reqwest::Client {
        self.way.get().0
    }

    /// Returns the path at which the jobs of this cluster find the built-in program.
    pub fn program(&self) -> &str {
        self.program
            .as_deref()
            .unwrap_or(rehearse_jobspec::BUILT_IN)
    }

    /// Returns a client without a token.
    pub fn without_token(&self) -> Self {
        Self {
            token: None,
            ..self.clone()
        }
    }

    /// Returns a client whose reads are answered by any server from its own state.
    pub fn stale(&self) -> Self {
        let mut api = self.clone();
        api.defaults.stale = true;
        api
    }

    /// Returns a client with this timeout for its calls.
    pub fn timeout(&self, after: Duration) -> Self {
        let mut api = self.clone();
        api.defaults.timeout = Some(after);
        api
    }

    /// Returns a client whose calls the agent forwards to another region.
    pub fn in_region(&self, region: &str) -> Self {
        let mut api = self.clone();
        api.defaults.region = Some(region.to_owned());
        api
    }

    /// Returns a client for this namespace. [`Api::exchange`] still sends its path without changes.
    pub fn in_namespace(&self, namespace: &str) -> Self {
        let mut api = self.clone();
        api.defaults.params = vec![("namespace".to_owned(), namespace.to_owned())];
        api
    }

    /// Returns the namespace of its calls.
    pub fn namespace(&self) -> &str {
        let mut params = self.defaults.params.iter();
        let found = params.find(|(key, _)| key == "namespace");
        found.map_or(DEFAULT_NAMESPACE, |(_, namespace)| namespace)
    }

    /// Returns the agent's address.
    pub fn addr(&self) -> &str {
        &self.addr
    }

    /// Returns the address at which the agent is reached, if it differs from the one in the cluster.
    pub fn place(&self) -> Option<SocketAddr> {
        self.place.as_ref().map(SharedAddress::address)
    }

    /// Returns the token for the calls.
    pub fn token(&self) -> Option<&Token> {
        self.token.as_ref()
    }

    /// Reads `/v1/PATH` (`path` has no `/v1/`). Null counts as missing.
    pub async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &Query,
    ) -> Result<Reply<T>, ApiError> {
        let (call, reply) = self.send(Method::GET, path, query, None, &[]).await?;
        decode_edited(&call, reply, Nulls::Absent, |answer| {
            if let Some(live) = &self.live {
                live_agent::rename(path, answer, &live.node_names);
            }
        })
    }

    /// Reads a whole list in one request, as Nomad's own command does. Null counts as empty.
    ///
    /// Pages may never end: Nomad compares their tokens in another order than that of its list (hashicorp/nomad#28211
    /// and #25435).
    pub async fn get_list<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &Query,
    ) -> Result<Vec<T>, ApiError> {
        let reply = self.get::<Option<Vec<T>>>(path, query).await?;
        Ok(reply.value.unwrap_or_default())
    }

    /// Reads `/v1/PATH` without changes, including null.
    pub async fn get_value(&self, path: &str, query: &Query) -> Result<Reply<Value>, ApiError> {
        let (call, reply) = self.send(Method::GET, path, query, None, &[]).await?;
        decode(&call, reply, Nulls::Kept)
    }

    /// Reads `/v1/PATH`. One error status is accepted, because it has a normal body, too (429 from
    /// autopilot).
    pub(super) async fn get_or<T: DeserializeOwned>(
        &self,
        path: &str,
        accepted: u16,
    ) -> Result<Reply<T>, ApiError> {
        let (call, reply) = self
            .send(Method::GET, path, &Query::default(), None, &[accepted])
            .await?;
        decode(&call, reply, Nulls::Absent)
    }

    /// Writes to `/v1/PATH`. An empty reply counts as `null`.
    pub async fn put<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &Query,
        body: &Value,
    ) -> Result<Reply<T>, ApiError> {
        let (call, reply) = self.send(Method::PUT, path, query, Some(body), &[]).await?;
        decode(&call, reply, Nulls::Absent)
    }

    /// Posts to `/v1/PATH` and returns the reply without changes, including null.
    pub async fn post_value(&self, path: &str, body: &Value) -> Result<Value, ApiError> {
        let (call, reply) = self
            .send(Method::POST, path, &Query::default(), Some(body), &[])
            .await?;
        decode(&call, reply, Nulls::Kept).map(|reply| reply.value)
    }

    /// Deletes `/v1/PATH`.
    pub async fn delete<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &Query,
    ) -> Result<Reply<T>, ApiError> {
        let (call, reply) = self.send(Method::DELETE, path, query, None, &[]).await?;
        decode(&call, reply, Nulls::Absent)
    }

    /// Sends a request with the token and timeout of this client, and returns the reply with any
    /// status.
    ///
    /// # Errors
    /// [`ApiError`], if there was no complete reply.
    pub async fn exchange(&self, request: &Exchange) -> Result<Answer, ApiError> {
        self.exchange_until(request, |_| false).await
    }

    /// Like [`Api::exchange`], for a reply that never ends: reads until `enough` returns true for the
    /// bytes received so far, and closes the connection.
    ///
    /// # Errors
    /// [`ApiError`]; `TimedOut` if `enough` never returned true.
    pub async fn exchange_until(
        &self,
        request: &Exchange,
        enough: impl Fn(&[u8]) -> bool + Send,
    ) -> Result<Answer, ApiError> {
        self.read_reply(request, move |answer, piece| {
            answer.body.extend_from_slice(piece);
            enough(&answer.body)
        })
        .await
    }

    /// Sends a request, and passes each piece of the reply's body to `enough`, until that returns true. The first piece
    /// is empty, so that the status alone can be enough.
    pub(super) async fn read_reply(
        &self,
        request: &Exchange,
        mut enough: impl FnMut(&mut Answer, &[u8]) -> bool + Send,
    ) -> Result<Answer, ApiError> {
        let after = self.timeout_for(&request.path);
        let (mut answer, mut response) = self.open(request, after).await?;
        let mut is_enough = enough(&mut answer, &[]);
        while !is_enough {
            match response.chunk().await {
                Ok(Some(piece)) => is_enough = enough(&mut answer, &piece),
                Ok(None) => break,
                Err(error) => return Err(sort_failure(&answer.call, after, &error)),
            }
        }
        Ok(answer)
    }

    /// Like [`Api::exchange`], for a stream that may stay silent: returns the status, and the bytes that arrive
    /// within `duration` after it. Any end of the connection is the end of the stream, because Nomad from 1.11.2 on
    /// drops it without ending the body.
    ///
    /// # Errors
    /// [`ApiError`], if there was no status.
    pub async fn listen(&self, request: &Exchange, duration: Duration) -> Result<Answer, ApiError> {
        let after = self.timeout_for(&request.path) + duration;
        let (mut answer, mut response) = self.open(request, after).await?;
        let reading = async {
            while let Ok(Some(piece)) = response.chunk().await {
                answer.body.extend_from_slice(&piece);
            }
        };
        let _still_open = tokio::time::timeout(duration, reading).await;
        Ok(answer)
    }

    /// Returns the timeout for a call. It is longer for blocking queries.
    fn timeout_for(&self, path: &str) -> Duration {
        let blocks = path.contains("index=");
        let wait = if blocks {
            BLOCKING_TIMEOUT
        } else {
            Duration::ZERO
        };
        self.defaults.timeout.unwrap_or(CALL_TIMEOUT) + wait
    }

    /// Sends a request. Returns the answer without its body, and the response to read that from.
    async fn open(
        &self,
        exchange: &Exchange,
        after: Duration,
    ) -> Result<(Answer, reqwest::Response), ApiError> {
        let method = Method::from_bytes(exchange.method.as_bytes())
            .map_err(|error| ApiError::Client(Box::new(error)))?;
        let mut request = self.request(method, &exchange.path).timeout(after);
        for (name, value) in &exchange.headers {
            request = request.header(name, value);
        }
        if let Some(body) = &exchange.body {
            request = request.body(body.clone());
        }
        let call = exchange.call(&self.addr);
        let sent = request.send().await;
        let response = sent.map_err(|error| sort_failure(&call, after, &error))?;
        let answer = Answer {
            call,
            status: response.status().as_u16(),
            headers: header_texts(response.headers()),
            body: Vec::new(),
        };
        Ok((answer, response))
    }

    /// Logs a request, and begins it with the token.
    fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        self.log(&method, path);
        let request = self.http().request(method, self.url(path));
        match &self.token {
            Some(token) => request.header("X-Nomad-Token", token.secret()),
            None => request,
        }
    }

    /// Logs a request without its query, headers and body, which may contain secrets.
    fn log(&self, method: &Method, path: &str) {
        let path = path.split('?').next().unwrap_or_default();
        let agent = self.addr.rsplit('@').next().unwrap_or_default();
        tracing::debug!(target: "rehearse::nomad", %method, path, agent, "request");
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        query: &Query,
        body: Option<&Value>,
        accepted: &[u16],
    ) -> Result<(Call, Reply<Vec<u8>>), ApiError> {
        let call = Call {
            method: method_name(&method),
            path: format!("/v1/{path}"),
            addr: self.addr.to_string(),
        };
        let mut query_sent = query.clone();
        query_sent.stale |= self.defaults.stale;
        query_sent.region = query_sent.region.or_else(|| self.defaults.region.clone());
        // Nomad uses the first value of a parameter, so those of the query win.
        query_sent.params.extend_from_slice(&self.defaults.params);
        let timeout = query.timeout.or(self.defaults.timeout).unwrap_or_else(|| {
            // A blocking query may take up to a sixteenth longer than its wait.
            let wait = query.blocking.map_or(Duration::ZERO, |(_, wait)| wait);
            CALL_TIMEOUT + wait + wait / 16
        });
        let request = self.request(method, &call.path);
        let mut request = request.query(&query_sent.pairs()).timeout(timeout);
        if let Some(body) = body {
            request = request.json(body);
        }
        let sort = |error: reqwest::Error| sort_failure(&call, timeout, &error);
        let response = request.send().await.map_err(sort)?;
        let status = response.status().as_u16();
        let reply = without_body(&response);
        let bytes = response.bytes().await.map_err(sort)?.to_vec();
        if !(200..300).contains(&status) && !accepted.contains(&status) {
            let body = String::from_utf8_lossy(&bytes).trim().to_owned();
            return Err(ApiError::Status { call, status, body });
        }
        Ok((call, reply.map(|()| bytes)))
    }
}

fn method_name(method: &Method) -> &'static str {
    match *method {
        Method::PUT => "PUT",
        Method::POST => "POST",
        Method::DELETE => "DELETE",
        _ => "GET",
    }
}

#[cfg(test)]
mod tests;
