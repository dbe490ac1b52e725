//! The program in the containers of a cluster: a simulated Nomad agent with real Raft, gossip, TLS and
//! processes, and the tools of `rehearse-tools`. It re-exports those, and the jobs of `rehearse-jobspec`.
//!
//! The modules correspond to the parts of Nomad. Only `state` changes the state, by applying log
//! entries. `scheduler` and `deployments` are pure functions of a snapshot.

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

pub use rehearse_hcl::{nearest, text as hcl_text, without_mark, without_templates};
pub use rehearse_jobspec::{BUILT_IN, TIME_SCALE, clock, jobspec, periodic, types, version};
pub use rehearse_tools::{
    cloud, docker, grants, plant, processes, selftest, stand_in, tools, workload,
};

/// Converts a count of `statvfs`, which has 32 bits on macOS.
fn wide(count: impl Into<u64>) -> u64 {
    count.into()
}

/// The function of a part of the program.
type Part = fn(&[String]) -> std::process::ExitCode;

/// The parts of this program by their first argument. The harness's command contains them, too.
const PARTS: &[(&str, Part)] = &[
    ("agent", command_line::run_agent),
    ("workload", workload::run),
    ("stand-in", stand_in::run),
    ("ingress", ingress::run),
    ("net", tools::net),
    ("data", tools::data),
    ("client-state", tools::client_state),
    ("df", tools::df),
    ("after", tools::after),
    ("unit", tools::unit::run),
    ("cloud", cloud::run),
    ("docker", docker::run),
    ("artifacts", rehearse_tools::artifacts::run),
    ("relay", rehearse_tools::relay::run),
    ("supervise", processes::supervise),
    ("guard", processes::guard),
    ("namespaces", processes::namespaces),
    ("selftest", selftest::main),
    ("grants", |_| grants::main()),
];

/// Returns whether a first argument selects a part of this program, and not a command of the harness.
#[must_use]
pub fn is_part(word: &str) -> bool {
    PARTS.iter().any(|(name, _)| *name == word)
}

/// Runs the part of the program that `args` selects. They do not contain the program's name.
#[must_use]
pub fn main(args: &[String]) -> std::process::ExitCode {
    processes::end_with_supervisor();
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
