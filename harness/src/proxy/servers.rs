//! Chooses the server for each request of the proxy, and notices when one that has open requests is lost.

use std::collections::BTreeMap;
use std::sync::Mutex;

use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared, WeakShared};
use hyper::Uri;
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::spec::AgentName;

type Watch = BoxFuture<'static, ()>;

pub(super) struct Servers {
    all: AgentDirectory,
    /// All open requests of a server share one, which ends with the last of them.
    watches: Mutex<BTreeMap<AgentName, WeakShared<Watch>>>,
}

impl Servers {
    pub fn new(all: AgentDirectory) -> Self {
        Self {
            all,
            watches: Mutex::default(),
        }
    }

    /// A stale read needs no leader, so it does not wait for an election.
    pub async fn choose(&self, request: &Uri) -> Option<&AgentWithApi> {
        let mut parameters = request.query().unwrap_or_default().split('&');
        let choice = if parameters.any(|text| matches!(text, "stale" | "stale=" | "stale=true")) {
            self.all.choose_server().await
        } else {
            self.all.wait_for_server().await
        };
        Some(choice.ok()?.into_value())
    }

    /// Completes when a server reaches no leader any more, but another one does.
    pub fn given_up(&self, server: &AgentWithApi) -> Shared<Watch> {
        let name = &server.info.name;
        let mut watches = rehearse_nomad::mutex::lock(&self.watches);
        let running = watches.get(name).and_then(WeakShared::upgrade);
        if let Some(watch) = running.filter(|watch| watch.peek().is_none()) {
            return watch;
        }

        let all = self.all.clone();
        let server = server.clone();
        let watch = async move { all.wait_until_replaced(&server).await };
        let watch = watch.boxed().shared();
        watches.extend(watch.downgrade().map(|weak| (name.clone(), weak)));
        watch
    }
}
