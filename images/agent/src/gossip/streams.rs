//! Messages over TCP, for servers that datagrams do not reach. Memberlist joins over TCP and uses it
//! for probes that fail, so that servers can find each other even if port 4648 is closed for UDP.

use std::net::SocketAddr;
use std::time::Duration;

use rehearse_tools::task;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::MESSAGE_MAX;

/// The timeout of a message.
const TIMEOUT: Duration = Duration::from_secs(2);

/// A message with its sender.
pub(super) type Received = (Vec<u8>, SocketAddr);

/// Receives messages, one per connection, until the receiver is dropped.
pub(super) async fn receive(listener: TcpListener, to: mpsc::Sender<Received>) {
    while !to.is_closed() {
        if let Ok((stream, from)) = listener.accept().await {
            let to = to.clone();
            task::spawn(async move {
                let mut message = Vec::new();
                let mut limited = stream.take(MESSAGE_MAX);
                let read = timeout(TIMEOUT, limited.read_to_end(&mut message)).await;
                if matches!(read, Ok(Ok(length)) if length > 0) {
                    drop(to.send((message, from)).await);
                }
            });
        }
    }
}

/// Sends a message. As with a datagram, only the answer shows whether it arrived.
pub(super) fn send(to: SocketAddr, message: Vec<u8>) {
    task::spawn(timeout(TIMEOUT, async move {
        let mut stream = TcpStream::connect(to).await?;
        stream.write_all(&message).await?;
        stream.shutdown().await
    }));
}
