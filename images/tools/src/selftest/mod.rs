//! `selftest`: checks that this program works on this machine, especially under an emulator.
//!
//! The small program in `images/probe` tests the emulator. This test checks the program itself with the
//! parts that an agent needs: processes, signals, timers, threads, TLS, JSON, hashes. Each check prints
//! one line, `ok NAME ...` or `FAIL NAME ...`, and the last line is `selftest ok` or `selftest FAIL`. A
//! check that hangs is stopped after a timeout and counts as failed.
//!
//! `--thorough` adds a stress test that starts many processes while other threads are busy. It finds
//! emulators that sometimes lose a child process (QEMU 7.2). `--measure` prints `measured NAME VALUE`
//! lines instead. The harness multiplies its timeouts with their ratios between architectures.

mod encodings;
mod measure;
mod processes;
mod timers;
mod tls;

use std::io::Write;
use std::process::ExitCode;
use std::sync::mpsc;
use std::time::{Duration, Instant};

/// The result of a check: details for its line, or the problem.
type Found = Result<String, String>;

/// The name of a check, and its function.
type Check = (&'static str, fn() -> Found);

/// The timeout of a check. The slowest one takes 2 s with emulation.
const CHECK_MAX: Duration = Duration::from_secs(60);

const CHECKS: &[Check] = &[
    ("spawn_self", processes::spawn_self),
    ("missing_program", processes::missing_program),
    ("signal_ends_child", processes::signal_ends_child),
    ("signal_is_handled", processes::signal_is_handled),
    ("threads", timers::threads),
    ("timers", timers::timers),
    ("hashes", encodings::hashes),
    ("sealing", encodings::sealing),
    ("json", encodings::json),
    ("tls", tls::echo),
];

const THOROUGH: &[Check] = &[("forks_among_threads", processes::forks_among_threads)];

/// Runs the self-test, or the part for which a check has started this program again.
pub(crate) fn main(args: &[String]) -> ExitCode {
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    let mut out = std::io::stdout();
    let done = match args.as_slice() {
        ["child", role] => return processes::child(role),
        [] => run(&mut out, CHECKS),
        ["--thorough"] => run(&mut out, &[CHECKS, THOROUGH].concat()),
        ["--measure"] => measure::run(&mut out),
        _ => {
            let usage = "error: `selftest` takes `--thorough`, `--measure` or nothing";
            return match writeln!(std::io::stderr(), "{usage}") {
                Ok(()) | Err(_) => ExitCode::from(2),
            };
        }
    };
    match done {
        Ok(true) => ExitCode::SUCCESS,
        // Standard output is closed. A result that cannot be printed counts as failed.
        Ok(false) | Err(_) => ExitCode::FAILURE,
    }
}

/// Returns this program's architecture and byte order, because a program for the machine's own
/// architecture also runs in an image with a wrong label.
fn arch_line() -> String {
    let arch = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    let order = match 1_u16.to_ne_bytes() {
        [1, 0] => "little",
        _ => "big",
    };
    format!("arch {arch} {order}-endian")
}

/// Runs the checks in order, and prints the results. Returns whether all were successful.
fn run(out: &mut impl Write, checks: &[Check]) -> std::io::Result<bool> {
    writeln!(out, "{}", arch_line())?;
    let mut ok = true;
    for (name, check) in checks {
        let begin = Instant::now();
        let found = run_with_timeout(*check);
        let took = begin.elapsed().as_millis();
        match found {
            Ok(details) => writeln!(out, "ok {name} {details} ({took} ms)")?,
            Err(wrong) => {
                ok = false;
                writeln!(out, "FAIL {name} {wrong} ({took} ms)")?;
            }
        }
        out.flush()?;
    }
    writeln!(out, "selftest {}", if ok { "ok" } else { "FAIL" })?;
    Ok(ok)
}

/// Runs a check on a separate thread. If it hangs, the thread ends with the process.
fn run_with_timeout(check: fn() -> Found) -> Found {
    let (sender, receiver) = mpsc::channel();
    let worker = std::thread::spawn(move || sender.send(check()));
    match receiver.recv_timeout(CHECK_MAX) {
        Ok(found) => found,
        Err(mpsc::RecvTimeoutError::Timeout) => Err(format!("hangs: no end within {CHECK_MAX:?}")),
        Err(mpsc::RecvTimeoutError::Disconnected) => Err(match worker.join() {
            Ok(_) => "ended without a result".to_owned(),
            Err(panic) => format!(
                "panicked: {}",
                panic
                    .downcast_ref::<&str>()
                    .map(ToString::to_string)
                    .or_else(|| panic.downcast_ref::<String>().cloned())
                    .unwrap_or_default()
            ),
        }),
    }
}

/// Returns an error with both values if they differ.
fn same<T: PartialEq + std::fmt::Debug>(what: &str, expected: &T, seen: &T) -> Result<(), String> {
    if expected == seen {
        Ok(())
    } else {
        Err(format!("{what}: expected {expected:?}, seen {seen:?}"))
    }
}

/// Runs a future on a runtime like that of the agent.
fn on_runtime<T>(future: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .map_err(|error| format!("no runtime: {error}"))?
        .block_on(future)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log_of(checks: &[Check]) -> (bool, String) {
        let mut out = Vec::new();
        let ok = run(&mut out, checks).expect("a vector takes everything");
        (ok, String::from_utf8(out).expect("text"))
    }

    #[test]
    fn only_a_run_without_failures_ends_with_ok() {
        let (ok, log) = log_of(&[("fine", || Ok("1".to_owned()))]);
        assert!(ok && log.ends_with("\nselftest ok\n"), "{log}");
        let (ok, log) = log_of(&[
            ("bad", || Err("broken".to_owned())),
            ("fine", || Ok(String::new())),
        ]);
        assert!(!ok && log.ends_with("\nselftest FAIL\n"), "{log}");
        assert!(log.contains("\nFAIL bad broken ("), "{log}");
    }

    #[test]
    fn a_check_that_panics_fails_with_its_message() {
        let (ok, log) = log_of(&[("wild", || panic!("lost the thread"))]);
        assert!(
            !ok && log.contains("FAIL wild panicked: lost the thread"),
            "{log}"
        );
    }

    #[test]
    fn checks_without_other_processes_work_on_this_machine() {
        for check in [
            timers::threads,
            timers::timers,
            encodings::hashes,
            encodings::sealing,
        ] {
            check().expect("works natively");
        }
        encodings::json().expect("works natively");
        tls::echo().expect("works natively");
    }
}
