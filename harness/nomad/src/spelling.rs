//! Suggests names for unknown ones.

pub use rehearse_jobspec::nearest;

/// Returns ` (did you mean ...?)`, or ` (expected ...)` if no known name is similar.
#[must_use]
pub fn suggest<'k>(word: &str, known: impl IntoIterator<Item = &'k str> + Clone) -> String {
    if let Some(near) = nearest(word, known.clone()) {
        return format!(" (did you mean `{near}`?)");
    }
    let all: Vec<_> = known.into_iter().map(|word| format!("`{word}`")).collect();
    if all.is_empty() {
        return " (there is none)".to_owned();
    }
    format!(" (expected {})", all.join(", "))
}
