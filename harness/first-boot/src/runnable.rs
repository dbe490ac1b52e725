//! Prepares user data for the container: scripts in the order in which the machine runs them.

use rehearse_plan::aws::parts::{Part, parts};
use rehearse_plan::aws::{Setup, steps};

/// Folders of the kernel, and the copies that `boot.sh` makes of them. The container must not change the kernel, and
/// has no network interface.
const KERNEL: &[(&str, &str)] = &[
    ("/proc/sys/", "/rehearse/kernel/"),
    ("/sys/kernel/mm/", "/rehearse/memory/"),
    ("/sys/class/net/", "/rehearse/interfaces/"),
];

/// Replaces `~` at the start of a destination with the home folder of the user who signs in.
const AT_HOME: &str = "case $to in '~'*) to=${HOME:-/root}${to#?} ;; esac\n";

/// A script in the container, with the options of its shell and the source of each line.
pub(super) struct Runnable {
    pub(super) name: String,
    pub(super) flags: String,
    /// The original text.
    pub(super) text: String,
    /// For each line, the line of the user data, from 1; 0 if it does not come from there.
    pub(super) lines: Vec<usize>,
}

impl Runnable {
    fn new(number: usize, text: String, lines: Vec<usize>, once: bool) -> Self {
        let first = text.lines().next().unwrap_or_default();
        let mut words = first.trim_start_matches("#!").split_whitespace();
        let mut program = words.next().unwrap_or_default();
        if program.ends_with("/env") {
            program = words.next().unwrap_or_default();
        }
        let kind = match program.rsplit('/').next().unwrap_or_default() {
            "bash" => "bash",
            "sh" | "dash" => "sh",
            _ => "other",
        };
        let once = if once { ".once" } else { "" };
        Self {
            name: format!("{number:03}{once}.{kind}"),
            flags: words.collect::<Vec<_>>().join(" "),
            text,
            lines,
        }
    }

    /// Converts a line of the script, from 1, to a line of the user data. Also returns its text.
    pub(super) fn place(&self, line: usize) -> (usize, String) {
        let at = line.saturating_sub(1);
        let text = self.text.lines().nth(at).unwrap_or_default();
        let place = self.lines.get(at).filter(|line| **line > 0);
        (place.copied().unwrap_or(line), text.trim().to_owned())
    }

    /// Returns the text that runs in the container.
    pub(super) fn here(&self) -> String {
        let text = here(&self.text);
        // `sh` has no file that it reads first. It ignores the line `#!`, so all other lines keep their numbers.
        let needs_ulimit = self.name.ends_with(".sh") && text.contains("ulimit ");
        match text.split_once('\n').filter(|_| needs_ulimit) {
            Some((_, rest)) => format!(". /rehearse/ulimit.sh\n{rest}"),
            None => text,
        }
    }
}

/// Converts a text for a real machine to one for the container.
pub(super) fn here(text: &str) -> String {
    let replace = |text: String, (real, copy): &(&str, &str)| text.replace(real, copy);
    KERNEL.iter().fold(text.to_owned(), replace)
}

/// Converts output of the container to that of a real machine.
pub(super) fn there(text: &str) -> String {
    let replace = |text: String, (real, copy): &(&str, &str)| text.replace(copy, real);
    KERNEL.iter().fold(text.to_owned(), replace)
}

/// Files that the script copies. In the container, they are in a folder with this number.
pub(super) struct Put {
    pub(super) number: usize,
    pub(super) files: Vec<(String, String)>,
}

/// All scripts of a machine in the right order, and their files.
#[derive(Default)]
pub(super) struct Program {
    pub(super) scripts: Vec<Runnable>,
    pub(super) files: Vec<Put>,
}

impl Program {
    /// Combines the steps that create the machine's image, files from provisioners, user data, and
    /// scripts from provisioners.
    pub(super) fn new(image: &[Setup], user_data: &str, own: &[Setup]) -> Self {
        let mut all = Self::default();
        image.iter().for_each(|one| all.set_up(one));
        let is_script = |one: &&Setup| matches!(one, Setup::Script(_));
        own.iter()
            .filter(|one| !is_script(one))
            .for_each(|one| all.set_up(one));
        for step in steps(user_data) {
            let number = all.scripts.len();
            all.scripts
                .push(Runnable::new(number, step.text, step.lines, false));
        }
        own.iter().filter(is_script).for_each(|one| all.set_up(one));
        all
    }

    /// Returns the script with this file name.
    pub(super) fn script(&self, name: &str) -> Option<&Runnable> {
        self.scripts.iter().find(|script| script.name == name)
    }

    fn set_up(&mut self, setup: &Setup) {
        let number = self.scripts.len();
        let place = format!("/rehearse/put/{number}");
        let quoted = |text: &str| format!("'{}'", text.replace('\'', "'\\''"));
        let script = match setup {
            Setup::Script(text) => text.clone(),
            Setup::File { name, text, to } => {
                let files = vec![(name.clone(), text.clone())];
                self.files.push(Put { number, files });
                let (to, from) = (quoted(to), quoted(&format!("{place}/{name}")));
                format!(
                    "#!/bin/sh\nto={to}\n{AT_HOME}case $to in */) mkdir -p \"$to\" ;; *) mkdir -p \"$(dirname \"$to\")\" ;; esac\ncp {from} \"$to\"\n"
                )
            }
            Setup::Files { files, to } => {
                let files = files.clone();
                self.files.push(Put { number, files });
                let to = quoted(to);
                format!("#!/bin/sh\nto={to}\n{AT_HOME}mkdir -p \"$to\"\ncp -r {place}/. \"$to\"\n")
            }
        };
        // Provisioners do not run again when the user data changes.
        let script = match script.starts_with("#!") {
            true => script,
            false => format!("#!/bin/bash\n{script}"),
        };
        self.scripts
            .push(Runnable::new(number, script, Vec::new(), true));
    }
}

/// Returns the parts of user data that are not run, with the reason.
pub(super) fn unread(user_data: &str) -> Vec<String> {
    let mut unread = Vec::new();
    for (part, _) in parts(user_data) {
        match part {
            Part::CloudConfig(config) => {
                let keys = config.unread.iter();
                unread.extend(keys.map(|key| format!("`{key}` of `#cloud-config`")));
            }
            Part::Unread(what) | Part::Ignored(what) => unread.push(what),
            Part::Script(_) | Part::Hook(_) => {}
        }
    }
    unread
}

/// Returns why no part of user data can be run; `None` if at least one can.
#[must_use]
pub fn nothing_to_run(user_data: &str) -> Option<String> {
    let unread = unread(user_data);
    let why = if unread.is_empty() {
        "it is empty".to_owned()
    } else {
        unread.join(", ")
    };
    steps(user_data).is_empty().then_some(why)
}

/// Returns whether user data seems to install Nomad or to create its user.
#[must_use]
pub fn installs_nomad(user_data: &str) -> bool {
    let installs = [
        "install",
        "useradd",
        "adduser",
        "unzip",
        "download",
        "releases.",
    ];
    let lines = user_data.lines().map(str::trim_start);
    let mut lines = lines.filter(|line| !line.starts_with('#') && line.contains("nomad"));
    lines.any(|line| installs.iter().any(|word| line.contains(word)))
}

/// Returns problems that the container cannot show, because it contains things that the real machine
/// may not have yet.
pub(super) fn notes(user_data: &str) -> Vec<String> {
    let of_part = |(part, _)| match part {
        Part::CloudConfig(config) => config.owners_too_early(),
        _ => Vec::new(),
    };
    parts(user_data).into_iter().flat_map(of_part).collect()
}
