//! Whether a node is one that a job asks for.

#[doc(hidden)]
pub mod operand;
mod pattern;

pub use self::pattern::pattern_error;
use crate::types::{Constraint, Node};

/// Returns whether a node meets a constraint that only concerns the node itself.
#[must_use]
pub fn meets_constraint(constraint: &Constraint, node: &Node) -> bool {
    let left = operand::resolve(&constraint.l_target, node);
    let right = operand::resolve(&constraint.r_target, node);
    operand::holds(left, &constraint.operand, right)
}

/// Returns whether a datacenter matches a pattern in a job, in which `*` matches any text and `?` any character.
#[must_use]
pub fn matches_datacenter(glob: &str, text: &str) -> bool {
    match glob.chars().next() {
        None => text.is_empty(),
        Some('*') => {
            let rest = &glob[1..];
            (0..=text.len())
                .filter(|at| text.is_char_boundary(*at))
                .any(|at| matches_datacenter(rest, &text[at..]))
        }
        Some(c) => {
            let mut chars = text.chars();
            chars.next().is_some_and(|t| c == '?' || c == t)
                && matches_datacenter(&glob[c.len_utf8()..], chars.as_str())
        }
    }
}
