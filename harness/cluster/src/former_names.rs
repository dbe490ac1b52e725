//! Released functions that have another name now. Other aliases stand at their old paths.

use rehearse_nomad::emulation::Fault;
use rehearse_nomad::spec::Arch;

use crate::emulation::{EngineHost, repair_command};
use crate::progress::{Event, Progress};

impl Progress {
    /// The old name of [`Progress::report`].
    pub fn tell(&self, event: Event) {
        self.report(event);
    }
}

/// The old name of [`repair_command`].
#[deprecated(note = "use `repair_command`")]
#[must_use]
pub fn mend(fault: &Fault, arch: Arch, place: EngineHost) -> String {
    repair_command(fault, arch, place)
}
