//! Calculates scores to find the best of the nodes that can run a group.
//!
//! Each score is between -1 and 1. As in Nomad, the result is the average of those that apply.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_jobspec::constraint::operand;
use rehearse_jobspec::types::{Affinity, Job, Node, Spread, TaskGroup};

use super::diff;
use super::usage::Usage;

/// The highest score for bin packing in Nomad, before it is scaled to 0..1.
const BINPACK_MAX: f64 = 18.0;

/// Data that is the same for all candidates of a placement.
pub(super) struct Ranking<'a> {
    job: &'a Job,
    group: &'a TaskGroup,
    affinities: Vec<Affinity>,
    spreads: Vec<Spread>,
    /// Nodes on which the allocation or its predecessors failed.
    penalised: &'a BTreeSet<String>,
    /// Whether the scheduler's configuration is `spread`, not `binpack`.
    spread_nodes: bool,
}

impl<'a> Ranking<'a> {
    /// Prepares the ranking of candidates for an allocation of `group`.
    pub(super) fn new(
        job: &'a Job,
        group: &'a TaskGroup,
        penalised: &'a BTreeSet<String>,
        spread_nodes: bool,
    ) -> Self {
        Self {
            job,
            group,
            affinities: diff::affinities(job, group),
            spreads: diff::spreads(job, group),
            penalised,
            spread_nodes,
        }
    }

    /// Returns whether many candidates must be compared, not only the first few.
    pub(super) fn needs_many_candidates(&self) -> bool {
        !self.affinities.is_empty() || !self.spreads.is_empty()
    }

    /// Returns the single scores, and their average.
    pub(super) fn score(
        &self,
        node: &Node,
        usage: &Usage,
        size: (i64, i64),
    ) -> (BTreeMap<String, f64>, f64) {
        let mut counted = vec![self.load_score(node, usage, size)];
        let mut shown = BTreeMap::from([("binpack".to_owned(), counted[0])]);
        let anti = self.anti_affinity_score(node, usage);
        let penalty = if self.penalised.contains(&node.id) {
            -1.0
        } else {
            0.0
        };
        let affinity = self.affinity_score(node);
        let spread = self.spread_score(node, usage);
        for (name, score) in [
            ("job-anti-affinity", anti),
            ("node-reschedule-penalty", penalty),
            ("node-affinity", affinity),
        ] {
            shown.insert(name.to_owned(), score);
            if score != 0.0 {
                counted.push(score);
            }
        }
        if spread != 0.0 {
            shown.insert("allocation-spread".to_owned(), spread);
            counted.push(spread);
        }
        #[allow(clippy::cast_precision_loss, reason = "a handful of scores")]
        let mean = counted.iter().sum::<f64>() / counted.len() as f64;
        (shown, mean)
    }

    fn load_score(&self, node: &Node, usage: &Usage, size: (i64, i64)) -> f64 {
        let (cpu, memory) = usage.used(&node.id);
        let free = |used: i64, total: i64| {
            if total <= 0 {
                return 0.0;
            }
            #[allow(clippy::cast_precision_loss, reason = "MHz and MiB are far below 2^52")]
            let part = used as f64 / total as f64;
            1.0 - part
        };
        let cpu = 10_f64.powf(free(cpu + size.0, node.node_resources.cpu_total));
        let memory = 10_f64.powf(free(memory + size.1, node.node_resources.memory_mb));
        let score = if self.spread_nodes {
            cpu + memory - 2.0
        } else {
            20.0 - (cpu + memory)
        };
        score.clamp(0.0, BINPACK_MAX) / BINPACK_MAX
    }

    fn is_in_group(&self, alloc: &rehearse_jobspec::types::Allocation) -> bool {
        alloc.job_id == self.job.id
            && alloc.namespace == self.job.namespace
            && alloc.task_group == self.group.name
    }

    #[allow(clippy::cast_precision_loss, reason = "counts of allocations")]
    fn anti_affinity_score(&self, node: &Node, usage: &Usage) -> f64 {
        let collisions = usage
            .on_node(&node.id)
            .filter(|a| self.is_in_group(a))
            .count();
        if collisions == 0 {
            return 0.0;
        }
        -(collisions as f64 + 1.0) / self.group.count.max(1) as f64
    }

    #[allow(clippy::cast_precision_loss, reason = "weights are -100 to 100")]
    fn affinity_score(&self, node: &Node) -> f64 {
        let total: i64 = self.affinities.iter().map(|a| a.weight.abs()).sum();
        if total == 0 {
            return 0.0;
        }
        let matched = self.affinities.iter().filter(|a| {
            let left = operand::resolve(&a.l_target, node);
            let right = operand::resolve(&a.r_target, node);
            operand::holds(left, &a.operand, right)
        });
        matched.map(|a| a.weight).sum::<i64>() as f64 / total as f64
    }

    #[allow(clippy::cast_precision_loss, reason = "weights are 0 to 100")]
    fn spread_score(&self, node: &Node, usage: &Usage) -> f64 {
        let total: i64 = self.spreads.iter().map(|s| s.weight).sum();
        let scores = self.spreads.iter().map(|spread| {
            let Some(value) = operand::resolve(&spread.attribute, node) else {
                return -1.0;
            };
            let counts = self.counts(spread, usage);
            match spread.spread_target.as_deref() {
                None | Some([]) => even_spread_score(&counts, value),
                Some(_) if total == 0 => 0.0,
                Some(_) => {
                    self.target_score(spread, &counts, value) * spread.weight as f64 / total as f64
                }
            }
        });
        scores.sum()
    }

    /// Returns the number of the group's allocations for each value of a spread's attribute.
    fn counts(&self, spread: &Spread, usage: &Usage) -> BTreeMap<String, f64> {
        let mut counts = BTreeMap::new();
        for alloc in usage.all().filter(|a| self.is_in_group(a)) {
            let node = usage.node(&alloc.node_id);
            let value = node.and_then(|node| operand::resolve(&spread.attribute, node));
            if let Some(value) = value {
                *counts.entry(value.to_owned()).or_insert(0.0) += 1.0;
            }
        }
        counts
    }

    /// Returns how far a value is below its wanted share: 1 if it is unused, negative if it is above its share.
    #[allow(clippy::cast_precision_loss, reason = "counts of allocations")]
    fn target_score(&self, spread: &Spread, counts: &BTreeMap<String, f64>, value: &str) -> f64 {
        let targets = spread.spread_target.as_deref().unwrap_or_default();
        let named: i64 = targets.iter().map(|t| i64::from(t.percent)).sum();
        let own = targets.iter().find(|t| t.value == value || t.value == "*");
        // All other values share the percentage that the targets leave.
        let percent = own.map_or((100 - named).max(0), |t| i64::from(t.percent));
        if percent == 0 {
            return -1.0;
        }
        let desired = percent as f64 / 100.0 * self.group.count as f64;
        let used = counts.get(value).copied().unwrap_or(0.0) + 1.0;
        (desired - used) / desired
    }
}

/// Returns Nomad's score for a spread without targets. It is high for the least used values, and low for others.
fn even_spread_score(counts: &BTreeMap<String, f64>, value: &str) -> f64 {
    let least = counts.values().copied().reduce(f64::min);
    let (Some(least), Some(most)) = (least, counts.values().copied().reduce(f64::max)) else {
        return 0.0;
    };
    let own = counts.get(value).copied().unwrap_or(0.0);
    let least = least.min(own);
    if own > least {
        return if least == 0.0 {
            -1.0
        } else {
            (least - own) / least
        };
    }
    if most <= least {
        -1.0
    } else if least == 0.0 {
        1.0
    } else {
        (most - least) / least
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_even_spread_prefers_the_value_that_is_used_least() {
        let counts = BTreeMap::from([("a".to_owned(), 2.0), ("b".to_owned(), 1.0)]);
        let (a, b, c) = (
            even_spread_score(&counts, "a"),
            even_spread_score(&counts, "b"),
            even_spread_score(&counts, "c"),
        );
        assert!(a < b && a < c, "{a} {b} {c}");
        assert!(b > 0.0 && c > 0.0);
    }
}
