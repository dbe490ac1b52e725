//! Gives files to the command `nomad` of each version.

use std::collections::BTreeMap;

use rehearse_jobspec::config::hcl::{self, Block, Value};
use rehearse_jobspec::config::values::settings_of;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::lists::joined;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Role;
use semver::Version;

use super::{Forecast, one_line};
use crate::step::inputs::{StepInputs, UserAgentConfig};
use crate::step::{StepContext, StepError};

impl UserAgentConfig {
    /// Returns the content of the files that can be parsed. Nomad itself reports the others.
    pub(super) fn config(&self) -> Block {
        let mut config = Block { items: Vec::new() };
        for (_, text) in &self.files {
            let text = rehearse_hcl::without_mark(text);
            if let Ok(Value::Block(block)) = serde_json::from_str(text)
                .map(|json| hcl::from_json(&json))
                .or_else(|_| hcl::parse(text).map(Value::Block))
            {
                config.merge(block);
            }
        }
        config
    }

    /// Returns the keys that the files set.
    pub fn keys(&self) -> Vec<String> {
        settings_of(&self.config()).into_keys().collect()
    }

    /// Returns the settings by which a server admits and completes jobs, as for `--set`. None is an address or a secret.
    pub fn settings_for_jobs(&self) -> BTreeMap<String, String> {
        let config = self.config();
        let mut keys = Vec::from(
            ["default_priority", "max_priority", "max_source_size"]
                .map(|name| format!("server.job_{name}")),
        );
        for identity in [
            "vault.default_identity",
            "consul.service_identity",
            "consul.task_identity",
        ] {
            keys.extend(["aud", "env", "file", "ttl"].map(|name| format!("{identity}.{name}")));
        }
        keys.retain(|_| config.get("server").is_some());
        keys.into_iter()
            .filter_map(|key| Some((key.clone(), expression(config.get(&key)?)?)))
            .collect()
    }
}

/// Returns the name and the configuration of each of the user's agents. Files win over the inventory of `--like`, because
/// they may have the changes for the upgrade already.
pub(super) fn configurations<'i>(
    inputs: &'i StepInputs,
    found: &mut Forecast,
) -> Vec<(&'i str, Block)> {
    let files = &inputs.agent_files;
    let Some(original) = inputs.twin_of.as_ref().filter(|_| files.is_empty()) else {
        let named = files
            .iter()
            .map(|agent| (agent.name.as_str(), agent.config()));
        return named.collect();
    };

    let mut all = Vec::new();
    for (role, settings) in original.configurations() {
        let name = match role {
            Role::Server => "inventory:servers",
            Role::Client => "inventory:clients",
        };
        if let Value::Block(config) = hcl::from_json(&settings) {
            all.push((name, config));
        }
    }
    if !all.is_empty() {
        let source = &original.source;
        let text = format!(
            "the agents' settings in `{source}` were checked against Nomad's upgrade guide"
        );
        found.add(RunFindingKind::Note, text);
    }
    all
}

fn expression(value: &Value) -> Option<String> {
    Some(match value {
        Value::Text(text) => serde_json::json!(text).to_string(),
        Value::Number(number) => number.to_string(),
        Value::Bool(flag) => flag.to_string(),
        Value::List(items) => format!("[{}]", joined(items.iter().filter_map(expression))),
        Value::Block(_) => return None,
    })
}

/// Returns whether a version loads a snapshot; `None` if that cannot be tried here.
pub(super) async fn loads(
    context: &StepContext<'_>,
    is_next: bool,
    snapshot: &[u8],
) -> Option<bool> {
    // It prints the whole state.
    let script = "nomad operator snapshot state /snapshot >/dev/null 2>&1";
    let files = [("/snapshot".to_owned(), snapshot.to_vec())];
    let output = context
        .target
        .local()
        .ok()?
        .run_alone(is_next, script, &files)
        .await;
    let code = output.ok()?.code;
    // Higher codes come from the shell, e.g. after a lack of memory.
    (code <= 2).then_some(code == 0)
}

pub(super) async fn compare(
    context: &StepContext<'_>,
    new: &Version,
    found: &mut Forecast,
) -> Result<(), StepError> {
    let all = &context.inputs.agent_files;
    if all.is_empty() {
        found.add(
            RunFindingKind::NotTested,
            format!(
                "your agents' files (`--agent-config` or {})",
                UserOption::From
            ),
        );
    }
    for agent @ UserAgentConfig { name, .. } in all {
        let old = refusal(context, false, agent).await?;
        let (kind, text) = match refusal(context, true, agent).await? {
            None => (
                RunFindingKind::Note,
                format!("`nomad config validate` of {new} accepts `{name}`"),
            ),
            Some(why) if old.as_ref() == Some(&why) => (
                RunFindingKind::Doubt,
                format!(
                    "the configuration of `{name}` was not tested, because both versions reject it here: {why}"
                ),
            ),
            Some(why) => (
                RunFindingKind::Problem,
                format!("Nomad {new} rejects the configuration of `{name}`: {why}"),
            ),
        };
        found.about_machines(kind, &[name], text);
    }
    Ok(())
}

async fn refusal(
    context: &StepContext<'_>,
    is_next: bool,
    agent: &UserAgentConfig,
) -> Result<Option<String>, StepError> {
    let files =
        agent.files.iter().enumerate().map(|(number, (_, text))| {
            (format!("/files/{number:05}.hcl"), text.clone().into_bytes())
        });
    let files: Vec<_> = files.collect();
    let output = context
        .target
        .local()?
        .run_alone(is_next, "nomad config validate /files/*", &files)
        .await?;
    let lines: Vec<&str> = output
        .text
        .lines()
        .filter(|line| !line.starts_with("WARNING") && *line != "Configuration is invalid")
        .collect();
    let text = files.iter().zip(&agent.files).fold(
        one_line(&lines.join("\n")),
        |text, ((here, _), (path, _))| text.replace(here, path),
    );
    Ok((output.code != 0).then_some(text))
}
