//! Tests whether ports can be reached from this network, like `nc -z`.

use std::fmt::Write as _;
use std::io::ErrorKind;
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

/// The timeout. Containers on the same machine answer within milliseconds.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Tries to connect to each address, and returns one line per address with the result.
pub(super) fn reach(addresses: &[SocketAddr]) -> String {
    let mut text = String::new();
    for address in addresses {
        let outcome = match TcpStream::connect_timeout(address, TIMEOUT) {
            Ok(_) => "open".to_owned(),
            Err(error) => match error.kind() {
                ErrorKind::ConnectionRefused => "refused: no program listens".to_owned(),
                ErrorKind::TimedOut | ErrorKind::WouldBlock => {
                    "silent: packets are lost".to_owned()
                }
                _ => error.to_string(),
            },
        };
        writeln!(text, "{address} {outcome}").expect("a string takes any text");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn open_and_closed_ports_have_different_results() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        assert_eq!(reach(&[address]), format!("{address} open\n"));
        drop(listener);
        let refused = format!("{address} refused: no program listens\n");
        assert_eq!(reach(&[address]), refused);
    }
}
