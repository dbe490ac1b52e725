//! The table of everything that Nomad accepts in a job file (`fields.txt`), with the first version for each name.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::types::Type;

/// The content of a block, by name.
pub type Fields = BTreeMap<&'static str, Field>;

/// A version of Nomad.
pub type Release = [u64; 3];

/// An attribute or block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field {
    /// Its form in the file.
    pub form: Form,
    /// The first version that accepts it, if that is newer than the first version with the surrounding block.
    pub first: Option<Release>,
    /// The last version that accepts it.
    pub last: Option<Release>,
}

/// The form of an attribute or block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Form {
    /// `name = value`.
    Attribute {
        value: Type,
        /// Whether null means that it is not set.
        nullable: bool,
        /// Whether it is required.
        required: bool,
    },
    /// `name { ... }`. The table has a separate line for its content.
    Block {
        /// Whether it has a label.
        label: bool,
        /// Whether it may occur several times.
        repeats: bool,
    },
    /// `name { KEY = value }`, with any keys.
    Keys {
        /// The type of each value.
        value: Type,
        /// Whether `name = { KEY = value }` is also accepted.
        attribute: bool,
    },
}

/// Fields by the name of their block. If that is ambiguous, the names of the surrounding blocks precede it.
static TABLE: LazyLock<BTreeMap<&'static str, Fields>> = LazyLock::new(|| {
    let lines = include_str!("fields.txt").lines();
    let lines = lines.filter(|line| !line.starts_with('#'));
    lines
        .filter_map(|line| line.split_once(':'))
        .map(|(block, fields)| (block, fields.split_whitespace().map(field).collect()))
        .collect()
});

/// Returns the fields of the last block in a path, which begins with `file`.
pub fn fields(path: &[&str]) -> Option<&'static Fields> {
    // Prefer the line that contains most of the surrounding blocks.
    (0..path.len()).find_map(|from| TABLE.get(path[from..].join(" ").as_str()))
}

/// Parses an entry of the table, e.g. `role=string?@1.7.0`.
fn field(text: &'static str) -> (&'static str, Field) {
    let (text, last) = split_release(text, '<');
    let (text, first) = split_release(text, '@');
    let (name, form) = form(text);
    (name, Field { form, first, last })
}

fn split_release(text: &'static str, mark: char) -> (&'static str, Option<Release>) {
    let Some((text, version)) = text.split_once(mark) else {
        return (text, None);
    };
    let mut parts = version.split('.').map(|part| part.parse().ok());
    let mut next = || parts.next().flatten().expect("a version has three numbers");
    (text, Some([next(), next(), next()]))
}

fn form(text: &'static str) -> (&'static str, Form) {
    let Some((name, rest)) = text.split_once('{') else {
        let (name, value) = text.split_once('=').expect("an attribute has a type");
        let form = Form::Attribute {
            value: Type::named(value.trim_end_matches(['?', '!'])),
            nullable: value.ends_with('?'),
            required: value.ends_with('!'),
        };
        return (name, form);
    };
    let (inner, after) = rest.split_once('}').expect("a block is closed");
    let form = match inner {
        "" | "name" => Form::Block {
            label: inner == "name",
            repeats: after == "*",
        },
        value => Form::Keys {
            value: Type::named(value),
            attribute: name.ends_with('='),
        },
    };
    (name.trim_end_matches('='), form)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_block_of_the_table_has_its_own_line() {
        for (parents, all) in TABLE.iter() {
            for (name, field) in all {
                let mut path: Vec<_> = parents.split(' ').collect();
                path.push(name);
                if matches!(field.form, Form::Block { .. }) {
                    assert!(fields(&path).is_some(), "`{name}` in `{parents}`");
                }
            }
        }
    }

    #[test]
    fn table_entries_are_parsed() {
        let attribute = |value, nullable, required| Form::Attribute {
            value,
            nullable,
            required,
        };
        let block = |label, repeats| Form::Block { label, repeats };
        for (text, name, form, first, last) in [
            (
                "role=string?@1.7.0",
                "role",
                attribute(Type::Text, true, false),
                Some([1, 7, 0]),
                None,
            ),
            (
                "hook=string!",
                "hook",
                attribute(Type::Text, false, true),
                None,
                None,
            ),
            (
                "node{name}*@1.3.0<1.9.7",
                "node",
                block(true, true),
                Some([1, 3, 0]),
                Some([1, 9, 7]),
            ),
            ("vault{}", "vault", block(false, false), None, None),
            (
                "env={string}",
                "env",
                Form::Keys {
                    value: Type::Text,
                    attribute: true,
                },
                None,
                None,
            ),
        ] {
            assert_eq!(field(text), (name, Field { form, first, last }), "{text}");
        }
    }

    #[test]
    fn ambiguous_names_are_looked_up_by_their_surrounding_blocks() {
        let has = |path: &[&str], name| fields(path).unwrap().contains_key(name);
        assert!(has(&["file", "job", "group", "service"], "provider"));
        assert!(has(&["file", "ingress", "listener", "service"], "hosts"));
        assert!(!has(
            &["file", "ingress", "listener", "service"],
            "provider"
        ));
    }
}
