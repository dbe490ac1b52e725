//! Finds the smallest version of a failing scenario: removes steps as long as it still fails in the same way.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use hcl_edit::Span as _;
use rehearse_hcl::text;

use crate::fault::Fault;
use crate::probe::Condition;
use crate::report::{Report, Verdict};
use crate::scenario::{self, OTHER_BLOCKS, ScriptError};
use crate::step::Step;

/// A script whose steps can be removed.
#[derive(Clone, Debug)]
pub struct ShrinkableScript {
    text: String,
    all: Vec<ScriptStep>,
}

#[derive(Clone, Debug)]
struct ScriptStep {
    step: Step,
    /// Its position in the text, including the comments before it.
    span: Range<usize>,
    /// The job that it defines, changes or checks.
    job: Option<String>,
}

/// What lasts from one step until another ends it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Activity {
    Fault(Fault),
    Workloads,
}

impl ScriptStep {
    fn new(step: Step, span: Range<usize>) -> Self {
        // A job file may be needed by steps that name no job, and a fault may hit any job.
        let is_for_all =
            matches!(step, Step::Submit(_)) || step.agents().is_some() || !step.inner().is_empty();
        let job = step.jobs().pop().filter(|_| !is_for_all);
        Self { step, span, job }
    }

    fn begins(&self) -> Option<Activity> {
        match &self.step {
            Step::Inject(inject) => Some(Activity::Fault(inject.fault)),
            Step::Drain(_) => Some(Activity::Fault(Fault::Drain)),
            Step::Start(_) | Step::Load(_) => Some(Activity::Workloads),
            _ => None,
        }
    }

    fn ends(&self) -> Option<Activity> {
        match &self.step {
            Step::Heal(heal) => Some(Activity::Fault(heal.fault)),
            Step::StopAll(_) => Some(Activity::Workloads),
            _ => None,
        }
    }

    /// Returns whether it starts or stops workloads, or submits a job that they may use.
    fn is_for_workloads(&self) -> bool {
        matches!(
            self.step,
            Step::Submit(_) | Step::Start(_) | Step::Load(_) | Step::StopAll(_)
        )
    }

    fn defines_job(&self) -> bool {
        matches!(self.step, Step::SampleJob(_))
    }

    fn settles(&self) -> bool {
        matches!(&self.step, Step::Expect(expect) if matches!(expect.that, Condition::Settled(_)))
    }
}

impl ShrinkableScript {
    /// Reads a script, whose job files are in `folder`.
    pub fn of(file: &str, text: &str, folder: Option<&Path>) -> Result<Self, ScriptError> {
        let mut steps = scenario::read(file, text, folder, &BTreeMap::new())?
            .steps
            .into_iter();
        let text = scenario::format(file, text)?;
        let body = text::parse_body(&text).unwrap_or_default();

        let mut all = Vec::new();
        let mut previous_end = None;
        for structure in body.get_blocks("scenario").flat_map(|block| &block.body) {
            let Some(span) = structure.span() else {
                continue;
            };
            if let Some(block) = structure.as_block()
                && !OTHER_BLOCKS.contains(&block.ident.as_str())
                && let Some(step) = steps.next()
            {
                all.push(ScriptStep::new(
                    step,
                    previous_end.unwrap_or(span.start)..span.end,
                ));
            }
            previous_end = Some(span.end);
        }
        Ok(Self { text, all })
    }

    /// Returns the number of steps.
    pub fn count(&self) -> usize {
        self.all.len()
    }

    /// Returns the script with only these steps.
    pub fn script_with(&self, kept: &[usize]) -> String {
        let mut text = String::new();
        let mut from = 0;
        for (number, step) in self.all.iter().enumerate() {
            let Range { start, end } = step.span;
            text.push_str(&self.text[from..start]);
            if kept.contains(&number) {
                text.push_str(&self.text[start..end]);
            }
            from = end;
        }
        text.push_str(&self.text[from..]);
        scenario::format("", &text).unwrap_or(text)
    }

    /// Returns these steps without the faults. If a scenario also fails with only these, the script itself is
    /// wrong.
    pub fn without_faults(&self, kept: &[usize]) -> Vec<usize> {
        let kept = kept.iter().copied();
        kept.filter(|number| !self.all[*number].step.disturbs())
            .collect()
    }

    /// Returns small selections of steps that often fail like the complete script: the step that fails with all
    /// faults and pauses before it, and the same with the workloads and their jobs.
    pub fn first_guesses(&self, failing: usize) -> [Vec<usize>; 2] {
        [false, true].map(|with_workloads| {
            let mut chosen = Vec::new();
            for (number, step) in self.all.iter().enumerate() {
                let is_before = number < failing
                    && (step.step.disturbs() || matches!(step.step, Step::Hold(_)));
                if number == failing || is_before || (with_workloads && step.is_for_workloads()) {
                    chosen.push(number);
                }
            }
            chosen
        })
    }

    /// Returns selections that may break a rule again, the cheapest first: the last round and the job's whole life, each
    /// with that job alone and with all jobs; and everything, because a step such as `submit` names no job.
    pub fn guesses_for(&self, broken: &SettledFailure) -> Vec<Vec<usize>> {
        let whole = Vec::from_iter(0..self.count().min(broken.step + 1));
        let first_of = |job: &str| {
            self.all
                .iter()
                .position(|step| step.job.as_deref() == Some(job))
        };
        let birth = first_of(&broken.job).unwrap_or(0);
        let contemporaries = whole
            .iter()
            .skip(birth)
            .filter_map(|number| first_of(self.all[*number].job.as_ref()?));
        // The jobs that were submitted along with those take resources, even if no later step names them.
        let before = self.all[..contemporaries.min().unwrap_or(0)]
            .iter()
            .rposition(|step| !step.defines_job());
        let life = &whole[before.map_or(0, |last| last + 1)..];
        let round = self.last_round(life);
        let mut guesses = Vec::new();
        for guess in [
            &self.with_jobs(&round, &[birth]),
            &self.with_jobs(life, &[birth]),
            &round,
            life,
            &whole,
        ] {
            guesses.extend(
                self.valid_steps(guess)
                    .filter(|guess| !guesses.contains(guess)),
            );
        }
        guesses
    }

    /// Returns the steps since the cluster last settled without a fault, after the latest definition of each job.
    fn last_round(&self, kept: &[usize]) -> Vec<usize> {
        let start = kept[..kept.len().saturating_sub(1)]
            .iter()
            .rposition(|number| {
                self.all[*number].settles() && self.active_faults(kept, *number).is_empty()
            });
        let (before, round) = kept.split_at(start.unwrap_or(0));
        let mut definitions = before.to_vec();
        definitions.retain(|number| self.all[*number].defines_job());
        [&self.last_of_each_job(&definitions), round].concat()
    }

    /// Returns one of these steps for each job that they name.
    pub fn last_of_each_job(&self, kept: &[usize]) -> Vec<usize> {
        let named = kept
            .iter()
            .filter_map(|number| Some((self.all[*number].job.as_ref()?, *number)));
        let mut last = Vec::from_iter(BTreeMap::from_iter(named).into_values());
        last.sort_unstable();
        last
    }

    /// Returns the steps of `kept` that name no job, or the same one as a step of `jobs`.
    pub fn with_jobs(&self, kept: &[usize], jobs: &[usize]) -> Vec<usize> {
        let mut kept = kept.to_vec();
        kept.retain(|number| {
            let job = &self.all[*number].job;
            job.is_none() || jobs.iter().any(|other| self.all[*other].job == *job)
        });
        kept
    }

    /// Returns these steps without those that heal or stop something that is not active. Returns `None` if a
    /// step would now be checked during a fault that is healed before it in the complete script, because then
    /// it can fail on a correct cluster.
    pub fn valid_steps(&self, kept: &[usize]) -> Option<Vec<usize>> {
        let whole: Vec<usize> = (0..self.count()).collect();
        let has_cluster = self
            .all
            .first()
            .is_some_and(|first| matches!(first.step, Step::Cluster(_)));
        let mut fair = if has_cluster && !kept.contains(&0) {
            vec![0]
        } else {
            Vec::new()
        };
        for &number in kept {
            let step = &self.all[number];
            let active = self.active_faults(&fair, number);
            let ends_nothing = step.ends().is_some()
                && !active
                    .iter()
                    .any(|fault| self.all[*fault].begins() == step.ends());
            if ends_nothing {
                continue;
            }
            let before = self.active_faults(&whole, number);
            if !step.step.disturbs() && !active.iter().all(|fault| before.contains(fault)) {
                return None;
            }
            fair.push(number);
        }
        Some(fair)
    }

    /// Returns which of these steps injected a fault that is still active before step `until`.
    fn active_faults(&self, steps: &[usize], until: usize) -> Vec<usize> {
        let mut active_faults: Vec<usize> = Vec::new();
        for &number in steps.iter().take_while(|number| **number < until) {
            let step = &self.all[number];
            if step.begins().is_some() {
                active_faults.push(number);
            }
            active_faults
                .retain(|fault| step.ends().is_none() || self.all[*fault].begins() != step.ends());
        }
        active_faults
    }
}

/// The failure of `expect "settled"` that a shorter scenario must still have.
#[derive(Clone)]
pub struct SettledFailure {
    pub job: String,
    /// The index of the step that found it.
    pub step: usize,
    pub signature: String,
}

impl SettledFailure {
    /// Returns a run's first one that is like no known bug, or else its first one.
    pub fn of(report: &Report) -> Option<Self> {
        let first = report
            .scheduler
            .violations
            .iter()
            .min_by_key(|found| found.known_bug.is_some())?;
        Some(Self {
            job: first.job.clone(),
            step: first.step.saturating_sub(1),
            signature: first.signature(),
        })
    }

    pub fn is_in(&self, report: &Report) -> bool {
        report
            .scheduler
            .violations
            .iter()
            .any(|found| found.signature() == self.signature)
    }
}

/// Returns a description of the failure without the parts that differ between runs; `None` if the run did not
/// fail. On a busy machine, steps that took too long also count, although the run is inconclusive. That proves
/// nothing about Nomad, but here only different parts of the same scenario are compared.
pub fn failure_signature(report: &Report) -> Option<String> {
    let last = report.steps.last();
    let step = last.filter(|step| step.verdict == Verdict::Failed)?;
    let seen = step.seen.split([':', ';', ',']).next().unwrap_or_default();
    let mut signature = String::new();
    for letter in format!("{} {seen}", step.step).chars() {
        match letter {
            '0'..='9' if signature.ends_with('#') => {}
            '0'..='9' => signature.push('#'),
            other => signature.push(other),
        }
    }
    Some(signature)
}

/// Removes steps, first many at once and then single ones, as long as `fails` returns true for the remaining
/// ones.
pub async fn minimize(
    mut kept: Vec<usize>,
    mut fails: impl AsyncFnMut(&[usize]) -> bool,
) -> Vec<usize> {
    let mut size = kept.len().div_ceil(2);
    while size > 0 {
        let before = kept.len();
        // Start with the last steps, because they may need earlier ones.
        let mut end = kept.len();
        while end > 0 {
            let begin = end.saturating_sub(size);
            let rest = [&kept[..begin], &kept[end..]].concat();
            if !rest.is_empty() && fails(&rest).await {
                kept = rest;
            }
            end = begin;
        }
        // Try the same size again after a success, because the removed steps may have needed others.
        if size > 1 || kept.len() == before {
            size /= 2;
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::Role;

    use super::*;
    use crate::pick::AgentSelector;
    use crate::step::{Heal, Inject};

    const SCRIPT: &str = r#"scenario "a" {
  description = "a"
  needs {
    servers = 3
  }

  submit {
    job = builtin.whoami
  }

  # Round 1.
  inject "kill" {
    on = leader
  }
  heal "kill" {}
  # The end.
  hold {
    lasting = "1s"
  }
}
"#;

    fn script_of(steps: &str) -> String {
        format!("scenario \"a\" {{\ndescription = \"a\"\nneeds {{ clients = 1 }}\n{steps}\n}}\n")
    }

    #[test]
    fn removing_a_step_also_removes_its_comment() {
        let steps = ShrinkableScript::of("a", SCRIPT, None).unwrap();
        assert_eq!(steps.count(), 4);
        assert_eq!(steps.script_with(&[0, 1, 2, 3]), SCRIPT);
        let small = steps.script_with(&[0, 3]);
        assert!(
            !small.contains("Round 1") && small.contains("# The end."),
            "{small}"
        );
        assert!(small.contains("servers = 3"), "{small}");
        let read = scenario::read("a", &small, None, &BTreeMap::new());
        assert_eq!(read.unwrap().steps.len(), 2);
        assert_eq!(steps.without_faults(&[0, 1, 2]), [0]);
    }

    #[test]
    fn the_first_guess_is_the_failing_step_with_the_faults_before_it() {
        let steps = ShrinkableScript::of("a", SCRIPT, None).unwrap();
        assert_eq!(steps.first_guesses(3), [vec![1, 2, 3], vec![0, 1, 2, 3]]);
        assert_eq!(steps.first_guesses(0), [[0], [0]]);
    }

    #[test]
    fn the_second_guess_has_the_workloads() {
        let plan = crate::soak::SoakPlan {
            seed: 7,
            lasting: std::time::Duration::from_secs(9),
            without: std::collections::BTreeSet::new(),
        };
        let steps =
            ShrinkableScript::of("soak", &crate::soak::script(&plan).unwrap(), None).unwrap();
        let [few, more] = steps.first_guesses(20);
        assert!(!steps.script_with(&few).contains("start"));
        let more = steps.script_with(&more);
        let read = scenario::read("more", &more, None, &BTreeMap::new());
        read.unwrap_or_else(|error| panic!("{error}\n{more}"));
        assert!(more.contains("start \"writer\""), "{more}");
    }

    #[test]
    fn the_first_guess_for_a_broken_rule_is_the_last_round_of_its_job() {
        let [idle, web, db] =
            ["idle", "web", "db"].map(|id| format!("sample_job {{ job = {id:?} }}"));
        let (settle, drain, heal) = (
            "expect \"settled\" {}",
            "drain { on = \"client-1\" }",
            "heal \"drain\" {}",
        );
        let body = [
            &idle, &db, &web, settle, &web, settle, drain, settle, heal, &db, settle, &web,
        ]
        .join("\n");
        let steps = ShrinkableScript::of("a", &script_of(&body), None).unwrap();
        let broken = SettledFailure {
            job: "web".into(),
            step: 10,
            signature: String::new(),
        };
        assert_eq!(
            steps.guesses_for(&broken),
            [
                vec![4, 5, 6, 7, 8, 10],
                vec![2, 3, 4, 5, 6, 7, 8, 10],
                vec![0, 1, 4, 5, 6, 7, 8, 9, 10],
                Vec::from_iter(0..=10)
            ]
        );
    }

    #[test]
    fn the_last_guess_for_a_broken_rule_keeps_the_submission_of_its_job() {
        let text = script_of(
            "submit { job = builtin.whoami }\nstop_job { job = \"whoami\" }\nexpect \"settled\" {}",
        );
        let broken = SettledFailure {
            job: "whoami".into(),
            step: 2,
            signature: String::new(),
        };
        let guesses = ShrinkableScript::of("a", &text, None)
            .unwrap()
            .guesses_for(&broken);
        assert_eq!(guesses, [vec![1, 2], vec![0, 1, 2]]);
    }

    #[test]
    fn no_step_is_checked_during_a_fault_that_was_healed_before_it() {
        let steps = ShrinkableScript::of("a", SCRIPT, None).unwrap();
        assert_eq!(steps.valid_steps(&[0, 1, 2, 3]).unwrap(), [0, 1, 2, 3]);
        assert_eq!(steps.valid_steps(&[0, 1, 3]), None, "nothing heals it");
        assert_eq!(
            steps.valid_steps(&[0, 1]).unwrap(),
            [0, 1],
            "nothing comes later"
        );
        assert_eq!(
            steps.valid_steps(&[0, 2, 3]).unwrap(),
            [0, 3],
            "nothing to heal"
        );
    }

    /// Returns whether a soak test would fail on a cluster that refuses returning clients after another
    /// server has become the leader (`return-refused`).
    fn refuses_clients_after_a_failover(script: &str) -> bool {
        let read = scenario::read("part", script, None, &BTreeMap::new());
        let (mut took_over, mut away, mut refused) = (false, false, false);
        for step in read.map(|read| read.steps).unwrap_or_default() {
            match step {
                Step::Inject(Inject { fault, on, .. })
                    if [Fault::Kill, Fault::Stop].contains(&fault) =>
                {
                    match on {
                        AgentSelector::Leader => took_over = true,
                        AgentSelector::Any(Role::Client) => away = true,
                        _ => {}
                    }
                }
                Step::Heal(Heal { fault, .. }) if [Fault::Kill, Fault::Stop].contains(&fault) => {
                    refused |= took_over && away;
                    away = false;
                }
                _ if refused && matches!(step.awaited(), Some(Condition::Nodes(_))) => {
                    return true;
                }
                _ => {}
            }
        }
        false
    }

    #[tokio::test]
    async fn a_soak_failure_shrinks_to_at_most_five_steps() {
        let mut failed = 0;
        for seed in 0..30 {
            if failed == 2 {
                break;
            }
            let plan = crate::soak::SoakPlan {
                seed,
                lasting: std::time::Duration::from_secs(45),
                without: std::collections::BTreeSet::new(),
            };
            let steps =
                ShrinkableScript::of("soak", &crate::soak::script(&plan).unwrap(), None).unwrap();
            let fails = |kept: &[usize]| {
                let fair = steps.valid_steps(kept);
                fair.is_some_and(|fair| refuses_clients_after_a_failover(&steps.script_with(&fair)))
            };
            let all: Vec<usize> = (0..steps.count()).collect();
            if !fails(&all) {
                continue;
            }
            failed += 1;
            let left = minimize(all, async |kept| fails(kept)).await;
            let left = steps.valid_steps(&left).unwrap();
            assert!(left.len() <= 5, "seed {seed}: {}", steps.script_with(&left));
        }
        assert_eq!(failed, 2);
    }

    #[tokio::test]
    async fn only_the_steps_that_a_failure_needs_are_left() {
        for needed in [vec![3, 17], vec![0, 39], vec![20]] {
            let mut runs = 0;
            let left = minimize((0..40).collect(), async |kept| {
                runs += 1;
                needed.iter().all(|number| kept.contains(number))
            });
            assert_eq!(left.await, needed);
            assert!(runs < 60, "{runs}");
        }
    }

    #[test]
    fn failures_that_differ_only_in_numbers_are_the_same() {
        let failed = |step: &str, seen: &str| {
            let mut report = crate::report::tests::report(Verdict::Failed);
            report.steps[0].step = step.to_owned();
            report.steps[0].seen = seen.to_owned();
            report.reason = Some(format!(
                "this machine was busy {} times: {seen}",
                step.len()
            ));
            failure_signature(&report)
        };
        let failure = failed(
            "expect a leader within 15 s",
            "not within 15s; last seen: `server-2`",
        );
        let other = failed(
            "expect a leader within 3 s",
            "not within 3s; last seen: no leader",
        );
        assert_eq!(failure, other);
        assert_eq!(
            failed("expect", "all nodes ready: not within 3s"),
            failed(
                "expect",
                "all nodes ready, with a new heartbeat from each: not within 3s"
            )
        );
        assert_ne!(failure, failed("stop", "2 writes are lost"));
        assert_eq!(
            failure_signature(&crate::report::tests::report(Verdict::Passed)),
            None
        );
    }
}
