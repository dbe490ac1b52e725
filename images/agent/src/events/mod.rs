//! Events for listeners (`event/stream`). Each log entry creates a batch of events when it is applied.
//! Therefore, each server has its own events, and they are the same on all servers.
//!
//! The last hundred batches are kept, so that a listener can continue after it has lost its connection.
//! A listener is disconnected if it is too slow, or if the server's state was replaced by a snapshot.
//! It must then read the lists again anyway.

mod from_commands;

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rehearse_jobspec::types::{
    AclPolicy, AclRole, AclToken, Allocation, Deployment, Evaluation, Job, Node,
};
use rehearse_tools::plant::{self, Plant};
use tokio::sync::mpsc;

pub(crate) use from_commands::{created, removed};

/// The number of batches that are kept (`event_buffer_size`).
const BATCHES_MAX: usize = 100;

/// How many further batches a listener can be behind.
const LISTENER_BUFFER: usize = 1024;

/// The object of an event.
#[derive(Clone, Debug)]
pub(crate) enum Subject {
    Job(Arc<Job>),
    PurgedJob(Arc<Job>),
    Evaluation(Arc<Evaluation>),
    Allocation(Arc<Allocation>),
    Deployment(Arc<Deployment>),
    Node(Arc<Node>),
    AclToken(Arc<AclToken>),
    AclPolicy(Arc<AclPolicy>),
    AclRole(Arc<AclRole>),
}

impl Subject {
    /// Returns the name of its topic in Nomad.
    pub(crate) fn topic(&self) -> &'static str {
        match self {
            Self::Job(_) | Self::PurgedJob(_) => "Job",
            Self::Evaluation(_) => "Evaluation",
            Self::Allocation(_) => "Allocation",
            Self::Deployment(_) => "Deployment",
            Self::Node(_) => "Node",
            Self::AclToken(_) => "ACLToken",
            Self::AclPolicy(_) => "ACLPolicy",
            Self::AclRole(_) => "ACLRole",
        }
    }

    /// Returns the ID or the name for which listeners can filter.
    pub(crate) fn key(&self) -> &str {
        match self {
            Self::Job(job) | Self::PurgedJob(job) => &job.id,
            Self::Evaluation(eval) => &eval.id,
            Self::Allocation(alloc) => &alloc.id,
            Self::Deployment(deployment) => &deployment.id,
            Self::Node(node) => &node.id,
            Self::AclToken(token) => &token.accessor_id,
            Self::AclPolicy(policy) => &policy.name,
            Self::AclRole(role) => &role.id,
        }
    }

    /// Returns the namespace; empty if the object has none.
    pub(crate) fn namespace(&self) -> &str {
        match self {
            Self::Job(job) | Self::PurgedJob(job) => &job.namespace,
            Self::Evaluation(eval) => &eval.namespace,
            Self::Allocation(alloc) => &alloc.namespace,
            Self::Deployment(deployment) => &deployment.namespace,
            Self::Node(_) | Self::AclToken(_) | Self::AclPolicy(_) | Self::AclRole(_) => "",
        }
    }

    /// Returns other keys for which listeners can filter.
    pub(crate) fn filter_keys(&self) -> Vec<&str> {
        let keys = match self {
            Self::Evaluation(eval) => vec![&eval.job_id, &eval.deployment_id],
            Self::Allocation(alloc) => vec![&alloc.job_id, &alloc.deployment_id],
            Self::Deployment(deployment) => vec![&deployment.job_id],
            _ => Vec::new(),
        };
        let keys = keys.into_iter().map(String::as_str);
        keys.filter(|key| !key.is_empty()).collect()
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Event {
    /// Nomad's name of the event: `JobRegistered`, ...
    pub kind: &'static str,
    /// The object, in its state after the event.
    pub subject: Subject,
}

/// The events of a log entry.
#[derive(Clone, Debug)]
pub(crate) struct Batch {
    /// The index of the entry.
    pub index: u64,
    /// The events; at least one.
    pub events: Vec<Event>,
}

/// The newest batches, and the listeners.
#[derive(Debug, Default)]
pub(crate) struct EventLog {
    inner: Mutex<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    batches: VecDeque<Arc<Batch>>,
    listeners: Vec<mpsc::Sender<Arc<Batch>>>,
}

impl EventLog {
    /// Adds the events of an entry.
    pub(crate) fn push(&self, index: u64, events: Vec<Event>) {
        if events.is_empty() {
            return;
        }
        let batch = Arc::new(Batch { index, events });
        let mut inner = self.lock();
        if inner.batches.len() == BATCHES_MAX {
            inner.batches.pop_front();
        }
        inner.batches.push_back(Arc::clone(&batch));
        // Disconnect listeners that are too slow or closed, by dropping them.
        inner
            .listeners
            .retain(|listener| listener.try_send(Arc::clone(&batch)).is_ok());
    }

    /// Removes all events, because the state was replaced.
    pub(crate) fn reset(&self) {
        *self.lock() = Inner::default();
    }

    /// Starts listening at an index: returns the stored batches from there on, and then the new ones.
    /// If the index is 0 or not stored any more, it starts with the oldest batch.
    pub(crate) fn listen(&self, index: u64) -> mpsc::Receiver<Arc<Batch>> {
        let mut inner = self.lock();
        let (sender, receiver) = mpsc::channel(BATCHES_MAX + LISTENER_BUFFER);
        let works = !plant::is(Plant::EventsLost);
        let batches = inner
            .batches
            .iter()
            .filter(|batch| works && batch.index >= index);
        for batch in batches {
            // There is enough space for all stored batches.
            drop(sender.try_send(Arc::clone(batch)));
        }
        inner.listeners.retain(|listener| !listener.is_closed());
        inner.listeners.push(sender);
        receiver
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event() -> Event {
        Event {
            kind: "NodeRegistration",
            subject: Subject::Node(Arc::default()),
        }
    }

    fn received(listener: &mut mpsc::Receiver<Arc<Batch>>) -> Vec<u64> {
        let mut received = Vec::new();
        while let Ok(batch) = listener.try_recv() {
            received.push(batch.index);
        }
        received
    }

    #[test]
    fn a_listener_can_continue_at_a_stored_index() {
        let log = EventLog::default();
        for index in 1..=150 {
            log.push(index, vec![event()]);
        }
        assert_eq!(received(&mut log.listen(149)), [149, 150]);
        assert_eq!(received(&mut log.listen(0)).first(), Some(&51));
        assert_eq!(received(&mut log.listen(20)).first(), Some(&51));
        let mut listener = log.listen(151);
        log.push(151, Vec::new());
        log.push(152, vec![event()]);
        assert_eq!(received(&mut listener), [152]);
    }

    #[test]
    fn slow_listeners_are_disconnected_and_all_of_them_after_a_restore() {
        let log = EventLog::default();
        let mut slow = log.listen(0);
        let many = u64::try_from(BATCHES_MAX + LISTENER_BUFFER).unwrap() + 1;
        for index in 1..=many {
            log.push(index, vec![event()]);
        }
        assert_eq!(received(&mut slow).len(), BATCHES_MAX + LISTENER_BUFFER);
        assert!(slow.is_closed());
        let mut other = log.listen(many + 1);
        log.reset();
        assert!(matches!(
            other.try_recv(),
            Err(mpsc::error::TryRecvError::Disconnected)
        ));
        assert!(received(&mut log.listen(0)).is_empty());
    }
}
