//! Renders templates. If parts of a text are unknown, the others are kept.

use super::eval::{EvalError, Evaluated, Scope, eval_code, fault};
use super::limits::Size;
use super::loops::{bind, pairs};
use super::provenance::{Provenance, TEXT_BYTES_MAX};
use super::source::{Code, Origin, Site};
use super::template::{self, Node, Style};
use super::tree;
use super::value::{Unknown, Value, Why};

use hcl_edit::Span;
use hcl_edit::template::Element;

/// Parses and renders a template.
pub fn render(origin: &Origin, length: usize, style: Style, scope: &Scope<'_>) -> Evaluated {
    let nodes = template::parse(origin, length, style)?;
    render_all(&nodes, origin, scope)
}

/// Renders a template from the parser's result.
pub(super) fn render_parsed<'t>(
    elements: impl IntoIterator<Item = &'t Element>,
    indent: usize,
    origin: &Origin,
    scope: &Scope<'_>,
) -> Evaluated {
    render_all(&tree::nodes(elements, indent, origin)?, origin, scope)
}

fn render_all(nodes: &[Node], origin: &Origin, scope: &Scope<'_>) -> Evaluated {
    // A single interpolation is the value itself, with any type.
    if let [Node::Value(code)] = nodes {
        return eval_code(code, scope);
    }
    let mut rendering = Rendering {
        origin,
        provenance: scope.provenance,
        text: String::new(),
        written: String::new(),
        unknowns: Vec::new(),
        sites: Vec::new(),
        has_site: false,
    };
    rendering.add_all(nodes, scope)?;
    Ok(rendering.finish())
}

/// Renders a heredoc, from `<<` to its closing marker.
pub(super) fn heredoc(origin: &Origin, length: usize, scope: &Scope<'_>) -> Evaluated {
    let text = origin.text(0..length);
    let Some(start) = text.find('\n').map(|newline| newline + 1) else {
        return Ok(Value::string(""));
    };
    // The closing marker is the last line. The line break before it belongs to the text.
    let end = text
        .trim_end()
        .rfind('\n')
        .map_or(start, |newline| newline + 1)
        .max(start);
    let style = if text.starts_with("<<-") {
        Style::Flush
    } else {
        Style::Plain
    };
    render(&origin.inner(start), end - start, style, scope)
}

/// A text that is being rendered. Unknown parts are replaced with a mark.
struct Rendering<'a> {
    origin: &'a Origin,
    provenance: Option<&'a Provenance>,
    text: String,
    /// The text with `${var.NAME}` in place of the values of variables.
    written: String,
    unknowns: Vec<Unknown>,
    /// For each line, the place of its first character that is not white space.
    sites: Vec<Option<Site>>,
    /// Whether `sites` contains the current line.
    has_site: bool,
}

impl Rendering<'_> {
    fn add_all(&mut self, nodes: &[Node], scope: &Scope<'_>) -> Result<(), EvalError> {
        nodes.iter().try_for_each(|node| self.add(node, scope))
    }

    fn add(&mut self, node: &Node, scope: &Scope<'_>) -> Result<(), EvalError> {
        match node {
            Node::Literal(text, offset) => {
                let origin = self.origin;
                self.written.push_str(text);
                self.push(text, |_| origin.written_at(*offset));
            }
            Node::Value(code) => {
                let value = eval_code(code, scope)?;
                self.add_value(value, code)?;
                self.check_size(code, scope)?;
            }
            Node::If {
                condition,
                then,
                otherwise,
            } => match eval_code(condition, scope)? {
                Value::Unknown(unknown) => self.add_unknown(unknown, condition),
                value => match value.as_bool() {
                    Some(true) => self.add_all(then, scope)?,
                    Some(false) => self.add_all(otherwise, scope)?,
                    None => {
                        return Err(fault(
                            condition.origin.site(condition.expr.span()),
                            format!("`if` takes true or false, not a {}", value.type_name()),
                        ));
                    }
                },
            },
            Node::For {
                key,
                value,
                collection,
                body,
            } => {
                let site = collection.origin.site(collection.expr.span());
                match pairs(eval_code(collection, scope)?, &site)? {
                    Err(unknown) => self.add_unknown(unknown, collection),
                    Ok(pairs) => {
                        let scope = &scope.repeated(pairs.len(), &site)?;
                        for (each_key, each_value) in pairs {
                            let bindings = bind(key.as_deref(), value, each_key, each_value);
                            self.add_all(body, &scope.with(&bindings))?;
                            self.check_size(collection, scope)?;
                        }
                    }
                }
            }
        }
        Ok(())
    }

    fn check_size(&self, code: &Code, scope: &Scope<'_>) -> Result<(), EvalError> {
        let size = Size::default().grow(self.unknowns.len(), self.text.len());
        size.map_err(|message| scope.too_large(code.origin.site(code.expr.span()), message))
    }

    fn add_value(&mut self, value: Value, code: &Code) -> Result<(), EvalError> {
        let site = || code.origin.site(code.expr.span());
        if let Some(unknown) = value.unknown("a part of it") {
            self.add_unknown(unknown, code);
            return Ok(());
        }
        match (value.to_text(), value) {
            (Some(text), _) => self.insert(&text, code),
            (None, Value::Null) => return Err(fault(site(), "null cannot be part of a text")),
            (None, Value::Number(_)) => {
                let what =
                    "a number with infinitely many decimals, which Terraform rounds to 512 bits";
                self.add_unknown(Unknown::of(Why::Function, what, site()), code);
            }
            (None, other) => {
                return Err(fault(
                    site(),
                    format!(
                        "a {} cannot be part of a text; `jsonencode` converts it to text",
                        other.type_name()
                    ),
                ));
            }
        }
        Ok(())
    }

    fn add_unknown(&mut self, unknown: Unknown, code: &Code) {
        self.insert(&unknown.in_part(), code);
        self.unknowns.push(unknown);
    }

    /// Adds the result of an expression. Lines without a place of their own get that of the expression.
    fn insert(&mut self, text: &str, code: &Code) {
        let own = self.provenance.and_then(|provenance| provenance.of(text));
        let form = self.provenance.and_then(|known| known.written.of(text));
        self.written.push_str(form.as_deref().unwrap_or(text));
        self.push(text, |index| {
            let own = own.as_ref().and_then(|sites| sites[index].clone());
            own.or_else(|| code.origin.written_at(0))
        });
    }

    /// Adds text. `site_of` returns the place of one of its lines, counted from 0.
    fn push(&mut self, text: &str, site_of: impl Fn(usize) -> Option<Site>) {
        self.text.push_str(text);
        if self.provenance.is_none() || self.text.len() > TEXT_BYTES_MAX {
            return;
        }
        for (index, line) in text.split_inclusive('\n').enumerate() {
            let ends = line.ends_with('\n');
            if !self.has_site && (ends || !line.trim().is_empty()) {
                self.sites.push(site_of(index));
                self.has_site = true;
            }
            self.has_site &= !ends;
        }
    }

    fn finish(self) -> Value {
        if let Some(provenance) = self.provenance {
            provenance.add(&self.text, self.sites);
            provenance.written.add(&self.text, &self.written);
        }
        if self.unknowns.is_empty() {
            return Value::String(self.text);
        }
        let mut unknown = Unknown::joined(
            format!("a text in {}", self.origin.source.path.display()),
            &self.unknowns,
        );
        unknown.partial = Some(self.text);
        Value::Unknown(unknown)
    }
}
