//! Pauses an agent's processes.

use std::io;
use std::time::Duration;

use nix::sys::signal::Signal;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_tools::processes::{AgentProcess, State};

/// How long a process may take to stop after SIGSTOP, and how often this is checked.
const WITHIN: Duration = Duration::from_secs(10);
const INTERVAL: Duration = Duration::from_millis(2);

/// Freezes the agent, waits until it has stopped, and then freezes the processes that it has started.
///
/// A process that is starting a program cannot stop before that program runs (see vfork(2)). If its
/// child were frozen first, it would never stop.
pub(super) async fn freeze(held: &AgentProcess) -> io::Result<()> {
    held.signal(Signal::SIGSTOP)?;
    let stopped = poll::eventually(WITHIN, INTERVAL, "the process stops", || async {
        match held.state() {
            State::Running => PollOutcome::NotYet("it is still running".to_owned()),
            _ => PollOutcome::Done(()),
        }
    })
    .await;
    // If it has not stopped, this takes the signal back.
    held.freeze(stopped.is_ok())?;
    stopped.map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use std::fs::{self, File};
    use std::path::Path;
    use std::pin::pin;

    use nix::fcntl::{Flock, FlockArg};
    use nix::sys::stat::Mode;
    use tokio::process::Command;

    use super::*;

    /// Starts a program. The child creates the file `waiting`, and then waits until the pipe `go` is
    /// opened. A shell cannot do this, because it opens files before it calls `vfork`.
    const SLOW_START: &str = r#"
#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>

int main(int count, char **words, char **environment) {
    char *command[] = {"true", 0};
    pid_t child;
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, 3, "waiting", O_CREAT, 0600);
    posix_spawn_file_actions_addopen(&actions, 4, "go", O_RDONLY, 0);
    posix_spawnp(&child, "true", &actions, 0, command, environment);
    pause();
}
"#;

    /// Makes a process the agent of a folder, as its supervisor would, until the lock is dropped.
    fn adopt(folder: &Path, pid: u32) -> Flock<File> {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
        let started = stat.split(' ').nth(21).unwrap();
        fs::write(folder.join("agent"), format!("{pid} {started}")).unwrap();
        let lock = File::create(folder.join("lock")).unwrap();
        Flock::lock(lock, FlockArg::LockExclusive).unwrap()
    }

    #[tokio::test]
    async fn an_agent_that_is_starting_a_program_is_frozen_afterwards() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        nix::unistd::mkfifo(&folder.join("go"), Mode::S_IRWXU).unwrap();
        // The build needs a C compiler anyway.
        fs::write(folder.join("slow.c"), SLOW_START).unwrap();
        let mut compiler = Command::new("cc");
        compiler.args(["slow.c", "-o", "slow"]).current_dir(folder);
        assert!(compiler.status().await.unwrap().success());
        let mut slow = Command::new(folder.join("slow"));
        let agent = slow.current_dir(folder).kill_on_drop(true).spawn().unwrap();
        let _lock = adopt(folder, agent.id().unwrap());
        let is_waiting = || async {
            if folder.join("waiting").exists() {
                PollOutcome::Done(())
            } else {
                PollOutcome::NotYet("there is no file `waiting`".to_owned())
            }
        };
        poll::eventually(WITHIN, INTERVAL, "the child waits", is_waiting)
            .await
            .unwrap();

        let held = AgentProcess::new(folder);
        let mut freezing = pin!(freeze(&held));
        let at_once = futures::poll!(&mut freezing);
        // Opening a pipe for both reading and writing never waits.
        let _go = File::options()
            .read(true)
            .write(true)
            .open(folder.join("go"))
            .unwrap();
        assert!(at_once.is_pending(), "it did not wait for the agent");
        freezing.await.unwrap();
        assert_eq!(held.state(), State::Frozen);
    }
}
