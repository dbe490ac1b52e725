//! Evaluates the expressions in a job file.
//!
//! Only `var.*`, `local.*`, functions and variables of `for` are known when a file is parsed. Other
//! references in `${...}` depend on the node or the task (`${NOMAD_PORT_http}`, `${attr.kernel.name}`,
//! `${env["HOME"]}`). As in Nomad, they are not changed, so that the scheduler and the client can
//! replace them. A `node.class` without braces becomes `${node.class}`.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hcl_edit::expr::Expression;
use hcl_edit::visit::{Visit, visit_expr};
use rehearse_hcl::eval::{EvalError, Found, Names, Scope, eval, fault, unsupported_error};
use rehearse_hcl::language::JOB_FILES;
use rehearse_hcl::limits::Size;
use rehearse_hcl::source::{Origin, Site, Source};
use rehearse_hcl::value::{Value, Why};

use super::Problem;
use super::complete::has_file_calls;
use super::reader::start_of;
use super::values::{from_hcl, to_hcl};

/// Why an expression has no value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct EvalFailure {
    pub(super) message: String,
    pub(super) kind: Problem,
}

impl EvalFailure {
    /// Creates the error for a feature of Nomad that simulated agents do not support.
    fn not_simulated(what: &str) -> Self {
        Self {
            message: format!("{what} is not simulated"),
            kind: Problem::Unevaluated(what.to_owned()),
        }
    }
}

impl From<String> for EvalFailure {
    fn from(message: String) -> Self {
        Self {
            message,
            kind: Problem::Other,
        }
    }
}

impl From<EvalError> for EvalFailure {
    fn from(error: EvalError) -> Self {
        let kind = match error.why {
            Why::NoValue => Problem::NoValue,
            Why::Function => return Self::not_simulated(&error.message),
            _ => Problem::Other,
        };
        Self {
            message: error.message,
            kind,
        }
    }
}

/// Evaluates expressions of a job file.
pub(super) struct Evaluator {
    known: KnownValues,
    origin: Origin,
    /// Where functions look for files: the working directory, the job's own, and then any others. The first one with
    /// which an expression has a value counts.
    pub(super) folders: Vec<PathBuf>,
    /// Variables for the elements of `dynamic` blocks.
    elements: HashSet<String>,
    /// The size of all results so far, because a job keeps them all.
    results: RefCell<Size>,
    /// The position and the message of the first limit that was exceeded. Nothing is evaluated after it.
    pub(super) exceeded: OnceCell<(usize, String)>,
}

/// The known values when a file is parsed.
#[derive(Default)]
struct KnownValues {
    /// `var`, `local`, and the elements of `dynamic` blocks.
    roots: HashMap<String, Value>,
    reads_files: bool,
    /// Locals without a value, because they need something that is not simulated.
    not_simulated: HashSet<String>,
    /// Variables and locals without a value. This is reported where they are declared.
    unset: HashSet<String>,
    /// Set if the last expression needed a value that is too large.
    too_large: RefCell<Option<String>>,
    read_files: RefCell<BTreeSet<PathBuf>>,
}

impl Evaluator {
    /// Creates an evaluator for `text`, without variables.
    pub(super) fn new(text: &str) -> Self {
        let mut evaluator = Self {
            known: KnownValues::default(),
            origin: Origin::whole(Arc::new(Source::new("", text))),
            folders: vec![PathBuf::from(".")],
            elements: HashSet::new(),
            results: RefCell::default(),
            exceeded: OnceCell::new(),
        };
        evaluator.declare("var", hcl::Map::new());
        evaluator.declare("local", hcl::Map::new());
        evaluator
    }

    /// Allows functions to read files.
    pub(super) fn allow_files(&mut self) {
        self.known.reads_files = true;
    }

    /// Returns whether the file is read on a client, not by a simulated server.
    pub(super) fn is_on_client(&self) -> bool {
        self.known.reads_files
    }

    /// Sets all values of `var` or `local`.
    pub(super) fn declare(&mut self, root: &str, values: hcl::Map<String, hcl::Value>) {
        let values = values.into_iter();
        let members = values.map(|(name, value)| (name, from_hcl(value)));
        let whole = Value::Object(members.collect());
        self.known.roots.insert(root.to_owned(), whole);
    }

    /// Sets a local.
    pub(super) fn declare_local(&mut self, name: &str, value: hcl::Value) {
        if let Some(Value::Object(locals)) = self.known.roots.get_mut("local") {
            locals.insert(name.to_owned(), from_hcl(value));
        }
    }

    /// Records that a local has a value in Nomad, but not here.
    pub(super) fn mark_not_simulated(&mut self, local: &str) {
        self.known.not_simulated.insert(local.to_owned());
    }

    /// Records that a variable or local has no value, so that this is reported only once.
    pub(super) fn mark_unset(&mut self, name: String) {
        self.known.unset.insert(name);
    }

    /// Creates a variable for an element of a `dynamic` block. Returns its name.
    pub(super) fn declare_element(&mut self, key: hcl::Value, value: hcl::Value) -> String {
        let name = format!("element_{}", self.elements.len());
        let element = [("key".to_owned(), key), ("value".to_owned(), value)];
        self.declare(&name, element.into_iter().collect());
        self.elements.insert(name.clone());
        name
    }

    /// Returns whether an expression uses an element of a `dynamic` block.
    pub(super) fn uses_element(&self, expression: &Expression) -> bool {
        let mut finder = VariableFinder {
            names: &self.elements,
            found: false,
        };
        finder.visit_expr(expression);
        finder.found
    }

    /// Returns the value of an expression, which must come from this evaluator's text.
    pub(super) fn eval(&self, expression: &Expression) -> Result<hcl::Value, EvalFailure> {
        let mut results = self.folders.iter().map(|folder| {
            self.within_limits(
                expression,
                &Scope::of(&JOB_FILES, Some(&self.known), folder),
            )
        });
        let first = results.next().expect("there is always a folder");
        let value = match first {
            // In the wrong directory, `fileset` gives no error, but no files.
            Ok(value) if is_empty(&value) && has_file_calls(expression) => {
                results.next().and_then(Result::ok).unwrap_or(value)
            }
            first => first.or_else(|error| results.find_map(Result::ok).ok_or(error))?,
        };
        if let Some(unknown) = value.unknown("") {
            let cause = unknown.causes.first();
            let what = cause.map_or("it", |cause| cause.what.as_str());
            // If only a function is unknown, the message contains its name.
            return Err(EvalFailure::not_simulated(
                &match what.strip_suffix("(..)") {
                    Some(function) => format!("function `{function}`"),
                    None => format!("`{what}`"),
                },
            ));
        }
        Ok(to_hcl(value))
    }

    fn within_limits(
        &self,
        expression: &Expression,
        scope: &Scope<'_>,
    ) -> Result<Value, EvalFailure> {
        if self.exceeded.get().is_none() {
            let value = eval(expression, &self.origin, scope);
            let count = || self.results.borrow_mut().add(value.as_ref().ok()?).err();
            let Some(message) = self.known.too_large.take().or_else(count) else {
                return Ok(value?);
            };
            self.exceed(start_of(expression), &message);
        }
        // Like a missing value, this is reported only once.
        Err(EvalFailure {
            message: "the job is too large".to_owned(),
            kind: Problem::NoValue,
        })
    }

    /// Returns the files that functions have read, or have tried to.
    pub(super) fn take_read_files(&self) -> BTreeSet<PathBuf> {
        self.known.read_files.take()
    }

    /// Records that the job exceeds a limit.
    pub(super) fn exceed(&self, at: usize, message: &str) {
        self.exceeded
            .get_or_init(|| (at, format!("the job is too large to be read: {message}")));
    }
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Tuple(items) | Value::List(items) | Value::Set(items) => items.is_empty(),
        Value::Object(members) | Value::Map(members) => members.is_empty(),
        _ => false,
    }
}

impl KnownValues {
    /// Returns the error for a missing member.
    fn missing(&self, name: &str, site: &Site) -> EvalError {
        let error = |why, message| EvalError {
            why,
            ..fault(site.clone(), message)
        };
        if self.not_simulated.contains(name) {
            return error(Why::Function, format!("what makes `local.{name}`"));
        }
        if self.unset.contains(name) {
            return error(Why::NoValue, format!("`{name}` has no value"));
        }
        error(Why::Error, format!("there is no `{name}` here"))
    }
}

impl Names for KnownValues {
    fn find(
        &self,
        root: &str,
        first: Option<&str>,
        _: Option<&str>,
        site: &Site,
    ) -> Result<(Found<'_>, usize), EvalError> {
        let unknown = || unsupported_error(site.clone(), format!("unknown variable `{root}`"));
        let whole = self.roots.get(root).ok_or_else(unknown)?;
        let Some(name) = first else {
            return Ok((Found::Kept(whole), 0));
        };
        let member = whole.attribute(name);
        let member = member.ok_or_else(|| self.missing(name, site))?;
        Ok((Found::Kept(member), 1))
    }

    fn is_left(&self, root: &str) -> bool {
        !self.roots.contains_key(root)
    }

    fn note_file(&self, path: &Path) {
        self.read_files.borrow_mut().insert(path.to_owned());
    }

    fn note_too_large(&self, error: &EvalError) {
        self.too_large.replace(Some(error.message.clone()));
    }

    fn reads_files(&self) -> Result<(), String> {
        if self.reads_files {
            Ok(())
        } else {
            Err("servers do not read files: `rehearse job run` inserts their content".to_owned())
        }
    }

    fn home(&self) -> Option<PathBuf> {
        std::env::var_os("HOME").map(PathBuf::from)
    }
}

/// Searches for variables with certain names.
struct VariableFinder<'a> {
    names: &'a HashSet<String>,
    found: bool,
}

impl Visit for VariableFinder<'_> {
    fn visit_expr(&mut self, node: &Expression) {
        if let Expression::Variable(name) = node {
            self.found |= self.names.contains(name.as_str());
        }
        visit_expr(self, node);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn eval(expression: &str) -> Result<hcl::Value, EvalFailure> {
        let text = format!("a = {expression}\n");
        let body = hcl_edit::parser::parse_body(&text).expect("the test's text parses");
        let mut evaluator = Evaluator::new(&text);
        let mut vars = hcl::Map::new();
        vars.insert("who".to_owned(), hcl::Value::from("me"));
        vars.insert("n".to_owned(), hcl::Value::from(2));
        evaluator.declare("var", vars);
        let attribute = body.get_attribute("a").expect("it has `a`");
        evaluator.eval(&attribute.value)
    }

    #[test]
    fn variables_are_resolved_and_runtime_references_stay() {
        for (expression, value) in [
            (r#""hello ${var.who}""#, "hello me"),
            (r#""${NOMAD_PORT_http}""#, "${NOMAD_PORT_http}"),
            (
                r#""${attr.kernel.name}-${var.who}""#,
                "${attr.kernel.name}-me",
            ),
            (r#""${env["HOME"]}/x""#, r#"${env["HOME"]}/x"#),
            ("node.class", "${node.class}"),
            (r#""$${NOMAD_ALLOC_ID}""#, "${NOMAD_ALLOC_ID}"),
            (r#""${upper(var.who)}""#, "ME"),
            (
                r#"join(",", [for x in ["a", "b"] : "${x}${meta.k}"])"#,
                "a${meta.k},b${meta.k}",
            ),
            (
                "<<EOT\nport ${NOMAD_PORT_a}\nEOT\n",
                "port ${NOMAD_PORT_a}\n",
            ),
            (
                "<<-EOT\n  %{ for x in [1, 2] ~}\n  x${x}\n  %{ endfor ~}\n  end\n  EOT\n",
                "  x1\n  x2\n  end\n",
            ),
            (
                "<<-EOT\n    one\n    %{ if true }\n      two ${attr.a}\n    %{ endif }\n    three\n  EOT\n",
                "one\n\n  two ${attr.a}\n\nthree\n",
            ),
            (r#"try(var.nobody, var.who)"#, "me"),
            (r#"[for x in [{}] : try(x.a, "none")][0]"#, "none"),
        ] {
            assert_eq!(
                eval(expression),
                Ok(hcl::Value::from(value)),
                "{expression}"
            );
        }
        assert_eq!(eval("var.n * 2 + 1"), Ok(hcl::Value::from(5)));
        assert_eq!(eval("can(var.nobody)"), Ok(hcl::Value::from(false)));
    }

    #[test]
    fn errors_name_undefined_variables_and_functions() {
        for (expression, message) in [
            ("var.nobody", "there is no `nobody` here"),
            ("launch()", "unknown function `launch`"),
            // Only Terraform has this function.
            ("tostring(1)", "unknown function `tostring`"),
        ] {
            assert_eq!(eval(expression), Err(message.to_owned().into()));
        }
        let unsupported = eval(r#"bcrypt("a")"#).unwrap_err();
        assert_eq!(unsupported.message, "function `bcrypt` is not simulated");
        assert!(matches!(unsupported.kind, Problem::Unevaluated(_)));
    }
}
