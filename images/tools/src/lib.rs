//! The tools that run in the containers of a cluster, with real Nomad too: network faults, the proxy for Docker, the
//! simulated AWS API, the web server of the sample jobs, and the supervisor of agents without a container.
//!
//! The crate `agent` puts them into one program.

#![doc(hidden)]

pub mod cloud;
pub mod connection;
pub mod docker;
pub mod grants;
mod netlink;
pub mod plant;
pub mod proc;
pub mod processes;
pub mod selftest;
pub mod stand_in;
pub mod stream;
pub mod task;
#[cfg(test)]
mod test_ports;
pub mod tools;
mod upstreams;
pub mod workload;

use std::io::Write as _;
use std::process::ExitCode;

use rehearse_jobspec::{BUILT_IN, clock, jobspec, types, version};

/// Prints what is wrong with the arguments, and the help. Returns the exit code for that.
#[doc(hidden)]
pub fn usage(problem: &str, help: &str) -> ExitCode {
    // If standard output is closed, there is no other place for the message.
    drop(writeln!(std::io::stdout(), "error: {problem}\n\n{help}"));
    ExitCode::from(2)
}
