//! What `check_capacity` has found, as a report stores it. It has only names and counts.

use std::collections::BTreeMap;
use std::fmt;

use rehearse_nomad::accept::{Acceptance, ConcernKind};
use rehearse_nomad::lists::quoted;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct CapacityResult {
    /// The nodes that are ready, by zone and name.
    pub nodes: Vec<NodeUse>,
    pub cases: Vec<CapacityCase>,
    /// What has no place although no node is lost.
    pub unplaced: Vec<GroupEffect>,
    /// The groups of services whose instances are all on one node.
    pub on_one_node: Vec<LoneGroup>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct NodeUse {
    pub name: String,
    pub zone: Option<String>,
    pub instances: usize,
    pub cpu_percent: u64,
    pub memory_percent: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct LoneGroup {
    #[serde(flatten)]
    pub name: GroupName,
    pub instances: usize,
    pub node: String,
}

/// A group of a job. The launches of a periodic or parameterized job count as that job.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct GroupName {
    /// `ID`, or `ID@NAMESPACE`.
    pub job: String,
    pub group: String,
}

impl fmt::Display for GroupName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.job == self.group {
            return write!(f, "job `{}`", self.job);
        }
        write!(f, "job `{}`, group `{}`", self.job, self.group)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct CapacityCase {
    pub event: CapacityEvent,
    /// 0 if nothing had to move, or if a larger loss has shown that all of it finds a place.
    pub tries: usize,
    /// Only if the servers lose their majority.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub servers: Option<LostServers>,
    pub effects: Vec<GroupEffect>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct LostServers {
    pub lost: usize,
    pub of: usize,
}

/// What happens in a case.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CapacityEvent {
    /// The jobs of `--job` are submitted.
    Submit(Vec<String>),
    Node(String),
    Zone(String),
    Nodes(Vec<String>),
}

/// Shows what is lost or submitted.
impl fmt::Display for CapacityEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Submit(jobs) => f.write_str(&quoted(jobs)),
            Self::Node(name) => write!(f, "`{name}`"),
            Self::Zone(name) => write!(f, "zone `{name}`"),
            Self::Nodes(names) => write!(f, "`{}`", names.join("` + `")),
        }
    }
}

/// What a case does to a group.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct GroupEffect {
    #[serde(flatten)]
    pub name: GroupName,
    pub kind: EffectKind,
    /// The most that one try has shown.
    pub instances: usize,
    pub of: usize,
    /// How many tries have shown it.
    pub tries: usize,
    pub reason: String,
    #[serde(skip_serializing_if = "std::ops::Not::not", default)]
    pub accepted: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum EffectKind {
    /// The nodes that could take it are full.
    Unplaced,
    /// No node that is left meets its constraints.
    Pinned,
    /// Only real clients could show what happens.
    Unjudged,
    /// It is stopped for a job with a higher priority. If it then finds no place, that is a further effect.
    Preempted,
}

/// How a case has ended. The worst is last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CaseOutcome {
    Survived,
    Accepted,
    Unjudged,
    Failed,
}

impl GroupEffect {
    /// Returns the entry of `--accept` for it, if it keeps a case from passing.
    pub fn entry(&self) -> Option<Acceptance> {
        let kind = match self.kind {
            EffectKind::Unplaced => ConcernKind::Unplaced,
            EffectKind::Pinned => ConcernKind::Pinned,
            EffectKind::Unjudged => ConcernKind::Unjudged,
            EffectKind::Preempted => return None,
        };
        Some(kind.of(&self.name.job))
    }

    pub fn outcome(&self) -> CaseOutcome {
        match self.kind {
            _ if self.accepted => CaseOutcome::Accepted,
            EffectKind::Unplaced | EffectKind::Pinned => CaseOutcome::Failed,
            EffectKind::Unjudged => CaseOutcome::Unjudged,
            EffectKind::Preempted => CaseOutcome::Survived,
        }
    }
}

impl CapacityCase {
    pub fn outcome(&self) -> CaseOutcome {
        if self.servers.is_some() {
            return CaseOutcome::Failed;
        }
        let outcomes = self.effects.iter().map(GroupEffect::outcome);
        outcomes.max().unwrap_or(CaseOutcome::Survived)
    }

    pub fn is_loss(&self) -> bool {
        !matches!(self.event, CapacityEvent::Submit(_))
    }
}

/// The cases that do the same to a group.
pub(crate) struct SharedEffect<'r> {
    /// That of the first case.
    pub effect: &'r GroupEffect,
    pub is_loss: bool,
    /// What each case loses or submits, and in how many tries if not in all.
    pub cases: Vec<String>,
}

impl CapacityResult {
    /// Returns the texts into which the value of a job's variable can get.
    pub fn texts_of_jobs(&mut self) -> Vec<&mut String> {
        let mut texts = Vec::new();
        let mut effects = Vec::from_iter(&mut self.unplaced);
        for case in &mut self.cases {
            effects.extend(&mut case.effects);
            if let CapacityEvent::Submit(jobs) = &mut case.event {
                texts.extend(jobs);
            }
        }
        for effect in effects {
            let name = &mut effect.name;
            texts.extend([&mut name.job, &mut name.group, &mut effect.reason]);
        }
        for lone in &mut self.on_one_node {
            texts.extend([&mut lone.name.job, &mut lone.name.group]);
        }
        texts
    }

    /// Returns the effects of all cases, by job. The jobs that are hit in all tries of the smallest event are first.
    pub fn by_job(&self) -> Vec<SharedEffect<'_>> {
        let mut all = BTreeMap::new();
        let mut ranks = BTreeMap::new();
        for case in &self.cases {
            for effect in &case.effects {
                let mut words = case.event.to_string();
                let is_unsure = effect.tries < case.tries;
                if is_unsure {
                    words += &format!(" (in {} of {} tries)", effect.tries, case.tries);
                }

                let is_zone = matches!(case.event, CapacityEvent::Zone(_));
                let rank = (case.is_loss(), is_zone, is_unsure);
                let best = ranks.entry(&effect.name.job).or_insert(rank);
                *best = rank.min(*best);

                let key = (&effect.name, case.is_loss(), effect.kind, effect.instances);
                let shared = all.entry(key).or_insert_with(|| SharedEffect {
                    effect,
                    is_loss: case.is_loss(),
                    cases: Vec::new(),
                });
                shared.cases.push(words);
            }
        }
        let mut all = Vec::from_iter(all.into_values());
        all.sort_by_key(|shared| ranks[&shared.effect.name.job]);
        all
    }
}
