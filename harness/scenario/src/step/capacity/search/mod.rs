//! Decides which losses are tried, and how often.
//!
//! Each try loads the whole state, so a large cluster cannot try each node. It loses many at once instead. If all
//! instances of a node find a place then, they also do if that node is lost alone. Only the others are tried again.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rehearse_nomad::lists::tally;

use super::attempt::{Attempt, LoseNodes};
use super::census::Census;
use super::result::GroupName;
use crate::step::StepError;

const TRIES_MAX: usize = 10;
/// One order of the jobs and its reverse, so that each job has come after each other one.
const TRIES_MIN: usize = 2;
/// Before a large cluster says that all tries have lacked room.
const TRIES_TO_FAIL: usize = 4;
/// Up to this many instances, a try is so quick that each loss gets all of them.
const SMALL_CLUSTER: usize = 300;
/// Nomad needs about 10 ms to place an instance. If more than these move, their order also matters less.
const LARGE_LOSS: usize = 100;
/// A smaller loss leaves too little margin to speak for each of its nodes.
const SET_MIN: usize = 4;
/// Nodes that no zone speaks for are lost in this many sets.
const SETS: usize = 10;

/// Why a loss is tried.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// Only to learn about its nodes.
    Shortcut,
    /// A node whose instances have had room in a larger loss, as far as their constraints have let them.
    PinnedNode,
    /// A case in which the order of the evaluations may well decide.
    Case,
}

/// What the tries of a larger loss say about one of its nodes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Suspicion {
    Cleared,
    /// Constraints have kept one of its groups from the other nodes.
    Pinned,
    Crowded,
}

/// A node that a set has not cleared, and what [`Search::stranded`] says about that set.
type PinnedNode = (usize, Option<BTreeSet<GroupName>>);

pub(super) struct Search<'s, S> {
    scheduler: &'s S,
    census: &'s Census,
    rng: StdRng,
    /// Is called after each try, with the number of nodes that are decided.
    progress: &'s mut (dyn FnMut(usize) + Send),
    /// The tries of each node that is decided. It has none if it was not lost alone.
    of_nodes: BTreeMap<usize, Vec<Attempt>>,
}

impl<'s, S: LoseNodes + Sync> Search<'s, S> {
    pub fn new(
        scheduler: &'s S,
        census: &'s Census,
        rng: StdRng,
        progress: &'s mut (dyn FnMut(usize) + Send),
    ) -> Self {
        Self {
            scheduler,
            census,
            rng,
            progress,
            of_nodes: BTreeMap::new(),
        }
    }

    /// Tries the loss of a zone, or of the nodes that the user has named.
    pub async fn together(&mut self, nodes: &[usize]) -> Result<Vec<Attempt>, StepError> {
        let attempts = self.repeat(nodes, Purpose::Case).await?;

        if let [node] = nodes {
            self.of_nodes.insert(*node, attempts.clone());
        } else if nodes.len() >= SET_MIN {
            self.clear(nodes, &attempts);
        }
        Ok(attempts)
    }

    /// Returns the tries of each node.
    pub async fn each_node(mut self) -> Result<BTreeMap<usize, Vec<Attempt>>, StepError> {
        let all = self.census.nodes.len();
        let mut open = Vec::from_iter((0..all).filter(|node| !self.of_nodes.contains_key(node)));
        // Neighbours by name tend to share a zone, and so to be each other's only way out.
        open.shuffle(&mut self.rng);

        let size = match all {
            ..16 => 1,
            _ => SET_MIN.max(open.len().div_ceil(SETS)),
        };
        let mut pinned_by_set = Vec::new();
        let mut sets = Vec::from_iter(open.chunks(size).map(<[usize]>::to_vec));
        while let Some(set) = sets.pop() {
            if set.len() < SET_MIN {
                self.alone(&set, Purpose::Case).await?;
                continue;
            }

            let attempts = self.repeat(&set, Purpose::Shortcut).await?;
            let [pinned, crowded] = self.clear(&set, &attempts);
            let pinned = pinned.into_iter();
            let pinned = pinned.map(|node| (node, self.stranded(node, &attempts)));
            pinned_by_set.push(Vec::from_iter(pinned));
            if crowded.len() < set.len() {
                sets.push(crowded);
            } else {
                let (first, second) = crowded.split_at(crowded.len() / 2);
                sets.extend([first.to_vec(), second.to_vec()]);
            }
        }
        self.confirm(pinned_by_set).await?;
        Ok(self.of_nodes)
    }

    /// Loses one pinned node of each set at once. If a group has no node in that loss either, all nodes that it can use
    /// are in both. They share only the group's own.
    async fn confirm(&mut self, mut by_set: Vec<Vec<PinnedNode>>) -> Result<(), StepError> {
        loop {
            let suspects = Vec::from_iter(by_set.iter_mut().filter_map(Vec::pop));
            if suspects.is_empty() {
                return Ok(());
            }
            let nodes = Vec::from_iter(suspects.iter().map(|(node, _)| *node));
            let attempts = self.repeat(&nodes, Purpose::Shortcut).await?;

            for (node, before) in suspects {
                let Some((before, now)) = before.zip(self.stranded(node, &attempts)) else {
                    self.alone(&[node], Purpose::PinnedNode).await?;
                    continue;
                };
                let mut own = attempts.clone();
                for attempt in &mut own {
                    (attempt.down).retain(|name, _| before.contains(name) && now.contains(name));
                }
                self.of_nodes.insert(node, own);
            }
        }
    }

    /// Returns the groups of a node that were down, if each has all its instances there, and no try has had another
    /// node for any of them.
    fn stranded(&self, node: usize, attempts: &[Attempt]) -> Option<BTreeSet<GroupName>> {
        if self.suspicion(node, attempts) == Suspicion::Crowded {
            return None;
        }

        let mut groups = BTreeSet::new();
        for (name, here) in tally(self.census.moving(&[node]).map(|one| &one.group)) {
            let down = attempts.iter().map(|attempt| attempt.down.get(name));
            let down = BTreeSet::from_iter(down.map(|down| down.map_or(0, |down| down.instances)));
            match Vec::from_iter(down)[..] {
                [0] => {}
                [all] if all == here && all == self.census.groups[name].instances => {
                    groups.insert(name.clone());
                }
                _ => return None,
            }
        }
        Some(groups)
    }

    async fn alone(&mut self, nodes: &[usize], purpose: Purpose) -> Result<(), StepError> {
        for &node in nodes {
            let attempts = self.repeat(&[node], purpose).await?;
            self.of_nodes.insert(node, attempts);
        }
        Ok(())
    }

    /// Decides the nodes whose instances have always found a place. Returns the pinned ones, and the crowded ones.
    fn clear(&mut self, nodes: &[usize], attempts: &[Attempt]) -> [Vec<usize>; 2] {
        let mut pinned = Vec::new();
        let mut crowded = Vec::new();
        for &node in nodes {
            match self.suspicion(node, attempts) {
                Suspicion::Cleared => drop(self.of_nodes.insert(node, Vec::new())),
                Suspicion::Pinned => pinned.push(node),
                Suspicion::Crowded => crowded.push(node),
            }
        }
        [pinned, crowded]
    }

    fn suspicion(&self, node: usize, attempts: &[Attempt]) -> Suspicion {
        let mut suspicion = Suspicion::Cleared;
        for instance in self.census.moving(&[node]) {
            for attempt in attempts {
                match attempt.down.get(&instance.group) {
                    // Any instance may have taken the place of another.
                    _ if attempt.holds_room => return Suspicion::Crowded,
                    Some(shortfall) if shortfall.depends_on_others() => return Suspicion::Crowded,
                    Some(_) => suspicion = Suspicion::Pinned,
                    None => {}
                }
            }
        }
        suspicion
    }

    async fn repeat(
        &mut self,
        nodes: &[usize],
        purpose: Purpose,
    ) -> Result<Vec<Attempt>, StepError> {
        let jobs = self.census.moving(nodes).map(|instance| &instance.job);
        let mut order = Vec::from_iter(BTreeSet::from_iter(jobs).into_iter().cloned());
        let moving = self.census.moving(nodes).count();
        let mut attempts = Vec::new();
        while moving > 0 && attempts.len() < self.tries_for(moving, purpose, &attempts) {
            if attempts.len().is_multiple_of(2) {
                order.shuffle(&mut self.rng);
            } else {
                order.reverse();
            }
            attempts.push(self.scheduler.lose(nodes, &order).await?);
            (self.progress)(self.of_nodes.len());
        }
        Ok(attempts)
    }

    /// Returns how many tries a loss needs, as far as these show.
    fn tries_for(&self, moving: usize, purpose: Purpose, attempts: &[Attempt]) -> usize {
        let crowded = attempts.iter().filter(|attempt| attempt.is_crowded());
        match (purpose, crowded.count()) {
            _ if moving > LARGE_LOSS => TRIES_MIN,
            _ if self.census.instances.len() <= SMALL_CLUSTER => TRIES_MAX,
            (Purpose::Shortcut, _) | (Purpose::PinnedNode, 0) => TRIES_MIN,
            (_, 0) => TRIES_MAX,
            (_, crowded) if crowded == attempts.len() => TRIES_TO_FAIL,
            _ => TRIES_MAX,
        }
    }
}

#[cfg(test)]
mod tests;
