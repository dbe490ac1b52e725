//! How many of something a probe expects: an exact number, or `at_least` and `at_most`.

use std::fmt;

use rehearse_nomad::lists::counted;
use serde::Serialize;

use crate::grammar::{ArgumentSyntax, ArgumentType, KeywordArguments};

const AT_LEAST: &str = "at_least";
const AT_MOST: &str = "at_most";

/// What a probe also takes if it has an argument of the type [`ArgumentType::ExactCount`].
pub(crate) const BOUND_ARGUMENTS: &[ArgumentSyntax] = &[
    ArgumentSyntax::optional(AT_LEAST, ArgumentType::Count, "the lowest number"),
    ArgumentSyntax::optional(AT_MOST, ArgumentType::Count, "the highest number"),
];

/// The numbers that a probe accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum CountBound {
    /// This many, and the probe accepts nothing else beside them, such as an unhealthy voter.
    Exactly(usize),
    /// Only the number matters.
    Between {
        at_least: usize,
        at_most: Option<usize>,
    },
}

impl CountBound {
    /// Reads the argument `exact`, or the bounds in its place. Returns `None` if there is neither.
    pub(super) fn given(args: &KeywordArguments, exact: &str) -> Option<Self> {
        match (args.opt_size(AT_LEAST), args.opt_size(AT_MOST)) {
            (None, None) => args.opt_size(exact).map(Self::Exactly),
            (at_least, at_most) => Some(Self::Between {
                at_least: at_least.unwrap_or(0),
                at_most,
            }),
        }
    }

    pub(super) fn required(args: &KeywordArguments, exact: &str) -> Self {
        Self::given(args, exact).expect("it is required, and checked before")
    }

    /// Checks the bounds of a block against each other, and against the argument `exact`, which is never below `from`.
    pub(crate) fn check(args: &KeywordArguments, exact: &str, from: u64) -> Result<(), String> {
        let at_least = args.opt_count(AT_LEAST);
        let at_most = args.opt_count(AT_MOST);
        let lowest = at_least.unwrap_or(0).max(from);
        match (at_least, at_most) {
            (None, None) => Ok(()),
            _ if args.has(exact) => Err(format!(
                "`{exact}` is an exact number: leave it out, or `{AT_LEAST}` and `{AT_MOST}`"
            )),
            (Some(at_least), None) if at_least <= from => Err(format!(
                "`{AT_LEAST} = {at_least}` is always true, so it would prove nothing"
            )),
            (_, Some(at_most)) if at_most < lowest => Err(format!(
                "`{AT_MOST} = {at_most}` is never true, because the lowest number is {lowest}"
            )),
            _ => Ok(()),
        }
    }

    pub(crate) fn exact(self) -> Option<usize> {
        match self {
            Self::Exactly(count) => Some(count),
            Self::Between { .. } => None,
        }
    }

    pub fn lowest(self) -> usize {
        match self {
            Self::Exactly(count) => count,
            Self::Between { at_least, .. } => at_least,
        }
    }

    pub(crate) fn highest(self) -> Option<usize> {
        match self {
            Self::Exactly(count) => Some(count),
            Self::Between { at_most, .. } => at_most,
        }
    }

    pub(super) fn is_exceeded_by(self, count: usize) -> bool {
        self.highest().is_some_and(|highest| count > highest)
    }

    pub(super) fn allows(self, count: usize) -> bool {
        count >= self.lowest() && !self.is_exceeded_by(count)
    }

    /// Returns whether a noun after it is in the singular.
    pub(super) fn ends_with_one(self) -> bool {
        self.highest().unwrap_or(self.lowest()) == 1
    }

    /// Returns it with its noun, e.g. `at least 2 nodes`.
    pub(super) fn counted(self, noun: &str) -> String {
        match self {
            Self::Exactly(count) => counted(count, noun),
            _ if self.ends_with_one() => format!("{self} {noun}"),
            Self::Between { .. } => format!("{self} {noun}s"),
        }
    }
}

impl From<usize> for CountBound {
    fn from(count: usize) -> Self {
        Self::Exactly(count)
    }
}

impl fmt::Display for CountBound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.exact(), self.lowest(), self.highest()) {
            (Some(count), ..) => write!(f, "{count}"),
            (None, lowest, None) => write!(f, "at least {lowest}"),
            (None, 0, Some(highest)) => write!(f, "at most {highest}"),
            (None, lowest, Some(highest)) if lowest == highest => write!(f, "{highest}"),
            (None, lowest, Some(highest)) => write!(f, "{lowest} to {highest}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bound_allows_what_its_words_say() {
        let between = |at_least, at_most| CountBound::Between { at_least, at_most };
        for (bound, words, allowed) in [
            (CountBound::Exactly(2), "2 nodes", &[2][..]),
            (between(2, None), "at least 2 nodes", &[2, 3, 4]),
            (between(0, Some(1)), "at most 1 node", &[0, 1]),
            (between(1, Some(3)), "1 to 3 nodes", &[1, 2, 3]),
        ] {
            assert_eq!(bound.counted("node"), words);
            let found = Vec::from_iter((0..5).filter(|count| bound.allows(*count)));
            assert_eq!(found, allowed, "{words}");
        }
    }
}
