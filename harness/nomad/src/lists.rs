//! Writes lists and counts for messages.

use std::collections::BTreeMap;
use std::fmt::Display;

/// Joins items with commas.
pub fn joined(items: impl IntoIterator<Item = impl ToString>) -> String {
    joined_if_any(items).unwrap_or_default()
}

pub fn joined_if_any(items: impl IntoIterator<Item = impl ToString>) -> Option<String> {
    let items = Vec::from_iter(items.into_iter().map(|item| item.to_string()));
    (!items.is_empty()).then(|| items.join(", "))
}

/// Joins names with commas, each in backticks.
pub fn quoted(names: impl IntoIterator<Item = impl Display>) -> String {
    joined(names.into_iter().map(|name| format!("`{name}`")))
}

/// Joins the first items with commas, and counts the rest.
pub fn first_few(most: usize, items: impl IntoIterator<Item = impl ToString>) -> String {
    let mut items = items.into_iter().fuse();
    let first = joined(items.by_ref().take(most));
    match items.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

/// Returns a number with its noun, e.g. `3 differences`.
pub fn counted(count: usize, noun: impl Display) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Returns how often each item occurs.
pub fn tally<T: Ord>(items: impl Iterator<Item = T>) -> BTreeMap<T, usize> {
    let mut counts = BTreeMap::new();
    for item in items {
        *counts.entry(item).or_default() += 1;
    }
    counts
}
