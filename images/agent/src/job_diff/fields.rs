//! The fields of an object as texts, and the differences between two sets of fields.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

/// The kind of a change. They are ordered by importance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) enum Kind {
    Edited,
    Added,
    Deleted,
    #[default]
    None,
}

/// A field before and after a change.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct FieldDiff {
    pub name: String,
    pub old: String,
    pub new: String,
    #[serde(rename = "Type")]
    pub kind: Kind,
    /// The consequences of the change.
    pub annotations: Option<Vec<&'static str>>,
}

/// The names and texts of fields. Missing and empty fields are the same.
pub(super) type FlatFields = BTreeMap<String, String>;

impl FieldDiff {
    /// Returns `None` if the field has not changed and `context` is false.
    pub(super) fn of(name: &str, old: &str, new: &str, context: bool) -> Option<Self> {
        let kind = match (old, new) {
            (old, new) if old == new => Kind::None,
            ("", _) => Kind::Added,
            (_, "") => Kind::Deleted,
            _ => Kind::Edited,
        };
        (context || kind != Kind::None).then(|| Self {
            name: name.to_owned(),
            old: old.to_owned(),
            new: new.to_owned(),
            kind,
            annotations: None,
        })
    }
}

/// Returns the differences between two sets of fields. With `context`, unchanged fields are included.
pub(super) fn differences(old: &FlatFields, new: &FlatFields, context: bool) -> Vec<FieldDiff> {
    let names = old
        .keys()
        .chain(new.keys().filter(|name| !old.contains_key(*name)));
    let text = |fields: &FlatFields, name: &str| fields.get(name).cloned().unwrap_or_default();
    let mut found: Vec<_> = names
        .filter_map(|name| FieldDiff::of(name, &text(old, name), &text(new, name), context))
        .collect();
    found.sort();
    found
}

/// Returns the simple fields of an object, without those in `excluded`. Lists and inner objects are not
/// included, except for the keys of the maps `Env` and `Meta`.
pub(super) fn simple_fields(object: &Value, excluded: &[&str]) -> FlatFields {
    let mut flat = FlatFields::new();
    for (name, value) in object.as_object().into_iter().flatten() {
        if excluded.contains(&name.as_str()) {
            continue;
        }
        match value {
            Value::Null | Value::Array(_) => {}
            Value::Object(map) if matches!(name.as_str(), "Env" | "Meta") => {
                for (key, value) in map {
                    flat.insert(format!("{name}[{key}]"), text(value));
                }
            }
            Value::Object(_) => {}
            scalar => drop(flat.insert(name.clone(), text(scalar))),
        }
    }
    flat
}

/// Returns all values in an object, by their path: `args[0]`, `labels[a]`.
pub(super) fn all_fields(object: &Value) -> FlatFields {
    let mut flat = FlatFields::new();
    add_fields("", object, &mut flat);
    flat
}

fn add_fields(path: &str, value: &Value, flat: &mut FlatFields) {
    match value {
        Value::Object(map) => {
            for (key, value) in map {
                let path = match path {
                    "" => key.clone(),
                    path => format!("{path}[{key}]"),
                };
                add_fields(&path, value, flat);
            }
        }
        Value::Array(items) => {
            for (at, value) in items.iter().enumerate() {
                add_fields(&format!("{path}[{at}]"), value, flat);
            }
        }
        scalar => drop(flat.insert(path.to_owned(), text(scalar))),
    }
}

fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Null => "nil".to_owned(),
        other => other.to_string(),
    }
}
