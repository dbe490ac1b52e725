//! Asks the real bash about a script's syntax. It runs nothing of the script.

use std::io::Write as _;
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use super::ShellScript;

/// macOS has version 3, which refuses scripts that work on Linux.
static HAS_BASH: LazyLock<bool> = LazyLock::new(|| {
    let asked = bash().args(["-c", "((BASH_VERSINFO >= 4))"]).output();
    asked.is_ok_and(|output| output.status.success())
});

/// Whether `bash` accepts the syntax of a script.
#[derive(Debug, PartialEq, Eq)]
pub enum BashSyntaxCheck {
    Accepted,
    /// The line from 1, and the message of bash.
    Refused(usize, String),
    /// There is no bash here, or it only warns.
    Unknown,
}

fn bash() -> Command {
    let mut command = Command::new("bash");
    command
        .env_remove("BASH_ENV")
        .env_remove("SHELLOPTS")
        .env("LC_ALL", "C");
    command
}

impl BashSyntaxCheck {
    pub fn of(script: &str) -> Self {
        ask(script).unwrap_or(Self::Unknown)
    }
}

fn ask(script: &str) -> Option<BashSyntaxCheck> {
    if !*HAS_BASH {
        return None;
    }
    // The shell never reads what follows `exit`, such as an archive.
    let script = &script[..ShellScript::shared(script).end.unwrap_or(script.len())];
    // With `-n`, a script cannot switch on `extglob` itself.
    let mut child = bash()
        .args(["-O", "extglob", "-n"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .ok()?;
    let mut input = child.stdin.take()?;
    let output = std::thread::scope(|scope| {
        // It stops reading at the first mistake.
        scope.spawn(move || drop(input.write_all(script.as_bytes())));
        child.wait_with_output().ok()
    })?;
    // After a mistake inside `[[ ]]`, its exit code is 0.
    if output.stderr.is_empty() {
        return output.status.success().then_some(BashSyntaxCheck::Accepted);
    }
    let said = String::from_utf8_lossy(&output.stderr);
    let error = said.lines().find(|line| !line.contains(": warning: "))?;
    let (line, message) = error.split_once("line ")?.1.split_once(": ")?;
    Some(BashSyntaxCheck::Refused(
        line.parse().ok()?,
        message.to_owned(),
    ))
}
