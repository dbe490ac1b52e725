//! The errors of a job, nested as in Nomad, each with the field that causes it.

use crate::multierror;

/// An attribute or a block of a job file, and its number among the blocks of that name, from 0.
pub(super) type Field = (&'static str, usize);

/// The errors of a part of a job.
#[derive(Default)]
pub(super) struct Violations(Vec<Violation>);

struct Violation {
    /// The way from the part to the cause.
    path: Vec<Field>,
    /// Nomad's message, or what stands before the nested ones.
    text: String,
    nested: Violations,
}

impl Violations {
    /// Adds an error of the part as a whole.
    pub(super) fn push(&mut self, text: impl Into<String>) {
        self.push_at("", text);
    }

    pub(super) fn push_if(&mut self, wrong: bool, text: impl Into<String>) {
        if wrong {
            self.push(text);
        }
    }

    /// Adds an error of a field, such as `count` or `disconnect.lost_after`.
    pub(super) fn push_at(&mut self, field: &'static str, text: impl Into<String>) {
        let path = field.split_terminator('.').map(|name| (name, 0));
        self.add(path.collect(), text.into(), Self::default());
    }

    /// Adds an error of one of several blocks with the same name.
    pub(super) fn push_in(&mut self, block: Field, text: String) {
        self.add(vec![block], text, Self::default());
    }

    /// Adds errors as one. They are those of a block, or of the part itself.
    pub(super) fn push_combined(&mut self, block: Option<&'static str>, nested: Self) {
        if !nested.0.is_empty() {
            let path = block.map(|name| (name, 0));
            self.add(Vec::from_iter(path), String::new(), nested);
        }
    }

    /// Like [`Violations::push_combined`], with a title.
    pub(super) fn push_titled(&mut self, block: Option<Field>, title: &str, nested: Self) {
        if !nested.0.is_empty() {
            self.add(Vec::from_iter(block), format!("{title}: "), nested);
        }
    }

    fn add(&mut self, path: Vec<Field>, text: String, nested: Self) {
        self.0.push(Violation { path, text, nested });
    }

    pub(super) fn append(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns the messages as Nomad's servers write them.
    pub(super) fn messages(self) -> Vec<String> {
        let mut messages = Vec::new();
        for mut violation in self.0 {
            if !violation.nested.0.is_empty() {
                violation.text += &multierror(&violation.nested.messages());
            }
            messages.push(violation.text);
        }
        messages
    }

    /// Returns each single error with its whole path, and with the titles of the lists that it is in.
    pub(super) fn flattened(self) -> Vec<(Vec<Field>, String)> {
        let mut all = Vec::new();
        for Violation { path, text, nested } in self.0 {
            if nested.0.is_empty() {
                all.push((path, text));
                continue;
            }
            for (rest, message) in nested.flattened() {
                all.push(([path.clone(), rest].concat(), format!("{text}{message}")));
            }
        }
        all
    }
}

impl FromIterator<String> for Violations {
    fn from_iter<I: IntoIterator<Item = String>>(texts: I) -> Self {
        let mut violations = Self::default();
        for text in texts {
            violations.push(text);
        }
        violations
    }
}
