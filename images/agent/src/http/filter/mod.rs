//! `?filter=`: filters for lists. They use the names of the fields in the API.
//!
//! The language is that of go-bexpr: `Status == "ready" and Meta.rack != "r1"`, with `in`, `contains`,
//! `is empty`, `is nil`, `matches` and their negations, `and`, `or`, `not` and brackets. Its quantifiers (`any`,
//! `all`) are not simulated.

mod parse;

use std::fmt;

use regex::Regex;
use serde_json::Value;

/// Why an expression cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum FilterError {
    /// It is not valid, or does not match the objects of the list.
    #[error("{0}")]
    Invalid(String),
    /// It uses `any` or `all`.
    #[error("`any` or `all` in a filter")]
    Quantifier,
}

/// A parsed expression.
#[derive(Debug)]
pub(crate) struct Filter(Expression);

#[derive(Debug)]
enum Expression {
    Or(Box<Expression>, Box<Expression>),
    And(Box<Expression>, Box<Expression>),
    Not(Box<Expression>),
    Match(Match),
}

/// One comparison; `negated` turns `==` into `!=`, `in` into `not in`, and so on.
#[derive(Debug)]
struct Match {
    selector: Selector,
    test: Test,
    negated: bool,
}

#[derive(Debug)]
enum Test {
    Equal(String),
    /// The value is in the field, or the field contains the value. Both are the same.
    Holds(String),
    Empty,
    Nil,
    Matches(Regex),
}

/// The parts of a field's name. `Meta.rack` has two.
#[derive(Debug)]
struct Selector(Vec<String>);

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "/{}", self.0.join("/"))
    }
}

impl Filter {
    /// Parses an expression.
    ///
    /// Fails if it is not valid. The text contains line and column, as in go-bexpr.
    pub(crate) fn new(text: &str) -> Result<Self, FilterError> {
        parse::parse(text).map(Self)
    }

    /// Returns whether an object matches the filter.
    ///
    /// Fails if such objects do not have the field, or if a number or a boolean is compared with something else.
    pub(crate) fn accepts(&self, object: &Value) -> Result<bool, FilterError> {
        accepts(&self.0, object)
    }
}

fn accepts(expression: &Expression, object: &Value) -> Result<bool, FilterError> {
    match expression {
        Expression::Or(a, b) => Ok(accepts(a, object)? || accepts(b, object)?),
        Expression::And(a, b) => Ok(accepts(a, object)? && accepts(b, object)?),
        Expression::Not(inner) => Ok(!accepts(inner, object)?),
        Expression::Match(wanted) => {
            let holds = match find(object, &wanted.selector)? {
                Some(value) => test(value, &wanted.test)?,
                // A missing key of a map is not equal to anything, and is empty.
                None => matches!(wanted.test, Test::Empty | Test::Nil),
            };
            Ok(holds != wanted.negated)
        }
    }
}

/// Returns the field's value; `None` if the object has the field, but not the key in it.
fn find<'a>(object: &'a Value, selector: &Selector) -> Result<Option<&'a Value>, FilterError> {
    let mut value = object;
    for (depth, part) in selector.0.iter().enumerate() {
        let inner = match value {
            Value::Object(fields) => fields.get(part),
            Value::Array(items) => part.parse::<usize>().ok().and_then(|n| items.get(n)),
            _ => None,
        };
        match inner {
            Some(inner) => value = inner,
            None if depth == 0 => {
                return Err(FilterError::Invalid(format!(
                    "error finding value in datum: {selector} at part 0: couldn't find struct field with name {part:?}"
                )));
            }
            None => return Ok(None),
        }
    }
    Ok(Some(value))
}

fn test(value: &Value, test: &Test) -> Result<bool, FilterError> {
    match test {
        Test::Equal(wanted) => equal(value, wanted),
        Test::Empty => Ok(match value {
            Value::Null => true,
            Value::String(text) => text.is_empty(),
            Value::Array(items) => items.is_empty(),
            Value::Object(fields) => fields.is_empty(),
            Value::Bool(_) | Value::Number(_) => false,
        }),
        Test::Nil => Ok(value.is_null()),
        Test::Holds(wanted) => match value {
            Value::Null => Ok(false),
            Value::String(text) => Ok(text.contains(wanted.as_str())),
            Value::Object(fields) => Ok(fields.contains_key(wanted)),
            Value::Array(items) => {
                for item in items {
                    if equal(item, wanted)? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            Value::Bool(_) | Value::Number(_) => Err(unfit(value, "in")),
        },
        Test::Matches(pattern) => match value {
            Value::String(text) => Ok(pattern.is_match(text)),
            Value::Null => Ok(false),
            other => Err(unfit(other, "matches")),
        },
    }
}

fn equal(value: &Value, wanted: &str) -> Result<bool, FilterError> {
    match value {
        Value::Null => Ok(false),
        Value::String(text) => Ok(text == wanted),
        Value::Bool(truth) => match wanted {
            "1" | "t" | "T" | "true" | "TRUE" | "True" => Ok(*truth),
            "0" | "f" | "F" | "false" | "FALSE" | "False" => Ok(!*truth),
            other => Err(FilterError::Invalid(format!(
                "error coercing {other:?} into a boolean"
            ))),
        },
        Value::Number(number) => {
            let given: serde_json::Number = wanted.parse().map_err(|_| {
                FilterError::Invalid(format!("error coercing {wanted:?} into a number"))
            })?;
            Ok(number.as_f64() == given.as_f64())
        }
        other => Err(unfit(other, "==")),
    }
}

fn unfit(value: &Value, operator: &str) -> FilterError {
    let kind = match value {
        Value::Null => "null",
        Value::Bool(_) => "bool",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "slice",
        Value::Object(_) => "map",
    };
    FilterError::Invalid(format!(
        "unable to compare a value of kind {kind} with `{operator}`"
    ))
}

#[cfg(test)]
mod tests;
