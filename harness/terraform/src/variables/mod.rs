//! Determines the values of variables, with the same precedence as Terraform, and reports errors.

mod files;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hcl_edit::Span;
use hcl_edit::structure::Block;
use rehearse_hcl::eval::{EvalError, Scope, eval, fault, text_of};
use rehearse_hcl::source::{Origin, Site, Source};
use rehearse_hcl::value::{Unknown, Value, Why};
use rehearse_hcl::written::WrittenForms;
use rehearse_hcl::{Type, nearest};

use self::files::{RawValue, automatic_files, read_file};
use super::definition::{DeclaredItem, ModuleDefinition};

pub use self::files::examples;

/// With [`VariableInputs::random_placeholders`], an assumption with this text is accepted as a value of any type.
pub const PLACEHOLDER: &str = "stand-in";

/// The values of Terraform variables from the command line and the environment.
#[derive(Clone, Debug, Default)]
pub struct VariableInputs {
    /// `-var-file`, in order. They are read before all `vars`.
    pub var_files: Vec<PathBuf>,
    /// `-var NAME=VALUE`, in order. They override files.
    pub vars: Vec<(String, String)>,
    /// `-var` and `-var-file` in the order of the command line. The last one wins. They override all others.
    pub options: Vec<VariableOption>,
    /// `TF_VAR_NAME`, without the prefix. All others override them.
    pub environment: BTreeMap<String, String>,
    /// `ADDRESS.ATTRIBUTE=VALUE`: values of data sources and resources that the user assumes.
    pub assumptions: Vec<(String, String)>,
    /// Whether a variable without a value is unknown, instead of an error.
    pub missing_is_unknown: bool,
    /// Whether functions with random results, e.g. `uuid`, return placeholders.
    pub random_placeholders: bool,
    /// `TF_WORKSPACE`. The default is the workspace that is selected in the folder.
    pub workspace: Option<String>,
    /// `TF_DATA_DIR`: Terraform's own folder. The default is `.terraform`.
    pub data_dir: Option<PathBuf>,
}

/// An option that sets variables.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VariableOption {
    /// `-var NAME=VALUE`.
    Var(String, String),
    /// `-var-file FILE`.
    File(PathBuf),
}

/// The value of a variable, with its place.
#[derive(Clone, Debug)]
pub struct TerraformVariable {
    /// The value, converted to the declared type.
    pub value: Value,
    /// Where it is set: in a file or option, or in the declaration for a default value.
    pub site: Site,
    /// The place of its declaration.
    pub declared: Site,
    /// Whether it is declared as sensitive.
    pub sensitive: bool,
    /// Whether it is the default value.
    pub default: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VariableError {
    /// It has neither a value nor a default.
    #[error("{}: variable `{name}` has no value{}{}", site.exact(), expected.as_ref().map_or_else(String::new, |kind| format!(": expected `{kind}`")), description.as_ref().map_or_else(String::new, |text| format!(" ({text})")))]
    Missing {
        name: String,
        /// Its declared type.
        expected: Option<String>,
        description: Option<String>,
        site: Site,
    },
    /// Its value has the wrong type.
    #[error("{}: variable `{name}`: {message}", site.exact())]
    Type {
        name: String,
        /// The expected type and the actual one.
        message: String,
        /// Where the value is set.
        site: Site,
    },
    /// One of its own conditions is not met.
    #[error("{}: variable `{name}`: {message}", site.exact())]
    Invalid {
        name: String,
        /// The error message from the configuration.
        message: String,
        site: Site,
    },
    /// An option sets a variable that is not declared. Terraform rejects this too.
    #[error("{}: no variable `{name}` is declared{}", site.exact(), nearest.as_ref().map_or_else(String::new, |near| format!(" (did you mean `{near}`?)")))]
    Undeclared {
        name: String,
        /// A declared variable with a similar name.
        nearest: Option<String>,
        site: Site,
    },
    /// A file or option with values has a syntax error.
    #[error("{0}")]
    Syntax(#[from] EvalError),
    /// A file with values cannot be read.
    #[error("cannot read `{}`: {message}", path.display())]
    Unreadable {
        path: PathBuf,
        /// The operating system's error.
        message: String,
    },
}

/// The values of a root module's variables, with errors and warnings.
#[derive(Debug, Default)]
pub struct RootVariables {
    /// Values by name.
    pub variables: BTreeMap<String, TerraformVariable>,
    pub errors: Vec<VariableError>,
    /// Values in files for variables that are not declared. As in Terraform, they have no effect.
    pub undeclared: Vec<(String, Site)>,
}

impl RootVariables {
    fn has_type_error(&self, variable: &str) -> bool {
        let mut errors = self.errors.iter();
        errors.any(|error| matches!(error, VariableError::Type { name, .. } if name == variable))
    }
}

/// Determines the values of a root module's variables and converts them to their types. Conditions may
/// need locals and data sources, so [`check_conditions`] checks them later.
pub(crate) fn gather(
    definition: &ModuleDefinition,
    dir: &Path,
    inputs: &VariableInputs,
) -> RootVariables {
    let mut given = RootVariables::default();
    let mut raw: BTreeMap<String, RawValue> = BTreeMap::new();
    for (name, text) in &inputs.environment {
        // The environment may contain variables for other configurations.
        if let Some(declared) = definition.variables.get(name) {
            add_text(&mut raw, &mut given, declared, name, text, "TF_VAR_");
        }
    }
    let files = automatic_files(dir).into_iter();
    let files = files.chain(inputs.var_files.iter().cloned());
    let vars = inputs.vars.iter().cloned();
    let options = files
        .map(VariableOption::File)
        .chain(vars.map(|(name, text)| VariableOption::Var(name, text)))
        .chain(inputs.options.iter().cloned());
    for option in options {
        match option {
            VariableOption::File(path) => match read_file(&path, dir) {
                Ok(values) => raw.extend(values),
                Err(error) => given.errors.push(error),
            },
            VariableOption::Var(name, text) => match definition.variables.get(&name) {
                Some(declared) => {
                    add_text(&mut raw, &mut given, declared, &name, &text, "--var ");
                }
                None => given.errors.push(undeclared(definition, name)),
            },
        }
    }
    for (name, value) in &raw {
        if !definition.variables.contains_key(name) {
            given.undeclared.push((name.clone(), value.site.clone()));
        }
    }
    for (name, declared) in &definition.variables {
        let value = raw
            .get(name)
            .map(|raw| (raw.value.clone(), raw.site.clone()));
        match resolve(name, declared, value, dir, inputs.missing_is_unknown) {
            Ok(variable) => {
                given.variables.insert(name.clone(), variable);
            }
            // If a value is invalid, do not also report that it is missing.
            Err(VariableError::Missing { .. }) if given.has_type_error(name) => {}
            Err(error) => given.errors.push(error),
        }
    }
    given
}

fn undeclared(definition: &ModuleDefinition, name: String) -> VariableError {
    let known = definition.variables.keys().map(String::as_str);
    VariableError::Undeclared {
        nearest: nearest(&name, known).map(str::to_owned),
        site: Site::option(&format!("--var {name}")),
        name,
    }
}

/// Adds a value that is given as text. For variables of a primitive type, the text is the value. For
/// others, it is an expression.
fn add_text(
    raw: &mut BTreeMap<String, RawValue>,
    given: &mut RootVariables,
    declared: &DeclaredItem<Block>,
    name: &str,
    text: &str,
    source: &str,
) {
    let site = Site::option(&format!("{source}{name}"));
    let has_type = declared.argument("type").is_some();
    let value = match declared_type(declared, Path::new(".")) {
        Ok(Type::String | Type::Number | Type::Bool) => Ok(Value::string(text)),
        Ok(Type::Any) if !has_type => Ok(Value::string(text)),
        Ok(kind) => eval_text(text, &site).map_err(|_| expression_expected(name, &kind, &site)),
        Err(error) => Err(error.into()),
    };
    match value {
        Ok(value) => {
            raw.insert(name.to_owned(), RawValue { value, site });
        }
        Err(error) => given.errors.push(error),
    }
}

/// Returns an error that shows how to write a value of this type. It does not contain the text, which
/// may be secret.
fn expression_expected(name: &str, kind: &Type, site: &Site) -> VariableError {
    let (kind, example) = match kind {
        Type::List(_) => ("a list", r#"["abc"]"#),
        Type::Set(_) => ("a set", r#"["abc"]"#),
        Type::Tuple(_) => ("a tuple", r#"["abc"]"#),
        Type::Map(_) => ("a map", r#"{ key = "abc" }"#),
        Type::Object(_) => ("an object", r#"{ key = "abc" }"#),
        _ => ("any type", r#""abc""#),
    };
    VariableError::Type {
        name: name.to_owned(),
        message: format!(
            "its value must be an expression for {kind}, with strings in quotes, e.g. `{example}`"
        ),
        site: site.clone(),
    }
}

/// Evaluates a text from the command line as an expression.
pub(super) fn eval_text(text: &str, site: &Site) -> Result<Value, EvalError> {
    let source = Arc::new(Source::new(site.file.clone(), text));
    let expr =
        rehearse_hcl::text::parse_expr(text).map_err(|error| fault(site.clone(), error.message))?;
    eval(
        &expr,
        &Origin::whole(source),
        &Scope::new(None, Path::new(".")),
    )
}

fn declared_type(declared: &DeclaredItem<Block>, dir: &Path) -> Result<Type, EvalError> {
    let declared_as = declared.argument("type");
    declared_as.map_or(Ok(Type::Any), |(attribute, origin)| {
        Type::parse(&attribute.value, origin, &Scope::new(None, dir))
    })
}

/// Returns the value of a variable: the given one or the default, converted to its type.
///
/// Fails if it has neither, or the value has the wrong type.
pub(super) fn resolve(
    name: &str,
    declared: &DeclaredItem<Block>,
    given: Option<(Value, Site)>,
    dir: &Path,
    missing_is_unknown: bool,
) -> Result<TerraformVariable, VariableError> {
    let scope = Scope::new(None, dir);
    let literal = |key: &str| {
        let (attribute, origin) = declared.argument(key)?;
        eval(&attribute.value, origin, &scope).ok()
    };
    let sensitive = [literal("sensitive"), literal("ephemeral")]
        .iter()
        .any(|flag| matches!(flag, Some(Value::Bool(true))));
    let default = declared.argument("default");
    // A variable with `nullable = false` uses its default value instead of null.
    let given = given.filter(|(value, _)| {
        !(matches!(value, Value::Null) && literal("nullable") == Some(Value::Bool(false)))
    });
    let is_default = given.is_none();
    let (value, site) = match (given, default) {
        (Some(given), _) => given,
        (None, Some((default, origin))) => (
            eval(&default.value, origin, &scope)?,
            origin.site(default.span().or_else(|| default.key.span())),
        ),
        (None, None) if missing_is_unknown => {
            let unknown = Unknown::of(Why::NoValue, format!("var.{name}"), declared.site.clone());
            (
                Value::Unknown(unknown.within(format!("var.{name}"))),
                declared.site.clone(),
            )
        }
        (None, None) => {
            let description = literal("description").and_then(|text| text.to_text());
            let kind = declared.argument("type");
            return Err(VariableError::Missing {
                name: name.to_owned(),
                expected: kind.map(|(kind, origin)| {
                    let kind = text_of(&kind.value, origin);
                    shorten_type(kind.trim_matches('"'))
                }),
                description,
                site: declared.site.clone(),
            });
        }
    };
    let kind = declared_type(declared, dir)?;
    let value = kind.convert(value).map_err(|message| VariableError::Type {
        name: name.to_owned(),
        message,
        site: site.clone(),
    })?;
    Ok(TerraformVariable {
        value,
        site,
        declared: declared.site.clone(),
        sensitive,
        default: is_default,
    })
}

/// The maximum length of a type in a message, in bytes.
const TYPE_MAX: usize = 100;

/// Returns a type in one line. If that is too long, without the members of its objects.
fn shorten_type(kind: &str) -> String {
    let lines = kind
        .lines()
        .map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
    let lines: Vec<String> = lines.filter(|line| !line.is_empty()).collect();
    let whole = lines.join(", ").replace("({, ", "({ ").replace(",,", ",");
    let whole = whole.replace(", })", " })");
    match kind.split_once("({") {
        _ if whole.len() <= TYPE_MAX && !whole.contains('#') => whole,
        Some((begin, _)) => {
            let ends = ")".repeat(begin.matches('(').count() + 1);
            format!("{begin}({{ ... }}{ends}")
        }
        None => kind.to_owned(),
    }
}

/// Checks the conditions (`validation` blocks) of all variables of a module.
pub(crate) fn check_conditions(
    definition: &ModuleDefinition,
    scope: &Scope<'_>,
    written: &WrittenForms,
) -> Vec<VariableError> {
    let mut errors = Vec::new();
    for (name, declared) in &definition.variables {
        for (validation, origin) in declared.blocks("validation") {
            let Some(condition) = validation.body.get_attribute("condition") else {
                continue;
            };
            let site = origin.site(condition.span().or_else(|| condition.key.span()));
            let message = match eval(&condition.value, origin, scope) {
                Ok(value) if value.as_bool() == Some(false) => validation
                    .body
                    .get_attribute("error_message")
                    .and_then(|message| eval(&message.value, origin, scope).ok())
                    .and_then(|message| written.of_value(&message).to_text())
                    .unwrap_or_else(|| "its condition is not met".to_owned()),
                Ok(_) => continue,
                Err(error) => format!("error in its condition: {error}"),
            };
            errors.push(VariableError::Invalid {
                name: name.clone(),
                message,
                site,
            });
        }
    }
    errors
}

#[cfg(test)]
mod tests;
