//! Reads a unit as systemd does (systemd.syntax(7), systemd.service(5)).

use std::collections::BTreeMap;

use regex::{Captures, regex};

/// An empty value does not reset these lists.
const DEPENDENCIES: [&str; 6] = [
    "After",
    "Before",
    "BindsTo",
    "Requires",
    "Requisite",
    "Wants",
];

/// The settings of a systemd unit, with its drop-in files applied.
#[derive(Clone, Debug, Default)]
pub struct SystemdUnit {
    values: BTreeMap<String, Vec<String>>,
    /// The keys that systemd ignores, because they are not in their sections.
    misplaced: Vec<String>,
}

impl SystemdUnit {
    /// Reads the unit's file, and then its drop-in files.
    pub fn parse<'a>(files: impl IntoIterator<Item = &'a str>) -> Self {
        let mut unit = Self::default();
        for text in files {
            let mut section = String::new();
            for line in joined_lines(text) {
                if let Some(name) = line.strip_prefix('[') {
                    section = name.trim_end_matches(']').to_owned();
                } else if let Some((key, value)) = line.split_once('=') {
                    unit.set(&section, key.trim(), value.trim());
                }
            }
        }
        unit
    }

    fn set(&mut self, section: &str, key: &str, value: &str) {
        if section != section_of(key) {
            self.misplaced.push(key.to_owned());
            return;
        }
        let values = self.values.entry(key.to_owned()).or_default();
        if DEPENDENCIES.contains(&key) || section == "Install" {
            values.extend(value.split_whitespace().map(str::to_owned));
        } else if value.is_empty() {
            values.clear();
        } else {
            values.push(value.to_owned());
        }
    }

    /// Returns all values of a key. A list of units has one for each unit.
    pub fn all(&self, key: &str) -> &[String] {
        self.values.get(key).map_or(&[], Vec::as_slice)
    }

    /// Returns the value of a key that has only one.
    pub fn last(&self, key: &str) -> Option<&str> {
        self.all(key).last().map(String::as_str)
    }

    /// Returns the words of all values of a key.
    pub fn items(&self, key: &str) -> impl Iterator<Item = &str> + use<'_> {
        self.all(key).iter().flat_map(|all| all.split_whitespace())
    }

    /// Returns the keys that `[Service]` sets.
    pub fn service_keys(&self) -> impl Iterator<Item = &str> {
        let set = self.values.iter().filter(|(_, values)| !values.is_empty());
        set.map(|(key, _)| key.as_str())
            .filter(|key| section_of(key) == "Service")
    }

    /// Returns whether a file has this key outside its section.
    pub fn is_misplaced(&self, key: &str) -> bool {
        self.misplaced.iter().any(|name| name == key)
    }

    /// Returns the variables of its commands. `read` returns the text of a file.
    pub fn environment<'a>(
        &self,
        read: impl Fn(&str) -> Option<&'a str>,
    ) -> BTreeMap<String, String> {
        let mut pairs = Vec::new();
        for line in self.all("Environment") {
            pairs.extend(split(line).unwrap_or_default());
        }
        for path in self.all("EnvironmentFile") {
            pairs.extend(joined_lines(
                read(path.trim_start_matches('-')).unwrap_or_default(),
            ));
        }
        let mut variables = BTreeMap::new();
        for (name, value) in pairs.iter().filter_map(|pair| pair.split_once('=')) {
            // systemd ignores `export NAME=VALUE`.
            if !name.trim().contains(' ') {
                variables.insert(name.trim().to_owned(), unquoted(value.trim()).to_owned());
            }
        }
        variables
    }

    /// Splits a command: `$NAME` becomes several words, and `${NAME}` stays in its word. With an open quote, there are
    /// no words.
    pub fn words(command: &str, environment: &BTreeMap<String, String>) -> Vec<String> {
        let variable = regex!(r"\$\{(\w+)\}");
        let value = |name: &str| environment.get(name).map_or("", String::as_str);
        let mut words = Vec::new();
        for word in split(command.trim_start_matches(['-', '+', '!'])).unwrap_or_default() {
            match word.strip_prefix('$') {
                Some(name) if !name.starts_with(['{', '$']) => {
                    words.extend(split(value(name)).unwrap_or_default())
                }
                _ => words.push(
                    variable
                        .replace_all(&word, |found: &Captures<'_>| value(&found[1]))
                        .replace("$$", "$"),
                ),
            }
        }
        words
    }
}

/// Only knows the keys of `[Unit]` and `[Install]` that decide whether a service starts.
fn section_of(key: &str) -> &'static str {
    if DEPENDENCIES.contains(&key) || key.starts_with("Condition") || key.starts_with("Assert") {
        "Unit"
    } else if ["WantedBy", "RequiredBy"].contains(&key) {
        "Install"
    } else {
        "Service"
    }
}

/// Returns the lines without comments. A backslash continues a line, also across comments.
fn joined_lines(text: &str) -> Vec<String> {
    let (mut lines, mut open) = (Vec::new(), String::new());
    for line in rehearse_hcl::without_mark(text).lines().chain([""]) {
        if line.trim_start().starts_with(['#', ';']) {
            continue;
        }
        match line.strip_suffix('\\') {
            Some(start) => open = open + start + " ",
            None => lines.push((std::mem::take(&mut open) + line).trim().to_owned()),
        }
    }
    lines
}

/// Unlike in a shell, `#` begins no comment.
fn split(text: &str) -> Option<Vec<String>> {
    let words = shlex::split(&text.replace('#', "\0"))?;
    Some(words.iter().map(|word| word.replace('\0', "#")).collect())
}

fn unquoted(value: &str) -> &str {
    let inside = |quote: char| value.strip_prefix(quote)?.strip_suffix(quote);
    inside('"').or(inside('\'')).unwrap_or(value)
}
