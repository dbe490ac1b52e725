//! Remembers how far requests have come with a server. The errors of the HTTP client do not show that: it reports a TLS
//! handshake as part of connecting, and a redirect not at all.

use std::sync::atomic::{AtomicBool, Ordering};

use rustls::NamedGroup;
use rustls::client::{ClientSessionStore, Tls12ClientSessionValue, Tls13ClientSessionValue};
use rustls::pki_types::ServerName;

#[derive(Debug, Default)]
pub(super) struct Contact {
    has_begun_tls: AtomicBool,
    has_responded: AtomicBool,
}

impl Contact {
    pub fn note_response(&self) {
        self.has_responded.store(true, Ordering::Relaxed);
    }

    pub fn has_responded(&self) -> bool {
        self.has_responded.load(Ordering::Relaxed)
    }

    pub fn has_accepted(&self) -> bool {
        self.has_responded() || self.has_begun_tls.load(Ordering::Relaxed)
    }
}

/// rustls asks for an earlier session before each handshake, so once the server has accepted the connection. None is
/// stored.
impl ClientSessionStore for Contact {
    fn take_tls13_ticket(&self, _: &ServerName<'static>) -> Option<Tls13ClientSessionValue> {
        self.has_begun_tls.store(true, Ordering::Relaxed);
        None
    }

    fn insert_tls13_ticket(&self, _: ServerName<'static>, _: Tls13ClientSessionValue) {}

    fn tls12_session(&self, _: &ServerName<'_>) -> Option<Tls12ClientSessionValue> {
        None
    }

    fn set_tls12_session(&self, _: ServerName<'static>, _: Tls12ClientSessionValue) {}

    fn remove_tls12_session(&self, _: &ServerName<'static>) {}

    fn kx_hint(&self, _: &ServerName<'_>) -> Option<NamedGroup> {
        None
    }

    fn set_kx_hint(&self, _: ServerName<'static>, _: NamedGroup) {}
}
