//! Measures text in the columns of a terminal. A Chinese character takes two, and a combining accent none.

use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

/// Returns the columns that a text takes.
pub fn of(text: &str) -> usize {
    text.width()
}

/// Adds blanks until a text takes at least `columns`. `format!` would count characters.
pub fn padded(text: &str, columns: usize) -> String {
    text.to_owned() + &" ".repeat(columns.saturating_sub(of(text)))
}

/// Returns the longest beginning of a text that fits.
pub fn start(text: &str, columns: usize) -> &str {
    &text[..bytes_within(text.chars(), columns)]
}

/// Returns the longest end of a text that fits.
pub fn end(text: &str, columns: usize) -> &str {
    &text[text.len() - bytes_within(text.chars().rev(), columns)..]
}

fn bytes_within(letters: impl Iterator<Item = char>, columns: usize) -> usize {
    let mut used = 0;
    let fitting = letters.take_while(|letter| {
        used += letter.width().unwrap_or(0);
        used <= columns
    });
    fitting.map(char::len_utf8).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wide_characters_take_two_columns_and_accents_none() {
        assert_eq!(padded("日本", 5), "日本 ");
        assert_eq!(padded("e\u{301}", 2), "e\u{301} ");
        assert_eq!(start("a日b", 2), "a");
        assert_eq!(end("a日b", 3), "日b");
    }
}
