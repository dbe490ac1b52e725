//! TLS files, a listener for HTTP and RPC, and a pool of outgoing connections. The tools share them with the simulated
//! agent.

mod certificate;
mod listener;
mod pool;
mod tls;
#[cfg(test)]
pub(crate) mod trial;

pub use listener::{Kind, Listener, ListenerError};
pub use pool::{Pool, RpcError, in_gos_words};
pub(crate) use tls::provider;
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
    pub fn is(&self, role: &str, region: &str) -> bool {
        let wanted = format!("{role}.{region}.nomad");
        self.names
            .iter()
            .any(|name| name.eq_ignore_ascii_case(&wanted))
    }
}
