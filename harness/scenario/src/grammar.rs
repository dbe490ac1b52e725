//! The types that describe the words of the scenario language: their names, their arguments, and how a value
//! is created from them. The tables of steps, faults, probes, choices of agents and workloads are in their
//! own modules. The parser, the checks and the reference in `docs/scenario-reference.md` all use these
//! tables, so they always match.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value as Json;

/// A word of the language: a probe, a workload, or a way to choose agents.
pub struct Keyword<T: 'static> {
    pub name: &'static str,
    /// What it means, in one sentence.
    pub about: &'static str,
    /// Its arguments.
    pub args: &'static [ArgumentSyntax],
    /// The measurements that it provides for later steps.
    pub takes: &'static [MeasurementDefinition],
    /// Creates the value. The arguments were already checked.
    pub build: fn(&KeywordArguments) -> T,
}

impl<T> Keyword<T> {
    /// Returns a word without arguments.
    pub(crate) const fn plain(
        name: &'static str,
        about: &'static str,
        build: fn(&KeywordArguments) -> T,
    ) -> Self {
        Self {
            name,
            about,
            args: &[],
            takes: &[],
            build,
        }
    }
}

/// A row in the index of the reference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    Checks,
    Faults,
    Measurements,
    Structure,
    Jobs,
    Deployments,
    Tasks,
    Clients,
    Servers,
    Upgrades,
    Settings,
    Companions,
}

/// The name and description of a measurement that a workload takes.
pub struct MeasurementDefinition {
    /// Its name, e.g. `leaderless_ms`. The last part is the unit.
    pub name: &'static str,
    /// Its description.
    pub about: &'static str,
}

/// The definition of an argument in the scenario language.
pub struct ArgumentSyntax {
    pub name: &'static str,
    /// The type of its value.
    pub of: ArgumentType,
    /// Whether it is required.
    pub need: ArgumentPresence,
    /// Its description, in one line.
    pub about: &'static str,
}

impl ArgumentSyntax {
    /// Creates a required argument.
    pub(crate) const fn required(
        name: &'static str,
        of: ArgumentType,
        about: &'static str,
    ) -> Self {
        Self {
            name,
            of,
            need: ArgumentPresence::Required,
            about,
        }
    }

    /// Creates an optional argument.
    pub(crate) const fn optional(
        name: &'static str,
        of: ArgumentType,
        about: &'static str,
    ) -> Self {
        Self {
            name,
            of,
            need: ArgumentPresence::Optional,
            about,
        }
    }
}

/// Whether an argument is required.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ArgumentPresence {
    Required,
    /// It is optional. Its `about` describes the default.
    Optional,
}

/// The type of an argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ArgumentType {
    /// A duration with its unit, e.g. `"15s"`.
    Duration,
    /// An integer, at least 0.
    Count,
    /// The number that a probe expects, which is at least `from`. `at_least` and `at_most` can take its place.
    ExactCount {
        from: u64,
    },
    /// An integer, at least 1.
    Rate,
    Text,
    /// `true` or `false`.
    Flag,
    /// The ID of a job that an earlier step submits.
    Job,
    /// The label of a port of the step's job.
    Port,
    /// A group of the step's job.
    Group,
    /// A job's file, or a built-in job.
    JobFile,
    /// Values for the `variable` blocks of the step's job.
    JobVariables,
    /// A choice of agents.
    Agents,
    /// `server` or `client`.
    Role,
    /// A region in the scenario's `needs`.
    Region,
    /// One of these words.
    Choice(&'static [&'static str]),
    /// An object whose values are texts.
    Texts,
    /// A list of texts.
    Words,
    /// Any value.
    Json,
    /// An object with paths into a JSON reply, and the expected values.
    Paths,
    /// A duration if the measurement's name ends in `_ms`, otherwise a number.
    Limit,
    /// A name for a new measurement.
    NewMeasure,
}

impl fmt::Display for ArgumentType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Duration => "a duration, e.g. `\"15s\"`",
            Self::Count => "a whole number from 0",
            Self::ExactCount { from } => return write!(f, "a whole number from {from}"),
            Self::Rate => "a whole number from 1",
            Self::Text => "a quoted string",
            Self::Flag => "`true` or `false`",
            Self::Job => "the ID of a submitted job",
            Self::Port => "the label of a port of the job",
            Self::Group => "a group of the job",
            Self::JobFile => "a path to a job file, or `builtin.NAME`",
            Self::JobVariables => "values, e.g. `{ version = \"2\" }`",
            Self::Agents => "agents, e.g. `leader` or `\"server-1\"`",
            Self::Role => "`server` or `client`",
            Self::Region => "a region of `needs`, in quotes",
            Self::Choice(words) => {
                let quoted: Vec<_> = words.iter().map(|word| format!("`\"{word}\"`")).collect();
                return f.write_str(&quoted.join(" or "));
            }
            Self::Texts => "a map of strings, e.g. `{ key = \"value\" }`",
            Self::Words => "a list of strings, e.g. `[\"program\", \"argument\"]`",
            Self::Json => "any value",
            Self::Paths => "values by path, e.g. `{ \"Servers[0].Voter\" = true }`",
            Self::Limit => "a duration if the name ends in `_ms`, otherwise a number",
            Self::NewMeasure => "a name that ends in `_ms`",
        })
    }
}

/// A job's text that was found and checked.
#[derive(Clone, Debug, PartialEq)]
pub struct ScenarioJobText {
    /// The job's name in steps: the file's name without its ending.
    pub name: String,
    pub id: String,
    /// The job in HCL, with the values of its variables.
    pub hcl: String,
    /// `None` for a built-in job.
    pub file: Option<SubmittedFile>,
}

/// A job file of the user that a scenario submits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubmittedFile {
    pub path: String,
    /// As it is written.
    pub text: String,
    pub variables: serde_json::Map<String, serde_json::Value>,
}

/// The value of an argument.
#[derive(Clone, Debug, PartialEq)]
pub enum ArgumentValue {
    Duration(Duration),
    /// For `Count`, `ExactCount` and `Rate`.
    Count(u64),
    /// For `Limit`, in milliseconds for durations.
    Number(f64),
    /// For all types that are written as a word or a text.
    Text(String),
    Flag(bool),
    /// For `JobFile`.
    Job(ScenarioJobText),
    /// For `Agents`: a word of the table of choices, with its arguments.
    Word(&'static str, KeywordArguments),
    /// For `Texts`, and for the names of agents.
    Texts(BTreeMap<String, String>),
    Words(Vec<String>),
    Json(Json),
    Paths(BTreeMap<String, Json>),
}

/// The checked arguments of one word. Reading an argument that is not in the word's table, or that has
/// another type, is a bug. The tests create every word once to find such bugs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct KeywordArguments(BTreeMap<&'static str, ArgumentValue>);

macro_rules! getters {
    ($($get:ident, $opt:ident, $variant:ident, $of:ty, $what:literal;)*) => {$(
        #[doc = concat!("Returns ", $what, "; `None` where it is left out.")]
        pub fn $opt(&self, name: &str) -> Option<$of> {
            match self.0.get(name) {
                Some(ArgumentValue::$variant(value)) => Some(value.clone()),
                _ => None,
            }
        }

        #[doc = concat!("Returns ", $what, ".")]
        ///
        /// # Panics
        /// If it is missing. The parser makes sure that this cannot happen.
        pub fn $get(&self, name: &str) -> $of {
            self.$opt(name)
                .unwrap_or_else(|| panic!("`{name}` is required, and checked before"))
        }
    )*};
}

impl KeywordArguments {
    /// Adds an argument.
    pub(crate) fn put(&mut self, name: &'static str, value: ArgumentValue) {
        self.0.insert(name, value);
    }

    /// Returns whether this argument is set.
    pub(crate) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// Returns whether a flag is given, and `true`.
    pub(crate) fn is_on(&self, name: &str) -> bool {
        self.opt_flag(name) == Some(true)
    }

    /// Returns the variant that a [`ArgumentType::Choice`] names; `None` if it is missing.
    pub(crate) fn opt_choice<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        serde_json::from_value(Json::String(self.opt_text(name)?)).ok()
    }

    /// Returns a count as `usize`. Larger values are limited to its maximum.
    pub(crate) fn opt_size(&self, name: &str) -> Option<usize> {
        self.opt_count(name)
            .map(|count| usize::try_from(count).unwrap_or(usize::MAX))
    }

    /// Returns a rate per second. Larger values are limited to the maximum of `u32`.
    ///
    /// # Panics
    /// If it is missing. The parser makes sure that this cannot happen.
    pub(crate) fn rate(&self, name: &str) -> u32 {
        u32::try_from(self.count(name)).unwrap_or(u32::MAX)
    }

    /// Returns a choice of agents: the word and its arguments.
    ///
    /// # Panics
    /// If it is missing. The parser makes sure that this cannot happen.
    pub(crate) fn word(&self, name: &str) -> (&'static str, &KeywordArguments) {
        self.opt_word(name)
            .unwrap_or_else(|| panic!("`{name}` is required, and checked before"))
    }

    /// Returns a choice of agents; `None` if it is missing.
    pub(crate) fn opt_word(&self, name: &str) -> Option<(&'static str, &KeywordArguments)> {
        match self.0.get(name) {
            Some(ArgumentValue::Word(word, args)) => Some((word, args)),
            _ => None,
        }
    }

    getters! {
        duration, opt_duration, Duration, Duration, "a duration";
        count, opt_count, Count, u64, "a count";
        number, opt_number, Number, f64, "a limit";
        text, opt_text, Text, String, "a text";
        flag, opt_flag, Flag, bool, "a flag";
        job_text, opt_job_text, Job, ScenarioJobText, "a job's text";
        texts, opt_texts, Texts, BTreeMap<String, String>, "an object of texts";
        words, opt_words, Words, Vec<String>, "a list of strings";
        json, opt_json, Json, Json, "any value";
        paths, opt_paths, Paths, BTreeMap<String, Json>, "paths with their values";
    }
}

#[cfg(test)]
mod tests {

    #[test]
    fn nearest_finds_typos_but_not_different_words() {
        let known = ["kill", "stop", "pause", "restart"];
        assert_eq!(rehearse_hcl::nearest("kil", known), Some("kill"));
        assert_eq!(rehearse_hcl::nearest("klil", known), Some("kill"));
        assert_eq!(rehearse_hcl::nearest("Restart", known), Some("restart"));
        assert_eq!(rehearse_hcl::nearest("explode", known), None);
        assert_eq!(rehearse_hcl::nearest("bogus", ["logs", "group"]), None);
        assert_eq!(
            rehearse_hcl::nearest("restrat-engnie", ["restart-engine"]),
            Some("restart-engine")
        );
    }

    #[test]
    fn without_a_similar_word_suggest_lists_all_words() {
        assert_eq!(
            rehearse_nomad::spelling::suggest("explode", ["kill", "stop"]),
            " (expected `kill`, `stop`)"
        );
        let none: [&str; 0] = [];
        assert_eq!(
            rehearse_nomad::spelling::suggest("explode", none),
            " (there is none)"
        );
    }
}
