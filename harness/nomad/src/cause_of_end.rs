//! Finds out from an agent's log why it ended.

use serde_json::Value;

use crate::escape;
use crate::spec::AgentName;
use crate::target::{AgentState, Target};

/// How many lines of the log are searched for the cause. Nomad may print all earlier log lines after
/// the cause.
pub const LINES_READ: usize = 400;

/// What Nomad prints at each start, after `==> `.
const START_MESSAGES: &[&str] = &[
    "Loaded configuration from",
    "No configuration",
    "Starting Nomad agent",
    "Nomad agent configuration",
    "Nomad agent started",
    "Joining cluster",
    "Join completed",
    "Config enable_syslog",
    "Caught signal",
    "Gracefully shutting down",
    "WARNING",
];

/// How many characters of a crash are quoted.
const CRASH_MAX: usize = 200;

/// Exit codes above this one mean that a signal ended the program. Its log then contains no cause.
const SIGNALS: i64 = 128;

/// Returns how an agent ended, with the cause from its log, e.g. `` `server-1` exited with code 2: panic: ... ``.
/// Returns `None` if it has not ended in this state.
pub async fn describe(
    target: &dyn Target,
    agent: &AgentName,
    state: &AgentState,
) -> Option<String> {
    let called = target.called(agent);
    let code = match *state {
        AgentState::Running | AgentState::Paused => return None,
        AgentState::Gone => return Some(format!("{called} is gone")),
        AgentState::Exited {
            oom_killed: true, ..
        } => {
            return Some(format!("{called} was killed by the kernel (out of memory)"));
        }
        AgentState::Exited { code, .. } => code,
    };
    let mut text = format!("{called} exited with code {code}");
    if (1..SIGNALS).contains(&code)
        && let Ok(log) = target.logs(agent, LINES_READ).await
        && let Some(cause) = cause(since_last_start(&log))
    {
        text.push_str(&format!(": {}", escape::words(&cause)));
    }
    Some(text)
}

/// Returns the log since the last start. Earlier errors do not matter.
pub fn since_last_start(log: &str) -> &str {
    let start = log.rfind("==> Loaded configuration from");
    &log[start.unwrap_or(0)..]
}

/// Returns the cause in one line; `None` if the log does not contain one.
pub fn cause(log: &str) -> Option<String> {
    let lines: Vec<&str> = log.lines().map(str::trim_end).collect();
    let found = crash(&lines)
        .or_else(|| printed_error(&lines))
        .or_else(|| logged_error(&lines))
        .or_else(|| single_line(&lines))?;
    Some(in_one_line(&found))
}

/// Returns the message with which an agent has refused its last start.
pub fn refusal_to_start(log: &str) -> Option<String> {
    let lines: Vec<&str> = since_last_start(log).lines().map(str::trim_end).collect();
    printed_error(&lines).map(|error| escape::words(&in_one_line(&error)).to_string())
}

fn in_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns the first line of a crash of a Go program. The following lines only say where it happened.
fn crash(lines: &[&str]) -> Option<String> {
    let line = lines
        .iter()
        .find(|line| line.starts_with("panic: ") || line.starts_with("fatal error: "))?;
    // A server that cannot apply a request prints all its bytes, with the token in them.
    let words = line.split("[]byte{").next().unwrap_or_default();
    let mut short: String = words.chars().take(CRASH_MAX).collect();
    if short.len() < line.len() {
        short.push('…');
    }
    Some(short)
}

/// Returns whether Nomad has panicked since its last start. A `fatal error` of Go may be a lack of memory or threads.
pub fn has_panicked(log: &str) -> bool {
    since_last_start(log)
        .lines()
        .any(|line| line.starts_with("panic: "))
}

/// Returns the last message that the agent printed outside of its log, with its following lines:
/// `==> Error starting agent: ...`.
fn printed_error(lines: &[&str]) -> Option<String> {
    let start = lines.iter().rposition(|line| is_printed_error(line))?;
    let first = lines[start].trim_start_matches("==> ");
    let mut text = first
        .strip_prefix("Error starting agent: ")
        .unwrap_or(first)
        .to_owned();
    for line in &lines[start + 1..] {
        if line.is_empty() || line.starts_with("==> ") || is_logged(line) {
            break;
        }
        text.push(' ');
        text.push_str(line);
    }
    Some(text)
}

fn is_printed_error(line: &str) -> bool {
    line.strip_prefix("==> ")
        .is_some_and(|text| !START_MESSAGES.iter().any(|usual| text.starts_with(usual)))
}

/// Returns the text if it is a single line. A program that cannot start prints only one.
fn single_line(lines: &[&str]) -> Option<String> {
    let mut printed = lines.iter().filter(|line| !line.is_empty());
    let first = printed.next()?;
    printed.next().is_none().then(|| (*first).to_owned())
}

/// Returns whether a line belongs to the log: it begins with a time, or is JSON.
fn is_logged(line: &str) -> bool {
    let text = line.trim_start();
    text.starts_with('{') || (text.starts_with("20") && text.contains(" ["))
}

/// Returns the last error in the log. The log may be JSON.
fn logged_error(lines: &[&str]) -> Option<String> {
    lines.iter().rev().find_map(|line| {
        if let Some((_, text)) = line.split_once("[ERROR] ") {
            return Some(text.to_owned());
        }
        let entry: Value = serde_json::from_str(line).ok()?;
        if entry["@level"] != "error" {
            return None;
        }
        let message = entry["@message"].as_str()?;
        Some(match entry["error"].as_str() {
            Some(error) => format!("{message}: {error}"),
            None => message.to_owned(),
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_is_the_message_before_the_repeated_log() {
        let log = "==> Loaded configuration from /etc/nomad.d/nomad.hcl\n==> Starting Nomad agent...\n\
            ==> Error starting agent: client setup failed: failed to initialize client: failed creating alloc \
            mounts dir: mkdir /opt/nomad/alloc_mounts: permission denied\n    \
            2026-08-12T10:00:00.000Z [INFO]  agent: detected plugin: name=raw_exec\n    \
            2026-08-12T10:00:00.000Z [ERROR] agent: error starting agent: error=\"client setup failed\"\n";
        let found = cause(log).unwrap();
        assert!(
            found.starts_with("client setup failed: failed to"),
            "{found}"
        );
        assert!(
            found.ends_with("alloc_mounts: permission denied"),
            "{found}"
        );
    }

    #[test]
    fn errors_before_the_last_start_are_ignored() {
        let start = "==> Loaded configuration from /etc/nomad.d\n==> Starting Nomad agent...\n";
        let log = format!("{start}panic: earlier\n{start}==> Error starting agent: no data_dir\n");
        assert_eq!(cause(since_last_start(&log)).unwrap(), "no data_dir");
        // If the configuration was refused, the usual first line is missing.
        let log = "==> Error loading configuration from /etc/nomad.d: no";
        assert_eq!(since_last_start(log), log);
    }

    #[test]
    fn a_cause_with_several_lines_is_joined() {
        let log = "==> Error loading configuration from /etc/nomad.d: 1 error occurred:\n\
                   \t* unexpected keys foo\n\n";
        assert_eq!(
            cause(log).unwrap(),
            "Error loading configuration from /etc/nomad.d: 1 error occurred: * unexpected keys foo"
        );
    }

    #[test]
    fn the_cause_is_found_in_each_kind_of_log() {
        for (log, expected) in [
            (
                "panic: runtime error: index out of range\n\ngoroutine 1 [running]:\nmain.main()\n",
                "panic: runtime error: index out of range",
            ),
            (
                "{\"@level\":\"error\",\"@message\":\"error starting agent\",\"error\":\"no data_dir\"}\n\
                 {\"@level\":\"info\",\"@message\":\"bye\"}\n",
                "error starting agent: no data_dir",
            ),
            (
                "==> Starting Nomad agent...\n  2026-01-01T00:00:00Z [ERROR] nomad: no space left\n",
                "nomad: no space left",
            ),
            ("sh: not found\n\n", "sh: not found"),
        ] {
            assert_eq!(cause(log).as_deref(), Some(expected));
        }
        assert_eq!(cause(" \n"), None);
        assert_eq!(cause("one\nanother\n"), None);
    }
}
