//! Divides many jobs into batches that fit the machine. Each batch gets a cluster of its own, one after the other.

use std::collections::BTreeSet;

use rehearse_cluster::docker::probe::EngineReport;
use rehearse_job::adapt::JobProfile;

use crate::failure::Failure;

/// What a task costs besides its program, in MiB. Measured on Nomad 1.11.3: its log collector, its plugin, and the shim.
const TASK_OVERHEAD: u64 = 55;
/// The share of the machine's memory for one batch, in percent. Its stragglers may need as much on a second cluster.
const MEMORY_SHARE: u64 = 35;
/// How many services can get their full rate of requests for each CPU, and still leave the agents enough time.
const SERVICES_PER_CPU: u64 = 4;

/// What a machine can run at the same time.
#[derive(Clone, Copy)]
pub(crate) struct Capacity {
    /// In MiB.
    pub(crate) memory: u64,
    pub(crate) processors: u64,
    /// Simulated agents need no processes beside a task.
    pub(crate) is_simulated: bool,
}

impl Capacity {
    pub(crate) fn of(machine: &EngineReport, is_simulated: bool) -> Self {
        Self {
            memory: machine.memory >> 20,
            processors: machine.processors,
            is_simulated,
        }
    }

    /// Returns on how many clusters these jobs can run at the same time.
    pub(crate) fn copies_of(self, jobs: &[JobProfile]) -> usize {
        let jobs = Vec::from_iter(jobs);
        let by_memory = self.memory * 2 * MEMORY_SHARE / 100 / self.memory_for(&jobs).max(1);
        let by_processors = self.processors * SERVICES_PER_CPU / services(&jobs).max(1);
        usize::try_from(by_memory.min(by_processors).max(1)).unwrap_or(1)
    }

    fn overhead(self, jobs: &[&JobProfile]) -> u64 {
        let each = if self.is_simulated { 0 } else { TASK_OVERHEAD };
        sum(jobs.iter().map(|job| job.tasks)).saturating_mul(each)
    }

    fn memory_for(self, jobs: &[&JobProfile]) -> u64 {
        let programs = jobs.iter().map(|job| job.memory);
        sum(programs.chain([self.overhead(jobs)]))
    }

    fn holds(self, jobs: &[&JobProfile]) -> bool {
        self.memory_for(jobs) <= self.memory * MEMORY_SHARE / 100
            && services(jobs) <= self.processors * SERVICES_PER_CPU
    }
}

fn services(jobs: &[&JobProfile]) -> u64 {
    let of_job = |job: &&JobProfile| BTreeSet::from_iter(&job.provides).len().max(1) as u64;
    sum(jobs.iter().map(of_job))
}

fn sum(numbers: impl Iterator<Item = u64>) -> u64 {
    numbers.fold(0, u64::saturating_add)
}

/// Returns the IDs of the jobs of each batch. A job is in one with all that it needs, so a database may be in several.
///
/// Programs often use far less than their `memory`. So a job is refused only if not even Nomad's part of it would fit.
pub(crate) fn divide(all: &[JobProfile], machine: Capacity) -> Result<Vec<Vec<String>>, Failure> {
    let profiles =
        |indexes: &BTreeSet<usize>| Vec::from_iter(indexes.iter().map(|index| &all[*index]));
    let mut units = Vec::new();
    for (index, job) in all.iter().enumerate() {
        let needed = job.needs(all);
        let mut unit =
            BTreeSet::from_iter((0..all.len()).filter(|other| needed.contains(&all[*other].id)));
        unit.insert(index);
        let overhead = machine.overhead(&profiles(&unit));
        if overhead > machine.memory {
            return Err(Failure::environment(format!(
                "the tasks of `{}` and of the jobs that it needs would take {overhead} MiB of memory without their \
                 programs, but the engine's machine has {} MiB",
                job.id, machine.memory
            ))
            .hint("lower a `count`, e.g. with a variable, or leave the job out with `--skip-job`"));
        }
        units.push(unit);
    }

    // The large ones first, because they contain many of the others.
    units.sort_by_key(|unit| std::cmp::Reverse(unit.len()));
    let mut batches: Vec<BTreeSet<usize>> = Vec::new();
    for unit in units {
        if batches.iter().any(|batch| batch.is_superset(&unit)) {
            continue;
        }
        match batches
            .iter_mut()
            .find(|batch| machine.holds(&profiles(&(&**batch | &unit))))
        {
            Some(batch) => batch.extend(unit),
            None => batches.push(unit),
        }
    }

    let ids = |batch| {
        profiles(batch)
            .into_iter()
            .map(|job| job.id.clone())
            .collect()
    };
    Ok(batches.iter().map(ids).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const LAPTOP: Capacity = Capacity {
        memory: 8192,
        processors: 1,
        is_simulated: false,
    };

    fn job(id: &str, needed: &str, count: u64, memory: u64) -> JobProfile {
        let task = json!({ "Env": { "TO": format!("{needed}.service.consul") }, "Resources": { "MemoryMB": memory } });
        JobProfile::of(&json!({ "ID": id, "TaskGroups": [{ "Count": count, "Tasks": [task] }] }))
    }

    fn batches(jobs: &[JobProfile]) -> Vec<String> {
        let batches = divide(jobs, LAPTOP).unwrap();
        batches.iter().map(|batch| batch.join(" ")).collect()
    }

    #[test]
    fn memory_and_processors_limit_the_copies_of_jobs() {
        let copies = |count, memory| LAPTOP.copies_of(&vec![job("a", "", 1, memory); count]);
        assert_eq!([copies(1, 10), copies(2, 10), copies(5, 10)], [4, 2, 1]);
        assert_eq!([copies(1, 2000), copies(1, 9000)], [2, 1]);
    }

    #[test]
    fn each_batch_fits_the_processors_and_has_what_its_jobs_need() {
        let mut jobs = Vec::from(["a", "b", "c", "d"].map(|id| job(id, "db", 2, 16)));
        jobs.extend([job("db", "", 1, 16), job("wiki", "", 1, 16)]);
        assert_eq!(batches(&jobs), ["a b c db", "d db wiki"]);
    }

    #[test]
    fn large_jobs_are_kept_apart_and_only_one_that_cannot_fit_is_refused() {
        let jobs = [
            job("a", "", 2, 1024),
            job("b", "", 1, 64_000),
            job("c", "", 1, 16),
        ];
        assert_eq!(batches(&jobs), ["a c", "b"]);

        let failure = divide(&[job("huge", "", 200, 16)], LAPTOP).unwrap_err();
        assert!(failure.one_line().contains("`huge`"), "{failure}");
    }
}
