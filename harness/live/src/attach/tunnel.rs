//! Reaches the ports of a machine through `ssh`.
//!
//! A plain forwarding of `ssh` accepts a connection before it knows whether the far port does, so a closed port would
//! look open. Therefore a small relay runs at the far end. It also keeps out the other users of this machine.

use std::net::{Ipv4Addr, SocketAddr};
use std::process::Stdio;

use rehearse_nomad::escape;
use rehearse_nomad::relay::Relay;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpSocket;
use tokio::process::Child;
use tokio::sync::Mutex;
use tokio::task::JoinSet;

use super::sample::PYTHON;
use super::ssh::{LOGIN_WITHIN, Ssh, SshError, SshHost};

/// A connection to one machine. Both ends stop when this program does, because their input closes.
pub(super) struct Tunnel {
    pub(super) relay: Relay,
    near: SocketAddr,
    _reservation: Option<TcpSocket>,
    secret: String,
    process: Mutex<Option<Child>>,
    forwarders: JoinSet<()>,
}

impl Tunnel {
    /// `name` is the machine's name in messages.
    pub(super) async fn open(ssh: &Ssh, host: &SshHost, name: &str) -> Result<Self, SshError> {
        ssh.login(host).await?;
        let (near, reservation) = reserve_port()?;
        let secret = random_word();
        let tunnel = Self {
            relay: Relay::through_ssh(name, near, secret.clone()),
            near,
            _reservation: reservation,
            secret,
            process: Mutex::default(),
            forwarders: JoinSet::new(),
        };
        tunnel.connect(ssh, host).await?;
        Ok(tunnel)
    }

    /// Starts `ssh`, unless it runs.
    pub(super) async fn connect(&self, ssh: &Ssh, host: &SshHost) -> Result<(), SshError> {
        let mut process = self.process.lock().await;
        if process.is_none() {
            let started = tokio::time::timeout(LOGIN_WITHIN, self.start(ssh, host)).await;
            *process = Some(
                started.map_err(|_| SshError("its forwarding does not respond".to_owned()))??,
            );
            // Requests to a machine that was off have rightly failed.
            drop(self.relay.take_trouble());
        }
        Ok(())
    }

    /// Ends `ssh`, because the machine is off.
    pub(super) async fn disconnect(&self) {
        *self.process.lock().await = None;
    }

    async fn start(&self, ssh: &Ssh, host: &SshHost) -> Result<Child, SshError> {
        let login = ssh.login(host).await?;
        let far = format!("/tmp/rehearse-{}", random_word());
        let mut process = ssh
            .command()?
            .arg(format!("-L{}:{far}", self.near))
            .args(&login.arguments)
            .arg(format!(
                "{PYTHON} -I -c {}",
                escape::shell(include_str!("relay.py"))
            ))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        let input = process.stdin.as_mut().expect("it is piped");
        input
            .write_all(format!("{far} {}\n", self.secret).as_bytes())
            .await?;
        let mut lines = BufReader::new(process.stdout.as_mut().expect("it is piped")).lines();
        while lines.next_line().await?.is_some_and(|line| line != "ready") {}
        if self.relay.check().await.is_err() {
            return Err(SshError::of(&process.wait_with_output().await?.stderr));
        }
        // A full pipe would stop `ssh`.
        let mut errors = process.stderr.take().expect("it is piped");
        tokio::spawn(async move { tokio::io::copy(&mut errors, &mut tokio::io::sink()).await });
        Ok(process)
    }

    /// Returns a port of this machine that leads to an address at the far end.
    pub(super) async fn forward(&mut self, far: SocketAddr) -> std::io::Result<SocketAddr> {
        self.relay.forward(far, &mut self.forwarders).await
    }
}

/// Finds a free port for `ssh`, which listens only after its login, and not while the machine is off.
///
/// As long as the returned socket exists, the kernel does not choose that port for anyone else. Only Linux lets `ssh`
/// listen beside such a socket.
fn reserve_port() -> std::io::Result<(SocketAddr, Option<TcpSocket>)> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
    let address = socket.local_addr()?;
    Ok((address, cfg!(target_os = "linux").then_some(socket)))
}

fn random_word() -> String {
    format!("{:032x}", rand::random::<u128>())
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn a_reserved_port_is_in_use_but_ssh_can_listen_on_it() {
        let (address, _reservation) = reserve_port().unwrap();
        let error = TcpSocket::new_v4().unwrap().bind(address).unwrap_err();
        assert_eq!(error.kind(), std::io::ErrorKind::AddrInUse);
        // It sets `SO_REUSEADDR`, as `ssh` does.
        let _listener = std::net::TcpListener::bind(address).unwrap();
        std::net::TcpStream::connect(address).unwrap();
    }
}
