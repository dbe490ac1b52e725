//! Finds the programs, users and files that the user data needs, but that are missing in the container.

use std::sync::LazyLock;

use regex::Regex;

/// The messages that bash and `sh` print for a missing program. With `sudo`, the shim starts it with `exec`.
static MISSING_PROGRAM: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:^|: )(?<bash>[\w./+-]+): command not found|^\S+: (?:line )?\d+: (?:exec: )?(?<sh>[\w./+-]+): not found$")
        .expect("a valid pattern")
});

/// Returns the missing program that a line of the output names.
pub(super) fn program(line: &str) -> Option<String> {
    let found = MISSING_PROGRAM.captures(line)?;
    let name = found.name("bash").or(found.name("sh"))?;
    Some(name.as_str().to_owned())
}

/// The messages that programs print for a missing user, group or file.
static MISSING_USER_OR_FILE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"invalid (?:user|group|spec): '?(?<user>[\w.:-]+)'?$|(?<file>[\w.+-]*/[\w./+-]+)'?: No such file or directory$")
        .expect("a valid pattern")
});

/// Returns the missing user, group or file that a line of the output names.
pub(super) fn user_or_file(line: &str) -> Option<String> {
    let found = MISSING_USER_OR_FILE.captures(line)?;
    let name = found.name("user").or(found.name("file"))?;
    Some(name.as_str().to_owned())
}

#[cfg(test)]
mod tests {
    use super::program;

    #[test]
    fn a_program_that_sudo_cannot_start_is_missing() {
        let line = "/rehearse/shims/sudo: 41: exec: /opt/nomad/bin/run-nomad: not found";
        assert_eq!(program(line).as_deref(), Some("/opt/nomad/bin/run-nomad"));
    }
}
