//! Internal to `nomad-harness`: any release may change this crate.
//!
//! A simulated Nomad agent with real Raft, gossip, TLS and processes. Its program also has the tools of
//! `rehearse-tools`.
//!
//! The modules correspond to the parts of Nomad. Only `state` changes the state, by applying log
//! entries. `scheduler` and `deployments` are pure functions of a snapshot.
//!
//! ```text
//!  http (API) ---> leader (broker, heartbeats, rollouts, drains, calendar) ---> scheduler, deployments
//!     |                 |                                                 |
//!     +---------> consensus (trait: snapshot, propose, who leads)      state (tables; apply)
//!                       |                                              events (made where entries are applied)
//!               raft (openraft, redb)   gossip (foca, AES-GCM)   rpc (HTTP over mutual TLS)
//!  client (register, heartbeat, allocations) ---> drivers (raw_exec, docker);  talks to servers by the trait `Servers`
//! ```
//!
//! - Tasks use `task::spawn`, and connections `stream::Stream`, both of `rehearse-tools`. That keeps the build fast.
//! - Wall-clock time is read only in `rehearse_jobspec::clock`. `REHEARSE_TIME_SCALE=N` makes all timers run N times
//!   faster. It must be the same on all servers.
//! - Code that differs between versions of Nomad calls `version::followed()`. `REHEARSE_FOLLOWED_VERSION` sets the
//!   version. It must be the same on all agents.

mod acl;
mod agent;
mod client;
mod client_agent;
mod command_line;
mod config;
mod consensus;
mod deployments;
mod drivers;
mod events;
mod gossip;
#[cfg(all(test, target_os = "linux"))]
mod history;
mod http;
mod job_diff;
mod leader;
mod logging;
#[cfg(test)]
mod planted_defects;
mod raft;
mod rpc;
mod scheduler;
mod server;
#[cfg(test)]
mod solo;
mod startup;
mod state;
#[cfg(test)]
#[path = "../../tools/src/test_ports.rs"]
mod test_ports;

use std::error::Error;
use std::path::PathBuf;
use std::process::ExitCode;

use rehearse_tools::program::{self, Part};

/// Converts a count of `statvfs`, which has 32 bits on macOS.
fn wide(count: impl Into<u64>) -> u64 {
    count.into()
}

/// Returns whether a first argument selects a part of this program, and not a command of the harness.
pub fn is_part(word: &str) -> bool {
    word == "agent" || program::is_tool(word)
}

/// Runs the part of the program that `args` selects. They do not contain the program's name.
pub fn main(args: &[String]) -> ExitCode {
    let simulator: [Part; 2] = [
        ("agent", command_line::run_agent),
        ("config", command_line::run_config),
    ];
    program::main_with(&simulator, args)
}

/// Checks whether the agent accepts these configuration files.
pub fn check_config(paths: &[PathBuf]) -> Result<(), Box<dyn Error + Send + Sync>> {
    config::load(paths)?;
    Ok(())
}

/// Checks whether the agent accepts the rules of an ACL policy.
pub fn check_policy(rules: &str) -> Result<(), Box<dyn Error + Send + Sync>> {
    acl::Policy::parse(rules)?;
    Ok(())
}
