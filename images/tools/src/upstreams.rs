//! Lets a stand-in replace Consul's proxy: it listens on ports of the task's loopback address, and forwards each
//! connection to an instance of a service. A template writes the instances to a file, one per line.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use rehearse_jobspec::clock;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

use crate::task;
use crate::workload::say;

/// The pause before the next attempt to open a port that is in use. In a client's own network, there may be two
/// stand-ins with the same port until one of them ends.
const TRY_AGAIN: Duration = Duration::from_secs(1);

/// A port, and the file with the instances to which its connections are forwarded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Upstream {
    port: u16,
    file: PathBuf,
}

/// Parses `PORT=FILE,PORT=FILE`.
pub(crate) fn parse(text: &str) -> Result<Vec<Upstream>, String> {
    let parse_pair = |pair: &str| {
        let (port, file) = pair.split_once('=')?;
        let port = port.parse().ok()?;
        let file = PathBuf::from(file);
        Some(Upstream { port, file })
    };
    let read =
        |pair: &str| parse_pair(pair).ok_or_else(|| format!("`{pair}`: expected `PORT=FILE`"));
    text.split(',').map(read).collect()
}

/// Forwards connections until the program ends.
pub(crate) async fn serve(upstream: Upstream) {
    let address = (Ipv4Addr::LOCALHOST, upstream.port);
    let mut is_logged = false;
    let listener = loop {
        match TcpListener::bind(address).await {
            Ok(listener) => break listener,
            Err(error) => {
                if !std::mem::replace(&mut is_logged, true) {
                    say(&format!("port {}: {error}: trying again", upstream.port));
                }
                clock::sleep(TRY_AGAIN).await;
            }
        }
    };
    let (upstream, turn) = (Arc::new(upstream), Arc::new(AtomicUsize::new(0)));
    while let Ok((mut near, _)) = listener.accept().await {
        let (upstream, turn) = (Arc::clone(&upstream), Arc::clone(&turn));
        task::spawn(async move {
            if let Some(mut far) = connect(&upstream, &turn).await {
                // Either side can close the connection at any time.
                drop(copy_bidirectional(&mut near, &mut far).await);
            }
        });
    }
}

/// Connects to the next instance. If it does not answer, the following ones are tried.
async fn connect(upstream: &Upstream, turn: &AtomicUsize) -> Option<TcpStream> {
    let text = tokio::fs::read_to_string(&upstream.file).await.ok()?;
    let all: Vec<SocketAddr> = text
        .lines()
        .filter_map(|line| line.trim().parse().ok())
        .collect();
    let first = turn.fetch_add(1, Ordering::Relaxed);
    for at in 0..all.len() {
        if let Ok(far) = TcpStream::connect(all[(first + at) % all.len()]).await {
            return Some(far);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    #[test]
    fn ports_and_files_are_understood() {
        let upstream = |port, file: &str| Upstream {
            port,
            file: PathBuf::from(file),
        };
        let expected = vec![upstream(80, "/local/a"), upstream(81, "b")];
        assert_eq!(parse("80=/local/a,81=b"), Ok(expected));
        assert!(parse("80").is_err_and(|why| why.contains("`80`")));
    }

    #[tokio::test]
    async fn a_connection_reaches_an_instance_that_answers() {
        let there = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let gone = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let (there_at, gone_at) = (there.local_addr().unwrap(), gone.local_addr().unwrap());
        drop(gone);
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("upstream");
        std::fs::write(&file, format!("{gone_at}\n{there_at}\n")).expect("a file");
        let turn = AtomicUsize::new(0);
        let upstream = Upstream { port: 0, file };
        for _ in 0..2 {
            let mut near = connect(&upstream, &turn)
                .await
                .expect("one of them answers");
            let (mut far, _) = there.accept().await.expect("it is reached");
            far.write_all(b"hello").await.expect("it is open");
            drop(far);
            let mut received = String::new();
            near.read_to_string(&mut received)
                .await
                .expect("it is open");
            assert_eq!(received, "hello");
        }
    }
}
