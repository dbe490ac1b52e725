//! Converts templates from the parser's result. This is needed for expressions that were changed after
//! parsing, because their text is different.

use hcl_edit::expr::Expression;
use hcl_edit::template::{Directive, Element, Strip};

use crate::source::{Code, Origin, SyntaxError};
use crate::template::{Node, Part, Placed, flush, strip_end, tree};

/// Returns the parts of a parsed template. The parser has removed the indentation from its lines.
///
/// Never fails, because the parser has already accepted it.
pub(super) fn nodes<'t>(
    elements: impl IntoIterator<Item = &'t Element>,
    indent: usize,
    origin: &Origin,
) -> Result<Vec<Node>, SyntaxError> {
    let mut flat = Flat {
        origin,
        indent: " ".repeat(indent),
        parts: Vec::new(),
        strip_next: false,
        starts_line: true,
    };
    flat.add_all(elements);
    if indent > 0 {
        flush(&mut flat.parts);
    }
    tree(&mut flat.parts.into_iter().peekable())
}

struct Flat<'o> {
    origin: &'o Origin,
    /// The indentation that the parser has removed, without considering directives. It is added again,
    /// and then removed everywhere.
    indent: String,
    parts: Vec<Placed>,
    strip_next: bool,
    /// Whether the next text begins a line.
    starts_line: bool,
}

impl Flat<'_> {
    fn add_all<'t>(&mut self, elements: impl IntoIterator<Item = &'t Element>) {
        for element in elements {
            match element {
                Element::Literal(text) => self.literal(text),
                Element::Interpolation(value) => {
                    self.put_back();
                    let code = self.code(&value.expr);
                    self.add(Part::Value(code), value.strip);
                }
                Element::Directive(directive) => self.directive(directive),
            }
        }
    }

    fn directive(&mut self, directive: &Directive) {
        self.put_back();
        // In directives, nothing was removed.
        let indent = std::mem::take(&mut self.indent);
        match directive {
            Directive::If(branch) => {
                let condition = self.code(&branch.if_expr.cond_expr);
                self.add(Part::If(condition), branch.if_expr.strip);
                self.add_all(branch.if_expr.template.iter());
                if let Some(other) = &branch.else_expr {
                    self.add(Part::Else, other.strip);
                    self.add_all(other.template.iter());
                }
                self.add(Part::EndIf, branch.endif_expr.strip);
            }
            Directive::For(repeat) => {
                let intro = &repeat.for_expr;
                let part = Part::For {
                    key: intro.key_var.as_ref().map(|name| name.as_str().to_owned()),
                    value: intro.value_var.as_str().to_owned(),
                    collection: self.code(&intro.collection_expr),
                };
                self.add(part, intro.strip);
                self.add_all(intro.template.iter());
                self.add(Part::EndFor, repeat.endfor_expr.strip);
            }
        }
        self.indent = indent;
    }

    /// Adds the indentation again before something that begins a line and is not text.
    fn put_back(&mut self) {
        if self.starts_line && !self.indent.is_empty() {
            let indent = self.indent.clone();
            self.text(&indent);
        }
    }

    fn code(&self, expr: &Expression) -> Code {
        Code {
            expr: expr.clone(),
            origin: self.origin.clone(),
        }
    }

    fn add(&mut self, part: Part, strip: Strip) {
        if strip.strip_start() {
            strip_end(self.parts.last_mut());
        }
        self.parts.push((part, 0));
        self.strip_next = strip.strip_end();
        self.starts_line = false;
    }

    fn literal(&mut self, text: &str) {
        for line in text.split_inclusive('\n') {
            let is_blank = line.trim_end_matches(['\r', '\n']).is_empty();
            if self.starts_line && !is_blank {
                self.text(&format!("{}{line}", self.indent))
            } else {
                self.text(line)
            }
            self.starts_line = line.ends_with('\n');
        }
    }

    fn text(&mut self, line: &str) {
        let line = if std::mem::take(&mut self.strip_next) {
            line.trim_start()
        } else {
            line
        };
        self.parts.push((Part::Literal(line.to_owned()), 0));
    }
}
