//! Released functions that have another name now. Other aliases stand at their old paths.

use crate::target::Capability;

impl Capability {
    /// The old name of [`Capability::how_to_enable`].
    #[must_use]
    pub fn had_by(self) -> Option<&'static str> {
        self.how_to_enable()
    }
}
