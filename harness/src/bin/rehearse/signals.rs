//! Signals that end a command.
//!
//! Until a command asks for them, they end the process as usual. From then on, the first one interrupts the command,
//! which cleans up, and the second one ends it. A reaper then removes what it has started. Only faults on a cluster that
//! stays are worth a longer wait, because nothing else would heal them.

use std::fs::File;
use std::io;
use std::process::{Command, ExitStatus};
use std::sync::{LazyLock, Once};
use std::time::Duration;

use futures::stream::{self, BoxStream, StreamExt as _};
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getpgrp, tcgetpgrp};
use rehearse_nomad::exit::Exit;
use rehearse_nomad::interrupt::{Interrupt, Interrupter};
use rehearse_nomad::poll::{self, PollOutcome, eventually};
use signal_hook::iterator::SignalsInfo;
use signal_hook::iterator::exfiltrator::WithRawSiginfo;
use tokio::signal::unix::{SignalKind, signal};

use crate::cleanup::{self, UnfinishedRun};
use crate::print::output;

/// Signals that come this close together count as one. `timeout` sends each to the command, and again to its group.
const SAME_SIGNAL_WITHIN: Duration = Duration::from_millis(250);
/// How long a second signal waits for faults to be healed.
const HEALED_WITHIN: Duration = Duration::from_secs(60);
const JOURNAL_INTERVAL: Duration = Duration::from_millis(100);
/// How long an abandoned command may take to drop its temporary files and child processes.
const DROPPED_WITHIN: Duration = Duration::from_secs(2);

static INTERRUPTED: LazyLock<(Interrupter, Interrupt)> = LazyLock::new(Interrupt::new);
static ABANDONED: LazyLock<(Interrupter, Interrupt)> = LazyLock::new(Interrupt::new);

/// Returns an interrupt that is raised from the first SIGINT, SIGTERM or SIGHUP on.
pub fn interrupt() -> Interrupt {
    static LISTENING: Once = Once::new();
    LISTENING.call_once(|| {
        let requests = [SignalKind::interrupt(), SignalKind::terminate()].map(received);
        let requests = stream::select_all(requests).boxed();
        tokio::spawn(react(requests, received(SignalKind::hangup())));
    });
    INTERRUPTED.1.clone()
}

/// Returns once the process has got SIGINT, SIGTERM or SIGHUP.
pub async fn interrupted() {
    interrupt().raised().await;
}

/// Returns when the user no longer waits for the command to clean up.
pub async fn abandoned() {
    ABANDONED.1.raised().await;
}

type Signals = BoxStream<'static, ()>;

/// The stream never ends.
fn received(kind: SignalKind) -> Signals {
    match signal(kind) {
        Ok(mut signals) => stream::poll_fn(move |context| signals.poll_recv(context)).boxed(),
        // Without a handler, the signal ends the process.
        Err(_) => stream::pending().boxed(),
    }
}

/// A terminal that closes sends several `hangups`, and nobody waits in front of it. So they never end the cleanup.
async fn react(mut requests: Signals, mut hangups: Signals) {
    futures::future::select(requests.next(), hangups.next()).await;
    INTERRUPTED.0.interrupt();
    skip_repetitions(&mut requests).await;
    output::message(&cleanup::announcement());

    requests.next().await;
    if let Some(run) = UnfinishedRun::with_faults() {
        skip_repetitions(&mut requests).await;
        output::message(&run.last_announcement(HEALED_WITHIN));
        let healed = eventually(HEALED_WITHIN, JOURNAL_INTERVAL, "healing", || async {
            match UnfinishedRun::with_faults() {
                Some(_) => PollOutcome::NotYet(String::new()),
                None => PollOutcome::Done(()),
            }
        });
        futures::future::select(requests.next(), Box::pin(healed)).await;
    }

    output::each_message(&cleanup::what_is_left());
    ABANDONED.0.interrupt();
    // The command may be in a call that blocks its thread.
    poll::rest(DROPPED_WITHIN).await;
    std::process::exit(Exit::Interrupted as i32);
}

async fn skip_repetitions(requests: &mut Signals) {
    let end = poll::rest(SAME_SIGNAL_WITHIN);
    requests.take_until(end).count().await;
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
