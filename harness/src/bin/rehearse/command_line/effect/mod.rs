//! The one judge of options that cannot take effect. A typed one is refused. A value from `rehearse.hcl` or the
//! environment is dropped silently, because it may be meant for other commands.

mod table;
#[cfg(test)]
mod tests;

use std::ffi::OsStr;
use std::path::Path;
use std::sync::Arc;

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command, CommandFactory as _, Id};
use nomad_harness::failure::Failure;
use nomad_harness::job_test::{JobsUnderTest, add_job_secrets};
use nomad_harness::runs;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_scenario::scenario::Scenario;

use self::table::RULES;
use super::stored_secrets::RerunSecrets;

/// The options that choose where a command works. If presets contradict each other, the first of these gives way.
const KINDS_OF_CLUSTER: [&str; 3] = ["fleet", "cluster", "target"];

/// A situation in which options have no effect.
struct Rule {
    commands: &'static [&'static str],
    when: fn(&CommandInvocation) -> bool,
    options: Options,
    /// The end of the sentence "`--option` cannot be used".
    why: &'static str,
}

/// Names of options, separated by blanks.
enum Options {
    These(&'static [&'static str]),
    AllExcept(&'static str),
}

impl Options {
    fn contains(&self, option: &str) -> bool {
        match self {
            Self::These(lists) => lists.iter().any(|list| is_in(list, option)),
            Self::AllExcept(list) => !is_in(list, option) && !is_in("format quiet verbose", option),
        }
    }
}

pub fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

/// Returns the name of an option without its dashes, or the ID of a positional argument.
pub fn name_of(arg: &Arg) -> &str {
    arg.get_long().unwrap_or(arg.get_id().as_str())
}

/// A command with the values of its options.
#[derive(Clone)]
pub struct CommandInvocation {
    /// For example `job run`.
    pub name: String,
    /// Its arguments, including the global ones, with their built-in defaults.
    pub args: Vec<Arg>,
    pub matches: ArgMatches,
    /// Empty until `run` has read them.
    pub scenarios: Vec<Scenario>,
    /// Empty until the jobs are read.
    pub job_secrets: RunSecrets,
    /// All copies share them.
    pub rerun_secrets: Arc<RerunSecrets>,
}

impl CommandInvocation {
    pub fn new(mut matches: &ArgMatches) -> Self {
        let mut command: &Command = &crate::Cli::command();
        let mut args: Vec<Arg> = command.get_arguments().cloned().collect();
        let mut path = Vec::new();
        while let Some((name, below)) = matches.subcommand() {
            command = command.find_subcommand(name).expect("it was parsed");
            // Only global options reach a subcommand.
            args.retain(Arg::is_global_set);
            args.extend(command.get_arguments().cloned());
            path.push(name);
            matches = below;
        }
        Self {
            name: path.join(" "),
            args,
            matches: matches.clone(),
            scenarios: Vec::new(),
            job_secrets: RunSecrets::default(),
            rerun_secrets: Arc::default(),
        }
    }

    pub fn with_scenarios<'s>(&self, scenarios: impl IntoIterator<Item = &'s Scenario>) -> Self {
        Self {
            scenarios: scenarios.into_iter().cloned().collect(),
            ..self.clone()
        }
    }

    pub fn with_jobs(&self, jobs: Option<&JobsUnderTest>) -> Self {
        Self {
            job_secrets: add_job_secrets(RunSecrets::default(), jobs),
            ..self.clone()
        }
    }

    /// Fails if a typed option cannot take effect.
    pub fn check(&self) -> Result<(), Failure> {
        // The command of a fleet's worker was not typed: it also has the values of `rehearse.hcl`.
        if self.has("share") {
            return Ok(());
        }

        let mut problems = Vec::new();
        for arg in &self.args {
            if self.is_typed(name_of(arg))
                && let Some(why) = self.why_without_effect(name_of(arg))
            {
                problems.push((format!("{} cannot be used {why}", self.describe(arg)), None));
            }
        }
        if problems.is_empty() {
            return Ok(());
        }
        Err(Failure::in_files(problems))
    }

    /// Returns the command without the options that would be refused if they were typed.
    pub fn effective(&self) -> Self {
        let mut rest = self.clone();
        rest.args.retain(|arg| self.has_effect(name_of(arg)));
        if rest.args.len() == self.args.len() {
            return rest;
        }
        // Others may have had an effect only together with those.
        rest.effective()
    }

    /// Returns the IDs of the options whose preset values cannot take effect.
    pub fn presets_without_effect(&self) -> Vec<Id> {
        let mut rest = self.clone();
        let mut dropped = Vec::new();
        loop {
            let mut found = Vec::from_iter(rest.args.iter().filter(|arg| rest.is_idle_preset(arg)));
            // The others may be without effect only because of one that chooses the kind of cluster.
            let choice = KINDS_OF_CLUSTER
                .iter()
                .find_map(|kind| found.iter().find(|arg| name_of(arg) == *kind));
            if let Some(&choice) = choice {
                found = vec![choice];
            }
            if found.is_empty() {
                return dropped;
            }
            dropped.extend(found.iter().map(|arg| arg.get_id().clone()));
            rest.args.retain(|arg| !dropped.contains(arg.get_id()));
        }
    }

    fn is_idle_preset(&self, arg: &Arg) -> bool {
        let option = name_of(arg);
        let is_built_in = self.values(option) == arg.get_default_values();
        // Only the scenarios say whether the files of `--from` are read, although it is not booted.
        let needs_scenarios = option == "from";
        self.has(option)
            && !self.is_typed(option)
            && !is_built_in
            && !needs_scenarios
            && !self.has_effect(option)
    }

    fn describe(&self, arg: &Arg) -> String {
        match arg.get_long() {
            Some("format") if self.is_json() => "`--format json`".to_owned(),
            Some(long) => format!("`--{long}`"),
            None => format!("the argument {}", name_of(arg).to_uppercase()),
        }
    }

    pub fn has_effect(&self, option: &str) -> bool {
        self.why_without_effect(option).is_none()
    }

    fn why_without_effect(&self, option: &str) -> Option<&'static str> {
        let rule = RULES.iter().find(|rule| {
            rule.commands.contains(&self.name.as_str())
                && rule.options.contains(option)
                && (rule.when)(self)
        })?;
        Some(rule.why)
    }

    /// Returns the configuration of `--from`. A preset one gives way to an option that asks for another cluster.
    pub fn chosen_configuration(&self) -> Option<&Path> {
        let is_elsewhere = self.has("cluster fleet list")
            || self.is_live()
            || (self.is_typed("target") && self.is("target", "process"))
            || self.is_typed("like");
        let is_chosen = self.is_typed("from") || !is_elsewhere;
        self.value("from")
            .filter(|_| is_chosen && !self.has("share"))
            .map(Path::new)
    }

    pub fn has_configuration(&self) -> bool {
        self.chosen_configuration().is_some()
    }

    /// Returns the value of an option, if the command has it.
    pub fn get<T: Clone + Send + Sync + 'static>(&self, option: &str) -> Option<T> {
        self.matches.try_get_one(self.id(option)?).ok()?.cloned()
    }

    /// Returns the values of an option as they were written.
    pub fn values(&self, option: &str) -> Vec<&OsStr> {
        let values = self.id(option).and_then(|id| self.matches.get_raw(id));
        values.into_iter().flatten().collect()
    }

    fn id(&self, option: &str) -> Option<&str> {
        let arg = self.args.iter().find(|arg| name_of(arg) == option)?;
        Some(arg.get_id().as_str())
    }

    pub fn is_typed(&self, option: &str) -> bool {
        self.id(option).and_then(|id| self.matches.value_source(id))
            == Some(ValueSource::CommandLine)
    }

    /// Returns whether the value of an option, if it is not the built-in default, comes from `rehearse.hcl`.
    pub fn is_from_file(&self, option: &str) -> bool {
        self.id(option).and_then(|id| self.matches.value_source(id))
            == Some(ValueSource::DefaultValue)
    }

    fn value(&self, option: &str) -> Option<&OsStr> {
        self.values(option).first().copied()
    }

    /// Returns whether one of these options is switched on or has a value, wherever that comes from.
    pub fn has(&self, options: &str) -> bool {
        let mut ids = options.split(' ').filter_map(|option| self.id(option));
        ids.any(|id| match self.matches.try_get_one::<bool>(id) {
            Ok(flag) => flag == Some(&true),
            Err(_) => self.matches.contains_id(id),
        })
    }

    /// Returns whether an option has one of these values.
    fn is(&self, option: &str, values: &str) -> bool {
        self.value(option)
            .and_then(OsStr::to_str)
            .is_some_and(|value| is_in(values, value))
    }

    fn is_json(&self) -> bool {
        self.is("format", "json")
    }

    /// Returns whether the command line itself names machines on AWS.
    pub fn names_machines(&self) -> bool {
        self.is_typed("attach") || self.is_typed("attach-tag")
    }

    fn is_live(&self) -> bool {
        self.has("target") && !self.is("target", "docker process")
    }

    fn has_several_clusters(&self) -> bool {
        self.get::<u16>("jobs") > Some(1)
    }

    fn uses_image(&self) -> bool {
        self.is("engine", "image") || (self.is("engine", "auto") && self.has("image"))
    }

    fn reads_terraform_output(&self) -> bool {
        let mut paths = ["dir", "from"]
            .into_iter()
            .filter_map(|option| self.value(option));
        paths.any(|path| nomad_harness::from::values::is_terraform_output(Path::new(path)))
    }

    /// Returns whether the scenarios are known, and none has this property.
    fn no_scenario(&self, property: impl Fn(&Scenario) -> bool) -> bool {
        !self.scenarios.is_empty() && !self.scenarios.iter().any(property)
    }

    /// Returns whether a scenario runs on a cluster of `--from`.
    pub fn boots_for(&self, scenario: &Scenario) -> bool {
        self.chosen_configuration().is_some()
            && !self.has("cluster fleet")
            && runs::runs_on_configuration(scenario, self.has("snapshot"))
    }
}
