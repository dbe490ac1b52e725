//! The state of the engine that runs agents as plain processes. Its behaviour is in `crate::process`.
//!
//! It is declared here because [`AgentRuntime::processes`](super::AgentRuntime::processes) returns it, and this module
//! must not depend on an engine.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use tokio::sync::broadcast;

use super::ContainerExit;

/// The runtime that runs agents as plain processes of this machine, without Docker.
pub struct ProcessRuntime {
    /// The folder with its state.
    pub(crate) root: PathBuf,
    /// The built-in program, if it was found.
    pub(crate) program: Option<PathBuf>,
    pub(crate) deaths: broadcast::Sender<ContainerExit>,
    /// Exit codes of the commands that ran beside agents.
    pub(crate) codes: Arc<Mutex<BTreeMap<String, i64>>>,
}
