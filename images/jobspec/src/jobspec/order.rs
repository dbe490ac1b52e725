//! Determines the order in which locals are evaluated. Each comes after those that it uses.

use std::collections::HashMap;

use hcl_edit::expr::{Expression, Traversal, TraversalOperator};
use hcl_edit::structure::Attribute;
use hcl_edit::visit::{Visit, visit_traversal};
use rehearse_hcl::order::{Compute, compute};

/// Sorts locals. Those that depend on each other in a circle remain in the list.
pub(super) fn sort_locals<'b>(locals: &[&'b Attribute]) -> Vec<&'b Attribute> {
    let names = locals.iter().map(|local| local.key.as_str());
    let mut order = LocalsOrder {
        locals,
        indexes: names.zip(0..).collect(),
        begun: vec![false; locals.len()],
        ordered: Vec::with_capacity(locals.len()),
    };
    for local in 0..locals.len() {
        compute(&mut order, local);
    }
    order.ordered
}

struct LocalsOrder<'a, 'b> {
    locals: &'a [&'b Attribute],
    indexes: HashMap<&'b str, usize>,
    begun: Vec<bool>,
    ordered: Vec<&'b Attribute>,
}

impl Compute for LocalsOrder<'_, '_> {
    type Part = usize;

    fn needs(&self, local: &usize) -> Vec<usize> {
        let mut finder = LocalFinder {
            indexes: &self.indexes,
            found: Vec::new(),
        };
        finder.visit_expr(&self.locals[*local].value);
        finder.found
    }

    fn is_begun(&self, local: &usize) -> bool {
        self.begun[*local]
    }

    fn begin(&mut self, local: &usize) {
        self.begun[*local] = true;
    }

    fn finish(&mut self, local: usize) {
        self.ordered.push(self.locals[local]);
    }
}

/// Searches for `local.NAME`.
struct LocalFinder<'a> {
    indexes: &'a HashMap<&'a str, usize>,
    found: Vec<usize>,
}

impl Visit for LocalFinder<'_> {
    fn visit_traversal(&mut self, node: &Traversal) {
        let first = node.operators.first().map(|operator| operator.value());
        if let (Expression::Variable(root), Some(TraversalOperator::GetAttr(name))) =
            (&node.expr, first)
        {
            let index = self.indexes.get(name.as_str());
            self.found
                .extend(index.filter(|_| root.as_str() == "local"));
        }
        visit_traversal(self, node);
    }
}
