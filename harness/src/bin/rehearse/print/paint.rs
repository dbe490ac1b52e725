//! Colours the word that shows what kind of line it is, such as `error:`. Only on a terminal, and not if `NO_COLOR`
//! or `TERM=dumb` is set.

use std::sync::LazyLock;

use anstream::{AutoStream, ColorChoice};

const RED: &str = "1;31";
const GREEN: &str = "32";
const YELLOW: &str = "33";
const BLUE: &str = "36";

/// Words at the beginning of a line, with their colours.
const HEADS: [(&str, &str); 13] = [
    ("error:", RED),
    ("warning:", YELLOW),
    ("hint:", BLUE),
    ("advice:", BLUE),
    ("cause:", YELLOW),
    ("passed", GREEN),
    ("failed", RED),
    ("inconclusive", YELLOW),
    ("skipped", YELLOW),
    ("healed", GREEN),
    ("BROKEN", RED),
    ("kept", GREEN),
    ("note:", BLUE),
];

/// Marks in the lines about the steps of a run, with their colours.
const MARKS: [(&str, &str); 4] = [
    ("    ok ", GREEN),
    ("FAILED ", RED),
    ("   CUT ", YELLOW),
    ("  DIED ", RED),
];

static OUT: LazyLock<bool> = LazyLock::new(|| is_wanted(AutoStream::choice(&std::io::stdout())));
static ERR: LazyLock<bool> = LazyLock::new(|| is_wanted(AutoStream::choice(&std::io::stderr())));

fn is_wanted(choice: ColorChoice) -> bool {
    choice != ColorChoice::Never
}

/// Colours a line for standard output.
pub fn out(line: String) -> String {
    if *OUT { painted(&line) } else { line }
}

/// Colours a line for standard error.
pub fn err(line: String) -> String {
    if *ERR { painted(&line) } else { line }
}

fn painted(line: &str) -> String {
    let words = line.trim_start();
    let begin = line.len() - words.len();
    for (word, colour) in HEADS {
        if let Some(rest) = words.strip_prefix(word)
            && !rest.starts_with(char::is_alphanumeric)
        {
            return paint(line, begin, word.len(), colour);
        }
    }
    // `SIMULATED 1.8.3    12.34s     ok words`: the mark follows the time.
    for (mark, colour) in MARKS {
        if let Some(at) = line.find(&format!("s {mark}")) {
            let blanks = mark.len() - mark.trim_start().len();
            return paint(line, at + 2 + blanks, mark.trim().len(), colour);
        }
    }
    line.to_owned()
}

fn paint(line: &str, at: usize, length: usize, colour: &str) -> String {
    let (before, rest) = line.split_at(at);
    let (word, after) = rest.split_at(length);
    format!("{before}\u{1b}[{colour}m{word}\u{1b}[0m{after}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_word_or_the_mark_of_a_line_is_coloured() {
        let shown = |text: &str| painted(text).replace('\u{1b}', "^");
        assert_eq!(shown("error: no"), "^[1;31merror:^[0m no");
        assert_eq!(
            shown("  hint: yes, error: no"),
            "  ^[36mhint:^[0m yes, error: no"
        );
        assert_eq!(
            shown("passed       a  2.0s"),
            "^[32mpassed^[0m       a  2.0s"
        );
        assert_eq!(shown("passedly"), "passedly");
        assert_eq!(
            shown("nomad 1.8.3     1.23s FAILED step 1"),
            "nomad 1.8.3     1.23s ^[1;31mFAILED^[0m step 1"
        );
        assert_eq!(
            shown("nomad 1.8.3     1.23s     ok step 1"),
            "nomad 1.8.3     1.23s     ^[32mok^[0m step 1"
        );
    }
}
