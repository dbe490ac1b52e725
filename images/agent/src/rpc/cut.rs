//! For tests: a pool on a network that loses the packets for some addresses.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::ops::Deref;
use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, Response};
use bytes::Bytes;
use rehearse_tools::connection::{self, RpcError, Tls};
use tokio::sync::watch;

#[derive(Clone, Debug)]
pub(crate) struct Pool {
    inner: connection::Pool,
    /// The addresses that cannot be reached, and whose answers are lost.
    cuts: watch::Sender<BTreeSet<SocketAddr>>,
}

impl Pool {
    pub(crate) fn new(tls: Option<Arc<Tls>>) -> Self {
        Self {
            inner: connection::Pool::new(tls),
            cuts: watch::Sender::default(),
        }
    }

    pub(crate) fn set_cut(&self, address: SocketAddr, is_cut: bool) {
        self.cuts.send_modify(|all| {
            if is_cut {
                all.insert(address);
            } else {
                all.remove(&address);
            }
        });
    }

    pub(crate) async fn call(
        &self,
        to: SocketAddr,
        request: Request<Bytes>,
    ) -> Result<Response<Body>, RpcError> {
        self.wait_until_reachable(to).await;
        let reply = self.inner.call(to, request).await;
        self.wait_until_reachable(to).await;
        reply
    }

    async fn wait_until_reachable(&self, address: SocketAddr) {
        let mut all = self.cuts.subscribe();
        // This cannot fail, because the sender is not dropped.
        drop(all.wait_for(|all| !all.contains(&address)).await);
    }
}

impl Deref for Pool {
    type Target = connection::Pool;

    fn deref(&self) -> &Self::Target {
        &self.inner
    }
}
