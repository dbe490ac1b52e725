//! The names of earlier releases: those of types, and those of checks, which `rehearse conformance --filter` accepts.

#[doc(hidden)]
pub use crate::{
    CaseOutcome as Outcome, CaseVerdict as Kept, ConformanceAborted as Unfinished,
    ConformanceCase as Case, ConformanceFailure as Broken, ConformanceOptions as Options,
    ConformanceResult as Law, ConformanceScore as Score,
};

/// Returns each former name with the current one.
fn names() -> impl Iterator<Item = (&'static str, &'static str)> {
    let lines = include_str!("former_names.txt").lines();
    lines.map(|line| line.split_once(' ').expect("each line has two names"))
}

/// Returns whether a former name of this law contains the text.
fn contains(law: &str, text: &str) -> bool {
    names().any(|(former, current)| current == law && former.contains(text))
}

impl crate::ConformanceCase {
    /// Returns whether the law's name, a former name of it, or its topic contains this text.
    #[must_use]
    pub fn is_named(&self, text: &str) -> bool {
        self.name.contains(text) || self.section.contains(text) || contains(self.name, text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_former_name_belongs_to_a_law() {
        let cases = crate::cases();
        for (former, current) in names() {
            assert!(cases.iter().any(|case| case.name == current), "{current}");
            assert!(!cases.iter().any(|case| case.name == former), "{former}");
        }
    }
}
