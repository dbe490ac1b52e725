//! Finds the programs, users and files that the user data needs, but that are missing in the container.

use std::sync::LazyLock;

use regex::{Regex, regex};

/// Returns the missing program that a line of the output names.
pub(super) fn program(line: &str) -> Option<String> {
    // The messages that bash and `sh` print for a missing program. With `sudo`, the shim starts it with `exec`.
    let missing_program = regex!(
        r"(?:^|: )(?<bash>[\w./+-]+): (?:command|interpreter) not found|^\S+: (?:line )?\d+: (?:exec: )?(?<sh>[\w./+-]+): not found$"
    );
    let found = missing_program.captures(line)?;
    let name = found.name("bash").or(found.name("sh"))?;
    Some(name.as_str().to_owned())
}

/// Returns the missing user, group or file that a line of the output names.
pub(super) fn user_or_file(line: &str) -> Option<String> {
    // The messages that programs print for a missing user, group or file.
    let missing_user_or_file = regex!(
        r"invalid (?:user|group|spec):? ['‘]?(?<user>[\w.:-]+)['’]?$|(?<file>[\w.+-]*/[\w./+-]+)'?: No such file or directory$"
    );
    let found = missing_user_or_file.captures(line)?;
    let name = found.name("user").or(found.name("file"))?.as_str();
    // No machine has these files.
    (!name.starts_with("/rehearse/")).then(|| name.to_owned())
}

/// Why a program that only works on files has failed.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum FileCommandError {
    /// This user, group or file does not exist.
    Missing(String),
    /// More files on the machine would not help.
    Other,
}

static FILE_ERROR: LazyLock<Regex> = LazyLock::new(|| {
    let programs = "cat|chgrp|chmod|chown|cp|groupadd|install|ln|mkdir|mv|rm|sed|tee|touch|useradd";
    Regex::new(&format!(r"^(?:(?:/\S*/)?(?<program>{programs})|/rehearse/parts/\S+): |^Try '(?:/\S*/)?(?<misused>{programs}) --help'"))
        .expect("a valid pattern")
});

/// Returns what a message says, if it comes from the shell or from such a program in this command.
pub(super) fn file_error(message: &str, command: &str) -> Option<FileCommandError> {
    let of_any_machine = regex!(
        r"nomad.* exists|Is a directory|omitting directory|are the same file|-e expression|--help'"
    );
    let found = FILE_ERROR.captures(message)?;
    let message = message
        .replace(['‘', '’'], "'")
        .replace("Not a directory", "No such file or directory");
    let missing = user_or_file(&message);
    if let Some(start) = message.strip_suffix(": Permission denied")
        && found.name("program").is_none()
    {
        let is_started = command.starts_with(start.rsplit(' ').next()?);
        return is_started.then_some(FileCommandError::Other);
    }
    // The message may be that of an earlier command, whose failure the script expects.
    let subject = match found.name("program").or(found.name("misused")) {
        Some(program) => program.as_str(),
        None => missing.as_ref()?.rsplit('/').next()?,
    };
    if !command.contains(subject) {
        return None;
    }
    match missing {
        Some(name) => Some(FileCommandError::Missing(name)),
        None => of_any_machine
            .is_match(&message)
            .then_some(FileCommandError::Other),
    }
}

#[cfg(test)]
mod tests {
    use super::{FileCommandError, file_error, program};

    #[test]
    fn an_error_about_a_file_counts_only_for_its_own_command() {
        let message = "mkdir: cannot create directory ‘/srv/a/b’: No such file or directory";
        let missing = FileCommandError::Missing("/srv/a/b".to_owned());
        assert_eq!(file_error(message, "mkdir $DIR"), Some(missing));
        assert_eq!(file_error(message, "pgrep nomad"), None);
        let message = "/usr/bin/ln: failed to create symbolic link '/nomad': File exists";
        assert_eq!(
            file_error(message, "ln -s /b /nomad"),
            Some(FileCommandError::Other)
        );
        let message =
            "/rehearse/parts/00.bash: line 9: /dev/tcp/localhost/4646: Connection refused";
        assert_eq!(file_error(message, ": > /dev/tcp/localhost/4646"), None);
    }

    #[test]
    fn a_program_that_sudo_cannot_start_is_missing() {
        let line = "/rehearse/shims/sudo: 41: exec: /opt/nomad/bin/run-nomad: not found";
        assert_eq!(program(line).as_deref(), Some("/opt/nomad/bin/run-nomad"));
    }
}
