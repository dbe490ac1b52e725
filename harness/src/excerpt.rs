//! The line of a user's file that a message is about, with a mark under the place.

use std::path::Path;

use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use rehearse_nomad::escape;
use rehearse_nomad::secrets::is_secret_name;
use rehearse_plan::secret_names::names_a_secret;

/// How many excerpts are shown for one list of messages. More would hide the messages.
const MOST: usize = 10;
/// How many characters are shown on each side of the place.
const AROUND: usize = 70;
/// A word of letters and digits that is at least this long may be a key or a token.
const KEY_LENGTH: usize = 20;

/// Makes the excerpts for one list of messages.
#[derive(Default)]
pub struct Excerpts {
    tried: usize,
}

impl Excerpts {
    /// Returns the excerpt for a line and a column, both from 1. Returns `None` if the line is empty or may contain
    /// a secret, and after the first ten.
    pub fn of_text(&mut self, text: &str, line: usize, column: usize) -> Option<String> {
        self.tried += 1;
        if self.tried > MOST {
            return None;
        }
        let lines: Vec<&str> = rehearse_hcl::without_mark(text)
            .lines()
            .take(line)
            .collect();
        let (source, above) = lines.split_last().filter(|_| lines.len() == line)?;
        let is_shown = !source.trim().is_empty() && !may_be_secret(source, above);
        is_shown.then(|| render(source, line, column))
    }

    /// Like [`Self::of_text`], but reads the file.
    pub(crate) fn of_file(&mut self, file: &Path, line: usize, column: usize) -> Option<String> {
        // A pipe cannot be read twice.
        if self.tried >= MOST || !file.is_file() {
            return None;
        }
        self.of_text(&rehearse_hcl::encoding::read_text(file).ok()?, line, column)
    }
}

/// Returns whether a line, or a block that it is in, has the name of a secret, or whether it has what looks like a key.
pub(crate) fn may_be_secret(source: &str, above: &[&str]) -> bool {
    let has_login = source
        .split_once("://")
        .is_some_and(|(_, rest)| rest.contains('@'));
    let before_value = source.split(['=', ':']).next().unwrap_or_default();
    let name = before_value
        .split_whitespace()
        .next_back()
        .unwrap_or_default();
    // In a file, `key` alone names an item, e.g. a tag.
    has_login
        || is_secret_name(name) && name != "key"
        || mentions_secret(source)
        || contains_key(source)
        || is_in_secret_block(source, above)
}

fn mentions_secret(line: &str) -> bool {
    line.split(|letter: char| !letter.is_alphanumeric() && letter != '_')
        .any(|word| word == "encrypt" || names_a_secret(word))
}

fn contains_key(line: &str) -> bool {
    line.split(|letter: char| !letter.is_ascii_alphanumeric() && !"+-".contains(letter))
        .any(|word| {
            word.len() >= KEY_LENGTH && word.contains(|letter: char| letter.is_ascii_digit())
        })
}

fn is_in_secret_block(source: &str, above: &[&str]) -> bool {
    let mut depth = indent(source);
    for line in above.iter().rev() {
        if !line.trim().is_empty() && indent(line) < depth {
            if mentions_secret(line) {
                return true;
            }
            depth = indent(line);
        }
    }
    false
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

fn render(source: &str, line: usize, column: usize) -> String {
    let marked_letter = source.char_indices().nth(column.saturating_sub(1));
    let (before, rest) = source.split_at(marked_letter.map_or(source.len(), |(offset, _)| offset));
    let before = match before.char_indices().rev().nth(AROUND) {
        Some((cut, _)) => format!("...{}", shown(&before[cut..])),
        None => shown(before),
    };
    let rest = match rest.char_indices().nth(AROUND) {
        Some((cut, _)) => format!("{}...", shown(&rest[..cut])),
        None => shown(rest),
    };
    let marked = before.len()..before.len() + first_token(&rest);
    let snippet = Snippet::source(before + &rest)
        .line_start(line)
        .annotation(AnnotationKind::Primary.span(marked));
    let group = Group::with_level(Level::ERROR).element(snippet);
    let rendered = Renderer::plain()
        .term_width(usize::MAX / 2)
        .render(&[group]);
    // The renderer begins with a line that is empty except for the margin.
    let lines = rendered.lines().skip_while(|line| line.trim() == "|");
    let lines: Vec<String> = lines.map(|line| format!("  {}", line.trim_end())).collect();
    lines.join("\n")
}

fn shown(text: &str) -> String {
    escape::line(&text.replace('\t', "    "))
}

/// Returns the length in bytes of the name, the quoted text or the single character at the beginning.
fn first_token(text: &str) -> usize {
    if let Some(end) = text.strip_prefix('"').and_then(|rest| rest.find('"')) {
        return end + 2;
    }
    match text.find(|letter: char| !letter.is_alphanumeric() && !"_-.".contains(letter)) {
        Some(0) => text.chars().next().map_or(0, char::len_utf8),
        Some(end) => end,
        None => text.len(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn excerpt(text: &str, line: usize, column: usize) -> Option<String> {
        Excerpts::default().of_text(text, line, column)
    }

    #[test]
    fn the_mark_is_under_the_name_or_the_text_at_the_place() {
        let text = "\u{feff}up {\r\n\tgröße = \"five\" # 5\r\n}\r\n";
        let shown = |line, column| excerpt(text, line, column).unwrap();
        assert_eq!(shown(1, 1), "  1 | up {\n    | ^^");
        assert_eq!(
            shown(2, 2),
            "  2 |     größe = \"five\" # 5\n    |     ^^^^^"
        );
        assert_eq!(
            shown(2, 10),
            "  2 |     größe = \"five\" # 5\n    |             ^^^^^^"
        );
        assert_eq!(shown(3, 9), "  3 | }\n    |  ^");
    }

    #[test]
    fn a_place_outside_the_text_has_no_excerpt() {
        for line in [0, 2, 3, usize::MAX] {
            assert_eq!(excerpt("a = 1\n\n", line, 1), None, "{line}");
        }
    }

    #[test]
    fn a_long_line_is_cut_and_control_codes_are_escaped() {
        let text = format!("{0}\u{1b}[2J here {0}", "ä ".repeat(5000));
        let shown = excerpt(&text, 1, 10_006).unwrap();
        assert!(shown.len() < 600 && !shown.contains('\u{1b}'), "{shown}");
        let (source, mark) = shown.split_once('\n').unwrap();
        let under = source.chars().skip(mark.find('^').unwrap());
        assert!(under.collect::<String>().starts_with("here ä"), "{shown}");
    }

    #[test]
    fn a_line_that_may_contain_a_secret_is_not_shown() {
        for (text, line) in [
            ("DB_PASSWORD = \"hunter2", 1),
            ("encrypt = \"abc", 1),
            ("DB_PASS = \"abc", 1),
            ("URL = \"redis://u:abc@db", 1),
            ("a = \"5a0c2d1e-7f3b-4c8e-9d21-0b6a4e8f1c37", 1),
            (
                "variable \"db_password\" {\n\n  default = [\n    \"hunter2",
                4,
            ),
        ] {
            assert_eq!(excerpt(text, line, 1), None, "{text}");
        }
        let next_block = "variable \"token\" {\n}\nvariable \"size\" {\n  default = x\n}";
        assert!(excerpt(next_block, 4, 13).is_some());
    }

    #[test]
    fn only_the_first_ten_messages_have_one() {
        let mut excerpts = Excerpts::default();
        let shown = (0..100).filter_map(|_| excerpts.of_text("a = 1", 1, 1));
        assert_eq!(shown.count(), 10);
    }
}
