//! Special reasons for an unknown value, which some callers treat differently.
//!
//! Users may construct a [`Cause`] and match all kinds of [`Why`], so neither can get more to hold such a fact. Instead
//! its text contains a fixed phrase. Only this file knows the phrases: it writes them, and it finds them again.

use crate::value::{Cause, Why};

const MISSING_FILE: &str = "there is no file ";
const CYCLE: &str = " depends on itself";
const WORKSPACE: &str = ". The workspace is `";

/// Returns the text of a cause that is a missing file. `more` may say more about it.
pub fn missing_file(path: impl std::fmt::Display, more: &str) -> String {
    format!("{MISSING_FILE}`{path}`{more}")
}

/// Returns the text of a cause that is a value that depends on itself.
pub fn cycle(name: &str) -> String {
    format!("`{name}`{CYCLE}")
}

/// Returns the end of the text of a cause that another workspace would avoid.
pub(crate) fn wrong_workspace(selected: &str, other: &str) -> String {
    format!("{WORKSPACE}{selected}`: select another one, e.g. with `TF_WORKSPACE={other}`")
}

impl Cause {
    /// If it is a missing file, returns the path in backticks, and what else is known about it.
    pub fn missing_file(&self) -> Option<&str> {
        let file = self.what.strip_prefix(MISSING_FILE);
        file.filter(|_| self.why == Why::Elsewhere)
    }

    /// Returns whether the value depends on itself.
    pub fn is_cycle(&self) -> bool {
        self.why == Why::Unread && self.what.ends_with(CYCLE)
    }

    /// Returns whether there is no value for the selected workspace.
    pub fn is_wrong_workspace(&self) -> bool {
        self.what.contains(WORKSPACE)
    }
}
