//! Released functions that have another name now. Other aliases stand at their old paths.

use crate::report::Verdict;

impl Verdict {
    /// The old name of [`Verdict::combine`].
    #[deprecated(note = "renamed to `combine`")]
    #[must_use]
    pub fn of_all(verdicts: impl IntoIterator<Item = Self>) -> Self {
        Self::combine(verdicts)
    }
}
