//! Internal to `nomad-harness`: any release may change this crate.
//!
//! The tools that run in the containers of a cluster, with real Nomad too: network faults, the proxy for Docker, the
//! simulated AWS API, the web server of the sample jobs, and the supervisor of agents without a container.
//!
//! `program` lists them. The crate `agent` adds the simulated agent to that program.

pub mod artifacts;
pub mod cloud;
pub mod connection;
pub mod docker;
pub mod grants;
mod ingress;
mod netlink;
pub mod plant;
pub mod proc;
pub mod processes;
pub mod program;
pub mod relay;
mod selftest;
mod stand_in;
pub mod stream;
pub mod task;
#[cfg(test)]
mod test_ports;
pub mod tools;
pub mod tunnel;
mod upstreams;
pub mod workload;

use std::io::Write as _;
use std::process::ExitCode;

/// Prints what is wrong with the arguments, and the help. Returns the exit code for that.
pub fn usage(problem: &str, help: &str) -> ExitCode {
    // If standard output is closed, there is no other place for the message.
    drop(writeln!(std::io::stdout(), "error: {problem}\n\n{help}"));
    ExitCode::from(2)
}

/// Raises the limit of open files as far as this process may. Docker 29 gives containers 1024, which is enough for the
/// connections of about 250 tasks.
fn allow_all_open_files() {
    use nix::sys::resource::{Resource::RLIMIT_NOFILE, getrlimit, setrlimit};
    // If this is refused, the old limit stays.
    let _refused =
        getrlimit(RLIMIT_NOFILE).and_then(|(_, most)| setrlimit(RLIMIT_NOFILE, most, most));
}

#[cfg(test)]
mod tests {
    use nix::sys::resource::{Resource::RLIMIT_NOFILE, getrlimit, setrlimit};

    #[test]
    fn the_limit_of_open_files_is_raised() {
        let (_, most) = getrlimit(RLIMIT_NOFILE).unwrap();
        setrlimit(RLIMIT_NOFILE, most - 1, most).unwrap();
        super::allow_all_open_files();
        assert_eq!(getrlimit(RLIMIT_NOFILE).unwrap(), (most, most));
    }
}
