//! Ports for tests that close a port and open it again.

use std::net::{TcpListener, UdpSocket};
use std::sync::atomic::{AtomicU32, Ordering};

/// The number of ports that are reserved for each test process.
const EACH: u32 = 16;

/// Returns a port of 127.0.0.1 that is free for TCP and UDP, and stays free until the caller opens it:
/// the system takes the ports of outgoing connections from a higher range, clusters use ports from 20000,
/// and test processes that run at the same time look in different places.
pub fn free_port() -> u16 {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    loop {
        let next = NEXT.fetch_add(1, Ordering::Relaxed);
        let place = (std::process::id().wrapping_mul(EACH).wrapping_add(next)) % 10_000;
        let port = 10_000 + u16::try_from(place).expect("it is below 10000");
        let at = ("127.0.0.1", port);
        if TcpListener::bind(at).is_ok() && UdpSocket::bind(at).is_ok() {
            return port;
        }
    }
}
