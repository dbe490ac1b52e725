//! Deals the runs out to workers, of which each has a cluster.
//!
//! The runs of `app` use the jobs that `job-start` has left running, and what it has seen of them. So a worker gets
//! such runs only after a start of its own.

use std::collections::BTreeMap;
use std::sync::Arc;

use rehearse_job_test::RunPurpose;
use tokio::sync::Notify;
use tokio::sync::futures::OwnedNotified;

use super::RunQueue;
use crate::runs::ScenarioRun;

/// What a worker does next.
pub(crate) enum Turn {
    /// A run, with its number.
    Run(usize, Box<ScenarioRun>),
    /// It asks again when this has ended.
    Wait(OwnedNotified),
    End,
}

#[derive(Default)]
pub(super) struct Workers {
    /// The current run of each worker that has one.
    running: BTreeMap<usize, ScenarioRun>,
    /// The repetitions of `app` that have begun, by their seeds.
    repetitions: BTreeMap<u64, Repetition>,
    run_ended: Arc<Notify>,
}

struct Repetition {
    first_run: ScenarioRun,
    /// How many clusters it has used.
    clusters: usize,
}

impl RunQueue {
    /// Ends the current run of a worker, and returns what it does next. It prefers a run that `fits` its cluster.
    /// `plan` gives a number to a further start of the jobs.
    pub(crate) fn next_turn(
        &mut self,
        worker: usize,
        fits: impl Fn(&ScenarioRun) -> bool,
        plan: impl Fn(&ScenarioRun) -> usize,
    ) -> Turn {
        let last = self.end_run(worker);
        if self.is_closed {
            return Turn::End;
        }

        let next = last
            .and_then(|last| self.take_following(&last))
            .or_else(|| self.take_independent(fits))
            .or_else(|| self.further_start().map(|start| (plan(&start), start)));
        if let Some((number, run)) = next {
            self.workers.running.insert(worker, run.clone());
            return Turn::Run(number, Box::new(run));
        }

        let mut running = self.workers.running.values();
        if self.may_share_app && running.any(ScenarioRun::is_first_start) {
            Turn::Wait(self.workers.run_ended.clone().notified_owned())
        } else {
            Turn::End
        }
    }

    /// Moves a run without faults to the front. The next cluster starts beside the first run, and would slow down
    /// the recovery from a fault.
    pub(crate) fn begin_without_faults(&mut self) {
        let mut alone = self
            .runs
            .iter()
            .take_while(|(_, run)| run.part == RunPurpose::Alone);
        let index = alone.position(|(_, run)| run.scenario.needs().is_empty());
        if let Some(run) = index.and_then(|index| self.runs.remove(index)) {
            self.runs.push_front(run);
        }
    }

    /// Takes note that a worker has no run, and returns the one that it had.
    pub(crate) fn end_run(&mut self, worker: usize) -> Option<ScenarioRun> {
        let run = self.workers.running.remove(&worker)?;
        self.workers.run_ended.notify_waiters();
        Some(run)
    }

    /// Takes the next run of `app` for the cluster on which `last` has run.
    fn take_following(&mut self, last: &ScenarioRun) -> Option<(usize, ScenarioRun)> {
        if last.part == RunPurpose::Alone {
            return None;
        }
        let index = self.runs.iter().position(|(_, run)| {
            run.part != RunPurpose::Alone && run.seed == last.seed && !self.may_be_covered(run)
        })?;
        let (number, mut run) = self.runs.remove(index)?;
        run.app_cluster = last.app_cluster;
        Some((number, run))
    }

    /// Returns whether a current fault on a node may hit the jobs of this run, too, and so make it unnecessary.
    fn may_be_covered(&self, run: &ScenarioRun) -> bool {
        let mut running = self.workers.running.values();
        matches!(run.part, RunPurpose::NodeFault(_))
            && running.any(|other| (&other.argument, other.seed) == (&run.argument, run.seed))
    }

    /// Takes a run that follows no other one.
    fn take_independent(
        &mut self,
        fits: impl Fn(&ScenarioRun) -> bool,
    ) -> Option<(usize, ScenarioRun)> {
        let is_alone = |run: &ScenarioRun| run.part == RunPurpose::Alone;
        let is_preferred = |run: &ScenarioRun| {
            if is_alone(run) {
                fits(run)
            } else {
                !self.workers.repetitions.contains_key(&run.seed)
            }
        };
        let runs = || self.runs.iter().map(|(_, run)| run);
        let index = runs()
            .position(is_preferred)
            .or_else(|| runs().position(is_alone))?;
        let (number, run) = self.runs.remove(index)?;
        if !is_alone(&run) {
            let repetition = Repetition {
                first_run: run.clone(),
                clusters: 1,
            };
            self.workers.repetitions.insert(run.seed, repetition);
        }
        Some((number, run))
    }

    /// Returns a start of the jobs on one more cluster, if they have started and enough of their runs wait.
    fn further_start(&mut self) -> Option<ScenarioRun> {
        if !self.may_share_app {
            return None;
        }
        let Workers {
            running,
            repetitions,
            ..
        } = &mut self.workers;
        let (_, repetition) = repetitions.iter_mut().find(|(seed, repetition)| {
            let is_starting = |run: &ScenarioRun| run.seed == **seed && run.is_first_start();
            let waiting = self.runs.iter().filter(|(_, run)| run.seed == **seed);
            repetition.first_run.is_first_start()
                && !running.values().any(is_starting)
                && waiting.count() > repetition.clusters
        })?;
        let mut start = repetition.first_run.clone();
        start.app_cluster = repetition.clusters;
        repetition.clusters += 1;
        Some(start)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use rehearse_scenario::scenario::Scenario;

    use super::*;

    fn queue(runs: &[(&str, u64)]) -> RunQueue {
        let runs = runs.iter().map(|(name, seed)| ScenarioRun {
            part: match *name {
                "start" => RunPurpose::Start,
                "rollout" => RunPurpose::Rollout(Vec::new()),
                "drain" => RunPurpose::NodeFault(Vec::new()),
                "failover" => RunPurpose::Failover,
                _ => RunPurpose::Alone,
            },
            ..ScenarioRun::alone(Scenario::new(*name, ""), (*name).to_owned(), *seed)
        });
        RunQueue::new(runs.collect(), None)
    }

    /// Lets these workers ask, one after the other. A run is shown with its seed and its cluster.
    fn turns(queue: &mut RunQueue, workers: &[usize]) -> String {
        let turns = workers.iter().map(|worker| {
            match queue.next_turn(*worker, |run| run.argument == "fitting", |_| 99) {
                Turn::Run(_, run) => format!("{}:{}/{}", run.argument, run.seed, run.app_cluster),
                Turn::Wait(_) => "wait".to_owned(),
                Turn::End => "end".to_owned(),
            }
        });
        Vec::from_iter(turns).join(" ")
    }

    #[test]
    fn a_worker_prefers_runs_that_fit_its_cluster() {
        let mut queue = queue(&[("a", 1), ("fitting", 1), ("c", 1)]);
        assert_eq!(turns(&mut queue, &[0, 1]), "fitting:1/0 a:1/0");
        queue.close();
        assert_eq!(turns(&mut queue, &[0]), "end");
    }

    #[test]
    fn the_first_run_without_faults_can_begin_before_the_others() {
        let built_in = rehearse_scenario::scenario::built_in();
        let runs = [
            "leader-failover",
            "client-loss",
            "job-rollout",
            "job-revert",
        ]
        .map(|name| {
            let scenario = built_in.iter().find(|scenario| scenario.name == name);
            ScenarioRun::alone(scenario.unwrap().clone(), name.to_owned(), 1)
        });
        let mut queue = RunQueue::new(runs.into(), None);
        queue.begin_without_faults();
        assert_eq!(
            turns(&mut queue, &[0, 1, 0, 1]),
            "job-rollout:1/0 leader-failover:1/0 client-loss:1/0 job-revert:1/0"
        );
    }

    #[test]
    fn a_further_cluster_starts_the_jobs_after_the_first_one_and_if_enough_runs_wait() {
        let names = ["start", "rollout", "drain", "drain", "failover"];
        let mut queue = queue(&names.map(|name| (name, 1)));
        queue.may_share_app = true;
        assert_eq!(turns(&mut queue, &[0, 1]), "start:1/0 wait");
        let Turn::Wait(run_ended) = queue.next_turn(2, |_| true, |_| 99) else {
            panic!("it must wait");
        };
        assert_eq!(
            turns(&mut queue, &[0, 1, 2, 3]),
            "rollout:1/0 start:1/1 start:1/2 end"
        );
        assert!(run_ended.now_or_never().is_some());
        assert_eq!(
            turns(&mut queue, &[1, 2, 0, 1]),
            "drain:1/1 failover:1/2 end drain:1/1",
            "the first drain may cover the second"
        );
    }

    #[test]
    fn runs_that_must_keep_their_order_stay_on_one_cluster() {
        let runs = [
            ("start", 1),
            ("rollout", 1),
            ("failover", 1),
            ("fitting", 1),
            ("start", 2),
            ("rollout", 2),
        ];
        assert_eq!(
            turns(&mut queue(&runs), &[0, 1, 2, 3, 2, 1, 0, 0]),
            "start:1/0 fitting:1/0 start:2/0 end rollout:2/0 end rollout:1/0 failover:1/0"
        );
    }
}
