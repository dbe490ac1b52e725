//! Quotes the end of an agent's log in an error message.

use rehearse_nomad::spec::AgentName;

/// How many lines of an agent's log are shown in an error.
pub(crate) const LOG_LINES: usize = 12;

pub(crate) fn log_text(agent: &AgentName, log: &str) -> String {
    if log.trim().is_empty() {
        return format!("\n  `{agent}` logged nothing");
    }
    let mut text = format!("\n  last lines of `{agent}`:");
    for line in log.lines() {
        text.push_str("\n    ");
        text.push_str(line);
    }
    text
}

/// Returns the end of an agent's log.
pub(crate) fn last_text(agent: &AgentName, log: &str) -> String {
    let lines: Vec<&str> = log.lines().collect();
    let end = lines[lines.len().saturating_sub(LOG_LINES)..].join("\n");
    log_text(agent, &end)
}
