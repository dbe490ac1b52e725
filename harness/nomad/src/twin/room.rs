//! The size of a twin's clients. Where it has all nodes on which a job can run, they keep their size, so that Nomad's
//! scheduler judges the room. Other clients grow, because they take the work of nodes that have no copy.

use std::collections::BTreeSet;

use super::Twin;
use crate::spec::ClusterSpec;

/// The command that judges room when a twin cannot.
pub const CAPACITY_COMMAND: &str = "rehearse run capacity --snapshot FILE";

/// The clients that must each hold all jobs.
#[derive(Clone, Debug, Default)]
pub(super) struct LargerClients {
    /// Positions in [`super::OriginalCluster::groups`].
    pub groups: BTreeSet<usize>,
    /// In MHz and MiB.
    pub size: [u64; 2],
}

impl Twin {
    /// Returns whether a twin with this many clients has exactly one for each node of these groups.
    pub fn has_in_full(&self, groups: &[usize], clients: u16) -> bool {
        let copied = self.client_groups(clients);
        let is_full = |group: &usize| {
            let copies = copied.iter().filter(|other| *other == group).count();
            copies == self.original.groups[*group].size
        };
        self.original.unread_clients == 0 && groups.iter().all(is_full)
    }

    /// Gives the clients of these groups at least `size` MHz and MiB for jobs. If none of the twin's `clients` is of
    /// them, a job runs on any client, so all grow.
    pub fn enlarge(&mut self, groups: &[usize], clients: u16, size: [u64; 2]) {
        let copied = self.client_groups(clients);
        if copied.iter().any(|group| groups.contains(group)) {
            self.larger.groups.extend(groups);
        } else {
            self.larger.groups.extend(copied);
        }
        self.larger.size = size;
    }

    /// Returns what must be said if the clients are not the original's nodes, in number and size.
    pub fn note_on_room(&self, spec: &ClusterSpec) -> Option<String> {
        let all = Vec::from_iter(0..self.original.groups.len());
        let mut real = self.clone();
        real.larger = LargerClients::default();
        let is_resized = real.agent_settings(spec) != self.agent_settings(spec)
            || super::settings::SIZE_KEYS
                .iter()
                .any(|key| spec.set.contains_key(*key));
        let is_same = !is_resized && self.has_in_full(&all, self.copied_count(spec));
        (spec.clients > 0 && !is_same).then(|| {
            format!(
                "room is not judged where the twin's clients differ from the nodes in number or size: use `{CAPACITY_COMMAND}`"
            )
        })
    }
}
