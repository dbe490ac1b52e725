//! Tools for containers that contain no other programs: no shell, no `ip`, no `df`.

mod after;
mod client_state;
mod data;
mod df;
pub(crate) mod net;
pub mod unit;

use std::process::ExitCode;

/// Other programs that this one replaces in containers. Images link these names to it.
pub const OTHER_NAMES: &[&str] = &["df"];

/// Returns the process's arguments. If the program was called by one of its other names, this name
/// comes first. (An emulator passes the path instead of the name, which works, too.)
pub fn arguments() -> Vec<String> {
    // The path may not be valid UTF-8.
    arguments_of(std::env::args_os().map(|arg| arg.to_string_lossy().into_owned()))
}

/// Like [`arguments`], for a command line that begins with the program.
pub fn arguments_of(mut args: impl Iterator<Item = String>) -> Vec<String> {
    let called = args.next().unwrap_or_default();
    let name = called.rsplit('/').next().unwrap_or_default();
    let other_name = OTHER_NAMES.iter().find(|known| **known == name);
    other_name
        .map(|name| (*name).to_owned())
        .into_iter()
        .chain(args)
        .collect()
}

/// Runs `net`: isolates this network namespace from addresses, heals it, and prints its state.
pub(crate) fn net(args: &[String]) -> ExitCode {
    report(net::run(args))
}

/// Runs `after`: waits for addresses, and then runs another command.
pub(crate) fn after(args: &[String]) -> ExitCode {
    report(after::run(args).map(|never| match never {}))
}

/// Runs `client-state`: prints the stored state of a client of real Nomad, and the starts of all processes.
pub(crate) fn client_state(args: &[String]) -> ExitCode {
    report(client_state::run(args))
}

/// Runs `data`: changes an agent's data as a fault does.
pub(crate) fn data(args: &[String]) -> ExitCode {
    report(data::run(args))
}

/// Runs `df -kP PATH...`, from which Nomad reads the size of a client's disk.
pub(crate) fn df(args: &[String]) -> ExitCode {
    report(df::run(args))
}

/// Prints the result of a tool, or its error.
pub(crate) fn report(outcome: Result<String, impl std::error::Error>) -> ExitCode {
    use std::io::Write as _;
    match outcome {
        Ok(text) => match std::io::stdout().write_all(text.as_bytes()) {
            Ok(()) => ExitCode::SUCCESS,
            Err(_) => ExitCode::FAILURE,
        },
        Err(error) => {
            // If standard error is closed, there is no other place for the message.
            drop(writeln!(std::io::stderr(), "error: {error}"));
            ExitCode::FAILURE
        }
    }
}
