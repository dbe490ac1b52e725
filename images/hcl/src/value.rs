//! Terraform's values, and unknown values with the reason.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::number::Number;
use super::source::Site;

#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Null,
    /// `true`, `false`
    Bool(bool),
    Number(Number),
    /// Text.
    String(String),
    /// `[...]` in the source: the elements can have any types.
    Tuple(Vec<Value>),
    /// A list, whose elements have the same type.
    List(Vec<Value>),
    /// A set in Terraform's order, without duplicates.
    Set(Vec<Value>),
    /// `{...}` in the source: the attributes can have any types.
    Object(BTreeMap<String, Value>),
    /// A map, whose elements have the same type.
    Map(BTreeMap<String, Value>),
    /// A resource or data source. Only the configured attributes are known, and AWS decides the rest.
    Resource(Arc<ResourceValue>),
    /// Not known here.
    Unknown(Unknown),
}

/// A resource, as other expressions see it.
#[derive(Debug, PartialEq)]
pub struct ResourceValue {
    /// The address with its key, e.g. `aws_instance.server["server-1"]`.
    pub address: String,
    /// Whether it is a data source.
    pub data: bool,
    /// The configured attributes.
    pub attributes: BTreeMap<String, Value>,
    /// Which of them are blocks, by their path: `network_interfaces`, `block_device_mappings.ebs`.
    pub blocks: BTreeSet<String>,
    /// The position of its block.
    pub site: Site,
}

impl ResourceValue {
    /// Returns an attribute, as other expressions see it. As with the resource itself, only the
    /// configured attributes of a block are known.
    pub fn attribute(&self, name: &str) -> Option<Value> {
        let value = self.attributes.get(name)?;
        match value {
            // It is handled as missing, so the provider or AWS may choose it.
            Value::Null => None,
            Value::Tuple(blocks) if self.blocks.contains(name) => {
                let block = |(index, block)| self.block(name, index, block);
                Some(Value::Tuple(blocks.iter().enumerate().map(block).collect()))
            }
            value => Some(value.clone()),
        }
    }

    /// Returns an attribute for a reference to it. If the attribute is not configured, it is unknown until the resource
    /// is created, or until the data source is read.
    pub(crate) fn asked_for(&self, name: &str, site: &Site) -> Value {
        let address = format!("{}.{name}", self.address);
        match self.attribute(name) {
            // For a partly unknown text, use the address of the attribute as the expression, because the text may
            // identify the resource.
            Some(Value::Unknown(unknown)) if unknown.partial.is_some() => Value::Unknown(Unknown {
                expression: address,
                ..unknown
            }),
            Some(value) => value,
            None if self.data => {
                Value::Unknown(Unknown::of(Why::DataSource, address, site.clone()))
            }
            None => Value::Unknown(Unknown::of(Why::AfterApply, address, site.clone())),
        }
    }

    fn block(&self, name: &str, index: usize, value: &Value) -> Value {
        let Value::Object(attributes) = value else {
            return value.clone();
        };
        let inner = |path: &String| Some(path.strip_prefix(name)?.strip_prefix('.')?.to_owned());
        Value::Resource(Arc::new(Self {
            address: format!("{}.{name}[{index}]", self.address),
            data: self.data,
            attributes: attributes.clone(),
            blocks: self.blocks.iter().filter_map(inner).collect(),
            site: self.site.clone(),
        }))
    }
}

/// A value that is unknown without AWS, or that cannot be computed here.
#[derive(Clone, Debug, PartialEq)]
pub struct Unknown {
    /// Its text in the configuration, e.g. `aws_instance.server[0].public_ip`.
    pub expression: String,
    /// The reasons, without duplicates.
    pub causes: Vec<Cause>,
    /// For texts that are partly unknown: the text with `<expression>` for the unknown parts.
    pub partial: Option<String>,
}

/// Why a value is unknown.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Cause {
    /// The kind of reason.
    pub why: Why,
    /// The unknown part, e.g. `data.aws_ami.ubuntu.id`.
    pub what: String,
    /// Its position in the configuration.
    pub site: Site,
}

/// The kinds of reasons. In JSON, a special case has the name of the kind above it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Why {
    /// An attribute that AWS chooses. It is known after the resource was created.
    AfterApply,
    /// A data source, which is read from AWS or others during the plan.
    DataSource,
    /// A function that is not supported here, or whose result differs in each run.
    Function,
    /// A resource that creates machines in a way that is not supported here.
    Kind,
    /// A remote module that `terraform init` or `terraform get` has not downloaded yet.
    RemoteModule,
    /// A variable that has neither a value nor a default.
    NoValue,
    /// A value of a provider, a backend, or another state.
    Elsewhere,
    /// A file that does not exist. It may be created before Terraform runs.
    #[serde(rename(serialize = "elsewhere"))]
    MissingFile(#[serde(skip)] PathBuf),
    /// A number with too many digits.
    Number,
    /// Something that Terraform may accept, but that is not supported here.
    Unread,
    /// A value that depends on itself, unless modules are evaluated output by output.
    #[serde(rename(serialize = "unread"))]
    Cycle,
    /// A setting that the shell fills in when the machine boots, as it is written.
    #[serde(rename(serialize = "unread"))]
    AtBoot(#[serde(skip)] String),
    /// The expression has an error, which Terraform also reports.
    Error,
    /// An object has no key for the selected workspace.
    #[serde(rename(serialize = "error"))]
    WrongWorkspace,
}

impl Why {
    /// Returns whether Terraform rejects the expression, too.
    pub fn is_error(&self) -> bool {
        matches!(self, Self::Error | Self::WrongWorkspace)
    }
}

impl fmt::Display for Why {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::AfterApply => "known after apply",
            Self::DataSource => "a data source, which is read during the plan",
            Self::Function => "a function that is not evaluated here",
            Self::Kind => "a type of machine resource that is not supported",
            Self::RemoteModule => "a module that is not downloaded",
            Self::NoValue => "a variable without a value",
            Self::Elsewhere | Self::MissingFile(_) => {
                "depends on a file or value that is not available here"
            }
            Self::Number => "a number with more digits than are supported",
            Self::Unread | Self::Cycle | Self::AtBoot(_) => "not evaluated here",
            Self::Error | Self::WrongWorkspace => "has an error",
        })
    }
}

impl Cause {
    /// Returns the file, if the cause is that it does not exist.
    pub fn missing_file(&self) -> Option<&Path> {
        match &self.why {
            Why::MissingFile(path) => Some(path),
            _ => None,
        }
    }

    /// Returns the option that can set the unknown value, if there is one.
    pub fn option(&self) -> Option<&'static str> {
        let is_address = self.what.contains('.') && !self.what.contains(char::is_whitespace);
        match self.why {
            Why::AfterApply | Why::DataSource if is_address => Some("--assume ADDRESS=VALUE"),
            Why::NoValue => Some("--var NAME=VALUE"),
            _ => None,
        }
    }

    /// Returns all causes as one text, grouped by kind, and how to set the unknown values.
    pub fn all(causes: &[Self]) -> String {
        Self::all_with_hints(causes, Self::hint)
    }

    /// Like [`Self::all`], for a command that has other options.
    pub fn all_with_hints(causes: &[Self], hint_for: fn(&Self) -> String) -> String {
        let mut kinds: BTreeMap<(&Why, String), Vec<String>> = BTreeMap::new();
        for cause in causes {
            let parts = kinds.entry((&cause.why, hint_for(cause))).or_default();
            parts.push(format!("`{}`", cause.what));
            parts.dedup();
        }
        let kind = |((why, hint), parts): (&(&Why, String), &Vec<String>)| {
            let parts = match parts.split_last() {
                Some((last, [])) => last.clone(),
                Some((last, rest)) => format!("{} and {last}", rest.join(", ")),
                None => String::new(),
            };
            format!("{parts} ({why}){hint}")
        };
        kinds.iter().map(kind).collect::<Vec<_>>().join("; ")
    }

    /// Returns how to set the unknown value, as the end of a sentence; empty if there is no option.
    pub fn hint(&self) -> String {
        self.option()
            .map_or_else(String::new, |option| format!("; set it with `{option}`"))
    }
}

impl Unknown {
    /// Returns an unknown value with a single cause and its name.
    pub fn of(why: Why, what: impl Into<String>, site: Site) -> Self {
        let what = what.into();
        Self {
            expression: what.clone(),
            causes: vec![Cause { why, what, site }],
            partial: None,
        }
    }

    /// Returns the known parts of its text, with `<expression>` for the others.
    pub fn in_part(&self) -> String {
        let partial = self.partial.clone();
        partial.unwrap_or_else(|| format!("<{}>", self.expression))
    }

    /// Returns the unknown value of another expression that depends on it.
    pub fn within(&self, expression: impl Into<String>) -> Self {
        Self {
            expression: expression.into(),
            causes: self.causes.clone(),
            partial: None,
        }
    }

    /// Returns one unknown value with the causes of several.
    pub fn joined(expression: impl Into<String>, unknowns: &[Unknown]) -> Self {
        let mut causes: Vec<Cause> = unknowns
            .iter()
            .flat_map(|unknown| unknown.causes.clone())
            .collect();
        causes.sort();
        causes.dedup();
        Self {
            expression: expression.into(),
            causes,
            partial: None,
        }
    }
}

impl Value {
    /// Returns text.
    pub fn string(text: impl Into<String>) -> Self {
        Self::String(text.into())
    }

    /// Returns an integer.
    pub fn whole(number: usize) -> Self {
        Self::Number(Number::from(number))
    }

    /// Returns the name of its type for messages.
    pub fn type_name(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "bool",
            Self::Number(_) => "number",
            Self::String(_) => "string",
            Self::Tuple(_) => "tuple",
            Self::List(_) => "list",
            Self::Set(_) => "set",
            Self::Object(_) => "object",
            Self::Map(_) => "map",
            Self::Resource(_) => "resource",
            Self::Unknown(_) => "unknown",
        }
    }

    /// Returns the elements of a list, tuple or set.
    pub fn elements(&self) -> Option<&[Value]> {
        match self {
            Self::Tuple(elements) | Self::List(elements) | Self::Set(elements) => Some(elements),
            _ => None,
        }
    }

    /// Returns the attributes of an object, map or resource.
    pub fn attributes(&self) -> Option<&BTreeMap<String, Value>> {
        match self {
            Self::Object(attributes) | Self::Map(attributes) => Some(attributes),
            Self::Resource(resource) => Some(&resource.attributes),
            _ => None,
        }
    }

    /// Returns all strings in it, in their order.
    pub fn strings(&self) -> Vec<&str> {
        if let Self::String(text) = self {
            return vec![text];
        }
        let elements = self.elements().into_iter().flatten();
        let members = self.attributes().into_iter().flat_map(BTreeMap::values);
        elements.chain(members).flat_map(Self::strings).collect()
    }

    /// Returns an attribute of an object, map or resource.
    pub fn attribute(&self, name: &str) -> Option<&Value> {
        self.attributes()?.get(name)
    }

    /// Returns a text without conversion.
    pub fn as_str(&self) -> Option<&str> {
        if let Self::String(text) = self {
            Some(text)
        } else {
            None
        }
    }

    /// Returns a boolean. As in Terraform, it may be written as text.
    pub fn as_bool(&self) -> Option<bool> {
        match self {
            Self::Bool(value) => Some(*value),
            Self::String(text) if text == "true" || text == "1" => Some(true),
            Self::String(text) if text == "false" || text == "0" => Some(false),
            _ => None,
        }
    }

    /// Returns a number. As in Terraform, it may be written as text.
    pub fn as_number(&self) -> Option<Number> {
        match self {
            Self::Number(number) => Some(*number),
            Self::String(text) => Number::parse(text),
            _ => None,
        }
    }

    /// Converts a primitive value to text; `None` for other values, and for numbers with infinitely
    /// many decimals.
    pub fn to_text(&self) -> Option<String> {
        match self {
            Self::String(text) => Some(text.clone()),
            Self::Number(number) => number.decimal(),
            Self::Bool(value) => Some(value.to_string()),
            _ => None,
        }
    }

    /// Adds all unknown values in it, on all levels.
    pub fn unknowns(&self, into: &mut Vec<Unknown>) {
        match self {
            Self::Unknown(unknown) => into.push(unknown.clone()),
            Self::Tuple(elements) | Self::List(elements) | Self::Set(elements) => {
                elements.iter().for_each(|element| element.unknowns(into));
            }
            Self::Object(attributes) | Self::Map(attributes) => {
                attributes.values().for_each(|value| value.unknowns(into));
            }
            // A resource as a whole is never completely known.
            Self::Resource(resource) => into.push(Unknown::of(
                if resource.data {
                    Why::DataSource
                } else {
                    Why::AfterApply
                },
                resource.address.clone(),
                resource.site.clone(),
            )),
            Self::Null | Self::Bool(_) | Self::Number(_) | Self::String(_) => {}
        }
    }

    /// Returns the unknown parts as one value; `None` if everything is known.
    pub fn unknown(&self, expression: &str) -> Option<Unknown> {
        if let Self::Unknown(unknown) = self {
            return Some(unknown.clone());
        }
        let mut unknowns = Vec::new();
        self.unknowns(&mut unknowns);
        (!unknowns.is_empty()).then(|| Unknown::joined(expression, &unknowns))
    }

    /// Converts it to JSON like `terraform output -json`, with `<expression>` for unknown values.
    pub fn to_json(&self) -> serde_json::Value {
        use serde_json::Value as Json;
        match self {
            Self::Null => Json::Null,
            Self::Bool(value) => Json::Bool(*value),
            // Numbers that do not fit into JSON's numbers become texts with all digits.
            Self::Number(number) => number
                .decimal()
                .and_then(|text| serde_json::from_str::<serde_json::Number>(&text).ok())
                .filter(|json| Number::parse(&json.to_string()).as_ref() == Some(number))
                .map_or_else(|| Json::String(number.to_string()), Json::Number),
            Self::String(text) => Json::String(text.clone()),
            Self::Tuple(elements) | Self::List(elements) | Self::Set(elements) => {
                elements.iter().map(Value::to_json).collect()
            }
            Self::Object(attributes) | Self::Map(attributes) => attributes
                .iter()
                .map(|(name, value)| (name.clone(), value.to_json()))
                .collect(),
            Self::Resource(resource) => Json::String(format!("<{}>", resource.address)),
            Self::Unknown(unknown) => Json::String(unknown.in_part()),
        }
    }

    /// Returns a set of the elements, without duplicates and in Terraform's order.
    pub(crate) fn set_of(mut elements: Vec<Value>) -> Self {
        elements.sort_by(Value::set_order);
        elements.dedup();
        Self::Set(elements)
    }

    /// Compares values like Terraform in a set: numbers by value, and text by bytes.
    fn set_order(&self, other: &Self) -> std::cmp::Ordering {
        match (self, other) {
            (Self::Number(left), Self::Number(right)) => left.cmp(right),
            (Self::String(left), Self::String(right)) => left.cmp(right),
            (Self::Bool(left), Self::Bool(right)) => left.cmp(right),
            // Terraform uses a hash for other values. Any fixed order is fine, because configurations
            // must not depend on it.
            (left, right) => left.to_json().to_string().cmp(&right.to_json().to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_option_is_only_suggested_if_it_can_set_the_value() {
        let site = Site::start_of(Path::new("main.tf"));
        let hint = |why, what: &str| {
            let what = what.to_owned();
            let site = site.clone();
            Cause { why, what, site }.hint()
        };
        let assumed = "; set it with `--assume ADDRESS=VALUE`";
        assert_eq!(hint(Why::DataSource, "data.aws_ami.a.id"), assumed);
        assert_eq!(hint(Why::AfterApply, "aws_instance.a[\"x\"].id"), assumed);
        assert_eq!(
            hint(Why::NoValue, "var.a"),
            "; set it with `--var NAME=VALUE`"
        );
        for (why, what) in [
            (Why::Error, "`var.a` is null and has no `b`"),
            (Why::Function, "uuid()"),
            (Why::RemoteModule, "module.a (source `x`)"),
        ] {
            assert_eq!(hint(why, what), "", "{what}");
        }
    }
}
