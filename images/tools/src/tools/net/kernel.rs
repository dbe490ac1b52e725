//! Sends requests to the kernel's routing subsystem with rtnetlink (`man 7 rtnetlink`).

use nix::errno::Errno;

use super::NetError;
use crate::netlink::{Socket, Subsystem};

/// A connection to the kernel's routing subsystem.
pub(super) struct Kernel(Socket);

impl Kernel {
    pub(super) fn open() -> Result<Self, NetError> {
        Socket::open(Subsystem::Routing)
            .map(Self)
            .map_err(|reason| error("connect to the kernel's routing subsystem", reason))
    }

    /// Sends a request, and returns the bodies of all replies. `action` describes the request in errors.
    pub(super) fn ask(&self, request: &[u8], action: &str) -> Result<Vec<Vec<u8>>, NetError> {
        self.0.ask(request).map_err(|reason| error(action, reason))
    }
}

fn error(action: &str, reason: Errno) -> NetError {
    let action = action.to_owned();
    match reason {
        Errno::EBADMSG => NetError::Reply { action },
        _ => NetError::Kernel { action, reason },
    }
}
