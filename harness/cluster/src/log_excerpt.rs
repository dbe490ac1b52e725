//! Quotes the end of an agent's log in an error message.

use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::{AgentName, ClusterSpec};

/// How many lines of an agent's log are shown in an error.
pub(crate) const LOG_LINES: usize = 12;

/// Returns what an excerpt must hide, because an agent may quote a setting that it rejects.
pub(crate) fn secrets_in_settings(spec: &ClusterSpec) -> RunSecrets {
    let mut secrets = RunSecrets::default();
    for settings in spec.agent_settings.values().chain([&spec.set]) {
        secrets.add_settings(settings);
    }
    secrets
}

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
