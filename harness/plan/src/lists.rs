//! Lists in messages: how their items are grouped, counted and written.

use std::collections::HashMap;
use std::fmt::Display;
use std::hash::Hash;

pub fn joined(items: impl IntoIterator<Item = impl Display>, separator: &str) -> String {
    Vec::from_iter(items.into_iter().map(|item| item.to_string())).join(separator)
}

/// Returns names in backticks, with commas between them.
pub fn quoted(names: impl IntoIterator<Item = impl Display>) -> String {
    joined(names.into_iter().map(|name| format!("`{name}`")), ", ")
}

/// Returns `1 server` or `3 servers`.
pub(crate) fn counted(count: usize, noun: impl Display) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Names the first of `count` machines, and counts the others.
pub fn machine_and_others(first: &str, count: usize) -> String {
    match count {
        ..=1 => format!("`{first}`"),
        2 => format!("`{first}` and another machine"),
        _ => format!("`{first}` and {} other machines", count - 1),
    }
}

/// Collects the values of each key. The keys keep their order.
pub fn grouped<K: Clone + Eq + Hash, V>(
    pairs: impl IntoIterator<Item = (K, V)>,
) -> Vec<(K, Vec<V>)> {
    let (mut groups, mut positions) = (Vec::new(), HashMap::new());
    for (key, value) in pairs {
        let at = *positions.entry(key.clone()).or_insert(groups.len());
        if at == groups.len() {
            groups.push((key, Vec::new()));
        }
        groups[at].1.push(value);
    }
    groups
}
