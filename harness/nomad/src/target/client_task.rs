//! A task as it is found on its client, without asking a server.

use crate::client::types::TaskEvent;

/// A task of an allocation that a client has not garbage collected yet.
#[derive(Clone, Debug, Default)]
pub struct ClientTask {
    pub name: String,
    pub alloc_id: String,
    pub alloc_name: String,
    /// When the allocation was created, in nanoseconds since 1970.
    pub alloc_create_time: i64,
    pub namespace: String,
    pub job_id: String,
    /// The periodic or parameterized job that has created its job; otherwise empty.
    pub parent_job_id: String,
    /// Tells its job from an earlier one with the same ID.
    pub job_create_index: u64,
    /// Whether its process or container runs; `None` if its driver has neither.
    pub is_running: Option<bool>,
    /// The last ten, the oldest first.
    pub events: Vec<TaskEvent>,
}
