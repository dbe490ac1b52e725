//! The program in the containers of a cluster: a simulated Nomad agent with real Raft, gossip, TLS and
//! processes, and the tools of `rehearse-tools`. Its first argument chooses what it does; `PARTS` lists all values.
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

#![doc(hidden)]

pub mod acl;
mod agent;
pub mod client;
pub mod client_agent;
mod command_line;
pub mod config;
pub mod consensus;
pub mod deployments;
pub mod drivers;
pub mod events;
pub mod gossip;
#[cfg(all(test, target_os = "linux"))]
mod history;
pub mod http;
pub mod ingress;
pub mod job_diff;
pub mod leader;
mod logging;
#[cfg(test)]
mod planted_defects;
pub mod raft;
pub mod rpc;
pub mod scheduler;
pub mod server;
#[cfg(test)]
mod solo;
mod startup;
pub mod state;
#[cfg(test)]
#[path = "../../tools/src/test_ports.rs"]
mod test_ports;

/// Converts a count of `statvfs`, which has 32 bits on macOS.
fn wide(count: impl Into<u64>) -> u64 {
    count.into()
}

/// The function of a part of the program.
type Part = fn(&[String]) -> std::process::ExitCode;

/// The parts of this program by their first argument. The harness's command contains them, too.
const PARTS: &[(&str, Part)] = &[
    ("agent", command_line::run_agent),
    ("workload", rehearse_tools::workload::run),
    ("stand-in", rehearse_tools::stand_in::run),
    ("ingress", ingress::run),
    ("net", rehearse_tools::tools::net),
    ("data", rehearse_tools::tools::data),
    ("client-state", rehearse_tools::tools::client_state),
    ("df", rehearse_tools::tools::df),
    ("after", rehearse_tools::tools::after),
    ("unit", rehearse_tools::tools::unit::run),
    ("cloud", rehearse_tools::cloud::run),
    ("docker", rehearse_tools::docker::run),
    ("artifacts", rehearse_tools::artifacts::run),
    ("relay", rehearse_tools::relay::run),
    ("supervise", rehearse_tools::processes::supervise),
    ("guard", rehearse_tools::processes::guard),
    ("namespaces", rehearse_tools::processes::namespaces),
    ("selftest", rehearse_tools::selftest::main),
    ("grants", |_| rehearse_tools::grants::main()),
];

/// Returns whether a first argument selects a part of this program, and not a command of the harness.
pub fn is_part(word: &str) -> bool {
    PARTS.iter().any(|(name, _)| *name == word)
}

/// Runs the part of the program that `args` selects. They do not contain the program's name.
pub fn main(args: &[String]) -> std::process::ExitCode {
    rehearse_tools::processes::end_with_supervisor();
    let (part, rest) = match args.split_first() {
        Some((part, rest)) => (part.as_str(), rest),
        None => ("", args),
    };
    if let Some((_, run)) = PARTS.iter().find(|(name, _)| *name == part) {
        return run(rest);
    }
    if part == "config" {
        return command_line::run_config(rest);
    }
    let parts: Vec<&str> = PARTS.iter().map(|(name, _)| *name).collect();
    let problem = format!("unknown part `{part}`");
    rehearse_tools::usage(&problem, &format!("Parts: {}, config\n", parts.join(", ")))
}
