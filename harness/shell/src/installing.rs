//! Tells commands that may install something from those that only remove, query or hold it.

use super::ShellCommand;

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
const MANAGERS: &[&str] = &[
    "apt", "apt-get", "dnf", "dpkg", "pip", "pip3", "rpm", "snap", "yum",
];
const INSTALLING_VERBS: &[&str] = &[
    "dist-upgrade",
    "distro-sync",
    "downgrade",
    "full-upgrade",
    "groupinstall",
    "in",
    "install",
    "localinstall",
    "refresh",
    "reinstall",
    "swap",
    "update",
    "upgrade",
];
/// With one of these, such a verb changes nothing.
const DRY_RUNS: &[&str] = &[
    "--assume-no",
    "--assumeno",
    "--dry-run",
    "--just-print",
    "--no-act",
    "--print-uris",
    "--simulate",
];
/// These take such a verb as their argument, as in `dnf mark install`.
const OUTER_VERBS: &[&str] = &["help", "mark"];
/// With one of these, it needs the internet, but adds no package.
const ONLY_FETCHING: &[&str] = &["--download-only", "--downloadonly", "--only-upgrade"];

/// `-s` of apt may stand among other short options, but the `s` of `-tstable` is part of a value.
fn is_dry_run(word: &str) -> bool {
    let has_simulate =
        |flags: &str| flags.contains('s') && flags.chars().all(|flag| "fmqsuVy".contains(flag));
    DRY_RUNS.contains(&word) || word.strip_prefix('-').is_some_and(has_simulate)
}

impl ShellCommand {
    /// Returns whether it only removes, queries or holds what it names.
    pub fn only_names(&self) -> bool {
        let program = self.program();
        let is_lookup = program == "command" && self.words.get(1).is_some_and(|word| word == "-v");
        if ONLY_NAMING.contains(&program) || is_lookup {
            return true;
        }
        let Some((manager, arguments)) = self.package_manager() else {
            return false;
        };
        let has_any = |words: &[&str]| arguments.iter().any(|word| words.contains(&&**word));
        let installs = match manager {
            "dpkg" => self.has_flag('i') || has_any(&["--install", "--unpack"]),
            "rpm" => {
                let has_mode = ['i', 'U', 'F'].iter().any(|mode| self.has_flag(*mode));
                has_mode && !self.has_flag('q') && !has_any(&["--query"])
                    || has_any(&["--install", "--upgrade", "--freshen"])
            }
            _ => {
                let mut words = arguments.iter().map(String::as_str);
                let verb = words
                    .find(|word| INSTALLING_VERBS.contains(word) || OUTER_VERBS.contains(word));
                verb.is_some_and(|verb| INSTALLING_VERBS.contains(&verb))
                    && !arguments.iter().any(|word| is_dry_run(word))
            }
        };
        !installs
    }

    /// Like [`Self::line`], without the packages that it excludes or removes; `None` if it installs nothing.
    pub fn installing_line(&self) -> Option<String> {
        let only_asks = self.runs(&["curl"]) && (self.has_flag('I') || self.has(&["--head"]))
            || self.runs(&["wget"]) && self.has(&["--spider"]);
        if only_asks || self.has(ONLY_FETCHING) || self.only_names() {
            return None;
        }
        if self.package_manager().is_none() {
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

    /// Returns the package manager that it runs, with its arguments. Another program may run it, as in `retry 3 apt-get`.
    fn package_manager(&self) -> Option<(&str, &[String])> {
        self.words.iter().enumerate().find_map(|(at, word)| {
            // `/etc/apt` is no program.
            let name = word.rsplit("bin/").next()?;
            MANAGERS
                .contains(&name)
                .then(|| (name, &self.words[at + 1..]))
        })
    }
}
