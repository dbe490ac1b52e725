//! Makes a test of each scenario file in a folder.

use std::io;
use std::path::Path;
use std::process::ExitCode;

use libtest_mimic::{Arguments, Failed, Trial};
use rehearse_nomad::listing::{self, ListingDepth};
use rehearse_scenario::scenario::{self, ENDING};

use crate::Rehearsal;

/// Makes a test of each file `NAME.scenario.hcl` in a folder and below it, for `cargo test` and for nextest. Each runs on
/// a new cluster, and fails unless its scenario passes. A second argument may change each [`Rehearsal`].
///
/// ```no_run
/// nomad_harness::scenario_tests!("scenarios", |rehearsal| rehearsal.job("web.nomad.hcl"));
/// ```
///
/// It defines `main`, so it needs a file of its own, and this in `Cargo.toml`:
///
/// ```toml
/// [[test]]
/// name = "scenarios" # for tests/scenarios.rs
/// harness = false
/// ```
#[macro_export]
macro_rules! scenario_tests {
    ($folder:expr $(,)?) => {
        $crate::scenario_tests!($folder, |rehearsal| rehearsal);
    };
    ($folder:expr, $change:expr $(,)?) => {
        fn main() -> ::std::process::ExitCode {
            $crate::run_scenario_tests(::std::path::Path::new($folder), $change)
        }

        // Only Rust's own runner finds this test, and that one would run no scenario.
        #[test]
        fn the_scenarios_have_their_own_runner() {
            panic!("no scenario has run: give this file a `[[test]]` with `harness = false` in Cargo.toml");
        }
    };
}

/// The `main` of [`scenario_tests!`].
pub fn run_scenario_tests(folder: &Path, change: fn(Rehearsal) -> Rehearsal) -> ExitCode {
    let mut arguments = Arguments::from_args();
    // Scenarios measure times, which other clusters would change.
    arguments.test_threads.get_or_insert(1);
    for line in scenario::left_out(folder, ListingDepth::All) {
        eprintln!("{line}");
    }
    let problem = match trials(folder, change) {
        Ok(trials) if !trials.is_empty() => {
            return libtest_mimic::run(&arguments, trials).exit_code();
        }
        Ok(_) => format!("no file's name ends with `{ENDING}`"),
        Err(error) => error.to_string(),
    };
    eprintln!(
        "error: cannot find scenarios in `{}`: {problem}",
        folder.display()
    );
    ExitCode::FAILURE
}

fn trials(folder: &Path, change: fn(Rehearsal) -> Rehearsal) -> io::Result<Vec<Trial>> {
    let mut found = Vec::new();
    for path in listing::files(folder, ListingDepth::All).map_err(|(_, error)| error)? {
        let relative = path.strip_prefix(folder).unwrap_or(&path).to_string_lossy();
        if let Some(name) = relative.strip_suffix(ENDING) {
            let (name, path) = (name.replace('/', "::"), path.display().to_string());
            found.push(Trial::test(name.clone(), move || {
                run(name, change(Rehearsal::new(path)))
            }));
        }
    }
    found.sort_by(|first, second| first.name().cmp(second.name()));
    Ok(found)
}

fn run(name: String, rehearsal: Rehearsal) -> Result<(), Failed> {
    let runtime = tokio::runtime::Runtime::new()?;
    // The folder of the report is named after the thread.
    let thread = std::thread::Builder::new()
        .name(name)
        .spawn(move || runtime.block_on(rehearsal.run()))?;
    let outcome = thread
        .join()
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    Ok(outcome.map(drop)?)
}
