//! A simulated EC2 on this machine, for agents whose join text contains its address (`endpoint=`). These agents send no
//! requests to AWS or to a metadata service. It refuses all requests, as EC2 did in outages, until [`Endpoint::answer`]
//! enables it.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use axum::Router;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use tokio::task::JoinHandle;

use super::{Machine, ec2};
use crate::connection::{Kind, Listener, ListenerError};
use crate::task;

/// EC2's response when it is overloaded (API reference, "Error codes").
const AWAY: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Response><Errors><Error><Code>Unavailable</Code>\
    <Message>The server is overloaded and can't handle the request.</Message></Error></Errors></Response>";

/// The tag of all machines.
const TAG: (&str, &str) = ("rehearse", "server");

/// The state that [`Endpoint`] shares with its listener.
#[derive(Debug, Default)]
struct Switch {
    /// Whether requests are answered, and not refused.
    answers: AtomicBool,
    /// The number of refused requests.
    refused: AtomicU64,
}

/// A listener on this machine. It stops when this is dropped.
#[derive(Debug)]
pub struct Endpoint {
    address: SocketAddr,
    state: Arc<Switch>,
    serving: JoinHandle<()>,
}

impl Endpoint {
    /// Listens on a free port. It first refuses all requests. After [`Self::answer`], it returns machines with these
    /// addresses.
    pub async fn start(addresses: &[Ipv4Addr]) -> Result<Self, ListenerError> {
        let any = SocketAddr::new(Ipv4Addr::LOCALHOST.into(), 0);
        let listener = Listener::bind(any, Kind::Http, None).await?;
        let failed = |source| ListenerError {
            address: any,
            kind: Kind::Http,
            source,
        };
        let address = listener.address().map_err(failed)?;
        let state = Arc::new(Switch::default());
        let (all, shared) = (machines(addresses), Arc::clone(&state));
        let router = Router::new().fallback(move || {
            let answer = answer(&all, &shared);
            async move { answer }
        });
        Ok(Self {
            address,
            state,
            serving: task::spawn(listener.serve(router)),
        })
    }

    /// Returns the address on which it listens.
    #[cfg(test)]
    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    /// Sets whether requests are answered from now on. If not, they are refused.
    pub fn answer(&self, answers: bool) {
        self.state.answers.store(answers, Ordering::Relaxed);
    }

    /// Returns the number of refused requests.
    pub fn refused(&self) -> u64 {
        self.state.refused.load(Ordering::Relaxed)
    }

    /// Returns the join text with which agents find these machines. It contains a region and keys, so that agents do
    /// not request them from a metadata service.
    pub fn join_text(&self) -> String {
        let (key, value) = TAG;
        format!(
            "provider=aws region=us-east-1 tag_key={key} tag_value={value} access_key_id=none \
             secret_access_key=none endpoint=http://{}",
            self.address
        )
    }
}

impl Drop for Endpoint {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

fn answer(machines: &[Machine], state: &Switch) -> Response {
    let kind = [("content-type", "text/xml;charset=UTF-8")];
    if state.answers.load(Ordering::Relaxed) {
        let all: Vec<&Machine> = machines.iter().collect();
        return (kind, ec2::machines_xml(&all)).into_response();
    }
    state.refused.fetch_add(1, Ordering::Relaxed);
    (StatusCode::SERVICE_UNAVAILABLE, kind, AWAY).into_response()
}

fn machines(addresses: &[Ipv4Addr]) -> Vec<Machine> {
    let (key, value) = TAG;
    let machine = |address: &Ipv4Addr| Machine {
        name: address.to_string(),
        address: *address,
        link_local: *address,
        instance_type: "t3.small".to_owned(),
        image: "ami-0862be96e41dcbf74".to_owned(),
        zone: "us-east-1a".to_owned(),
        architecture: "x86_64".to_owned(),
        tags: [(key.to_owned(), value.to_owned())].into(),
        metadata: false,
        tokens: true,
        shows_tags: false,
        role: None,
        may_describe: true,
    };
    addresses.iter().map(machine).collect()
}
