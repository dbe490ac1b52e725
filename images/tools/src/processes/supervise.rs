//! `supervise [-address ADDRESS/BITS] FOLDER -- COMMAND`: runs an agent's command like a container.
//! When the agent ends, all processes that it has started are ended, too, and its exit code is stored.
//! With an address, the agent has its own network.

use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};

use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{Pid, getppid, setsid};

use super::namespaces::join;
use super::{ENDED, STARTED, groups, lock, note, write};
use crate::proc::ProcessStat;

/// The environment variable with the ID of a process's supervisor.
pub(crate) const SUPERVISOR: &str = "REHEARSE_SUPERVISOR";

/// Runs this part of the program. It prints `started` after the command was started, or the error.
pub(crate) fn supervise(args: &[String]) -> ExitCode {
    let (address, args) = match args {
        [flag, address, args @ ..] if flag == "-address" => (Some(address.as_str()), args),
        _ => (None, args),
    };
    let [folder, dashes, program, args @ ..] = args else {
        return usage();
    };
    if dashes != "--" {
        return usage();
    }
    match run(Path::new(folder), address, program, args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // If standard output is closed, there is no other place for the message.
            drop(writeln!(io::stdout(), "cannot run `{program}`: {error}"));
            ExitCode::FAILURE
        }
    }
}

fn usage() -> ExitCode {
    crate::usage(
        "wrong arguments",
        "expected `supervise [-address ADDRESS/BITS] FOLDER -- COMMAND`\n",
    )
}

fn run(folder: &Path, address: Option<&str>, program: &str, args: &[String]) -> io::Result<()> {
    // Signals from the terminal are for the user's command.
    setsid()?;
    adopt_orphans()?;
    let lock = lock(folder)?;
    // The agent's namespaces hide them.
    let groups = groups::open(folder)?;
    if let Some(address) = address {
        join(folder, address)?;
    }
    let log = OpenOptions::new()
        .create(true)
        .append(true)
        .open(folder.join("log"))?;
    let mut child = Command::new(program)
        .args(args)
        .env(SUPERVISOR, std::process::id().to_string())
        .stdin(Stdio::piped())
        .stdout(log.try_clone()?)
        .stderr(log)
        .spawn()?;
    let pid = i32::try_from(child.id()).expect("process IDs are positive i32");
    if let Err(error) = groups::enter(groups, pid) {
        kill(Pid::from_raw(pid), Signal::SIGKILL)?;
        return Err(error);
    }
    // `unit` waits for this.
    drop(child.stdin.take());
    let noted = note(folder, pid);
    // When an agent is removed, its folder is removed first. When the whole run is ended, a file is
    // written first, and the agents are searched after this. That file is removed last.
    let run_has_ended = folder.parent().is_some_and(|run| run.join(ENDED).exists());
    if noted.is_err() || run_has_ended || !folder.exists() {
        kill(Pid::from_raw(pid), Signal::SIGKILL)?;
    }
    // The process that has started this one may have been killed in between.
    drop(writeln!(io::stdout(), "{STARTED}"));
    let code = reap(Pid::from_raw(pid))?;
    end_descendants()?;
    // If the folder was removed, the exit code is not needed.
    drop(write(&folder.join("code"), &code.to_string()));
    drop(lock);
    Ok(())
}

/// Waits until the agent has ended, and returns its exit code. It also waits for tasks that the agent
/// has left behind.
fn reap(agent: Pid) -> io::Result<i32> {
    loop {
        let (pid, code) = match waitpid(None, None) {
            Ok(WaitStatus::Exited(pid, code)) => (pid, code),
            Ok(WaitStatus::Signaled(pid, signal, _)) => (pid, 128 + signal as i32),
            Ok(_) | Err(Errno::EINTR) => continue,
            Err(errno) => return Err(errno.into()),
        };
        if pid == agent {
            return Ok(code);
        }
    }
}

/// Ends all processes that the agent has started. Without their parent, they have become children of
/// this process.
fn end_descendants() -> io::Result<()> {
    let this = i32::try_from(std::process::id()).expect("process IDs are positive i32");
    loop {
        // Searching all processes takes long, and usually there are none left.
        match waitpid(None, Some(WaitPidFlag::WNOHANG)) {
            Ok(WaitStatus::StillAlive) => {}
            Ok(_) | Err(Errno::EINTR) => continue,
            Err(Errno::ECHILD) => return Ok(()),
            Err(errno) => return Err(errno.into()),
        }
        let all = ProcessStat::all();
        let children = all.iter().filter(|(_, stat)| stat.parent == this);
        for (pid, _) in children {
            // A child keeps its ID until this process has waited for it.
            let _gone = kill(Pid::from_raw(*pid), Signal::SIGKILL);
        }
        match waitpid(None, None) {
            Ok(_) | Err(Errno::EINTR | Errno::ECHILD) => {}
            Err(errno) => return Err(errno.into()),
        }
    }
}

#[cfg(target_os = "linux")]
fn adopt_orphans() -> io::Result<()> {
    Ok(nix::sys::prctl::set_child_subreaper(true)?)
}

#[cfg(not(target_os = "linux"))]
fn adopt_orphans() -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Ends this process together with its supervisor, if it has one. This also applies to a program that
/// replaces it.
pub(crate) fn end_with_supervisor() {
    let supervisor = std::env::var(SUPERVISOR).ok();
    let supervisor = supervisor
        .and_then(|pid| pid.parse().ok())
        .map(Pid::from_raw);
    // Tasks inherit the agent's environment, but have another parent.
    if supervisor != Some(getppid()) {
        return;
    }
    #[cfg(target_os = "linux")]
    if nix::sys::prctl::set_pdeathsig(Signal::SIGKILL).is_err() || supervisor != Some(getppid()) {
        std::process::exit(128 + Signal::SIGKILL as i32);
    }
}
