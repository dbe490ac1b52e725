//! `guard RUN`: waits until its standard input ends. This happens when the processes at the other end have
//! ended for any reason. Then it ends all agents of the run and removes their folders, unless the run
//! should outlive them.

use std::path::Path;
use std::process::ExitCode;
use std::{fs, io};

use super::{AgentProcess, CLUSTER, ENDED, KEPT, remove_groups, remove_short_alloc_dirs};

/// Runs this part of the program.
pub(crate) fn guard(args: &[String]) -> ExitCode {
    let [run] = args else {
        return crate::usage("wrong arguments", "expected `guard RUN`\n");
    };
    // Signals from the terminal are for the user's command.
    let _leader = nix::unistd::setsid();
    drop(io::copy(&mut io::stdin(), &mut io::sink()));
    let run = Path::new(run);
    if !run.exists() || run.join(KEPT).exists() {
        return ExitCode::SUCCESS;
    }
    match end(run) {
        Ok(()) => ExitCode::SUCCESS,
        // Remaining files are removed by the next `rehearse`.
        Err(_) => ExitCode::FAILURE,
    }
}

/// How often a run's folder is removed, if agents that are just starting still write to it.
const REMOVALS_MAX: usize = 100;

fn end(run: &Path) -> io::Result<()> {
    let cluster = fs::read_to_string(run.join(CLUSTER)).ok();
    end_agents(run)?;
    remove_groups(run)?;
    remove_short_alloc_dirs(run)?;
    if let Some(cluster) = cluster.filter(|cluster| belongs_to(run, Path::new(cluster))) {
        remove(Path::new(&cluster))?;
    }
    let mut removed = remove_run(run);
    for _ in 1..REMOVALS_MAX {
        match &removed {
            Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => end_agents(run)?,
            _ => break,
        }
        removed = remove_run(run);
    }
    removed?;
    // This fails if there are other runs.
    drop(run.parent().map(fs::remove_dir));
    Ok(())
}

/// Ends all agents of a run, and waits for them.
fn end_agents(run: &Path) -> io::Result<()> {
    fs::write(run.join(ENDED), "")?;
    let agents: Vec<AgentProcess> = fs::read_dir(run)?
        .flatten()
        .map(|entry| AgentProcess::new(entry.path()))
        .collect();
    for agent in &agents {
        agent.signal(nix::sys::signal::Signal::SIGKILL)?;
    }
    agents.iter().for_each(AgentProcess::wait);
    Ok(())
}

/// Returns whether the cluster's folder still belongs to the run. Another cluster may have the same
/// name by now.
fn belongs_to(run: &Path, cluster: &Path) -> bool {
    let record = fs::read(cluster.join("cluster.json")).unwrap_or_default();
    let record: serde_json::Value = serde_json::from_slice(&record).unwrap_or_default();
    run.file_name()
        .is_some_and(|name| record["run"] == *name.to_string_lossy())
}

/// Removes the folder of a run. The file [`ENDED`] is removed last, so that an agent that is just starting either finds
/// this file, or notices that its own folder is gone.
fn remove_run(run: &Path) -> io::Result<()> {
    // Another process may have removed the folder already.
    for entry in fs::read_dir(run).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() && !path.is_symlink() {
            remove(&path)?;
        } else if entry.file_name() != *ENDED {
            drop(fs::remove_file(&path));
        }
    }
    remove(run)
}

fn remove(folder: &Path) -> io::Result<()> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
