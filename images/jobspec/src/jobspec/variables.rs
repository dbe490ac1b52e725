//! Reads `variable` and `locals` blocks, and determines the values of variables.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hcl::Value;
use hcl_edit::expr::Expression;
use hcl_edit::structure::{Attribute, Block, Body};
use rehearse_hcl::eval::{EvalError, Found, Names, Scope, eval, fault};
use rehearse_hcl::language::JOB_VALUES;
use rehearse_hcl::source::{Origin, Site, Source};

use super::eval::Evaluator;
use super::kinds::VariableType;
use super::order::sort_locals;
use super::reader::{BlockReader, Reader, start_of};
use super::values::to_hcl;
use super::{JobspecError, Problem};

/// Values for a job's variables. Later sources override earlier ones.
#[derive(Clone, Debug)]
pub struct Values {
    /// `NOMAD_VAR_name`, without the prefix. Variables that the job does not declare are ignored.
    pub environment: BTreeMap<String, String>,
    /// Files with values, in their order.
    pub files: Vec<ValuesFile>,
    /// `-var name=value`.
    pub arguments: BTreeMap<String, String>,
    /// The folders in which `file()` looks, in this order. The first is the one in which Nomad would run.
    pub folders: Vec<PathBuf>,
}

impl Default for Values {
    fn default() -> Self {
        Self {
            environment: BTreeMap::new(),
            files: Vec::new(),
            arguments: BTreeMap::new(),
            folders: vec![PathBuf::from(".")],
        }
    }
}

/// A file that sets variables.
#[derive(Clone, Debug)]
pub struct ValuesFile {
    /// Its name for messages.
    pub name: String,
    values: hcl::Map<String, Value>,
}

impl ValuesFile {
    /// Creates it from existing values.
    pub fn of(name: &str, values: serde_json::Map<String, serde_json::Value>) -> Self {
        let values = serde_json::from_value(values.into());
        Self {
            name: name.to_owned(),
            values: values.expect("a map of JSON is one of HCL"),
        }
    }

    pub fn to_json(&self) -> serde_json::Value {
        serde_json::to_value(&self.values).unwrap_or_default()
    }

    /// Parses the text of a file with lines `name = value`, or with an object in JSON.
    pub fn read(name: &str, text: &str) -> Result<Self, Vec<JobspecError>> {
        let text = rehearse_hcl::without_mark(text);
        if rehearse_hcl::text::is_json(text) {
            let values =
                rehearse_hcl::text::parse_json_object(text).map_err(|error| vec![error.into()])?;
            return Ok(Self::of(name, values));
        }
        let body = rehearse_hcl::text::parse_body(text).map_err(|error| vec![error.into()])?;
        let reader = Reader::new(text);
        let mut values = hcl::Map::new();
        for block in body.blocks() {
            let what = block.ident.as_str();
            let message = format!(
                "`{what}` does not belong into a file of values: write `name = value`, and declare variables in \
                 the job file"
            );
            reader.report(start_of(&block.ident), message);
        }
        for attribute in body.attributes() {
            match evaluate_constant(&attribute.value) {
                Ok(value) => drop(values.insert(attribute_name(attribute), value)),
                Err(why) => reader.report(start_of(&attribute.value), why),
            }
        }
        let errors = reader.into_errors();
        let name = name.to_owned();
        if errors.is_empty() {
            Ok(Self { name, values })
        } else {
            Err(errors)
        }
    }
}

fn attribute_name(attribute: &Attribute) -> String {
    attribute.key.as_str().to_owned()
}

/// Returns the value of an expression without variables and functions.
pub(super) fn evaluate_constant(expression: &Expression) -> Result<Value, String> {
    let origin = Origin::whole(Arc::new(Source::new("", "")));
    let scope = Scope::of(&JOB_VALUES, Some(&NoNames), Path::new("."));
    let value = eval(expression, &origin, &scope);
    value.map(to_hcl).map_err(|error| error.message)
}

/// Contains no names, so a word without quotes is an error.
struct NoNames;

impl Names for NoNames {
    fn find(
        &self,
        root: &str,
        _: Option<&str>,
        _: Option<&str>,
        site: &Site,
    ) -> Result<(Found<'_>, usize), EvalError> {
        let message = format!("`{root}` is not a value: write a text in double quotes");
        Err(fault(site.clone(), message))
    }

    fn note_file(&self, _: &Path) {}
}

impl Values {
    /// Lets `file()` also look beside a job's file.
    pub fn beside(mut self, job: &str) -> Self {
        let folder = Path::new(job).parent().map(Path::to_owned);
        self.folders.splice(1..1, folder);
        self
    }

    /// Returns whether a value is set for a variable.
    pub(crate) fn has_value(&self, name: &str) -> bool {
        self.arguments.contains_key(name)
            || self.environment.contains_key(name)
            || self.files.iter().any(|file| file.values.contains_key(name))
    }

    /// Returns only the values for these variables, because several job files may declare different ones.
    pub fn for_variables(&self, declared: &BTreeSet<String>) -> Self {
        let mut values = self.clone();
        values.arguments.retain(|name, _| declared.contains(name));
        for file in &mut values.files {
            file.values.retain(|name, _| declared.contains(name));
        }
        values
    }

    /// Returns the value that is set for a variable.
    fn value_for(&self, name: &str, kind: &VariableType) -> Option<Result<Value, String>> {
        let text =
            |values: &BTreeMap<String, String>| values.get(name).map(|t| kind.parse_value(t));
        let in_files = || {
            let mut files = self.files.iter().rev();
            let value = files.find_map(|file| file.values.get(name))?;
            Some(kind.convert(value.clone()))
        };
        text(&self.arguments)
            .or_else(in_files)
            .or_else(|| text(&self.environment))
    }
}

/// Reads `variable` and `locals` blocks, and adds `var.*` and `local.*` to the reader.
pub(super) fn declare(reader: &mut Reader<'_>, body: &Body, given: &Values) {
    let values = evaluate_variables(reader, body, given);
    reader.evaluator.declare("var", values);
    for block in body.get_blocks("variable") {
        check_validations(reader, block);
    }
    evaluate_locals(reader, body);
}

/// Returns the values of all variables that have one.
pub(super) fn evaluate_variables(
    reader: &mut Reader<'_>,
    body: &Body,
    given: &Values,
) -> hcl::Map<String, Value> {
    let mut values = hcl::Map::new();
    let mut seen = BTreeSet::new();
    let mut unset = Vec::new();
    reader.evaluator.folders.clone_from(&given.folders);
    // Simulated servers follow a version before 2.1.0.
    let exact = !reader.evaluator.is_on_client();
    let file = BlockReader::file(reader, body);
    for block in file.blocks("variable") {
        let name = block.label();
        if !seen.insert(name.clone()) {
            block.report(format!("variable `{name}` is declared twice"));
        }
        if let Some(Err(_)) = block.attribute("description").map(evaluate_constant) {
            let message =
                "a `description` cannot use variables or functions: write `$${` for the text `${`";
            block.report_at("description", message.to_owned());
        }
        match value_of(&block, &name, given, exact) {
            Ok(Some(value)) => drop(values.insert(name, value)),
            Ok(None) => {
                let message = format!(
                    "missing value for variable `{name}`: it has no default (give it with `-var {name}=VALUE`, \
                     `-var-file FILE` or `NOMAD_VAR_{name}`)"
                );
                block.report_as(Problem::NoValue, message);
                unset.push(name);
            }
            Err(why) => {
                block.report_at("default", format!("variable `{name}`: {why}"));
                unset.push(name);
            }
        }
    }
    // `variables { name = DEFAULT }` declares several variables. Their types are those of their defaults.
    let several = body.get_blocks("variables");
    for attribute in several.flat_map(|block| block.body.attributes()) {
        let name = attribute_name(attribute);
        if !seen.insert(name.clone()) {
            let message = format!("variable `{name}` is declared twice");
            reader.report(start_of(&attribute.key), message);
        }
        let default = match evaluate_constant(&attribute.value) {
            Ok(default) => default,
            Err(why) => {
                reader.report(start_of(&attribute.value), why);
                unset.push(name);
                continue;
            }
        };
        match given
            .value_for(&name, &VariableType::of(&default))
            .unwrap_or(Ok(default))
        {
            Ok(value) => drop(values.insert(name, value)),
            Err(why) => {
                let message = format!("variable `{name}`: {why}");
                reader.report(start_of(&attribute.value), message);
                unset.push(name);
            }
        }
    }
    report_undeclared(reader, given, &seen);
    for name in unset {
        reader.evaluator.mark_unset(name);
    }
    values
}

/// Returns the value of a `variable` block; `None` if it has neither a default nor a given value.
fn value_of(
    block: &BlockReader<'_>,
    name: &str,
    given: &Values,
    exact: bool,
) -> Result<Option<Value>, String> {
    let default = block.attribute("default");
    let default = default.map(evaluate_constant).transpose()?;
    let kind = match (block.attribute("type"), &default) {
        (Some(written), _) => match VariableType::from_expression(written, exact) {
            Ok(kind) => kind,
            Err(why) => {
                block.report_at("type", why);
                VariableType::Any
            }
        },
        (None, Some(default)) => VariableType::of(default),
        // Then a given text is used unchanged.
        (None, None) => VariableType::Text,
    };
    match given.value_for(name, &kind) {
        Some(value) => value.map(Some),
        None => default.map(|default| kind.convert(default)).transpose(),
    }
}

/// Reports values for variables that the file does not declare.
fn report_undeclared(reader: &Reader<'_>, given: &Values, declared: &BTreeSet<String>) {
    let unknown = |name: &String, file: Option<&String>| {
        if !declared.contains(name) {
            let (name, file) = (name.clone(), file.cloned());
            let message = format!("undefined variable `{name}` was given a value");
            reader.report_as(Problem::Undeclared { name, file }, 0, message);
        }
    };
    given.arguments.keys().for_each(|name| unknown(name, None));
    for file in &given.files {
        let names = file.values.keys();
        names.for_each(|name| unknown(name, Some(&file.name)));
    }
}

/// Reports the conditions of a variable that its value violates.
fn check_validations(reader: &Reader<'_>, variable: &Block) {
    for block in variable.body.get_blocks("validation") {
        let value = |name| {
            let attribute = block.body.get_attribute(name)?;
            reader.evaluator.eval(&attribute.value).ok()
        };
        let name = variable.labels.first().map_or("", |label| label.as_str());
        let why = value("error_message").unwrap_or_default();
        let why = why.as_str().map(str::trim);
        if why == Some("") {
            let message = format!("the `error_message` of variable `{name}` must not be empty");
            reader.report(start_of(&block.ident), message);
        } else if value("condition") == Some(Value::Bool(false)) {
            let why = why.unwrap_or_default();
            let message = format!("invalid value for variable `{name}`: {why}");
            reader.report(start_of(&variable.ident), message);
        }
    }
}

/// Evaluates locals, which may use each other in any order.
pub(super) fn evaluate_locals(reader: &mut Reader<'_>, body: &Body) {
    let locals: Vec<&Attribute> = body
        .get_blocks("locals")
        .flat_map(|block| block.body.attributes())
        .collect();
    let mut known = hcl::Map::new();
    for attribute in sort_locals(&locals) {
        match reader.evaluator.eval(&attribute.value) {
            Ok(value) => {
                let name = attribute_name(attribute);
                reader.evaluator.declare_local(&name, value.clone());
                known.insert(name, value);
            }
            Err(why) => {
                mark_without_value(&mut reader.evaluator, attribute_name(attribute), &why.kind);
                reader.report_failure(&attribute.value, why);
            }
        }
    }
    reader.evaluator.declare("local", known);
}

/// Records a local without a value, so that expressions that use it are not reported again.
fn mark_without_value(evaluator: &mut Evaluator, name: String, why: &Problem) {
    match why {
        Problem::Unevaluated(_) => evaluator.mark_not_simulated(&name),
        _ => evaluator.mark_unset(name),
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{errors, with_parts};
    use super::super::{complete, parse, parse_with_errors};
    use super::*;

    #[test]
    fn a_value_that_is_missing_is_reported_once() {
        let text = format!(
            "variable \"n\" {{\n}}\nlocals {{\n twice = var.n\n}}\n{}",
            with_parts("count = var.n\nmeta = {\n a = local.twice\n }", "")
        );
        let found = errors(&text);
        assert_eq!(found.len(), 1, "{found:#?}");
        assert!(
            found[0].starts_with("1,1: missing value for variable `n`"),
            "{found:?}"
        );
    }

    #[test]
    fn an_argument_overrides_a_file_which_overrides_the_environment() {
        let text = "variable \"a\" {\n default = \"default\"\n}\nvariable \"b\" {\n type = list(string)\n}\njob \"j\" {\n name = var.a\n datacenters = var.b\n}\n";
        let body = rehearse_hcl::text::parse_body(text).unwrap();
        let pair = |value: &str| BTreeMap::from([("a".to_owned(), value.to_owned())]);
        let file = ValuesFile::read("x.vars", "a = \"file\"\nb = [\"dc1\", \"dc2\"]\n").unwrap();
        let mut values = Values {
            environment: BTreeMap::from([
                ("a".to_owned(), "environment".to_owned()),
                ("b".to_owned(), "[\"dc0\"]".to_owned()),
                ("elsewhere".to_owned(), "1".to_owned()),
            ]),
            ..Values::default()
        };
        let read = |values: &Values| {
            let (job, errors) = parse_with_errors(text, &body, values);
            assert_eq!(errors, []);
            let job = job.unwrap();
            (job.name, job.datacenters.unwrap().join(" "))
        };
        assert_eq!(read(&values), ("environment".to_owned(), "dc0".to_owned()));
        values.files.push(file);
        assert_eq!(read(&values), ("file".to_owned(), "dc1 dc2".to_owned()));
        let none = values.for_variables(&BTreeSet::from(["b".to_owned()]));
        assert!(none.files[0].values.get("a").is_none() && none.has_value("b"));
        values.arguments = pair("\"quoted\"");
        assert_eq!(read(&values).0, "\"quoted\"");
        let sent = complete(text, &values).unwrap();
        let job = parse(&sent, &BTreeMap::new()).unwrap();
        assert_eq!(
            (job.name.as_str(), job.datacenters.unwrap().len()),
            ("\"quoted\"", 2)
        );
        // A common mistake is a block of the job file in a file with values.
        let wrong = ValuesFile::read("x.vars", "variable \"a\" {\n}\n").unwrap_err();
        assert!(
            wrong[0].message.contains("write `name = value`"),
            "{wrong:?}"
        );
    }

    #[test]
    fn a_variable_takes_values_of_its_type_that_meet_its_conditions() {
        let text = "variable \"n\" {\n type = number\n validation {\n condition = var.n > 1\n error_message = \"more than one\"\n }\n}\njob \"j\" {\n priority = var.n\n}\n";
        let given = |value: &str| BTreeMap::from([("n".to_owned(), value.to_owned())]);
        assert_eq!(parse(text, &given("2")).unwrap().priority, 2);
        for (value, expected) in [
            ("1", "invalid value for variable `n`: more than one"),
            ("two", "variable `n`: expected a number, found `\"two\"`"),
        ] {
            let errors = parse(text, &given(value)).unwrap_err();
            assert_eq!(errors[0].message, expected);
        }
    }

    #[test]
    fn a_validation_needs_a_message_even_if_it_holds() {
        let text = "variable \"n\" {\n default = 2\n validation {\n condition = var.n > 1\n error_message = \" \"\n }\n}\njob \"j\" {}\n";
        let errors = parse(text, &BTreeMap::new()).unwrap_err();
        assert!(errors[0].message.contains("`error_message`"), "{errors:?}");
    }

    #[test]
    fn only_clients_accept_optional_attributes() {
        let text = "variable \"a\" {\n type = object({ n = optional(number, 7), t = optional(string) })\n default = {}\n}\njob \"j\" {\n priority = var.a.n\n name = var.a.t\n}\n";
        let body = rehearse_hcl::text::parse_body(text).unwrap();
        let (job, problems) = parse_with_errors(text, &body, &Values::default());
        assert_eq!(problems, []);
        let job = job.unwrap();
        assert_eq!((job.priority, job.name.as_str()), (7, "j"));
        assert!(errors(text)[0].contains("invalid type `optional(number, 7)`"));
    }

    #[test]
    fn a_file_of_values_may_be_json() {
        let file = ValuesFile::read("a.json", "{ \"a\": [1] }").unwrap();
        assert_eq!(
            file.values,
            ValuesFile::read("a", "a = [1]").unwrap().values
        );
        for text in ["{\n,}", "{}\nx"] {
            let errors = ValuesFile::read("a", text).unwrap_err();
            assert!(
                errors[0].line == 2 && errors[0].message.contains("invalid JSON"),
                "{errors:?}"
            );
        }
    }
}
