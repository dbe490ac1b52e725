//! A line on the terminal, with colours.

use std::fmt;

use crossterm::style::{ContentStyle, StyledContent};
use rehearse_nomad::width;

/// A line of text in pieces, each with its style. The line contains no control characters, because the text comes from
/// users' jobs.
#[derive(Clone, Debug, Default)]
pub struct StyledLine(Vec<StyledContent<String>>);

impl StyledLine {
    /// Returns a line in one style.
    pub fn new(text: &str, style: ContentStyle) -> Self {
        Self::default().with(text, style)
    }

    /// Adds text at the end.
    pub fn with(mut self, text: &str, style: ContentStyle) -> Self {
        self.0.push(style.apply(text.replace(char::is_control, "")));
        self
    }

    /// Adds another line at the end.
    pub fn followed_by(mut self, other: Self) -> Self {
        self.0.extend(other.0);
        self
    }

    /// Cuts the line, or adds `filler` (one column wide), so that it has exactly `width` columns.
    pub fn fitted(self, width: usize, filler: &str) -> Self {
        let mut fitted = Self::default();
        let mut left = width;
        for piece in &self.0 {
            let text = piece.content();
            let shown = width::start(text, left);
            left = left.saturating_sub(width::of(shown));
            fitted = fitted.with(shown, *piece.style());
            if shown.len() < text.len() {
                break;
            }
        }
        fitted.with(&filler.repeat(left), ContentStyle::new())
    }

    /// Returns a line of `width` columns that ends with `right`, which hides what was there.
    pub fn with_right(self, right: Self, width: usize) -> Self {
        let right_width = width::of(&right.text());
        let left = self.fitted(width.saturating_sub(right_width), " ");
        left.followed_by(right).fitted(width, " ")
    }

    /// Returns the text without styles.
    pub fn text(&self) -> String {
        self.0.iter().map(|span| span.content().as_str()).collect()
    }
}

/// Writes the text with the terminal's codes for its styles.
impl fmt::Display for StyledLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|piece| piece.fmt(f))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(text: &str) -> StyledLine {
        StyledLine::new(text, ContentStyle::new())
    }

    #[test]
    fn wide_characters_take_two_columns() {
        let fitted = |width| line("a日").followed_by(line("b")).fitted(width, ".").text();
        assert_eq!([2, 3, 4, 5].map(fitted), ["a.", "a日", "a日b", "a日b."]);
    }

    #[test]
    fn text_cannot_control_the_terminal() {
        assert_eq!(line("a\x1b[2J\r\n\u{9b}b").to_string(), "a[2Jb");
    }

    #[test]
    fn the_right_part_hides_the_end_of_the_left_one() {
        let joined = |width| line("left").with_right(line("right"), width).text();
        assert_eq!([10, 7, 3].map(joined), ["left right", "leright", "rig"]);
    }
}
