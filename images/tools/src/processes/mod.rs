//! Runs an agent as a process of this machine in its own folder, instead of a container:
//!
//! ```text
//! RUN/ended         written before the agents of the run are ended
//! RUN/kept          the run outlives the process that created it
//! RUN/cluster       path of the cluster's folder, which is removed with the run
//! RUN/groups        the folders of its agents' control groups, if there are any
//! RUN/alloc-dirs    links to its clients' allocation directories, which are elsewhere
//! RUN/NAME/lock     locked while any process of the agent is running
//!          agent    its process ID and start time
//!          code     its exit code, once it has ended
//!          log      its output
//! ```
//!
//! [`supervise`] runs one agent. [`namespaces()`] creates the namespaces for agents' networks and
//! disks. [`guard`] ends a run after its creator has died. The lock shows whether an agent is running,
//! because the kernel releases it when the process is killed.

mod alloc_dirs;
mod groups;
mod guard;
#[cfg_attr(not(target_os = "linux"), path = "no_namespaces.rs")]
mod namespaces;
mod supervise;

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use nix::fcntl::{Flock, FlockArg};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

pub use alloc_dirs::{ensure_short_alloc_dir, remove_short_alloc_dirs, short_alloc_dir};
pub use groups::{GROUPS, group_folders, groups, make_group, remove_groups};
pub(crate) use guard::guard;
pub use namespaces::HOLDER;
pub(crate) use namespaces::namespaces;
pub(crate) use supervise::{SUPERVISOR, end_with_supervisor, supervise};

use crate::proc::{ProcessHandle, ProcessStat};

/// The file that shows that a run's agents are being ended.
pub(crate) const ENDED: &str = "ended";
/// The file that shows that a run outlives the process that created it.
pub const KEPT: &str = "kept";
/// The file with the path of the cluster's folder.
pub const CLUSTER: &str = "cluster";
/// This is printed after the start.
pub const STARTED: &str = "started";

/// The state of an agent's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// It was never started.
    Created,
    Running,
    Frozen,
    /// It has ended with this exit code; 128 + signal if it was ended by a signal.
    Ended(i32),
}

/// The folder of an agent's process.
#[derive(Clone, Debug)]
pub struct AgentProcess {
    folder: PathBuf,
}

impl AgentProcess {
    /// Returns the process in a folder.
    pub fn new(folder: impl Into<PathBuf>) -> Self {
        Self {
            folder: folder.into(),
        }
    }

    /// Returns the path of its output.
    pub fn log(&self) -> PathBuf {
        self.folder.join("log")
    }

    pub fn state(&self) -> State {
        if self.is_locked(FlockArg::LockSharedNonblock) {
            let frozen = self.agent().and_then(|agent| ProcessStat::of(agent.pid));
            return match frozen {
                Some(stat) if stat.state == 'T' => State::Frozen,
                _ => State::Running,
            };
        }
        let code = std::fs::read_to_string(self.folder.join("code")).ok();
        match code.and_then(|text| text.trim().parse().ok()) {
            Some(code) => State::Ended(code),
            // Its supervisor has ended before it, because the machine was restarted or all processes
            // were killed.
            None if self.folder.join("agent").exists() => {
                State::Ended(128 + Signal::SIGKILL as i32)
            }
            None => State::Created,
        }
    }

    /// Returns the ID of the process, if it is running.
    pub fn pid(&self) -> Option<i32> {
        self.agent().map(|agent| agent.pid)
    }

    /// Waits until all of its processes have ended.
    pub fn wait(&self) {
        self.is_locked(FlockArg::LockShared);
    }

    /// Sends a signal to the agent's main process.
    ///
    /// Fails if the system refuses it. It is not an error if the agent has ended.
    pub fn signal(&self, signal: Signal) -> io::Result<()> {
        match self.agent() {
            Some(agent) => send(agent, signal),
            None => Ok(()),
        }
    }

    /// Freezes the agent with all processes that it has started, or lets them continue.
    pub fn freeze(&self, frozen: bool) -> io::Result<()> {
        let Some(agent) = self.agent() else {
            return Ok(());
        };
        let signal = if frozen {
            Signal::SIGSTOP
        } else {
            Signal::SIGCONT
        };
        let mut reached = Vec::new();
        // The next search finds processes that were started in between, because their parent is frozen
        // by then.
        loop {
            let with_descendants = with_descendants(agent);
            let new: Vec<ProcessHandle> = with_descendants
                .into_iter()
                .filter(|process| !reached.contains(process))
                .collect();
            if new.is_empty() {
                return Ok(());
            }
            for process in new {
                send(process, signal)?;
                reached.push(process);
            }
        }
    }

    /// Ends the agent with all processes that it has started, and waits for their end.
    pub fn end(&self) -> io::Result<()> {
        self.signal(Signal::SIGKILL)?;
        self.wait();
        Ok(())
    }

    /// Returns whether a supervisor has the lock. Before the first start, there is none.
    fn is_locked(&self, how: FlockArg) -> bool {
        let file = File::open(self.folder.join("lock")).ok();
        file.is_some_and(|file| Flock::lock(file, how).is_err())
    }

    /// Returns the agent's process. Another process that has the same ID now is not returned.
    fn agent(&self) -> Option<ProcessHandle> {
        let text = std::fs::read_to_string(self.folder.join("agent")).ok()?;
        let (pid, started) = text.trim().split_once(' ')?;
        let found = ProcessHandle {
            pid: pid.parse().ok()?,
            started: started.parse().ok()?,
        };
        found.is_alive().then_some(found)
    }
}

/// Sends a signal to a process, unless it has ended.
fn send(to: ProcessHandle, signal: Signal) -> io::Result<()> {
    if !to.is_alive() {
        return Ok(());
    }
    match kill(Pid::from_raw(to.pid), signal) {
        Ok(()) | Err(nix::errno::Errno::ESRCH) => Ok(()),
        Err(errno) => Err(errno.into()),
    }
}

/// Returns a process with all processes that it has started, directly or indirectly.
fn with_descendants(root: ProcessHandle) -> Vec<ProcessHandle> {
    let mut found = vec![root];
    let mut at = 0;
    let all = ProcessStat::all();
    while let Some(parent) = found.get(at).copied() {
        let children = all.iter().filter(|(_, stat)| stat.parent == parent.pid);
        found.extend(children.map(|(pid, stat)| ProcessHandle {
            pid: *pid,
            started: stat.started,
        }));
        at += 1;
    }
    found
}

/// Locks a folder until the lock is dropped, or this process ends.
fn lock(folder: &Path) -> io::Result<Flock<File>> {
    let lock = File::create(folder.join("lock"))?;
    let lock = Flock::lock(lock, FlockArg::LockExclusive);
    lock.map_err(|(_, errno)| errno.into())
}

/// Stores the process of a folder. It must not have been waited for yet.
fn note(folder: &Path, pid: i32) -> io::Result<()> {
    let started = ProcessStat::of(pid).map_or(0, |stat| stat.started);
    write(&folder.join("agent"), &format!("{pid} {started}"))
}

/// Writes a small file atomically.
fn write(path: &Path, text: &str) -> io::Result<()> {
    let temporary = path.with_extension("new");
    std::fs::write(&temporary, text)?;
    std::fs::rename(&temporary, path)
}
