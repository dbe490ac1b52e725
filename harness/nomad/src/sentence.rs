//! Makes sentences of the phrases that messages consist of.

pub fn capitalized(text: &str) -> String {
    let mut chars = text.chars();
    match chars.next() {
        Some(first) => format!("{}{}", first.to_uppercase(), chars.as_str()),
        None => String::new(),
    }
}

/// Returns a message with a second sentence.
pub fn followed_by(first: &str, second: &str) -> String {
    let first = first.trim_end();
    let first = first.strip_suffix('.').unwrap_or(first);
    format!("{first}. {}", capitalized(second))
}
