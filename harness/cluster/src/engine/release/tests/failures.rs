//! Each stage of a download with each kind of failure: which of them let the simulator run in a test?

use futures::future::join_all;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};

use super::*;

/// The number of connections that work before each stage.
const STAGES: [(&str, &str, usize); 5] = [
    ("TLS", "https", 0),
    ("checksums", "http", 0),
    ("signature", "http", 1),
    ("key", "http", 2),
    ("zip", "http", 3),
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Failure {
    Down,
    Closes,
    Resets,
    Stalls,
    /// It sends this, and is down afterwards.
    Sends(&'static str),
}

const FAILURES: [Failure; 9] = [
    Failure::Down,
    Failure::Closes,
    Failure::Resets,
    Failure::Stalls,
    Failure::Sends("no HTTP\r\n\r\n"),
    Failure::Sends("HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n"),
    Failure::Sends("HTTP/1.1 403 No\r\nContent-Length: 0\r\n\r\n"),
    Failure::Sends(
        "HTTP/1.1 302 Moved\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: 0\r\n\r\n",
    ),
    Failure::Sends("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\ncut"),
];

/// Passes some connections on to a server that works, and then fails.
async fn fail_after(listener: TcpListener, server: String, working: usize, failure: Failure) {
    let mut listener = Some(listener);
    let mut held = Vec::new();
    for number in 1.. {
        let Some(open) = &listener else { return };
        let (mut client, _) = open.accept().await.unwrap();
        let is_last = match failure {
            Failure::Down => number == working,
            Failure::Sends(_) => number > working,
            Failure::Closes | Failure::Resets | Failure::Stalls => false,
        };
        if is_last {
            listener = None;
        }
        if number <= working {
            let mut server = TcpStream::connect(&server).await.unwrap();
            drop(copy_bidirectional(&mut client, &mut server).await);
            continue;
        }
        if failure == Failure::Resets {
            client.set_zero_linger().unwrap();
            continue;
        }
        assert_ne!(client.read(&mut [0; 9000]).await.unwrap(), 0);
        match failure {
            Failure::Sends(text) => client.write_all(text.as_bytes()).await.unwrap(),
            Failure::Stalls => held.push(client),
            Failure::Down | Failure::Closes | Failure::Resets => {}
        }
    }
}

#[tokio::test]
async fn only_a_server_that_has_accepted_no_connection_allows_a_substitute() {
    let key = &SigningKey::generate();
    let server = &Server::start(key, PROGRAM).await;
    let in_test = &Environment {
        is_program: false,
        ..Environment::of_process()
    };
    let cases = STAGES
        .into_iter()
        .flat_map(|stage| FAILURES.map(|failure| (stage, failure)));
    let checks = cases.map(|((stage, scheme, working), failure)| async move {
        let was_reached = working > 0 || failure != Failure::Down;
        let mut base = format!("{scheme}://127.0.0.1:1");
        if was_reached {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            base = format!("{scheme}://{}", listener.local_addr().unwrap());
            let address = server.base().replace("http://", "");
            tokio::spawn(fail_after(listener, address, working, failure));
        }
        let cache = tempfile::tempdir().unwrap();
        let source = ReleaseSource {
            key_address: format!("{base}/pgp-key.txt"),
            base,
            connect_timeout: Duration::from_secs(4),
            ..source(server, cache.path(), key)
        };
        let error = fetch(&source).await.unwrap_err();
        // No other error leads to a substitute.
        let is_final =
            matches!(error, ReleaseError::Untrusted { .. }) || error.forbids_substitute(in_test);
        assert_eq!(
            is_final,
            was_reached,
            "{stage}, {failure:?}: {}",
            error_text(&error)
        );
    });
    join_all(checks).await;
}
