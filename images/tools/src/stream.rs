//! One type for all connections that carry HTTP: TCP with or without TLS, Unix sockets, and upgraded ones. Otherwise
//! hyper's client and server would be compiled once for each of them.

use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};

/// A connection of any kind.
pub trait Duplex: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Duplex for T {}

/// An open connection, as hyper needs it.
pub type Stream = TokioIo<Box<dyn Duplex>>;

/// Prepares a connection for hyper.
pub fn boxed(connection: impl Duplex + 'static) -> Stream {
    TokioIo::new(Box::new(connection))
}
