//! Whether programs of another architecture really work in this Docker engine's containers.
//!
//! The kernel's list of emulators does not answer this: QEMU 7.2 and 10.0.2 are registered correctly
//! and still break the first Go program that lists network interfaces, and a program of this machine's
//! own architecture with the label of another one runs natively without notice. So `probe` runs a
//! tiny program of that architecture (`images/probe`, included in this binary) in a container without
//! network. [`judge`] turns its log and its exit code into a verdict with one sentence for each kind of
//! failure, and [`repair_command`] returns the command that repairs it.

mod probe;
mod repair;

pub use probe::{ProbeError, probe};
pub use repair::DockerHostKind;
pub(crate) use repair::{qemu_name, repair_command};
