//! Lists the TCP addresses on which programs of this network listen.

use std::net::{IpAddr, SocketAddr};

use super::NetError;

const IPV4: &str = "/proc/net/tcp";
const IPV6: &str = "/proc/net/tcp6";
/// The state of a socket that listens.
const LISTEN: &str = "0A";

pub(super) fn listening() -> Result<String, NetError> {
    let mut table =
        std::fs::read_to_string(IPV4).map_err(|error| NetError::Counters(IPV4, error))?;
    // A kernel without IPv6 has no such file.
    table += &std::fs::read_to_string(IPV6).unwrap_or_default();
    Ok(table
        .lines()
        .filter_map(listener)
        .map(|address| format!("{address}\n"))
        .collect())
}

fn listener(row: &str) -> Option<SocketAddr> {
    let [_, local, _, LISTEN, ..] = row.split_whitespace().collect::<Vec<_>>()[..] else {
        return None;
    };
    let (address, port) = local.split_once(':')?;
    // The kernel prints each four bytes as a number of this machine.
    let mut bytes = Vec::new();
    for start in (0..address.len()).step_by(8) {
        bytes.extend(
            u32::from_str_radix(address.get(start..start + 8)?, 16)
                .ok()?
                .to_ne_bytes(),
        );
    }
    let address = match <[u8; 4]>::try_from(bytes) {
        Ok(bytes) => IpAddr::from(bytes),
        Err(bytes) => IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?),
    };
    Some(SocketAddr::new(
        address.to_canonical(),
        u16::from_str_radix(port, 16).ok()?,
    ))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::{TcpListener, TcpStream};

    #[test]
    fn a_listener_is_listed_and_a_connection_is_not() {
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = server.local_addr().unwrap();
        let client = TcpStream::connect(address).unwrap();
        let listed = super::listening().unwrap();
        assert!(listed.contains(&format!("{address}\n")), "{listed}");
        assert!(
            !listed.contains(&format!("{}\n", client.local_addr().unwrap())),
            "{listed}"
        );
    }
}
