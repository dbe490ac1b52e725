//! Values of a JSON text with their positions, and their form in HCL.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use rehearse_jobspec::jobspec::Type;
use serde::Deserialize;
use serde_json::value::RawValue;

/// A JSON value, as the part of the file that contains it.
#[derive(Clone, Copy)]
pub(super) struct JsonNode<'a>(&'a str);

impl<'a> JsonNode<'a> {
    /// Returns the first value of a text; `None` if it is not valid JSON.
    pub(super) fn first(text: &'a str) -> Option<Self> {
        let mut values = serde_json::Deserializer::from_str(text).into_iter::<&RawValue>();
        Some(Self(values.next()?.ok()?.get()))
    }

    /// Returns its byte offsets in the text from which it was read.
    pub(super) fn span(self, text: &str) -> std::ops::Range<usize> {
        let start = self.0.as_ptr().addr() - text.as_ptr().addr();
        start..start + self.0.len()
    }

    fn read<T: Deserialize<'a>>(self) -> Option<T> {
        serde_json::from_str(self.0).ok()
    }

    pub(super) fn text(self) -> Option<String> {
        self.read()
    }

    pub(super) fn elements(self) -> Option<Vec<Self>> {
        let all: Vec<&RawValue> = self.read()?;
        Some(all.into_iter().map(|element| Self(element.get())).collect())
    }

    /// Returns the members of an object that are not null, in the order of the file.
    pub(super) fn members(self) -> Option<Vec<(String, Self)>> {
        let all: BTreeMap<String, &RawValue> = self.read()?;
        let all = all
            .into_iter()
            .map(|(name, member)| (name, Self(member.get())));
        let mut all: Vec<_> = all.filter(|(_, member)| !member.is_null()).collect();
        all.sort_by_key(|(_, member)| member.0.as_ptr());
        Some(all)
    }

    /// Returns a member of an object. As in Nomad, the case of its name does not matter.
    pub(super) fn member(self, name: &str) -> Option<Self> {
        let mut all = self.members()?.into_iter();
        Some(all.rfind(|(key, _)| key.eq_ignore_ascii_case(name))?.1)
    }

    fn is_null(self) -> bool {
        self.0 == "null"
    }

    /// Returns whether it is what Nomad writes for a field that is not set.
    pub(super) fn is_zero(self) -> bool {
        let inner = self.0.strip_prefix(['[', '{']);
        matches!(self.0, "0" | "false" | "\"\"")
            || inner.is_some_and(|rest| rest.trim_start().len() == 1)
    }

    /// Returns it as an expression of HCL, or what was expected instead. Unlike HCL, Nomad converts no types in JSON.
    pub(super) fn to_hcl(self, kind: Type) -> Result<String, String> {
        let (value, expected) = match kind {
            Type::Text => (self.text().map(|text| quoted(&text)), "a string".to_owned()),
            Type::Bool => (
                self.read().map(|flag: bool| flag.to_string()),
                "`true` or `false`".to_owned(),
            ),
            // Only the weight of an affinity has this type.
            Type::Number => return self.to_hcl(Type::Integer(i8::MIN.into(), i8::MAX.into())),
            Type::Integer(min, max) if min == i64::MIN.into() => {
                (self.whole_number(min, max), "a whole number".to_owned())
            }
            Type::Integer(min, max) => (
                self.whole_number(min, max),
                format!("a whole number from {min} to {max}"),
            ),
            Type::Duration => (
                self.whole_number(i64::MIN.into(), i64::MAX.into()),
                "a number of nanoseconds".to_owned(),
            ),
            Type::Texts => (self.list_of(Type::Text), "a list of strings".to_owned()),
            Type::Ports => (
                self.list_of(Type::Integer(0, u16::MAX.into())),
                "a list of ports".to_owned(),
            ),
            Type::Map => (self.map_of_texts(), "an object with strings".to_owned()),
            // The checks read only texts, and lists of them, in the options of drivers.
            Type::Any | Type::CheckedElsewhere => {
                let text = self
                    .to_hcl(Type::Text)
                    .ok()
                    .or_else(|| self.list_of(Type::Text));
                return Ok(text.unwrap_or_else(|| "{}".to_owned()));
            }
        };
        value.ok_or_else(|| self.mismatch(&expected))
    }

    fn whole_number(self, min: i128, max: i128) -> Option<String> {
        let number: i128 = self.0.parse().ok()?;
        (min..=max).contains(&number).then(|| number.to_string())
    }

    fn list_of(self, kind: Type) -> Option<String> {
        // In a list, null is the zero of the type.
        let zero = Self(if kind == Type::Text { "\"\"" } else { "0" });
        let mut elements = Vec::new();
        for element in self.elements()? {
            let element = if element.is_null() { zero } else { element };
            elements.push(element.to_hcl(kind).ok()?);
        }
        Some(format!("[{}]", elements.join(", ")))
    }

    fn map_of_texts(self) -> Option<String> {
        let mut pairs = Vec::new();
        for (key, member) in self.members()? {
            pairs.push(format!("{} = {}", quoted(&key), quoted(&member.text()?)));
        }
        Some(format!("{{ {} }}", pairs.join(", ")))
    }

    /// Returns the message that something else was expected.
    pub(super) fn mismatch(self, expected: &str) -> String {
        match self.0.chars().next() {
            Some('[' | '{') if self.0.len() > 40 || self.0.contains('\n') => {
                format!("expected {expected}")
            }
            _ => format!("expected {expected}, found `{}`", self.0),
        }
    }
}

/// Returns a text in quotes, in one line and without interpolations.
pub(super) fn quoted(text: &str) -> String {
    let mut quoted = String::from('"');
    for sign in text.chars() {
        if sign.is_control() || "\"\\$%".contains(sign) {
            write!(quoted, "\\u{:04x}", u32::from(sign)).expect("a string accepts any text")
        } else {
            quoted.push(sign)
        }
    }
    quoted + "\""
}
