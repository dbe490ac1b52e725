//! Calls between agents, through the connections of `rehearse_tools::connection`.
//!
//! RPC is HTTP/1.1 with JSON over mutual TLS, not Nomad's yamux and msgpack. Only agents use it. The
//! names and permissions (who may call what) are those of Nomad.

#[cfg(test)]
mod cut;
mod message;
mod reverse;
mod servers;
#[cfg(test)]
#[path = "../../../tools/src/connection/trial.rs"]
pub(crate) mod trial;

#[cfg(test)]
pub use cut::Pool;
pub(crate) use message::Message;
#[cfg(not(test))]
pub use rehearse_tools::connection::Pool;
#[cfg(test)]
use rehearse_tools::connection::TlsSettings;
pub use rehearse_tools::connection::{RpcError, in_gos_words};
pub use reverse::{Callee, PATH as REVERSE_PATH, Reverse, ReverseError};
pub use servers::ServerClient;

#[cfg(test)]
mod tests;
