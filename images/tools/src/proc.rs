//! What `/proc` says about a process.

use serde::{Deserialize, Serialize};

/// The content of `/proc/<pid>/stat`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProcessStat {
    pub parent: i32,
    pub group: i32,
    /// `Z` means that it is a zombie: it has ended.
    pub state: char,
    /// Its time in user mode, in ticks.
    pub user: u64,
    /// Its time in the kernel, in ticks.
    pub system: u64,
    /// When it started, in ticks since the machine started.
    pub started: u64,
}

impl ProcessStat {
    /// Reads the data of a process; `None` if it does not exist.
    pub fn of(pid: i32) -> Option<Self> {
        Self::parse(&std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?)
    }

    /// Reads the data of all processes. Returns their IDs too.
    pub fn all() -> Vec<(i32, Self)> {
        let entries = std::fs::read_dir("/proc").into_iter().flatten();
        let pids = entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
        pids.filter_map(|pid| Some((pid, Self::of(pid)?))).collect()
    }

    fn parse(text: &str) -> Option<Self> {
        // The program's name is in brackets, and may contain any characters.
        let (_, rest) = text.rsplit_once(')')?;
        let fields: Vec<&str> = rest.split_whitespace().collect();
        Some(Self {
            state: fields.first()?.chars().next()?,
            parent: fields.get(1)?.parse().ok()?,
            group: fields.get(2)?.parse().ok()?,
            user: fields.get(11)?.parse().ok()?,
            system: fields.get(12)?.parse().ok()?,
            started: fields.get(19)?.parse().ok()?,
        })
    }
}

/// Data to find a task's process again after a restart of the agent. Process IDs may be reused, so this
/// contains the start time too, in ticks since the machine started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessHandle {
    /// The process ID, which is also that of its group.
    pub pid: i32,
    /// When it started.
    pub started: u64,
}

impl ProcessHandle {
    /// Returns whether the process still runs.
    pub fn is_alive(self) -> bool {
        let stat = ProcessStat::of(self.pid);
        stat.is_some_and(|stat| stat.started == self.started && stat.state != 'Z')
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_name_may_contain_brackets_and_spaces() {
        let text = "7 (a) b (c)) S 1 5 5 0 -1 4194304 1 0 0 0 11 22 0 0 20 0 1 0 12345 999 77 18";
        let stat = ProcessStat::parse(text).expect("a line");
        assert_eq!((stat.group, stat.state, stat.started), (5, 'S', 12345));
        assert_eq!((stat.user, stat.system), (11, 22));
    }
}
