//! Follows the allocations that the servers want on this node, and starts a runner for each.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use nix::sys::signal::Signal;
use rehearse_jobspec::clock;
use rehearse_jobspec::types::{Allocation, Node};
use tokio::sync::{mpsc, watch};

use super::Servers;
use super::identity::Identity;
use super::runner::{AllocRunner, LastContact, Message, Setup, View};
use super::store::{Record, Store};
use super::task::AllocContext;
use super::updates::Updates;
use crate::drivers::TaskHandle;
use crate::drivers::docker::Docker;

/// How long one blocking query waits. Nomad waits 5 minutes. A shorter time costs little, and the
/// client notices sooner if a server hangs.
const WAIT: Duration = Duration::from_secs(30);

/// Additional time for the answer to arrive.
const GRACE: Duration = Duration::from_secs(10);

/// First and longest pause after an error. (Nomad waits 30 s and more, but continues early when another
/// request to the servers succeeds.) Servers without a leader delay the answer themselves, so this only
/// limits how soon the new leader is asked.
const RETRY: (Duration, Duration) = (Duration::from_millis(100), Duration::from_millis(400));

struct RunnerHandle {
    messages: mpsc::UnboundedSender<Message>,
    /// The last change by the servers that was passed on.
    index: u64,
    done: watch::Receiver<bool>,
    view: watch::Receiver<View>,
}

/// The allocations of this node.
pub(super) struct Allocs {
    pub(super) identity: Identity,
    pub(super) servers: Arc<dyn Servers>,
    pub(super) node: Arc<Node>,
    pub(super) region: String,
    /// `data_dir/alloc`.
    pub(super) dir: PathBuf,
    pub(super) store: Store,
    pub(super) updates: Updates,
    /// When a server last answered ([`rehearse_hcl::duration::Nanos`] since the epoch); 0 if none did yet.
    pub(super) last_contact: LastContact,
    /// The container engine, if the client has one.
    pub(super) docker: Option<Docker>,
    runners: Mutex<BTreeMap<String, RunnerHandle>>,
    /// Allocations from before the client restarted, until the servers confirm them.
    restored: Mutex<BTreeMap<String, Record>>,
}

/// Why a user's request was not passed on.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub(crate) enum AllocRequestError {
    #[error("Unknown allocation \"{0}\"")]
    UnknownAllocation(String),
    /// The allocation has no such task.
    #[error("Could not find task runner for task: {0}")]
    UnknownTask(String),
    /// The same for signals, which have another message.
    #[error("Task not found")]
    NoTask,
    /// The allocation has ended.
    #[error("Task not running")]
    NotRunning,
}

impl Allocs {
    /// Prepares the allocations of a node.
    pub(super) fn new(
        identity: Identity,
        servers: Arc<dyn Servers>,
        node: Arc<Node>,
        region: String,
        dir: PathBuf,
        store: Store,
        updates: Updates,
    ) -> Self {
        let restored = store.load().unwrap_or_else(|error| {
            tracing::error!(target: "client", %error, "failed to restore state");
            BTreeMap::new()
        });
        Self {
            identity,
            servers,
            node,
            region,
            dir,
            store,
            updates,
            last_contact: Arc::new(|| 0),
            docker: None,
            runners: Mutex::default(),
            restored: Mutex::new(restored),
        }
    }

    /// Returns the number of allocations on this node.
    pub(super) fn count(&self) -> usize {
        let runners = self.runners.lock();
        runners.unwrap_or_else(PoisonError::into_inner).len()
    }

    /// Returns the state of an allocation on this node.
    pub(super) fn view(&self, alloc_id: &str) -> Option<View> {
        let runners = self.runners.lock();
        let runners = runners.unwrap_or_else(PoisonError::into_inner);
        Some(runners.get(alloc_id)?.view.borrow().clone())
    }

    /// Passes a user's request on to an allocation.
    pub(super) fn forward_request(
        &self,
        alloc_id: &str,
        task: Option<&str>,
        message: impl FnOnce(Option<String>) -> Message,
    ) -> Result<(), AllocRequestError> {
        let runners = self.runners.lock();
        let runners = runners.unwrap_or_else(PoisonError::into_inner);
        let handle = runners
            .get(alloc_id)
            .ok_or_else(|| AllocRequestError::UnknownAllocation(alloc_id.to_owned()))?;
        let tasks = &handle.view.borrow().tasks;
        if let Some(task) = task.filter(|task| !tasks.contains_key(*task)) {
            return Err(AllocRequestError::UnknownTask(task.to_owned()));
        }
        if *handle.done.borrow() {
            return Err(AllocRequestError::NotRunning);
        }
        handle
            .messages
            .send(message(task.map(str::to_owned)))
            .map_err(|_| AllocRequestError::NotRunning)
    }

    /// Sends a signal, given by its name. As in Nomad, an unknown name means SIGINT.
    pub(super) fn signal(
        &self,
        alloc_id: &str,
        task: Option<&str>,
        name: &str,
    ) -> Result<(), AllocRequestError> {
        let signal = crate::drivers::raw_exec::signal_named(name).unwrap_or(Signal::SIGINT);
        let sent = self.forward_request(alloc_id, task, |task| Message::Signal(task, signal));
        sent.map_err(|error| match error {
            AllocRequestError::UnknownTask(_) => AllocRequestError::NoTask,
            other => other,
        })
    }

    /// Follows the servers until it is aborted.
    pub(super) async fn follow(self: Arc<Self>) {
        let mut index = 0;
        let mut pause = RETRY.0;
        loop {
            let query = self.servers.allocs(
                &self.identity.node_id,
                &self.identity.secret_id,
                index,
                WAIT,
            );
            let error = match tokio::time::timeout(WAIT + GRACE, query).await {
                Ok(Ok((new, allocs))) if new >= index || self.is_up_to_date(&allocs) => {
                    index = new.max(1);
                    pause = RETRY.0;
                    self.apply(allocs);
                    continue;
                }
                // A server with old data must not stop allocations that it does not know yet.
                Ok(Ok((new, _))) => format!("stale allocation information: index {new} < {index}"),
                Ok(Err(error)) => error.to_string(),
                Err(_) => "no answer in time".to_owned(),
            };
            tracing::warn!(target: "client", error, "error querying node allocations");
            clock::sleep(pause).await;
            pause = (pause * 2).min(RETRY.1);
        }
    }

    /// Takes over the processes that survived a restart of the client, before any server answers.
    pub(super) fn adopt_running_allocs(&self) {
        let mut runners = self.runners.lock().unwrap_or_else(PoisonError::into_inner);
        let restored = self.restored.lock();
        let mut restored = restored.unwrap_or_else(PoisonError::into_inner);
        let alive = |record: &Record| record.processes.values().any(TaskHandle::is_recoverable);
        let records = restored.values().filter(|record| alive(record));
        let allocs: Vec<Allocation> = records.map(|record| record.alloc.clone()).collect();
        for alloc in allocs {
            self.add(alloc, &mut runners, &mut restored);
        }
    }

    /// Returns whether a list differs from the allocations here only because ended ones were collected.
    ///
    /// The index of a list is that of its newest allocation, so it decreases when that one is
    /// collected. A list with old data lacks running allocations, or contains older versions.
    pub(super) fn is_up_to_date(&self, allocs: &[Allocation]) -> bool {
        let runners = self.runners.lock().unwrap_or_else(PoisonError::into_inner);
        runners.iter().all(
            |(id, handle)| match allocs.iter().find(|alloc| alloc.id == *id) {
                Some(alloc) => alloc.alloc_modify_index >= handle.index,
                None => *handle.done.borrow(),
            },
        )
    }

    /// Updates the runners to match the servers' list.
    fn apply(&self, allocs: Vec<Allocation>) {
        let mut runners = self.runners.lock().unwrap_or_else(PoisonError::into_inner);
        let restored = self.restored.lock();
        let mut restored = restored.unwrap_or_else(PoisonError::into_inner);
        let wanted: BTreeSet<&str> = allocs.iter().map(|a| a.id.as_str()).collect();
        let gone: Vec<String> = runners
            .keys()
            .filter(|id| !wanted.contains(id.as_str()))
            .cloned()
            .collect();
        for id in gone {
            if let Some(handle) = runners.remove(&id) {
                // Fails if the runner has already ended.
                let _ended = handle.messages.send(Message::Destroy);
            }
        }
        for alloc in allocs {
            match runners.get_mut(&alloc.id) {
                Some(handle) if handle.index >= alloc.alloc_modify_index => {}
                Some(handle) => {
                    handle.index = alloc.alloc_modify_index;
                    // Fails if the runner has already ended.
                    let _ended = handle.messages.send(Message::Update(Arc::new(alloc)));
                }
                None => self.add(alloc, &mut runners, &mut restored),
            }
        }
        // Remove the records of allocations that the servers no longer know.
        for (id, _) in std::mem::take(&mut *restored) {
            self.delete_data(&id);
        }
    }

    fn add(
        &self,
        alloc: Allocation,
        runners: &mut BTreeMap<String, RunnerHandle>,
        restored: &mut BTreeMap<String, Record>,
    ) {
        let record = restored.remove(&alloc.id);
        // It ended long ago, and the client lost its records. There is nothing to run or report.
        if record.is_none() && alloc.client_status.is_terminal() {
            return;
        }
        let (sender, messages) = mpsc::unbounded_channel();
        let done = watch::Sender::new(false);
        let previous = runners.get(&alloc.previous_allocation);
        let setup = Setup {
            context: Arc::new(AllocContext {
                node: Arc::clone(&self.node),
                region: self.region.clone(),
                alloc_dir: self.dir.join(&alloc.id),
                docker: self.docker.clone(),
                servers: Arc::clone(&self.servers),
                identity: self.identity.clone(),
            }),
            store: self.store.clone(),
            updates: self.updates.clone(),
            last_contact: Arc::clone(&self.last_contact),
            messages,
            previous: previous.map(|handle| handle.done.clone()),
            done,
        };
        let (id, index) = (alloc.id.clone(), alloc.alloc_modify_index);
        let done = setup.done.subscribe();
        let runner = AllocRunner::new(setup, Arc::new(alloc), record);
        let handle = RunnerHandle {
            messages: sender,
            index,
            done,
            view: runner.view(),
        };
        runners.insert(id, handle);
        rehearse_tools::task::spawn(runner.run());
    }

    fn delete_data(&self, id: &str) {
        let removed = self.store.remove(id);
        let dir = std::fs::remove_dir_all(self.dir.join(id));
        if let Err(error) = removed.and(dir) {
            tracing::debug!(target: "client.gc", alloc_id = id, %error, "allocation directory not removed");
        }
    }
}
