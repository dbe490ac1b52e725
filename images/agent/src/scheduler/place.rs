//! Chooses a node for an allocation, and records the reasons.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rehearse_jobspec::types::{
    AllocMetrics, AllocatedPort, Allocation, Hook, Job, JobType, Lifecycle, Node, NodeScoreMeta,
    TaskGroup,
};

use super::feasible::{self, Requirements};
use super::ids::EvalRng;
use super::network;
use super::rank::Ranking;
use super::usage::Usage;
use crate::state::State;

/// How many candidates with a score of 0 or less are skipped at first, because better ones may follow
/// (Nomad's `maxSkip`).
const MAX_SKIP: usize = 3;

/// The number of scores in an allocation's metrics (Nomad's `MaxRetainedNodeScores`).
const SHOWN_SCORES: usize = 5;

/// The chosen node.
pub(super) struct Choice {
    pub(super) node: Arc<Node>,
    pub(super) ports: Vec<AllocatedPort>,
    pub(super) metrics: AllocMetrics,
}

struct Candidate {
    node: Arc<Node>,
    ports: Vec<AllocatedPort>,
    scores: BTreeMap<String, f64>,
    score: f64,
}

/// Returns the CPU (MHz) and memory (MiB) that a group needs. Only tasks that run at the same time are
/// added up, so prestart and poststop tasks can use the same resources as the main tasks.
pub(super) fn group_resources(group: &TaskGroup) -> (i64, i64) {
    let sum = |wanted: &dyn Fn(&Option<Lifecycle>) -> bool| {
        let tasks = group.tasks.iter().filter(|task| wanted(&task.lifecycle));
        tasks.fold((0, 0), |(cpu, memory), task| {
            let resources = task.resources.clone().unwrap_or_default();
            (cpu + resources.cpu, memory + resources.memory_mb)
        })
    };
    let run_once = |hook: Hook| {
        sum(&|own: &Option<Lifecycle>| own.is_some_and(|l| l.hook == hook && !l.sidecar))
    };
    let sidecars = sum(&|own: &Option<Lifecycle>| own.is_some_and(|l| l.sidecar));
    let (main, poststart) = (sum(&Option::is_none), run_once(Hook::Poststart));
    let phases = [
        run_once(Hook::Prestart),
        (main.0 + poststart.0, main.1 + poststart.1),
        run_once(Hook::Poststop),
    ];
    phases.into_iter().fold(sidecars, |(cpu, memory), phase| {
        (
            cpu.max(sidecars.0 + phase.0),
            memory.max(sidecars.1 + phase.1),
        )
    })
}

/// Places the allocations of an evaluation.
pub(super) struct Placer {
    pub(super) usage: Usage,
    pub(super) rng: EvalRng,
    /// Whether `SchedulerAlgorithm` is `spread`.
    spread_nodes: bool,
    /// How many nodes are compared if the job has affinities or spreads
    /// (`NodeLimitForFeasibilityChecks`, since 2.0.1).
    compared_nodes: usize,
}

impl Placer {
    /// Creates it from a snapshot.
    pub(super) fn new(state: &State, rng: EvalRng) -> Self {
        let config = state.scheduler_config.as_ref();
        let algorithm = config.and_then(|config| config["SchedulerAlgorithm"].as_str());
        let compared_nodes =
            config.and_then(|config| config["NodeLimitForFeasibilityChecks"].as_u64());
        let compared_nodes = compared_nodes.filter(|limit| *limit > 0).unwrap_or(100);
        Self {
            usage: Usage::new(state),
            rng,
            spread_nodes: algorithm == Some("spread"),
            compared_nodes: usize::try_from(compared_nodes).unwrap_or(usize::MAX),
        }
    }

    /// Returns whether an allocation can stay on its node with a new version of its job.
    pub(super) fn fits_in_place(&self, alloc: &Allocation, job: &Job, group: &TaskGroup) -> bool {
        let Some(node) = self.usage.node(&alloc.node_id) else {
            return false;
        };
        let (cpu, memory) = group_resources(group);
        let additional = (cpu - alloc.cpu, memory - alloc.memory_mb);
        feasible::is_in_scope(node, job)
            && Requirements::of(job, group)
                .filter_reason(node, &self.usage, Some(&alloc.id))
                .is_none()
            && self
                .usage
                .exhausted_resource(node, additional.0, additional.1)
                .is_none()
    }

    /// Returns the best of the candidates. The error contains the reasons why there is none.
    pub(super) fn select(
        &mut self,
        job: &Job,
        group: &TaskGroup,
        nodes: &[Arc<Node>],
        penalised: &BTreeSet<String>,
    ) -> Result<Choice, Box<AllocMetrics>> {
        let ranking = Ranking::new(job, group, penalised, self.spread_nodes);
        let limit = if ranking.needs_many_candidates() {
            usize::try_from(group.count)
                .unwrap_or(0)
                .max(self.compared_nodes)
        } else {
            candidate_limit(job, nodes.len())
        };
        let requirements = Requirements::of(job, group);
        let mut shuffled = nodes.to_vec();
        self.rng.shuffle(&mut shuffled);
        let mut metrics = AllocMetrics::default();
        let mut kept: Vec<Candidate> = Vec::new();
        let mut skipped: Vec<Candidate> = Vec::new();
        for node in shuffled {
            if kept.len() >= limit {
                break;
            }
            metrics.nodes_evaluated += 1;
            if let Some(reason) = requirements.filter_reason(&node, &self.usage, None) {
                record_filtered(&mut metrics, &node, reason);
                continue;
            }
            match self.candidate(group, &node, &ranking) {
                Err(dimension) => record_exhausted(&mut metrics, &node, dimension),
                Ok(found) if found.score <= 0.0 && skipped.len() < MAX_SKIP => skipped.push(found),
                Ok(found) => kept.push(found),
            }
        }
        // Consider the skipped candidates if there are not enough others.
        let room = limit.saturating_sub(kept.len());
        kept.extend(skipped.into_iter().take(room));
        choose(kept, metrics)
    }

    /// Checks a single node for a system job. The error says whether constraints exclude the node,
    /// which is not a failure.
    pub(super) fn select_on_node(
        &mut self,
        job: &Job,
        group: &TaskGroup,
        node: &Arc<Node>,
    ) -> Result<Choice, (bool, Box<AllocMetrics>)> {
        let none = BTreeSet::new();
        self.select(job, group, std::slice::from_ref(node), &none)
            .map_err(|metrics| (metrics.nodes_filtered > 0, metrics))
    }

    fn candidate(
        &mut self,
        group: &TaskGroup,
        node: &Arc<Node>,
        ranking: &Ranking<'_>,
    ) -> Result<Candidate, String> {
        let present = self.usage.on_node(&node.id).map(AsRef::as_ref);
        let ports = network::assign(group, node, present, &mut self.rng)?;
        let size = group_resources(group);
        if let Some(dimension) = self.usage.exhausted_resource(node, size.0, size.1) {
            return Err(dimension.to_owned());
        }
        let (scores, score) = ranking.score(node, &self.usage, size);
        Ok(Candidate {
            node: Arc::clone(node),
            ports,
            scores,
            score,
        })
    }
}

/// Returns how many candidates are compared if only their load matters: two for batch jobs, otherwise
/// log2 of the number of nodes, but at least two.
fn candidate_limit(job: &Job, nodes: usize) -> usize {
    if matches!(job.job_type, JobType::Batch | JobType::Sysbatch) {
        return 2;
    }
    let log2_up = nodes.max(1).next_power_of_two().trailing_zeros();
    2.max(log2_up as usize)
}

fn choose(
    mut kept: Vec<Candidate>,
    mut metrics: AllocMetrics,
) -> Result<Choice, Box<AllocMetrics>> {
    // The sort is stable, so the first of several equal candidates wins.
    kept.sort_by(|a, b| b.score.total_cmp(&a.score));
    let shown = kept
        .iter()
        .take(SHOWN_SCORES)
        .map(|candidate| NodeScoreMeta {
            node_id: candidate.node.id.clone(),
            scores: candidate.scores.clone(),
            norm_score: candidate.score,
        });
    let shown: Vec<_> = shown.collect();
    if !shown.is_empty() {
        metrics.score_meta_data = Some(shown);
    }
    match kept.into_iter().next() {
        Some(best) => Ok(Choice {
            node: best.node,
            ports: best.ports,
            metrics,
        }),
        None => Err(Box::new(metrics)),
    }
}

fn increment(map: &mut Option<BTreeMap<String, i64>>, key: String) {
    *map.get_or_insert_default().entry(key).or_insert(0) += 1;
}

fn record_filtered(metrics: &mut AllocMetrics, node: &Node, reason: String) {
    metrics.nodes_filtered += 1;
    if !node.node_class.is_empty() {
        increment(&mut metrics.class_filtered, node.node_class.clone());
    }
    increment(&mut metrics.constraint_filtered, reason);
}

fn record_exhausted(metrics: &mut AllocMetrics, node: &Node, dimension: String) {
    metrics.nodes_exhausted += 1;
    if !node.node_class.is_empty() {
        increment(&mut metrics.class_exhausted, node.node_class.clone());
    }
    increment(&mut metrics.dimension_exhausted, dimension);
}
