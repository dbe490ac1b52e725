//! `unit FOLDER -- COMMAND`: runs a client's agent, and can end it alone, like systemd with `KillMode=process`.
//!
//! Normally it passes signals on, and ends with the agent, which ends the container and all tasks. After SIGUSR1, it
//! stops the agent and stays. A second SIGUSR1 kills the agent, and SIGUSR2 starts it again. To send SIGUSR1 to the
//! agent itself, send SIGWINCH.

use std::io;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::ExitCode;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

/// The file in FOLDER with the agent's exit code. It exists while only the agent is stopped.
pub const STOPPED: &str = "stopped";
/// The file in FOLDER with further `KEY=VALUE` lines for each start.
pub const ENVIRONMENT: &str = "environment";

/// What follows the end of the agent.
#[derive(PartialEq)]
enum Then {
    End,
    Stay,
    Start,
}

pub(crate) fn run(args: &[String]) -> ExitCode {
    let [folder, _, program, args @ ..] = args else {
        return crate::usage("wrong arguments", "expected `unit FOLDER -- COMMAND`\n");
    };
    // A supervisor closes it when this process is in its control groups, which the agent must inherit.
    let runtime = io::read_to_string(io::stdin()).and_then(|_| crate::task::runtime());
    match runtime.and_then(|runtime| runtime.block_on(serve(Path::new(folder), program, args))) {
        Ok(code) => code.into(),
        Err(error) => super::report(Err(error)),
    }
}

async fn serve(folder: &Path, program: &str, args: &[String]) -> io::Result<u8> {
    let mut signals = signals()?;
    loop {
        let environment = std::fs::read_to_string(folder.join(ENVIRONMENT)).unwrap_or_default();
        let mut agent = Command::new(program)
            .args(args)
            .envs(environment.lines().filter_map(|line| line.split_once('=')))
            .env(crate::processes::SUPERVISOR, std::process::id().to_string())
            .spawn()?;
        drop(std::fs::remove_file(folder.join(STOPPED)));
        let (code, mut then) = wait(&mut agent, &mut signals).await?;
        while then == Then::Stay {
            std::fs::write(folder.join(STOPPED), code.to_string())?;
            then = match signals.recv().await {
                Some(Signal::SIGUSR2) => Then::Start,
                Some(Signal::SIGUSR1 | Signal::SIGHUP | Signal::SIGWINCH) => Then::Stay,
                _ => Then::End,
            };
        }
        if then == Then::End {
            return Ok(code);
        }
    }
}

async fn wait(
    agent: &mut Child,
    signals: &mut UnboundedReceiver<Signal>,
) -> io::Result<(u8, Then)> {
    let pid = agent
        .id()
        .and_then(|id| id.try_into().ok())
        .map(Pid::from_raw)
        .ok_or(io::ErrorKind::NotFound)?;
    let mut then = Then::End;
    loop {
        let received = tokio::select! {
            status = agent.wait() => {
                let status = status?;
                let code = status.code().or(status.signal().map(|number| 128 + number));
                return Ok((code.and_then(|code| code.try_into().ok()).unwrap_or(1), then));
            }
            Some(received) = signals.recv() => received,
        };
        let sent;
        (sent, then) = match (received, then) {
            (Signal::SIGUSR1, Then::Stay) => (Some(Signal::SIGKILL), Then::Stay),
            (Signal::SIGUSR1, _) => (Some(Signal::SIGTERM), Then::Stay),
            (Signal::SIGUSR2, Then::End) => (None, Then::End),
            (Signal::SIGUSR2, _) => (None, Then::Start),
            (Signal::SIGWINCH, then) => (Some(Signal::SIGUSR1), then),
            (Signal::SIGHUP, then) => (Some(received), then),
            _ => (Some(received), Then::End),
        };
        kill(pid, sent)?;
    }
}

fn signals() -> io::Result<UnboundedReceiver<Signal>> {
    use Signal::{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH};
    let (sender, receiver) = unbounded_channel();
    for kind in [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH] {
        let (mut stream, sender) = (signal(SignalKind::from_raw(kind as i32))?, sender.clone());
        crate::task::spawn(async move {
            while stream.recv().await.is_some() && sender.send(kind).is_ok() {}
        });
    }
    Ok(receiver)
}
