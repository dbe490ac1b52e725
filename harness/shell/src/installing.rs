//! Tells commands that may install something from those that only remove, query or hold it.

use super::{Command, file_name};

/// Programs that neither install nor run what their arguments name.
const ONLY_NAMING: &[&str] = &[
    "[",
    "[[",
    "apt-cache",
    "apt-mark",
    "dpkg-query",
    "egrep",
    "fgrep",
    "grep",
    "killall",
    "ls",
    "pgrep",
    "pkill",
    "repoquery",
    "rm",
    "rmdir",
    "stat",
    "test",
    "type",
    "unlink",
    "which",
];
const MANAGERS: &[&str] = &["apt", "apt-get", "dnf", "pip", "pip3", "snap", "yum"];
const INSTALLING_VERBS: &[&str] = &["install", "localinstall", "reinstall", "update", "upgrade"];
const NAMING_VERBS: &[&str] = &[
    "autopurge",
    "autoremove",
    "changelog",
    "check-update",
    "depends",
    "deplist",
    "erase",
    "help",
    "info",
    "list",
    "mark",
    "policy",
    "provides",
    "purge",
    "rdepends",
    "remove",
    "repoquery",
    "search",
    "show",
    "uninstall",
    "versionlock",
    "whatprovides",
];
const DRY_RUNS: &[&str] = &[
    "-s",
    "--assume-no",
    "--assumeno",
    "--dry-run",
    "--just-print",
    "--no-act",
    "--print-uris",
    "--simulate",
];

impl Command {
    /// Returns whether it only removes, queries or holds what it names.
    pub fn only_names(&self) -> bool {
        match self.program() {
            "command" if self.words.get(1).is_some_and(|word| word == "-v") => true,
            "dpkg" => !self.has_flag('i') && !self.has(&["--install", "--unpack"]),
            "rpm" => self.has_flag('e') || self.has_flag('q') || self.has(&["--erase", "--query"]),
            program if ONLY_NAMING.contains(&program) => true,
            _ => {
                let mut before_install = self
                    .manager_words()
                    .take_while(|word| !INSTALLING_VERBS.contains(word));
                before_install.any(|word| NAMING_VERBS.contains(&word))
                    || self.manager_words().any(|word| DRY_RUNS.contains(&word))
            }
        }
    }

    /// Like [`Self::line`], without the packages that it excludes or removes; `None` if it installs nothing.
    pub fn installing_line(&self) -> Option<String> {
        let only_asks = self.runs(&["curl"]) && (self.has_flag('I') || self.has(&["--head"]))
            || self.runs(&["wget"]) && self.has(&["--spider"]);
        if only_asks || self.only_names() {
            return None;
        }
        if !self.runs(MANAGERS) {
            return Some(self.line());
        }
        let (mut kept, mut words) = (self.prefix.clone(), self.words.iter());
        while let Some(word) = words.next() {
            match word.as_str() {
                "-x" | "--exclude" | "swap" => {
                    words.next();
                }
                // `apt-get install NAME-` removes it.
                _ if word.starts_with("--exclude=") || word.ends_with('-') => {}
                _ => kept.push(word.clone()),
            }
        }
        Some(kept.join(" "))
    }

    /// Returns the words from the name of a package manager on. Another program may run it, as in `retry 3 apt-get`.
    fn manager_words(&self) -> impl Iterator<Item = &str> {
        let words = self.words.iter().map(String::as_str);
        words.skip_while(|word| word.contains("://") || !MANAGERS.contains(&file_name(word)))
    }
}
