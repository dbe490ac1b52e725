//! The control groups of a run's agents, which limit their processors and memory. The file `groups` of
//! a run contains the folders of the groups, one per line. An agent's own group has the name of its
//! folder. Its Nomad sees only its [`groups_for_tasks`].

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

/// The name of the file.
pub const GROUPS: &str = "groups";

/// Returns the folders of a run's control groups.
pub fn group_folders(run: &Path) -> Vec<PathBuf> {
    let text = fs::read_to_string(run.join(GROUPS)).unwrap_or_default();
    text.lines().map(PathBuf::from).collect()
}

/// Returns the control groups of the agent in a folder; none if it has none.
pub fn groups(agent: &Path) -> Vec<PathBuf> {
    let (Some(run), Some(name)) = (agent.parent(), agent.file_name()) else {
        return Vec::new();
    };
    let own = group_folders(run)
        .into_iter()
        .map(|folder| folder.join(name));
    own.filter(|group| group.exists()).collect()
}

/// Opens the lists of processes of an agent's control groups.
pub(super) fn open(agent: &Path) -> io::Result<Vec<fs::File>> {
    let lists = groups(agent)
        .into_iter()
        .map(|group| group.join("cgroup.procs"));
    lists
        .map(|list| fs::File::options().write(true).open(list))
        .collect()
}

/// Moves a process, and everything that it starts later, to the groups that [`open`] has returned.
pub(super) fn enter(groups: Vec<fs::File>, pid: i32) -> io::Result<()> {
    let mut lists = groups.into_iter();
    lists.try_for_each(|mut list| list.write_all(pid.to_string().as_bytes()))
}

/// Returns the groups that a Nomad takes for the roots of their hierarchies.
#[cfg(target_os = "linux")]
pub(super) fn groups_for_tasks(agent: &Path) -> Vec<PathBuf> {
    let (Some(run), Some(name)) = (agent.parent(), agent.file_name()) else {
        return Vec::new();
    };
    let name = format!("{}.tasks", name.to_string_lossy());
    let folders = group_folders(run).into_iter();
    folders.map(|folder| folder.join(&name)).collect()
}

/// Creates a group whose own groups can have everything that its parent has.
pub fn make_group(group: &Path) -> io::Result<()> {
    fs::create_dir_all(group)?;
    let parent = group.parent().unwrap_or(group);
    if let Ok(controllers) = fs::read_to_string(parent.join("cgroup.controllers")) {
        for controller in controllers.split_whitespace() {
            for group in [parent, group] {
                // Whoever needs a controller that is refused reports that.
                drop(fs::write(
                    group.join("cgroup.subtree_control"),
                    format!("+{controller}"),
                ));
            }
        }
        return Ok(());
    }
    // With cgroup v1, a new cpuset is empty.
    for name in ["cpuset.cpus", "cpuset.mems"] {
        if let Ok(value) = fs::read(parent.join(name)) {
            fs::write(group.join(name), value)?;
        }
    }
    Ok(())
}

/// Removes the control groups of a run that has ended.
pub fn remove_groups(run: &Path) -> io::Result<()> {
    let folders = group_folders(run);
    folders.iter().try_for_each(|folder| remove_group(folder))
}

/// Removes a group with those below it. The kernel removes the files in them.
pub(super) fn remove_group(group: &Path) -> io::Result<()> {
    for entry in fs::read_dir(group).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            remove_group(&entry.path())?;
        }
    }
    match fs::remove_dir(group) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
