//! Parses the arguments of a block, and checks them against the tables of the language.

use std::collections::BTreeMap;
use std::time::Duration;

use hcl_edit::Span as _;
use hcl_edit::expr::Expression;
use hcl_edit::structure::Block;
use rehearse_hcl::duration;
use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::spelling::suggest;
use serde_json::Value as Json;

use super::reader::Reader;
use super::value::kind_of;
use crate::grammar::{
    ArgumentPresence, ArgumentSyntax, ArgumentType, ArgumentValue, KeywordArguments,
};
use crate::probe::bound::BOUND_ARGUMENTS;
use crate::step::{ForEach, check_path};

/// What is known from other arguments of the same block.
#[derive(Default)]
struct BlockContext {
    job: Option<String>,
    /// Whether limits are times.
    timed: bool,
}

/// Stands for the namespace of a job whose file computes it.
const ANY_NAMESPACE: &str = "*";

impl Reader<'_> {
    /// Parses the arguments of a block. `label` is the block's label, if it has one.
    pub(super) fn parse_arguments(
        &mut self,
        block: &Block,
        known: &[&'static ArgumentSyntax],
        label: Option<&str>,
    ) -> KeywordArguments {
        let mut args = KeywordArguments::default();
        let mut context = BlockContext {
            job: None,
            timed: label.is_some_and(|name| name.ends_with("_ms")),
        };
        let names: Vec<_> = known.iter().map(|arg| arg.name).collect();
        self.check_keys(block, &block_name(block), &names);
        // The job comes first, because groups, ports and variables are checked against it.
        let mut ordered: Vec<&'static ArgumentSyntax> = known.to_vec();
        ordered.sort_by_key(|arg| !matches!(arg.of, ArgumentType::Job | ArgumentType::JobFile));
        for arg in ordered {
            match block.body.get_attribute(arg.name) {
                Some(attribute) if arg.of == ArgumentType::JobFile => {
                    if let Some(value) = self.parse_job_argument(&attribute.value, block) {
                        args.put(arg.name, value);
                    }
                }
                // This is parsed together with the job.
                Some(_) if arg.of == ArgumentType::JobVariables => {}
                Some(attribute) => {
                    let value = self.parse_argument(arg, &attribute.value, &context);
                    if let (ArgumentType::Job, Some(ArgumentValue::Text(job))) = (arg.of, &value) {
                        context.job = Some(job.clone());
                    }
                    if let Some(value) = value {
                        args.put(arg.name, value);
                    }
                }
                None if matches!(arg.of, ArgumentType::ExactCount { .. }) && has_bound(block) => {}
                None if arg.need == ArgumentPresence::Required => {
                    let block_text = block_name(block);
                    self.add_problem(
                        block.ident.span(),
                        format!("{block_text} needs `{}`, which takes {}", arg.name, arg.of),
                    );
                }
                None => {}
            }
        }
        args
    }

    fn parse_argument(
        &mut self,
        arg: &ArgumentSyntax,
        expr: &Expression,
        context: &BlockContext,
    ) -> Option<ArgumentValue> {
        match arg.of {
            ArgumentType::Agents => match self.parse_agents(expr)? {
                ArgumentValue::Word("zones", _) if arg.name != ForEach::AGENTS => {
                    let message = "`zones` only works in `for_each { agents = zones }`";
                    self.refuse(expr.span(), message)
                }
                agents => Some(agents),
            },
            ArgumentType::Role => self.parse_role(expr),
            _ => {
                let value = self.evaluate(expr)?;
                let read = self.convert_value(arg, &value, context);
                match read {
                    Ok(value) => Some(value),
                    Err(message) => self.refuse(expr.span(), message),
                }
            }
        }
    }

    fn convert_value(
        &mut self,
        arg: &ArgumentSyntax,
        value: &Json,
        context: &BlockContext,
    ) -> Result<ArgumentValue, String> {
        let other = || wrong_type(arg.name, arg.of, value);
        let text = || value.as_str().map(str::to_owned).ok_or_else(other);
        Ok(match arg.of {
            ArgumentType::Duration => ArgumentValue::Duration(parse_duration(arg.name, value)?),
            ArgumentType::Count => ArgumentValue::Count(value.as_u64().ok_or_else(other)?),
            ArgumentType::ExactCount { from } => {
                ArgumentValue::Count(value.as_u64().filter(|n| *n >= from).ok_or_else(other)?)
            }
            ArgumentType::Rate => {
                ArgumentValue::Count(value.as_u64().filter(|n| *n > 0).ok_or_else(other)?)
            }
            ArgumentType::Text => ArgumentValue::Text(text()?),
            ArgumentType::Flag => ArgumentValue::Flag(value.as_bool().ok_or_else(other)?),
            ArgumentType::Json => ArgumentValue::Json(value.clone()),
            ArgumentType::Job => ArgumentValue::Text(self.check_job(text()?)?),
            ArgumentType::Region => ArgumentValue::Text(self.check_region(text()?)?),
            ArgumentType::Port | ArgumentType::Group => {
                let word = text()?;
                self.check_group_or_port(arg.of, &word, context)?;
                ArgumentValue::Text(word)
            }
            ArgumentType::Choice(words) => {
                let word = text()?;
                if !words.contains(&word.as_str()) {
                    let hint = suggest(&word, words.iter().copied());
                    return Err(format!("`{}` cannot be `{word}`{hint}", arg.name));
                }
                ArgumentValue::Text(word)
            }
            ArgumentType::Texts => ArgumentValue::Texts(parse_texts(value).ok_or_else(other)?),
            ArgumentType::Words => ArgumentValue::Words(parse_words(value).ok_or_else(other)?),
            ArgumentType::Paths => {
                let entries = value.as_object().ok_or_else(other)?;
                for path in entries.keys() {
                    check_path(path)?;
                }
                let pairs = entries.iter().map(|(k, v)| (k.clone(), v.clone()));
                ArgumentValue::Paths(pairs.collect())
            }
            ArgumentType::Limit => ArgumentValue::Number(parse_limit(arg, value, context.timed)?),
            ArgumentType::NewMeasure => {
                let name = text()?;
                self.add_measure(&name)?;
                ArgumentValue::Text(name)
            }
            ArgumentType::Agents
            | ArgumentType::Role
            | ArgumentType::JobFile
            | ArgumentType::JobVariables => {
                return Err(other());
            }
        })
    }

    /// Returns a region's name if it is in the scenario's `needs`.
    pub(super) fn check_region(&self, name: String) -> Result<String, String> {
        if self.regions.contains(&name) {
            return Ok(name);
        }
        let hint = suggest(&name, self.regions.iter().map(String::as_str));
        Err(format!("`needs` has no region `{name}`{hint}"))
    }

    fn parse_job_argument(&mut self, expr: &Expression, block: &Block) -> Option<ArgumentValue> {
        let (mut variables, mut place) = (serde_json::Map::new(), None);
        if let Some(attribute) = block.body.get_attribute("variables") {
            place = attribute.value.span();
            match self.evaluate(&attribute.value) {
                Some(Json::Object(values)) => variables = values,
                Some(other) => {
                    let message = wrong_type("variables", ArgumentType::JobVariables, &other);
                    self.add_problem(place.clone(), message);
                }
                None => {}
            }
        }
        let file = self.parse_job_file(expr)?;
        let in_namespace = format!(
            "{}@{}",
            file.id,
            file.namespace.as_deref().unwrap_or(ANY_NAMESPACE)
        );
        self.jobs.insert(in_namespace, file.facts.clone());
        let in_default = self.jobs.get(&format!("{}@{DEFAULT_NAMESPACE}", file.id));
        let facts = in_default
            .filter(|_| file.namespace.is_some())
            .unwrap_or(&file.facts)
            .clone();
        self.jobs.insert(file.id.clone(), facts);
        Some(ArgumentValue::Job(
            self.set_job_variables(file, variables, place)?,
        ))
    }

    pub(super) fn check_job(&self, job: String) -> Result<String, String> {
        let in_any = job
            .rsplit_once('@')
            .map(|(id, _)| format!("{id}@{ANY_NAMESPACE}"));
        let is_in_any = in_any.is_some_and(|name| self.jobs.contains_key(&name));
        if self.jobs_unknown || is_in_any || self.jobs.contains_key(&job) {
            return Ok(job);
        }
        let known = self.jobs.keys().map(String::as_str);
        let hint = suggest(
            &job,
            known.filter(|name| name.contains('@') == job.contains('@')),
        );
        Err(format!("no earlier step submits the job `{job}`{hint}"))
    }

    /// Checks that the job has this group or port.
    fn check_group_or_port(
        &self,
        of: ArgumentType,
        word: &str,
        context: &BlockContext,
    ) -> Result<(), String> {
        let facts = context.job.as_ref().and_then(|job| self.jobs.get(job));
        let (Some(facts), Some(job)) = (facts, &context.job) else {
            return Ok(());
        };
        let (known, what) = match of {
            ArgumentType::Port => (&facts.ports, "port"),
            _ => (&facts.groups, "group"),
        };
        if known.contains(word) {
            return Ok(());
        }
        let hint = suggest(word, known.iter().map(String::as_str));
        Err(format!("job `{job}` has no {what} `{word}`{hint}"))
    }

    fn add_measure(&mut self, name: &str) -> Result<(), String> {
        if !name.ends_with("_ms") {
            return Err(format!(
                "`{name}` is a time in milliseconds, so its name must end in `_ms` (did you mean `{name}_ms`?)"
            ));
        }
        self.measures.insert(name.to_owned());
        Ok(())
    }
}

fn has_bound(block: &Block) -> bool {
    BOUND_ARGUMENTS
        .iter()
        .any(|bound| block.body.has_attribute(bound.name))
}

/// Returns a block's name with its label, for messages.
fn block_name(block: &Block) -> String {
    match block.labels.first() {
        Some(label) => format!("`{} \"{}\"`", block.ident.as_str(), label.as_str()),
        None => format!("`{}`", block.ident.as_str()),
    }
}

fn wrong_type(name: &str, of: ArgumentType, value: &Json) -> String {
    format!("`{name}` takes {of}, but this is {}", kind_of(value))
}

fn parse_duration(name: &str, value: &Json) -> Result<Duration, String> {
    match value {
        Json::Number(number) => Err(format!(
            "`{name}` is a duration and needs a unit (did you mean `\"{number}s\"`?)"
        )),
        Json::String(text) => match duration::parse_unsigned(text) {
            Ok(Duration::ZERO) => Err(format!("`{name}` must be longer than 0")),
            read => read,
        },
        _ => Err(wrong_type(name, ArgumentType::Duration, value)),
    }
}

/// Parses a limit for a measurement: a duration, which is converted to milliseconds, or a number.
fn parse_limit(arg: &ArgumentSyntax, value: &Json, timed: bool) -> Result<f64, String> {
    let name = arg.name;
    match (timed, value) {
        (false, Json::Number(number)) => Ok(number.as_f64().unwrap_or(f64::NAN)),
        (true, Json::String(text)) => Ok(duration::parse_unsigned(text)?.as_secs_f64() * 1000.0),
        (true, Json::Number(number)) => Err(format!(
            "the measurement is a time, so `{name}` needs a unit (did you mean `\"{number}ms\"`?)"
        )),
        (false, Json::String(text)) => Err(format!(
            "the measurement is not a time, so `{name}` takes a number without quotes and unit, not `\"{text}\"`"
        )),
        _ => Err(wrong_type(name, arg.of, value)),
    }
}

fn parse_words(value: &Json) -> Option<Vec<String>> {
    let items = value.as_array().filter(|items| !items.is_empty())?.iter();
    items.map(|item| item.as_str().map(str::to_owned)).collect()
}

fn parse_texts(value: &Json) -> Option<BTreeMap<String, String>> {
    let entries = value.as_object()?.iter();
    entries
        .map(|(key, value)| match value {
            Json::Bool(_) | Json::Number(_) => Some((key.clone(), value.to_string())),
            _ => Some((key.clone(), value.as_str()?.to_owned())),
        })
        .collect()
}
