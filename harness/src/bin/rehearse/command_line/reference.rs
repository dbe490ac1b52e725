//! Generates `docs/commands.md` from the definition of the command line.

use std::collections::BTreeMap;

use clap::{Arg, Command};

use super::help::{self, HEADINGS, TASKS};

const OF_EVERY_COMMAND: [&str; 3] = ["format", "quiet", "help"];

/// The full names of commands, with their definitions.
type Commands<'c> = Vec<(String, &'c Command)>;

/// Returns the commands by task, and then the options under their headings. Each of these options stands once.
fn reference() -> String {
    let mut top = help::complete_command();
    top.build();
    let all = Vec::from_iter(TASKS.iter().flat_map(|(_, names)| commands(&top, names)));
    let shared = shared_entries(&all);

    let mut text = "## Options of every command\n\n".to_owned();
    text.extend(
        top.get_arguments()
            .filter(|arg| arg.is_global_set())
            .map(entry),
    );
    for (task, names) in TASKS {
        text += &format!("\n## {task}\n");
        for (name, command) in commands(&top, names) {
            text += &command_section(&name, command, &shared);
        }
    }
    text += "\n## Shared options\n";
    for (heading, _) in HEADINGS {
        text += &shared_section(heading, &all, &shared);
    }
    text
}

/// Returns the commands of a task, with their subcommands.
fn commands<'c>(top: &'c Command, names: &str) -> Commands<'c> {
    let mut found = Vec::new();
    for name in names.split(", ") {
        let command = help::find(top, name).expect(name);
        if !command.is_subcommand_required_set() {
            found.push((name.to_owned(), command));
        }
        let below = help::subcommands(command);
        found.extend(below.map(|sub| (format!("{name} {}", sub.get_name()), sub)));
    }
    found
}

fn arguments(command: &Command) -> impl Iterator<Item = &Arg> {
    let options = command.get_arguments().filter(|arg| !arg.is_positional());
    let own = options.filter(|arg| !OF_EVERY_COMMAND.contains(&arg.get_id().as_str()));
    command.get_positionals().chain(own)
}

/// Returns the entry of each option that has a heading in the help of some command, with that heading.
fn shared_entries<'c>(all: &Commands<'c>) -> BTreeMap<String, &'c str> {
    let args = all.iter().flat_map(|&(_, command)| arguments(command));
    args.filter_map(|arg| Some((entry(arg), arg.get_help_heading()?)))
        .collect()
}

fn command_section(name: &str, command: &Command, shared: &BTreeMap<String, &str>) -> String {
    let mut own = String::new();
    let mut links = Vec::new();
    for entry in arguments(command).map(entry) {
        let Some(heading) = shared.get(&entry) else {
            own += &entry;
            continue;
        };
        let link = format!("[{heading}](#{})", heading.to_lowercase().replace(' ', "-"));
        if !links.contains(&link) {
            links.push(link);
        }
    }

    let mut text = format!("\n### `{name}`\n{}.", help::about(command));
    if !links.is_empty() {
        text += &format!(" Shared options: {}.", links.join(", "));
    }
    if !own.is_empty() {
        text += &format!("\n\n{}", own.trim_end());
    }
    text + "\n"
}

/// Returns the options under a heading, grouped by the commands that have them.
fn shared_section(heading: &str, all: &Commands<'_>, shared: &BTreeMap<String, &str>) -> String {
    let mut groups: BTreeMap<Vec<String>, String> = BTreeMap::new();
    let mut users: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (name, command) in all {
        let entries = arguments(command).map(entry);
        for entry in entries.filter(|entry| shared.get(entry) == Some(&heading)) {
            users.entry(entry).or_default().push(format!("`{name}`"));
        }
    }
    for (entry, names) in users {
        groups.entry(names).or_default().push_str(&entry);
    }
    let mut groups = Vec::from_iter(groups);
    groups.sort_by_key(|(names, _)| std::cmp::Reverse(names.len()));

    let mut text = format!("\n### {heading}\n");
    for (names, entries) in groups {
        text += &format!("\nFor {}:\n{entries}", names.join(", "));
    }
    text
}

/// Returns the list item of an argument or an option.
fn entry(arg: &Arg) -> String {
    let mut text = "- ".to_owned();
    if let Some(short) = arg.get_short() {
        text += &format!("`-{short}`, ");
    }
    let separator = if arg.is_last_set() { "-- " } else { "" };
    let help = arg.get_help().expect("every option has a description");
    text += &format!("`{separator}{arg}`: {help}");
    if !text.ends_with('?') {
        text.push('.');
    }

    if arg.get_action().takes_values() {
        let values = arg.get_possible_values();
        let values = Vec::from_iter(values.iter().flat_map(|value| value.get_name_and_aliases()));
        if !values.is_empty() && !arg.is_hide_possible_values_set() {
            text += &format!(" Values: `{}`.", values.join("`, `"));
        }
        if let [default] = arg.get_default_values()
            && !arg.is_hide_default_value_set()
        {
            text += &format!(" Default: `{}`.", default.to_string_lossy());
        }
    }
    if arg.is_hide_set() {
        text += " Internal.";
    }
    text + "\n"
}

#[test]
fn the_reference_in_the_docs_is_up_to_date() {
    const BEGIN: &str = "<!-- reference: begin -->\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/commands.md");
    let text = std::fs::read_to_string(path).expect("the page exists");
    let (head, shown) = text.split_once(BEGIN).expect("the page has the mark");
    if std::env::var_os("REHEARSE_UPDATE_DOCS").is_some() {
        std::fs::write(path, format!("{head}{BEGIN}{}", reference())).expect("it can be written");
    } else {
        assert!(
            shown == reference(),
            "REHEARSE_UPDATE_DOCS=1 cargo test --bin rehearse reference"
        );
    }
}
