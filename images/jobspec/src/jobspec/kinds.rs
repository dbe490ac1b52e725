//! The types of a job's variables, e.g. `type = list(string)`, and the conversion of values to them.

use hcl::Value;
use hcl_edit::expr::{Expression, ObjectKey};

use super::types;
use super::values::text_of;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum VariableType {
    /// The type of a variable whose default is null.
    Any,
    Text,
    Number,
    Bool,
    List(Box<VariableType>),
    Set(Box<VariableType>),
    Map(Box<VariableType>),
    Object(Vec<(String, VariableType)>),
    Tuple(Vec<VariableType>),
    /// An attribute of an object that may be left out, with its default.
    Optional(Box<VariableType>, Value),
}

const EXPECTED: &str =
    "expected string, number, bool, list(...), set(...), map(...), object({...}) or tuple([...])";

impl VariableType {
    /// Parses `type = ...`. Before Nomad 2.1.0, all types must be `exact`: without `any` and `optional(...)`.
    pub(super) fn from_expression(expression: &Expression, exact: bool) -> Result<Self, String> {
        let refused = || {
            let text = expression.to_string();
            format!("invalid type `{}` of a variable: {EXPECTED}", text.trim())
        };
        let call = match expression {
            Expression::Variable(name) => {
                return match name.as_str() {
                    "string" => Ok(Self::Text),
                    "number" => Ok(Self::Number),
                    "bool" => Ok(Self::Bool),
                    "any" if !exact => Ok(Self::Any),
                    _ => Err(refused()),
                };
            }
            Expression::FuncCall(call) => call,
            _ => return Err(refused()),
        };
        let mut arguments = call.args.iter();
        let (Some(argument), None) = (arguments.next(), arguments.next()) else {
            return Err(refused());
        };
        let inner = || Self::from_expression(argument, exact).map(Box::new);
        match (call.name.name.as_str(), argument) {
            ("list", _) => Ok(Self::List(inner()?)),
            ("set", _) => Ok(Self::Set(inner()?)),
            ("map", _) => Ok(Self::Map(inner()?)),
            ("object", Expression::Object(argument)) => {
                let members = argument.iter().map(|(key, value)| {
                    let name = match key {
                        ObjectKey::Ident(name) => name.as_str().to_owned(),
                        ObjectKey::Expression(_) => return Err(refused()),
                    };
                    Ok((name, Self::of_attribute(value.expr(), exact)?))
                });
                members.collect::<Result<_, _>>().map(Self::Object)
            }
            ("tuple", Expression::Array(argument)) => {
                let members = argument
                    .iter()
                    .map(|argument| Self::from_expression(argument, exact));
                members.collect::<Result<_, _>>().map(Self::Tuple)
            }
            _ => Err(refused()),
        }
    }

    /// Parses the type of an object's attribute.
    fn of_attribute(expression: &Expression, exact: bool) -> Result<Self, String> {
        let call = expression.as_func_call();
        let call = call.filter(|call| !exact && call.name.name.as_str() == "optional");
        let arguments: Vec<_> = call.iter().flat_map(|call| call.args.iter()).collect();
        let (kind, default) = match arguments[..] {
            [kind] => (kind, Value::Null),
            [kind, default] => (kind, super::variables::evaluate_constant(default)?),
            _ => return Self::from_expression(expression, exact),
        };
        let kind = Self::from_expression(kind, exact)?;
        let default = kind.convert(default)?;
        Ok(Self::Optional(Box::new(kind), default))
    }

    /// Returns the type of a default value, for variables without a type.
    pub(super) fn of(value: &Value) -> Self {
        match value {
            Value::Null => Self::Any,
            Value::Bool(_) => Self::Bool,
            Value::Number(_) => Self::Number,
            Value::String(_) => Self::Text,
            Value::Array(list) => Self::Tuple(list.iter().map(Self::of).collect()),
            Value::Object(map) => {
                let members = map.iter();
                Self::Object(members.map(|(k, v)| (k.clone(), Self::of(v))).collect())
            }
        }
    }

    /// Converts a text from the command line or the environment. For strings and numbers, the text is
    /// the value. Otherwise it is parsed as HCL.
    ///
    /// Fails if it is not valid HCL, or has another type.
    pub(super) fn parse_value(&self, text: &str) -> Result<Value, String> {
        if matches!(self, Self::Text | Self::Number) {
            return self.convert(text.into());
        }
        let expression = rehearse_hcl::text::parse_expr(text.trim());
        let expression = expression.map_err(|error| format!("`{text}`: {}", error.message))?;
        self.convert(super::variables::evaluate_constant(&expression)?)
    }

    /// Converts a value like HCL.
    ///
    /// Fails if HCL does not support the conversion.
    pub(super) fn convert(&self, value: Value) -> Result<Value, String> {
        let each = |list: Vec<Value>, kind: &Self| -> Result<Vec<Value>, String> {
            list.into_iter()
                .map(|element| kind.convert(element))
                .collect()
        };
        match (self, value) {
            (Self::Optional(_, default), Value::Null) => Ok(default.clone()),
            (Self::Optional(inner, _), value) => inner.convert(value),
            (_, Value::Null) => Ok(Value::Null),
            (Self::Any, value) => Ok(value),
            (Self::Text, value) => text_of(&value).map(Value::from),
            (Self::Bool, value) => types::boolean(&value).map(Value::from),
            (Self::Number, value) => types::number(&value),
            (Self::List(inner), Value::Array(list)) => Ok(each(list, inner)?.into()),
            (Self::Set(inner), Value::Array(list)) => {
                Ok(super::values::distinct(&each(list, inner)?).into())
            }
            (Self::Tuple(inner), Value::Array(list)) if inner.len() == list.len() => {
                let both = inner.iter().zip(list);
                let members = both.map(|(kind, element)| kind.convert(element));
                members.collect::<Result<Vec<_>, _>>().map(Value::from)
            }
            (Self::Map(inner), Value::Object(map)) => {
                let members = map.into_iter();
                let members = members.map(|(key, member)| Ok((key, inner.convert(member)?)));
                members.collect::<Result<_, String>>().map(Value::Object)
            }
            (Self::Object(inner), Value::Object(mut map)) => {
                let members = inner.iter().map(|(name, kind)| {
                    let left_out = matches!(kind, Self::Optional(..)).then_some(Value::Null);
                    let value = map.swap_remove(name).or(left_out);
                    let value = value.ok_or_else(|| format!("`{name}` is missing"))?;
                    Ok((name.clone(), kind.convert(value)?))
                });
                members.collect::<Result<_, String>>().map(Value::Object)
            }
            (_, value) => Err(format!(
                "expected {}, found {}",
                self.description(),
                types::describe(&value)
            )),
        }
    }

    fn description(&self) -> String {
        match self {
            Self::Any | Self::Text | Self::Number | Self::Bool => "a single value".to_owned(),
            Self::Optional(inner, _) => inner.description(),
            Self::List(_) | Self::Set(_) => "a list".to_owned(),
            Self::Map(_) | Self::Object(_) => "a map".to_owned(),
            Self::Tuple(inner) => format!("a list of {}, as its default is", inner.len()),
        }
    }
}
