//! Tracks which allocations each node will have after the current plan.

use std::collections::BTreeMap;
use std::sync::Arc;

use rehearse_jobspec::types::{Allocation, Node};

use crate::state::State;

/// Allocations that use resources, by node and ID.
///
/// An allocation uses its resources until its *client* reports its end (since Nomad 1.4). Only those
/// that the current plan stops are not counted.
pub(super) struct Usage {
    nodes: BTreeMap<String, Arc<Node>>,
    by_node: BTreeMap<String, BTreeMap<String, Arc<Allocation>>>,
}

impl Usage {
    /// Creates it from all allocations in a snapshot that their clients have not reported as ended.
    pub(super) fn new(state: &State) -> Self {
        let mut usage = Self {
            nodes: state.nodes.clone(),
            by_node: BTreeMap::new(),
        };
        for alloc in state.allocs.values() {
            if !alloc.client_status.is_terminal() {
                usage.add(Arc::clone(alloc));
            }
        }
        usage
    }

    /// Adds an allocation, or replaces the one with the same ID.
    pub(super) fn add(&mut self, alloc: Arc<Allocation>) {
        let on_node = self.by_node.entry(alloc.node_id.clone()).or_default();
        on_node.insert(alloc.id.clone(), alloc);
    }

    /// Removes an allocation.
    pub(super) fn remove(&mut self, alloc: &Allocation) {
        if let Some(on_node) = self.by_node.get_mut(&alloc.node_id) {
            on_node.remove(&alloc.id);
        }
    }

    /// Returns a node of the snapshot.
    pub(super) fn node(&self, node_id: &str) -> Option<&Arc<Node>> {
        self.nodes.get(node_id)
    }

    /// Returns the allocations that use resources of a node.
    pub(super) fn on_node(&self, node_id: &str) -> impl Iterator<Item = &Arc<Allocation>> {
        self.by_node
            .get(node_id)
            .into_iter()
            .flat_map(BTreeMap::values)
    }

    /// Returns all allocations that use resources.
    pub(super) fn all(&self) -> impl Iterator<Item = &Arc<Allocation>> {
        self.by_node.values().flat_map(BTreeMap::values)
    }

    /// Returns the used CPU (MHz) and memory (MiB) of a node.
    pub(super) fn used(&self, node_id: &str) -> (i64, i64) {
        self.on_node(node_id)
            .fold((0, 0), |(cpu, mem), a| (cpu + a.cpu, mem + a.memory_mb))
    }

    /// Returns the first resource that is not sufficient for this additional CPU and memory, with
    /// Nomad's name for it.
    pub(super) fn exhausted_resource(
        &self,
        node: &Node,
        cpu: i64,
        memory: i64,
    ) -> Option<&'static str> {
        let (used_cpu, used_memory) = self.used(&node.id);
        if used_cpu + cpu > node.node_resources.cpu_total {
            return Some("cpu");
        }
        (used_memory + memory > node.node_resources.memory_mb).then_some("memory")
    }
}
