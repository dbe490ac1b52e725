//! `issensitive`: whether Terraform hides a value in its output. Values here do not contain this
//! information, so it is derived from the expression, if possible.

use hcl_edit::expr::{Expression, Traversal, TraversalOperator};
use hcl_edit::template::Element;

use super::eval::Scope;

/// Returns whether the value of an expression is sensitive, if this can be derived from it.
pub(super) fn is_sensitive(expr: &Expression, scope: &Scope<'_>) -> Option<bool> {
    let all = |parts: Vec<&Expression>| together(parts.into_iter(), scope);
    match expr {
        Expression::Null(_)
        | Expression::Bool(_)
        | Expression::Number(_)
        | Expression::String(_)
        // The result is sensitive if their content is.
        | Expression::Array(_)
        | Expression::Object(_) => Some(false),
        Expression::Parenthesis(inner) => is_sensitive(inner.inner(), scope),
        Expression::UnaryOp(op) => is_sensitive(&op.expr, scope),
        Expression::BinaryOp(op) => all(vec![&op.lhs_expr, &op.rhs_expr]),
        Expression::Conditional(choice) => {
            all(vec![&choice.cond_expr, &choice.true_expr, &choice.false_expr])
        }
        Expression::FuncCall(call) => match call.name.name.as_str() {
            "sensitive" => Some(true),
            "nonsensitive" | "issensitive" => Some(false),
            "can" | "try" => None,
            _ => all(call.args.iter().collect()),
        },
        Expression::StringTemplate(template) => {
            let mut parts = Vec::new();
            for element in template.iter() {
                match element {
                    Element::Literal(_) => {}
                    Element::Interpolation(value) => parts.push(&value.expr),
                    Element::Directive(_) => return None,
                }
            }
            all(parts)
        }
        Expression::Traversal(reference) => {
            let name = variable(reference)?;
            scope.names?.is_sensitive(name)
        }
        _ => None,
    }
}

/// Returns whether a value that consists of several others is sensitive. This is the case if one is.
fn together<'e>(parts: impl Iterator<Item = &'e Expression>, scope: &Scope<'_>) -> Option<bool> {
    let known: Vec<_> = parts.map(|part| is_sensitive(part, scope)).collect();
    if known.contains(&Some(true)) {
        Some(true)
    } else {
        known.iter().all(Option::is_some).then_some(false)
    }
}

/// Returns the name of a variable, if the reference is to the whole variable.
fn variable(reference: &Traversal) -> Option<&str> {
    match (&reference.expr, reference.operators.as_slice()) {
        (Expression::Variable(root), [operator]) if root.as_str() == "var" => {
            match operator.value() {
                TraversalOperator::GetAttr(name) => Some(name.as_str()),
                _ => None,
            }
        }
        _ => None,
    }
}
