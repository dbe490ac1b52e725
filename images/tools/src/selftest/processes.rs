//! Starts and ends programs like the task drivers.

use std::io::{BufRead as _, BufReader, ErrorKind, Write as _};
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Child, Command, ExitCode, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::{Found, on_runtime, same};

/// The exit code of the child that ends immediately. Shells and emulators do not use it.
const CHILD_CODE: u8 = 71;
/// The exit code of the child that handles SIGTERM.
const HANDLED_CODE: u8 = 72;

/// Acts as the child process that a check has started.
pub(super) fn child(role: &str) -> ExitCode {
    match role {
        "end" => ExitCode::from(CHILD_CODE),
        "wait" => {
            if print_ready().is_err() {
                return ExitCode::FAILURE;
            }
            loop {
                std::thread::park();
            }
        }
        "handle" => {
            let code = on_runtime(async {
                use tokio::signal::unix::{SignalKind, signal};
                let mut terminated =
                    signal(SignalKind::terminate()).map_err(|error| error.to_string())?;
                print_ready().map_err(|error| error.to_string())?;
                terminated.recv().await;
                Ok(HANDLED_CODE)
            });
            code.map_or(ExitCode::FAILURE, ExitCode::from)
        }
        _ => ExitCode::from(2),
    }
}

/// Signals the check that this child is ready.
fn print_ready() -> std::io::Result<()> {
    let mut out = std::io::stdout();
    writeln!(out, "ready")?;
    out.flush()
}

fn start(role: &str) -> Result<Child, String> {
    let program = std::env::current_exe().map_err(|error| format!("no own path: {error}"))?;
    Command::new(&program)
        .args(["selftest", "child", role])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()
        .map_err(|error| format!("cannot start `{}`: {error}", program.display()))
}

/// Checks that this program can start itself and gets its exit code.
pub(super) fn spawn_self() -> Found {
    let status = start("end")?.wait().map_err(|error| error.to_string())?;
    same("exit code", &Some(i32::from(CHILD_CODE)), &status.code())?;
    Ok(format!("exit code {CHILD_CODE}"))
}

/// Checks that a missing program is detected: by an error, or under an emulator by exit code 127,
/// because QEMU uses a fork instead of the spawn that would return the error (rust-lang/rust#90825).
pub(super) fn missing_program() -> Found {
    match Command::new("/no/such/program").spawn() {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok("immediate error".to_owned()),
        Err(error) => Err(format!("refused for a wrong reason: {error}")),
        Ok(mut child) => {
            let status = child.wait().map_err(|error| error.to_string())?;
            same("exit code", &Some(127), &status.code())?;
            Ok("exit code 127 (emulated)".to_owned())
        }
    }
}

/// Starts a child, waits until it is ready, and sends SIGTERM to it.
fn terminated(role: &str) -> Result<std::process::ExitStatus, String> {
    let mut child = start(role)?;
    let mut line = String::new();
    let output = child.stdout.take().expect("standard output is piped");
    BufReader::new(output)
        .read_line(&mut line)
        .map_err(|error| format!("the child's output: {error}"))?;
    let pid = i32::try_from(child.id()).map_err(|error| error.to_string())?;
    if line == "ready\n" {
        kill(Pid::from_raw(pid), Signal::SIGTERM).map_err(|error| format!("kill: {error}"))?;
    }
    let status = child.wait().map_err(|error| error.to_string())?;
    same("the child's output", &"ready\n", &line.as_str())?;
    Ok(status)
}

/// Checks that a child without a handler is ended by the signal.
pub(super) fn signal_ends_child() -> Found {
    let status = terminated("wait")?;
    same("signal", &Some(15), &status.signal())?;
    Ok("signal 15".to_owned())
}

/// Checks that a child with a handler can choose its exit code.
pub(super) fn signal_is_handled() -> Found {
    let status = terminated("handle")?;
    same("exit code", &Some(i32::from(HANDLED_CODE)), &status.code())?;
    Ok(format!("exit code {HANDLED_CODE}"))
}

/// The number of processes that each thread of the stress test starts. QEMU 7.2 lost one of 240 to 800.
const SPAWNS_PER_THREAD: u64 = 100;

/// Checks that no child is lost if threads start processes while others are busy.
pub(super) fn forks_among_threads() -> Found {
    let busy = Arc::new(AtomicBool::new(true));
    let turns = Arc::new(AtomicU64::new(0));
    let noise: Vec<_> = (0..4)
        .map(|_| {
            let (busy, turns) = (Arc::clone(&busy), Arc::clone(&turns));
            std::thread::spawn(move || {
                while busy.load(Ordering::Relaxed) {
                    // Allocating takes a lock, which may be locked in a forked child.
                    let text = format!("turn {}", turns.fetch_add(1, Ordering::Relaxed));
                    std::hint::black_box(text);
                }
            })
        })
        .collect();
    let spawners: Vec<_> = (0..4)
        .map(|_| {
            std::thread::spawn(|| (0..SPAWNS_PER_THREAD).try_for_each(|_| spawn_self().map(drop)))
        })
        .collect();
    let outcomes: Vec<_> = spawners
        .into_iter()
        .map(std::thread::JoinHandle::join)
        .collect();
    busy.store(false, Ordering::Relaxed);
    for thread in noise {
        thread.join().map_err(|_| "a busy thread panicked")?;
    }
    for outcome in outcomes {
        outcome.map_err(|_| "a spawning thread panicked")??;
    }
    Ok(format!("{} processes", 4 * SPAWNS_PER_THREAD))
}
