//! The control groups of a run's agents, which limit their processors and memory. The file `groups` of
//! a run contains the folders of the groups, one per line. An agent's own group has the name of its
//! folder.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The name of the file.
pub const GROUPS: &str = "groups";

/// Returns the folders of a run's control groups.
#[must_use]
pub fn group_folders(run: &Path) -> Vec<PathBuf> {
    let text = fs::read_to_string(run.join(GROUPS)).unwrap_or_default();
    text.lines().map(PathBuf::from).collect()
}

/// Returns the control groups of the agent in a folder; none if it has none.
#[must_use]
pub fn groups(agent: &Path) -> Vec<PathBuf> {
    let (Some(run), Some(name)) = (agent.parent(), agent.file_name()) else {
        return Vec::new();
    };
    let own = group_folders(run)
        .into_iter()
        .map(|folder| folder.join(name));
    own.filter(|group| group.exists()).collect()
}

/// Moves a process, and everything that it starts later, to an agent's control groups.
pub(super) fn enter(agent: &Path, pid: i32) -> io::Result<()> {
    let mut all = groups(agent).into_iter();
    all.try_for_each(|group| fs::write(group.join("cgroup.procs"), pid.to_string()))
}

/// Removes the control groups of a run that has ended.
///
/// # Errors
/// If the system refuses it.
pub fn remove_groups(run: &Path) -> io::Result<()> {
    for folder in group_folders(run) {
        let groups = fs::read_dir(&folder).into_iter().flatten().flatten();
        let groups = groups.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
        // The kernel removes the files in them.
        for group in groups.map(|entry| entry.path()).chain([folder.clone()]) {
            match fs::remove_dir(&group) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
    }
    Ok(())
}
