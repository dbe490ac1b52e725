//! The layout of the help: commands by task, and options under headings. `-h` fits on one screen; `--help` has
//! everything.

use clap::builder::StyledStr;
use clap::{Arg, Command, CommandFactory as _};

use crate::command_line::examples;
use crate::print::output;
use crate::{Cli, fleet};

/// The commands, by task.
const TASKS: &[(&str, &str)] = &[
    ("First steps", "tour doctor"),
    (
        "Scenarios",
        "run matrix soak report compare scenario inject heal",
    ),
    (
        "Clusters",
        "up down ls status top ui env proxy logs exec stop start sweep",
    ),
    ("Jobs and Nomad", "job conformance"),
    ("Terraform and AWS", "lint plan inventory pki lever"),
    ("Settings and help", "config completions man"),
];

/// A command with more options than this gets headings.
const OPTIONS_WITHOUT_HEADINGS: usize = 15;

/// Each heading with the options that `-h` shows, and those that only `--help` shows. Other options are a command's
/// own: they come first, and both show them.
const HEADINGS: &[(&str, &str, &str)] = &[
    (
        "Options",
        "",
        "repeat keep-failed strict require-requests restart-engine-with allow-commands",
    ),
    (
        "Cluster",
        "target servers clients",
        "like arch server-arch client-arch agent-arch region datacenter data-size subnet timeout set",
    ),
    (
        "Which Nomad runs",
        "nomad-version nomad-binary",
        "engine releases release-key license time-scale upgrade-to image base-image",
    ),
    (
        "Consul and Vault",
        "",
        "consul consul-binary consul-version consul-key no-consul vault no-vault vault-binary vault-version vault-secret",
    ),
    (
        "Your jobs",
        "job request",
        "job-var job-var-file nomad-var client-files host-volume acl-policy fact real-only job-network job-timeout new-version render since skip-job request-header request-expect check aim pull",
    ),
    (
        "From Terraform",
        "from as-written",
        "real-packages allow-host allow-failed-boot boot-image leave-out only-region open-ports static-join var-file assume download",
    ),
    ("Upgrades", "", "snapshot agent-config"),
    (
        "On AWS",
        "",
        "attach attach-tag ssh-config replace-job stop-machines yes",
    ),
    (
        fleet::HEADING,
        "",
        "fleet namespace node-pool program workers",
    ),
];

/// The width of the list of commands.
const COLUMNS: usize = 80;

/// Returns the definition of the command line, with its help.
pub fn command() -> Command {
    let command = with_options_arranged(examples::with_examples(Cli::command()));
    let header = *command.get_styles().get_header();
    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{{before-help}}{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    let (short, long) = (names_by_task(&command), commands_by_task(&command));
    command
        .help_template(template)
        .before_help(short)
        .before_long_help(long)
}

/// Returns the subcommands that the help shows.
pub fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    let all = command.get_subcommands();
    all.filter(|sub| !sub.is_hide_set() && sub.get_name() != "help")
}

pub fn about(command: &Command) -> String {
    command
        .get_about()
        .map(ToString::to_string)
        .unwrap_or_default()
}

/// Returns what can be typed after a command, for an error about an unknown subcommand.
pub fn overview(command: &Command) -> StyledStr {
    const PROXY: &str = "For Nomad's own commands: rehearse proxy -- nomad";
    let mut list = command.clone().help_template("Commands:\n{subcommands}");
    let list = list.render_help().ansi().to_string();
    match command.get_name() {
        "rehearse" => format!("{}\n\n{PROXY} COMMAND", names_by_task(command).ansi()).into(),
        "job" => format!("{list}\n{PROXY} job COMMAND").into(),
        _ => list.trim_end().to_owned().into(),
    }
}

/// Returns one line for each task.
fn names_by_task(command: &Command) -> StyledStr {
    let header = command.get_styles().get_header();
    let lines = TASKS
        .iter()
        .map(|(task, names)| format!("\n  {task:<18} {}", names.replace(' ', ", ")));
    let lines: String = lines.collect();
    format!("{header}Commands:{header:#} (`--help` describes them){lines}").into()
}

/// Returns a paragraph for each task, with a description of each command.
fn commands_by_task(command: &Command) -> StyledStr {
    let styles = command.get_styles();
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let indent = " ".repeat(15);
    let mut paragraphs = Vec::new();
    for (task, names) in TASKS {
        let mut paragraph = format!("{header}{task}:{header:#}");
        for name in names.split(' ') {
            let about = command.find_subcommand(name).map(about).unwrap_or_default();
            let wrapped = output::wrap(&about, COLUMNS - indent.len()).join(&format!("\n{indent}"));
            paragraph.push_str(&format!("\n  {literal}{name:<12}{literal:#} {wrapped}"));
        }
        paragraphs.push(paragraph);
    }
    paragraphs.join("\n\n").into()
}

fn with_options_arranged(command: Command) -> Command {
    let has_headings = command.get_arguments().count() > OPTIONS_WITHOUT_HEADINGS;
    let is_up = command.get_name() == "up";
    let is_run = has_headings && command.get_name() == "run";
    let is_job_test = command.get_name() == "test";
    let arranged = command.mut_args(|arg| {
        let arg = with_short_help(arg);
        match arg.get_long() {
            // For `run`, these are the variables of scenarios.
            Some("var") if is_up => arg.help_heading("From Terraform").hide_short_help(true),
            Some("var") if is_run => arg.long_help("Set a variable of the scenarios, or of the configuration of `--from`. May be repeated").hide_short_help(true),
            Some("from") if is_run => arg.help_heading("Cluster"),
            Some("as-written") if is_run => arg.help_heading("From Terraform").hide_short_help(true),
            Some("since" | "strict" | "check" | "job-var") if is_run => with_heading(arg).hide_short_help(false),
            Some("jobs" | "seed" | "report" | "servers" | "clients") if is_run => with_heading(arg).hide_short_help(true),
            Some("since" | "skip-job" | "fail-on" | "var" | "nomad-var" | "client-files" | "allow-host" | "job-network") if is_job_test => arg.help_heading("Your jobs"),
            Some("var-file") if is_job_test => arg.help_heading("Your jobs").hide_short_help(true),
            Some("seed" | "report" | "target" | "servers" | "clients") if is_job_test => with_heading(arg).hide_short_help(true),
            _ if has_headings => with_heading(arg),
            _ => arg,
        }
    });
    arranged.mut_subcommands(with_options_arranged)
}

fn with_heading(arg: Arg) -> Arg {
    let is_in = |names: &str| names.split(' ').any(|name| Some(name) == arg.get_long());
    let mut headings = HEADINGS.iter();
    let Some(&(heading, _, rare)) = headings.find(|(_, common, rare)| is_in(common) || is_in(rare))
    else {
        return arg;
    };
    let is_rare = is_in(rare) || arg.is_hide_short_help_set();
    let own = arg.get_help_heading().is_some() || heading == "Options";
    if own {
        arg.hide_short_help(is_rare)
    } else {
        arg.help_heading(heading).hide_short_help(is_rare)
    }
}

/// Gives `-h` only the beginning of an option's description: no further sentences, examples or remarks.
fn with_short_help(arg: Arg) -> Arg {
    let Some(help) = arg.get_help().map(ToString::to_string) else {
        return arg;
    };
    let ends = [". ", ", e.g. ", "; ", " [", " ("].into_iter();
    let Some(end) = ends.filter_map(|end| help.find(end)).min() else {
        return arg;
    };
    let long = arg
        .get_long_help()
        .cloned()
        .unwrap_or_else(|| help.clone().into());
    arg.help(help[..end].to_owned()).long_help(long)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The size of a small terminal on a laptop.
    const SCREEN: (usize, usize) = (100, 36);

    /// Returns all commands that users see, with their full names.
    fn all() -> Vec<Command> {
        let mut top = command().term_width(SCREEN.0);
        top.build();
        let (mut found, mut open) = (Vec::new(), vec![top]);
        while let Some(command) = open.pop() {
            let below = Vec::from_iter(subcommands(&command).cloned());
            open.extend(below.into_iter().rev());
            found.push(command);
        }
        found
    }

    #[test]
    fn every_command_has_one_task() {
        let mut listed: Vec<&str> = TASKS
            .iter()
            .flat_map(|(_, names)| names.split(' '))
            .collect();
        let cli = Cli::command();
        let shown = cli.get_subcommands().filter(|sub| !sub.is_hide_set());
        let mut shown: Vec<&str> = shown.map(Command::get_name).collect();
        listed.sort_unstable();
        shown.sort_unstable();
        assert_eq!(listed, shown);
    }

    #[test]
    fn the_short_help_fits_on_one_screen() {
        for mut command in all() {
            let help = command.render_help().to_string();
            assert!(help.lines().count() <= SCREEN.1, "{help}");
        }
    }

    /// If it fails, read the difference. `INSTA_UPDATE=always` accepts it.
    #[test]
    fn the_help_is_as_reviewed() {
        let text = |render: fn(&mut Command) -> StyledStr| {
            let pages = all().into_iter().map(|mut command| {
                let page = render(&mut command).to_string();
                let lines: Vec<&str> = page.lines().map(str::trim_end).collect();
                let name = command.get_bin_name().unwrap_or("rehearse");
                format!("# {name}\n{}\n", lines.join("\n"))
            });
            pages.collect::<Vec<_>>().join("\n")
        };
        insta::assert_snapshot!("short", text(Command::render_help));
        insta::assert_snapshot!("long", text(Command::render_long_help));
    }
}
