//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Evaluates HCL for the three languages of this project that use it: Terraform, Nomad's job files, and
//! scenarios. There is one evaluator and one table of functions. [`language`] defines which of them a
//! language has.
//!
//! If a value depends on something unknown, it is unknown for the same reason. Nothing is guessed.

pub mod duplicates;
pub mod duration;
pub mod encoding;
pub mod eval;
pub mod functions;
pub mod language;
pub mod limits;
pub mod loops;
mod number;
mod operators;
pub mod order;
pub mod pattern;
mod percent;
pub mod provenance;
mod render;
mod sensitive;
mod slips;
pub mod source;
mod spelling;
pub mod template;
pub mod text;
mod traversal;
mod tree;
mod unify;
pub mod value;
pub mod written;

pub use number::Number;
pub use percent::percent_encode;
pub use render::render;
pub use spelling::nearest;
pub use unify::{Field, Type};

/// Removes the byte order mark, which some editors add at the beginning. It is not part of any of the
/// languages, and Nomad ignores it.
pub fn without_mark(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}

/// Escapes the beginnings of templates, so that HCL takes them for text.
pub fn without_templates(text: &str) -> String {
    text.replace("${", "$${").replace("%{", "%%{")
}
