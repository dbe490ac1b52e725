//! Generates the schedule of `soak --scheduler`: random jobs, and an operator's actions before, during and after faults.
//!
//! Every action may be rejected, and `expect "settled"` derives its expectations from the cluster. So any subset of the
//! steps is a fair test, which is what `--shrink` relies on. The generator only leaves out what a job's state rules out.
//! That takes no random numbers, so it does not change the jobs and faults of a seed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use super::{SoakPlan, format_duration, name};
use crate::step::sample_job::{
    DisconnectStrategy, GROUPS, JobType, SampleJob, SampleTaskLifecycle,
};

/// The script and the report grow with every action.
pub const LASTING_MAX: Duration = Duration::from_hours(4);
/// Less than rounds take on average, so that the schedule outlasts `--for`.
const ROUND: Duration = Duration::from_secs(10);
/// Then all jobs are replaced, so that the cause of a failure is never far back.
const ROUNDS_PER_SET: u64 = 3;
const CLIENTS: u32 = 3;

/// The jobs of a set. As in real clusters, some names are prefixes of others.
const JOBS: [(&str, JobType); 9] = [
    ("api", JobType::Service),
    ("api-cache", JobType::Service),
    ("db", JobType::Service),
    ("etl", JobType::Batch),
    ("etl-queue", JobType::Service),
    ("etl-worker", JobType::Service),
    ("logs", JobType::System),
    ("logs-rotate", JobType::Periodic),
    ("metrics", JobType::System),
];

/// A client is down 4 to 5 s after its last heartbeat, and offers 3000 MHz.
const CLUSTER: &str = r#"  needs {
    nomad = ">= 1.6"
  }

  cluster {
    servers = 3
    clients = 3
    set     = {
      "client.reserved.cpu"           = "1000"
      "server.failover_heartbeat_ttl" = "15s"
      "server.heartbeat_grace"        = "3s"
      "server.min_heartbeat_ttl"      = "1s"
    }
  }
"#;

#[derive(Clone, Copy, PartialEq)]
enum Victim {
    Client,
    Leader,
}

/// None of them needs root. One that is listed twice is drawn twice as often.
const FAULTS: [(&str, Victim); 11] = [
    ("drain", Victim::Client),
    ("drain", Victim::Client),
    ("drain", Victim::Client),
    ("ineligible", Victim::Client),
    ("pause", Victim::Client),
    ("pause", Victim::Client),
    ("pause", Victim::Client),
    ("kill", Victim::Client),
    ("stop", Victim::Client),
    ("kill", Victim::Leader),
    ("stop", Victim::Leader),
];

#[derive(Clone, Copy)]
enum Action {
    DestructiveUpdate,
    InPlaceUpdate,
    Reshape,
    Scale,
    Promote,
    Revert,
    Stop,
    Purge,
    KillTask,
    Launch,
    CollectGarbage,
}

/// Returns the names of the faults that it uses.
pub fn faults() -> BTreeSet<&'static str> {
    FAULTS.iter().map(|(fault, _)| *fault).collect()
}

/// Returns the script; `None` if all faults are excluded. A longer one begins with the same steps.
pub fn script(plan: &SoakPlan) -> Option<String> {
    let mut faults = FAULTS.to_vec();
    faults.retain(|(fault, _)| !plan.without.contains(*fault));
    let (seed, name, lasting) = (plan.seed, name(plan.seed), format_duration(plan.lasting));
    let mut generator = Generator {
        rng: StdRng::seed_from_u64(seed),
        jobs: Vec::new(),
        states: BTreeMap::new(),
        text: format!(
            "# Made from seed {seed}. To run it again: rehearse run {name}.scenario.hcl --seed {seed}\n\n\
             scenario \"{name}\" {{\n  \
             description = \"random jobs, operator actions and faults for {lasting}: the cluster always settles\"\n\n{CLUSTER}"
        ),
    };
    for round in 0..plan.lasting.as_secs().div_ceil(ROUND.as_secs()).max(1) {
        generator.text += &format!("\n  # Round {}.\n", round + 1);
        if round % ROUNDS_PER_SET == 0 {
            generator.replace_jobs(round / ROUNDS_PER_SET + 1);
        }
        let (fault, victim) = *faults.choose(&mut generator.rng)?;
        generator.round(fault, victim);
    }
    Some(generator.text + "}\n")
}

/// What the steps so far can have made of a job that is not purged.
#[derive(Default)]
struct JobState {
    /// Its version is at most this one.
    version: u32,
    is_stopped: bool,
    /// Whether it had time to start. Only then does an update need canaries.
    has_settled: bool,
    canaries: Canaries,
    /// Whether a promotion was drawn before there were healthy canaries.
    is_promotion_due: bool,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Canaries {
    #[default]
    None,
    Starting,
    Healthy,
}

struct Generator {
    rng: StdRng,
    /// As they were last submitted.
    jobs: Vec<SampleJob>,
    states: BTreeMap<String, JobState>,
    text: String,
}

impl Generator {
    fn step(&mut self, head: &str, args: &[(&str, &str)]) {
        let width = args
            .iter()
            .map(|(name, _)| name.len())
            .max()
            .unwrap_or_default();
        self.text += &format!("  {head} {{");
        for (name, value) in args {
            self.text += &format!("\n    {name:width$} = {value}");
        }
        self.text += if args.is_empty() { "}\n" } else { "\n  }\n" };
    }

    /// Writes an action that Nomad may reject in the job's state.
    fn attempt(&mut self, head: &str, job: &SampleJob, args: &[(&str, &str)]) {
        let id = format!("{:?}", job.job);
        self.step(
            head,
            &[&[("job", id.as_str())], args, &[("optional", "true")]].concat(),
        );
    }

    fn submit(&mut self, job: &SampleJob) {
        let (id, traits) = (format!("{:?}", job.job), job.traits());
        let mut args = vec![("job", id.as_str())];
        args.extend(traits.iter().map(|(name, value)| (*name, value.as_str())));
        self.step("sample_job", &args);
        let state = self.states.entry(job.job.clone());
        let state = state.and_modify(|state| state.version += 1).or_default();
        state.is_stopped = false;
        if state.canaries == Canaries::Healthy {
            state.canaries = Canaries::Starting;
        }
    }

    fn settle(&mut self) {
        self.step("expect \"settled\"", &[("keep_going", "true")]);
        for state in self.states.values_mut() {
            state.has_settled = !state.is_stopped;
            if state.canaries == Canaries::Starting {
                state.canaries = Canaries::Healthy;
            }
        }
    }

    fn hold(&mut self, most_tenths: u32) {
        let lasting = format!("\"{}ms\"", self.rng.random_range(1..=most_tenths) * 100);
        self.step("hold", &[("lasting", &lasting)]);
    }

    fn collect_garbage(&mut self) {
        self.step(
            "call",
            &[
                ("method", "\"PUT\""),
                ("path", "\"/v1/system/gc\""),
                ("within", "\"30s\""),
            ],
        );
    }

    fn one_in(&mut self, times: u32) -> bool {
        self.rng.random_ratio(1, times)
    }

    /// Returns one of the choices once in so many times.
    fn sometimes<T: Copy>(&mut self, times: u32, choices: &[T]) -> Option<T> {
        let choice = choices.choose(&mut self.rng).copied();
        choice.filter(|_| self.one_in(times))
    }

    fn client(&mut self) -> String {
        format!("client-{}", self.rng.random_range(1..=CLIENTS))
    }

    fn replace_jobs(&mut self, set: u64) {
        for job in std::mem::take(&mut self.jobs) {
            self.attempt("stop_job", &job, &[("purge", "true")]);
        }
        // Ended allocations would make each later check slower.
        self.collect_garbage();
        // Some sets fill the clients, and others leave room for every placement.
        let large_one_in = if self.one_in(2) { 2 } else { 8 };
        for (name, job_type) in JOBS {
            let job = self.draw_job(format!("s{set}-{name}"), job_type, large_one_in);
            self.submit(&job);
            self.jobs.push(job);
        }
        self.settle();
    }

    fn draw_job(&mut self, id: String, job_type: JobType, large_one_in: u32) -> SampleJob {
        use DisconnectStrategy::{BestScore, KeepOriginal, KeepReplacement, NoReplacement};
        use SampleTaskLifecycle::{Poststart, Poststop, Prestart, Sidecar};
        let mut job = SampleJob {
            job: id,
            job_type,
            ..SampleJob::default()
        };
        job.lifecycle = self.sometimes(2, &[Prestart, Sidecar, Poststart, Poststop]);
        if job_type != JobType::System {
            job.restarts = self.one_in(4);
            job.cpu = self.sometimes(large_one_in, &[400, 900, 1400]);
        }
        if matches!(job_type, JobType::Service | JobType::System) {
            job.max_parallel = Some(self.rng.random_range(1..=3));
            job.canary = self.sometimes(3, &[1, 2]);
            job.auto_promote = job.canary.is_some() && self.one_in(2);
            job.disconnect = self.sometimes(
                2,
                &[BestScore, KeepOriginal, KeepReplacement, NoReplacement],
            );
        }
        self.draw_shape(&mut job);
        job
    }

    /// Draws how many allocations a job has, and where.
    fn draw_shape(&mut self, job: &mut SampleJob) {
        job.second_group = self.one_in(3);
        job.only_on = self.one_in(3).then(|| self.client());
        if job.job_type != JobType::System {
            job.count = Some(self.rng.random_range(1..=3));
            job.distinct_hosts = job.only_on.is_none() && self.one_in(4);
            job.prefers = self.one_in(4).then(|| self.client());
        }
    }

    fn round(&mut self, fault: &str, victim: Victim) {
        self.actions();
        self.hold(15);
        let on = match victim {
            Victim::Client => format!("{:?}", self.client()),
            Victim::Leader => "leader".to_owned(),
        };
        let inject = format!("inject {fault:?}");
        match (fault, victim) {
            ("drain", _) => self.step("drain", &[("on", &on), ("deadline", "\"10s\"")]),
            ("stop", Victim::Client) => self.step(&inject, &[("on", &on), ("keep_tasks", "true")]),
            _ => self.step(&inject, &[("on", &on)]),
        }
        match victim {
            Victim::Leader => self.step("expect \"leader\"", &[]),
            // The operator acts after the servers have noticed the fault, or before.
            Victim::Client if self.one_in(2) => {
                self.step("expect \"nodes\"", &[("within", "\"60s\"")])
            }
            Victim::Client => {}
        }
        self.actions();
        if self.one_in(3) {
            self.settle();
        } else {
            self.hold(40);
        }
        self.step(&format!("heal {fault:?}"), &[]);
        match victim {
            Victim::Leader => self.step("expect \"voters\"", &[]),
            Victim::Client => self.hold(20),
        }
        self.actions();
        self.settle();
    }

    /// Acts on a few jobs. The others are left alone, because a new evaluation would hide a missing one.
    fn actions(&mut self) {
        for job in self.jobs.clone() {
            if self
                .states
                .get(&job.job)
                .is_some_and(|state| state.is_promotion_due)
            {
                self.promote(&job);
            }
        }
        let mut chosen = Vec::from_iter(0..self.jobs.len());
        chosen.retain(|_| self.one_in(2));
        for index in chosen {
            let mut job = self.jobs[index].clone();
            for _ in 0..self.rng.random_range(1..=4) {
                self.act(&mut job);
            }
            self.jobs[index] = job;
        }
    }

    fn act(&mut self, job: &mut SampleJob) {
        let weights = [
            (Action::DestructiveUpdate, 8),
            (Action::InPlaceUpdate, 6),
            (Action::Reshape, 4),
            (
                Action::Scale,
                6 * u32::from(job.job_type == JobType::Service),
            ),
            (Action::Promote, 10 * u32::from(job.canary.is_some())),
            (Action::Revert, 3),
            (Action::Stop, 2),
            (Action::Purge, 1),
            (
                Action::KillTask,
                8 * u32::from(job.job_type != JobType::Periodic),
            ),
            (
                Action::Launch,
                8 * u32::from(job.job_type == JobType::Periodic),
            ),
            (Action::CollectGarbage, 1),
        ];
        let (action, _) = weights
            .choose_weighted(&mut self.rng, |(_, weight)| *weight)
            .expect("some are positive");
        let number: u32 = self.rng.random_range(0..=4_i32).unsigned_abs();
        match action {
            Action::DestructiveUpdate => {
                *job.release.get_or_insert(0) += 1;
                self.submit(job);
                if let Some(state) = self.states.get_mut(&job.job)
                    && state.has_settled
                    && job.canary.is_some()
                    && !job.auto_promote
                {
                    state.canaries = Canaries::Starting;
                }
            }
            Action::InPlaceUpdate => {
                *job.tag.get_or_insert(0) += 1;
                self.submit(job);
            }
            Action::Reshape => {
                self.draw_shape(job);
                self.submit(job);
            }
            Action::Promote => self.promote(job),
            Action::CollectGarbage => self.collect_garbage(),
            _ => self.act_if_allowed(*action, job, number),
        }
    }

    /// Promotes healthy canaries. If there are none yet, that is put off until there are.
    fn promote(&mut self, job: &SampleJob) {
        let Some(state) = self.states.get_mut(&job.job) else {
            return;
        };
        state.is_promotion_due = state.canaries != Canaries::Healthy;
        if state.canaries == Canaries::Healthy {
            state.canaries = Canaries::None;
            self.attempt("promote", job, &[]);
        }
    }

    fn act_if_allowed(&mut self, action: Action, job: &SampleJob, number: u32) {
        let Some(state) = self.states.get_mut(&job.job) else {
            return;
        };
        let text = number.to_string();
        match action {
            // Nomad rejects it during a deployment.
            Action::Scale if state.canaries == Canaries::None => {
                state.version += 1;
                let group = format!("{:?}", GROUPS[0]);
                self.attempt("scale", job, &[("group", &group), ("count", &text)]);
            }
            Action::Revert if number < state.version => {
                *state = JobState {
                    version: state.version + 1,
                    has_settled: state.has_settled,
                    ..JobState::default()
                };
                self.attempt("revert", job, &[("version", &text)]);
            }
            Action::Stop => {
                *state = JobState {
                    version: state.version + 1,
                    is_stopped: true,
                    ..JobState::default()
                };
                self.attempt("stop_job", job, &[]);
            }
            Action::Purge => {
                self.states.remove(&job.job);
                self.attempt("stop_job", job, &[("purge", "true")]);
            }
            Action::KillTask if !state.is_stopped => {
                self.attempt("signal", job, &[("signal", "\"SIGKILL\"")]);
            }
            Action::Launch if !state.is_stopped => self.attempt("force_periodic", job, &[]),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::scheduler::{ACTIONS, situations};
    use crate::soak::coverage::SoakCoverage;
    use crate::step::Step;

    fn plan(seed: u64, seconds: u64) -> SoakPlan {
        SoakPlan {
            seed,
            lasting: Duration::from_secs(seconds),
            without: BTreeSet::new(),
        }
    }

    #[test]
    fn a_schedule_is_a_formatted_scenario_with_every_action_around_every_fault() {
        let text = script(&plan(1, 500)).unwrap();
        assert_eq!(crate::scenario::format("soak", &text).unwrap(), text);
        let scenario = crate::scenario::read("soak", &text, None, &[].into()).unwrap();
        let mut coverage = SoakCoverage::default();
        scenario.steps.iter().for_each(|step| coverage.record(step));
        let actions =
            BTreeSet::from_iter(coverage.reached.values().flat_map(|actions| actions.keys()));
        let actions = BTreeSet::from_iter(actions.into_iter().map(String::as_str));
        assert_eq!(actions, ACTIONS.into());
        let reached = BTreeSet::from_iter(coverage.reached.into_keys());
        assert_eq!(reached, BTreeSet::from_iter(situations()));
    }

    /// The checksums are of `rehearse soak --scheduler --for 100s --print` at commit 58854b1b, without the steps that
    /// have `optional`.
    #[test]
    fn a_seed_draws_the_same_jobs_and_faults_as_when_it_was_released() {
        for (seed, checksum) in [(1, 904_972_095), (2, 2_500_447_105), (1003, 1_975_739_320)] {
            let text = script(&plan(seed, 100)).unwrap();
            let steps = text
                .split_inclusive("}\n")
                .filter(|step| !step.contains("optional"));
            let lines = steps
                .flat_map(str::lines)
                .filter(|line| !line.trim().is_empty() && !line.contains('#'));
            let bytes = lines.flat_map(str::bytes);
            let sum = bytes.fold(0_u32, |sum, byte| {
                sum.wrapping_mul(31).wrapping_add(byte.into())
            });
            assert_eq!(sum, checksum, "seed {seed}");
        }
    }

    #[test]
    fn a_promotion_comes_only_after_the_canaries_have_had_time() {
        let text = script(&plan(1, 500)).unwrap();
        let scenario = crate::scenario::read("soak", &text, None, &[].into()).unwrap();
        let (mut just_submitted, mut promotions) = (BTreeSet::new(), 0);
        for step in &scenario.steps {
            if step.keeps_going() {
                just_submitted.clear();
            } else if let Step::SampleJob(sample) = step {
                just_submitted.insert(&sample.job);
            } else if let Step::Promote(promote) = step {
                assert!(!just_submitted.contains(&promote.job), "{promote}");
                promotions += 1;
            }
        }
        assert!(promotions > 5, "{promotions}");
    }

    #[test]
    fn a_longer_schedule_of_a_seed_begins_with_the_shorter_one() {
        let rounds = |seed, seconds| {
            script(&plan(seed, seconds))
                .unwrap()
                .split_once("# Round")
                .unwrap()
                .1
                .to_owned()
        };
        let short = rounds(7, 30);
        assert!(rounds(7, 90).starts_with(short.strip_suffix("}\n").unwrap()));
        assert_ne!(rounds(8, 30), short);
    }

    #[test]
    fn a_schedule_runs_on_a_release_candidate() {
        let scenario =
            crate::scenario::read("soak", &script(&plan(1, 10)).unwrap(), None, &[].into())
                .unwrap();
        for (version, runs) in [
            ("2.1.0-rc.1", true),
            ("1.6.0-beta.1", true),
            ("1.5.7-dev", false),
        ] {
            assert_eq!(
                scenario.runs_on(&version.parse().unwrap()),
                runs,
                "{version}"
            );
        }
    }

    #[test]
    fn excluded_faults_are_not_used() {
        let mut plan = plan(7, 300);
        plan.without = ["drain".to_owned()].into();
        assert!(!script(&plan).unwrap().contains("drain"));
        plan.without = faults().into_iter().map(str::to_owned).collect();
        assert_eq!(script(&plan), None);
    }
}
