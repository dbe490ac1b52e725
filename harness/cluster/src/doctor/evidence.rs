//! What `doctor` saw on this machine, without any judgement.

use std::path::PathBuf;

use rehearse_nomad::emulation::{BrokenEmulation, WorkingEmulation};
use rehearse_nomad::spec::Arch;
use rehearse_tools::grants::Grants;
use semver::Version;

use crate::docker::EngineFacts;
use crate::docker::probe::EngineReport;
use crate::emulation::DockerHostKind;

/// Everything that was seen.
#[derive(Clone, Debug)]
pub struct Evidence {
    /// The Docker engine, or why there is none.
    pub engine: Result<EngineEvidence, NoEngine>,
    /// This machine.
    pub host: HostEvidence,
    /// Where Nomad is available.
    pub nomad: NomadEvidence,
}

/// Why there is no Docker engine to talk to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoEngine {
    /// What went wrong.
    pub reason: String,
    /// The command that fixes it.
    pub hint: Option<String>,
}

/// What was seen of the Docker engine.
#[derive(Clone, Debug)]
pub struct EngineEvidence {
    /// Version and API.
    pub facts: EngineFacts,
    /// What the engine reports about itself.
    pub report: EngineReport,
    /// A free network for a cluster, or why there is none.
    pub subnet: Result<String, NoEngine>,
    /// What its containers can do, or why that could not be tried.
    pub containers: Result<Containers, NoEngine>,
    /// For each other architecture: the result of running a program, or why it was not tried.
    pub emulation: Vec<(Arch, Result<Emulation, NoEngine>)>,
    /// Who provides its emulators.
    pub place: DockerHostKind,
    /// Free bytes where the engine keeps its data; `None` if that is not on this machine.
    pub disk_free: Option<u64>,
}

/// Result of running a program of another architecture.
pub type Emulation = Result<WorkingEmulation, BrokenEmulation>;

/// Result of running a test container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trial {
    /// It ran, and reported this.
    Ran(Box<Grants>),
    /// The engine refused to start it, with this message.
    Refused(String),
    /// It started, but did not finish.
    Broken(String),
}

/// What containers with different privileges could do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Containers {
    /// A container without extra privileges.
    pub usual: Trial,
    pub privileged: Trial,
    /// For each capability, a container with only this one added.
    pub capabilities: Vec<(&'static str, Trial)>,
}

/// What was seen of this machine.
#[derive(Clone, Debug)]
pub struct HostEvidence {
    /// The folder with the state of all clusters.
    pub state_root: PathBuf,
    /// Why that folder cannot be written, if so.
    pub state_refused: Option<String>,
    /// Free bytes there.
    pub state_free: Option<u64>,
    /// The emulators that are registered with this kernel, one entry for each architecture; `None` if
    /// the kernel's list cannot be read.
    pub registrations: Option<Vec<(Arch, Registration)>>,
}

/// An entry of `/proc/sys/fs/binfmt_misc`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Registration {
    /// Its name, e.g. `qemu-s390x`.
    pub name: String,
    /// Whether it is enabled.
    pub enabled: bool,
    /// The emulator's program.
    pub interpreter: String,
    /// Whether it works inside containers (flag `F`: opened at registration).
    pub fixed: bool,
}

/// Where Nomad is available.
#[derive(Clone, Debug, Default)]
pub struct NomadEvidence {
    /// `nomad` on `$PATH`.
    pub on_path: Option<PathBuf>,
    /// Cached releases for this machine's architecture, oldest first.
    pub cached: Vec<Version>,
    /// The address of the releases, without credentials.
    pub releases: String,
    /// Why that address cannot be reached, if so.
    pub unreachable: Option<String>,
}
