//! Reads `rehearse.hcl`: attributes are options, blocks are commands or supporting jobs. All problems are reported at once,
//! each with its position.
//!
//! The options, their types and the messages for wrong values come from the definition of the command line
//! (`clap`), so they are defined only once. This is in the library, not in the command, so that the parser
//! tests and fuzz targets reach it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgAction, Command};
use hcl_edit::Span;
use hcl_edit::expr::{Expression, ObjectKey};
use hcl_edit::structure::{Attribute, Block, Body, Structure};
use rehearse_hcl::text;
use rehearse_nomad::secrets::with_hosts_only;
use rehearse_nomad::spelling::suggest;
use rehearse_scenario::scenario::ScenarioProblem;

use crate::job_test::SupportingJobBlock;
use crate::runs::CONFIRMATIONS;

/// Prefix of all environment variables that set an option.
pub const PREFIX: &str = "REHEARSE_";
/// The option that names the cluster. At the top of the file it also applies to commands that take the
/// cluster only as a positional argument.
pub const CLUSTER: &str = "cluster";
/// The only block that is no command.
pub const SUPPORTING_JOB: &str = "supporting_job";

/// `run --check` names a command. The flag `--check` of other commands is harmless.
fn is_confirmation(arg: &Arg, long: &str) -> bool {
    CONFIRMATIONS.contains(&long) && (long != "check" || arg.get_action().takes_values())
}

/// Keys that have another meaning for some commands, each with the block that must set it for them. The top of the file
/// and the environment do not reach these commands.
const ONLY_IN_BLOCK: &[(&str, &[&str])] = &[
    ("all", &["config"]),
    ("boot_image", &["lint"]),
    ("boot_image", &["plan"]),
    // `rehearse env` sets the variable, and runs must not start to inject faults into that cluster.
    (CLUSTER, &["run"]),
    (CLUSTER, &["soak"]),
    (CLUSTER, &["conformance"]),
    (CLUSTER, &["job", "test"]),
    ("fail_on", &["lint"]),
    ("job", &["scenario", "new"]),
    ("once", &["plan"]),
    ("timeout", &["job", "run"]),
    ("timeout", &["plan"]),
];

/// Returns the name of an option in the file. Returns `None` for hidden options and confirmations, which can only be
/// typed.
pub fn settable_key(arg: &Arg) -> Option<String> {
    let long = arg.get_long()?;
    let is_usual = !["help", "version"].contains(&long) && !arg.is_hide_set();
    (is_usual && !is_confirmation(arg, long)).then(|| key(long))
}

/// Returns the environment variable that sets an option of a command, e.g. `REHEARSE_NOMAD_VERSION` for
/// `--nomad-version`.
pub fn variable(command: &[String], arg: &Arg) -> Option<String> {
    let key = settable_key(arg).filter(|key| reaches(&[], command, key))?;
    Some(PREFIX.to_owned() + &key.to_uppercase())
}

/// Returns whether a key in a block applies to a command. The top of the file is the empty block.
pub fn reaches(block: &[String], command: &[String], key: &str) -> bool {
    command.starts_with(block) && block.len() >= required_block(command, key).len()
}

fn required_block(command: &[impl AsRef<str>], key: &str) -> &'static [&'static str] {
    let rule = ONLY_IN_BLOCK.iter().find(|(name, block)| {
        let start = command.iter().take(block.len()).map(AsRef::as_ref);
        *name == key && start.eq(block.iter().copied())
    });
    rule.map_or(&[], |(_, block)| block)
}

/// Returns e.g. `job { run { timeout = ... } }`.
fn in_block(block: &[&str], key: &str) -> String {
    let nest = |inner, name| format!("{name} {{ {inner} }}");
    block.iter().rev().fold(format!("{key} = ..."), nest)
}

/// Says why the name of an option sets nothing in a block. Returns `None` if no option has this name.
pub fn advice(name: &str, command: &Command, path: &[String]) -> Option<String> {
    let options = options_below(command, path);
    let users = options.iter().filter(|(_, option, _)| option == name);
    let blocks = users.map(|(user, ..)| required_block(user, name));
    let blocks = Vec::from_iter(blocks.map(|block| format!("`{}`", in_block(block, name))));
    if !blocks.is_empty() {
        return Some(format!(
            "it has several meanings, so use {} in rehearse.hcl",
            blocks.join(" or ")
        ));
    }
    let is_confirmation = CONFIRMATIONS.iter().any(|long| key(long) == name);
    is_confirmation.then(|| "it is a confirmation, so give it on the command line".to_owned())
}

/// Returns the name of an option in the file, e.g. `nomad_version` for `nomad-version`.
pub fn key(long: &str) -> String {
    long.replace('-', "_")
}

/// An option that `rehearse.hcl` sets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProjectSetting {
    /// The command whose block contains it, e.g. `["job", "run"]`. Empty if it applies to all commands.
    pub path: Vec<String>,
    /// The option's name, as written in the file.
    pub key: String,
    /// Its values: one, unless the option may be repeated.
    pub values: Vec<String>,
    /// Its position, e.g. `rehearse.hcl:3:1`.
    pub place: String,
}

/// All that `rehearse.hcl` has.
pub struct ProjectFile {
    pub settings: Vec<ProjectSetting>,
    pub supporting_jobs: Vec<SupportingJobBlock>,
}

/// All problems of the file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", rehearse_nomad::escape::joined(.0))]
pub struct SettingsError(pub Vec<String>);

/// Returns the text that the file sets for a key outside of all blocks, if the file can be parsed.
pub fn top_level_text(text: &str, key: &str) -> Option<String> {
    let body = text::parse_body(text).ok()?;
    let value = &body.get_attribute(key)?.value;
    value.as_str().map(str::to_owned)
}

/// Reads the file's text and checks it against the options of `command`. `refused` is an additional check: it
/// returns what is wrong with an entry that the command line accepts.
///
/// Fails with all problems, each with its position.
pub fn read(
    file: &str,
    text: &str,
    command: &Command,
    refused: &dyn Fn(&ProjectSetting) -> Option<String>,
) -> Result<Vec<ProjectSetting>, SettingsError> {
    read_with_positions(file, text, command, refused)
        .map(|file| file.settings)
        .map_err(|problems| SettingsError(problems.iter().map(ToString::to_string).collect()))
}

/// Like [`read`], with the line and the column of each problem as numbers.
pub fn read_with_positions(
    file: &str,
    text: &str,
    command: &Command,
    refused: &dyn Fn(&ProjectSetting) -> Option<String>,
) -> Result<ProjectFile, Vec<ScenarioProblem>> {
    let body =
        text::parse_body(text).map_err(|error| vec![ScenarioProblem::syntax(file, error)])?;
    let mut reader = Reader {
        file,
        text,
        root: command,
        refused,
        settings: Vec::new(),
        supporting_jobs: Vec::new(),
        problems: Vec::new(),
    };
    reader.body(&body, command, &[]);
    if reader.problems.is_empty() {
        Ok(ProjectFile {
            settings: reader.settings,
            supporting_jobs: reader.supporting_jobs,
        })
    } else {
        Err(reader.problems)
    }
}

struct Reader<'a> {
    file: &'a str,
    text: &'a str,
    root: &'a Command,
    refused: &'a dyn Fn(&ProjectSetting) -> Option<String>,
    settings: Vec<ProjectSetting>,
    supporting_jobs: Vec<SupportingJobBlock>,
    problems: Vec<ScenarioProblem>,
}

impl Reader<'_> {
    fn at(&self, part: &impl Span, message: impl Into<String>) -> ScenarioProblem {
        ScenarioProblem::at(self.file, self.text, part.span(), message)
    }

    fn place(&self, part: &impl Span) -> String {
        let ScenarioProblem { line, column, .. } = self.at(part, "");
        format!("{}:{line}:{column}", self.file)
    }

    fn body(&mut self, body: &Body, command: &Command, path: &[String]) {
        for structure in body {
            let read = match structure {
                Structure::Attribute(attribute) => self.attribute(attribute, command, path),
                Structure::Block(block) => self.block(block, command, path),
            };
            self.problems.extend(read.err());
        }
    }

    fn block(
        &mut self,
        block: &Block,
        command: &Command,
        path: &[String],
    ) -> Result<(), ScenarioProblem> {
        let name = block.ident.as_str();
        if name == SUPPORTING_JOB {
            if !path.is_empty() {
                return Err(self.at(
                    &block.ident,
                    format!("`{name}` belongs outside of all blocks"),
                ));
            }
            return self.supporting_job(block);
        }
        if let Some(label) = block.labels.first() {
            return Err(self.at(label, format!("`{name}` takes no label")));
        }
        let Some(below) = command.find_subcommand(name) else {
            let known = Vec::from_iter(command.get_subcommands().map(Command::get_name));
            let hint = suggest(name, known);
            return Err(self.at(&block.ident, format!("unknown command `{name}`{hint}")));
        };
        self.body(&block.body, below, &[path, &[name.to_owned()]].concat());
        Ok(())
    }

    fn supporting_job(&mut self, block: &Block) -> Result<(), ScenarioProblem> {
        let [file] = &block.labels[..] else {
            let message = format!("`{SUPPORTING_JOB}` takes one label: the path of a job file");
            return Err(self.at(&block.ident, message));
        };
        let mut hosts = BTreeMap::new();
        for structure in &block.body {
            match structure {
                Structure::Attribute(attribute) if attribute.key.as_str() == "hosts" => {
                    hosts = self.hosts(&attribute.value)?;
                }
                _ => {
                    let message = format!(
                        "`{SUPPORTING_JOB}` has only `hosts = {{ \"HOSTNAME\" = \"SERVICE\" }}`"
                    );
                    return Err(self.at(structure, message));
                }
            }
        }
        self.supporting_jobs.push(SupportingJobBlock {
            file: file.as_str().into(),
            hosts,
            place: self.place(&block.ident),
        });
        Ok(())
    }

    /// Reads the service of each hostname.
    fn hosts(&self, value: &Expression) -> Result<BTreeMap<String, String>, ScenarioProblem> {
        let wrong_form = || {
            self.at(
                value,
                r#"`hosts` takes `{ "HOSTNAME" = "SERVICE" }`, with quotes"#,
            )
        };
        let mut hosts = BTreeMap::new();
        for (key, service) in value.as_object().ok_or_else(wrong_form)? {
            let host = match key {
                ObjectKey::Ident(name) => Some(name.as_str()),
                ObjectKey::Expression(name) => name.as_str(),
            };
            let host = host.ok_or_else(wrong_form)?.to_lowercase();
            let service = service.expr().as_str().ok_or_else(wrong_form)?;
            if !is_outside_hostname(&host) {
                let message = format!(
                    "`{host}` is not the name of another host; `hosts` takes no address or port"
                );
                return Err(self.at(key, message));
            }
            let mut others = self.supporting_jobs.iter();
            if hosts.contains_key(&host) || others.any(|other| other.hosts.contains_key(&host)) {
                return Err(self.at(key, format!("`{host}` is set twice")));
            }
            hosts.insert(host, service.to_owned());
        }
        Ok(hosts)
    }

    fn attribute(
        &mut self,
        attribute: &Attribute,
        command: &Command,
        path: &[String],
    ) -> Result<(), ScenarioProblem> {
        let name = key(attribute.key.as_str());
        let mut users = options_below(command, path);
        users.retain(|(user, key, _)| *key == name && reaches(path, user, key));
        let anywhere = path.is_empty() && name == CLUSTER;
        if users.is_empty() && !anywhere {
            return Err(self.at(&attribute.key, unknown(&name, command, path)));
        }
        if self
            .settings
            .iter()
            .any(|setting| setting.path == path && setting.key == name)
        {
            return Err(self.at(&attribute.key, format!("`{name}` is set twice")));
        }

        let values = values(&attribute.value)
            .map_err(|message| self.at(&attribute.value, format!("`{name}` {message}")))?;
        let mut problems = Vec::from_iter(users.iter().filter_map(|(user, _, arg)| {
            self.check_value(user, (&name, arg), &attribute.value, &values)
                .err()
        }));
        if !problems.is_empty() {
            let suits_others = problems.len() < users.len();
            let mut message = problems.swap_remove(0);
            if suits_others {
                message += ". Put it in the blocks of the commands that it is for";
            }
            return Err(self.at(&attribute.value, message));
        }

        let setting = ProjectSetting {
            path: path.to_vec(),
            key: name,
            values,
            place: self.place(&attribute.key),
        };
        if let Some(message) = (self.refused)(&setting) {
            return Err(self.at(&attribute.key, message));
        }
        self.settings.push(setting);
        Ok(())
    }

    /// Checks the values with the parser of the command line.
    fn check_value(
        &self,
        path: &[String],
        (name, arg): (&str, &Arg),
        value: &Expression,
        values: &[String],
    ) -> Result<(), String> {
        let long = arg.get_long().unwrap_or_default();
        let flag = !arg.get_action().takes_values();
        let repeatable = matches!(arg.get_action(), ArgAction::Append);
        let of = match path {
            [] => String::new(),
            _ => format!(" of `{}`", path.join(" ")),
        };
        match value {
            Expression::Bool(_) if flag => return Ok(()),
            _ if flag => return Err(format!("`{name}` takes `true` or `false`")),
            Expression::Array(_) if !repeatable => {
                return Err(format!("`{name}`{of} takes one value, not a list"));
            }
            _ => {}
        }
        let words = values.iter().map(|value| format!("--{long}={value}"));
        let line = std::iter::once("rehearse".to_owned())
            .chain(path.iter().cloned())
            .chain(words);
        let Err(error) = self.root.clone().try_get_matches_from(line) else {
            return Ok(());
        };
        match error.kind() {
            ErrorKind::InvalidValue | ErrorKind::ValueValidation => {
                let why = std::error::Error::source(&error).map(ToString::to_string);
                let why = why.unwrap_or_else(|| match error.get(ContextKind::ValidValue) {
                    Some(ContextValue::Strings(known)) => format!("expected {}", known.join(", ")),
                    _ => "the value is invalid".to_owned(),
                });
                // The lists have the values of variables, which may be secrets.
                if repeatable {
                    return Err(format!("`{name}`{of} has an invalid value: {why}"));
                }
                let value = with_hosts_only(&values.concat());
                Err(format!("`{name}`{of} cannot be `{value}`: {why}"))
            }
            // Other errors, such as a missing argument, are not problems of the file.
            _ => Ok(()),
        }
    }
}

fn is_outside_hostname(host: &str) -> bool {
    let is_name = regex::regex!(r"^[a-z0-9_][a-z0-9_-]*(\.[a-z0-9_-]+)*$").is_match(host);
    is_name && host != "localhost" && host.parse::<Ipv4Addr>().is_err()
}

/// Returns the message about a name that is no key in the block of a command.
fn unknown(name: &str, command: &Command, path: &[String]) -> String {
    if let Some(advice) = advice(name, command, path) {
        return format!("`{name}` cannot be set here: {advice}");
    }
    let options = options_below(command, path);
    let known = BTreeSet::from_iter(options.iter().map(|(_, key, _)| key.as_str()));
    let hint = suggest(name, known);
    let command = match path {
        [] => "no command accepts it".to_owned(),
        _ => format!("`{}` does not accept it", path.join(" ")),
    };
    format!("unknown option `{name}`: {command}{hint}")
}

/// Returns the options that can be set for a command and its subcommands, each with the path of its command and its key.
pub fn options_below<'c>(
    command: &'c Command,
    path: &[String],
) -> Vec<(Vec<String>, String, &'c Arg)> {
    let own = command.get_arguments();
    let mut options =
        Vec::from_iter(own.filter_map(|arg| Some((path.to_vec(), settable_key(arg)?, arg))));
    for sub in command.get_subcommands() {
        let below = [path, &[sub.get_name().to_owned()]].concat();
        options.extend(options_below(sub, &below));
    }
    options
}

/// Returns a value as it would be written on the command line.
fn values(value: &Expression) -> Result<Vec<String>, String> {
    let values = match value {
        Expression::Array(list) => list.iter().map(plain_value).collect(),
        single => plain_value(single).map(|text| vec![text]),
    };
    values.ok_or_else(|| "takes a string, a number, `true`, `false`, or a list of these".to_owned())
}

fn plain_value(value: &Expression) -> Option<String> {
    match value {
        Expression::String(text) => Some(text.as_str().to_owned()),
        Expression::Number(number) => Some(number.to_string()),
        Expression::Bool(yes) => Some(yes.to_string()),
        _ => None,
    }
}
