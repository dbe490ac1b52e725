//! The exit codes of `rehearse`. They are the same for all commands (`docs/results.md`).

use std::process::ExitCode;

/// How a command ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Exit {
    /// Everything that was checked holds.
    Passed = 0,
    /// The command line or the input is wrong.
    WrongInput = 2,
    /// This machine has a problem: Docker, disk, network.
    MachineProblem = 10,
    /// The cluster did not come up.
    NotUp = 20,
    /// Something that must hold did not.
    Failed = 30,
    /// The run proved nothing, or left something undone.
    Inconclusive = 31,
    /// There are differences or findings.
    Findings = 40,
    /// The command was interrupted: 128 + SIGINT, as in shells.
    Interrupted = 130,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}
