//! Parses `variable` blocks, whose values the user can set.

use std::collections::BTreeMap;

use hcl_edit::Span as _;
use hcl_edit::expr::Expression;
use hcl_edit::structure::{Block, Structure};
use rehearse_hcl::duration;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::library;
use super::reader::{Reader, Span};
use super::value::kind_of;

/// A variable of a script.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ScenarioVariable {
    pub name: String,
    /// Its type: `string`, `number`, `bool` or `duration`.
    #[serde(rename = "type")]
    pub of: String,
    pub description: String,
    /// Its current value: the given one or the default; `None` if that is invalid.
    pub value: Option<Json>,
    /// Whether the user has given the value to a script of their own, which may pass it on as a password.
    #[serde(skip)]
    pub is_secret: bool,
}

const TYPES: [&str; 4] = ["string", "number", "bool", "duration"];
const KEYS: [&str; 3] = ["type", "default", "description"];

impl Reader<'_> {
    /// Parses a `variable` block.
    pub(super) fn parse_variable(&mut self, block: &Block, given: &BTreeMap<String, String>) {
        let Some((name, place)) = self.parse_label(block, "the variable's name") else {
            return;
        };
        for structure in &block.body {
            let key = match structure {
                Structure::Attribute(attribute) => &attribute.key,
                Structure::Block(block) => &block.ident,
            };
            if !KEYS.contains(&key.as_str()) {
                self.add_unknown(key.span(), "argument", key.as_str(), &KEYS);
            }
        }
        let description = block.body.get_attribute("description");
        let description = description.and_then(|attribute| attribute.value.as_str());
        let of = self.parse_type(block);
        let default = block.body.get_attribute("default").map(|attribute| {
            let value = self.evaluate(&attribute.value);
            value.filter(|value| self.check_type(&name, &of, value, attribute.value.span()))
        });
        let value = match (given.get(&name), default) {
            (Some(text), _) => match parse_value(&of, text) {
                Ok(value) => Some(value),
                Err(why) => self.refuse(
                    place.clone(),
                    format!("the value given for `{name}`: {why}"),
                ),
            },
            (None, Some(default)) => default,
            (None, None) => self.refuse(
                place.clone(),
                format!("variable `{name}` has no default: give it a value (-var {name}=...)"),
            ),
        };
        let variable = ScenarioVariable {
            name: name.clone(),
            of,
            description: description.unwrap_or_default().to_owned(),
            value,
            is_secret: given.contains_key(&name) && !library::is_built_in(self.text),
        };
        if self.variables.insert(name.clone(), variable).is_some() {
            self.add_problem(place, format!("variable `{name}` is declared twice"));
        }
    }

    fn parse_type(&mut self, block: &Block) -> String {
        let fallback = "string".to_owned();
        let Some(attribute) = block.body.get_attribute("type") else {
            self.add_problem(
                block.ident.span(),
                "`variable` needs a `type` (`string`, `number`, `bool` or `duration`)",
            );
            return fallback;
        };
        let word = match &attribute.value {
            Expression::Variable(word) => word.as_str(),
            other => other.as_str().unwrap_or_default(),
        };
        if TYPES.contains(&word) {
            return word.to_owned();
        }
        self.add_unknown(attribute.value.span(), "type", word, &TYPES);
        fallback
    }

    fn check_type(&mut self, name: &str, of: &str, value: &Json, place: Span) -> bool {
        let why = match (of, value) {
            ("string", Json::String(_)) | ("number", Json::Number(_)) | ("bool", Json::Bool(_)) => {
                return true;
            }
            ("duration", Json::String(text)) => match duration::parse_unsigned(text) {
                Ok(_) => return true,
                Err(why) => why,
            },
            _ => format!(
                "`{name}` has the type `{of}`, but this is {}",
                kind_of(value)
            ),
        };
        self.add_problem(place, why);
        false
    }
}

/// Parses a value from the command line.
fn parse_value(of: &str, text: &str) -> Result<Json, String> {
    match of {
        "number" => serde_json::from_str::<Json>(text)
            .ok()
            .filter(Json::is_number)
            .ok_or_else(|| format!("`{text}` is not a number")),
        "bool" => text
            .parse::<bool>()
            .map(Json::from)
            .map_err(|_| format!("`{text}` is neither `true` nor `false`")),
        "duration" => duration::parse_unsigned(text).map(|_| Json::from(text)),
        _ => Ok(Json::from(text)),
    }
}
