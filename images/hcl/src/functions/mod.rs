//! The functions of all languages. There is one file per group, each with its table. `language.rs`
//! lists which of them a language has. Functions with a different result in each run return an unknown
//! value.

mod collections;
mod csv;
mod digests;
mod encoding;
mod files;
mod names;
mod network;
mod numbers;
mod strings;
mod times;
mod types;
mod yaml;
mod yaml_read;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use super::eval::{EvalError, Scope, fault};
use super::language::Named;
use super::limits::{self, Size};
use super::number::Number;
use super::source::Site;
use super::value::{Unknown, Value, Why};

pub use encoding::{from_json, gzip};
pub use files::cleaned;

/// Which parts of the arguments must be known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Needs {
    /// All parts.
    Everything,
    /// The number of elements, but not their values.
    Shape,
}

type Implementation = fn(&Args<'_>) -> Result<Value, String>;

/// A function: its name, the required parts, and the implementation.
type Entry = (&'static str, Needs, Implementation);

/// The arguments of a call.
struct Args<'a> {
    name: &'a str,
    values: Vec<Value>,
    scope: &'a Scope<'a>,
    site: &'a Site,
    /// Set if a file could not be read.
    unread_file: &'a Cell<Option<Why>>,
}

impl Args<'_> {
    /// Returns the message for a file that cannot be read.
    fn unreadable(&self, path: &Path, error: &io::Error) -> String {
        match error.kind() {
            io::ErrorKind::NotFound => {
                // Paths are relative to the current folder, not to that of the file that names them.
                let written = path.strip_prefix(self.scope.dir).unwrap_or(path);
                let folder = self.site.file.parent().unwrap_or(Path::new(""));
                let beside = folder.join(written);
                let more = if beside != path && beside.is_file() {
                    format!(", but there is `{}`", beside.display())
                } else {
                    String::new()
                };
                self.unread_file
                    .set(Some(Why::MissingFile(path.to_owned())));
                format!("there is no file `{}`{more}", path.display())
            }
            _ => {
                self.unread_file.set(Some(Why::Elsewhere));
                format!("cannot read `{}`: {error}", path.display())
            }
        }
    }

    /// Checks the size of a result before it is built: its number of elements, and its bytes of text.
    fn fits(&self, elements: usize, text: usize) -> Result<(), String> {
        self.within_limits(Size::default().grow(elements, text))
    }

    /// Reports the error of a limit, if there is one.
    fn within_limits(&self, checked: Result<(), String>) -> Result<(), String> {
        checked.map_err(|what| {
            let message = format!("`{}` would create {what}", self.name);
            self.scope.too_large(self.site.clone(), message).message
        })
    }

    fn get(&self, index: usize) -> Result<&Value, String> {
        self.values.get(index).ok_or_else(|| {
            format!(
                "`{}` needs {} arguments, but got {}",
                self.name,
                index + 1,
                self.values.len()
            )
        })
    }

    fn text(&self, index: usize) -> Result<String, String> {
        let value = self.get(index)?;
        value
            .to_text()
            .ok_or_else(|| self.wrong(index, "text", value))
    }

    fn number(&self, index: usize) -> Result<Number, String> {
        let value = self.get(index)?;
        value
            .as_number()
            .ok_or_else(|| self.wrong(index, "a number", value))
    }

    fn whole(&self, index: usize) -> Result<i64, String> {
        self.number(index)?.as_i64().ok_or_else(|| {
            format!(
                "argument {} of `{}` must be a whole number",
                index + 1,
                self.name
            )
        })
    }

    fn elements(&self, index: usize) -> Result<&[Value], String> {
        let value = self.get(index)?;
        value
            .elements()
            .ok_or_else(|| self.wrong(index, "a list", value))
    }

    fn texts(&self, index: usize) -> Result<Vec<String>, String> {
        let elements = self.elements(index)?;
        elements
            .iter()
            .map(|element| {
                element
                    .to_text()
                    .ok_or_else(|| self.wrong(index, "a list of strings", element))
            })
            .collect()
    }

    fn wrong(&self, index: usize, expected: &str, value: &Value) -> String {
        format!(
            "argument {} of `{}` must be {expected}, but this is a {}",
            index + 1,
            self.name,
            value.type_name()
        )
    }

    /// Returns the result if Terraform's result cannot be computed here.
    fn unsupported(&self, what: &str) -> Value {
        Value::Unknown(Unknown::of(
            Why::Function,
            format!("{}: {what}", self.name),
            self.site.clone(),
        ))
    }
}

fn numbers(list: Vec<Number>) -> Value {
    Value::List(list.into_iter().map(Value::Number).collect())
}

fn texts(list: impl IntoIterator<Item = String>) -> Value {
    Value::List(list.into_iter().map(Value::String).collect())
}

/// Functions that convert text to text. If a part of the text is unknown, the result contains
/// `<expression>` in its place, as in a template.
const PARTLY: &[&str] = &[
    "base64encode",
    "base64gzip",
    "chomp",
    "format",
    "indent",
    "join",
    "jsonencode",
    "replace",
    "trimspace",
    "yamlencode",
];

const TABLES: &[&[Entry]] = &[
    collections::TABLE,
    csv::TABLE,
    digests::TABLE,
    encoding::TABLE,
    files::TABLE,
    names::TABLE,
    network::TABLE,
    numbers::TABLE,
    strings::TABLE,
    times::TABLE,
    types::TABLE,
    yaml::TABLE,
    yaml_read::TABLE,
];

/// Returns the function with this name.
fn find(name: &str) -> Option<&'static Entry> {
    let mut entries = TABLES.iter().flat_map(|table| table.iter());
    entries.find(|(known, ..)| *known == name)
}

/// Returns whether a function with this name can be computed here.
#[cfg(test)]
pub(crate) fn exists(name: &str) -> bool {
    crate::eval::call::OF_EXPRESSIONS.contains(&name) || find(name).is_some()
}

/// Returns whether a function reads files or searches for folders.
pub fn reads_files(name: &str) -> bool {
    let paths = [
        "abspath",
        "basename",
        "dirname",
        "pathexpand",
        "templatefile",
    ];
    paths.contains(&name) || name.starts_with("file")
}

/// Calls a function.
///
/// Fails if the language does not have the function, or if it would refuse the arguments.
pub(super) fn call(
    name: &str,
    mut values: Vec<Value>,
    scope: &Scope<'_>,
    site: &Site,
) -> Result<Value, EvalError> {
    let unknown = |what| Value::Unknown(Unknown::of(Why::Function, what, site.clone()));
    let found = match scope.language.function(name) {
        Named::Computed(computed) => find(computed),
        Named::Unevaluated => {
            let placeholder_value = scope.names.and_then(|names| names.random_placeholder(name));
            return Ok(placeholder_value.unwrap_or_else(|| unknown(format!("{name}(..)"))));
        }
        Named::Unknown => None,
    };
    let unknown_function = || {
        let what = if scope.language.has_functions() {
            format!("unknown function `{name}`")
        } else {
            format!("`{name}`: functions are not allowed here")
        };
        fault(site.clone(), what)
    };
    let (_, needs, implementation) = found.ok_or_else(unknown_function)?;
    if matches!(name, "templatefile" | "templatestring") && scope.names.is_none() {
        let message = format!("`{name}` cannot be called inside of a template");
        return Err(fault(site.clone(), message));
    }
    if reads_files(name) {
        let allowed = scope.names.map_or(Ok(()), |names| names.reads_files());
        allowed.map_err(|message| fault(site.clone(), message))?;
        if !with_home(&mut values, scope) {
            let path = values.first().and_then(Value::to_text).unwrap_or_default();
            let placeholder_value = scope.names.and_then(|names| names.file_placeholder(&path));
            let what = "a home folder, which differs between machines";
            return Ok(placeholder_value.unwrap_or_else(|| unknown(format!("{name}: {what}"))));
        }
    }
    apply(name, *needs, implementation, values, scope, site)
}

/// Computes a function. Unknown arguments give an unknown result, and a placeholder is passed on if the function cannot
/// use it.
fn apply(
    name: &str,
    needs: Needs,
    implementation: impl Fn(&Args<'_>) -> Result<Value, String>,
    values: Vec<Value>,
    scope: &Scope<'_>,
    site: &Site,
) -> Result<Value, EvalError> {
    let path = values.first().and_then(Value::to_text).unwrap_or_default();
    let unread_file = Cell::new(None);
    let computed = |values| {
        let args = Args {
            name,
            values,
            scope,
            site,
            unread_file: &unread_file,
        };
        let result = implementation(&args).map_err(|message| match scope.provenance {
            Some(known) => known.written.in_message(&args.values, message),
            None => message,
        })?;
        args.within_limits(limits::check(&result))?;
        pass_on_places(&args, &result);
        pass_on_written_forms(&args, &result, &implementation);
        Ok(result)
    };
    let unknowns = unknowns(needs, &values);
    if !unknowns.is_empty() {
        return Ok(Value::Unknown(partly(name, values, &unknowns, computed)));
    }
    let placeholder = values.iter().find(|value| scope.is_placeholder(value));
    let placeholder = placeholder.cloned();
    let result = match (computed(values), placeholder) {
        (Err(_), Some(placeholder)) => return Ok(placeholder),
        (result, _) => result,
    };
    let placeholder_value = scope.names.and_then(|names| names.file_placeholder(&path));
    let unread_file = unread_file.take();
    if let (Some(_), Err(_), Some(content)) = (&unread_file, &result, placeholder_value) {
        return Ok(content);
    }
    result.map_err(|message| EvalError {
        why: unread_file.unwrap_or(Why::Error),
        ..fault(site.clone(), message)
    })
}

/// Records the places of a result that consists of the lines of the arguments.
fn pass_on_places(args: &Args<'_>, result: &Value) {
    let (Some(provenance), Value::String(text)) = (args.scope.provenance, result) else {
        return;
    };
    match (args.name, args.values.as_slice()) {
        ("indent", [_, Value::String(before)])
        | (
            "chomp" | "replace" | "trim" | "trimprefix" | "trimspace" | "trimsuffix",
            [Value::String(before), ..],
        ) => provenance.add_edited(text, before),
        ("join", [_, values @ ..]) | ("yamlencode", values) => {
            let parts: Vec<&str> = values.iter().flat_map(Value::strings).collect();
            provenance.add_combined(text, &parts);
        }
        _ => {}
    }
}

/// Records how a result reads without the values of variables. A template does that itself, and a file has none.
fn pass_on_written_forms(
    args: &Args<'_>,
    result: &Value,
    implementation: impl Fn(&Args<'_>) -> Result<Value, String>,
) {
    let Some(known) = args.scope.provenance else {
        return;
    };
    if !reads_files(args.name) && args.name != "templatestring" {
        let call = |values| implementation(&Args { values, ..*args }).ok();
        known
            .written
            .add_result(args.name, &args.values, result, call);
    }
}

/// Replaces `~` with the user's home folder; returns false if it is unknown.
fn with_home(values: &mut [Value], scope: &Scope<'_>) -> bool {
    let Some(Value::String(path)) = values.first_mut() else {
        return true;
    };
    let Some(rest) = path.strip_prefix('~') else {
        return true;
    };
    let home = scope.names.and_then(|names| names.home());
    match (home, rest.strip_prefix('/')) {
        (None, _) => false,
        (Some(home), Some(below)) => {
            *path = home.join(below).to_string_lossy().into_owned();
            true
        }
        (Some(home), None) if rest.is_empty() => {
            *path = home.to_string_lossy().into_owned();
            true
        }
        // The home folder of another user.
        _ => true,
    }
}

/// Returns the unknown parts of the arguments that must be known.
fn unknowns(needs: Needs, values: &[Value]) -> Vec<Unknown> {
    let unknown = |value: &Value| match (needs, value) {
        (Needs::Everything, value) => value.unknown(""),
        (Needs::Shape, Value::Unknown(unknown)) => Some(unknown.clone()),
        (Needs::Shape, _) => None,
    };
    values.iter().filter_map(unknown).collect()
}

/// Returns the result with unknown parts; for texts, the known parts are included.
fn partly(
    name: &str,
    values: Vec<Value>,
    unknowns: &[Unknown],
    computed: impl FnOnce(Vec<Value>) -> Result<Value, String>,
) -> Unknown {
    let inner = match unknowns.first() {
        Some(first) if !first.expression.is_empty() => &first.expression,
        _ => "..",
    };
    let mut unknown = Unknown::joined(format!("{name}({inner})"), unknowns);
    if PARTLY.contains(&name) && !values.first().is_some_and(is_bare) {
        let values = values.into_iter().map(with_placeholders).collect();
        unknown.partial = match computed(values) {
            // JSON escapes the angle brackets.
            Ok(Value::String(json)) if name == "jsonencode" => {
                Some(json.replace("\\u003c", "<").replace("\\u003e", ">"))
            }
            Ok(Value::String(text)) => Some(text),
            _ => None,
        };
    }
    unknown
}

/// Returns whether nothing of the value is known.
fn is_bare(value: &Value) -> bool {
    matches!(value, Value::Unknown(unknown) if unknown.partial.is_none())
}

/// Replaces the unknown parts of a value with text.
fn with_placeholders(value: Value) -> Value {
    let all = |elements: Vec<Value>| elements.into_iter().map(with_placeholders).collect();
    match value {
        Value::Unknown(unknown) => Value::String(unknown.in_part()),
        Value::Resource(resource) => Value::String(format!("<{}>", resource.address)),
        Value::Tuple(elements) => Value::Tuple(all(elements)),
        Value::List(elements) => Value::List(all(elements)),
        Value::Set(elements) => Value::Set(all(elements)),
        Value::Object(members) => Value::Object(members_with_placeholders(members)),
        Value::Map(members) => Value::Map(members_with_placeholders(members)),
        known => known,
    }
}

fn members_with_placeholders(members: BTreeMap<String, Value>) -> BTreeMap<String, Value> {
    let replace = |(name, value)| (name, with_placeholders(value));
    members.into_iter().map(replace).collect()
}

#[cfg(test)]
mod tests;
