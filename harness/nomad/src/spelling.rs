//! Suggests names for unknown ones.

/// Returns ` (did you mean ...?)`, or ` (expected ...)` if no known name is similar.
pub fn suggest<'k>(word: &str, known: impl IntoIterator<Item = &'k str> + Clone) -> String {
    if let Some(near) = rehearse_hcl::nearest(word, known.clone()) {
        return format!(" (did you mean `{near}`?)");
    }
    let all: Vec<_> = known.into_iter().map(|word| format!("`{word}`")).collect();
    if all.is_empty() {
        return " (there is none)".to_owned();
    }
    format!(" (expected {})", all.join(", "))
}

/// Returns a name in lower case, with `_` between its words: `CNIPath` and `cni-path` become `cni_path`.
pub fn snake_case(name: &str) -> String {
    let mut snake = String::with_capacity(name.len());
    let mut letters = name.chars().peekable();
    let mut previous = '_';
    while let Some(letter) = letters.next() {
        let begins_word =
            !previous.is_uppercase() || letters.peek().is_some_and(|next| next.is_lowercase());
        if letter.is_uppercase() && previous.is_alphanumeric() && begins_word {
            snake.push('_');
        }
        snake.push(if letter.is_alphanumeric() {
            letter.to_ascii_lowercase()
        } else {
            '_'
        });
        previous = letter;
    }
    snake
}
