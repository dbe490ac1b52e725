//! Reads the commands in a document, and the output that it shows.
//!
//! Commands are in code blocks. In a `sh` block, each line is a command, which must succeed. In a `console` block,
//! lines that begin with `$ ` are commands, and the others are their output. HTML comments right before a block
//! change how it is run. Readers do not see them:
//!
//! ```text
//! <!-- not run: REASON -->            do not run the commands of this block
//! <!-- not run: REASON: TEXT -->      do not run those that begin with TEXT
//! <!-- run: ends with 40 -->          the exit code of the last command is 40
//! <!-- run: ends with 40: TEXT -->    the exit code of the command that begins with TEXT is 40
//! <!-- run: interrupted: TEXT -->     stop the command that begins with TEXT after its first output
//! <!-- run: from 1.3 -->              do not run the block on a Nomad before 1.3
//! <!-- run: from 1.3: TEXT -->        the same, for commands that begin with TEXT
//! <!-- run: numbers vary -->          do not compare whole numbers; also `agents vary`
//! <!-- run: A for B -->               run A instead of B, e.g. to save time
//! <!-- unseen: COMMAND -->            run COMMAND before the block, because the reader has already done this
//! ```

use std::fmt::Write as _;

use semver::Version;

crate::tests! {
    commands_output_and_marks_are_read: [],
    unknown_marks_and_blocks_without_a_language_are_reported: [],
}

/// The allowed reasons for commands that do not run. They are listed here so that nobody skips a command without
/// thought.
pub const REASONS: &[&str] = &[
    "an AWS account",
    "the internet",
    "another machine",
    "root",
    "long",
    "tests",
    "a real Nomad",
    "Nomad Pack",
];

/// A command, with the output that the document shows.
#[derive(Debug, PartialEq, Eq)]
pub struct Step {
    /// Line in the document, from 1.
    pub line: usize,
    pub command: String,
    /// The output in the document, if it shows any.
    pub shown: Option<Vec<String>>,
    /// The reason if the command does not run.
    pub not_run: Option<String>,
    /// The first version of Nomad that supports the command.
    pub from: Option<Version>,
    /// The expected exit code.
    pub code: i32,
    /// Whether to stop the command after its first output.
    pub interrupted: bool,
    /// Whether whole numbers may differ.
    pub numbers_vary: bool,
    /// Whether the numbers in names of agents may differ.
    pub agents_vary: bool,
    /// Whether the command is hidden from readers.
    pub unseen: bool,
}

/// The comments before a block.
#[derive(Default)]
struct Marks {
    not_run: Vec<(String, String)>,
    from: Vec<(String, Version)>,
    code: i32,
    codes: Vec<(String, i32)>,
    interrupted: Option<String>,
    numbers_vary: bool,
    agents_vary: bool,
    swaps: Vec<(String, String)>,
    unseen: Vec<(usize, String)>,
}

impl Marks {
    fn read(&mut self, line: usize, text: &str) -> Result<(), String> {
        let text = text.trim_start_matches("<!--").trim_end_matches("-->");
        let text = text.trim();
        if let Some(command) = text.strip_prefix("unseen: ") {
            self.unseen.push((line, command.to_owned()));
        } else if let Some(rest) = text.strip_prefix("not run: ") {
            let (reason, of) = rest.split_once(": ").unwrap_or((rest, ""));
            if !REASONS.contains(&reason) {
                return Err(format!(
                    "{line}: unknown reason `{reason}` (expected one of {REASONS:?})"
                ));
            }
            self.not_run.push((of.to_owned(), reason.to_owned()));
        } else if let Some(rest) = text.strip_prefix("run: ") {
            self.run(rest).ok_or_else(|| {
                format!("{line}: unknown mark `{rest}` (see the beginning of page.rs)")
            })?;
        }
        Ok(())
    }

    fn run(&mut self, how: &str) -> Option<()> {
        match how {
            "numbers vary" => self.numbers_vary = true,
            "agents vary" => self.agents_vary = true,
            _ if how.starts_with("from ") => {
                let (from, of) = how[5..].split_once(": ").unwrap_or((&how[5..], ""));
                let from = Version::parse(&format!("{from}.0")).ok()?;
                self.from.push((of.to_owned(), from));
            }
            _ if how.starts_with("ends with ") => match how[10..].split_once(": ") {
                Some((code, of)) => self.codes.push((of.to_owned(), code.parse().ok()?)),
                None => self.code = how[10..].parse().ok()?,
            },
            _ if how.starts_with("interrupted: ") => self.interrupted = Some(how[13..].to_owned()),
            _ => {
                let (replacement, written) = how.split_once(" for ")?;
                self.swaps
                    .push((replacement.to_owned(), written.to_owned()));
            }
        }
        Some(())
    }

    fn step(&self, line: usize, command: &str) -> Step {
        let swapped = |command: String, (replacement, written): &(String, String)| {
            command.replace(written.as_str(), replacement)
        };
        let begins = |of: &String| command.starts_with(of.as_str());
        Step {
            line,
            command: self.swaps.iter().fold(command.to_owned(), swapped),
            shown: None,
            not_run: mark_for(&self.not_run, command),
            from: mark_for(&self.from, command),
            code: mark_for(&self.codes, command).unwrap_or_default(),
            interrupted: self.interrupted.as_ref().is_some_and(begins),
            numbers_vary: self.numbers_vary,
            agents_vary: self.agents_vary,
            unseen: false,
        }
    }
}

/// Returns the value of the first mark that applies to a command.
fn mark_for<T: Clone>(marks: &[(String, T)], command: &str) -> Option<T> {
    let mut marks = marks.iter();
    let own = marks.find(|(of, _)| command.starts_with(of.as_str()));
    own.map(|(_, value)| value.clone())
}

/// Reads a document.
///
/// Fails with all unknown marks and blocks without a language, one on each line.
pub fn read(text: &str) -> Result<Vec<Step>, String> {
    let mut steps = Vec::new();
    let mut problems = String::new();
    let mut marks = Marks::default();
    let mut lines = text.lines().enumerate();
    while let Some((number, line)) = lines.next() {
        if line.starts_with("<!--") {
            if let Err(problem) = marks.read(number + 1, line) {
                let _ = writeln!(problems, "{problem}");
            }
            continue;
        }
        let Some(language) = line.strip_prefix("```") else {
            if !line.trim().is_empty() {
                marks = Marks::default();
            }
            continue;
        };
        let marks = std::mem::take(&mut marks);
        let inside: Vec<_> = lines
            .by_ref()
            .take_while(|(_, line)| !line.starts_with("```"))
            .map(|(number, line)| (number + 1, line))
            .collect();
        let mut found = match language {
            "sh" => sh_steps(&marks, &inside),
            "console" => console_steps(&marks, &inside),
            "" => {
                let _ = writeln!(problems, "{}: a code block needs a language", number + 1);
                continue;
            }
            _ => continue,
        };
        for (line, command) in &marks.unseen {
            let unseen = Step {
                unseen: true,
                ..Marks::default().step(*line, command)
            };
            steps.push(unseen);
        }
        if let Some(last) = found.last_mut().filter(|_| marks.code != 0) {
            last.code = marks.code;
        }
        steps.append(&mut found);
    }
    if problems.is_empty() {
        Ok(steps)
    } else {
        Err(problems)
    }
}

/// Returns the commands of a `sh` block. A command continues after a `\` at the end of a line.
fn sh_steps(marks: &Marks, lines: &[(usize, &str)]) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    let mut begun = String::new();
    for (number, line) in lines {
        if let Some(start) = line.strip_suffix('\\') {
            begun.push_str(start);
        } else {
            let command = std::mem::take(&mut begun) + line;
            if !command.trim().is_empty() {
                steps.push(marks.step(*number, &command));
            }
        }
    }
    steps
}

/// Returns the commands of a `console` block, with their output.
fn console_steps(marks: &Marks, lines: &[(usize, &str)]) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    for (number, line) in lines {
        if let Some(command) = line.strip_prefix("$ ") {
            steps.push(marks.step(*number, command));
        } else if let Some(step) = steps.last_mut() {
            step.shown.get_or_insert_default().push((*line).to_owned());
        }
    }
    steps
}

fn commands_output_and_marks_are_read() {
    let text = "a\n<!-- unseen: cd x -->\n<!-- run: ends with 40 -->\n<!-- run: 5s for 30m -->\n```console\n\
                $ soak 30m\nseen\n\n$ two\n```\n<!-- not run: long: b -->\n<!-- run: ends with 3: a -->\n<!-- run: from 1.3: a -->\n```sh\na \\\n  c\nb\n```\n";
    let steps = read(text).unwrap();
    let commands: Vec<_> = steps.iter().map(|step| step.command.as_str()).collect();
    assert_eq!(commands, ["cd x", "soak 5s", "two", "a   c", "b"]);
    assert_eq!(steps[1].shown.as_deref().unwrap(), ["seen", ""]);
    assert!(steps[2].shown.is_none());
    let codes: Vec<_> = steps.iter().map(|step| step.code).collect();
    assert_eq!(codes, [0, 0, 40, 3, 0]);
    let reasons: Vec<_> = steps.iter().map(|step| step.not_run.is_some()).collect();
    assert_eq!(reasons, [false, false, false, false, true]);
    let from: Vec<_> = steps.iter().map(|step| step.from.clone()).collect();
    assert_eq!(from, [None, None, None, Some(Version::new(1, 3, 0)), None]);
}

fn unknown_marks_and_blocks_without_a_language_are_reported() {
    let text = "<!-- not run: lazy -->\n```sh\na\n```\n<!-- run: sideways -->\n```\nb\n```\n";
    let problems = read(text).unwrap_err();
    assert_eq!(problems.lines().count(), 3, "{problems}");
    assert!(problems.contains("7: a code block") || problems.contains("6: a code block"));
}
