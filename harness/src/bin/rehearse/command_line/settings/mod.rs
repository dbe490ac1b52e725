//! Options from the project's `rehearse.hcl` and from the environment. The command line wins over the environment,
//! the environment over the file, and the file over built-in defaults.
//!
//! All values are checked by the definition of the command line (`clap`), so options and their types are defined only
//! once.

mod changed;
mod file;
mod paths;
pub mod variables;

use std::path::{Path, PathBuf};

use clap::builder::FalseyValueParser;
use clap::{Arg, ArgAction, Command, CommandFactory as _, Id, Parser as _};
use nomad_harness::excerpt::without_values;
use nomad_harness::failure::Failure;
use nomad_harness::job_test::SupportingJobBlock;
use nomad_harness::settings::{
    self, CLUSTER, ProjectSetting, SUPPORTING_JOB, SettingsError, reaches, settable_key, variable,
};
use rehearse_cluster::process::RuntimeChoice;

use crate::Cli;
use crate::command_line::effect::name_of;
use crate::command_line::help;
use crate::options::cluster::ClusterArgs;
use crate::options::names;

/// The file's name.
pub const FILE: &str = "rehearse.hcl";
/// Variable that names the file. If it is empty, no file is read.
const NAMED: &str = "REHEARSE_CONFIG";
const CLUSTER_VARIABLE: &str = "REHEARSE_CLUSTER";

/// The content of the project's `rehearse.hcl`.
#[derive(Clone, Debug, Default)]
pub struct ProjectSettings {
    /// The path of the file, if there is one.
    pub file: Option<PathBuf>,
    entries: Vec<ProjectSetting>,
    /// Their paths start at the current directory.
    pub supporting_jobs: Vec<SupportingJobBlock>,
}

/// Where the value of an option comes from.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OptionOrigin {
    /// An environment variable.
    Environment(String),
    /// A position in the file: name, line and column.
    File(String),
    /// The built-in default.
    Default,
}

impl std::fmt::Display for OptionOrigin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Environment(name) => write!(f, "${name}"),
            Self::File(place) => f.write_str(place),
            Self::Default => f.write_str("default"),
        }
    }
}

/// Reads the project's file. Returns the definition of the command line, with defaults from the file and the
/// environment, and the content of the file. Errors in the file are returned separately, so that `--help` works
/// anyway.
pub fn command_line(folder: &Path) -> (Command, Result<ProjectSettings, Failure>) {
    let found = find(folder).and_then(|found| {
        found
            .map(|path| file::text(&path).map(|text| (path, text)))
            .transpose()
    });
    let text = match &found {
        Ok(Some((_, text))) => text.as_str(),
        _ => "",
    };
    let cluster = crate::context::variable(CLUSTER_VARIABLE);
    if let Some(name) = cluster.or_else(|| settings::top_level_text(text, CLUSTER)) {
        names::set_default_cluster(name);
    }
    let command = help::command();
    let settings = found.map_err(Failure::input).and_then(|found| match found {
        None => Ok(ProjectSettings::default()),
        Some((path, text)) => {
            let file = path.display().to_string();
            let mut content = settings::read_with_positions(&file, &text, &command, &refused)
                .map_err(|problems| {
                    let names = without_values(&text);
                    Failure::of_problems(&problems, |_| Some(&names))
                })?;
            for block in &mut content.supporting_jobs {
                block.file = paths::directory_of(&path, folder).join(&block.file);
            }
            Ok(ProjectSettings {
                file: Some(path),
                entries: content.settings,
                supporting_jobs: content.supporting_jobs,
            })
        }
    });
    let entries = settings.as_ref().map_or(&[][..], |s| s.entries.as_slice());
    let mut entries = entries.to_vec();
    if let Ok(ProjectSettings {
        file: Some(file), ..
    }) = &settings
    {
        paths::resolve(&mut entries, file, folder);
    }
    (with_defaults(command, &entries, &[]), settings)
}

/// Options whose values can be checked one by one. Others, such as `agent_arch`, depend on each other.
const CHECKED_ALONE: [&str; 4] = ["servers", "clients", "region", "datacenter"];

/// Returns what is wrong if no cluster can be created with the value of an entry.
fn refused(entry: &ProjectSetting) -> Option<String> {
    // For `pki`, `region` is only a part of certificate names.
    let is_pki = entry.path.first().is_some_and(|command| command == "pki");
    if is_pki || !CHECKED_ALONE.contains(&entry.key.as_str()) {
        return None;
    }
    // A fixed architecture, because this machine may have one that is not supported.
    let args = ["rehearse", "--arch=amd64"].map(str::to_owned).into_iter();
    let values = entry.values.iter();
    let args = args.chain(values.map(|value| format!("--{}={value}", entry.key)));
    // A parse error was already reported by the definition of the command line.
    let parsed = ClusterOptions::try_parse_from(args).ok()?;
    let request = parsed.cluster.checked_request(RuntimeChoice::Docker);
    Some(request.err()?.one_line())
}

/// A command line with only the options of a cluster.
#[derive(clap::Parser)]
struct ClusterOptions {
    #[command(flatten)]
    cluster: ClusterArgs,
}

/// Searches the file in the folder and its parents.
fn find(folder: &Path) -> Result<Option<PathBuf>, SettingsError> {
    if let Some(named) = std::env::var_os(NAMED) {
        return Ok((!named.is_empty()).then(|| PathBuf::from(named)));
    }
    let found = folder
        .ancestors()
        .map(|above| above.join(FILE))
        .find(|path| path.is_file());
    found.map(file::trusted).transpose()
}

/// Makes the options of a command and its subcommands use the environment, and the values of the file as defaults.
fn with_defaults(command: Command, entries: &[ProjectSetting], path: &[String]) -> Command {
    let command = command.mut_args(|arg| with_default(arg, entries, path));
    command.mut_subcommands(|sub| {
        let below = [path, &[sub.get_name().to_owned()]].concat();
        with_defaults(sub, entries, &below)
    })
}

/// Gives some options of a command such as `job test` their built-in defaults again.
pub fn without_presets(command: Command, path: &str, options: &[Id]) -> Command {
    fn reset(command: Command, built_in: &Command, path: &[&str], options: &[Id]) -> Command {
        let command = command.mut_args(|arg| {
            let mut same = built_in.get_arguments();
            match same.find(|same| same.get_id() == arg.get_id()) {
                Some(same) if options.contains(arg.get_id()) => {
                    arg.env(None).default_values(same.get_default_values())
                }
                _ => arg,
            }
        });
        let Some((name, below)) = path.split_first() else {
            return command;
        };
        let built_in = built_in.find_subcommand(name).expect("it was parsed");
        command.mut_subcommand(name, |sub| reset(sub, built_in, below, options))
    }
    reset(
        command,
        &Cli::command(),
        &Vec::from_iter(path.split(' ')),
        options,
    )
}

/// Leaks a text, because `clap` takes only static ones unless its feature `string` is on. This happens only once or
/// twice in a process.
fn leak(text: String) -> &'static str {
    Box::leak(text.into_boxed_str())
}

fn with_default(mut arg: Arg, entries: &[ProjectSetting], path: &[String]) -> Arg {
    let Some(key) = settable_key(&arg) else {
        return arg;
    };
    if let Some(name) = variable(path, &arg) {
        // Hidden in the help, because the names follow a rule: see docs/configuration.md.
        arg = arg.env(leak(name)).hide_env(true);
    }
    // A variable reaches the flags of several commands, so all must accept the same values, such as `1`.
    if matches!(arg.get_action(), ArgAction::SetTrue) {
        arg = arg.value_parser(FalseyValueParser::new());
    }
    match innermost(entries, path, &key) {
        Some(setting) if matches!(arg.get_action(), ArgAction::Append) => {
            arg.default_values(setting.values.iter().cloned().map(leak))
        }
        Some(setting) => arg.default_value(leak(setting.values.concat())),
        None => arg,
    }
}

/// Returns the entry that applies to an option of a command: the one in the innermost block.
fn innermost<'a>(
    entries: &'a [ProjectSetting],
    path: &[String],
    key: &str,
) -> Option<&'a ProjectSetting> {
    entries
        .iter()
        .filter(|setting| setting.key == key && reaches(&setting.path, path, key))
        .max_by_key(|setting| setting.path.len())
}

/// Returns whether a command has the option `--cluster`.
fn has_cluster(command: &Command) -> bool {
    let mut arguments = command.get_arguments();
    arguments.any(|arg| arg.get_long() == Some(CLUSTER))
}

/// A value that an option has before the command line is read.
#[derive(Debug, PartialEq, Eq)]
pub struct PresetOption {
    /// The command, e.g. `job run`. Empty for all.
    pub command: String,
    /// The option, as written in the file.
    pub key: String,
    /// Its name on the command line, without the dashes.
    pub option: String,
    pub values: Vec<String>,
    /// Where the value is set.
    pub origin: OptionOrigin,
}

impl ProjectSettings {
    /// Returns the values that the file gives an option of a command such as `job test`.
    pub fn values(&self, command: &str, key: &str) -> &[String] {
        let path = Vec::from_iter(command.split(' ').map(str::to_owned));
        innermost(&self.entries, &path, key).map_or(&[], |setting| &setting.values)
    }

    /// Returns the value of every option, and where it is set. Options without a value are left out.
    pub fn shown(&self, environment: &dyn Fn(&str) -> Option<String>) -> Vec<PresetOption> {
        let mut shown = Vec::new();
        self.show(&Cli::command(), &[], environment, &mut shown);
        shown.extend(self.supporting_jobs.iter().map(|block| PresetOption {
            command: "job test".to_owned(),
            key: SUPPORTING_JOB.to_owned(),
            option: SUPPORTING_JOB.to_owned(),
            values: vec![block.file.display().to_string()],
            origin: OptionOrigin::File(block.place.clone()),
        }));
        shown
    }

    fn show(
        &self,
        command: &Command,
        path: &[String],
        environment: &dyn Fn(&str) -> Option<String>,
        shown: &mut Vec<PresetOption>,
    ) {
        for arg in command.get_arguments() {
            // Commands that take the cluster as an argument also have `--cluster`, so do not list it twice.
            if names::is_cluster(arg) && has_cluster(command) {
                continue;
            }
            // Without the option `--cluster`, only the top of the file applies.
            let (path_in_file, key, variable) = match settable_key(arg) {
                Some(key) => (path, key, variable(path, arg)),
                None if names::is_cluster(arg) => {
                    (&[][..], CLUSTER.into(), Some(CLUSTER_VARIABLE.into()))
                }
                None => continue,
            };
            let defaults = arg.get_default_values().iter();
            let mut default: Vec<String> = defaults
                .map(|value| value.to_string_lossy().into())
                .collect();
            if default.is_empty() && variable.as_deref() == Some(CLUSTER_VARIABLE) {
                default.push(names::default_cluster().into());
            }
            let (values, origin) = if let Some(variable) = variable
                && let Some(value) = environment(&variable)
            {
                (vec![value], OptionOrigin::Environment(variable))
            } else if let Some(setting) = innermost(&self.entries, path_in_file, &key) {
                (
                    setting.values.clone(),
                    OptionOrigin::File(setting.place.clone()),
                )
            } else if default.is_empty() {
                continue;
            } else {
                (default, OptionOrigin::Default)
            };
            shown.push(PresetOption {
                command: path.join(" "),
                key,
                option: name_of(arg).to_owned(),
                values,
                origin,
            });
        }
        for sub in command.get_subcommands() {
            let below = [path, &[sub.get_name().to_owned()]].concat();
            self.show(sub, &below, environment, shown);
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use clap::FromArgMatches as _;

    /// Like [`command_line`], for the text of a file. The variables of the test's process have no effect.
    pub fn without_environment(text: &str) -> Command {
        fn unset(command: Command) -> Command {
            command.mut_args(|arg| arg.env(None)).mut_subcommands(unset)
        }
        let entries = settings::read(FILE, text, &Cli::command(), &refused).unwrap();
        unset(with_defaults(Cli::command(), &entries, &[]))
    }

    fn parse(text: &str) -> ProjectSettings {
        let entries = settings::read(FILE, text, &Cli::command(), &refused).unwrap();
        ProjectSettings {
            entries,
            ..ProjectSettings::default()
        }
    }

    /// Returns the values of an option after a command line was parsed with the defaults from a file.
    fn value(text: &str, line: &[&str], option: &str) -> Vec<String> {
        let command = with_defaults(Cli::command(), &parse(text).entries, &[]);
        let line = std::iter::once("rehearse").chain(line.iter().copied());
        let matches = command.try_get_matches_from(line).unwrap();
        assert!(Cli::from_arg_matches(&matches).is_ok());
        let mut command = &matches;
        while let Some((_, below)) = command.subcommand() {
            command = below;
        }
        let raw = command.get_raw(option).into_iter().flatten();
        raw.map(|value| value.to_string_lossy().into_owned())
            .collect()
    }

    #[test]
    fn no_option_has_a_second_name() {
        for (command, key, arg) in settings::options_below(&Cli::command(), &[]) {
            assert_eq!(arg.get_all_aliases(), None, "{command:?} {key}");
        }
    }

    #[test]
    fn a_flag_at_the_top_reaches_every_command_that_has_it() {
        for (line, id) in [
            ("up", "keep"),
            ("run", "keep"),
            ("soak --for 1m", "keep"),
            ("compare a b", "verbose"),
            ("lint", "verbose"),
            ("plan", "verbose"),
        ] {
            let words = Vec::from_iter(line.split(' '));
            let set = value("keep = true\nverbose = true\n", &words, id);
            assert_eq!(set, ["true"], "{line}");
        }
    }

    #[test]
    fn a_key_with_another_meaning_reaches_a_command_only_from_its_block() {
        for (blocks, arguments, key, id) in [
            ("job run", "a.hcl", "timeout", "timeout"),
            ("plan", "--run", "timeout", "timeout"),
            ("plan", "--run", "boot_image", "boot_image"),
            ("scenario new", "a", "job", "job"),
            ("run", "a", "cluster", "on"),
            ("soak", "--for=1m", "cluster", "on"),
            ("conformance", "--list", "cluster", "on"),
        ] {
            let line = Vec::from_iter(blocks.split(' ').chain([arguments]));
            let set = format!("{key} = \"7\"\n");
            assert_eq!(value(&set, &line, id), value("", &line, id), "{line:?}");
            let nest = |inner, block| format!("{block} {{\n{inner}}}\n");
            let in_block = blocks.rsplit(' ').fold(set, nest);
            assert_eq!(value(&in_block, &line, id), ["7"], "{line:?}");

            let top = with_defaults(Cli::command(), &[], &[]);
            let command = blocks
                .split(' ')
                .fold(&top, |command, name| command.find_subcommand(name).unwrap());
            let option = command.get_arguments().find(|arg| arg.get_id() == id);
            assert_eq!(option.unwrap().get_env(), None, "{line:?}");
        }
    }

    #[test]
    fn once_at_the_top_does_not_keep_plan_from_running_the_user_data_again() {
        assert_eq!(value("once = true\n", &["top"], "once"), ["true"]);
        let plan = ["plan", "--run"];
        assert_eq!(value("once = true\n", &plan, "once"), ["false"]);
        assert_eq!(value("plan {\nonce = true\n}\n", &plan, "once"), ["true"]);
    }

    #[test]
    fn a_key_that_would_set_nothing_is_an_error_that_says_what_to_write() {
        for (text, advice) in [
            ("all = true", "`config { all = ... }`"),
            ("fail_on = \"error\"", "`lint { fail_on = ... }`"),
            ("region = [\"a\", \"b\"]", "Put it in the blocks"),
        ] {
            let read = settings::read(FILE, text, &Cli::command(), &refused);
            let error = read.expect_err(text).to_string();
            assert!(error.contains(advice), "{text}: {error}");
        }
    }

    #[test]
    fn invalid_cluster_options_are_reported_with_their_positions() {
        let text = "servers = 2\nup {\n  clients = 9999\n  nonsense = 1\n  datacenter = \"a b\"\n  region = \"east,-\"\n}\npki {\n  region = \"-\"\n}\n";
        let read = |text: &str| settings::read(FILE, text, &Cli::command(), &refused);
        let problems = read(text).unwrap_err().0;
        let heads = [
            "rehearse.hcl:1:1: ",
            "rehearse.hcl:3:3: ",
            "rehearse.hcl:4:3: unknown option `nonsense`: ",
            "rehearse.hcl:5:3: ",
            "rehearse.hcl:6:3: ",
        ];
        assert_eq!(problems.len(), heads.len(), "{problems:#?}");
        for (line, head) in problems.iter().zip(heads) {
            assert!(line.starts_with(head), "{line}\n{head}");
        }
        let fine = "servers = 5\nclients = 0\nregion = \"east,west\"\ntimeout = 9\n";
        assert_eq!(read(fine).unwrap().len(), 4);
    }

    #[test]
    fn a_flag_wins_over_the_file_and_the_innermost_entry_over_others() {
        let text = "timeout = 9\n\nup {\n  timeout = 8\n  keep    = true\n  set     = [\"a.b=1\", \"c.d=2\"]\n}\n";
        assert_eq!(value(text, &["run", "x"], "timeout"), ["9"]);
        assert_eq!(value(text, &["up"], "timeout"), ["8"]);
        assert_eq!(value(text, &["up", "--timeout", "7"], "timeout"), ["7"]);
        assert_eq!(value(text, &["up"], "keep"), ["true"]);
        assert_eq!(value(text, &["up"], "set"), ["a.b=1", "c.d=2"]);
        assert_eq!(value(text, &["up", "--set", "e=3"], "set"), ["e=3"]);
    }

    #[test]
    fn the_environment_wins_over_the_file_and_origins_are_shown() {
        let settings = parse("engine = \"simulator\"\n\nup {\n  servers = 5\n}\n");
        let environment = |name: &str| (name == "REHEARSE_SERVERS").then(|| "1".to_owned());
        let shown = settings.shown(&environment);
        let of = |command: &str, key: &str| {
            let setting = shown
                .iter()
                .find(|setting| setting.command == command && setting.key == key);
            setting.map(|setting| (setting.values[0].as_str(), setting.origin.to_string()))
        };
        let place = "rehearse.hcl:1:1".to_owned();
        assert_eq!(of("up", "engine"), Some(("simulator", place)));
        let variable = "$REHEARSE_SERVERS".to_owned();
        assert_eq!(of("up", "servers"), Some(("1", variable)));
        assert_eq!(of("up", "region"), Some(("global", "default".to_owned())));
        assert_eq!(of("up", "image"), None);
        // Commands that take the cluster as an argument.
        for command in [
            "up", "down", "status", "top", "logs", "exec", "env", "start", "stop",
        ] {
            let cluster = of(command, CLUSTER).expect(command);
            assert_eq!(cluster.1, "default", "{command}");
        }
        assert_eq!(of("up", "plant"), None);
    }

    #[test]
    fn the_cluster_is_shown_for_each_command_that_takes_one() {
        let settings =
            parse("cluster = \"mine\"\n\njob {\n  run {\n    cluster = \"other\"\n  }\n}\n");
        let shown = settings.shown(&|_| None);
        let of = |command: &str| {
            let mut all = shown.iter().filter(|setting| setting.key == CLUSTER);
            all.find(|setting| setting.command == command)
                .map(|setting| setting.values[0].as_str())
        };
        let with_mine = [
            "up", "down", "status", "top", "logs", "exec", "env", "start", "stop", "job stop",
        ];
        for command in with_mine {
            assert_eq!(of(command), Some("mine"), "{command}");
        }
        assert_eq!(of("job run"), Some("other"));
        assert_eq!(of("ls"), None);
        assert_eq!(of("run"), None);
        let shown = settings.shown(&|name| (name == "REHEARSE_CLUSTER").then(|| "env".to_owned()));
        let of_env = shown
            .iter()
            .filter(|setting| setting.key == CLUSTER && setting.values == ["env"]);
        assert_eq!(
            of_env.count(),
            shown
                .iter()
                .filter(|setting| setting.key == CLUSTER)
                .count()
        );
    }
}
