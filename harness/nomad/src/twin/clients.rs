//! Chooses the nodes of which a twin has a copy.

use std::collections::BTreeMap;

use super::original::NodeGroup;

/// How many clients a twin has at most, unless the user or a scenario asks for more.
pub(super) const CLIENTS_MAX: usize = 12;
/// How many clients a datacenter, pool and class gets if it has that many nodes.
const CLIENTS_PER_PLACEMENT: usize = 3;

/// A number of clients out of some groups.
#[derive(Clone, Debug)]
pub(super) struct ClientNeed {
    /// Positions in [`super::OriginalCluster::groups`].
    pub groups: Vec<usize>,
    pub clients: usize,
}

/// Returns one need for each datacenter, pool and class. The one with most nodes is first.
pub(super) fn by_placement(groups: &[NodeGroup]) -> Vec<ClientNeed> {
    let mut placements: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (position, group) in groups.iter().enumerate() {
        placements
            .entry(group.placement())
            .or_default()
            .push(position);
    }

    let mut needs = Vec::from_iter(placements.into_values().map(|groups| ClientNeed {
        groups,
        clients: CLIENTS_PER_PLACEMENT,
    }));
    needs.sort_by_cached_key(|need| std::cmp::Reverse(nodes(groups, need)));
    needs
}

pub(super) fn nodes(groups: &[NodeGroup], need: &ClientNeed) -> usize {
    need.groups.iter().map(|group| groups[*group].size).sum()
}

/// The group of each client that has been chosen so far.
pub(super) struct ChosenClients<'g> {
    groups: &'g [NodeGroup],
    limit: usize,
    pub chosen: Vec<usize>,
}

impl<'g> ChosenClients<'g> {
    pub fn new(groups: &'g [NodeGroup], limit: usize) -> Self {
        Self {
            groups,
            limit,
            chosen: Vec::new(),
        }
    }

    /// Gives each need one client, then a second one, and so on. No group gets more clients than it has nodes.
    pub fn add_for(&mut self, needs: &[ClientNeed]) {
        for round in 1..=self.limit {
            for need in needs.iter().filter(|need| need.clients >= round) {
                if self.chosen.len() == self.limit {
                    return;
                }
                if self.count(|group| need.groups.contains(&group)) < round {
                    self.chosen.extend(self.least_copied(need));
                }
            }
        }
    }

    /// Adds clients up to the limit, for the first of the needs whose groups have nodes left. After the last node, it
    /// begins again.
    pub fn fill(&mut self, needs: &[&[ClientNeed]]) {
        for needs in needs {
            let unlimited = needs.iter().map(|need| ClientNeed {
                groups: need.groups.clone(),
                clients: self.limit,
            });
            let unlimited = Vec::from_iter(unlimited);
            self.add_for(&unlimited);
        }
        self.chosen = Vec::from_iter(self.chosen.iter().copied().cycle().take(self.limit));
    }

    fn count(&self, is_counted: impl Fn(usize) -> bool) -> usize {
        self.chosen
            .iter()
            .filter(|group| is_counted(**group))
            .count()
    }

    fn least_copied(&self, need: &ClientNeed) -> Option<usize> {
        let copies = |group: usize| self.count(|other| other == group);
        let candidates = need.groups.iter().copied();
        candidates
            .filter(|group| copies(*group) < self.groups[*group].size)
            .min_by_key(|position| {
                let group = &self.groups[*position];
                let alike = self.count(|other| self.groups[other].placement() == group.placement());
                (alike, group.agent.main.is_none(), copies(*position))
            })
    }
}
