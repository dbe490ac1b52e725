//! Reports the newest state of changed allocations to the servers, in batches.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rehearse_jobspec::clock;
use rehearse_jobspec::types::Allocation;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::Servers;
use super::identity::Identity;

/// Nomad's `allocSyncIntv`.
const BATCH: Duration = Duration::from_millis(200);

/// Nomad's `allocSyncRetryIntv`.
const RETRY: Duration = Duration::from_secs(5);

/// Sends reports. Cloning it is cheap.
#[derive(Clone, Debug)]
pub(super) struct Updates(mpsc::UnboundedSender<Allocation>);

impl Updates {
    /// Reports the state of an allocation. The newest report wins.
    pub(super) fn push(&self, report: Allocation) {
        // Fails only if the client is ending.
        let _ended = self.0.send(report);
    }
}

/// Returns the sender of reports, and a loop that passes them on to the servers until it is aborted.
pub(super) fn channel(
    servers: Arc<dyn Servers>,
    identity: Identity,
) -> (Updates, impl Future<Output = ()> + Send) {
    let (sender, receiver) = mpsc::unbounded_channel();
    (Updates(sender), send(receiver, servers, identity))
}

async fn send(
    mut reports: mpsc::UnboundedReceiver<Allocation>,
    servers: Arc<dyn Servers>,
    identity: Identity,
) {
    let mut waiting: BTreeMap<String, Allocation> = BTreeMap::new();
    let began = Instant::now();
    loop {
        if waiting.is_empty() {
            let Some(report) = reports.recv().await else {
                return;
            };
            waiting.insert(report.id.clone(), report);
        }
        clock::sleep(until_next_tick(began.elapsed(), clock::scaled(BATCH))).await;
        while let Ok(report) = reports.try_recv() {
            waiting.insert(report.id.clone(), report);
        }
        let batch: Vec<Allocation> = waiting.values().cloned().collect();
        let sent = servers
            .update_allocs(&identity.node_id, &identity.secret_id, batch)
            .await;
        match sent {
            Ok(()) => waiting.clear(),
            Err(error) => {
                tracing::error!(target: "client", %error, "error updating allocations");
                clock::sleep(clock::scaled(RETRY)).await;
            }
        }
    }
}

/// Returns the time until the next tick. As in Nomad, a report waits for the next tick, not for a whole interval.
fn until_next_tick(elapsed: Duration, interval: Duration) -> Duration {
    let since_last_tick = elapsed.as_nanos() % interval.as_nanos().max(1);
    interval.saturating_sub(Duration::from_nanos(
        u64::try_from(since_last_tick).unwrap_or(0),
    ))
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use async_trait::async_trait;
    use rehearse_jobspec::types::{AllocClientStatus, Node, NodeStatus};

    use super::super::{HeartbeatReply, ServersError};
    use super::*;

    /// Simulated servers that accept reports after rejecting `refusals_left` of them.
    #[derive(Default)]
    struct RecordingServers {
        refusals_left: Mutex<usize>,
        accepted: Mutex<Vec<Vec<Allocation>>>,
    }

    #[async_trait]
    impl Servers for RecordingServers {
        async fn register(&self, _: &Node) -> Result<HeartbeatReply, ServersError> {
            unreachable!("only reports are sent here")
        }

        async fn heartbeat(
            &self,
            _: &str,
            _: &str,
            _: NodeStatus,
        ) -> Result<HeartbeatReply, ServersError> {
            unreachable!("only reports are sent here")
        }

        async fn allocs(
            &self,
            _: &str,
            _: &str,
            _: u64,
            _: Duration,
        ) -> Result<(u64, Vec<Allocation>), ServersError> {
            unreachable!("only reports are sent here")
        }

        async fn update_allocs(
            &self,
            _: &str,
            _: &str,
            allocs: Vec<Allocation>,
        ) -> Result<(), ServersError> {
            let mut refusals_left = self.refusals_left.lock().expect("no test panics with it");
            if *refusals_left > 0 {
                *refusals_left -= 1;
                return Err(ServersError::Refused("No cluster leader".to_owned()));
            }
            drop(refusals_left);
            self.accepted
                .lock()
                .expect("no test panics with it")
                .push(allocs);
            Ok(())
        }

        async fn template_data(
            &self,
            _: &str,
            _: &str,
            _: &str,
            _: &rehearse_jobspec::template::Question,
        ) -> Result<Option<serde_json::Value>, ServersError> {
            unreachable!("only reports are sent here")
        }
    }

    fn report(id: &str, client_status: AllocClientStatus) -> Allocation {
        Allocation {
            id: id.to_owned(),
            client_status,
            ..Allocation::default()
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_newest_reports_are_sent_together_and_kept_until_accepted() {
        let recorder = Arc::new(RecordingServers::default());
        *recorder.refusals_left.lock().expect("fresh") = 2;
        let identity = Identity {
            node_id: "n".to_owned(),
            secret_id: "s".to_owned(),
        };
        let servers: Arc<dyn Servers> = Arc::clone(&recorder) as Arc<dyn Servers>;
        let (updates, update_loop) = channel(servers, identity);
        let update_loop = tokio::spawn(update_loop);
        updates.push(report("a1", AllocClientStatus::Pending));
        updates.push(report("a2", AllocClientStatus::Pending));
        updates.push(report("a1", AllocClientStatus::Running));
        clock::sleep(Duration::from_secs(6)).await;
        updates.push(report("a2", AllocClientStatus::Failed));
        clock::sleep(Duration::from_secs(30)).await;
        let accepted = recorder.accepted.lock().expect("no test panics with it");
        let shown: Vec<Vec<_>> = accepted
            .iter()
            .map(|batch| {
                batch
                    .iter()
                    .map(|a| (a.id.as_str(), a.client_status))
                    .collect()
            })
            .collect();
        let both = vec![
            ("a1", AllocClientStatus::Running),
            ("a2", AllocClientStatus::Failed),
        ];
        assert_eq!(shown, [both]);
        update_loop.abort();
    }
}
