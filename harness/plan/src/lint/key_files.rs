//! Checks who can read the secret keys that a boot script writes.
//!
//! The script is not run, but read from top to bottom. This supports `umask`; files written with `>`,
//! `tee`, `curl`, `wget` and `aws s3 cp`; `cp` and `mv` of known files; `chmod` and `install`. The last
//! command for a file wins. If only the shell knows a mode or file, it is never reported.

use std::collections::BTreeMap;

use regex::regex;
use rehearse_shell::{Pipeline, ShellCommand};

use super::commands;
use crate::aws::UserData;

/// The bit of a file's mode that allows all users to read it.
const READ_BIT: u32 = 0o004;
/// The bit of a folder's mode that allows all users to enter it.
const ENTER_BIT: u32 = 0o001;

/// Folders that other users cannot enter on any distribution.
const CLOSED_FOLDERS: [&str; 2] = ["/root/", "/var/lib/private/"];

/// Who can read a file, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Access {
    /// Written by a part of the user data that is not a script. If it has no mode, later commands decide.
    Unspecified,
    Owner,
    Everybody(String),
}

/// Returns a message for each secret that all users can read.
pub(super) fn readable(user_data: &UserData) -> Vec<String> {
    let mut reader = ScriptReader {
        closed_folders: CLOSED_FOLDERS.map(str::to_owned).into(),
        ..ScriptReader::default()
    };
    for file in user_data.files.iter().filter(|file| is_secret(&file.path)) {
        let mode = file.mode.as_deref().and_then(octal);
        let access = mode.map_or(Access::Unspecified, access_of_mode);
        reader.files.insert(file.path.clone(), access);
    }
    for script in commands::all_scripts(user_data) {
        reader.inherits_restriction = reader.restricts_reading;
        for pipeline in &script.pipelines {
            reader.pipeline(pipeline);
        }
    }
    let closed = reader.closed_folders;
    let mut messages = Vec::new();
    for (path, access) in reader.files {
        if closed.iter().any(|folder| path.starts_with(folder)) {
            continue;
        }
        match access {
            Access::Everybody(how) => messages.push(format!("all users can read `{path}`: {how}")),
            Access::Unspecified if !reader.restricts_reading => {
                messages.push(format!("`{path}` is created so that all users can read it"));
            }
            Access::Unspecified | Access::Owner => {}
        }
    }
    messages
}

#[derive(Default)]
struct ScriptReader {
    files: BTreeMap<String, Access>,
    /// Whether `umask` prevents others from reading files that are written from now on.
    restricts_reading: bool,
    /// The same at the end of the previous script, which may have started this one.
    inherits_restriction: bool,
    /// Folders that others cannot enter. Each ends with a slash.
    closed_folders: Vec<String>,
}

impl ScriptReader {
    fn pipeline(&mut self, pipeline: &Pipeline) {
        self.restricts_reading = pipeline
            .context
            .umask
            .map_or(self.inherits_restriction, |mask| mask & READ_BIT != 0);
        for command in &pipeline.commands {
            for output in command.outputs() {
                self.write(&output.path);
            }
            if !command.prints() {
                self.command(command);
            }
        }
    }

    fn write(&mut self, path: &str) {
        // An existing file keeps its mode.
        let kept = matches!(
            self.files.get(path),
            Some(Access::Owner | Access::Everybody(_))
        );
        if is_secret(path) && !kept {
            let access = if self.restricts_reading {
                Access::Owner
            } else {
                Access::Everybody("neither `umask` nor `chmod` restricts it".to_owned())
            };
            self.files.insert(path.to_owned(), access);
        }
    }

    fn command(&mut self, command: &ShellCommand) {
        let words: Vec<&str> = command.words.iter().map(String::as_str).collect();
        if let Some(at) = words.iter().position(|word| *word == "chmod") {
            self.chmod(&words[at + 1..]);
        } else if words.first() == Some(&"install") {
            self.install(command);
        } else if words.first() == Some(&"mkdir") {
            self.folders(command);
        } else if ["cp", "mv"].contains(words.first().unwrap_or(&"")) {
            self.copy(&words);
        } else if let Some(path) = command.download().or(copied_from_s3(&words)) {
            self.write(path);
        } else {
            // A function in the script, e.g. `place FILE MODE`.
            for pair in words.windows(2).filter(|pair| is_secret(pair[0])) {
                if let Some(mode) = octal(pair[1]) {
                    self.files.insert(pair[0].to_owned(), access_of_mode(mode));
                }
            }
        }
    }

    fn chmod(&mut self, words: &[&str]) {
        let recursive = words
            .iter()
            .any(|word| ["-R", "--recursive"].contains(word));
        let mut words = words.iter().filter(|word| !is_option(word));
        let Some(mode) = words.next() else { return };
        for target in words {
            // A shell variable may be any of the files.
            let is_variable = target.starts_with(['$', '{']) && !target.contains('/');
            let Some(access) = access_after("chmod", mode) else {
                return;
            };
            if is_secret(target) && !target.contains('*') && !is_variable {
                self.files.retain(|path, _| !is_same(path, target));
                self.files.insert((*target).to_owned(), access.clone());
            }
            let folder = format!("{}/", target.trim_end_matches('/'));
            for (path, known) in &mut self.files {
                if (recursive && path.starts_with(&folder)) || matches(target, path) {
                    *known = access.clone();
                } else if is_variable && access == Access::Owner {
                    *known = Access::Owner;
                }
            }
            match octal(mode).map(|mode| mode & ENTER_BIT == 0) {
                Some(true) => self.closed_folders.push(folder),
                Some(false) => self.closed_folders.retain(|closed| *closed != folder),
                None => {}
            }
        }
    }

    fn install(&mut self, command: &ShellCommand) {
        let mode = command.option('m', "--mode");
        if command.has(&["-d", "--directory"]) {
            return self.folders(command);
        }
        let Some(target) = command.operands().last() else {
            return;
        };
        let usual = Access::Everybody("`install` without `-m` makes it 0755".to_owned());
        let access = mode.map_or(Some(usual), |mode| access_after("install -m", mode));
        if let Some(access) = access.filter(|_| is_secret(target)) {
            self.files.insert(target.to_owned(), access);
        }
    }

    /// Processes `cp` and `mv`. The file keeps its mode, except that `umask` applies to copies. Unknown
    /// files are ignored.
    fn copy(&mut self, words: &[&str]) {
        let keeps_mode = words
            .iter()
            .any(|word| ["mv", "-p", "-a", "--preserve"].contains(word));
        let is_restricted = self.restricts_reading && !keeps_mode;
        let paths: Vec<&&str> = words[1..].iter().filter(|word| !is_option(word)).collect();
        let [from, to] = paths.as_slice() else { return };
        let name = from.rsplit('/').next().unwrap_or(from);
        let to = match to.strip_suffix('/') {
            Some(folder) => format!("{folder}/{name}"),
            None => (**to).to_owned(),
        };
        if let Some(access) = self.files.get(**from).cloned()
            && is_secret(&to)
        {
            let access = if is_restricted { Access::Owner } else { access };
            self.files.insert(to, access);
        }
    }

    /// Records folders that others cannot enter. They also protect their content.
    fn folders(&mut self, command: &ShellCommand) {
        let mode = command.option('m', "--mode").and_then(octal);
        if mode.is_some_and(|mode| mode & ENTER_BIT == 0) {
            for folder in command.operands().filter(|word| word.contains('/')) {
                self.closed_folders
                    .push(format!("{}/", folder.trim_end_matches('/')));
            }
        }
    }
}

fn is_secret(path: &str) -> bool {
    // Folders and names of files that are meant to be public.
    let public_path =
        regex!(r"^/etc/apt/|/keyrings?/|/rpm-gpg/|/doc/|(?:^|[-_./])pub(?:lic)?[-_.]");
    // Names of files that contain a secret.
    let secret_name = regex!(
        r"(?:^|[-_.])key\.pem$|\.key$|(?:^|[-_.])(?:token(?:\.(?:txt|json|env|hcl))?$|(?:licen[cs]e|gossip)(?:[-_.]|$))"
    );
    let name = path.rsplit('/').next().unwrap_or(path);
    secret_name.is_match(name) && !public_path.is_match(path)
}

fn copied_from_s3<'w>(words: &[&'w str]) -> Option<&'w str> {
    let at = words.iter().position(|word| word.starts_with("s3://"))?;
    if !words[..at].ends_with(&["s3", "cp"]) {
        return None;
    }
    words.get(at + 1).copied()
}

fn is_option(word: &str) -> bool {
    word.starts_with('-')
}

/// Returns whether two paths may be the same file. One of them may be relative.
fn is_same(path: &str, other: &str) -> bool {
    ends_with_path(path, other) || ends_with_path(other, path)
}

fn ends_with_path(long: &str, short: &str) -> bool {
    long.strip_suffix(short)
        .is_some_and(|rest| rest.is_empty() || rest.ends_with('/'))
}

/// Returns whether a shell pattern matches a path. A relative pattern matches in any folder.
fn matches(pattern: &str, path: &str) -> bool {
    if !pattern.contains('*') {
        return is_same(pattern, path);
    }
    let (folder, name) = pattern.rsplit_once('/').unwrap_or(("", pattern));
    let (in_folder, of_path) = path.rsplit_once('/').unwrap_or(("", path));
    let (begin, end) = name.split_once('*').unwrap_or((name, ""));
    (folder.is_empty() || folder == in_folder)
        && of_path.starts_with(begin)
        && of_path.ends_with(end.rsplit('*').next().unwrap_or(end))
}

fn octal(text: &str) -> Option<u32> {
    let digits = regex!(r"^[0-7]{3,4}$").find(text.trim())?;
    u32::from_str_radix(digits.as_str(), 8).ok()
}

fn access_of_mode(mode: u32) -> Access {
    if mode & READ_BIT == 0 {
        Access::Owner
    } else {
        Access::Everybody(format!("its mode is {mode:04o}"))
    }
}

/// Returns `None` if a command with this mode does not change whether others can read a file.
fn access_after(command: &str, mode: &str) -> Option<Access> {
    Some(match octal(mode) {
        Some(mode) => access_of_mode(mode),
        None if symbolic_mode(mode)? => Access::Everybody(format!("`{command} {mode}`")),
        None => Access::Owner,
    })
}

/// Returns whether a symbolic mode allows others to read (`true`) or prevents it (`false`); `None` if
/// it does neither.
fn symbolic_mode(mode: &str) -> Option<bool> {
    let mut others_can_read = None;
    for clause in mode.split(',') {
        let (who, operator, what) = clause
            .find(['+', '-', '='])
            .map(|at| (&clause[..at], &clause[at..=at], &clause[at + 1..]))?;
        let others = who.is_empty() || who.contains(['o', 'a']);
        let reads = what.contains('r');
        match operator {
            "+" if others && reads => others_can_read = Some(true),
            "-" if others && reads => others_can_read = Some(false),
            "=" if others => others_can_read = Some(reads),
            _ => {}
        }
    }
    others_can_read
}

#[cfg(test)]
mod tests {
    use rehearse_hcl::source::Site;

    use super::*;

    fn messages(script: &str) -> Vec<String> {
        readable(&UserData {
            text: None,
            written: None,
            run: Some(format!("#!/bin/bash\n{script}\n")),
            sent: None,
            sha1: None,
            unknown: Vec::new(),
            is_refused: false,
            stood_in: None,
            files: Vec::new(),
            unread: Vec::new(),
            site: Site::start_of(std::path::Path::new("boot.sh")),
        })
    }

    #[test]
    fn secrets_that_everybody_can_read_are_reported() {
        for script in [
            "fetch /key > tls/key.pem",
            "fetch /key | tee /etc/nomad.d/agent-key.pem > /dev/null",
            "echo \"$TOKEN\" >> /srv/token",
            "fetch > /root/key.pem\nchmod 755 /root",
            "fetch > /root/key.pem\nmv /root/key.pem /n/key.pem",
            "fetch > /etc/nomad.d/license.hclic",
            "umask 077\nfetch > /n/key.pem\nchmod 644 /n/key.pem",
            "umask 077\nfetch > /n/key.pem\nchmod a+r /n/*.pem",
            "(umask 077; fetch > /n/cert.pem)\nfetch > /n/key.pem",
            "fetch > /n/key.pem\numask 077",
            "chmod 644 /n/tls/*-key.pem /n/server-key.pem",
            "install -m 0644 key.pem /n/key.pem",
            "install -o nomad /tmp/x /n/agent.key",
            "place /n/key.pem 0644 root < /tmp/x",
            "chmod -R 755 /n && fetch > /n/key.pem",
            "fetch > /n/key.pem; chmod \\\n  0644 /n/key.pem",
            "curl -fsS -o /n/key.pem https://vault/key",
            "sudo curl --output=/n/agent-key.pem https://vault/key",
            "persist wget -q -O \"/n/key.pem\" https://vault/key",
            "aws s3 cp s3://bucket/key.pem /n/key.pem",
            "umask 077\nfetch > /tmp/key.pem\nchmod 0644 /tmp/key.pem\ncp -p /tmp/key.pem /n/; rm /tmp/key.pem; chmod 600 /tmp/key.pem",
        ] {
            assert_eq!(
                messages(script).len(),
                1,
                "{script}: {:?}",
                messages(script)
            );
        }
    }

    #[test]
    fn restricted_secrets_and_public_files_are_not_reported() {
        for script in [
            "umask 077\nfetch > tls/key.pem",
            "(umask 077; fetch > tls/key.pem)",
            "umask 0027 && fetch > tls/key.pem",
            "fetch > tls/key.pem\nchmod 0600 /n/tls/key.pem",
            "fetch > /n/key.pem && chown nomad /n/key.pem && sudo chmod 640 /n/key.pem",
            "install -m 0600 /dev/null /n/key.pem\nfetch > /n/key.pem",
            "fetch > /n/tls/key.pem\nchmod go-rwx /n/tls/*",
            "fetch > /n/tls/key.pem\nchmod -R 600 /n/tls",
            "fetch > /n/tls/key.pem\nfor f in /n/tls/*; do chmod 600 \"$f\"; done",
            "fetch > /n/tls/key.pem\nfind /n -name '*key.pem' -exec chmod 600 {} +",
            "install -d -m 0700 /n/tls\nfetch > /n/tls/key.pem",
            "mkdir -p -m 700 /n/tls\nfetch > /n/tls/key.pem",
            "fetch > /root/key.pem",
            "fetch > /var/lib/private/nomad/key.pem",
            "chmod \"$mode\" /n/key.pem",
            "place /n/cert.pem 0644 root < /tmp/x",
            "fetch > /n/cert.pem\ncurl x > /etc/apt/keyrings/docker.key\ncat y > /n/public.key",
            "apt-get install -y gossip.key",
            "# fetch > /n/key.pem",
            "umask 077\ncurl -o /n/key.pem https://vault/key",
            "curl -o /n/key.pem https://vault/key && chmod 0600 /n/key.pem",
            "curl -o /n/cert.pem https://vault/cert; curl https://vault/key.pem",
            "install -m 0600 /dev/null /w/key.pem\ncurl -o /w/key.pem https://vault/key\nmv /w/key.pem /n/key.pem",
            "cp /elsewhere/key.pem /n/key.pem",
        ] {
            assert_eq!(messages(script), [""; 0], "{script}");
        }
    }
}
