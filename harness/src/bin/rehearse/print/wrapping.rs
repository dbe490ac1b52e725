//! Wraps a line at spaces. Commands and paths stay whole, so that they can be copied and clicked on.

use clap::Subcommand as _;
use rehearse_nomad::width;

use crate::commands::RehearseCommand;

/// Additional indentation of wrapped lines.
const INDENT: usize = 4;
/// If a line has a second column that begins before this position, its wrapped lines are aligned with it.
const SECOND_COLUMN_MAX: usize = 20;

/// A line that begins with one of these has a command or a path, and nothing else.
const LITERAL_STARTS: [&str; 6] = ["hint: ", "rerun: ", "page: ", "evidence: ", "$ ", "eval "];
/// This separates the margin from a line of the user's file.
const MARGIN: &str = " | ";

/// Returns the parts of a line, each at most `columns` wide unless it cannot be broken.
pub(super) fn wrap_line(line: &str, columns: usize) -> Vec<String> {
    if width::of(line) <= columns || is_literal(line) {
        return vec![line.to_owned()];
    }

    let indent = " ".repeat(continuation_indent(line).min(columns / 2));
    let mut parts = Vec::new();
    let mut part = String::new();
    for word in words(line) {
        if !part.is_empty() && width::of(&part) + width::of(word) > columns {
            parts.push(part);
            part = format!("{indent}{}", word.trim_start());
        } else {
            part.push_str(word);
        }
    }
    parts.push(part);
    parts
}

fn is_literal(line: &str) -> bool {
    let line = line.trim_start();
    let is_excerpt = line
        .find(' ')
        .is_some_and(|end| line[end..].starts_with(MARGIN));
    is_excerpt
        || line.starts_with("| ")
        || LITERAL_STARTS.iter().any(|start| line.starts_with(start))
}

fn continuation_indent(line: &str) -> usize {
    let text = line.trim_start();
    let second_column = text
        .find("  ")
        .map(|gap| line.len() - text[gap..].trim_start().len());
    match second_column {
        Some(position) if position <= SECOND_COLUMN_MAX => position,
        _ => line.len() - text.len() + INDENT,
    }
}

/// Splits a line into words, each with the spaces before it. Text in backticks is part of a word, and a command
/// without them extends to the end of the line.
fn words(line: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let mut rest = line.trim_end();
    while !rest.is_empty() {
        let text = rest.trim_start_matches(' ');
        let spaces = rest.len() - text.len();
        let (word, after) = rest.split_at(spaces + first_word_length(text));
        words.push(word);
        rest = after;
    }
    words
}

fn first_word_length(text: &str) -> usize {
    if starts_with_command(text) {
        return text.len();
    }

    let mut is_quoted = false;
    for (position, letter) in text.char_indices() {
        match letter {
            '`' => is_quoted = !is_quoted && text[position + 1..].contains('`'),
            ' ' if !is_quoted => return position,
            _ => {}
        }
    }
    text.len()
}

fn starts_with_command(text: &str) -> bool {
    let Some(arguments) = text.trim_start_matches('(').strip_prefix("rehearse ") else {
        return false;
    };
    let name = arguments.split([' ', ')']).next().unwrap_or_default();
    RehearseCommand::has_subcommand(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrapped_lines_are_indented_or_aligned_with_the_second_column() {
        assert_eq!(
            wrap_line("  image   ami-1 of eu-west-1  main.tf:3", 24),
            [
                "  image   ami-1 of",
                "          eu-west-1",
                "          main.tf:3"
            ]
        );
        assert_eq!(
            wrap_line("modules/cluster/machines.tf:17 says so", 24),
            ["modules/cluster/machines.tf:17", "    says so"]
        );
        assert_eq!(wrap_line("", 24), [""]);
        assert_eq!(wrap_line("abcd ef", 7), ["abcd ef"]);
        assert_eq!(wrap_line("abcd ef", 6), ["abcd", "   ef"]);
        assert_eq!(wrap_line("abc däf ghi", 7), ["abc däf", "   ghi"]);
    }

    #[test]
    fn commands_in_a_sentence_stay_whole() {
        assert_eq!(
            wrap_line("to see it, type `nomad node status` now", 24),
            ["to see it, type", "    `nomad node status`", "    now"]
        );
        assert_eq!(
            wrap_line("kept: `a` (rehearse status a; rehearse down a)", 24),
            ["kept: `a`", "    (rehearse status a; rehearse down a)"]
        );
    }

    #[test]
    fn the_name_of_the_program_and_a_single_backtick_do_not_prevent_wrapping() {
        assert_eq!(
            wrap_line("rehearse has not been run on it", 24),
            ["rehearse has not been", "    run on it"]
        );
        assert_eq!(
            wrap_line("it has printed ` and then ended", 24),
            ["it has printed ` and", "    then ended"]
        );
    }

    #[test]
    fn lines_with_a_command_a_path_or_an_excerpt_are_not_wrapped() {
        for line in [
            "  hint: nomad server members; nomad node status",
            "    evidence: My Reports/leader-failover-7f3a/",
            "  3 |   description = \"a client is killed\"",
            "    |   ^^^^^^^^^^^ and more",
            "    web.nomad.hcl:7 | args = [\"-f\", \"-p\"]",
        ] {
            assert_eq!(wrap_line(line, 16), [line]);
        }
    }
}
