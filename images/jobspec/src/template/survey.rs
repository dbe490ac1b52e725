//! Finds out which external data a template requests and how it uses it. So placeholders of the right
//! form can be created without Vault or Consul.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value as Json, json};

use super::value::Value;
use crate::SECRET_PLACEHOLDER;

/// The key of the only element in a placeholder for a list or map.
const PLACEHOLDER_KEY: &str = "EXAMPLE";

/// A call of a function that requests external data.
#[derive(Clone, Debug, PartialEq)]
pub struct Call {
    pub function: String,
    /// Its arguments, as far as they are known. Values that only a client knows are empty.
    pub arguments: Vec<String>,
    /// Its position in the template's text.
    pub span: Range<usize>,
    /// The positions of its arguments.
    pub argument_spans: Vec<Range<usize>>,
    /// A placeholder for the answer, in the form that the template needs.
    pub answer: Json,
    /// The fields of the answer, or of its elements, that the template uses.
    pub fields: Vec<String>,
}

/// The calls in a template that is being searched.
#[derive(Debug, Default)]
pub(super) struct Survey {
    calls: RefCell<BTreeMap<usize, RecordedCall>>,
}

#[derive(Debug)]
struct RecordedCall {
    function: String,
    arguments: Vec<String>,
    span: Range<usize>,
    argument_spans: Vec<Range<usize>>,
    trace: Rc<Trace>,
}

impl Survey {
    /// Records a call. A call in a loop is recorded once.
    pub(super) fn record(
        &self,
        function: &str,
        arguments: &[Value],
        span: &Range<usize>,
        argument_spans: &[Range<usize>],
    ) -> Value {
        let call = || RecordedCall {
            function: function.to_owned(),
            arguments: arguments.iter().map(Value::text).collect(),
            span: span.clone(),
            argument_spans: argument_spans.to_vec(),
            trace: Rc::new(Trace::named(function)),
        };
        let mut calls = self.calls.borrow_mut();
        let call = calls.entry(span.start).or_insert_with(call);
        Value::Unknown(Rc::clone(&call.trace))
    }

    /// Extends a call to include the function that gets its answer from a pipe, because that function
    /// needs a special form.
    pub(super) fn extend(&self, trace: &Rc<Trace>, end: usize) {
        let mut calls = self.calls.borrow_mut();
        if let Some(call) = calls
            .values_mut()
            .find(|call| Rc::ptr_eq(&call.trace, trace))
        {
            call.span.end = call.span.end.max(end);
        }
    }

    /// Returns all calls, in the order of the text.
    pub(super) fn into_calls(self) -> Vec<Call> {
        let calls = self.calls.into_inner().into_values();
        calls
            .map(|call| Call {
                answer: call.trace.placeholder(),
                fields: call.trace.used_fields(),
                function: call.function,
                arguments: call.arguments,
                span: call.span,
                argument_spans: call.argument_spans,
            })
            .collect()
    }
}

/// The encoded content of a text.
#[derive(Clone, Debug)]
enum Encoded {
    Json(Rc<Trace>),
    Base64(Rc<Trace>),
}

/// An unknown value. Records how it is used.
#[derive(Debug, Default)]
pub(super) struct Trace {
    name: String,
    fields: RefCell<BTreeMap<String, Rc<Self>>>,
    /// The value of its elements, if a loop uses them.
    element: RefCell<Option<Rc<Self>>>,
    encoded: RefCell<Option<Encoded>>,
    is_number: Cell<bool>,
}

impl Trace {
    fn named(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            ..Self::default()
        }
    }

    pub(super) fn field(&self, name: &str) -> Rc<Self> {
        let mut fields = self.fields.borrow_mut();
        let field = || Rc::new(Self::named(name));
        Rc::clone(fields.entry(name.to_owned()).or_insert_with(field))
    }

    /// Returns its only element, with its key.
    pub(super) fn element(&self) -> (Value, Value) {
        let mut element = self.element.borrow_mut();
        let element = element.get_or_insert_with(|| Rc::new(Self::named(&self.name)));
        (
            Value::Text(PLACEHOLDER_KEY.to_owned()),
            Value::Unknown(Rc::clone(element)),
        )
    }

    /// Records that it is a text that contains JSON.
    pub(super) fn json_content(&self) -> Rc<Self> {
        self.content(Encoded::Json)
    }

    /// Records that it is a text that contains base64.
    pub(super) fn base64_content(&self) -> Rc<Self> {
        self.content(Encoded::Base64)
    }

    fn content(&self, form: fn(Rc<Self>) -> Encoded) -> Rc<Self> {
        let mut encoded = self.encoded.borrow_mut();
        let fresh = || form(Rc::new(Self::named(&self.name)));
        match encoded.get_or_insert_with(fresh) {
            Encoded::Json(trace) | Encoded::Base64(trace) => Rc::clone(trace),
        }
    }

    pub(super) fn number(&self) -> f64 {
        self.is_number.set(true);
        1.0
    }

    /// Returns the fields that are used of it, or of its elements.
    fn used_fields(&self) -> Vec<String> {
        let mut names: Vec<String> = self.fields.borrow().keys().cloned().collect();
        if let Some(element) = &*self.element.borrow() {
            names.extend(element.used_fields());
        }
        names
    }

    /// Returns a placeholder that fits its use.
    pub(super) fn placeholder(&self) -> Json {
        match &*self.encoded.borrow() {
            Some(Encoded::Json(inner)) => return inner.placeholder().to_string().into(),
            Some(Encoded::Base64(inner)) => {
                return STANDARD.encode(plain(&inner.placeholder())).into();
            }
            None => {}
        }
        let fields = self.fields.borrow();
        let mut object: serde_json::Map<String, Json> = fields
            .iter()
            .map(|(name, field)| (name.clone(), field.placeholder()))
            .collect();
        if let (true, Some(element)) = (object.is_empty(), &*self.element.borrow()) {
            object.insert(PLACEHOLDER_KEY.to_owned(), element.placeholder());
        }
        if object.is_empty() {
            self.text().into()
        } else {
            object.into()
        }
    }

    /// Returns a placeholder text. Its form depends on the name of the value.
    pub(super) fn text(&self) -> String {
        let name = self.name.to_lowercase();
        let has = |parts: &[&str]| parts.iter().any(|part| name.contains(part));
        let text = if self.is_number.get() || has(&["count", "ttl", "timeout", "size", "max"]) {
            "1"
        } else if has(&["port"]) {
            "8080"
        } else if has(&["url", "uri", "endpoint"]) {
            "http://127.0.0.1:8080"
        } else if has(&["addr", "host", "server"]) || name == "ip" {
            "127.0.0.1"
        } else if has(&["mail"]) {
            "made-up@example.com"
        } else {
            SECRET_PLACEHOLDER
        };
        text.to_owned()
    }
}

fn plain(json: &Json) -> String {
    json.as_str()
        .map_or_else(|| json!(json).to_string(), str::to_owned)
}
