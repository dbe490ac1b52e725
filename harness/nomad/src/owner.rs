//! Identifies the process that created a Docker object or a folder, so that it can later be checked
//! whether the process is still running. The process ID alone is not enough, because the kernel reuses
//! it.

use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// After this time, an incomplete object can be removed even if it cannot be checked whether its
/// process is running. `rehearse up` never takes longer, even with emulation.
const HALF_MADE_MAX: Duration = Duration::from_hours(1);

/// A process, identified by machine, boot, ID and start time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnerProcess {
    /// The ID of the machine.
    machine: String,
    /// The ID of the boot.
    boot: String,
    /// The process ID.
    pid: u32,
    /// When the process started, in kernel ticks since boot; 0 if this is unknown.
    started: u64,
}

impl OwnerProcess {
    /// Returns this process.
    pub fn this() -> Self {
        Self::of_process(std::process::id())
    }

    /// Returns a running process of this machine.
    pub fn of_process(pid: u32) -> Self {
        Self {
            machine: machine(),
            boot: boot(),
            pid,
            started: match state_of(pid) {
                Some(State::RunningSince(started)) => started,
                Some(State::Zombie) | None => 0,
            },
        }
    }

    /// Returns the process ID.
    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// Returns whether the process is running; `None` if this machine cannot find out.
    pub fn lives(&self) -> Option<bool> {
        if self.machine != machine() {
            return None;
        }
        if self.boot != boot() {
            return Some(false);
        }
        self.lives_here()
    }

    /// Like [`Self::lives`], for a caller that knows that the process was started on this machine, since its last boot.
    /// The host name may have changed since.
    pub fn lives_here(&self) -> Option<bool> {
        let pid = nix::unistd::Pid::from_raw(i32::try_from(self.pid).ok()?);
        if nix::sys::signal::kill(pid, None) == Err(nix::errno::Errno::ESRCH) {
            return Some(false);
        }
        if !cfg!(target_os = "linux") {
            return Some(true);
        }
        match state_of(self.pid)? {
            State::Zombie => Some(false),
            State::RunningSince(_) if self.started == 0 => None,
            State::RunningSince(started) => Some(started == self.started),
        }
    }

    /// Returns when incomplete objects that are created now can be removed, in seconds since 1970.
    pub fn expiry_soon(&self) -> u64 {
        now_secs() + HALF_MADE_MAX.as_secs()
    }
}

/// Returns the seconds since 1970.
pub fn now_secs() -> u64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
        .as_secs()
}

impl fmt::Display for OwnerProcess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}/{}/{}/{}",
            self.machine, self.boot, self.pid, self.started
        )
    }
}

/// The text does not identify a process.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` does not identify a process (expected MACHINE/BOOT/PID/START)")]
pub struct OwnerError(String);

impl FromStr for OwnerProcess {
    type Err = OwnerError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parts: Vec<&str> = text.split('/').collect();
        if let [machine, boot, pid, started] = parts[..]
            && let Ok(pid) = pid.parse()
            && let Ok(started) = started.parse()
        {
            return Ok(Self {
                machine: machine.to_owned(),
                boot: boot.to_owned(),
                pid,
                started,
            });
        }
        Err(OwnerError(text.to_owned()))
    }
}

/// Returns an ID for the machine: its machine ID, host name and PID namespace. Containers of one image
/// have the same machine ID but different host names, and process IDs in a container are different from
/// those outside.
fn machine() -> String {
    let id = std::fs::read_to_string("/etc/machine-id").unwrap_or_default();
    let host = nix::unistd::gethostname().unwrap_or_default();
    let host = host.to_string_lossy().replace('/', "-");
    let id: String = id.trim().chars().take(8).collect();
    let namespace = std::fs::read_link("/proc/self/ns/pid").unwrap_or_default();
    let namespace = namespace.to_string_lossy();
    let namespace: String = namespace.chars().filter(char::is_ascii_digit).collect();
    format!("{host}-{id}-{namespace}")
}

/// Returns the kernel's ID of this boot; a constant if there is none. Then only the process ID and
/// start time count.
fn boot() -> String {
    let id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let id: String = id.trim().chars().take(8).collect();
    if id.is_empty() { "-".to_owned() } else { id }
}

enum State {
    /// In kernel ticks since boot.
    RunningSince(u64),
    Zombie,
}

/// Reads columns 3 and 22 of `/proc/PID/stat`. Column 2 may contain anything, even parentheses.
fn state_of(pid: u32) -> Option<State> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let (_, after) = stat.rsplit_once(')')?;
    let mut columns = after.split_whitespace();
    let state = columns.next()?;
    if matches!(state, "Z" | "X") {
        return Some(State::Zombie);
    }
    columns.nth(18)?.parse().ok().map(State::RunningSince)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_process_is_running_and_can_be_parsed_again() {
        let this = OwnerProcess::this();
        assert_eq!(this.lives(), Some(true));
        assert_eq!(this.to_string().parse::<OwnerProcess>(), Ok(this));
        assert!("a/b/c".parse::<OwnerProcess>().is_err());
    }

    #[test]
    fn another_process_with_the_same_id_is_not_the_owner() {
        let mut other = OwnerProcess::this();
        other.started += 1;
        assert_eq!(other.lives(), Some(false));
        let mut before = OwnerProcess::this();
        before.boot = "earlier".to_owned();
        assert_eq!(before.lives(), Some(false));
        let mut elsewhere = OwnerProcess::this();
        elsewhere.machine = "elsewhere".to_owned();
        assert_eq!(elsewhere.lives(), None, "only that machine can find out");
    }

    #[test]
    fn a_process_that_has_ended_is_not_running() {
        let mut child = std::process::Command::new("true").spawn().unwrap();
        let owner = OwnerProcess::of_process(child.id());
        assert!(child.wait().unwrap().success());
        assert_eq!(owner.lives(), Some(false));
    }
}
