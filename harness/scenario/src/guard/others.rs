//! Follows other people's jobs through a run. A dry run announces the loss of what runs on the nodes that a scenario
//! hits. Any other loss is harm.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rehearse_job::JobName;
use rehearse_nomad::client::types::{AllocStub, ClientStatus, DesiredStatus, TaskStatus};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::lists::counted;
use rehearse_nomad::spec::AgentName;

use super::existing_jobs::{CountedJob, ExistingJobs, listed};

/// A longer time without an answer is mentioned.
const UNSEEN_MAX: Duration = Duration::from_secs(10);
/// After this time without an answer, a fault is healed. An election takes half as long at most.
const UNWATCHED_MAX: Duration = Duration::from_secs(30);

struct Followed {
    before: CountedJob,
    /// Why its losses say nothing about the run.
    excuse: Option<&'static str>,
    /// The nodes of the allocations that have stopped or were restarted, by the allocations' IDs.
    stopped: BTreeMap<String, String>,
    /// Whether a task of one of these still runs. A client that was away learns only later that it must end it.
    has_lingering_task: bool,
    instances: usize,
    fewest: usize,
    too_few_for: Duration,
}

impl Followed {
    fn has_too_few(&self) -> bool {
        self.excuse.is_none() && !self.before.is_batch() && self.instances < self.before.instances()
    }

    fn update(&mut self, now: &CountedJob) {
        let by_id = BTreeMap::from_iter(now.allocations.iter().map(|alloc| (&alloc.id, alloc)));
        for alloc in self.before.running() {
            let goes_on = by_id.get(&alloc.id).is_some_and(|now| {
                let has_finished = self.before.is_batch()
                    && now.client_status == ClientStatus::Complete
                    && !now.is_told_to_stop();
                has_finished || now.is_running() && restarts(now) <= restarts(alloc)
            });
            if !goes_on {
                self.stopped
                    .insert(alloc.id.clone(), alloc.node_name.clone());
            }
        }
        self.has_lingering_task = now.allocations.iter().any(|alloc| {
            self.stopped.contains_key(&alloc.id)
                && alloc.is_told_to_stop()
                && alloc
                    .task_states
                    .values()
                    .any(|task| task.state == TaskStatus::Running)
        });
        self.instances = now.instances();
        self.fewest = self.fewest.min(self.instances);
    }

    fn is_harmed(&self, now: &CountedJob, hit: &BTreeSet<AgentName>) -> bool {
        // Nomad may have replaced such an allocation since the last look.
        let has_lost_one = now.allocations.iter().any(|alloc| {
            (alloc.client_status == ClientStatus::Lost
                || alloc.desired_status == DesiredStatus::Evict)
                && self.stopped.contains_key(&alloc.id)
                && !hit.contains(&AgentName(alloc.node_name.clone()))
        });
        has_lost_one
            || self.has_too_few() && now.instances_outside(hit) < self.before.instances_outside(hit)
    }

    fn describe(&self) -> Option<String> {
        let (mut parts, before) = (Vec::new(), self.before.instances());
        if !self.stopped.is_empty() {
            let nodes = listed(BTreeSet::from_iter(self.stopped.values()));
            parts.push(format!(
                "lost {} on {nodes}",
                counted(self.stopped.len(), "allocation")
            ));
        }
        if let Some(excuse) = self.excuse {
            parts.push(format!("was not guarded, because {excuse}"));
        } else if self.fewest < before && !self.before.is_batch() {
            let (seconds, fewest) = (self.too_few_for.as_secs_f64().ceil(), self.fewest);
            parts.push(format!(
                "had too few for about {seconds} s ({fewest} of {before} at worst, {} now)",
                self.instances
            ));
        } else if !parts.is_empty() && !self.before.is_batch() {
            parts.push("was never seen with too few".to_owned());
        }
        (!parts.is_empty()).then(|| parts.join(", and "))
    }
}

fn restarts(alloc: &AllocStub) -> u64 {
    alloc.task_states.values().map(|task| task.restarts).sum()
}

#[derive(Default)]
pub(super) struct Others {
    jobs: BTreeMap<JobName, Followed>,
    /// The time of the last answer, since the start of the run.
    seen_at: Duration,
    longest_unseen: Duration,
    /// Whether a fault of a server explains why there was no answer since.
    is_silence_explained: bool,
}

impl Others {
    pub(super) fn of(existing_jobs: &ExistingJobs) -> Self {
        let mut others = Self::default();
        others.add_new(existing_jobs);
        others
    }

    pub(super) fn add_new(&mut self, existing_jobs: &ExistingJobs) {
        for (name, job) in &existing_jobs.jobs {
            let excuse = if job.is_being_deployed {
                Some("it was being deployed")
            } else {
                job.keeps_crashing()
                    .then_some("its tasks kept restarting before the run")
            };
            let followed = Followed {
                before: job.clone(),
                excuse,
                stopped: BTreeMap::new(),
                has_lingering_task: false,
                instances: job.instances(),
                fewest: job.instances(),
                too_few_for: Duration::ZERO,
            };
            self.jobs.entry(name.clone()).or_insert(followed);
        }
    }

    /// Takes in that there was no answer `at` this time of the run. Returns a reason to heal.
    pub(super) fn miss(&mut self, is_explained: bool, at: Duration) -> Option<String> {
        self.is_silence_explained |= is_explained;
        let unseen = at.saturating_sub(self.seen_at);
        if self.is_silence_explained || self.jobs.is_empty() || unseen <= UNWATCHED_MAX {
            return None;
        }
        Some(format!(
            "for {} s, no server could tell how the other jobs were, so the run did not go on",
            unseen.as_secs()
        ))
    }

    /// Takes in what runs `at` this time of the run. Returns the harm outside of the nodes that it has `hit`.
    pub(super) fn update(
        &mut self,
        existing_jobs: &ExistingJobs,
        hit: &BTreeSet<AgentName>,
        at: Duration,
    ) -> Option<String> {
        let elapsed = at.saturating_sub(std::mem::replace(&mut self.seen_at, at));
        self.longest_unseen = self.longest_unseen.max(elapsed);
        self.is_silence_explained = false;
        let mut harmed = Vec::new();
        for (name, job) in &mut self.jobs {
            if job.has_too_few() {
                job.too_few_for += elapsed;
            }
            let unchanged = existing_jobs
                .jobs
                .get(name)
                .filter(|now| now.job.job_modify_index == job.before.job.job_modify_index);
            let Some(now) = unchanged else {
                job.excuse = Some("it was changed during the run");
                continue;
            };
            job.update(now);
            if job.is_harmed(now, hit) {
                harmed.push(name);
            }
        }
        (!harmed.is_empty()).then(|| {
            format!("other jobs lost allocations on nodes that the run had not hit, so it did not go on: {}", listed(harmed))
        })
    }

    /// Describes the jobs that run fewer instances than before, or an old one beside its replacement.
    pub(super) fn differences(&self) -> Vec<String> {
        let mut differences = Vec::new();
        for (name, job) in &self.jobs {
            if job.has_too_few() {
                let before = counted(job.before.instances(), "allocation");
                differences.push(format!("{name} runs {} of {before}", job.instances));
            } else if job.has_lingering_task && job.excuse.is_none() {
                differences.push(format!(
                    "{name} still runs an allocation that should have ended"
                ));
            }
        }
        differences
    }

    pub(super) fn findings(&self) -> Vec<RunFinding> {
        let hurt = self
            .jobs
            .values()
            .filter(|job| !job.stopped.is_empty())
            .count();
        let mut texts = vec![match self.jobs.len() {
            0 => "there were none".to_owned(),
            all => format!("{hurt} of {all} lost an allocation"),
        }];
        if self.longest_unseen > UNSEEN_MAX && !self.jobs.is_empty() {
            texts[0] += &format!(
                "; for {} s, no server could tell how they were",
                self.longest_unseen.as_secs()
            );
        }
        for (name, job) in &self.jobs {
            texts.extend(job.describe().map(|fate| format!("{name} {fate}")));
        }
        texts
            .into_iter()
            .map(|text| RunFindingKind::OtherJobs.with(text))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns one existing job, whose allocations run on these nodes.
    fn census(kind: &str, index: u64, nodes: &[&str]) -> ExistingJobs {
        let mut counted = CountedJob::default();
        (counted.job.job_type, counted.job.job_modify_index) = (kind.to_owned(), index);
        for node in nodes {
            counted.allocations.push(AllocStub {
                id: (*node).to_owned(),
                name: if kind == "system" { "db[0]" } else { node }.to_owned(),
                node_name: (*node).to_owned(),
                desired_status: DesiredStatus::Run,
                client_status: ClientStatus::Running,
                ..AllocStub::default()
            });
        }
        let name = JobName {
            namespace: "team".to_owned(),
            id: "db".to_owned(),
        };
        ExistingJobs {
            jobs: [(name, counted)].into(),
            ..ExistingJobs::default()
        }
    }

    #[test]
    fn only_a_loss_on_a_node_that_was_not_hit_is_harm() {
        let hit = [AgentName("a".to_owned())].into();
        for (kind, index, left, is_harm, missing) in [
            ("service", 1, "b", false, 1),
            ("service", 1, "a", true, 1),
            ("system", 1, "a", true, 1),
            ("service", 2, "a", false, 0),
            ("batch", 1, "a", false, 0),
        ] {
            let mut others = Others::of(&census(kind, 1, &["a", "b"]));
            let harm = others.update(&census(kind, index, &[left]), &hit, Duration::ZERO);
            assert_eq!(
                (harm.is_some(), others.differences().len()),
                (is_harm, missing),
                "{kind} {index} {left}"
            );
        }
    }

    #[test]
    fn an_allocation_that_was_pushed_out_is_harm_even_if_it_is_replaced_at_once() {
        for (desired, is_harm) in [("evict", true), ("stop", false)] {
            let mut now = census("service", 1, &["a", "b"]);
            now.jobs.values_mut().next().unwrap().allocations[0].desired_status =
                desired.to_owned().into();
            let harm = Others::of(&census("service", 1, &["a"])).update(
                &now,
                &BTreeSet::new(),
                Duration::ZERO,
            );
            assert_eq!(harm.is_some(), is_harm);
        }
    }

    #[test]
    fn a_lost_allocation_is_a_difference_until_its_task_has_ended() {
        let mut others = Others::of(&census("service", 1, &["a"]));
        for (state, differences) in [("running", 1), ("dead", 0)] {
            let mut now = census("service", 1, &["a", "b"]);
            let lost = &mut now.jobs.values_mut().next().unwrap().allocations[0];
            lost.desired_status = DesiredStatus::Stop;
            lost.task_states.entry("main".to_owned()).or_default().state = state.to_owned().into();
            others.update(&now, &BTreeSet::new(), Duration::ZERO);
            assert_eq!(others.differences().len(), differences);
        }
    }

    #[test]
    fn the_report_says_how_long_a_job_had_too_few() {
        let hit = [AgentName("a".to_owned())].into();
        let mut others = Others::of(&census("service", 1, &["a", "b"]));
        for (second, nodes) in [(2, &["b"][..]), (10, &["b", "c"]), (30, &["b", "c"])] {
            others.update(
                &census("service", 1, nodes),
                &hit,
                Duration::from_secs(second),
            );
        }
        assert_eq!(
            rehearse_nomad::finding::to_notes(&others.findings()),
            [
                "other jobs: 1 of 1 lost an allocation; for 20 s, no server could tell how they were",
                "other jobs: `db` (namespace `team`) lost 1 allocation on a, and had too few for about 8 s (1 of 2 at worst, 2 now)"
            ]
        );
    }

    #[test]
    fn a_long_silence_is_a_reason_to_heal_unless_a_fault_of_a_server_began_it() {
        let (now, at) = (census("service", 1, &["a"]), Duration::from_secs);
        let mut others = Others::of(&now);
        assert_eq!(others.miss(true, at(40)), None);
        assert_eq!(others.miss(false, at(80)), None);
        others.update(&now, &BTreeSet::new(), at(100));
        assert_eq!(others.miss(false, at(120)), None);
        assert!(others.miss(false, at(140)).unwrap().contains("for 40 s"));
    }
}
