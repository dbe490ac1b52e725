//! Carries many TCP connections through one stream, as the streams of HTTP/2. Both ends are here.

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;

use bytes::{Bytes, BytesMut};
use h2::server::SendResponse;
use h2::{RecvStream, SendStream};
use hyper::{Request, Response};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::net::tcp::{ReadHalf, WriteHalf};

use crate::task;

/// How many bytes of one connection may wait for their reader.
const STREAM_WINDOW: u32 = 1 << 20;
/// The same for all together. It is large, so that connections that nobody reads do not stall the others.
const TOTAL_WINDOW: u32 = 1 << 30;
/// The default size of a frame of HTTP/2.
const PIECE_MAX: usize = 16 * 1024;

/// The end that opens connections. Clones share the stream.
#[derive(Clone)]
pub struct NearEnd(h2::client::SendRequest<Bytes>);

impl NearEnd {
    /// Uses the stream in a task of the current runtime, until it ends.
    pub async fn new(
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    ) -> io::Result<Self> {
        let (near_end, connection) = Self::with_connection(stream).await?;
        task::spawn(connection);
        Ok(near_end)
    }

    /// Also returns the future that uses the stream, and ends with it.
    pub(crate) async fn with_connection<Stream: AsyncRead + AsyncWrite + Unpin>(
        stream: Stream,
    ) -> io::Result<(Self, h2::client::Connection<Stream, Bytes>)> {
        let handshake = h2::client::Builder::new()
            .initial_window_size(STREAM_WINDOW)
            .initial_connection_window_size(TOTAL_WINDOW)
            .max_local_error_reset_streams(None)
            .handshake(stream);
        let (requests, connection) = handshake.await.map_err(io::Error::other)?;
        Ok((Self(requests), connection))
    }

    /// Returns once the far end has made its connection.
    pub async fn open(&self) -> io::Result<Channel> {
        let request = Request::connect("relay:0").body(());
        let request = request.map_err(io::Error::other)?;
        let opened = async {
            let mut requests = self.0.clone().ready().await?;
            let (response, outgoing) = requests.send_request(request, false)?;
            let incoming = response.await?.into_body();
            Ok::<_, h2::Error>(Channel { incoming, outgoing })
        };
        opened.await.map_err(io::Error::other)
    }

    /// Returns whether the stream has ended.
    pub async fn has_ended(&self) -> bool {
        self.0.clone().ready().await.is_err()
    }
}

/// Is the far end, until the stream ends. All connections lead to `target`.
pub async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    target: SocketAddr,
) -> Result<(), h2::Error> {
    // The limits on resets are against strangers, and would end all connections.
    let mut connection = h2::server::Builder::new()
        .initial_window_size(STREAM_WINDOW)
        .initial_connection_window_size(TOTAL_WINDOW)
        .max_local_error_reset_streams(None)
        .max_pending_accept_reset_streams(usize::MAX)
        .handshake(stream)
        .await?;
    while let Some(accepted) = connection.accept().await {
        let (request, response) = accepted?;
        // The near end sees every error as a reset.
        task::spawn(connect(request.into_body(), response, target));
    }
    Ok(())
}

async fn connect(
    incoming: RecvStream,
    mut response: SendResponse<Bytes>,
    target: SocketAddr,
) -> io::Result<()> {
    let socket = TcpStream::connect(target).await?;
    let outgoing = response.send_response(Response::new(()), false);
    let outgoing = outgoing.map_err(io::Error::other)?;
    Channel { incoming, outgoing }.carry(socket).await
}

/// The part of one connection that is inside the tunnel.
pub struct Channel {
    incoming: RecvStream,
    outgoing: SendStream<Bytes>,
}

impl Channel {
    /// Passes all bytes on, until both directions have ended.
    pub async fn carry(self, mut socket: TcpStream) -> io::Result<()> {
        socket.set_nodelay(true)?;
        let (reader, writer) = socket.split();
        tokio::try_join!(send(reader, self.outgoing), receive(self.incoming, writer))?;
        Ok(())
    }
}

async fn send(mut reader: ReadHalf<'_>, mut outgoing: SendStream<Bytes>) -> io::Result<()> {
    loop {
        let mut piece = BytesMut::with_capacity(PIECE_MAX);
        let length = reader.read_buf(&mut piece).await?;
        // `send_data` itself would buffer without a limit.
        outgoing.reserve_capacity(length);
        while outgoing.capacity() < length {
            let granted = poll_fn(|context| outgoing.poll_capacity(context)).await;
            let granted = granted.ok_or(io::ErrorKind::BrokenPipe)?;
            granted.map_err(io::Error::other)?;
        }
        let is_last = length == 0;
        let sent = outgoing.send_data(piece.freeze(), is_last);
        sent.map_err(io::Error::other)?;
        if is_last {
            return Ok(());
        }
    }
}

async fn receive(mut incoming: RecvStream, mut writer: WriteHalf<'_>) -> io::Result<()> {
    while let Some(piece) = incoming.data().await {
        let piece = piece.map_err(io::Error::other)?;
        writer.write_all(&piece).await?;
        let released = incoming.flow_control().release_capacity(piece.len());
        released.map_err(io::Error::other)?;
    }
    writer.shutdown().await
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::net::TcpListener;
    use tokio::time::timeout;

    use super::*;

    /// Returns the two outer sockets of a new connection through the tunnel.
    async fn connection(near: &NearEnd, target: &TcpListener) -> (TcpStream, TcpStream) {
        let entrance = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let caller = TcpStream::connect(entrance.local_addr().unwrap()).await;
        let channel = near.open().await.unwrap();
        tokio::spawn(channel.carry(entrance.accept().await.unwrap().0));
        (caller.unwrap(), target.accept().await.unwrap().0)
    }

    #[tokio::test]
    async fn a_connection_that_nobody_reads_stalls_only_its_writer() {
        let target = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (near, far) = tokio::io::duplex(PIECE_MAX);
        let far = tokio::spawn(serve(far, target.local_addr().unwrap()));
        let near = NearEnd::new(near).await.unwrap();
        let sent: Vec<u8> = (0..=250).cycle().take(2 * STREAM_WINDOW as usize).collect();

        let (_unread, mut flooding) = connection(&near, &target).await;
        let mut floods = 0;
        let patience = Duration::from_millis(500);
        while timeout(patience, flooding.write_all(&sent)).await.is_ok() {
            floods += 1;
            assert!(floods < 50, "the tunnel buffers without a limit");
        }

        let (mut caller, mut called) = connection(&near, &target).await;
        caller.shutdown().await.unwrap();
        assert_eq!(called.read(&mut [0]).await.unwrap(), 0);
        let expected = sent.clone();
        tokio::spawn(async move { called.write_all(&sent).await });
        let mut received = Vec::new();
        let reading = timeout(60 * patience, caller.read_to_end(&mut received));
        reading.await.expect("it is not stalled").unwrap();
        assert!(received == expected);

        far.abort();
        assert!(near.open().await.is_err());
        assert!(near.has_ended().await);
    }
}
