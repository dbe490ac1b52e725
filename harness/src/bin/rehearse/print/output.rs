//! Prints data on standard output, as text or JSON, and messages on standard error.
//!
//! Text that comes from users' files, clusters or AWS is escaped. [`line()`], [`message`] and [`table`] escape it
//! themselves, line breaks included. Callers of [`text`] must pass each line through `escape::line` first, so that a
//! name with a line break cannot start a new line. On a terminal, all text is wrapped and coloured by [`styled`].

use std::fs::File;
use std::io::{ErrorKind, IsTerminal, Write as _};
use std::os::fd::AsFd as _;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{LazyLock, OnceLock};
use std::time::Duration;

use clap::ValueEnum;
use indicatif::{MultiProgress, ProgressBar, ProgressStyle};
use nomad_harness::failure::Failure;
use rehearse_nomad::escape;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::width;
use serde::Serialize;

use crate::print::{paint, wrapping};

/// Output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum OutputFormat {
    /// For people.
    Text,
    /// For programs.
    Json,
}

/// The first error while writing to standard output.
static WRITE_ERROR: OnceLock<std::io::Error> = OnceLock::new();

/// Returns the first error while writing to standard output, e.g. a full disk.
pub fn write_error() -> Option<&'static std::io::Error> {
    WRITE_ERROR.get()
}

/// Prints lines of text. A closed pipe, as after `| head`, is not an error.
pub fn text(text: &str) {
    let columns = terminal_columns();
    print(&styled(&escape::lines(text), columns, paint::out));
}

/// Prints one line. Line breaks in the text are escaped.
pub fn line(text: &str) {
    let columns = terminal_columns();
    print(&styled(&escape::line(text), columns, paint::out));
}

/// Wraps escaped lines if there is a width, and colours the beginning of each.
fn styled(text: &str, columns: Option<usize>, paint: fn(String) -> String) -> String {
    let mut lines = Vec::new();
    for line in text.split('\n') {
        let mut parts = wrapping::wrap_line(line, columns.unwrap_or(usize::MAX)).into_iter();
        lines.extend(parts.next().map(paint));
        // A word that now begins a line must not become a command of a build server.
        lines.extend(parts.map(|part| escape::workflow(&part)));
    }
    lines.join("\n")
}

fn print(text: &str) {
    bytes(format!("{text}\n").as_bytes());
}

/// Prints the content of a file or log. It is printed unchanged into a file or pipe, and escaped if a terminal or the
/// log of a CI build shows it. Returns false if the pipe was closed.
pub fn document(text: &str) -> bool {
    if is_shown_to_people() {
        bytes(escape::lines(text).as_bytes())
    } else {
        bytes(text.as_bytes())
    }
}

/// Returns whether standard output is a terminal or, in a CI build, the pipe to its log.
fn is_shown_to_people() -> bool {
    let out = std::io::stdout();
    out.is_terminal() || (is_ci() && !is_file(&out))
}

fn is_ci() -> bool {
    crate::context::variable("CI").is_some_and(|value| value != "0" && value != "false")
}

fn is_file(out: &std::io::Stdout) -> bool {
    let file = out.as_fd().try_clone_to_owned().map(File::from);
    file.and_then(|file| file.metadata())
        .is_ok_and(|data| data.is_file())
}

/// Prints one line on standard error. Write errors are ignored: `eprintln!` would panic when the pipe is closed,
/// and leave a cluster running.
pub fn message(line: &str) {
    message_lines(&escape::line(line));
}

pub fn message_lines(escaped: &str) {
    let columns = columns_of(&std::io::stderr());
    print_message(&styled(escaped, columns, paint::err));
}

/// Prints each line as a [`message`].
pub fn each_message(lines: &[String]) {
    for line in lines {
        message(line);
    }
}

pub(super) fn print_message(text: &str) {
    let _ignored = LIVE_LINES.suspend(|| writeln!(std::io::stderr().lock(), "{text}"));
}

/// The lines that change at the bottom of a terminal. Messages are printed above them.
static LIVE_LINES: LazyLock<MultiProgress> = LazyLock::new(MultiProgress::new);

/// How often the spinner of a live line moves.
const TICK: Duration = Duration::from_millis(100);

/// Adds a line that changes, and disappears when it is dropped. Returns `None` with `--quiet`, or if standard error is
/// not a terminal.
pub fn live_line() -> Option<ProgressBar> {
    if is_quiet() || LIVE_LINES.is_hidden() {
        return None;
    }
    let style = ProgressStyle::with_template("{spinner} {wide_msg}");
    let line = LIVE_LINES.add(ProgressBar::new_spinner());
    line.set_style(style.expect("the template is a constant"));
    line.enable_steady_tick(TICK);
    Some(line)
}

/// Whether `--quiet` was given.
static QUIET: AtomicBool = AtomicBool::new(false);

/// Makes [`progress`] print nothing from now on.
pub fn set_quiet() {
    QUIET.store(true, Ordering::Relaxed);
}

/// Returns whether only results, warnings and errors are printed.
pub fn is_quiet() -> bool {
    QUIET.load(Ordering::Relaxed)
}

/// Like [`message`], but prints nothing with `--quiet`.
pub fn progress(line: &str) {
    if !is_quiet() {
        message(line);
    }
}

/// Prints an error with its causes and its hint.
pub fn failure(failure: &Failure) {
    message_lines(&escape::lines(failure.text().trim_end()));
}

/// Returns this exit code if the command has found something wrong, and otherwise success.
pub fn exit_if(is_wrong: bool, exit: Exit) -> ExitCode {
    ExitCode::from(if is_wrong { exit } else { Exit::Passed })
}

/// Prints bytes unchanged. Returns false if the pipe was closed.
pub fn bytes(bytes: &[u8]) -> bool {
    let mut out = std::io::stdout().lock();
    let printed = out.write_all(bytes).and_then(|()| out.flush());
    let is_open = printed.is_ok();
    if let Err(error) = printed
        && error.kind() != ErrorKind::BrokenPipe
    {
        let _already_set = WRITE_ERROR.set(error);
    }
    is_open
}

/// Prints a value as JSON.
pub fn json(value: &impl Serialize) {
    let json = serde_json::to_string_pretty(value).expect("plain data can be serialized");
    print(&escape::json(&json));
}

/// Prints a value as JSON, without these secrets.
pub fn json_without(secrets: &RunSecrets, value: &impl Serialize) {
    let mut value = serde_json::to_value(value).expect("plain data can be serialized");
    secrets.hide_in_json(&mut value);
    json(&value);
}

/// Variable that names the summary file in a GitHub workflow.
const STEP_SUMMARY: &str = "GITHUB_STEP_SUMMARY";

/// Adds Markdown to the summary of the GitHub workflow, if this runs in one.
pub fn add_to_build_summary(text: &str) {
    let Some(path) = std::env::var_os(STEP_SUMMARY).filter(|path| !path.is_empty()) else {
        return;
    };
    let file = std::fs::OpenOptions::new()
        .append(true)
        .create(true)
        .open(&path);
    if let Err(error) = file.and_then(|mut file| file.write_all(text.as_bytes())) {
        message(&format!(
            "warning: cannot write the file in `{STEP_SUMMARY}`: {error}"
        ));
    }
}

/// In GitHub Actions, shows a message at a line of a file. `level` is `error` or `warning`.
pub fn annotate(level: &str, file: &str, line: Option<usize>, message: &str) {
    let variable = crate::context::variable;
    if variable("GITHUB_ACTIONS").as_deref() == Some("true")
        && let Ok(root) =
            std::fs::canonicalize(variable("GITHUB_WORKSPACE").unwrap_or(".".to_owned()))
        && let Ok(path) = std::fs::canonicalize(file)
        && let Ok(path) = path.strip_prefix(root)
    {
        let [file, message] = [&path.to_string_lossy(), message].map(escape::annotation);
        let (file, line) = (
            file.replace(':', "%3A").replace(',', "%2C"),
            line.unwrap_or(1),
        );
        print_message(&format!("::{level} file={file},line={line}::{message}"));
    }
}

/// Returns the width of the terminal, or `None` if standard output is a file or a pipe: lines are not
/// wrapped there.
pub fn terminal_columns() -> Option<usize> {
    columns_of(&std::io::stdout())
}

fn columns_of(stream: &impl IsTerminal) -> Option<usize> {
    if !stream.is_terminal() {
        return None;
    }
    let (columns, _) = crossterm::terminal::size().ok()?;
    Some(usize::from(columns)).filter(|columns| *columns > 0)
}

/// Wraps text into lines that take at most `columns`. Words that are longer are split.
pub fn wrap(text: &str, columns: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if width::of(line) + 1 + width::of(word) <= columns => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.extend(split_word(word, columns)),
        }
    }
    if lines.is_empty() {
        lines.push(String::new());
    }
    lines
}

/// Each part has at least one character, even if that is too wide.
fn split_word(mut word: &str, columns: usize) -> Vec<String> {
    let mut parts = Vec::new();
    while let Some(first) = word.chars().next() {
        let length = width::start(word, columns).len().max(first.len_utf8());
        let (part, rest) = word.split_at(length);
        parts.push(part.to_owned());
        word = rest;
    }
    parts
}

/// Formats rows as a table with a header. On a terminal, cells are wrapped if the table is too wide.
pub fn table(head: &[&str], rows: &[Vec<String>]) -> String {
    table_within(terminal_columns(), head, rows)
}

/// Blanks between columns.
const GAP: usize = 2;
/// Like [`table`], at most `max_width` characters wide if possible.
pub fn table_within(max_width: Option<usize>, head: &[&str], rows: &[Vec<String>]) -> String {
    let escaped = rows
        .iter()
        .map(|row| row.iter().map(|cell| escape::line(cell)).collect());
    let rows: Vec<Vec<String>> = escaped.collect();
    let (mut widths, mut min_widths) = (Vec::new(), Vec::new());
    for (column, title) in head.iter().enumerate() {
        let cells = rows.iter().filter_map(|row| row.get(column));
        let cells = cells.map(String::as_str).chain([*title]);
        widths.push(longest(cells.clone()));
        min_widths.push(longest(cells.flat_map(str::split_whitespace)));
    }
    if let Some(max_width) = max_width {
        narrow(&mut widths, &min_widths, max_width);
    }
    let mut lines = format_row(head.iter().copied(), &widths);
    for row in rows {
        lines.extend(format_row(row.iter().map(String::as_str), &widths));
    }
    lines.join("\n")
}

fn longest<'a>(texts: impl Iterator<Item = &'a str>) -> usize {
    texts.map(width::of).max().unwrap_or(0)
}

/// Narrows the widest columns until the table fits. Words stay whole, because an address that is split cannot be
/// copied.
fn narrow(widths: &mut [usize], min_widths: &[usize], max_width: usize) {
    let gaps = GAP * widths.len().saturating_sub(1);
    loop {
        let excess = (widths.iter().sum::<usize>() + gaps).saturating_sub(max_width);
        let columns = widths.iter_mut().zip(min_widths);
        let shrinkable = columns.filter(|(width, min_width)| **width > **min_width);
        let widest = shrinkable.max_by_key(|(width, _)| **width);
        let (1.., Some((width, min_width))) = (excess, widest) else {
            return;
        };
        *width = width.saturating_sub(excess).max(*min_width);
    }
}

/// Returns the lines of a row.
fn format_row<'c>(cells: impl Iterator<Item = &'c str>, widths: &[usize]) -> Vec<String> {
    let cells: Vec<Vec<String>> = cells
        .zip(widths)
        .map(|(cell, width)| {
            if width::of(cell) > *width {
                wrap(cell, *width)
            } else {
                vec![cell.to_owned()]
            }
        })
        .collect();
    let height = cells.iter().map(Vec::len).max().unwrap_or(0);
    let mut lines = Vec::new();
    for index in 0..height {
        let padded: Vec<String> = cells
            .iter()
            .zip(widths)
            .map(|(cell, width)| {
                let text = cell.get(index).map_or("", String::as_str);
                width::padded(text, *width)
            })
            .collect();
        lines.push(padded.join(&" ".repeat(GAP)).trim_end().to_owned());
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_as_wide_as_their_widest_cell() {
        let rows = vec![
            vec!["server-1".to_owned(), "alive".to_owned()],
            vec!["s".to_owned(), String::new()],
        ];
        assert_eq!(
            table(&["Name", "Status"], &rows),
            "Name      Status\nserver-1  alive\ns"
        );
        let wide = [vec!["日本語".to_owned(), "up".to_owned()]];
        assert_eq!(table(&["Job", "Is"], &wide), "Job     Is\n日本語  up");
    }

    #[test]
    fn a_wide_table_is_wrapped_to_the_terminal_without_losing_text() {
        let long = "a leader is killed and another one has to be found within fifteen seconds";
        let rows = vec![
            vec!["leader-failover".to_owned(), long.to_owned()],
            vec!["short".to_owned(), "nothing".to_owned()],
        ];
        let head = ["Scenario", "Shows"];
        assert_eq!(
            table_within(Some(60), &head, &rows),
            "Scenario         Shows\n\
             leader-failover  a leader is killed and another one has to\n                 \
             be found within fifteen seconds\n\
             short            nothing"
        );
        assert_eq!(table_within(None, &head, &rows).lines().count(), 3);
        // Words are not split, even if the table is then too wide.
        assert!(table_within(Some(5), &head, &rows).contains("leader-failover"));
    }

    #[test]
    fn only_the_beginning_of_a_wrapped_line_is_coloured() {
        let paint = |line: String| format!("<{line}>");
        let text = "two requests failed\nend";
        assert_eq!(
            styled(text, Some(12), paint),
            "<two requests>\n    failed\n<end>"
        );
        assert_eq!(styled(text, None, paint), "<two requests failed>\n<end>");
    }

    #[test]
    fn wrapping_makes_no_command_of_a_build_server() {
        let wrapped = styled("it printed ::error::a", Some(14), |line| line);
        assert_eq!(wrapped, "it printed\n    \\::error::a");
    }

    #[test]
    fn wrapping_keeps_all_text_and_splits_long_words() {
        assert_eq!(wrap("a bb ccc", 4), ["a bb", "ccc"]);
        assert_eq!(wrap("abcdefgh ij", 3), ["abc", "def", "gh", "ij"]);
        assert_eq!(wrap("", 3), [""]);
    }
}
