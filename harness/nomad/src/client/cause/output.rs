//! Finds the line with which a program has said why it ends.

use regex::regex;

/// How many of the last lines of each output are kept.
const KEPT: usize = 10;

/// Returns that line.
pub fn last_line(lines: &[String]) -> Option<&str> {
    Some(lines[position(lines)?].trim())
}

/// Returns the lines before that one.
pub fn before_last_line(lines: &[String]) -> &[String] {
    &lines[..position(lines).unwrap_or(0)]
}

fn position(lines: &[String]) -> Option<usize> {
    // The first line of a panic of Go or Rust.
    let panic = regex!("^(panic|fatal error): |^thread .* panicked at ");
    // What follows a message: a stack trace, or advice.
    let trailer =
        regex!(r"^(\s|\}$|Node\.js v|BusyBox v|exit status |note: |(Try|See|Run) .*help)");
    if let Some(at) = lines.iter().rposition(|line| panic.is_match(line)) {
        return Some((at + usize::from(lines[at].ends_with(':'))).min(lines.len() - 1));
    }
    let has_error_last = lines.last()?.to_lowercase().contains("error:");
    let usage = lines
        .iter()
        .rposition(|line| line.to_lowercase().starts_with("usage"))
        .filter(|_| !has_error_last);
    let message = lines[..usage.unwrap_or(lines.len())]
        .iter()
        .rposition(|line| !trailer.is_match(line));
    message.or(Some(lines.len() - 1))
}

/// Returns the lines to keep. They end with the cause, if a long trace follows it.
pub(in crate::client) fn last_words(mut lines: Vec<String>) -> Vec<String> {
    if let Some(at) = position(&lines).filter(|at| at + KEPT <= lines.len()) {
        lines.truncate(at + 1);
    }
    lines.split_off(lines.len().saturating_sub(KEPT))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_is_the_message_and_not_what_follows_it() {
        let frames = "main.run()\n\t/src/main.go:9 +0x1d\n".repeat(30);
        for output in [
            &format!("starting\npanic: THIS\ngoroutine 1 [running]:\n{frames}exit status 2"),
            "thread 'main' panicked at src/main.rs:2:5:\nTHIS\nnote: run with `RUST_BACKTRACE=1`",
            "Error: THIS\n    at main (/app.js:1:1) {\n  code: 'X'\n}\nNode.js v20.1.0",
            "Traceback (most recent call last):\n  File \"a.py\", line 1\nKeyError: THIS",
            "flag provided but not defined: THIS\nUsage of web:\n  -port int\nMore text",
            "usage: web [-h]\nweb: error: THIS",
            "error: will try again\nTHIS",
        ] {
            let lines = last_words(output.lines().map(str::to_owned).collect());
            assert!(last_line(&lines).unwrap().contains("THIS"), "{output}");
        }
    }
}
