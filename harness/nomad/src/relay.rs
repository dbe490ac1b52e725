//! Connects to tasks through a container or a machine of the cluster, if this machine has no route to them.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{fmt, io};

use rehearse_jobspec::relay::{CONNECTED, FAILED, HELLO};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

/// A caller that gives up after waiting this long for the relay itself has not learned anything about the task.
const HELLO_WITHIN: Duration = Duration::from_millis(500);
const REASON_MAX: u64 = 256;

/// The relay of a cluster. Clones share what went wrong.
#[derive(Clone)]
pub struct Relay {
    /// Its address on this machine and its secret, or why there is no relay.
    access: Result<(SocketAddr, String), String>,
    /// What messages say if it fails.
    failure: Arc<str>,
    trouble: Arc<Mutex<Option<String>>>,
}

impl fmt::Debug for Relay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Relay").finish_non_exhaustive()
    }
}

impl Relay {
    pub fn new(access: Result<(SocketAddr, String), String>) -> Self {
        Self {
            access,
            failure: "this machine has no route to containers, and the cluster's relay failed"
                .into(),
            trouble: Arc::default(),
        }
    }

    /// Returns a relay at the far end of a connection of `ssh` to this machine.
    pub fn through_ssh(machine: &str, address: SocketAddr, secret: String) -> Self {
        Self {
            failure: format!("the connection of `ssh` to `{machine}` failed").into(),
            ..Self::new(Ok((address, secret)))
        }
    }

    /// Opens a connection to an address in the cluster.
    ///
    /// Fails with the task's error, or one of the relay. Only the second kind is kept for [`Relay::take_trouble`].
    pub async fn connect(&self, to: SocketAddr) -> io::Result<TcpStream> {
        let mut waiting = Waiting(self, Some(Instant::now()));
        let greeted = self.greet(to).await;
        waiting.1 = None;
        let mut stream = greeted.map_err(|error| self.failed(&error))?;
        let answer = stream
            .read_u8()
            .await
            .map_err(|error| self.failed(&error))?;
        if answer == CONNECTED {
            return Ok(stream);
        }
        let mut reason = String::new();
        stream.take(REASON_MAX).read_to_string(&mut reason).await?;
        Err(match answer {
            FAILED => io::Error::other(reason),
            _ => self.failed(&format!("{to}: {reason}")),
        })
    }

    /// Opens a port of this machine that leads to an address in the cluster. It works until `tasks` is dropped.
    ///
    /// Fails if there is no free port.
    pub async fn forward(&self, to: SocketAddr, tasks: &mut JoinSet<()>) -> io::Result<SocketAddr> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let (address, relay) = (listener.local_addr()?, self.clone());
        tasks.spawn(async move { relay.serve(listener, to).await });
        Ok(address)
    }

    /// Connects each caller to an address in the cluster. The connections end with this future.
    pub async fn serve(&self, listener: TcpListener, to: SocketAddr) {
        let mut connections = JoinSet::new();
        while let Ok((mut near, _)) = listener.accept().await {
            let relay = self.clone();
            connections.spawn(async move {
                near.set_nodelay(true)?;
                let mut far = relay.connect(to).await?;
                tokio::io::copy_bidirectional(&mut near, &mut far).await
            });
            while connections.try_join_next().is_some() {}
        }
    }

    /// Checks that the relay answers, and accepts the secret.
    pub async fn check(&self) -> io::Result<()> {
        self.greet(([0, 0, 0, 0], 0).into()).await.map(drop)
    }

    /// Returns what went wrong with the relay since the last call. Requests say nothing about tasks then.
    pub fn take_trouble(&self) -> Option<String> {
        self.trouble
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .take()
    }

    async fn greet(&self, to: SocketAddr) -> io::Result<TcpStream> {
        let (address, secret) = self.access.clone().map_err(io::Error::other)?;
        let mut stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        stream
            .write_all(format!("{secret} {to}\n").as_bytes())
            .await?;
        match stream.read_u8().await? {
            HELLO => Ok(stream),
            _ => Err(io::Error::other("another program has its port")),
        }
    }

    fn failed(&self, why: &dyn fmt::Display) -> io::Error {
        let text = format!("{} ({why})", self.failure);
        let mut trouble = self.trouble.lock().unwrap_or_else(PoisonError::into_inner);
        trouble.get_or_insert_with(|| text.clone());
        io::Error::other(text)
    }
}

/// Records a relay that hangs, when the caller gives up.
struct Waiting<'r>(&'r Relay, Option<Instant>);

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        if self.1.is_some_and(|since| since.elapsed() >= HELLO_WITHIN) {
            drop(self.0.failed(&"no response"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns what is recorded after a request to a relay that gives this answer, and then hangs or closes.
    async fn trouble_after(answer: &'static [u8], hangs: bool) -> Option<String> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let relay = Relay::new(Ok((listener.local_addr().unwrap(), "s".to_owned())));
        tokio::spawn(async move {
            let mut caller = listener.accept().await.unwrap().0;
            while caller.read_u8().await.unwrap() != b'\n' {}
            caller.write_all(answer).await.unwrap();
            if hangs {
                std::future::pending::<()>().await;
            }
        });
        let request = relay.connect(([10, 0, 0, 21], 80).into());
        let outcome = tokio::time::timeout(2 * HELLO_WITHIN, request).await;
        assert!(!matches!(outcome, Ok(Ok(_))));
        relay.take_trouble()
    }

    #[tokio::test]
    async fn a_broken_relay_is_told_from_a_broken_task() {
        assert_eq!(trouble_after(b".-Connection refused", false).await, None);
        assert_eq!(
            trouble_after(b".", true).await,
            None,
            "the task does not accept"
        );
        for (answer, hangs) in [
            (&b""[..], false),
            (b"", true),
            (b"HTTP", false),
            (b".!outside", false),
        ] {
            assert!(
                trouble_after(answer, hangs).await.is_some(),
                "{answer:?} {hangs}"
            );
        }
    }
}
