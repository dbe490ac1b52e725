//! The words of scripts and files that have an effect. Search these, and never the text as it is written.

use super::{ShellScript, is_in_name, is_shell_script};

/// How many scripts that write scripts are followed.
const DEPTH_MAX: usize = 3;

/// The words of scripts and files that have an effect: one line for each command, without quotes, and one for each line
/// of a file. There are no comments and no messages, and one space is between two words.
#[derive(Clone, Default)]
pub struct ScriptWords {
    all: String,
    installing: String,
}

impl ScriptWords {
    /// Includes the script's here-documents.
    pub fn of_script(text: &str) -> Self {
        let mut words = Self::default();
        words.add_script(text, 0);
        words
    }

    /// Reads a file of any kind, such as a unit, a configuration, or a script with `#!`.
    pub fn of_file(text: &str) -> Self {
        let mut words = Self::default();
        words.add_file(text, 0);
        words
    }

    pub fn as_str(&self) -> &str {
        &self.all
    }

    /// Returns the lines without what commands only remove, query or hold.
    pub fn installing(&self) -> &str {
        &self.installing
    }

    pub fn lines(&self) -> std::str::Lines<'_> {
        self.all.lines()
    }

    /// Returns whether one of these texts is there, also as a part of a word.
    pub fn mention(&self, parts: &[&str]) -> bool {
        parts.iter().any(|part| self.all.contains(part))
    }

    /// Like [`ScriptWords::mention`], but only in the lines that name a topic.
    pub fn mention_with(&self, topic: &str, parts: &[&str]) -> bool {
        self.lines()
            .any(|line| line.contains(topic) && parts.iter().any(|part| line.contains(part)))
    }

    /// Returns whether one of these names is there with one or two dashes, also in the value of a variable. The end of
    /// `nomad-servers` or `${name}-servers` is no option.
    pub fn have_option(&self, names: &[&str]) -> bool {
        let mut words = self.all.split(|c| !is_in_name(c) && !"-.})>".contains(c));
        words.any(|word| {
            word.starts_with('-') && names.contains(&word.trim_matches(['-', '}', ')']))
        })
    }

    fn add_script(&mut self, text: &str, depth: usize) {
        let script = ShellScript::shared(text);
        for pipeline in &script.pipelines {
            if pipeline.has_no_effect() {
                continue;
            }
            for command in &pipeline.commands {
                let start = if pipeline.context.is_awaited {
                    "while "
                } else {
                    ""
                };
                let mut end = String::new();
                for word in &command.redirected {
                    end.extend([" < ", word]);
                }
                if let Some(output) = &command.output {
                    end.extend([" > ", &output.path]);
                }
                push_line(&mut self.all, &format!("{start}{}{end}", command.line()));
                if let Some(line) = command.installing_line() {
                    push_line(&mut self.installing, &(line + &end));
                }
                if let Some(document) = &command.document {
                    self.add_file(&document.content, depth + 1);
                }
            }
        }
        for values in &script.loop_values {
            self.add_line(&format!("for {values}"));
        }
        if let Some((line, _)) = script.mistake {
            self.add_lines(text.lines().skip(line - 1));
        }
    }

    fn add_file(&mut self, text: &str, depth: usize) {
        if is_shell_script(text) && depth < DEPTH_MAX {
            self.add_script(text, depth);
        } else {
            self.add_lines(text.lines());
        }
    }

    fn add_lines<'a>(&mut self, lines: impl Iterator<Item = &'a str>) {
        let mut whole = String::new();
        for line in lines.map(without_comment).filter(|line| !line.is_empty()) {
            whole.extend([line.trim_end_matches('\\'), " "]);
            if !line.ends_with('\\') {
                self.add_line(&std::mem::take(&mut whole));
            }
        }
        self.add_line(&whole);
    }

    fn add_line(&mut self, line: &str) {
        push_line(&mut self.all, line);
        push_line(&mut self.installing, line);
    }
}

fn push_line(text: &mut String, line: &str) {
    let words = Vec::from_iter(line.split_whitespace());
    if !words.is_empty() {
        text.extend([&words.join(" "), "\n"]);
    }
}

impl FromIterator<Self> for ScriptWords {
    fn from_iter<T: IntoIterator<Item = Self>>(parts: T) -> Self {
        let (all, installing) = parts
            .into_iter()
            .map(|words| (words.all, words.installing))
            .unzip();
        Self { all, installing }
    }
}

/// Removes a comment of HCL, YAML or systemd.
pub fn without_comment(line: &str) -> &str {
    let (line, mut is_quoted, mut previous) = (line.trim(), false, ' ');
    for (at, sign) in line.char_indices() {
        let is_mark = sign == '#' || line[at..].starts_with("//") || (at, sign) == (0, ';');
        if is_mark && !is_quoted && previous.is_whitespace() {
            return &line[..at];
        }
        is_quoted ^= sign == '"' && previous != '\\';
        previous = sign;
    }
    line
}
