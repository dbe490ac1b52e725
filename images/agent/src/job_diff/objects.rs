//! The differences between the objects in jobs, groups and tasks.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::{Value, json};

use super::fields::{FieldDiff, FlatFields, Kind, all_fields, differences, simple_fields};

/// An object before and after a change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ObjectDiff {
    pub name: &'static str,
    #[serde(rename = "Type")]
    pub kind: Kind,
    pub fields: Option<Vec<FieldDiff>>,
    pub objects: Option<Vec<ObjectDiff>>,
}

/// Returns `None` for an empty list, which is null in Go's JSON.
pub(super) fn non_empty<T>(list: Vec<T>) -> Option<Vec<T>> {
    (!list.is_empty()).then_some(list)
}

fn object(name: &'static str, kind: Kind, fields: Vec<FieldDiff>) -> ObjectDiff {
    ObjectDiff {
        name,
        kind,
        fields: non_empty(fields),
        objects: None,
    }
}

/// Returns the kind of the change, if the object exists before, after, or both.
fn change_kind(old: &Value, new: &Value) -> Kind {
    match (is_empty(old), is_empty(new)) {
        (true, false) => Kind::Added,
        (false, true) => Kind::Deleted,
        _ => Kind::Edited,
    }
}

pub(super) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Array(items) => items.is_empty(),
        Value::Object(map) => map.is_empty(),
        _ => false,
    }
}

/// Compares objects that only have simple fields. The kind of the change depends on those of the
/// fields.
pub(super) fn diff_fields(
    name: &'static str,
    old: &Value,
    new: &Value,
    excluded: &[&str],
) -> Option<ObjectDiff> {
    let fields = differences(
        &simple_fields(old, excluded),
        &simple_fields(new, excluded),
        true,
    );
    let has = |kind| fields.iter().any(|field: &FieldDiff| field.kind == kind);
    let kind = match (has(Kind::Edited), has(Kind::Added), has(Kind::Deleted)) {
        (true, ..) | (_, true, true) => Kind::Edited,
        (_, true, _) => Kind::Added,
        (_, _, true) => Kind::Deleted,
        _ => return None,
    };
    Some(object(name, kind, fields))
}

/// Compares objects that contain other objects.
pub(super) fn diff_object(
    name: &'static str,
    (old, new): (&Value, &Value),
    excluded: &[&str],
    context: bool,
    inner: impl FnOnce(&Value, &Value) -> Vec<ObjectDiff>,
) -> Option<ObjectDiff> {
    if old == new || (is_empty(old) && is_empty(new)) {
        return None;
    }
    let fields = differences(
        &simple_fields(old, excluded),
        &simple_fields(new, excluded),
        context,
    );
    let mut found = object(name, change_kind(old, new), fields);
    found.objects = non_empty(inner(old, new));
    Some(found)
}

/// Compares all values in two objects, by their path.
pub(super) fn diff_all_values(
    name: &'static str,
    old: &Value,
    new: &Value,
    context: bool,
) -> Option<ObjectDiff> {
    if old == new || (is_empty(old) && is_empty(new)) {
        return None;
    }
    let flat = |value: &Value| match value {
        Value::Null => FlatFields::new(),
        value => all_fields(value),
    };
    let fields = differences(&flat(old), &flat(new), context);
    Some(object(name, change_kind(old, new), fields))
}

/// Compares two sets of texts.
pub(super) fn diff_texts(name: &'static str, old: &Value, new: &Value) -> Option<ObjectDiff> {
    let set = |list: &Value| -> BTreeSet<String> {
        let items = list.as_array().into_iter().flatten();
        items.filter_map(Value::as_str).map(str::to_owned).collect()
    };
    let (old, new) = (set(old), set(new));
    let mut fields: Vec<_> = old
        .union(&new)
        .filter_map(|text| {
            let side = |set: &BTreeSet<String>| set.get(text).cloned().unwrap_or_default();
            FieldDiff::of(name, &side(&old), &side(&new), true)
        })
        .collect();
    fields.sort();
    let has = |kind| fields.iter().any(|field| field.kind == kind);
    let kind = match (has(Kind::Added), has(Kind::Deleted)) {
        (true, true) => Kind::Edited,
        (true, false) => Kind::Added,
        (false, true) => Kind::Deleted,
        (false, false) if fields.is_empty() => return None,
        (false, false) => Kind::None,
    };
    Some(object(name, kind, fields))
}

/// Returns the elements of a list; none if the value is not a list.
pub(super) fn elements(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Compares objects without names. If one has changed, it counts as deleted, and another one as added.
pub(super) fn diff_unnamed(
    old: &Value,
    new: &Value,
    compare: impl Fn(&Value, &Value) -> Option<ObjectDiff>,
) -> Vec<ObjectDiff> {
    let (old, new) = (elements(old), elements(new));
    let removed = old.iter().filter(|item| !new.contains(item));
    let added = new.iter().filter(|item| !old.contains(item));
    let removed = removed.filter_map(|item| compare(item, &Value::Null));
    let mut found: Vec<_> = removed
        .chain(added.filter_map(|item| compare(&Value::Null, item)))
        .collect();
    found.sort();
    found
}

/// Compares lists of objects without keys. `similarity` returns the similarity of two objects; 0 if they
/// are different ones. If both lists have one element, these are the same object.
pub(super) fn diff_by_similarity(
    old: &Value,
    new: &Value,
    similarity: impl Fn((usize, &Value), (usize, &Value)) -> u8,
    compare: impl Fn(&Value, &Value) -> Option<ObjectDiff>,
) -> Vec<ObjectDiff> {
    let (old, new) = (elements(old), elements(new));
    if let ([old], [new]) = (old, new) {
        return compare(old, new).into_iter().collect();
    }
    let mut found = Vec::new();
    let mut taken = BTreeSet::new();
    for (at, item) in old.iter().enumerate() {
        let free = new.iter().enumerate().filter(|(to, _)| !taken.contains(to));
        let best = free
            .map(|(to, other)| (similarity((at, item), (to, other)), std::cmp::Reverse(to)))
            .max()
            .filter(|(similarity, _)| *similarity > 0);
        match best {
            Some((_, std::cmp::Reverse(to))) => {
                taken.insert(to);
                found.extend(compare(item, &new[to]));
            }
            None => found.extend(compare(item, &Value::Null)),
        }
    }
    let added = new.iter().enumerate().filter(|(to, _)| !taken.contains(to));
    found.extend(added.filter_map(|(_, item)| compare(&Value::Null, item)));
    found.sort();
    found
}

/// Returns an object with further fields, which exist in Nomad but are never set here.
pub(super) fn with_defaults(object: &Value, fields: &Value) -> Value {
    let mut all = object.clone();
    if let (Some(all), Some(fields)) = (all.as_object_mut(), fields.as_object()) {
        for (name, value) in fields {
            all.entry(name).or_insert_with(|| value.clone());
        }
    }
    all
}

pub(super) fn diff_networks(old: &Value, new: &Value) -> Vec<ObjectDiff> {
    diff_unnamed(old, new, |old, new| {
        diff_object(
            "Network",
            (old, new),
            &["Device", "IP"],
            true,
            |old, new| {
                let mut found = diff_ports(
                    "Static Port",
                    &old["ReservedPorts"],
                    &new["ReservedPorts"],
                    &[],
                );
                let dynamic = (&old["DynamicPorts"], &new["DynamicPorts"]);
                found.extend(diff_ports("Dynamic Port", dynamic.0, dynamic.1, &["Value"]));
                found
            },
        )
    })
}

fn diff_ports(name: &'static str, old: &Value, new: &Value, excluded: &[&str]) -> Vec<ObjectDiff> {
    diff_by_key(old, new, "Label", |old, new| {
        diff_fields(name, old, new, excluded)
    })
}

/// Compares lists of objects with a key.
fn diff_by_key(
    old: &Value,
    new: &Value,
    key: &str,
    compare: impl Fn(&Value, &Value) -> Option<ObjectDiff>,
) -> Vec<ObjectDiff> {
    let (old, new) = (elements(old), elements(new));
    let named = |list: &[Value], name: &Value| {
        let mut all = list.iter();
        all.find(|item| item[key] == *name)
            .cloned()
            .unwrap_or_default()
    };
    let names = old
        .iter()
        .chain(new.iter().filter(|item| named(old, &item[key]).is_null()));
    let mut found: Vec<_> = names
        .filter_map(|item| compare(&named(old, &item[key]), &named(new, &item[key])))
        .collect();
    found.sort();
    found
}

pub(super) fn diff_services(old: &Value, new: &Value) -> Vec<ObjectDiff> {
    // The name and the port are more important than the position in the list, but neither has to match.
    let similarity = |(at, service): (usize, &Value), (to, other): (usize, &Value)| {
        let same = |key: &str| service[key] == other[key];
        let score =
            u8::from(at == to) + 2 * u8::from(same("PortLabel")) + 3 * u8::from(same("Name"));
        if score > 2 { score } else { 0 }
    };
    diff_by_similarity(old, new, similarity, diff_service)
}

fn diff_service(old: &Value, new: &Value) -> Option<ObjectDiff> {
    let defaults = json!({ "AddressMode": "auto", "EnableTagOverride": false });
    let (old, new) = (with_defaults(old, &defaults), with_defaults(new, &defaults));
    diff_object("Service", (&old, &new), &[], true, |old, new| {
        let mut found: Vec<_> = diff_texts("Tags", &old["Tags"], &new["Tags"])
            .into_iter()
            .collect();
        found.extend(diff_by_key(
            &old["Checks"],
            &new["Checks"],
            "Name",
            diff_check,
        ));
        found
    })
}

fn diff_check(old: &Value, new: &Value) -> Option<ObjectDiff> {
    let defaults = json!({
        "Expose": false, "TLSSkipVerify": false, "GRPCUseTLS": false, "SuccessBeforePassing": 0,
        "FailuresBeforeCritical": 0, "FailuresBeforeWarning": 0,
    });
    let (old, new) = (with_defaults(old, &defaults), with_defaults(new, &defaults));
    diff_object("Check", (&old, &new), &[], true, |old, new| {
        diff_all_values("Header", &old["Header"], &new["Header"], true)
            .into_iter()
            .collect()
    })
}

pub(super) fn diff_templates(old: &Value, new: &Value) -> Vec<ObjectDiff> {
    let similarity = |(_, template): (usize, &Value), (_, other): (usize, &Value)| {
        u8::from(template["DestPath"] == other["DestPath"])
    };
    diff_by_similarity(old, new, similarity, |old, new| {
        let defaults = json!({ "VaultGrace": 0, "ErrMissingKey": false });
        let (old, new) = (with_defaults(old, &defaults), with_defaults(new, &defaults));
        diff_object("Template", (&old, &new), &[], true, |_, _| Vec::new())
    })
}
