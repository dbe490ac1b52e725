//! Adds tips to the parser's errors. They follow from the commands, their options and the faults. No tip is better than
//! a wrong one, so the parser's own guesses are dropped.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command};
use rehearse_nomad::escape;
use rehearse_nomad::secrets::MASK;
use rehearse_scenario::fault::Fault;

use super::effect::name_of;
use super::help;

/// Word processors and web pages put these in the place of `--`.
pub const LONG_DASHES: [char; 2] = ['–', '—'];

/// `words` begins with the name of the program.
pub fn with_tips(mut error: clap::Error, top: &Command, words: &[OsString]) -> clap::Error {
    let words = Vec::from_iter(words.iter().map(|word| word.to_string_lossy()));
    let words = Vec::from_iter(words.iter().map(|word| &**word));
    let kind = error.kind();
    let (known, rest) = words.split_at(known_words(top, &words, kind));
    let (path, command) = chosen_command(top, known);
    let mut tips = Vec::new();
    if let Some(word) = rest.first() {
        let mut usage = command.clone().render_usage();
        if kind == ErrorKind::InvalidSubcommand {
            tips = for_subcommand(&path, command, rest);
            usage = format!("{}\n\n{}", usage.ansi(), help::overview(command).ansi()).into();
        } else {
            // The parser would quote only `-d` of `-detach`.
            let whole = ContextValue::String(escape::line(without_value(word)));
            error.insert(ContextKind::InvalidArg, whole);
            // `-tail` of Nomad takes no value, but `--tail` would take the next word.
            let corrected = format!("--{}", word.trim_start_matches('-'));
            let corrected = [known, &[corrected.as_str()], &rest[1..]].concat();
            if error_of(top, &corrected) != Some(ErrorKind::ValueValidation) {
                tips.extend(for_option(&path, command, word));
            }
        }
        error.insert(ContextKind::Usage, ContextValue::StyledStr(usage));
        error.remove(ContextKind::Suggested);
        error.remove(ContextKind::SuggestedArg);
        error.remove(ContextKind::SuggestedSubcommand);
    }
    // These were taken for values.
    for word in known.iter().take_while(|word| **word != "--") {
        if !word.starts_with("--") {
            tips.extend(for_option(&path, command, word));
        }
    }
    if lacks_separator(top, command, &words) {
        tips = vec!["put '--' before the command that is to run".to_owned()];
    }
    error.remove(ContextKind::SuggestedValue);
    tips.extend(for_value(&error));
    tips.extend(for_variable(&error, command));
    // A text that is no pair may be the secret alone.
    let option = error.get(ContextKind::InvalidArg).map(ToString::to_string);
    if kind == ErrorKind::ValueValidation && option.is_some_and(|it| it.ends_with("=VALUE>")) {
        error.insert(
            ContextKind::InvalidValue,
            ContextValue::String(MASK.to_owned()),
        );
    }
    if !tips.is_empty() {
        let tips = tips.into_iter().map(Into::into).collect();
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips));
    }
    error
}

fn error_of(command: &Command, words: &[&str]) -> Option<ErrorKind> {
    Some(command.clone().try_get_matches_from(words).err()?.kind())
}

fn is_unknown_word(kind: ErrorKind) -> bool {
    [ErrorKind::InvalidSubcommand, ErrorKind::UnknownArgument].contains(&kind)
}

/// Returns how many words come before the first that the parser does not know.
fn known_words(top: &Command, words: &[&str], kind: ErrorKind) -> usize {
    if !is_unknown_word(kind) {
        return words.len();
    }
    let lengths = Vec::from_iter(1..=words.len());
    lengths.partition_point(|length| error_of(top, &words[..*length]) != Some(kind))
}

/// Returns the innermost command that these words name, with its full name.
fn chosen_command<'c>(top: &'c Command, words: &[&str]) -> (String, &'c Command) {
    let (mut path, mut command) = (top.get_name().to_owned(), top);
    for word in words.iter().skip(1) {
        if let Some(inner) = help::subcommands(command).find(|inner| inner.get_name() == *word) {
            (path, command) = (format!("{path} {word}"), inner);
        }
    }
    (path, command)
}

/// `rest` begins with the unknown word.
fn for_subcommand(path: &str, command: &Command, rest: &[&str]) -> Vec<String> {
    let typed = rest[0];
    let mut tips = Vec::new();
    for group in help::subcommands(command) {
        let name = group.get_name();
        if name == "inject" && Fault::named(typed).is_some() {
            tips.push(format!("this is a fault: '{path} {name} {typed} AGENT'"));
        }
        let Some(nested) = group.find_subcommand(typed) else {
            continue;
        };
        // The arguments must fit, too: `create cluster` does not mean `pki create`.
        let operands = rest.iter().take_while(|word| !word.starts_with('-'));
        if !error_of(nested, &Vec::from_iter(operands.copied())).is_some_and(is_unknown_word) {
            tips.push(format!("'{path} {name} {typed}': {}", help::about(nested)));
        }
    }
    // `lever` stops live machines, so a typo must never lead to it.
    let names = help::subcommands(command).map(Command::get_name);
    if tips.is_empty()
        && let Some(name) = mistyped(typed, names.filter(|name| *name != "lever"))
    {
        tips.push(format!("a similar subcommand exists: '{name}'"));
    }
    tips
}

/// The value may be a secret.
fn without_value(word: &str) -> &str {
    word.split_once('=').map_or(word, |(name, _)| name)
}

fn for_option(path: &str, command: &Command, word: &str) -> Option<String> {
    let typed = without_value(word);
    let name = typed.trim_start_matches(|sign| sign == '-' || LONG_DASHES.contains(&sign));
    if name == typed || name.len() < 2 {
        return None;
    }
    let shown = command.get_arguments().filter(|arg| !arg.is_hide_set());
    let options = Vec::from_iter(shown.filter_map(Arg::get_long));
    match mistyped(name, options.into_iter()) {
        // It is after `--`.
        Some(option) if typed.strip_prefix("--") == Some(option) => None,
        Some(option) if option == name => Some(format!("write two plain dashes: '--{option}'")),
        Some(option) => Some(format!("a similar argument exists: '--{option}'")),
        None => {
            let first = command
                .get_positionals()
                .next()?
                .get_value_names()?
                .first()?;
            let tip = format!("this is an argument, not an option: '{path} {first}'");
            first.eq_ignore_ascii_case(name).then_some(tip)
        }
    }
}

fn for_value(error: &clap::Error) -> Option<String> {
    let typed = error.get(ContextKind::InvalidValue)?.to_string();
    let ContextValue::Strings(valid) = error.get(ContextKind::ValidValue)? else {
        return None;
    };
    let value = mistyped(&typed, valid.iter().map(String::as_str))?;
    Some(format!("a similar value exists: '{value}'"))
}

/// Returns the name that differs by one key, or by two if it is long. This is stricter than the suggestions for
/// files, because an unknown word here is often a correct one of another program: `cp` is no typo of `up`.
fn mistyped<'n>(typed: &str, names: impl Iterator<Item = &'n str>) -> Option<&'n str> {
    let typed = typed.to_lowercase();
    let mut names = Vec::from_iter(names);
    // `stat` is the beginning of `status`, rather than a typo of `start`.
    if names.iter().any(|name| name.starts_with(&typed)) {
        names.retain(|name| name.starts_with(&typed));
    }
    let (distance, name) = names
        .into_iter()
        .filter(|name| name.chars().next() == typed.chars().next())
        .map(|name| (strsim::osa_distance(&typed, name), name))
        .min()?;
    let allowed = if typed.len() < 8 { 1 } else { 2 };
    (distance <= allowed).then_some(name)
}

/// Returns whether the command needs `--`, and nothing else is wrong.
fn lacks_separator(top: &Command, command: &Command, words: &[&str]) -> bool {
    const POSITIONS_MAX: usize = 10;
    let mut positionals = command.get_positionals();
    if words.contains(&"--") || !positionals.any(|arg| arg.is_last_set() && arg.is_required_set()) {
        return false;
    }
    (1..words.len().min(POSITIONS_MAX)).any(|at| {
        let (own, other) = words.split_at(at);
        !other[0].starts_with('-') && error_of(top, &[own, &["--"], other].concat()).is_none()
    })
}

/// Names the environment variable that an invalid value comes from.
fn for_variable(error: &clap::Error, command: &Command) -> Option<String> {
    let value = error.get(ContextKind::InvalidValue)?.to_string();
    let option = error.get(ContextKind::InvalidArg)?.to_string();
    let option = option.split(' ').next()?.strip_prefix("--")?;
    let arg = command.get_arguments().find(|arg| name_of(arg) == option)?;
    let name = arg.get_env()?;
    (std::env::var(name) == Ok(value)).then(|| format!("this is the value of ${}", name.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const OF_NOMAD_JOB: &str = "action allocs deployments dispatch eval history init inspect periodic plan promote \
                                restart revert run scale scaling-events start status stop tag validate";

    fn message(line: &str) -> String {
        let words = ["rehearse"].into_iter().chain(line.split(' '));
        let words = Vec::from_iter(words.map(OsString::from));
        let mut top = help::command();
        let error = top.try_get_matches_from_mut(&words).expect_err(line);
        let error = with_tips(error, &top, &words);
        assert_eq!(error.exit_code(), 2, "{line}");
        error.to_string()
    }

    #[test]
    fn every_fault_and_nested_command_is_found_from_the_top_level() {
        let top = help::command();
        let mut words = Vec::from_iter(Fault::all().map(|fault| ("inject", fault.name())));
        for group in help::subcommands(&top) {
            let nested = help::subcommands(group);
            words.extend(nested.map(|nested| (group.get_name(), nested.get_name())));
        }
        words.retain(|(_, word)| top.find_subcommand(word).is_none());
        assert!(words.contains(&("job", "test")));
        for (group, word) in words {
            let text = message(word);
            assert!(
                text.contains(&format!("'rehearse {group} {word}")),
                "{text}"
            );
            assert!(!text.contains("similar"), "{text}");
        }
    }

    #[test]
    fn every_other_subcommand_of_nomad_job_leads_to_the_proxy() {
        let top = help::command();
        let job = top.find_subcommand("job").unwrap();
        let words = OF_NOMAD_JOB.split(' ');
        for word in words.filter(|word| job.find_subcommand(word).is_none()) {
            let text = message(&format!("job {word} web"));
            assert!(text.contains("rehearse proxy -- nomad job "), "{text}");
            assert!(
                text.contains("  check ") && !text.contains("tip:"),
                "{text}"
            );
        }
    }

    #[test]
    fn a_command_of_another_program_gets_the_list_and_no_guess() {
        for line in [
            "init",
            "cp a b",
            "tls ca",
            "create cluster",
            "alloc status",
            "level",
            "stat",
        ] {
            let text = message(line);
            assert!(
                text.contains("Get started") && !text.contains("tip:"),
                "{text}"
            );
        }
    }

    #[test]
    fn an_option_of_another_program_is_quoted_whole_and_gets_no_guess() {
        for (line, word) in [
            ("up --wait 60s", "--wait"),
            ("exec -it client-1 -- true", "-it"),
            ("exec -it client-1 sh", "-it"),
            ("job run a.hcl -detach", "-detach"),
            ("logs -q -filter a", "-filter"),
            ("job logs -tail web", "-tail"),
            ("status -token=canary", "-token"),
        ] {
            let text = message(line);
            assert!(text.contains(&format!("argument '{word}' found")), "{text}");
            for wrong in ["tip:", "canary"] {
                assert!(!text.contains(wrong), "{text}");
            }
        }
    }

    #[test]
    fn the_opposite_of_a_fault_is_no_typo_of_it() {
        for word in ["unpause", "undrain", "rejoin", "start"] {
            let text = message(&format!("inject {word} leader"));
            assert!(!text.contains("tip:"), "{text}");
        }
        assert!(message("inject puase leader").contains("value exists: 'pause'"));
    }
}
