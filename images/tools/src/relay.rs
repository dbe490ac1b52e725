//! `relay NETWORK`: connects a machine that has no route to containers with those of one cluster.
//!
//! A caller sends one line: the cluster's secret and an address. If the secret is right, the relay answers [`HELLO`].
//! Then it answers [`CONNECTED`] and passes all bytes on, or [`FAILED`] or [`REFUSED`] with the reason.
//!
//! `relay --stdio`, in the same container, brings it callers through a tunnel on its standard input and output.
//!
//! `relay --expose` is the other direction: it opens a port for tasks, and passes their connections into such a tunnel.
//! It first writes [`HELLO`] and the port's number.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::os::fd::AsFd as _;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use ipnet::Ipv4Net;
use rehearse_jobspec::clock;
use rehearse_jobspec::relay::{CONNECTED, FAILED, HELLO, REFUSED};
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader, Join};
use tokio::net::unix::pipe;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use crate::{task, tunnel};

/// The port in its container.
pub const PORT: u16 = 1080;
/// The folder of [`SECRET_FILE`].
pub const FOLDER: &str = "/etc/rehearse";
pub const SECRET_FILE: &str = "/etc/rehearse/relay.secret";
/// The argument that makes it the far end of a tunnel.
pub const STDIO: &str = "--stdio";
/// The argument that makes it the near end of a tunnel.
pub const EXPOSE: &str = "--expose";

const LINE_MAX: u64 = 256;
/// How long a caller may take to send its line, and a task to accept. Callers have shorter limits of their own.
const WAIT_MAX: Duration = Duration::from_secs(30);
/// The pause after a connection could not be accepted, e.g. because too many are open.
const ACCEPT_AGAIN: Duration = Duration::from_millis(50);
const CONNECT_AGAIN: Duration = Duration::from_millis(5);

struct Relay {
    network: Ipv4Net,
    /// The hash of the secret. The time that it takes to compare hashes says nothing about the secret.
    secret: [u8; 32],
}

pub(crate) fn run(args: &[String]) -> ExitCode {
    crate::allow_all_open_files();
    if args == [STDIO] {
        let served = task::runtime().and_then(|runtime| runtime.block_on(serve_tunnel()));
        return crate::tools::report(served.map(|()| String::new()));
    }
    if args == [EXPOSE] {
        let served = task::runtime().and_then(|runtime| runtime.block_on(expose()));
        return crate::tools::report(served.map(|()| String::new()));
    }
    let Some(Ok(network)) = args.first().map(|text| text.parse()) else {
        return crate::usage(
            "wrong arguments",
            "expected `relay NETWORK`, e.g. `relay 10.84.3.0/24`\n",
        );
    };
    let serve = || -> io::Result<String> {
        let secret = Sha256::digest(std::fs::read(SECRET_FILE)?).into();
        crate::task::runtime()?.block_on(async {
            let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
            let relay = Relay { network, secret };
            match relay.serve(listener).await {}
        })
    };
    crate::tools::report(serve())
}

async fn serve_tunnel() -> io::Result<()> {
    let relay = SocketAddr::from((Ipv4Addr::LOCALHOST, PORT));
    // Its container may have started only a moment ago.
    let listening = async {
        while TcpStream::connect(relay).await.is_err() {
            clock::sleep(CONNECT_AGAIN).await;
        }
    };
    timeout(WAIT_MAX, listening).await?;
    let served = tunnel::serve(stdio()?, relay).await;
    served.map_err(io::Error::other)
}

/// Ends with its standard input.
async fn expose() -> io::Result<()> {
    let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, 0)).await?;
    let mut stream = stdio()?;
    stream.write_u8(HELLO).await?;
    stream.write_u16(listener.local_addr()?.port()).await?;
    let (near_end, connection) = tunnel::NearEnd::with_connection(stream).await?;
    task::spawn(async move {
        loop {
            let caller = accept(&listener).await;
            let near_end = near_end.clone();
            // The caller sees every error as a closed connection.
            task::spawn(async move { near_end.open().await?.carry(caller).await });
        }
    });
    connection.await.map_err(io::Error::other)
}

fn stdio() -> io::Result<Join<pipe::Receiver, pipe::Sender>> {
    let input = pipe::Receiver::from_owned_fd(io::stdin().as_fd().try_clone_to_owned()?)?;
    let output = pipe::Sender::from_owned_fd(io::stdout().as_fd().try_clone_to_owned()?)?;
    Ok(tokio::io::join(input, output))
}

async fn accept(listener: &TcpListener) -> TcpStream {
    loop {
        match listener.accept().await {
            Ok((caller, _)) => return caller,
            Err(_) => clock::sleep(ACCEPT_AGAIN).await,
        }
    }
}

impl Relay {
    async fn serve(self, listener: TcpListener) -> std::convert::Infallible {
        let relay = Arc::new(self);
        loop {
            let caller = accept(&listener).await;
            let relay = relay.clone();
            // The caller sees every error as a closed connection.
            task::spawn(async move { drop(relay.connect(caller).await) });
        }
    }

    /// Returns whether an address is one of the cluster's containers. The first one of the network is the engine's
    /// own machine.
    fn reaches(&self, address: Ipv4Addr) -> bool {
        let gateway = self.network.hosts().next();
        self.network.contains(&address)
            && Some(address) > gateway
            && address != self.network.broadcast()
    }

    async fn connect(&self, caller: TcpStream) -> io::Result<()> {
        caller.set_nodelay(true)?;
        let (mut caller, mut line) = (BufReader::new(caller), String::new());
        timeout(WAIT_MAX, (&mut caller).take(LINE_MAX).read_line(&mut line)).await??;
        let (secret, address) = line.trim_end().split_once(' ').unwrap_or_default();
        if <[u8; 32]>::from(Sha256::digest(secret)) != self.secret {
            return Ok(());
        }
        caller.write_u8(HELLO).await?;
        let address = address.parse::<SocketAddrV4>().ok();
        let Some(address) = address.filter(|address| self.reaches(*address.ip())) else {
            caller.write_u8(REFUSED).await?;
            return caller
                .write_all(b"the address is not in the cluster's network")
                .await;
        };
        match timeout(WAIT_MAX, TcpStream::connect(address)).await? {
            Ok(mut task) => {
                task.set_nodelay(true)?;
                caller.write_u8(CONNECTED).await?;
                tokio::io::copy_bidirectional(&mut caller, &mut task)
                    .await
                    .map(drop)
            }
            Err(error) => {
                caller.write_u8(FAILED).await?;
                caller.write_all(error.to_string().as_bytes()).await
            }
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_the_owner_is_connected_and_only_with_the_cluster() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let at = listener.local_addr().unwrap();
        let relay = Relay {
            network: "127.84.3.0/24".parse().unwrap(),
            secret: Sha256::digest("right").into(),
        };
        tokio::spawn(relay.serve(listener));
        let answer = async |secret: &str, host: &str| {
            let task = TcpListener::bind((host, 0)).await.unwrap();
            let line = format!("{secret} {}\n", task.local_addr().unwrap());
            tokio::spawn(async move { task.accept().await.unwrap().0.write_all(b"task").await });
            let (mut caller, mut answer) = (TcpStream::connect(at).await.unwrap(), Vec::new());
            caller.write_all(line.as_bytes()).await.unwrap();
            caller.read_to_end(&mut answer).await.unwrap();
            answer
        };
        assert_eq!(
            answer("right", "127.84.3.21").await,
            [&[HELLO, CONNECTED][..], b"task"].concat()
        );
        assert_eq!(answer("wrong", "127.84.3.21").await, b"");
        for other in ["127.84.3.1", "127.84.4.21", "127.0.0.1"] {
            assert_eq!(
                answer("right", other).await[..2],
                [HELLO, REFUSED],
                "{other}"
            );
        }
    }
}
