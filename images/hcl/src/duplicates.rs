//! Duplicate keys of an object. Terraform uses the last one, but the parser returns an error.

use std::collections::BTreeMap;

use hcl_edit::Span;
use hcl_edit::expr::{Expression, ObjectKey};

use crate::source::Origin;

/// The maximum number of masked keys in a text. For each, the text is parsed once more.
const MASKS_MAX: usize = 100;

/// The masked keys, by their length.
#[derive(Default)]
pub(super) struct Masks {
    number: usize,
    lengths: BTreeMap<usize, usize>,
}

impl Masks {
    /// Replaces the key at an offset with another one of the same length: a text for a name of four
    /// letters or more, and a number for a shorter one.
    pub(super) fn without(&mut self, text: &str, offset: usize) -> Option<String> {
        let rest = text.get(offset..)?;
        let length = match rest.strip_prefix('"') {
            Some(inner) => inner.find(['"', '\\', '$', '%'])? + 2,
            None => rest.find(|c: char| !is_of_name(c))?,
        };
        self.number += 1;
        let used = self.lengths.entry(length).or_default();
        let mask = mask(*used, length).filter(|_| self.number <= MASKS_MAX)?;
        *used += 1;
        let end = rest.get(length..)?;
        Some(format!("{}{mask}{end}", &text[..offset]))
    }
}

fn is_of_name(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '-'
}

fn mask(number: usize, length: usize) -> Option<String> {
    let mask = match length {
        1 => number.to_string(),
        // Numbers must not begin with a zero.
        2 => (number + 10).to_string(),
        3 => (number + 100).to_string(),
        _ => format!("\"{number:0>width$}\"", width = length - 2),
    };
    (mask.len() == length).then_some(mask)
}

/// Returns a key that is a name or a plain text, as written in the source. Other keys must be
/// evaluated.
pub fn plain(key: &ObjectKey, origin: &Origin) -> Option<String> {
    let expr = match key {
        ObjectKey::Ident(name) => return Some(name.value().to_string()),
        ObjectKey::Expression(expr) => expr,
    };
    let literal = matches!(expr, Expression::String(_) | Expression::Number(_));
    let written = origin.text(expr.span().filter(|_| literal)?).trim();
    // A value that was parsed separately has no source.
    if written.is_empty() {
        return None;
    }
    if let Some(text) = written.strip_prefix('"') {
        let text = text.strip_suffix('"')?;
        return (!text.contains(['\\', '$', '%'])).then(|| text.to_owned());
    }
    let is_name =
        !written.starts_with(|c: char| c.is_ascii_digit()) && written.chars().all(is_of_name);
    is_name.then(|| written.to_owned())
}
