//! Released functions that have another name now. Other aliases stand at their old paths.

use crate::emulation::{EngineHost, Fault, repair_command};
use crate::progress::{Event, Progress};
use crate::spec::Arch;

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
