//! Reads files with values, e.g. `terraform.tfvars`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hcl_edit::Span;
use rehearse_hcl::eval::{EvalError, Scope, eval, fault};
use rehearse_hcl::functions::{cleaned, from_json};
use rehearse_hcl::source::{Origin, Site, Source, parse_body};
use rehearse_hcl::value::Value;

use super::VariableError;

#[derive(Clone)]
pub(super) struct RawValue {
    pub(super) value: Value,
    pub(super) site: Site,
}

pub(super) fn automatic_files(dir: &Path) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = ["terraform.tfvars", "terraform.tfvars.json"]
        .iter()
        .map(|name| dir.join(name))
        .filter(|path| path.is_file())
        .collect();
    let mut automatic: Vec<PathBuf> = std::fs::read_dir(dir)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path())
        .filter(|path| {
            path.to_string_lossy().ends_with(".auto.tfvars")
                || path.to_string_lossy().ends_with(".auto.tfvars.json")
        })
        .collect();
    automatic.sort();
    files.extend(automatic);
    files
}

pub(super) fn read_file(
    path: &Path,
    dir: &Path,
) -> Result<BTreeMap<String, RawValue>, VariableError> {
    let source = Source::read(path).map_err(|error| VariableError::Unreadable {
        path: path.to_owned(),
        message: error.to_string(),
    })?;
    if path
        .extension()
        .is_some_and(|extension| extension == "json")
    {
        return read_json(&source);
    }
    let body = parse_body(&source).map_err(EvalError::from)?;
    let origin = Origin::whole(source);
    let scope = Scope::new(None, dir);
    body.into_attributes()
        .map(|attribute| {
            let site = origin.site(attribute.key.span());
            let name = attribute.key.value().to_string();
            // A value without quotes is taken for a name, which the error would repeat.
            let value = eval(&attribute.value, &origin, &scope).map_err(|error| EvalError {
                message: format!(
                    "the value of `{name}` must be a constant, with strings in quotes"
                ),
                ..error
            })?;
            Ok((name, RawValue { value, site }))
        })
        .collect()
}

fn read_json(source: &Source) -> Result<BTreeMap<String, RawValue>, VariableError> {
    let json: serde_json::Map<String, serde_json::Value> = serde_json::from_str(&source.text)
        .map_err(|error| {
            let site = Site {
                file: source.path.clone(),
                line: error.line().max(1),
                column: error.column().max(1),
            };
            // The error message already ends with the place.
            let message = error.to_string();
            let reason = message.split(" at line ").next().unwrap_or_default();
            fault(site, reason)
        })?;
    let keys = top_keys(&source.text);
    let mut values = BTreeMap::new();
    for (name, value) in json {
        let site = source.site(keys.get(&name).copied().unwrap_or(0));
        let value = from_json(&value, &site);
        values.insert(name, RawValue { value, site });
    }
    Ok(values)
}

/// Returns the positions of the keys of an object in valid JSON. If a key occurs twice, returns the
/// last position, because the last value wins.
fn top_keys(text: &str) -> BTreeMap<String, usize> {
    let mut keys = BTreeMap::new();
    let (mut depth, mut at, bytes) = (0, 0, text.as_bytes());
    while at < bytes.len() {
        match bytes[at] {
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth -= 1,
            b'"' => {
                let start = at;
                at += 1;
                while at < bytes.len() && bytes[at] != b'"' {
                    at += if bytes[at] == b'\\' { 2 } else { 1 };
                }
                let rest = text.get(at + 1..).unwrap_or_default();
                if depth == 1
                    && rest.trim_start().starts_with(':')
                    && let Some(Ok(key)) = text.get(start..=at).map(serde_json::from_str)
                {
                    keys.insert(key, start);
                }
            }
            _ => {}
        }
        at += 1;
    }
    keys
}

/// Returns files with values that Terraform does not read automatically, e.g.
/// `terraform.tfvars.example`, with the names of the variables that each sets.
pub fn examples(dir: &Path) -> Vec<(PathBuf, BTreeSet<String>)> {
    let automatic = automatic_files(dir);
    let files = std::fs::read_dir(dir).into_iter().flatten().flatten();
    let mut paths: Vec<PathBuf> = files.map(|file| cleaned(&file.path())).collect();
    paths.sort();
    let mut examples = Vec::new();
    for path in paths {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_automatic = automatic
            .iter()
            .any(|file| file.file_name() == path.file_name());
        // Tutorials of HashiCorp have `variables.hcl.example`, which Packer reads, too.
        let has_values = name.contains("tfvars")
            || (name.contains("var") && name.contains(".hcl") && !name.contains(".pkr."));
        if has_values
            && !name.ends_with('~')
            && !is_automatic
            && let Ok(values) = read_file(&path, dir)
        {
            examples.push((path, values.into_keys().collect()));
        }
    }
    examples
}
