//! Adds likely causes to an error about the input: typing mistakes, and values that were not typed at all.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgAction, Command};
use nomad_harness::grammar::nearest;
use nomad_harness::settings::key_of;

use super::effect::{Invocation, is_in, name_of};
use super::settings::{Origin, Settings};

/// Words of Nomad and Terraform, each with ours.
const SYNONYMS: [(&str, &str); 3] = [("validate", "check"), ("list", "ls"), ("destroy", "down")];
/// Commands that only `nomad` has.
const OF_NOMAD: &str = "acl agent-info alloc deployment eval monitor namespace node operator plugin scaling server service system var volume";
/// Word processors and web pages put these in the place of `--`.
pub const LONG_DASHES: [char; 2] = ['–', '—'];

/// Adds tips to an error of the parser.
pub fn with_tips(mut error: clap::Error, mut command: &Command, words: &[OsString]) -> clap::Error {
    let mut tips = Vec::new();
    let words = words.iter().filter_map(|word| word.to_str());
    for word in words.take_while(|word| *word != "--") {
        command = command.find_subcommand(word).unwrap_or(command);
        let typed = word.split('=').next().unwrap_or_default();
        let options = command.get_arguments().filter_map(clap::Arg::get_long);
        if let Some(name) = typed.strip_prefix('-').or(typed.strip_prefix(LONG_DASHES))
            && name.len() > 2
            && !name.starts_with('-')
            && let Some(option) = nearest(name, options)
        {
            tips.push(format!("write two plain dashes: '--{option}'").into());
        }
    }
    let context = |kind| error.get(kind).map(ToString::to_string).unwrap_or_default();
    let (value, option) = (
        context(ContextKind::InvalidValue),
        context(ContextKind::InvalidArg),
    );
    for arg in command.get_arguments() {
        if let Some(name) = arg.get_env()
            && std::env::var(name).as_ref() == Ok(&value)
            && option.split(' ').next() == Some(&format!("--{}", name_of(arg)))
        {
            tips.push(format!("this is the value of ${}", name.display()).into());
        }
    }
    if error.kind() == ErrorKind::InvalidSubcommand {
        let typed = context(ContextKind::InvalidSubcommand);
        error.remove(ContextKind::SuggestedSubcommand);
        let synonym = SYNONYMS.iter().find(|(theirs, _)| *theirs == typed);
        // `lever` stops live machines, so a typo must never lead to it.
        let names = command
            .get_subcommands()
            .map(Command::get_name)
            .filter(|name| *name != "lever");
        if command.get_name() == "rehearse" && is_in(OF_NOMAD, &typed) {
            tips = vec![format!("this is a command of Nomad: 'rehearse proxy -- nomad {typed} ...', or see 'rehearse status'").into()];
        } else if let Some(name) = nearest(synonym.map_or(&typed, |(_, ours)| ours), names) {
            let name = ContextValue::String(name.to_owned());
            error.insert(ContextKind::SuggestedSubcommand, name);
        }
    }
    if let Some(tip) = tip_for_habit(command.get_name(), error.kind(), &option) {
        error.remove(ContextKind::SuggestedArg);
        tips = vec![tip.into()];
    }
    if !tips.is_empty() {
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips));
    }
    error
}

/// For what people know from kind and Docker.
fn tip_for_habit(command: &str, error: ErrorKind, argument: &str) -> Option<String> {
    match (command, error) {
        ("up" | "down" | "status", ErrorKind::UnknownArgument) if argument == "--name" => Some(
            format!("the cluster's name is an argument: 'rehearse {command} NAME'"),
        ),
        ("exec", ErrorKind::UnknownArgument | ErrorKind::MissingRequiredArgument) => {
            Some("put '--' before the command: 'rehearse exec client-1 -- ls -l'".to_owned())
        }
        _ => None,
    }
}

/// Returns notes for a command that has refused its input.
pub fn notes(invocation: &Invocation, settings: &Settings) -> Vec<String> {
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
        } else if let Some(key) = key_of(arg)
            && let Some(setting) = shown.iter().find(|setting| setting.key == key)
            && invocation.has_effect(option)
        {
            let may_be_cause = match setting.origin {
                Origin::File(_) => true,
                // The parser has checked the others, which are often set for a whole session.
                Origin::Environment(_) => is_path || matches!(arg.get_action(), ArgAction::Append),
                Origin::Default => false,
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
