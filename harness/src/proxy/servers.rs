//! Chooses the server for each request of the proxy, and notices when one that has open requests is lost.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared, WeakShared};

use crate::directory::{Directory, Read};
use crate::nomad::Api;
use crate::poll;

const CHECK_WITHIN: Duration = Duration::from_secs(2);
/// How often a server is checked while it has open requests.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

type Watch = BoxFuture<'static, ()>;

pub(super) struct Servers {
    all: Directory,
    /// By address. All open requests of a server share one, which ends with the last of them.
    watches: Mutex<BTreeMap<String, WeakShared<Watch>>>,
}

impl Servers {
    pub fn new(all: Directory) -> Self {
        Self {
            all,
            watches: Mutex::default(),
        }
    }

    pub async fn choose(&self) -> Option<Api> {
        Some(choose(&self.all).await?.into_value())
    }

    /// Completes when a server reaches no leader any more, but another one does.
    pub fn given_up(&self, server: &Api) -> Shared<Watch> {
        let mut watches = crate::host::lock(&self.watches);
        let running = watches.get(server.addr()).and_then(WeakShared::upgrade);
        if let Some(watch) = running.filter(|watch| watch.peek().is_none()) {
            return watch;
        }
        let watch = watch(self.all.clone(), server.clone()).boxed().shared();
        watches.extend(
            watch
                .downgrade()
                .map(|weak| (server.addr().to_owned(), weak)),
        );
        watch
    }
}

async fn watch(all: Directory, server: Api) {
    loop {
        poll::rest(CHECK_INTERVAL).await;
        if !reaches_leader(&all, &server).await
            && let Some(Read::Consistent(other)) = choose(&all).await
            && other.addr() != server.addr()
        {
            return;
        }
    }
}

/// Returns the leader if it responds, because a follower may not know a new token yet.
async fn choose(all: &Directory) -> Option<Read<Api>> {
    let (first, leader) = match check(all).await? {
        Read::Consistent(found) => found,
        Read::Stale((any, _)) => return Some(Read::Stale(any)),
    };
    if let Some(leader) = leader.and_then(|address| all.at(&address))
        && leader.api.addr() != first.addr()
        && reaches_leader(all, &leader.api).await
    {
        return Some(Read::Consistent(leader.api.clone()));
    }
    Some(Read::Consistent(first))
}

async fn reaches_leader(all: &Directory, server: &Api) -> bool {
    let others = all
        .servers()
        .filter(|other| other.api.addr() != server.addr());
    let others = BTreeSet::from_iter(others.map(|other| other.info.name.clone()));
    matches!(
        check(&all.without(&others)).await,
        Some(Read::Consistent(_))
    )
}

/// Returns a server that responds, with the address of its leader. A forwarded request cannot show that: a paused server
/// keeps its connections open, and a blocking query waits for minutes by design.
async fn check(servers: &Directory) -> Option<Read<(Api, Option<String>)>> {
    let ask = |api: Api| async move {
        match api.leader().await {
            Err(error) if error.is_retryable() => Err(error),
            leader => Ok((api, leader.ok().flatten())),
        }
    };
    servers.read_or_stale(CHECK_WITHIN, ask).await.ok()
}
