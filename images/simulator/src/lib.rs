//! The program in the containers of a cluster: a simulated Nomad agent with real Raft, gossip, TLS and
//! processes; the workload of the sample jobs; and network tools.
//!
//! The modules correspond to the parts of Nomad. Only `state` changes the state, by applying log
//! entries. `scheduler` and `deployments` are pure functions of a snapshot.

pub mod acl;
mod agent;
pub mod client;
pub mod client_agent;
pub mod clock;
pub mod cloud;
mod command_line;
pub mod config;
pub mod consensus;
pub mod deployments;
pub mod docker;
pub mod drivers;
pub mod events;
pub mod gossip;
pub mod grants;
#[cfg(all(test, target_os = "linux"))]
mod history;
pub mod http;
pub mod ingress;
pub mod job_diff;
pub mod jobspec;
pub mod leader;
mod logging;
mod netlink;
pub mod periodic;
pub mod plant;
pub mod processes;
pub mod raft;
pub mod rpc;
pub mod scheduler;
pub mod selftest;
pub mod server;
#[cfg(test)]
mod solo;
pub mod stand_in;
mod startup;
pub mod state;
mod stream;
mod task;
#[cfg(test)]
mod test_ports;
pub mod tools;
pub mod types;
mod upstreams;
pub mod version;
pub mod workload;

pub use agent::TIME_SCALE;
pub use rehearse_hcl::{nearest, text as hcl_text, without_mark};

/// The path of the program in containers. Jobs use it.
pub const BUILT_IN: &str = "/usr/local/bin/rehearse-agent";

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
    ("df", tools::df),
    ("after", tools::after),
    ("cloud", cloud::run),
    ("docker", docker::run),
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
    command_line::usage(&problem, &format!("Parts: {}, config\n", parts.join(", ")))
}
