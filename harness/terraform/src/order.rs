//! The parts of a module that are computed once, and the other parts that they need.

use std::cell::RefCell;
use std::collections::HashMap;
use std::hash::Hash;
use std::rc::Rc;

use hcl_edit::expr::{Expression, ForExpr, Traversal, TraversalOperator};
use hcl_edit::structure::Block;
use hcl_edit::visit::{Visit, visit_block, visit_for_expr, visit_traversal};
use rehearse_hcl::eval::EvalError;
use rehearse_hcl::source::Site;
use rehearse_hcl::value::{Value, Why};

use super::definition::{DeclaredItem, ModuleDefinition, ResourceId};
use super::resource::provisions_others;

/// Values that were needed before they were computed, by the module's prefix and the part.
pub(super) type EarlyValues = HashMap<(String, ModulePart), Rc<Value>>;

/// A part of a module that is computed once.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum ModulePart {
    /// A local value.
    Local(String),
    /// The instances of a resource or data source.
    Resource(ResourceId),
    /// The instances of a called module.
    Module(String),
}

/// The evaluated results for one kind of part of a module, including those that are still being computed.
pub(super) struct EvaluationCache<K, T>(RefCell<HashMap<K, Slot<T>>>);

#[derive(Clone)]
enum Slot<T> {
    Busy,
    Done(Result<T, EvalError>),
}

impl<K, T> Default for EvaluationCache<K, T> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<K: Eq + Hash, T: Clone> EvaluationCache<K, T> {
    pub(super) fn has(&self, key: &K) -> bool {
        self.0.borrow().contains_key(key)
    }

    pub(super) fn begin(&self, key: K) {
        self.0.borrow_mut().insert(key, Slot::Busy);
    }

    pub(super) fn finish(&self, key: K, result: Result<T, EvalError>) {
        self.0.borrow_mut().insert(key, Slot::Done(result));
    }

    pub(super) fn is_busy(&self, key: &K) -> bool {
        matches!(self.0.borrow().get(key), Some(Slot::Busy))
    }

    /// Returns a result. If it is still being computed, it depends on itself, which is an error.
    pub(super) fn get(&self, key: &K, name: &str, site: &Site) -> Result<T, EvalError> {
        match self.0.borrow().get(key) {
            Some(Slot::Done(result)) => result.clone(),
            _ => Err(EvalError {
                site: site.clone(),
                message: format!("`{name}` depends on itself"),
                why: Why::Cycle,
            }),
        }
    }
}

/// Returns the parts of the module that a part needs.
pub(super) fn references(definition: &ModuleDefinition, part: &ModulePart) -> Vec<ModulePart> {
    let mut references = References {
        definition,
        found: Vec::new(),
        bound: Vec::new(),
        with_connections: matches!(part, ModulePart::Resource(id) if provisions_others(&id.kind)),
    };
    match part {
        ModulePart::Local(name) => {
            if let Some(declared) = definition.locals.get(name) {
                references.visit_expr(&declared.item);
            }
        }
        ModulePart::Resource(id) => {
            if let Some(declared) = definition.resources.get(id) {
                references.visit_layers(declared);
            }
        }
        ModulePart::Module(name) => {
            if let Some(declared) = definition.modules.get(name) {
                references.visit_layers(declared);
            }
        }
    }
    references.found
}

struct References<'a> {
    definition: &'a ModuleDefinition,
    found: Vec<ModulePart>,
    /// Variables of the surrounding `for` expressions.
    bound: Vec<String>,
    with_connections: bool,
}

impl References<'_> {
    /// Visits a block and its overrides, which may also need other parts.
    fn visit_layers(&mut self, declared: &DeclaredItem<Block>) {
        for layer in declared.layers() {
            self.visit_body(&layer.item.body);
        }
    }

    fn part(&self, root: &str, first: &str, second: Option<&str>) -> Option<ModulePart> {
        let (data, kind, name) = match root {
            "var" | "each" | "count" | "self" | "path" | "terraform" | "tofu" => return None,
            "local" => {
                let declared = self.definition.locals.contains_key(first);
                return declared.then(|| ModulePart::Local(first.to_owned()));
            }
            "module" => {
                let declared = self.definition.modules.contains_key(first);
                return declared.then(|| ModulePart::Module(first.to_owned()));
            }
            "data" | "ephemeral" => (true, first, second?),
            "resource" => (false, first, second?),
            kind => (false, kind, first),
        };
        let id = ResourceId {
            data,
            ephemeral: root == "ephemeral",
            kind: kind.to_owned(),
            name: name.to_owned(),
        };
        let declared = self.definition.resources.contains_key(&id);
        declared.then_some(ModulePart::Resource(id))
    }
}

impl Visit for References<'_> {
    fn visit_traversal(&mut self, node: &Traversal) {
        let name = |index: usize| match node.operators.get(index).map(|operator| operator.value()) {
            Some(TraversalOperator::GetAttr(name)) => Some(name.value().as_str()),
            _ => None,
        };
        if let (Expression::Variable(root), Some(first)) = (&node.expr, name(0))
            && !self.bound.iter().any(|bound| bound == root.as_str())
        {
            let part = self.part(root.as_str(), first, name(1));
            self.found.extend(part);
        }
        visit_traversal(self, node);
    }

    fn visit_for_expr(&mut self, node: &ForExpr) {
        let before = self.bound.len();
        let key = node.intro.key_var.iter().map(|name| name.to_string());
        self.bound.extend(key);
        self.bound.push(node.intro.value_var.to_string());
        visit_for_expr(self, node);
        self.bound.truncate(before);
    }

    /// Skips `connection` blocks, unless the resource changes other machines: only there are they evaluated.
    fn visit_block(&mut self, node: &Block) {
        if node.ident.as_str() != "connection" || self.with_connections {
            visit_block(self, node);
        }
    }
}
