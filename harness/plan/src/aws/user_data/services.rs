//! Finds the services among the files that user data writes.

use std::collections::BTreeMap;

use super::script::WrittenFile;
use super::unit::SystemdUnit;

/// A systemd service that user data writes: a unit with its drop-in files.
pub(crate) struct SystemdService {
    pub unit: SystemdUnit,
    /// Whether a later command changes one of its files.
    pub is_edited: bool,
    is_named_nomad: bool,
}

pub(crate) fn written(files: &[WrittenFile]) -> Vec<SystemdService> {
    // A unit's own file has an empty name, so that it comes first.
    let mut units: BTreeMap<&str, (BTreeMap<&str, String>, bool)> = BTreeMap::new();
    for file in files {
        let (path, drop_in) = match file.path.rsplit_once(".service") {
            Some((path, rest))
                if rest.is_empty() || (rest.starts_with(".d/") && rest.ends_with(".conf")) =>
            {
                (path, rest)
            }
            _ => continue,
        };
        let (texts, is_edited) = units
            .entry(path.rsplit('/').next().unwrap_or(path))
            .or_default();
        *is_edited |= file.edited.is_some();
        let text = texts.entry(drop_in).or_default();
        if !file.appends {
            text.clear();
        }
        if file.expands {
            text.push_str(&file.content.replace("\\\\\n", "\\\n"));
        } else {
            text.push_str(&file.content);
        }
    }
    let services = units
        .into_iter()
        .map(|(name, (texts, is_edited))| SystemdService {
            unit: SystemdUnit::parse(texts.values().map(String::as_str)),
            is_edited,
            is_named_nomad: name == "nomad",
        });
    services.collect()
}

impl SystemdService {
    /// Returns the words of its command. Variables stay, because the script may replace them.
    pub fn command(&self) -> Vec<String> {
        let command = self.unit.last("ExecStart").unwrap_or_default();
        let words = SystemdUnit::words(&command.replace('$', "\u{1}"), &BTreeMap::new());
        // It may be the argument of `sh -c`.
        let words = words.iter().flat_map(|word| word.split_whitespace());
        words.map(|word| word.replace('\u{1}', "$")).collect()
    }

    /// A drop-in for the package's unit needs no command.
    pub fn is_agent(&self) -> bool {
        let command = self.command();
        config_paths(&command).is_some() || (self.is_named_nomad && command.is_empty())
    }
}

/// If a command is `nomad agent`, returns the values of its `-config`.
pub fn config_paths(words: &[String]) -> Option<Vec<String>> {
    let start = words
        .windows(2)
        .position(|pair| pair[0].ends_with("nomad") && pair[1] == "agent")?;
    Some(config_options(&words[start..]))
}

/// Returns the values of `-config`.
pub fn config_options(words: &[String]) -> Vec<String> {
    let mut paths = Vec::new();
    let mut options = words.iter();
    while let Some(option) = options.find(|word| word.starts_with('-')) {
        match option.trim_start_matches('-').strip_prefix("config") {
            Some("") => paths.extend(options.next().cloned()),
            Some(rest) => paths.extend(rest.strip_prefix('=').map(str::to_owned)),
            None => {}
        }
    }
    paths
}
