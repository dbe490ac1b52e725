//! Adds likely causes to an error about the input: typing mistakes, and values that were not typed at all.

use std::path::{Path, PathBuf};

use clap::{ArgAction, Command};
use nomad_harness::settings::settable_key;
use rehearse_hcl::nearest;
use rehearse_plan::lists::quoted;

use super::effect::{CommandInvocation, is_in, name_of};
use super::settings::{OptionOrigin, ProjectSettings};
use crate::commands::inject;
use crate::context::Context;
use crate::options::names::default_cluster;

/// Returns notes for a command that has not found the cluster `missing`.
pub fn for_missing_cluster(missing: &str, top: &Command, context: &Context) -> Vec<String> {
    let folders = context.root().clusters().unwrap_or_default();
    let mut names = Vec::from_iter(folders.iter().map(|folder| folder.name().to_owned()));
    names.retain(|name| name != missing);
    let is_named = missing != default_cluster();
    let mut notes = Vec::new();
    if !names.is_empty() {
        let how = if is_named {
            ""
        } else {
            ". Choose one with `--cluster NAME`"
        };
        notes.push(format!("note: existing clusters: {}{how}", quoted(&names)));
    }
    let command = &context.invocation.name;
    let for_jobs = top
        .find_subcommand("job")
        .and_then(|job| job.find_subcommand(command));
    if !is_named || context.invocation.is_typed("cluster") {
        return notes;
    }
    let role = missing.trim_end_matches(|sign: char| !sign.is_alphabetic());
    if inject::group(missing).is_some() || ["server", "client"].contains(&role) {
        notes.push("note: agents are called `server-1`, `client-2`, ...".to_owned());
    } else if for_jobs.is_some() {
        notes.push(format!("note: for a job, use `rehearse job {command} JOB`"));
    }
    notes
}

/// Returns notes for a command that has refused its input.
pub fn notes(invocation: &CommandInvocation, settings: &ProjectSettings) -> Vec<String> {
    let mut shown = settings.shown(&crate::context::variable);
    shown.retain(|setting| setting.command == invocation.name);
    let mut notes = Vec::new();
    for arg in &invocation.args {
        let option = name_of(arg);
        let is_path = arg.get_value_parser().type_id() == std::any::TypeId::of::<PathBuf>()
            || is_in("job var-file nomad-binary patterns", option);
        if invocation.is_typed(option) {
            if is_path && !is_in("report html tfvars folder", option) {
                let paths = invocation.values(option).into_iter().map(Path::new);
                // A pattern without an ending is the name of a scenario.
                let paths = paths.filter(|path| option != "patterns" || path.extension().is_some());
                notes.extend(paths.filter_map(similar_path));
            }
        } else if let Some(key) = settable_key(arg)
            && let Some(setting) = shown.iter().find(|setting| setting.key == key)
            && invocation.has_effect(option)
        {
            let may_be_cause = match setting.origin {
                OptionOrigin::File(_) => true,
                // The parser has checked the others, which are often set for a whole session.
                OptionOrigin::Environment(_) => {
                    is_path || matches!(arg.get_action(), ArgAction::Append)
                }
                OptionOrigin::Default => false,
            };
            if may_be_cause {
                notes.push(format!("note: `--{option}` is set by {}", setting.origin));
            }
        }
    }
    notes
}

/// Suggests a name for the first part of a path that does not exist.
fn similar_path(path: &Path) -> Option<String> {
    let parts = path
        .ancestors()
        .take_while(|part| !Path::new(".").join(part).exists());
    let missing = parts.last()?;
    let typed = missing
        .file_name()?
        .to_str()
        .filter(|name| !name.contains(['*', '?']))?;
    let entries = Path::new(".").join(missing.parent()?).read_dir().ok()?;
    let mut names: Vec<String> = entries
        .filter_map(|entry| entry.ok()?.file_name().into_string().ok())
        .collect();
    names.sort();
    let similar = missing.with_file_name(nearest(typed, names.iter().map(String::as_str))?);
    let (missing, similar) = (missing.display(), similar.display());
    Some(format!(
        "note: there is no `{missing}` (did you mean `{similar}`?)"
    ))
}
