//! Parses a configuration file of an agent, in HCL or JSON, into settings with dotted keys.

use rehearse_hcl::functions::from_json;
use rehearse_hcl::source::{Site, Source, SyntaxError};
use rehearse_hcl::value::{Unknown, Value, Why};
use rehearse_jobspec::config::hcl;
use serde_json::Value as Json;

use super::{AgentConfigEntry, ParsedFile};

/// Parses a file as the agent does. It is HCL 1, which has no expressions and allows quoted keys, or
/// JSON. The file name does not matter.
pub(super) fn parse_file(source: &Source) -> Result<ParsedFile, SyntaxError> {
    let invalid = |line, column, message| SyntaxError {
        site: Site {
            column,
            ..Site::line_of(&source.path, line)
        },
        message,
    };
    let mut content = ParsedFile {
        path: source.path.display().to_string(),
        ..ParsedFile::default()
    };
    if source.text.trim_start().starts_with('{') {
        let json = serde_json::from_str(&source.text)
            .map_err(|why| invalid(why.line().max(1), why.column().max(1), why.to_string()))?;
        add_json_settings(&json, source, ("", 1), &mut content);
    } else {
        let block = hcl::parse(&source.text)
            .map_err(|error| invalid(error.at.line, error.at.column, error.problem))?;
        add_block_settings(&block, source, "", &mut content);
    }
    Ok(content)
}

/// Adds all keys of a block. Keys in nested blocks have paths: `plugin.raw_exec.config.enabled`.
fn add_block_settings(block: &hcl::Block, source: &Source, prefix: &str, content: &mut ParsedFile) {
    for item in &block.items {
        let key = format!("{prefix}{}", item.key);
        let site = Site::line_of(&source.path, item.at.line);
        match &item.value {
            hcl::Value::Block(inner) if inner.items.is_empty() => content.empty.push((key, site)),
            hcl::Value::Block(inner) => {
                add_block_settings(inner, source, &format!("{key}."), content)
            }
            value => {
                let value = convert_value(value, &site);
                content.settings.push(AgentConfigEntry { key, value, site });
            }
        }
    }
}

/// If the machine's shell fills in the value, returns it as it is written.
pub(super) fn as_written(unknown: &Unknown) -> Option<&str> {
    unknown.causes.iter().find_map(|cause| match &cause.why {
        Why::AtBoot(written) => Some(written.as_str()),
        _ => None,
    })
}

/// Converts a value. Text that the shell of the boot script replaces is unknown.
fn convert_value(value: &hcl::Value, site: &Site) -> Value {
    match value {
        hcl::Value::Text(text) if text.contains("${") => {
            let what = format!("`{text}` is filled in when the machine boots");
            Value::Unknown(Unknown::of(Why::AtBoot(text.clone()), what, site.clone()))
        }
        hcl::Value::Text(text) => Value::string(text),
        hcl::Value::Bool(value) => Value::Bool(*value),
        hcl::Value::Number(number) => from_json(&Json::from(*number), site),
        hcl::Value::List(values) => Value::Tuple(
            values
                .iter()
                .map(|value| convert_value(value, site))
                .collect(),
        ),
        hcl::Value::Block(block) => {
            let items = block.items.iter();
            let members = items.map(|item| (item.key.clone(), convert_value(&item.value, site)));
            Value::Object(members.collect())
        }
    }
}

/// Adds all keys of an object. A list of objects counts as several blocks. The JSON parser returns no
/// places, so a key's line is the first one that contains it, starting at the line of its parent.
fn add_json_settings(
    json: &serde_json::Map<String, Json>,
    source: &Source,
    (prefix, from): (&str, usize),
    content: &mut ParsedFile,
) {
    for (name, value) in json {
        let quoted = format!("\"{name}\"");
        let mut lines = source.text.lines().enumerate().skip(from - 1);
        let line = lines.find(|(_, line)| line.contains(&quoted));
        let line = line.map_or(from, |(index, _)| index + 1);
        let key = format!("{prefix}{name}");
        let blocks: Option<Vec<_>> = match value {
            Json::Object(inner) => Some(vec![inner]),
            Json::Array(inner) if !inner.is_empty() => inner.iter().map(Json::as_object).collect(),
            _ => None,
        };
        let site = Site::line_of(&source.path, line);
        let Some(blocks) = blocks else {
            let value = from_json(value, &site);
            content.settings.push(AgentConfigEntry { key, value, site });
            continue;
        };
        for block in blocks {
            if block.is_empty() {
                content.empty.push((key.clone(), site.clone()));
            }
            add_json_settings(block, source, (&format!("{key}."), line), content);
        }
    }
}
