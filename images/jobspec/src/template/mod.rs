//! Renders `template` blocks: Go's template language, with the functions that consul-template adds.
//!
//! A template that needs data from the servers is rendered repeatedly, each time with their answers to
//! the previous requests, until nothing is missing. consul-template does the same.
//!
//! Not supported: functions that need Consul or Vault (`key`, `secret`, `service`, ...), and rare ones.
//! They are rejected by name before anything runs. [`survey`] finds these calls, so that placeholders
//! can be used instead.

mod functions;
mod run;
mod survey;
mod syntax;
mod value;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

pub use survey::Call;

use crate::types::Template;
use run::TemplateContext;
use survey::Survey;
use syntax::Node;
use value::Value;

/// The name of the node's address for templates.
pub const ADDRESS: &str = "attr.unique.network.ip-address";

/// Data that templates request from the servers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Question {
    /// The content of the variable at a path.
    Variable(String),
    /// The variables whose paths begin with this prefix.
    Variables(String),
    /// The instances of a service.
    Service(String),
    /// The names of all services.
    Services,
}

impl fmt::Display for Question {
    /// Prints it as consul-template does when it waits for it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Variable(path) => write!(f, "nomad.var.block({path})"),
            Self::Variables(prefix) => write!(f, "nomad.var.list({prefix})"),
            Self::Service(name) => write!(f, "nomad.service({name})"),
            Self::Services => f.write_str("nomad.services"),
        }
    }
}

impl Question {
    fn parse_answer(&self, answer: Json) -> Value {
        match (self, answer) {
            (Self::Variable(_), answer @ Json::Object(_)) => {
                Value::Items(serde_json::from_value(answer).unwrap_or_default())
            }
            (_, answer) => Value::from(answer),
        }
    }
}

/// The servers' answers; `None` if the variable does not exist.
pub type Answers = BTreeMap<Question, Option<Json>>;

/// The result of rendering a template.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Text(String),
    /// Data that the template needs first.
    NeedsData(BTreeSet<Question>),
}

fn parse(template: &Template) -> Result<Vec<Node>, String> {
    let or_default = |own: &'_ str, default: &'static str| match own {
        "" => default.to_owned(),
        own => own.to_owned(),
    };
    let left = or_default(&template.left_delim, "{{");
    let right = or_default(&template.right_delim, "}}");
    syntax::parse(&template.embedded_tmpl, &left, &right)
}

/// Returns the first unsupported feature of a template; `None` if it can be rendered.
pub fn not_simulated(template: &Template) -> Option<String> {
    if template.change_mode == "script" {
        return Some("change mode `script` of a template".to_owned());
    }
    let nodes = match parse(template) {
        Ok(nodes) => nodes,
        Err(why) => return Some(why),
    };
    let called = run::called_functions(&nodes);
    let mut unknown = called
        .into_iter()
        .filter(|name| !functions::is_supported(name));
    unknown
        .next()
        .map(|name| format!("template function `{name}`"))
}

/// Returns why Nomad cannot parse a template.
pub fn syntax_error(template: &Template) -> Option<String> {
    let nodes = match parse(template) {
        Ok(nodes) => nodes,
        Err(why) => return Some(why.trim_start_matches("template: ").to_owned()),
    };
    let mut called = run::called_functions(&nodes).into_iter();
    let unknown = called.find(|name| !functions::exists(name))?;
    Some(format!("there is no function `{unknown}`"))
}

/// Returns whether a template reads a file of its client.
pub fn reads_file(template: &Template) -> bool {
    parse(template).is_ok_and(|nodes| run::called_functions(&nodes).contains("file"))
}

/// Renders a template with the variables in `env`.
///
/// Fails if the template or its data is invalid.
pub fn render(
    template: &Template,
    env: &dyn Fn(&str) -> Option<String>,
    answers: &Answers,
) -> Result<Outcome, String> {
    let nodes = parse(template)?;
    let context = TemplateContext {
        env,
        answers,
        unanswered: RefCell::default(),
        survey: None,
    };
    let text = run::execute(&nodes, &context);
    let unanswered = context.unanswered.into_inner();
    // An error may be caused by missing data.
    if unanswered.is_empty() {
        text.map(Outcome::Text)
    } else {
        Ok(Outcome::NeedsData(unanswered))
    }
}

/// Finds the calls in a template that request data from Consul, Vault or the servers.
///
/// Fails if the template is invalid.
pub fn survey(
    template: &Template,
    env: &dyn Fn(&str) -> Option<String>,
) -> Result<Vec<Call>, String> {
    let nodes = parse(template)?;
    let context = TemplateContext {
        env,
        answers: &Answers::new(),
        unanswered: RefCell::default(),
        survey: Some(Survey::default()),
    };
    // Errors are ignored here.
    let _text = run::execute(&nodes, &context);
    Ok(context.survey.map(Survey::into_calls).unwrap_or_default())
}

/// Returns the variables of a rendered `env` template. Its lines have the form `NAME=value`, with
/// optional quotes around the value. Lines that begin with `#` are comments.
///
/// Fails if a line has another form.
pub fn variables(text: &str) -> Result<Vec<(String, String)>, String> {
    let lines = text.lines().map(str::trim);
    let lines = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines
        .map(|line| {
            let line = line.strip_prefix("export ").unwrap_or(line);
            let (name, value) = line.split_once('=').ok_or_else(|| {
                format!("error parsing env template: expected NAME=value, found `{line}`")
            })?;
            let value = value.trim();
            let unquoted = ['"', '\'']
                .into_iter()
                .find_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote));
            Ok((name.trim().to_owned(), unquoted.unwrap_or(value).to_owned()))
        })
        .collect()
}

#[cfg(test)]
mod tests;
