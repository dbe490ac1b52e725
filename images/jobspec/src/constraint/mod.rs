//! Whether a node is one that a job asks for.

pub mod operand;

use crate::types::{Constraint, Node};
use crate::wildcard::Wildcards;

/// Returns whether a node meets a constraint that only concerns the node itself.
pub fn meets_constraint(constraint: &Constraint, node: &Node) -> bool {
    let left = operand::resolve(&constraint.l_target, node);
    let right = operand::resolve(&constraint.r_target, node);
    operand::holds(left, &constraint.operand, right)
}

/// Returns whether a datacenter matches a pattern in a job, in which `*` matches any text and `?` any character.
pub fn matches_datacenter(glob: &str, text: &str) -> bool {
    Wildcards::StarAndQuestionMark.matches(glob, text)
}
