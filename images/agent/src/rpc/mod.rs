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
pub(crate) use cut::Pool;
pub(crate) use message::Message;
#[cfg(not(test))]
pub(crate) use rehearse_tools::connection::Pool;
#[cfg(test)]
use rehearse_tools::connection::TlsSettings;
pub(crate) use rehearse_tools::connection::{RpcError, in_gos_words};
pub(crate) use reverse::{Callee, PATH as REVERSE_PATH, Reverse, ReverseError};
pub(crate) use servers::ServerClient;

#[cfg(test)]
mod tests;
