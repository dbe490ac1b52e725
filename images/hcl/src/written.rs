//! Records how each text that contains the value of a variable reads with `${var.NAME}` in its place, so that it can be
//! printed without the value.
//!
//! As in [`Provenance`](crate::provenance::Provenance), the key is the text itself.

use std::collections::{HashMap, HashSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::value::{Unknown, Value};

/// How the written form of a variable's value begins.
const REFERENCE: &str = "${var.";

/// The written forms of the texts that were given or computed.
#[derive(Default)]
pub struct WrittenForms(Mutex<Recorded>);

#[derive(Default)]
struct Recorded {
    forms: HashMap<String, String>,
    /// The values themselves, and the texts in which they cannot be found any more, such as their base64.
    opaque: Vec<String>,
}

impl WrittenForms {
    /// Records each part of a value, which the files call by a reference such as `var.users`.
    pub fn add_value(&self, reference: &str, value: &Value) {
        for (index, element) in value.elements().into_iter().flatten().enumerate() {
            self.add_value(&format!("{reference}[{index}]"), element);
        }
        for (name, member) in value.attributes().into_iter().flatten() {
            self.add_value(&format!("{reference}.{name}"), member);
        }
        if let Some(text) = text_of(value) {
            self.add_opaque(&text, &format!("${{{reference}}}"));
        }
    }

    /// Returns a text as the files have it; `None` if it contains no value.
    pub fn of(&self, text: &str) -> Option<String> {
        self.recorded().forms.get(text).cloned()
    }

    /// Returns each value, and each text that was made of one and does not contain it, with its written form.
    pub fn opaque(&self) -> Vec<(String, String)> {
        let recorded = self.recorded();
        let texts = recorded.opaque.iter();
        Vec::from_iter(texts.map(|text| (text.clone(), recorded.forms[text].clone())))
    }

    /// Returns a value with the written form of each of its texts.
    pub fn of_value(&self, value: &Value) -> Value {
        let elements = |all: &[Value]| all.iter().map(|inner| self.of_value(inner)).collect();
        match value {
            Value::Tuple(all) | Value::Set(all) => Value::Tuple(elements(all)),
            Value::List(all) => Value::List(elements(all)),
            Value::Object(members) | Value::Map(members) => {
                let members = members.iter();
                let members = members.map(|(name, inner)| (name.clone(), self.of_value(inner)));
                Value::Object(members.collect())
            }
            Value::Unknown(unknown) => {
                let partial = unknown.partial.as_ref().and_then(|text| self.of(text));
                Value::Unknown(Unknown {
                    partial: partial.or_else(|| unknown.partial.clone()),
                    ..unknown.clone()
                })
            }
            _ => {
                let form = text_of(value).and_then(|text| self.of(&text));
                form.map_or_else(|| value.clone(), Value::String)
            }
        }
    }

    /// Replaces the texts of these arguments in an error of a function.
    pub(crate) fn in_message(&self, arguments: &[Value], mut message: String) -> String {
        for text in arguments.iter().flat_map(texts_in) {
            if let Some(form) = self.of(&text) {
                for quote in ['`', '"'] {
                    let quoted = |inner: &str| format!("{quote}{inner}{quote}");
                    message = message.replace(&quoted(&text), &quoted(&form));
                }
            }
        }
        message
    }

    /// Records a text in which the values can still be found. Equal texts cannot be told apart, so the first form stays.
    pub fn add(&self, text: &str, form: &str) -> bool {
        let mut recorded = self.recorded();
        let is_new = text != form && !recorded.forms.contains_key(text);
        if is_new {
            recorded.forms.insert(text.to_owned(), form.to_owned());
        }
        is_new
    }

    fn add_opaque(&self, text: &str, form: &str) {
        if self.add(text, form) {
            self.recorded().opaque.push(text.to_owned());
        }
    }

    /// Records the texts that a function has made of its arguments. `call` computes it for other ones.
    pub(crate) fn add_result(
        &self,
        name: &str,
        arguments: &[Value],
        result: &Value,
        call: impl FnOnce(Vec<Value>) -> Option<Value>,
    ) {
        let given = Vec::from_iter(arguments.iter().flat_map(texts_in));
        let forms = Vec::from_iter(given.iter().filter_map(|text| self.of(text)));
        if forms.is_empty() {
            return;
        }
        let given = HashSet::<&String>::from_iter(&given);
        let made = texts_in(result);
        if made.iter().all(|text| given.contains(text)) {
            return;
        }

        let of_forms = call(arguments.iter().map(|value| self.of_value(value)).collect());
        let of_forms = of_forms.as_ref().map(texts_in);
        let of_forms = of_forms.filter(|texts| texts.len() == made.len());
        // Whoever decodes a file finds the written forms in it.
        let encodes_file = matches!(name, "base64encode" | "base64gzip" | "textencodebase64")
            && forms[0].contains('\n');
        let whole_call = format!("${{{name}({})}}", references_in(&forms).join(", "));
        for (index, text) in made.iter().enumerate() {
            match of_forms.as_ref().map(|texts| &texts[index]) {
                _ if given.contains(text) => {}
                Some(form) if form == text || form.contains(REFERENCE) && is_whole(form) => {
                    self.add(text, form);
                }
                Some(form) if encodes_file => self.add_opaque(text, form),
                _ => self.add_opaque(text, &whole_call),
            }
        }
    }

    fn recorded(&self) -> MutexGuard<'_, Recorded> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns whether no function has cut off the end of a reference.
fn is_whole(form: &str) -> bool {
    form.split(REFERENCE).skip(1).all(|rest| rest.contains('}'))
}

/// Returns the variables that these forms name, such as `var.password`.
fn references_in(forms: &[String]) -> Vec<&str> {
    let reference = regex::regex!(r"\bvar\.[A-Za-z0-9_-]+");
    let found = forms.iter().flat_map(|form| reference.find_iter(form));
    let mut names = Vec::from_iter(found.map(|name| name.as_str()));
    names.sort_unstable();
    names.dedup();
    names
}

/// Returns the text of a value that can be a secret. Counts and switches are too common to tell where they come from.
fn text_of(value: &Value) -> Option<String> {
    let text = value.to_text()?;
    let is_common =
        text.trim().is_empty() || text.parse::<u8>().is_ok() || text.parse::<bool>().is_ok();
    (!is_common).then_some(text)
}

/// Returns those texts in a value, in their order.
fn texts_in(value: &Value) -> Vec<String> {
    match value {
        Value::Object(members) | Value::Map(members) => {
            members.values().flat_map(texts_in).collect()
        }
        Value::Tuple(all) | Value::List(all) | Value::Set(all) => {
            all.iter().flat_map(texts_in).collect()
        }
        _ => Vec::from_iter(text_of(value)),
    }
}
