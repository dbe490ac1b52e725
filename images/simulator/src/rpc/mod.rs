//! The connections of agents: TLS files, one listener for both RPC and HTTP, and the pool of outgoing
//! connections.
//!
//! RPC is HTTP/1.1 with JSON over mutual TLS, not Nomad's yamux and msgpack. Only agents use it. The
//! names and permissions (who may call what) are those of Nomad.

mod certificate;
#[cfg(test)]
mod cut;
mod listener;
mod message;
mod pool;
mod reverse;
mod servers;
mod tls;
#[cfg(test)]
pub(crate) mod trial;

pub use listener::{Kind, Listener, ListenerError};
pub(crate) use message::Message;
pub(crate) use pool::in_gos_words;
pub use pool::{Pool, RpcError};
pub use reverse::{Callee, PATH as REVERSE_PATH, Reverse, ReverseError};
pub use servers::ServerClient;
pub use tls::{Tls, TlsError, TlsSettings};

use std::net::SocketAddr;
use std::sync::Arc;

/// The sender of a request. The listener adds it as a request extension.
#[derive(Clone, Debug)]
pub struct Caller {
    /// The address of the other end of the connection.
    pub address: SocketAddr,
    /// The DNS names and the common name of its certificate; empty without a client certificate.
    pub names: Arc<[String]>,
}

impl Caller {
    /// Returns whether the certificate is for `<role>.<region>.nomad`.
    #[must_use]
    pub fn is(&self, role: &str, region: &str) -> bool {
        let wanted = format!("{role}.{region}.nomad");
        self.names
            .iter()
            .any(|name| name.eq_ignore_ascii_case(&wanted))
    }
}

#[cfg(test)]
mod tests;
