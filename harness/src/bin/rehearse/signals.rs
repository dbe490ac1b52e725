//! Signals that end a command.

use std::fs::File;
use std::io;
use std::process::{Command, ExitStatus};

use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getpgrp, tcgetpgrp};
use rehearse_nomad::interrupt::Interrupt;
use signal_hook::iterator::SignalsInfo;
use signal_hook::iterator::exfiltrator::WithRawSiginfo;
use tokio::signal::unix::{SignalKind, signal};

/// Returns an interrupt that is raised when this process gets SIGINT, SIGTERM or SIGHUP.
pub fn interrupt() -> Interrupt {
    let (interrupter, interrupt) = Interrupt::new();
    tokio::spawn(async move {
        interrupted().await;
        interrupter.interrupt();
    });
    interrupt
}

/// Returns when the process gets SIGINT, SIGTERM or SIGHUP.
pub async fn interrupted() {
    tokio::select! {
        _ = received(SignalKind::interrupt()) => {}
        _ = received(SignalKind::terminate()) => {}
        _ = received(SignalKind::hangup()) => {}
    }
}

async fn received(kind: SignalKind) -> Option<()> {
    match signal(kind) {
        Ok(mut signals) => signals.recv().await,
        // Without a handler, the signal ends the process.
        Err(_) => std::future::pending().await,
    }
}

/// Runs a command to its end, and passes on the signals that would end this process. It blocks its thread.
pub fn run_forwarding(mut command: Command) -> io::Result<ExitStatus> {
    let mut handled = vec![
        Signal::SIGINT,
        Signal::SIGQUIT,
        Signal::SIGTERM,
        Signal::SIGHUP,
    ];
    // The child inherits that, as `nohup` expects.
    handled.retain(|signal| !is_ignored(*signal));
    handled.push(Signal::SIGCHLD);
    let mut received =
        SignalsInfo::<WithRawSiginfo>::new(handled.iter().map(|signal| *signal as i32))?;
    let mut child = command.spawn()?;
    for info in &mut received {
        if let Some(status) = child.try_wait()? {
            return Ok(status);
        }
        let signal = Signal::try_from(info.si_signo)?;
        // A second signal would break off the child's clean-up.
        if signal != Signal::SIGCHLD && !is_from_keyboard(signal, info.si_code) {
            // The child may have become another user's, as with `sudo`.
            let _refused = kill(Pid::from_raw(child.id().cast_signed()), signal);
        }
    }
    child.wait()
}

/// Returns whether the terminal has sent a signal, and so also to the child.
fn is_from_keyboard(signal: Signal, code: i32) -> bool {
    // Only Linux tells the kernel's signals from those of `kill`.
    let may_be_from_kernel = code > 0 || !cfg!(target_os = "linux");
    matches!(signal, Signal::SIGINT | Signal::SIGQUIT)
        && may_be_from_kernel
        && File::open("/dev/tty").is_ok_and(|terminal| tcgetpgrp(terminal) == Ok(getpgrp()))
}

/// Only Linux tells that without changing the handler.
fn is_ignored(signal: Signal) -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|digits| u64::from_str_radix(digits.trim(), 16).ok());
    mask.is_some_and(|mask| mask & (1 << (signal as i32 - 1)) != 0)
}
