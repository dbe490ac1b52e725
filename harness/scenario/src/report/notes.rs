//! Notes that matter more than others. A report's notes are texts, so their first word tells the kind.

use super::Report;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Note {
    /// Another reason why the run has failed.
    Also,
    /// A mistake that did not fail this run.
    Warning,
    /// How much of the user's application took part. It is shown beside the verdict.
    Tested,
}

impl Note {
    fn prefix(self) -> &'static str {
        match self {
            Self::Also => "also: ",
            Self::Warning => "warning: ",
            Self::Tested => "tested: ",
        }
    }

    pub(crate) fn with(self, text: &str) -> String {
        format!("{}{text}", self.prefix())
    }

    pub(crate) fn of(note: &str) -> Option<Self> {
        let mut kinds = [Self::Also, Self::Warning, Self::Tested].into_iter();
        kinds.find(|kind| note.starts_with(kind.prefix()))
    }

    /// Returns the texts of a report's notes of this kind.
    pub(crate) fn all(self, report: &Report) -> impl Iterator<Item = &str> {
        report
            .notes
            .iter()
            .filter_map(move |note| note.strip_prefix(self.prefix()))
    }
}
