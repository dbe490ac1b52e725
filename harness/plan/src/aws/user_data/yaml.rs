//! Parses YAML like cloud-init, which uses YAML 1.1: `yes` is a boolean, 0640 is an octal number, and
//! the last of two equal keys wins. Each value has its line number.

use std::collections::HashMap;

use yaml_rust2::parser::{Event, Parser};
use yaml_rust2::scanner::TScalarStyle;

/// How many values aliases may create in total. A few lines with aliases could otherwise create billions.
const ALIASED_VALUES_MAX: usize = 10_000;
/// Maximum depth of nested lists and maps.
const DEPTH_MAX: usize = 100;

/// A mistake in the syntax of a text.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: {problem}")]
pub(crate) struct SyntaxError {
    /// From 1.
    pub(crate) line: usize,
    pub(crate) problem: String,
}

/// A YAML value with its line.
#[derive(Clone, Debug)]
pub(crate) struct YamlNode {
    pub(crate) value: Value,
    /// From 1. For a block of text (`|`), the first line of the text.
    pub(crate) line: usize,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Value {
    Null,
    Bool(bool),
    Whole(i64),
    /// A number with a point, or a date, as it is written.
    Other(String),
    Text(String),
    List(Vec<YamlNode>),
    Map(Vec<(String, YamlNode)>),
}

impl PartialEq for YamlNode {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl YamlNode {
    pub(crate) fn text(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    pub(crate) fn list(&self) -> Option<&[Self]> {
        match &self.value {
            Value::List(items) => Some(items),
            _ => None,
        }
    }

    pub(crate) fn map(&self) -> Option<&[(String, Self)]> {
        match &self.value {
            Value::Map(members) => Some(members),
            _ => None,
        }
    }

    /// Returns a member of a map.
    pub(crate) fn get(&self, name: &str) -> Option<&Self> {
        let members = self.map()?;
        let found = members.iter().find(|(key, _)| key == name);
        found.map(|(_, value)| value)
    }

    /// Returns a simple value as Python prints it: `True`, or `416` for 0640.
    pub(crate) fn scalar_text(&self) -> Option<String> {
        match &self.value {
            Value::Text(text) | Value::Other(text) => Some(text.clone()),
            Value::Whole(number) => Some(number.to_string()),
            Value::Bool(true) => Some("True".to_owned()),
            Value::Bool(false) => Some("False".to_owned()),
            Value::Null | Value::List(_) | Value::Map(_) => None,
        }
    }

    /// Returns whether an option is enabled, as cloud-init interprets it.
    pub(crate) fn is_on(&self) -> bool {
        let word = self.scalar_text().unwrap_or_default().to_lowercase();
        ["true", "1", "on", "yes"].contains(&word.trim())
    }

    fn size(&self) -> usize {
        1 + match &self.value {
            Value::List(items) => items.iter().map(Self::size).sum(),
            Value::Map(members) => members.iter().map(|(_, value)| value.size()).sum(),
            _ => 0,
        }
    }
}

/// Parses the first document; `None` if there is none.
pub(crate) fn read(text: &str) -> Result<Option<YamlNode>, SyntaxError> {
    let mut builder = Builder::default();
    let mut parser = Parser::new_from_str(text);
    // Process single events, because the parser's own loop is recursive.
    loop {
        let (event, marker) = parser.next_token().map_err(|error| SyntaxError {
            line: error.marker().line(),
            problem: error.info().to_owned(),
        })?;
        if matches!(event, Event::DocumentEnd | Event::StreamEnd) {
            return Ok(builder.document);
        }
        let line = marker.line().max(1);
        builder
            .handle_event(event, line)
            .map_err(|problem| SyntaxError { line, problem })?;
    }
}

/// A list or map that is not finished yet.
struct OpenCollection {
    anchor: usize,
    node: YamlNode,
    /// The key of the next value.
    key: Option<String>,
}

#[derive(Default)]
struct Builder {
    open_collections: Vec<OpenCollection>,
    anchors: HashMap<usize, YamlNode>,
    aliased_values: usize,
    document: Option<YamlNode>,
}

impl Builder {
    fn handle_event(&mut self, event: Event, line: usize) -> Result<(), String> {
        if self.open_collections.len() > DEPTH_MAX {
            return Err(format!("more than {DEPTH_MAX} levels"));
        }
        let mut open = |anchor, value| {
            self.open_collections.push(OpenCollection {
                anchor,
                node: YamlNode { value, line },
                key: None,
            })
        };
        match event {
            Event::SequenceStart(anchor, _) => open(anchor, Value::List(Vec::new())),
            Event::MappingStart(anchor, _) => open(anchor, Value::Map(Vec::new())),
            Event::SequenceEnd | Event::MappingEnd => {
                if let Some(OpenCollection { anchor, node, .. }) = self.open_collections.pop() {
                    self.add(anchor, node);
                }
            }
            Event::Scalar(text, style, anchor, tag) => {
                let value = match style {
                    TScalarStyle::Plain if tag.is_none() => parse_plain_scalar(text),
                    _ => Value::Text(text),
                };
                self.add(anchor, YamlNode { value, line });
            }
            Event::Alias(anchor) => {
                let node = self.anchors.get(&anchor).cloned();
                let node = node.unwrap_or(YamlNode {
                    value: Value::Null,
                    line,
                });
                self.aliased_values += node.size();
                if self.aliased_values > ALIASED_VALUES_MAX {
                    return Err("aliases repeat too much".to_owned());
                }
                self.add(0, node);
            }
            _ => {}
        }
        Ok(())
    }

    fn add(&mut self, anchor: usize, node: YamlNode) {
        if anchor > 0 {
            self.anchors.insert(anchor, node.clone());
        }
        let Some(collection) = self.open_collections.last_mut() else {
            self.document = self.document.take().or(Some(node));
            return;
        };
        match (&mut collection.node.value, collection.key.take()) {
            (Value::List(items), _) => items.push(node),
            (Value::Map(_), None) => collection.key = Some(node.scalar_text().unwrap_or_default()),
            (Value::Map(members), Some(key)) if key == "<<" => {
                for (key, value) in node.map().unwrap_or_default().iter().cloned() {
                    if members.iter().all(|(known, _)| *known != key) {
                        members.push((key, value));
                    }
                }
            }
            (Value::Map(members), Some(key)) => {
                members.retain(|(known, _)| *known != key);
                members.push((key, node));
            }
            _ => {}
        }
    }
}

/// Converts a word without quotes. The rules are from PyYAML's `resolver.py`.
fn parse_plain_scalar(text: String) -> Value {
    match text.as_str() {
        "" | "~" | "null" | "Null" | "NULL" => return Value::Null,
        "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => {
            return Value::Bool(true);
        }
        "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => {
            return Value::Bool(false);
        }
        _ => {}
    }
    if let Some(number) = parse_integer(&text) {
        return Value::Whole(number);
    }
    let number = text.contains(['.', '-', ':'])
        && text
            .chars()
            .all(|c| c.is_ascii_digit() || "+-.eE_:TZ ".contains(c));
    let begins_like_one = text.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c));
    // IP addresses and versions contain more than one point.
    if number && begins_like_one && text.matches('.').count() <= 1 {
        Value::Other(text)
    } else {
        Value::Text(text)
    }
}

fn parse_integer(text: &str) -> Option<i64> {
    let (sign, digits) = match text.strip_prefix('-') {
        Some(digits) => (-1, digits),
        None => (1, text.strip_prefix('+').unwrap_or(text)),
    };
    if !digits.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let plain = digits.replace('_', "");
    let number = if let Some(binary) = plain.strip_prefix("0b") {
        i64::from_str_radix(binary, 2)
    } else if let Some(hexadecimal) = plain.strip_prefix("0x") {
        i64::from_str_radix(hexadecimal, 16)
    } else if plain.len() > 1 && plain.starts_with('0') {
        i64::from_str_radix(&plain, 8)
    } else {
        plain.parse()
    };
    number.ok().map(|number| sign * number)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_value(text: &str) -> Value {
        read(text).unwrap().unwrap().value
    }

    #[test]
    fn plain_scalars_are_converted_like_in_yaml_1_1() {
        // Compared with PyYAML's `safe_load`.
        for (text, value) in [
            ("yes", Value::Bool(true)),
            ("Off", Value::Bool(false)),
            ("0640", Value::Whole(0o640)),
            ("640", Value::Whole(640)),
            ("1_000", Value::Whole(1000)),
            ("0x1f", Value::Whole(31)),
            ("-0b11", Value::Whole(-3)),
            ("0o640", Value::Text("0o640".to_owned())),
            ("0899", Value::Text("0899".to_owned())),
            ("\"0640\"", Value::Text("0640".to_owned())),
            ("6.0", Value::Other("6.0".to_owned())),
            ("10.0.0.1", Value::Text("10.0.0.1".to_owned())),
            ("1.8.3-1", Value::Text("1.8.3-1".to_owned())),
            ("~", Value::Null),
            ("-x", Value::Text("-x".to_owned())),
        ] {
            assert_eq!(parse_value(text), value, "{text}");
        }
    }

    #[test]
    fn the_last_of_two_equal_keys_is_used_and_aliases_are_resolved() {
        let read = read("a: 1\nb: &x [1, 2]\na: 2\nc: *x\n").unwrap().unwrap();
        assert_eq!(read.get("a").unwrap().value, Value::Whole(2));
        assert_eq!(read.get("a").unwrap().line, 3);
        assert_eq!(read.get("c"), read.get("b"));
        let merged = parse_value("base: &b {x: 1, y: 2}\nown:\n  x: 3\n  <<: *b\n");
        let merged = YamlNode {
            value: merged,
            line: 1,
        };
        let own = merged.get("own").unwrap();
        assert_eq!(own.get("x").unwrap().value, Value::Whole(3));
        assert_eq!(own.get("y").unwrap().value, Value::Whole(2));
    }

    #[test]
    fn too_many_aliases_and_too_deep_nesting_are_rejected() {
        let mut text = "a0: &a0 [1, 1, 1, 1, 1, 1, 1, 1, 1, 1]\n".to_owned();
        for level in 1..20 {
            let before = format!("*a{}, ", level - 1).repeat(10);
            text += &format!("a{level}: &a{level} [{before}]\n");
        }
        assert!(
            read(&text)
                .unwrap_err()
                .problem
                .ends_with("aliases repeat too much")
        );
        let deep = "- ".repeat(50_000) + "x";
        assert_eq!(
            read(&deep).unwrap_err().to_string(),
            "line 1: more than 100 levels"
        );
    }
}
