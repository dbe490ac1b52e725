//! Evaluates the expressions of a script in the same way as those of job files: literals, `var.NAME`,
//! templates, arithmetic and functions. The result is JSON, which has the same types as HCL.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use hcl_edit::Span as _;
use hcl_edit::expr::{Expression, Object, ObjectKey, Traversal, TraversalOperator};
use rehearse_hcl::eval::{EvalError, Found, Names, Scope, eval, fault};
use rehearse_hcl::functions::from_json;
use rehearse_hcl::language::SCENARIOS;
use rehearse_hcl::source::{Origin, Site, Source};
use rehearse_hcl::value::Why;
use rehearse_nomad::spelling::suggest;
use serde_json::{Map, Value as Json};

use super::ScenarioVariable;
use super::problem::ScenarioProblem;
use super::reader::Reader;

impl Reader<'_> {
    /// Returns the value of an expression. If there is a problem, reports it and returns `None`. For lists
    /// and objects, all problems are reported.
    pub(super) fn evaluate(&mut self, expr: &Expression) -> Option<Json> {
        match expr {
            Expression::Parenthesis(inner) => self.evaluate(inner.inner()),
            Expression::Array(items) => {
                let values: Vec<_> = items.iter().map(|item| self.evaluate(item)).collect();
                let values: Option<Vec<_>> = values.into_iter().collect();
                values.map(Json::from)
            }
            Expression::Object(entries) => self.evaluate_object(entries),
            _ => self.evaluate_expression(expr),
        }
    }

    fn evaluate_expression(&mut self, expr: &Expression) -> Option<Json> {
        let names = Variables(&self.variables, &self.saved);
        let scope = Scope::of(&SCENARIOS, Some(&names), Path::new("."));
        let whole = || Origin::whole(Arc::new(Source::new(self.file, self.text)));
        let error = match eval(expr, self.origin.get_or_init(whole), &scope) {
            Ok(value) => match value.unknown("") {
                None => return Some(value.to_json()),
                Some(unknown) => {
                    let cause = unknown.causes.into_iter().next()?;
                    fault(cause.site, format!("`{}` is not evaluated", cause.what))
                }
            },
            Err(error) => error,
        };
        // A wrong value of a variable is already reported at its declaration.
        if error.why != Why::NoValue {
            self.problems.push(ScenarioProblem {
                file: self.file.to_owned(),
                line: error.site.line,
                column: error.site.column,
                message: error.message,
            });
        }
        None
    }

    fn evaluate_object(&mut self, entries: &Object) -> Option<Json> {
        let mut object = Some(Map::new());
        for (key, value) in entries {
            let key = self.evaluate_key(key);
            let value = self.evaluate(value.expr());
            match (object.as_mut(), key, value) {
                (Some(map), Some(key), Some(value)) => {
                    map.insert(key, value);
                }
                _ => object = None,
            }
        }
        object.map(Json::from)
    }

    fn evaluate_key(&mut self, key: &ObjectKey) -> Option<String> {
        match key {
            ObjectKey::Ident(word) => Some(word.as_str().to_owned()),
            ObjectKey::Expression(expr @ Expression::Traversal(path))
                if path
                    .expr
                    .as_variable()
                    .is_some_and(|root| !["var", "saved"].contains(&root.as_str())) =>
            {
                let key =
                    Expression::from(Traversal::new(path.expr.clone(), path.operators.clone()))
                        .to_string();
                self.refuse(
                    expr.span(),
                    format!("the key `{key}` needs quotes: `{key:?}`"),
                )
            }
            ObjectKey::Expression(expr) => match self.evaluate(expr)? {
                Json::String(text) => Some(text),
                other => Some(other.to_string()),
            },
        }
    }
}

/// The variables and the saved values of a script, which are the only names in its expressions.
struct Variables<'a>(
    &'a BTreeMap<String, ScenarioVariable>,
    &'a (BTreeSet<String>, bool),
);

impl Names for Variables<'_> {
    fn find(
        &self,
        root: &str,
        first: Option<&str>,
        _: Option<&str>,
        site: &Site,
    ) -> Result<(Found<'_>, usize), EvalError> {
        let wrong = |message| Err(fault(site.clone(), message));
        let found = |value: &Json| Ok((Found::Shared(from_json(value, site).into()), 1));
        let Some(name) = first else {
            return wrong(format!(
                "unknown word `{root}` (a string needs quotes: `\"{root}\"`)"
            ));
        };
        if root == "saved" {
            return match self.1 {
                (_, false) => wrong("only `call` and `exec` can use a saved value".to_owned()),
                (known, _) if known.contains(name) => found(&crate::step::placeholder(name).into()),
                _ => wrong(format!("no earlier step saves `{name}`")),
            };
        }
        if root != "var" {
            let hint = suggest(root, ["var"]);
            return wrong(format!("unknown reference `{root}.{name}`{hint}"));
        }
        let Some(variable) = self.0.get(name) else {
            let hint = suggest(name, self.0.keys().map(String::as_str));
            return wrong(format!("unknown variable `{name}`{hint}"));
        };
        match &variable.value {
            Some(value) => found(value),
            None => Err(EvalError {
                why: Why::NoValue,
                ..fault(site.clone(), format!("`{name}` has no value"))
            }),
        }
    }

    fn note_file(&self, _: &Path) {}
}

/// Returns the two words of `root.name`.
pub(super) fn root_and_name(traversal: &Traversal) -> Option<(&str, &str)> {
    let root = traversal.expr.as_variable()?;
    let [operator] = traversal.operators.as_slice() else {
        return None;
    };
    match operator.value() {
        TraversalOperator::GetAttr(name) => Some((root.as_str(), name.as_str())),
        _ => None,
    }
}

/// Returns the type of a value, for messages.
pub(super) fn kind_of(value: &Json) -> &'static str {
    match value {
        Json::Null => "`null`",
        Json::Bool(_) => "a boolean",
        Json::Number(_) => "a number",
        Json::String(_) => "a string",
        Json::Array(_) => "a list",
        Json::Object(_) => "an object",
    }
}
