//! Each test with needs has a job of `ci/test-jobs.txt` that runs it.

use std::collections::BTreeSet;

use regex::regex;

use crate::{read, read_all};

pub struct Job {
    pub name: String,
    pub provides: BTreeSet<String>,
}

pub fn all() -> Vec<Job> {
    let text = read("ci/test-jobs.txt");
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let jobs = lines.map(|line| {
        let mut words = line.split_whitespace().map(str::to_owned);
        Job {
            name: words.next().expect("a job has a name"),
            provides: words.collect(),
        }
    });
    jobs.collect()
}

/// Returns the tests of a file that no job runs.
fn without_job<'s>(source: &'s str, jobs: &[Job]) -> Vec<&'s str> {
    let lists = regex!(r"(?s)crate::tests! \{.*?\}").find_iter(source);
    let entries = lists.flat_map(|list| regex!(r"(\w+): \[(.*?)\]").captures_iter(list.as_str()));

    let mut found = Vec::new();
    for (_, [name, needs]) in entries.map(|entry| entry.extract()) {
        let needs = regex!(r"\w+").find_iter(needs);
        let needs = BTreeSet::from_iter(needs.map(|need| need.as_str().to_lowercase()));
        // A job outside of the gate runs only the tests that ask for that.
        let runs_it = |job: &Job| {
            needs.is_subset(&job.provides)
                && ["variant", "nightly"]
                    .iter()
                    .all(|need| job.provides.contains(*need) == needs.contains(*need))
        };
        if !jobs.iter().any(runs_it) {
            found.push(name);
        }
    }
    found
}

#[test]
fn every_test_belongs_to_a_job() {
    let jobs = all();
    for (path, source) in read_all("harness/tests/**/*.rs") {
        let found = without_job(&source, &jobs);
        assert!(
            found.is_empty(),
            "{path}: no job of ci/test-jobs.txt has the needs of {found:?}"
        );
    }
}

#[test]
fn a_test_without_a_job_is_found() {
    let source = "crate::tests! {\n a: [Docker],\n b: [Emulation, Nomad],\n c: [Versions],\n}";
    assert_eq!(without_job(source, &all()), ["b", "c"]);
}
