//! Decides which run comes next, on local and on live clusters. A job of `app` that fails gets no further run.

mod turns;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rehearse_job::JobStages;
use rehearse_job_test::report::JobOutcomes;
use rehearse_job_test::{JobTestMode, RunPurpose, ScenarioJobs};
use rehearse_scenario::report::Report;

pub(crate) use self::turns::Turn;
use self::turns::Workers;
use super::JobsUnderTest;
use crate::runs::{Reporter, ScenarioRun, passed};

/// The runs that have not begun, with their numbers.
#[derive(Default)]
pub(crate) struct RunQueue {
    runs: VecDeque<(usize, ScenarioRun)>,
    /// The IDs of the jobs that run all the time.
    services: Vec<String>,
    /// By the seed of each repetition of `app`.
    outcomes: BTreeMap<u64, JobOutcomes>,
    /// The jobs that run in their next version, by the same seed and by cluster.
    rolled_out: BTreeMap<(u64, usize), BTreeSet<String>>,
    /// The jobs that this cluster does not start, because they wait on another one, are in another batch, or are rejected.
    elsewhere: BTreeSet<String>,
    /// How far the old versions of `--since` have got.
    old_stages: BTreeMap<String, JobStages>,
    /// The IDs of the jobs that each job needs.
    needs: BTreeMap<String, Vec<String>>,
    mode: JobTestMode,
    /// Whether some of its runs may move to a second cluster.
    pub(crate) may_split: bool,
    /// Whether several clusters may take the runs of one repetition of `app`.
    pub(crate) may_share_app: bool,
    workers: Workers,
    is_closed: bool,
}

impl RunQueue {
    pub(crate) fn new(runs: Vec<ScenarioRun>, jobs_under_test: Option<&JobsUnderTest>) -> Self {
        let jobs = jobs_under_test
            .map(JobsUnderTest::profiles_to_run)
            .unwrap_or_default();
        let rejected = jobs_under_test.iter().flat_map(|jobs| &jobs.rejected);
        let elsewhere = BTreeSet::from_iter(rejected.cloned());
        let needs = jobs
            .iter()
            .map(|job| (job.id.clone(), job.needs(&jobs)))
            .collect();
        let services = jobs.into_iter().filter(|job| job.is_service);
        Self {
            runs: runs.into_iter().enumerate().collect(),
            services: services.map(|job| job.id).collect(),
            needs,
            elsewhere,
            mode: jobs_under_test
                .map(|jobs_under_test| jobs_under_test.mode)
                .unwrap_or_default(),
            ..Self::default()
        }
    }

    /// Returns a queue for each batch of jobs, and then one for the scenarios that are not of `app`.
    pub(crate) fn in_batches(mut self, batches: &[Vec<String>], reporter: &Reporter) -> Vec<Self> {
        if batches.len() < 2 {
            return vec![self];
        }

        let (of_app, others): (VecDeque<_>, _) = self
            .runs
            .drain(..)
            .partition(|(_, run)| run.part != RunPurpose::Alone);
        self.runs = others;
        reporter
            .cancelled()
            .extend(of_app.iter().map(|(number, _)| *number));
        let mut queues = Vec::new();
        for batch in batches {
            let mut queue = self.without_runs();
            (queue.may_split, queue.may_share_app) = (self.may_split, self.may_share_app);
            queue.needs = self.needs.clone();
            queue.needs.retain(|job, _| batch.contains(job));
            queue.services.extend(
                self.services
                    .iter()
                    .filter(|job| batch.contains(job))
                    .cloned(),
            );
            queue.elsewhere.extend(
                self.needs
                    .keys()
                    .filter(|job| !batch.contains(job))
                    .cloned(),
            );
            for (_, run) in &of_app {
                let mut run = run.clone();
                run.batch.clone_from(batch);
                let is_needed = run.part != RunPurpose::Failover || !queue.services.is_empty();
                if is_needed && run.part.retain(|job| batch.contains(job)) {
                    queue.runs.push_back((reporter.plan(&run), run));
                }
            }
            queues.push(queue);
        }
        queues.push(self);
        queues
    }

    fn without_runs(&self) -> Self {
        Self {
            elsewhere: self.elsewhere.clone(),
            old_stages: self.old_stages.clone(),
            mode: self.mode,
            ..Self::default()
        }
    }

    /// Returns the next run, where there is only one cluster.
    pub(crate) fn next_run(&mut self) -> Option<(usize, ScenarioRun)> {
        self.runs.pop_front_if(|_| !self.is_closed)
    }

    /// Makes a run the next one again.
    pub(crate) fn put_back(&mut self, number: usize, run: ScenarioRun) {
        self.runs.push_front((number, run));
    }

    /// Makes a run the next one again, with the new versions of these jobs in place of the old ones.
    pub(crate) fn repeat_with_new_versions(
        &mut self,
        number: usize,
        run: ScenarioRun,
        report: &Report,
    ) {
        self.record_old_stages(report);
        let jobs = rehearse_diagnosis::old_versions_to_replace(report).into_iter();
        self.rolled_out(&run).extend(jobs.map(str::to_owned));
        self.put_back(number, run);
    }

    fn record_old_stages(&mut self, report: &Report) {
        for (job, observed) in &report.observed {
            if observed.old_version.is_some() && report.starts_jobs() {
                self.old_stages.insert(job.clone(), observed.stages.clone());
            } else if observed.old_version.is_some() {
                // A rollout has shown how far the new version gets, or that the start of the old one meant nothing.
                self.old_stages.remove(job);
            }
        }
    }

    /// Takes note of a result. Returns the numbers of the runs that it has made unnecessary.
    pub(crate) fn add_result(&mut self, run: &ScenarioRun, report: &Report) -> Vec<usize> {
        let mut cancelled = Vec::new();
        if run.part == RunPurpose::Alone {
            return cancelled;
        }
        self.record_old_stages(report);
        if let RunPurpose::Rollout(_) = run.part {
            let passed = report
                .jobs()
                .into_iter()
                .filter(|job| report.has_passed(job));
            self.rolled_out(run).extend(passed.map(str::to_owned));
        }
        let outcomes = self.outcomes.entry(run.seed).or_default();
        outcomes.record(report);
        // The runs of jobs whose failures are accepted are not missing, so they are cancelled below.
        if run.part == RunPurpose::Start
            && !passed(report)
            && !report.jobs().iter().any(|job| report.has_passed(job))
        {
            self.close();
            return cancelled;
        }
        let is_done = |job: &String| {
            // `run app` takes stand-ins through all its runs.
            let is_stand_in = self.mode == JobTestMode::JobTest
                && report
                    .observed
                    .get(job)
                    .is_some_and(|seen| !seen.has_own_program && !seen.has_next);
            outcomes.is_decided(job) || is_stand_in
        };
        let has_service = self.services.iter().any(|job| !is_done(job));
        self.runs.retain_mut(|(number, later)| {
            // The fault on a node has hit all jobs that run there.
            let is_same =
                later.argument == run.argument && matches!(run.part, RunPurpose::NodeFault(_));
            let is_done = |job: &String| {
                is_done(job) || is_same && run.part.aims().contains(job) && report.has_passed(job)
            };
            let is_needed = later.seed != run.seed
                || later.part.retain(|job| !is_done(job))
                    && (later.part != RunPurpose::Failover || has_service);
            if !is_needed {
                cancelled.push(*number);
            }
            is_needed
        });
        cancelled
    }

    /// Takes out the runs of the jobs that neither need one of the `stragglers` of a run, nor are needed by one. `plan`
    /// gives a number to the part that is split from a run.
    pub(crate) fn split_off(
        &mut self,
        current: &ScenarioRun,
        stragglers: &[String],
        plan: impl Fn(&ScenarioRun) -> usize,
    ) -> Self {
        let outcomes = self.outcomes.entry(current.seed).or_default().clone();
        let mut others = self.without_runs();
        let rolled_out = self.rolled_out(current).iter().chain(current.part.aims());
        others.rolled_out(current).extend(rolled_out.cloned());
        let mut staying = BTreeSet::new();
        for (job, needs) in &self.needs {
            if stragglers.contains(job) || needs.iter().any(|other| stragglers.contains(other)) {
                others.elsewhere.insert(job.clone());
                staying.extend(needs.iter().chain([job]));
            }
        }
        let moves = |job: &String| !staying.contains(job) && !outcomes.is_decided(job);
        (others.services, self.services) = self.services.iter().cloned().partition(moves);
        self.runs.retain_mut(|(number, run)| {
            let mut moved = run.clone();
            if others.services.is_empty() || !moved.part.retain(moves) {
                return true;
            }
            let stays = run.part.retain(|job| !moves(job));
            others
                .runs
                .push_back((if stays { plan(&moved) } else { *number }, moved));
            stays
        });
        others.outcomes.insert(current.seed, outcomes);
        others
    }

    /// Returns the jobs that have their next version when this run begins.
    pub(crate) fn rolled_out(&mut self, run: &ScenarioRun) -> &mut BTreeSet<String> {
        self.rolled_out
            .entry((run.seed, run.app_cluster))
            .or_default()
    }

    fn is_rolled_out(&self, run: &ScenarioRun, job: &str) -> bool {
        self.rolled_out
            .get(&(run.seed, run.app_cluster))
            .is_some_and(|jobs| jobs.contains(job))
    }

    /// Removes the jobs that a run must not start again, and tells the others how far their old versions have got.
    pub(crate) fn prepare_jobs(&self, run: &ScenarioRun, scenario_jobs: &mut ScenarioJobs) {
        let outcomes = self.outcomes.get(&run.seed);
        let is_absent = |job: &str| {
            self.elsewhere.contains(job) || outcomes.is_some_and(|all| all.has_failed_to_start(job))
        };
        scenario_jobs.jobs.retain(|job| !is_absent(&job.id));
        scenario_jobs
            .mistakes
            .retain(|mistake| !mistake.jobs().any(is_absent));
        if matches!(run.part, RunPurpose::Start | RunPurpose::Rollout(_)) {
            for job in &mut scenario_jobs.jobs {
                let is_old = run.part == RunPurpose::Start
                    && job.old_version.is_some()
                    && !self.is_rolled_out(run, &job.id);
                job.old_stages = self.old_stages.get(&job.id).filter(|_| !is_old).cloned();
            }
        }
    }

    /// Returns the jobs that still wait for the scenario of a run.
    pub(crate) fn waiting_for(&self, run: &ScenarioRun) -> Vec<String> {
        let same = self
            .runs
            .iter()
            .filter(|(_, later)| (&later.argument, later.seed) == (&run.argument, run.seed));
        same.flat_map(|(_, later)| later.part.aims())
            .cloned()
            .collect()
    }

    /// Lets no further run begin.
    pub(crate) fn close(&mut self) {
        self.is_closed = true;
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    /// Returns the names of the scenarios that have not begun.
    pub(crate) fn left(&self) -> Vec<String> {
        let runs = self.runs.iter();
        runs.map(|(_, run)| run.scenario.name.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::finding::RunFindingKind;
    use rehearse_scenario::report::{Report, Verdict};
    use rehearse_scenario::scenario::JOB_START;

    use super::*;

    /// Plays the runs of two jobs, of which each fails in the run that is named. Returns the runs that take place.
    fn played(failures: &[(&str, &str)]) -> String {
        let jobs = ["a", "b"].map(str::to_owned).to_vec();
        let scenario = rehearse_scenario::scenario::built_in().remove(0);
        let parts = [
            ("start", RunPurpose::Start),
            ("rollout", RunPurpose::Rollout(jobs.clone())),
            ("drain", RunPurpose::NodeFault(jobs[..1].to_vec())),
            ("drain", RunPurpose::NodeFault(jobs[1..].to_vec())),
            ("failover", RunPurpose::Failover),
        ];
        let runs = parts.map(|(name, part)| ScenarioRun {
            part,
            ..ScenarioRun::alone(scenario.clone(), name.to_owned(), 1)
        });
        let mut schedule = RunQueue::new(runs.to_vec(), None);
        schedule.services.clone_from(&jobs);
        let mut played = Vec::new();
        while let Some((_, run)) = schedule.next_run() {
            let aims = match run.part.aims() {
                [] => &jobs[..],
                aims => aims,
            };
            let mut report = Report::not_started(&scenario, 1, "", None);
            (report.verdict, report.not_run) = (Verdict::Passed, false);
            if run.part == RunPurpose::Start {
                JOB_START.clone_into(&mut report.scenario);
            }
            report.findings.push(RunFindingKind::Jobs.listing(aims));
            for job in aims {
                let mut kind = RunFindingKind::PassedJobs;
                if failures.contains(&(job, &run.argument)) {
                    (report.verdict, kind) = (Verdict::Failed, RunFindingKind::Cause);
                }
                report
                    .findings
                    .push(kind.listing(std::slice::from_ref(job)));
            }
            schedule.add_result(&run, &report);
            played.push(format!("{}({})", run.argument, run.part.aims().concat()));
        }
        played.join(" ")
    }

    #[test]
    fn only_jobs_that_have_nothing_to_do_with_a_straggler_move_to_another_cluster() {
        let jobs = [
            ("db", None),
            ("proxy", Some("slow")),
            ("slow", Some("db")),
            ("web", Some("db")),
        ];
        let ids = jobs.map(|(job, _)| job.to_owned()).to_vec();
        let runs = [
            RunPurpose::Start,
            RunPurpose::Rollout(ids.clone()),
            RunPurpose::NodeFault(ids[3..].to_vec()),
        ]
        .map(|part| ScenarioRun {
            part,
            ..ScenarioRun::alone(
                rehearse_scenario::scenario::Scenario::new("a", ""),
                String::new(),
                1,
            )
        });
        let mut schedule = RunQueue::new(runs.to_vec(), None);
        schedule.services = ids;
        for (job, needed) in jobs {
            schedule
                .needs
                .insert(job.to_owned(), Vec::from_iter(needed.map(str::to_owned)));
        }
        let (_, start) = schedule.next_run().unwrap();
        let others = schedule.split_off(&start, &["slow".to_owned()], |_| 3);
        let planned = |schedule: &RunQueue| {
            Vec::from_iter(
                schedule
                    .runs
                    .iter()
                    .map(|(number, run)| format!("{number}: {}", run.part.aims().join(" "))),
            )
        };
        assert_eq!(planned(&schedule), ["1: db proxy slow"]);
        assert_eq!(planned(&others), ["3: web", "2: web"]);
        assert!(others.elsewhere.iter().eq(["proxy", "slow"]));
    }

    #[test]
    fn a_job_that_fails_gets_no_further_run_and_the_others_go_on() {
        for (failures, expected) in [
            (&[][..], "start() rollout(ab) drain(a) drain(b) failover()"),
            (&[("a", "start")], "start() rollout(b) drain(b) failover()"),
            (
                &[("b", "rollout")],
                "start() rollout(ab) drain(a) failover()",
            ),
            (&[("a", "start"), ("b", "rollout")], "start() rollout(b)"),
            (&[("a", "start"), ("b", "start")], "start()"),
        ] {
            assert_eq!(played(failures), expected, "{failures:?}");
        }
    }
}
