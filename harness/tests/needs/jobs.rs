//! The jobs of CI that run tests, from `ci/test-jobs.txt`.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use super::{Need, Test, read_list};

struct Job {
    name: &'static str,
    provides: BTreeSet<Need>,
}

static ALL: LazyLock<Vec<Job>> = LazyLock::new(|| {
    let lines = include_str!("../../../ci/test-jobs.txt").lines();
    lines
        .filter(|line| !line.starts_with('#'))
        .map(read_job)
        .collect()
});

fn read_job(line: &'static str) -> Job {
    let (name, needs) = line.split_once(' ').expect("a job has needs");
    Job {
        name,
        provides: read_list(&needs.replace(' ', ",")).unwrap(),
    }
}

/// Returns the job that runs a test. A job outside of the gate runs only the tests that ask for that.
pub(super) fn of(test: &Test) -> &'static str {
    let runs_it = |job: &&Job| {
        test.needs.iter().all(|need| job.provides.contains(need))
            && [Need::Variant, Need::Nightly]
                .iter()
                .all(|need| job.provides.contains(need) == test.needs.contains(need))
    };
    let Some(job) = ALL.iter().find(runs_it) else {
        panic!(
            "no job of ci/test-jobs.txt has the needs of `{}`",
            test.name
        );
    };
    job.name
}

/// Returns a test that fails if nextest cannot tell by its name that a test of the gate runs real Nomad.
pub(super) fn check_names(tests: &[Test]) -> Test {
    const MARKS: &str = "nomad_itself|::record::";
    let mut unmarked = Vec::new();
    let is_in_pool = |test: &&Test| !test.needs.contains(&Need::Nightly);
    let on_nomad = tests
        .iter()
        .filter(|test| test.needs.contains(&Need::Nomad));
    for test in on_nomad.filter(is_in_pool) {
        // Those of `cli` use only the command.
        let is_marked = MARKS.split('|').any(|mark| test.name.contains(mark));
        if !is_marked && !test.name.starts_with("cli::") {
            unmarked.push(test.name.clone());
        }
    }
    Test::new("every_test_on_real_nomad_says_so", &[], move || {
        assert!(include_str!("../../../.config/nextest.toml").contains(MARKS));
        assert!(
            unmarked.is_empty(),
            "these lack `nomad_itself`: {unmarked:#?}"
        );
    })
}
