//! Runs tests that need something of this machine, such as Docker or real Nomad. Rust's own test harness cannot skip
//! a test for such a reason, so these programs have `harness = false`, and each file lists its tests with [`tests!`].
//!
//! If a need is missing, the test is reported as ignored. It fails instead if it is run anyway, or if the need is
//! required: `REHEARSE_REQUIRE` is a list such as `docker,nomad`, or `all,-netem` for all needs except one.
//!
//! A test with any need also needs `Long`, so that a plain `cargo test` stays quick.

#![allow(dead_code, reason = "each test program uses only a part")]

pub mod find;
mod jobs;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use libtest_mimic::{Arguments, Failed, Trial};

/// The variables for a command that must pass. CONTRIBUTING.md explains them.
pub const MUST_PASS: [(&str, &str); 2] =
    [("REHEARSE_TEST_LOAD", "patient"), ("REHEARSE_SEED", "1")];

/// Something that a test needs. In `REHEARSE_REQUIRE`, it is written in lower case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    /// A way to run agents: as plain processes, or else in Docker.
    Agents,
    /// A Docker engine.
    Docker,
    /// Routes from this machine to the addresses of containers.
    Routes,
    /// The program for s390x, and a way to run it.
    Emulation,
    /// That Docker has no image of this release, because the test loads and removes one with its name.
    NoReleaseImage,
    /// Separate networks and disks for plain processes.
    Namespaces,
    /// Control groups that limit processors and memory.
    Limits,
    /// A kernel that can delay and drop packets.
    Netem,
    /// Real Nomad, in `REHEARSE_NOMAD_BINARY`.
    Nomad,
    /// Nomad 1.6.3, 1.7.7, 1.9.7 and 1.11.3.
    Versions,
    /// Real Consul.
    Consul,
    /// Real Vault.
    Vault,
    /// moto, a simulated AWS API.
    Moto,
    /// The command `terraform`.
    Terraform,
    /// The providers that `terraform/` uses.
    Providers,
    /// What the machines of `tests/machines/` are made of.
    Machines,
    /// An image of Debian, its mirror, and a signed repository with Nomad.
    Repositories,
    /// Images with real programs: nginx, PostgreSQL, Redis and Prometheus.
    Images,
    /// More time than a plain `cargo test` should take, or a tool that it must not need.
    Long,
    /// The time for a variant of what another test shows. The gate has that time only if the product has changed.
    Variant,
    /// Much time, or an optimised build. `all` does not include it.
    Nightly,
}

impl Need {
    const ALL: [Self; 21] = [
        Self::Agents,
        Self::Docker,
        Self::Routes,
        Self::Emulation,
        Self::NoReleaseImage,
        Self::Namespaces,
        Self::Limits,
        Self::Netem,
        Self::Nomad,
        Self::Versions,
        Self::Consul,
        Self::Vault,
        Self::Moto,
        Self::Terraform,
        Self::Providers,
        Self::Machines,
        Self::Repositories,
        Self::Images,
        Self::Long,
        Self::Variant,
        Self::Nightly,
    ];

    fn word(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// Returns what is missing and how to get it, or `None` if this machine has it.
    pub fn missing(self) -> Option<String> {
        static KNOWN: Mutex<BTreeMap<Need, Option<String>>> = Mutex::new(BTreeMap::new());
        let mut known = KNOWN.lock().expect("looking for a need does not panic");
        let look = || block_on(find::look_for(self)).err();
        known.entry(self).or_insert_with(look).clone()
    }

    /// Returns whether tests must fail without it.
    pub fn is_required(self) -> bool {
        let list = std::env::var("REHEARSE_REQUIRE").unwrap_or_default();
        let listed = read_list(&list).unwrap_or_else(|problem| panic!("{problem}"));
        listed.contains(&self)
    }

    /// Returns why its tests are skipped, if they are.
    fn reason_to_skip(self) -> Option<String> {
        match self {
            _ if self.is_required() => None,
            Self::Long => {
                Some("they take longer (hint: ci/test.sh, or REHEARSE_REQUIRE=long)".to_owned())
            }
            Self::Variant => {
                Some("they are variants of others (hint: ci/test.sh variants)".to_owned())
            }
            Self::Nightly => Some("they are slow (hint: ci/nightly.sh)".to_owned()),
            _ => self.missing(),
        }
    }
}

/// Reads the value of `REHEARSE_REQUIRE`.
fn read_list(list: &str) -> Result<BTreeSet<Need>, String> {
    let mut needs = BTreeSet::new();
    for entry in list.split(',').filter(|entry| !entry.is_empty()) {
        let word = entry.strip_prefix('-').unwrap_or(entry);
        let is_meant = |need: &Need| need.word() == word || word == "all" && *need != Need::Nightly;
        let meant: Vec<_> = Need::ALL.into_iter().filter(is_meant).collect();
        if meant.is_empty() {
            let words = Need::ALL.map(Need::word).join(", ");
            return Err(format!(
                "unknown need `{word}` in REHEARSE_REQUIRE: use all, {words}"
            ));
        }
        if entry.starts_with('-') {
            needs.retain(|need| !meant.contains(need))
        } else {
            needs.extend(meant)
        }
    }
    if needs.contains(&Need::Variant) || needs.contains(&Need::Nightly) {
        needs.insert(Need::Long);
    }
    Ok(needs)
}

/// Runs a future as `#[tokio::test(flavor = "multi_thread")]` does.
pub fn block_on<F: Future>(future: F) -> F::Output {
    let runtime = tokio::runtime::Runtime::new().expect("threads can be started");
    runtime.block_on(future)
}

/// The function of a test. `Kind` tells plain and `async` functions apart.
pub trait Body<Kind>: Send + 'static {
    fn run(self);
}

impl<F: FnOnce() + Send + 'static> Body<()> for F {
    fn run(self) {
        self();
    }
}

impl<F: FnOnce() -> R + Send + 'static, R: Future<Output = ()>> Body<(R,)> for F {
    fn run(self) {
        block_on(self());
    }
}

thread_local! {
    static CURRENT_TEST: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Returns the name of the test that this thread runs.
pub fn current_test() -> String {
    CURRENT_TEST.with_borrow(String::clone)
}

/// A test with its needs.
pub struct Test {
    name: String,
    needs: Vec<Need>,
    body: Box<dyn FnOnce() + Send>,
}

impl Test {
    pub fn new<Kind>(name: &str, needs: &[Need], body: impl Body<Kind>) -> Self {
        let mut test = Self::quick(name, needs, body);
        if !needs.is_empty() {
            test.needs.insert(0, Need::Long);
        }
        test
    }

    /// Returns a test that a plain `cargo test` runs, although it has needs.
    pub fn quick<Kind>(name: &str, needs: &[Need], body: impl Body<Kind>) -> Self {
        Self {
            name: name.to_owned(),
            needs: needs.to_vec(),
            body: Box::new(|| body.run()),
        }
    }

    fn run(self) -> Result<(), Failed> {
        for need in self.needs {
            if let Some(why) = need.missing() {
                return Err(format!("this test needs `{}`: {why}", need.word()).into());
            }
        }
        CURRENT_TEST.set(self.name);
        (self.body)();
        Ok(())
    }
}

/// Defines the function `tests`, which returns the tests of a module: `tests! { a_leader_is_elected: [Docker], }`.
/// The functions have no attribute. One that is not listed is dead code, which the lints report.
#[macro_export]
macro_rules! tests {
    ($($name:ident: [$($need:ident),*],)*) => {
        pub(crate) fn tests() -> Vec<$crate::needs::Test> {
            vec![$($crate::needs::Test::new(
                concat!(module_path!(), "::", stringify!($name)).split_once("::").expect("it has two parts").1,
                &[$($crate::needs::Need::$need),*],
                $name,
            )),*]
        }
    };
}

/// Runs or lists the tests, as the command line says, and ends the program.
pub fn run(tests: impl IntoIterator<Item = Vec<Test>>) -> ! {
    run_with(Arguments::from_args(), tests)
}

/// Like [`run`], with these arguments.
pub fn run_with(mut args: Arguments, tests: impl IntoIterator<Item = Vec<Test>>) -> ! {
    // nextest decides what to skip when it lists the tests. Then it starts this program once for each other test, and
    // takes exit code 0 as a pass. So that test must run, even if a need has come or gone in the meantime.
    let is_chosen = !args.list && args.exact && std::env::var_os("NEXTEST").is_some();
    let mut skipped = BTreeMap::<_, usize>::new();
    let mut trials = Vec::new();
    let mut tests: Vec<Test> = tests.into_iter().flatten().collect();
    tests.push(jobs::check_names(&tests));
    if let Ok(wanted) = std::env::var("REHEARSE_TEST_JOB") {
        tests.retain(|test| wanted.split(',').any(|job| jobs::of(test) == job));
    }
    for test in tests {
        let needs = test.needs.clone();
        let trial = Trial::test(test.name.clone(), || test.run());
        let by_name = Arguments {
            ignored: false,
            ..args.clone()
        };
        let mut reason = None;
        if !is_chosen && !by_name.is_filtered_out(&trial) {
            let reason_of = |need: &Need| Some((need.word(), need.reason_to_skip()?));
            reason = needs.iter().find_map(reason_of);
        }
        trials.push(trial.with_ignored_flag(reason.is_some()));
        if let Some(reason) = reason.filter(|_| !args.ignored && !args.include_ignored) {
            *skipped.entry(reason).or_default() += 1;
        }
    }
    for ((word, why), count) in skipped {
        eprintln!("skipping the tests that need `{word}` ({count}): {why}");
    }
    args.ignored &= !is_chosen;
    let conclusion = libtest_mimic::run(&args, trials);
    let has_run = conclusion.num_passed + conclusion.num_failed > 0;
    assert!(has_run || !is_chosen, "there is no test with this name");
    conclusion.exit()
}
