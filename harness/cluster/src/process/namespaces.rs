//! Separate networks and disks for agents, for faults that need them. `rehearse_tools::processes::namespaces`
//! explains how they work.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use nix::unistd::{AccessFlags, access};
use rehearse_nomad::spec::Subnet;
use rehearse_tools::processes::{AgentProcess, GROUPS, HOLDER, STARTED, group_folders, make_group};
use tokio::process::Command;

use super::{ProcessRuntime, io_error, limits, store};
use crate::docker::{DockerError, DockerErrorKind};

/// Returns the folder of the process that keeps the namespaces of a run open.
pub(super) fn holder_folder(run: &Path) -> PathBuf {
    run.join(HOLDER)
}

/// Returns the path at which this process sees the disks of a fixed size of a run.
pub(super) fn disks(run: &Path) -> Option<PathBuf> {
    let pid = AgentProcess::new(holder_folder(run)).pid()?;
    Some(PathBuf::from(format!("/proc/{pid}/root")))
}

impl ProcessRuntime {
    /// Returns why agents cannot have their own networks and disks here; `None` if they can.
    pub async fn lacks_namespaces(&self) -> Option<String> {
        if !nix::unistd::geteuid().is_root() {
            return Some("this requires root".to_owned());
        }
        let program = match self.program() {
            Ok(program) => program,
            Err(error) => return Some(error.source.to_string()),
        };
        run_tool(program, &["try"]).await.err()
    }

    /// Creates the namespaces for the agents of a run, and connects this machine with their network.
    pub(super) async fn create_namespaces(
        &self,
        run: &Path,
        subnet: Subnet,
    ) -> Result<(), DockerError> {
        const ACTION: &str = "create namespaces for";
        let name = run.file_name().unwrap_or_default().to_string_lossy();
        let folder = holder_folder(run);
        store::private_folder(&folder).map_err(io_error(ACTION, &name))?;
        let program = run.join("bin/rehearse-agent");
        let mut command = command(&program, &["hold", &folder.display().to_string()]);
        let mut process = command.spawn().map_err(io_error(ACTION, &name))?;
        let line = super::run::first_line(&mut process).await;
        let line = line.map_err(io_error(ACTION, &name))?;
        // Wait for it, so that it does not become a zombie.
        tokio::spawn(async move { process.wait().await });
        if line != STARTED {
            return Err(DockerErrorKind::Other.error(ACTION, &name, line));
        }
        let [_, second, third, _] = subnet.gateway().octets();
        let interface = format!("rehearse-{second:02x}{third:02x}");
        let address = format!("{}/{}", subnet.gateway(), subnet.prefix());
        let folder = folder.display().to_string();
        let linked = run_tool(&program, &["link", &folder, &interface, &address]).await;
        linked.map_err(|error| DockerErrorKind::Other.error(ACTION, &name, error))?;
        // Everything else works without control groups. If they are missing, setting a limit reports
        // it.
        drop(limits::parent_groups().and_then(|parents| make_groups(run, &parents)));
        Ok(())
    }

    /// Mounts disks of this size at paths that only the processes of the run see.
    pub(super) async fn mount_disks(
        &self,
        run: &Path,
        bytes: u64,
        paths: &[PathBuf],
    ) -> Result<(), DockerError> {
        if paths.is_empty() {
            return Ok(());
        }
        let holder = holder_folder(run).display().to_string();
        let bytes = bytes.to_string();
        let paths: Vec<String> = paths
            .iter()
            .map(|path| path.display().to_string())
            .collect();
        let mut words = vec!["mount", &holder, &bytes];
        words.extend(paths.iter().map(String::as_str));
        let mounted = run_tool(&run.join("bin/rehearse-agent"), &words).await;
        mounted.map_err(|error| {
            DockerErrorKind::Other.error("create a disk for", &paths.join(" "), error)
        })
    }
}

/// Creates the control groups of a run. Their paths are written down first, so that they can always be
/// removed.
fn make_groups(run: &Path, parents: &[PathBuf]) -> std::io::Result<()> {
    let name = format!("rehearse-{}", run.file_name().unwrap_or_default().display());
    // On a read-only mount, even the removal of a group that does not exist would fail.
    for parent in parents {
        access(parent, AccessFlags::W_OK)?;
    }
    let folders = Vec::from_iter(parents.iter().map(|parent| parent.join(&name)));
    let lines: Vec<String> = folders
        .iter()
        .map(|folder| folder.display().to_string())
        .collect();
    std::fs::write(run.join(GROUPS), lines.join("\n"))?;
    folders.iter().try_for_each(|folder| make_group(folder))
}

/// Creates the control groups of an agent's run in all hierarchies, unless it has them.
pub(super) fn make_groups_for_tasks(agent: &Path) -> std::io::Result<()> {
    let run = agent.parent().ok_or(std::io::ErrorKind::NotFound)?;
    let folders = group_folders(run);
    if !folders.is_empty() && folders.iter().all(|folder| folder.exists()) {
        return Ok(());
    }
    make_groups(run, &limits::parent_groups()?)
}

/// Creates the control groups of an agent, if its run has any.
pub(super) fn make_groups_of(run: &Path, name: &str) -> std::io::Result<()> {
    let mut folders = group_folders(run)
        .into_iter()
        .filter(|folder| folder.exists());
    folders.try_for_each(|folder| {
        // With cgroup v2, a group that passes controllers on cannot have processes.
        if folder.join("cgroup.controllers").exists() {
            std::fs::create_dir_all(folder.join(name))
        } else {
            make_group(&folder.join(name))
        }
    })
}

fn command(program: &Path, words: &[&str]) -> Command {
    let mut command = Command::new(program);
    command.arg("namespaces").args(words);
    command.env_clear().current_dir("/");
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    command
}

/// Runs `namespaces WORDS...` and waits for its end. The error is its output.
async fn run_tool(program: &Path, words: &[&str]) -> Result<(), String> {
    let output = command(program, words).kill_on_drop(true).output().await;
    match output {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(String::from_utf8_lossy(&output.stdout).trim().to_owned()),
        Err(error) => Err(error.to_string()),
    }
}
