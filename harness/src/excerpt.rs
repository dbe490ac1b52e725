//! The line of a user's file that a message is about, with a mark under the place. Text that was rendered is never
//! shown, and neither are the values in a file of values.

use std::path::Path;

use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use rehearse_nomad::escape;
use rehearse_plan::job_check::JobSourceText;

/// How many excerpts are shown for one list of messages. More would hide the messages.
const MOST: usize = 10;
/// How many characters are shown on each side of the place.
const AROUND: usize = 70;

/// Makes the excerpts for one list of messages.
#[derive(Default)]
pub struct Excerpts {
    tried: usize,
}

impl Excerpts {
    /// Returns the excerpt for a line and a column, both from 1. Returns `None` if the line is empty, and after the
    /// first ten.
    pub fn of_text(&mut self, text: &str, line: usize, column: usize) -> Option<String> {
        let mut lines = rehearse_hcl::without_mark(text).lines();
        self.of_line(
            || lines.nth(line.checked_sub(1)?).map(str::to_owned),
            line,
            column,
        )
    }

    /// Like [`Self::of_text`], for a place in a job. If that was rendered, this is the line that the user has written.
    pub fn of_job(&mut self, job: &JobSourceText, line: usize, column: usize) -> Option<String> {
        let source = || job.written_line(line);
        self.of_line(
            source,
            job.site(line).line,
            job.written_column(line, column),
        )
    }

    fn of_line(
        &mut self,
        source: impl FnOnce() -> Option<String>,
        line: usize,
        column: usize,
    ) -> Option<String> {
        self.tried += 1;
        if self.tried > MOST {
            return None;
        }
        let source = source().filter(|source| !source.trim().is_empty())?;
        Some(render(&source, line, column))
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

/// Returns a file of values with only the name at the beginning of each line.
pub fn without_values(text: &str) -> String {
    let start = regex::regex!(r"^\s*(?:[\w-]+\s*(?:\{|(?<value>=)))?");
    let mut names = String::new();
    for line in rehearse_hcl::without_mark(text).lines() {
        let found = start.captures(line).expect("it matches an empty text");
        names += &found[0];
        names += if found.name("value").is_some() {
            " ...\n"
        } else {
            "\n"
        };
    }
    names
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
    fn a_file_of_values_shows_only_its_names() {
        let text = "up { # a\n  set = [\"b\",\n    \"c=d\"]\n}\n";
        assert_eq!(without_values(text), "up {\n  set = ...\n    \n\n");
    }

    #[test]
    fn only_the_first_ten_messages_have_one() {
        let mut excerpts = Excerpts::default();
        let shown = (0..100).filter_map(|_| excerpts.of_text("a = 1", 1, 1));
        assert_eq!(shown.count(), 10);
    }
}
